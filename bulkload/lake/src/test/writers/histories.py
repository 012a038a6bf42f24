"""Writes tables with random histories, and cases.json with what the same library reads from them.

Arguments: deltalake or pyiceberg, directory, first seed, number of seeds.
"""
import datetime as dt
import decimal
import itertools
import json
import os
import random
import sys
import uuid

import pyarrow as pa
import pyarrow.parquet as pq

TIMES = [dt.datetime(1969, 12, 31, 23, 59, 59, 999990), dt.datetime(2026, 3, 1)]
VALUES = {
    pa.string(): ["a b+%20/=:#?", "\"quoted\" \u00e4"],
    pa.int32(): [-2**31, 7],
    pa.int64(): [2**62, 0],
    pa.float64(): [0.1, -2.5],
    pa.bool_(): [True, False],
    pa.decimal128(9, 3): [decimal.Decimal("12.500"), decimal.Decimal("0.001")],
    pa.date32(): [time.date() for time in TIMES],
    pa.timestamp("us"): TIMES,
    pa.timestamp("us", "UTC"): TIMES,
    pa.time64("us"): [time.time() for time in TIMES],
    pa.binary(2): [b"ab", b"cd"],
    pa.uuid(): [uuid.UUID(int=3**80).bytes],
}
SIMPLE = [(f"c{i}", kind) for i, kind in enumerate(VALUES)]
DELTA_TYPES = 9
DAY = "c6"
NESTED = [("point", pa.struct([("x", pa.int32()), ("y", pa.list_(pa.string()))]))]
ids = itertools.count()
cases = []


def value(kind):
    if random.random() < 0.2:
        return None
    if pa.types.is_struct(kind):
        return {field.name: value(field.type) for field in kind}
    if pa.types.is_list(kind) or pa.types.is_large_list(kind):
        return [value(kind.value_type) for _ in range(random.randrange(3))]
    return random.choice(VALUES[pa.string() if kind == pa.large_string() else kind])


def rows(schema):
    count = random.randrange(5, 12)
    return pa.table([pa.array([next(ids) if f.name == "id" else value(f.type) for _ in range(count)], f.type) for f in schema], schema=schema)


def stored(item):
    """The form that docs/reference/input-formats.md specifies."""
    if isinstance(item, dict):
        return "{" + ",".join(f'"{name}":{stored(part)}' for name, part in item.items()) + "}"
    if isinstance(item, list):
        return "[" + ",".join(map(stored, item)) + "]"
    if isinstance(item, decimal.Decimal):
        return str(item)
    if isinstance(item, (dt.datetime, dt.time)):
        text = str(item.replace(tzinfo=None))
        item = (text.rstrip("0") if item.microsecond else text) + ("+00" if item.tzinfo else "")
    return json.dumps(item.decode() if isinstance(item, bytes) else item, default=str, ensure_ascii=False)


def expect(table, content, snapshot="", **conditions):
    cases.append({"table": table, "snapshot": str(snapshot), "filter": conditions, "rows": [stored(row) for row in content.to_pylist()]})


def deltalake(root, seed):
    from deltalake import DeltaTable, write_deltalake

    path = f"{root}/t{seed}"
    schema = pa.schema([("id", pa.int64())] + SIMPLE[:DELTA_TYPES] + NESTED)
    write_deltalake(path, rows(schema), partition_by=sorted({DAY, *dict(SIMPLE[seed % 3:DELTA_TYPES:3])}))
    for step in random.sample(range(7), 7):
        table = DeltaTable(path)
        if step == 0:
            table.delete(f"id % 3 = {random.randrange(3)}")
        elif step == 1:
            table.update({"id": "-id"}, predicate="id % 4 = 1")
        elif step == 2:
            table.optimize.compact()
        elif step == 3:
            table.create_checkpoint()
        elif step == 4:
            write_deltalake(path, rows(schema), mode=random.choice(["append", "overwrite"]))
        else:
            schema = schema.append(pa.field(f"added{step}", random.choice(SIMPLE[:DELTA_TYPES] + NESTED)[1]))
            write_deltalake(path, rows(schema), mode="append", schema_mode="merge")
        table = DeltaTable(path)
        expect(path, table.to_pyarrow_table(), table.version())
    expect(path, table.to_pyarrow_table(partitions=[(DAY, "=", "2026-03-01")]), **{DAY: ["2026-03-01"]})


def pyiceberg(root, seed):
    from pyiceberg.catalog.sql import SqlCatalog
    from pyiceberg.types import LongType, StringType

    catalog = SqlCatalog("test", uri=f"sqlite:///{root}/catalog.db", warehouse=f"file://{root}")
    catalog.create_namespace_if_not_exists("db")
    schema = pa.schema([("id", pa.int64()), ("small", pa.int32()), ("note", pa.string())] + SIMPLE + NESTED)
    table = catalog.create_table(f"db.t{seed}", schema, properties={"format-version": str(1 + seed % 2)})
    # A file without field ids makes the table use a name mapping.
    imported = f"{root}/imported{seed}.parquet"
    pq.write_table(rows(schema), imported, store_decimal_as_integer=True)
    table.add_files([imported], check_duplicate_files=False)
    expect(table.metadata_location.removeprefix("file://"), table.scan().to_arrow())
    for step in random.sample(range(5), 5):
        if step == 0:
            table.delete(f"id > {next(ids) - 4}")
        elif step == 1:
            table.update_schema().rename_column("point.x", "z").update_column("small", LongType()).commit()
        elif step == 2:
            table.update_schema().delete_column("note").commit()
            table.update_schema().add_column("remark", StringType()).commit()
        else:
            if step == 3:
                # Partitions of type fixed are refused, and pyiceberg writes none of type uuid.
                with table.update_spec() as spec:
                    for name, _ in SIMPLE[seed % 3:-2:3]:
                        spec.add_identity(name)
            table.append(rows(table.schema().as_arrow()))
        expect(table.metadata_location.removeprefix("file://"), table.scan().to_arrow())
    old = random.choice(table.snapshots()).snapshot_id
    table.manage_snapshots().create_tag(old, "old").commit()
    expect(table.metadata_location.removeprefix("file://"), table.scan(snapshot_id=old).to_arrow(), "old")


library, directory, first, seeds = sys.argv[1:]
for number in range(int(first), int(first) + int(seeds)):
    random.seed(number)
    {"deltalake": deltalake, "pyiceberg": pyiceberg}[library](directory, number)
with open(f"{directory}/cases.json", "w", encoding="utf-8") as out:
    json.dump(cases, out)
# Arrow's threads can abort a normal exit while they still hold Python file objects.
os._exit(0)
