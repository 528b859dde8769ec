"""Uses the server through psycopg, SQLAlchemy and pandas. Prints JSON last."""

import datetime
import json
import os

import pandas as pd
import psycopg
import sqlalchemy as sa

URL = os.environ["SCS_URL"]
BY_BRAND = """SELECT brand, count(DISTINCT subject) AS people FROM retail.purchase
    WHERE category = ANY(%s) AND purchase_day >= %s AND quantity > %s AND brand IS NOT NULL GROUP BY 1 ORDER BY 1"""
PARAMETERS = (["COFFEE", "TEAS"], datetime.date(2017, 1, 1), 0)


def through_psycopg():
    with psycopg.connect(URL) as connection:
        with connection.cursor("on_the_server") as named:
            fetched = named.execute(BY_BRAND, PARAMETERS).fetchmany(1) + named.fetchall()
        with connection.cursor().copy(f"COPY ({BY_BRAND}) TO STDOUT (FORMAT binary)", PARAMETERS) as copy:
            copy.set_types(["text", "int8"])
            copied = list(copy.rows())
        with connection.pipeline():
            piped = [connection.execute(BY_BRAND, PARAMETERS, prepare=True, binary=binary) for binary in (False, True)]
        return {"cursor": fetched, "copy": copied, "text": piped[0].fetchall(), "binary": piped[1].fetchall()}


def through_sqlalchemy():
    engine = sa.create_engine(sa.make_url(URL).set(drivername="postgresql+psycopg"))
    purchase = sa.Table("purchase", sa.MetaData(), schema="retail", autoload_with=engine)
    columns = purchase.c
    question = (
        sa.select(columns.brand, sa.func.count(columns.subject.distinct()))
        .where(columns.category.in_(PARAMETERS[0]), columns.purchase_day >= PARAMETERS[1], columns.quantity > 0)
        .where(columns.brand.is_not(None))
        .group_by(columns.brand)
        .order_by(columns.brand)
    )
    try:
        whole_table = len(pd.read_sql_table("purchase", engine, schema="retail"))
    except Exception as refusal:
        while not isinstance(refusal, psycopg.Error):
            refusal = refusal.__cause__
        whole_table = refusal.sqlstate
    return {
        "tables": sorted(sa.inspect(engine).get_table_names("retail")),
        "comment": purchase.comment,
        "type": str(columns.purchase_day.type),
        "rows": pd.read_sql(question, engine).values.tolist(),
        "wholeTable": whole_table,
    }


print(json.dumps({"psycopg": through_psycopg(), "sqlalchemy": through_sqlalchemy()}))
