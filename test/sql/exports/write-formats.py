"""Writes one table into the current folder, as SPSS, Stata, SAS and SQLite keep it."""

import datetime
import gzip
import pathlib
import sqlite3

import pandas as pd
import pyreadstat

people = pd.DataFrame(
    {
        "subject": [float(i) for i in range(600)],
        "dose": [1.25, None] * 300,
        "seen": [datetime.date(2023, 7, 1), datetime.date(2023, 6, 30)] * 300,
        "town": "Ulm",
    }
)
pyreadstat.write_sav(people, "spss.sav")
pyreadstat.write_dta(people, "stata.dta")
pyreadstat.write_xport(people, "transport.xpt")
people.astype({"subject": int, "seen": str}).to_sql("t", sqlite3.connect("clinic.db"), index=False)
# pyreadstat can't write this format. ReadStat 1.1.8 wrote the same rows into it.
packed = pathlib.Path(__file__).with_name("sas.sas7bdat.gz")
pathlib.Path("sas.sas7bdat").write_bytes(gzip.decompress(packed.read_bytes()))
