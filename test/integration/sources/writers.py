"""Writes files and tables as their usual libraries do. Each line of the input is a call in JSON."""
import base64, datetime, decimal, hashlib, json, struct, sys, traceback, uuid

import openpyxl
import pyarrow as pa
import pyarrow.parquet as pq
import pyarrow.parquet.encryption as pe
from deltalake import DeltaTable, QueryBuilder, write_deltalake
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat, ManifestContent, ManifestWriterV2
from pyiceberg.typedef import Record
from pyroaring import BitMap

ENDPOINT, KEY, SECRET, FOLDER = sys.argv[1:]
DELTA = dict(aws_endpoint_url=ENDPOINT, aws_access_key_id=KEY, aws_secret_access_key=SECRET, aws_region="us-east-1", aws_allow_http="true")
S3 = {"s3.endpoint": ENDPOINT, "s3.access-key-id": KEY, "s3.secret-access-key": SECRET, "s3.region": "us-east-1", "s3.resolve-region": "false"}
catalog = SqlCatalog("lake", uri=f"sqlite:///{FOLDER}/catalog.db", **S3)
catalog.create_namespace("shop")


def table_of(records):
    """A record is written as customer:product."""
    customers, products = zip(*(record.split(":") for record in records))
    return pa.table({"customer": customers, "product": products, "address": ["not to be read"] * len(records)})


def delta(url, verb, argument=None):
    options = DELTA if url.startswith("s3:") else None
    if verb in ("append", "overwrite"):
        write_deltalake(url, table_of(argument), mode=verb, partition_by=["product"], storage_options=options)
    elif verb == "delete":
        DeltaTable(url, storage_options=options).delete(argument)
    else:
        DeltaTable(url, storage_options=options).create_checkpoint()


def z85(data):
    old = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz!#$%&()*+-;<=>?@^_`{|}~"
    new = b"0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#"
    return base64.b85encode(data, pad=True).translate(bytes.maketrans(old, new)).decode()


def deletion_vector(path, row):
    """Marks a row of the table's only file as deleted, as Databricks does and deltalake can't."""
    with open(f"{path}/_delta_log/{0:020}.json") as log:
        (add,) = [action["add"] for action in map(json.loads, log) if "add" in action]
    bitmap = struct.pack("<IQI", 1681511377, 1, 0) + BitMap([row]).serialize()
    vector = dict(storageType="i", pathOrInlineDv=z85(bitmap), sizeInBytes=len(bitmap), cardinality=1)
    features = ["deletionVectors"]
    actions = [
        {"protocol": dict(minReaderVersion=3, minWriterVersion=7, readerFeatures=features, writerFeatures=features)},
        {"remove": dict(path=add["path"], dataChange=True)},
        {"add": {**add, "deletionVector": vector}},
    ]
    with open(f"{path}/_delta_log/{1:020}.json", "w") as log:
        log.write("\n".join(map(json.dumps, actions)))


def iceberg(url, verb, argument):
    name = "shop." + url.rsplit("/", 1)[1]
    table = catalog.create_table_if_not_exists(name, table_of(["a:b"]).schema, location=url)
    if verb == "append":
        table.append(table_of(argument))
    else:
        table.delete(argument)


class DeletesWriter(ManifestWriterV2):
    def content(self):
        return ManifestContent.DELETES

    @property
    def _meta(self):
        return {**super()._meta, "content": "deletes"}


def delete_file(url, which):
    """Commits only a delete file, as Spark and Flink do and pyiceberg can't.

    `which` is a position in the table's only data file, or the values of some columns.
    """
    table = catalog.load_table("shop." + url.rsplit("/", 1)[1])
    if isinstance(which, int):
        (task,) = table.scan().plan_files()
        columns, ids = dict(file_path=[task.file.file_path], pos=[which]), [2147483546, 2147483545]
        kind = dict(content=DataFileContent.POSITION_DELETES)
    else:
        columns, ids = which, [table.schema().find_field(name).field_id for name in which]
        kind = dict(content=DataFileContent.EQUALITY_DELETES, equality_ids=ids)
    rows = pa.table(columns)
    rows = rows.cast(pa.schema(field.with_metadata({"PARQUET:field_id": str(id)}) for field, id in zip(rows.schema, ids)))
    output = table.io.new_output(f"{url}/data/deletes-{len(table.snapshots())}.parquet")
    with output.create() as stream:
        pq.write_table(rows, stream)
    file = DataFile.from_args(
        **kind, file_path=output.location, file_format=FileFormat.PARQUET, partition=Record(), record_count=len(rows), file_size_in_bytes=len(output)
    )
    file.spec_id = 0
    with table.transaction() as transaction, transaction.update_snapshot().fast_append() as snapshot:
        snapshot.new_manifest_writer = lambda spec: DeletesWriter(spec, table.schema(), snapshot.new_manifest_output(), snapshot.snapshot_id, "null")
        snapshot.append_data_file(file)


def sales_of(records):
    """A record is written as customer:product:day, and its day may be empty."""
    customers, products, days = zip(*(record.split(":") for record in records))
    days = pa.array([datetime.date.fromisoformat(day) if day else None for day in days], pa.date32())
    return pa.table({"customer": customers, "day": days, "product": products})


def records_of(rows):
    return sorted(":".join(str(row[name]) for name in ("customer", "product", "day") if row[name]) for row in rows.to_pylist())


def restate(path, data_change):
    """Commits a file of the table again. Spark does so without a change, to recompute statistics."""
    table = DeltaTable(path)
    commits = (f"{path}/_delta_log/{version:020}.json" for version in range(table.version() + 1))
    live = {}
    for action in (json.loads(line) for commit in commits for line in open(commit)):
        if "add" in action:
            live[action["add"]["path"]] = action["add"]
        elif "remove" in action:
            live.pop(action["remove"]["path"], None)
    if live:
        with open(f"{path}/_delta_log/{table.version() + 1:020}.json", "w") as log:
            log.write(json.dumps({"add": {**live[min(live)], "dataChange": data_change}}))


def delta_step(path, layout, verb, argument=None):
    """Changes a table, and returns its records as deltalake reads them."""
    table = DeltaTable(path) if DeltaTable.is_deltatable(path) else None
    if verb in ("append", "overwrite"):
        mapping = {"delta.columnMapping.mode": layout["mapping"]} if layout.get("mapping") and not table else None
        write_deltalake(path, sales_of(argument), mode=verb, partition_by=layout.get("partitions"), configuration=mapping)
    elif verb == "delete":
        table.delete(f"customer = '{argument}'")
    elif verb == "compact":
        table.optimize.compact()
    elif verb == "checkpoint":
        table.create_checkpoint()
    elif verb == "restate":
        restate(path, argument)
    elif verb == "back" and table.version() > 0:
        table.restore(table.version() - 1)
    return records_of(pa.table(QueryBuilder().register("sales", DeltaTable(path)).execute("SELECT * FROM sales").read_all()))


def unity_table(url, location, rows):
    """Appends to a table with Unity's layout, and returns its metadata file."""
    paths = {"write.metadata.path": f"{url}/_iceberg/metadata", "write.data.path": f"{url}/Xy"}
    name = "shop." + url.rsplit("/", 1)[1]
    table = catalog.create_table_if_not_exists(name, sales_of(rows).schema, location=location, properties=paths)
    table.append(sales_of(rows))
    return table.metadata_location


def iceberg_step(url, verb, argument=None):
    """Changes a table, and returns its records as PyIceberg reads them."""
    name = "shop." + url.rsplit("/", 1)[1]
    table = catalog.create_table_if_not_exists(name, sales_of(["a:b:"]).schema, location=url)
    if verb in ("append", "overwrite"):
        getattr(table, verb)(sales_of(argument))
    elif verb == "delete":
        table.delete(f"customer = '{argument}'")
    elif verb == "add file":
        output = table.io.new_output(f"{url}/2025/{uuid.uuid4()}.parquet")
        with output.create() as stream:
            pq.write_table(sales_of(argument[:1]), stream)
        table.add_files([output.location])
    elif verb == "partition" and table.spec().is_unpartitioned():
        table.update_spec().add_identity("product").commit()
    elif verb == "expire":
        table.maintenance.expire_snapshots().older_than(datetime.datetime.now(datetime.timezone.utc)).commit()
    elif verb == "back" and table.snapshot_by_id(table.current_snapshot().parent_snapshot_id):
        table.manage_snapshots().rollback_to_snapshot(table.current_snapshot().parent_snapshot_id).commit()
    return records_of(catalog.load_table(name).scan().to_arrow())


class PlainKms(pe.KmsClient):
    def wrap_key(self, key, master):
        return base64.b64encode(key)


def encryption(plaintext_footer):
    configuration = pe.EncryptionConfiguration(footer_key="a", column_keys={"b": ["amount"]}, plaintext_footer=plaintext_footer)
    return pe.CryptoFactory(lambda _: PlainKms()).file_encryption_properties(pe.KmsConnectionConfig(), configuration)


def files():
    night = datetime.datetime(2026, 3, 1, 23, 30)
    sales = dict(customer=["ann", "bob"], day=[night, night], amount=[decimal.Decimal("4.50"), decimal.Decimal("3.00")])

    def parquet(name, columns={}, **options):
        pq.write_table(pa.table({**sales, **columns}), f"{FOLDER}/{name}.parquet", **options)

    parquet("int96", use_deprecated_int96_timestamps=True)
    parquet("checksums", write_page_checksum=True, row_group_size=1)
    parquet("changed", dict(amount=[0x11223344, 1]), write_page_checksum=True, compression="none", write_statistics=False)
    with open(f"{FOLDER}/changed.parquet", "r+b") as file:
        file.seek(file.read().index(struct.pack("<I", 0x11223344)))
        file.write(b"\x45")
    parquet("split", dict(amount=[4, 3]), use_dictionary=False, column_encoding={"amount": "BYTE_STREAM_SPLIT"})
    parquet("encrypted", encryption_properties=encryption(False))
    parquet("encrypted-column", encryption_properties=encryption(True))
    parquet("structure", dict(customer=[{"ids": {"card": name}, "tier": 1} for name in sales["customer"]]))
    parquet("hashes", dict(customer=[hashlib.md5(name.encode()).digest() for name in sales["customer"]]))
    parquet("latin", dict(customer=["zoë".encode("latin1"), b"bo"]))
    parquet("currencies", dict(Currency=["USD", "EUR"]))

    book = openpyxl.Workbook()
    book.active.title = "About"
    book.active.append(["Sales of March"])
    sheet = book.create_sheet("Sales")
    for row in (["Till 3"], [], [None, *sales], [None, 45, night, 4.5], [], [None, "b&b", datetime.date(2026, 3, 2), "3.00"]):
        sheet.append(row)
    sheet["B4"].number_format = "00000"
    book.save(f"{FOLDER}/sales.xlsx")
    book.epoch = openpyxl.utils.datetime.CALENDAR_MAC_1904
    book.save(f"{FOLDER}/mac.xlsx")
    sheet["B6"] = 4_510_000_000_000_123
    book.save(f"{FOLDER}/card.xlsx")
    sheet["D6"] = "=D4*2"
    book.save(f"{FOLDER}/formula.xlsx")


for line in sys.stdin:
    function, *arguments = json.loads(line)
    try:
        print(json.dumps(dict(result=globals()[function](*arguments))), flush=True)
    except Exception:
        print(json.dumps(dict(failure=traceback.format_exc())), flush=True)
