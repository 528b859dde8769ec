"""`kubectl symphony study`, with each step's answer as DataFrames."""

import contextlib
import html
from collections.abc import Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from pathlib import Path
from typing import Any, TypedDict, Unpack

import pandas as pd

from ._answer import answers_of, only_answer
from ._client import Amount, Explanation, FilePath, amount_text
from ._errors import UsageError, warn
from ._fit import Fit, fit_of
from ._plugin import Plugin

KEYS = ["variable", "level", "group", "statistic"]


class StudyOptions(TypedDict, total=False):
    """The flags of `kubectl symphony study` as keywords."""

    keys: FilePath
    genesis: FilePath
    kubeconfig: FilePath
    context: str
    namespace: str
    system_namespace: str
    chain_url: str
    max_fee: Amount


@dataclass(frozen=True, eq=False)
class Study:
    """A finished study. A notebook shows its report."""

    report: Path
    private: bool
    """False for a rehearsal."""
    epsilon: Decimal
    """With `delta`, the privacy loss of all runs. For a rehearsal, it is what a group would spend."""
    delta: float
    tables: Mapping[str, pd.DataFrame] = field(repr=False)
    """Each step's numbers, with one in each row. A step of SQL has its `Answer` here."""
    fits: Mapping[str, Fit] = field(repr=False)
    json: Mapping[str, Any] = field(repr=False)
    """The fields of `study -o json`."""

    def _repr_html_(self) -> str:
        page = html.escape(self.report.read_text(encoding="utf-8"))
        return f'<iframe sandbox title="Report" width="100%" height="700" style="border: 0" srcdoc="{page}"></iframe>'


def read_numbers(path: Path) -> pd.DataFrame:
    """Reads a step's CSV, without the apostrophes that guard against spreadsheet formulas."""
    table = pd.read_csv(path, dtype=dict.fromkeys(KEYS, str), keep_default_na=False, na_values=[""])
    for key in KEYS:
        table[key] = table[key].fillna("").str.replace(r"(^|[;\t\r\n])'(\x22*[=+\-@\t\r])", r"\1\2", regex=True)
    return table


def study_of(result: Mapping[str, Any], out: FilePath) -> Study:
    folder = Path(out).resolve()
    steps = result["steps"]
    warn(result["warnings"])
    warn(f"{step['name']}: {one}" for step in steps for one in step["warnings"] if one not in result["warnings"])

    def table_of(step: Mapping[str, Any]) -> pd.DataFrame:
        if step["kind"] == "sql":
            return only_answer(answers_of(step["answer"], (), lambda note: note not in step["answer"]["warnings"]))
        return read_numbers(folder / f"{step['name']}.csv")

    return Study(
        report=folder / "report.html",
        private="rehearsal" not in result,
        epsilon=Decimal(result["spent"]["privacyLoss"]["epsilon"]),
        delta=result["spent"]["privacyLoss"]["delta"],
        tables={step["name"]: table_of(step) for step in steps},
        fits={step["name"]: fit_of(step["answer"]) for step in steps if step["kind"] == "fit"},
        json=result,
    )


def explanation_of(explained: dict[str, Any]) -> Explanation:
    steps = explained["steps"]
    warn([*explained["obstacles"], *explained["warnings"]])
    warn(f"{step['name']}: {one}" for step in steps for one in step["warnings"])
    rows = [(step["name"], step["state"], step["percent"], "; ".join(step["precision"])) for step in steps]
    return Explanation(
        price=Decimal(explained["price"]),
        budget=round(explained["needed"]["percent"], 2),
        errors=pd.DataFrame(rows, columns=["step", "state", "budget", "precision"]),
        json=explained,
    )


def _in_group(file: FilePath, mode: str, options: Mapping[str, Any]) -> Any:
    """Runs `study` against the group. `mode` is the flag --explain or --out."""
    known = StudyOptions.__annotations__
    if unknown := [name for name in options if name not in known]:
        raise UsageError("Usage", f"A study has no option {unknown[0]}. It has {', '.join(known)}.")
    flags = [
        f"--{name.replace('_', '-')}={amount_text(value) if name == 'max_fee' else value}"
        for name, value in options.items()
        if value is not None
    ]
    with contextlib.closing(Plugin()) as plugin:
        return plugin.call("study", {"types": {}, "lookups": {}}, f"--file={file}", mode, *flags)[0]


def explain_study(file: FilePath, **options: Unpack[StudyOptions]) -> Explanation:
    """Pays nothing. It gives each step's budget and precision, and warns of what would stop the study."""
    return explanation_of(_in_group(file, "--explain", options))


def run_study(file: FilePath, out: FilePath, **options: Unpack[StudyOptions]) -> Study:
    """Pays the group for the steps that have no answer yet, and writes the results into the folder `out`.

    The file's budget and `max_fee` are its caps. Progress shows on sys.stderr.
    """
    return study_of(_in_group(file, f"--out={out}", options), out)
