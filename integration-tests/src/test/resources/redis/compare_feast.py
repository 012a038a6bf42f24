"""Materializes a Feast repository into Valkey, loads it into Sluice, and compares what Feast reads from both.

Arguments: the export script, Valkey's port, the gateway's port, the number of users, and the load command.
"""

import pickle
import random
import runpy
import subprocess
import sys
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path
from unittest.mock import patch

import pandas
import pyarrow
import redis
from feast import Entity, FeatureService, FeatureStore, FeatureView, Field, FileSource, PushSource, ValueType, types, utils
from feast.on_demand_feature_view import on_demand_feature_view
from feast.repo_config import RegistryConfig

script, valkey, gateway, users, *load = sys.argv[1:]
users = int(users)
random.seed(0)
START = datetime(2024, 1, 1, tzinfo=timezone.utc)
END = START + timedelta(days=9)
KINDS = {
    "orders": (types.Int64, lambda: random.randrange(40)),
    "basket": (types.Float64, lambda: random.randrange(100_000) / 100),
    "segment": (types.String, lambda: random.choice(["new", "", "größe"])),
    "opened": (types.Bool, lambda: random.random() < 0.1),
    "embedding": (types.Array(types.Float32), lambda: [random.random(), 0.5]),
}


def view(name, entities, keys):
    """Some keys have several events, and some events are after the end."""
    rows = [
        {
            **key,
            "at": START + timedelta(days=10 * random.random()),
            **{kind: make() if random.random() < 0.9 else None for kind, (_, make) in KINDS.items()},
        }
        for key in keys + keys[::5]
    ]
    pandas.DataFrame(rows).astype({"orders": "Int64"}).to_parquet(f"{name}.parquet")
    file = FileSource(path=str(Path(f"{name}.parquet").resolve()), timestamp_field="at")
    return FeatureView(
        name=name,
        entities=entities,
        schema=[Field(name=kind, dtype=dtype) for kind, (dtype, _) in KINDS.items()],
        source=PushSource(name="events", batch_source=file) if name == "weekly" else file,
    )


def open_store(port):
    Path("feature_store.yaml").write_text(f"""
project: shop
provider: local
registry: registry-{port}.db
entity_key_serialization_version: 3
online_store: {{type: redis, connection_string: "127.0.0.1:{port}", full_scan_for_deletion: false, key_ttl_seconds: 86400}}
""")
    store = FeatureStore(".")
    store.apply([user, region, *views, combined])
    return store


def timed(name, work):
    started = time.monotonic()
    work()
    print(f"{name}: {time.monotonic() - started:.1f} s")


def refusal():
    try:
        runpy.run_path(script)
    except SystemExit as exit:
        assert not Path("features.parquet").exists()
        return exit.code
    raise AssertionError("the export was not refused")


def read(store):
    features = [f"{each.name}:{kind}" for each in views for kind in KINDS]
    rows = [{"user": id, "region": "e:u"} for id in range(-5, min(users, 2000) + 5)]
    return store.get_online_features(features, rows, full_feature_names=True)


def convert_in_chunks(table, *rest):
    """Arrow splits a table like this if a column exceeds 2 GiB."""
    return utils._convert_arrow_to_proto(pyarrow.Table.from_batches(table.to_batches(len(table) // 3)), *rest)


def join_sources_by_name(store, view, *rest, materialize=FeatureStore._materialize_odfv, **options):
    """Feast joins the sources in the order of a protobuf map, which varies, and decides which of a user's rows is written last."""
    view.source_feature_view_projections = dict(sorted(view.source_feature_view_projections.items()))
    return materialize(store, view, *rest, **options)


def fields(server, key):
    return {name: None if name == b"_ts:combined" else value for name, value in server.hgetall(key).items()}


user = Entity(name="user", value_type=ValueType.INT64)
region = Entity(name="region", value_type=ValueType.STRING)
views = [
    view("daily", [user], [{"user": id} for id in range(users)]),
    view("weekly", [user], [{"user": id} for id in range(0, users, 2)]),
    view("regional", [user, region], [{"user": id, "region": "e:u"} for id in range(0, users, 3)]),
]


def double(inputs: pandas.DataFrame) -> pandas.DataFrame:
    return pandas.DataFrame({"doubled": inputs["basket"] * 2.0})


# The dill that Feast requires cannot serialize a function on Python 3.14. Within one process, a reference suffices.
patch("dill.dumps", lambda function, **_: pickle.dumps(function)).start()
patch.object(FeatureStore, "_materialize_odfv", join_sources_by_name).start()
# Feast writes a user once for each source, and stamps the rows with the current time.
combined = on_demand_feature_view(
    name="combined",
    entities=[user],
    sources=[views[0][["basket"]], views[1][["opened"]]],
    schema=[Field(name="doubled", dtype=types.Float64)],
    write_to_online_store=True,
)(double)

theirs = open_store(valkey)
timed("feast materialize", lambda: theirs.materialize(START, END))
expected = read(theirs)

views[0].offline = True
ours = open_store(gateway)
ours.apply([FeatureService(name="ranking", features=views)])
# Importing Feast again would take longer than the rest of the test.
sys.argv = [script, START.isoformat(), END.isoformat(), "features.parquet"]
config = Path("feature_store.yaml").read_text()
Path("feature_store.yaml").write_text(config.split("online_store")[0])
assert "sqlite" in refusal()
Path("feature_store.yaml").write_text(config)
# Later releases of Feast have these attributes.
for owner, name in (RegistryConfig, "enable_online_feature_view_versioning"), (FeatureService, "precompute_online"):
    with patch.object(owner, name, True, create=True):
        assert name in refusal()

before = {file: Path(file).read_bytes() for file in (f"registry-{gateway}.db", "daily.parquet")}
with patch("feast.infra.compute_engines.local.nodes._convert_arrow_to_proto", convert_in_chunks):
    timed("export", lambda: runpy.run_path(script))
for file, content in before.items():
    assert Path(file).read_bytes() == content, f"the export has changed {file}"
timed("sluice load", lambda: subprocess.run([*load, "features.parquet"], check=True))

assert read(ours).proto == expected.proto, "values, statuses or event times differ"
for name, values in expected.to_dict().items():
    assert sum(value is not None for value in values) > len(values) / 5, f"{name} has too few values"
first, second = (redis.Redis("127.0.0.1", int(port)) for port in (valkey, gateway))
for key in first.keys()[:500]:
    assert fields(first, key) == fields(second, key), key
assert any(second.hexists(key, "_ts:combined") for key in first.keys()), "the on-demand view has no rows"
print("the features are equal")

exported = datetime.now(timezone.utc)
later = END + timedelta(days=2)
events = pandas.DataFrame(
    [{"user": id, "at": later, **{kind: make() for kind, (_, make) in KINDS.items()}} for id in (-1, 0, 1)]
)
for store in theirs, ours:
    store.materialize(END, later, feature_views=["regional"])
    store.push("events", events)
written = read(theirs).proto
assert written != expected.proto
assert read(ours).proto == written, "materialize or push wrote other values"
subprocess.run([*load, "features.parquet", f"--as-of={exported.isoformat()}"], check=True)
assert read(ours).proto == written, "the next load has undone writes"
expiring = [key for key in second.keys() if second.ttl(key) > 0]
assert len(expiring) >= len(events), "the next load has undone key_ttl_seconds"
for key in expiring:
    assert min(second.httl(key, *second.hkeys(key))) > 0, f"a field outlives {key}"
print("the writes are equal")
