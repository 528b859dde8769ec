"""`ask.py group NAMESPACE` or `ask.py trial FILE...` asks each line of its input, and prints the number of rows."""

import sys
import warnings

import pandas as pd
import symphony_scs as scs

warnings.simplefilter("ignore", scs.ScsWarning)
kind, *places = sys.argv[1:]
if kind == "group":
    client = scs.connect(namespace=places[0])
else:
    client = scs.trial(*map(pd.read_csv, places))
print("ready", flush=True)
for statement in sys.stdin:
    print(len(client.ask(statement.strip())), flush=True)
