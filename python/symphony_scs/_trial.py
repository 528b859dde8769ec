"""`kubectl symphony try` over DataFrames."""

import os
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypedDict, Unpack

import pandas as pd

from ._answer import Answer, answers_of, only_answer
from ._client import Amount, FilePath, amount_text
from ._errors import UsageError, warn
from ._fit import Fit, FitKind, ModelOptions, fit_of
from ._plugin import Plugin

Vault = pd.DataFrame | Mapping[str, pd.DataFrame] | FilePath


class TrialOptions(TypedDict, total=False):
    """Each means what the flag of `kubectl symphony try` means. `budget` is in percent."""

    budget: float
    epsilon: Amount
    within: float | str
    questions: int
    bounds: Mapping[str, float]
    today: str
    minimum: int
    runs: int


class TrialFitOptions(ModelOptions, total=False):
    """Each means what the flag of `kubectl symphony fit` means. `budget` is in percent."""

    budget: float
    epsilon: Amount
    today: str


def _flags(options: Mapping[str, Any], known: Collection[str]) -> Iterator[str]:
    for name, value in options.items():
        if name not in known:
            raise UsageError("Usage", f"A trial has no option {name}. It has {', '.join(known)}.")
        if value is None:
            continue
        if name == "bounds":
            yield from (f"--bound={total}={amount_text(bound)}" for total, bound in value.items())
        else:
            yield f"--{name}={amount_text(value)}{'%' if name == 'budget' else ''}"


def _write(name: str, frame: pd.DataFrame, folder: Path) -> None:
    """An index counts as a column if it has a name."""
    if not (isinstance(name, str) and name.isidentifier() and isinstance(frame, pd.DataFrame)):
        raise UsageError("Usage", f"Give each table as a plain name with a DataFrame, which {name!r} is not.")
    frame.to_csv(folder / f"{name}.csv", index=any(frame.index.names))


def _path_of(vault: Vault, folder: Path) -> str:
    if isinstance(vault, str | os.PathLike):
        return os.fspath(vault)
    if not isinstance(vault, pd.DataFrame | Mapping):
        raise UsageError("Usage", f"A Vault is a DataFrame, a dict of them or a path, not a {type(vault).__name__}.")
    folder.mkdir()
    for name, frame in ({"data": vault} if isinstance(vault, pd.DataFrame) else vault).items():
        _write(name, frame, folder)
    return str(folder)


@dataclass(frozen=True, eq=False)
class Trial:
    """`trial` makes one. It holds no file and no process between questions."""

    _vaults: Sequence[Vault] = field(repr=False)
    _flags: Sequence[str]

    def ask(self, sql: str, **options: Unpack[TrialOptions]) -> Answer:
        """The answer also has NAME_truth for each noised column, and with `runs` NAME_coverage."""
        return only_answer(self.report(sql, **options))

    def report(self, sql: str, **options: Unpack[TrialOptions]) -> list[Answer]:
        """Asks several statements, which share one budget."""
        report, warnings, contents = self._run("try", *_flags(options, TrialOptions.__annotations__), "--", sql)
        answers = answers_of(report, warnings)
        for answer in answers:
            answer.notes += tuple(contents)
        return answers

    def fit(self, kind: FitKind, sql: str, **options: Unpack[TrialFitOptions]) -> Fit:
        """Fits a model to a statement with one row for each person, beside the fit without noise."""
        fitted, warnings, _ = self._run("tryFit", *_flags(options, TrialFitOptions.__annotations__), "--", kind, sql)
        warn([*warnings, *fitted["warnings"]])
        return fit_of(fitted)

    def _run(self, method: str, *arguments: str) -> tuple[Any, list[str], list[str]]:
        """Returns the command's JSON, its warnings, and the lines that say what each Vault holds."""
        plugin = Plugin()
        try:
            # The plugin removes its folder however it ends, and it ends if Python is killed.
            folder = Path(plugin.call("folder")[0])
            data = [f"--data={_path_of(one, folder / f'vault{i}')}" for i, one in enumerate(self._vaults, 1)]
            result, said = plugin.call(method, *data, *self._flags, *arguments)
        finally:
            plugin.close()
        contents = [line for line in said if line.startswith("Vault ")]
        return result, [line for line in said if line not in contents], contents


def trial(
    *vaults: Vault, subject: str | None = None, identifier: str | None = None, table: FilePath | None = None
) -> Trial:
    """Answers over your own records as a group would, beside the truth. It protects nothing.

    Each argument is one Vault: a DataFrame, which a statement may call by any name, a dict of
    DataFrames by their tables' names, or the path of a file or folder. `subject` is the column that
    names the person, and `identifier` one by which Vaults match people. `table` is a file that
    describes the tables, which are inferred without it.
    """
    if not vaults:
        raise UsageError("Usage", "Give a DataFrame for each Vault, as in trial(north, south).")
    named = {"subject": subject, "identifier": identifier, "table": table}
    return Trial(vaults, [f"--{name}={value}" for name, value in named.items() if value is not None])
