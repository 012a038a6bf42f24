"""Runs `feast materialize START END` in the current Feast repository, but writes Redis' rows to a Parquet file."""

import os
import sys

import pandas
import pyarrow.parquet
from feast import FeatureStore
from feast.infra.online_stores.helpers import _mmh3, _redis_key
from feast.infra.online_stores.redis import RedisOnlineStore
from google.protobuf.timestamp_pb2 import Timestamp

if len(sys.argv) != 4:
    sys.exit("usage: feast_export.py START END FILE")
start, end = (pandas.to_datetime(time, utc=True).to_pydatetime() for time in sys.argv[1:3])
schema = pyarrow.schema((name, pyarrow.binary()) for name in ("hash_key", "sort_key", "value"))


def write(self, config, table, data, progress):
    fields = {feature.name: _mmh3(f"{table.name}:{feature.name}") for feature in table.features}
    for first in range(0, len(data), 10_000):
        keys, names, values = [], [], []
        for entity, features, time, _ in data[first : first + 10_000]:
            stamp = Timestamp()
            stamp.FromDatetime(time)
            keys += [_redis_key(config.project, entity, config.entity_key_serialization_version)] * (1 + len(features))
            names += [f"_ts:{table.name}".encode(), *(fields[name] for name in features)]
            values += [value.SerializeToString() for value in (stamp, *features.values())]
        out.write_table(pyarrow.table([keys, names, values], schema=schema))


RedisOnlineStore.online_write_batch = write
# A failed run must not leave a file that looks complete.
with pyarrow.parquet.ParquetWriter(sys.argv[3] + ".tmp", schema) as out:
    FeatureStore(".").materialize(start, end)
os.replace(sys.argv[3] + ".tmp", sys.argv[3])
