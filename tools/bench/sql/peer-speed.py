"""The CPU time of the first recipe in SmartNoise SQL, over DuckDB on one thread.

Takes the Parquet file of the purchases and a number of runs, and prints each run's milliseconds.
"""
import json
import sys
import time
import warnings

import duckdb
import snsql

warnings.simplefilter("ignore")
PATH, RUNS = sys.argv[1], int(sys.argv[2])
WEEKS = 52
QUERY = "SELECT wk, SUM(spend) FROM retail.purchase WHERE category = 'COFFEE' GROUP BY wk"
TABLE = {
    "max_ids": 20,
    "censor_dims": False,
    "subject": {"type": "int", "private_id": True},
    "wk": {"type": "int"},
    "category": {"type": "string"},
    "spend": {"type": "int", "lower": 0, "upper": 2000},
}


class Connection:
    """SmartNoise has no reader for DuckDB, so this passes for a connection to PostgreSQL."""

    def __init__(self):
        self.db = duckdb.connect(config={"threads": 1})
        self.db.execute(
            f"""SET enable_progress_bar = false; CREATE SCHEMA retail; CREATE VIEW retail.purchase AS
            SELECT subject, week("raw.purchase_day") AS wk, "raw.category" AS category, "raw.spend" AS spend
            FROM '{PATH}' WHERE "raw.purchase_day" BETWEEN '2017-01-02' AND '2017-12-31'"""
        )

    def cursor(self):
        return self

    def execute(self, sql):
        self.description = self.db.execute(sql).description

    def commit(self):
        """Each statement commits itself."""

    rollback = commit

    def __iter__(self):
        return iter(self.db.fetchall())


def milliseconds():
    privacy = snsql.Privacy(epsilon=1, delta=1e-6)
    metadata = {"": {"retail": {"purchase": dict(TABLE)}}}
    reader = snsql.from_connection(Connection(), engine="postgres", privacy=privacy, metadata=metadata)
    began = time.process_time()
    _, *rows = reader.execute(QUERY)
    ended = time.process_time()
    assert len(rows) == WEEKS, f"SmartNoise SQL gives {len(rows)} weeks"
    return 1000 * (ended - began)


# The first run loads the parser, and does not count.
json.dump([milliseconds() for _ in range(RUNS + 1)][1:], sys.stdout)
