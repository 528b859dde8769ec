"""`kubectl symphony try` over DataFrames."""

import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Self, TypedDict, Unpack

import pandas as pd

from ._answer import Answer, answers_of, only_answer
from ._charge import Charge, charge_of
from ._client import Amount, Explanation, FilePath, amount_text, lookup_rows, model_files
from ._errors import UsageError, warn
from ._fit import Fit, FitKind, ModelOptions, fit_of
from ._frames import Vault
from ._loaded import Loaded, TrialReply
from ._model import Model
from ._notes import quiet_texts
from ._study import Study, explanation_of, study_of


class TrialOptions(TypedDict, total=False):
    """The flags of `kubectl symphony try` as keywords. `budget` is in percent."""

    budget: float
    epsilon: Amount
    within: float | str
    questions: int
    bounds: Mapping[str, float]
    today: str
    minimum: int
    runs: int
    lookups: Mapping[str, pd.DataFrame]
    models: Mapping[str, Fit | Model]


class AudienceOptions(TypedDict, total=False):
    """The flags of `kubectl symphony audience` as keywords. `best` and `budget` are in percent."""

    best: float
    budget: float
    epsilon: Amount
    today: str
    lookups: Mapping[str, pd.DataFrame]
    models: Mapping[str, Fit | Model]


class TrialFitOptions(ModelOptions, total=False):
    """The flags of `kubectl symphony fit` as keywords. `budget` is in percent."""

    budget: float
    epsilon: Amount
    today: str
    runs: int
    lookups: Mapping[str, pd.DataFrame]


def _flags(options: Mapping[str, Any], known: Collection[str]) -> Iterator[str]:
    """Spells keyword options as the plugin's flags. Raises UsageError for an unknown one."""
    for name, value in options.items():
        if name not in known:
            raise UsageError("Usage", f"A trial has no option {name}. It has {', '.join(known)}.")
        if value is None or name in ("lookups", "models"):
            continue
        if name == "clip":
            yield from ["--clip"] if value else []
        elif name == "expect":
            yield from (f"--expect={term}={figure}" for term, figure in value.items())
        elif name == "bounds":
            yield from (f"--bound={total}={amount_text(bound)}" for total, bound in value.items())
        else:
            yield f"--{name}={amount_text(value)}{'%' if name in ('best', 'budget') else ''}"


def _restore_orders(answer: Answer, orders: Mapping[str, pd.CategoricalDtype]) -> None:
    """Makes a column an ordered category again, if it holds only that category's values."""
    for name, order in orders.items():
        if name in answer and answer[name].dropna().isin(order.categories).all():
            answer[name] = answer[name].astype(order)


@dataclass(frozen=True, eq=False)
class Trial:
    """Made by `trial`. It loads its records once, and keeps them until closed or collected."""

    _vaults: Sequence[Vault] = field(repr=False)
    _flags: Sequence[str]
    _loaded: Loaded = field(default_factory=Loaded, repr=False)
    _charges: list[Charge] = field(default_factory=list, repr=False)

    @property
    def spent(self) -> dict[str, float]:
        """For each usage, the percent of one period's budget that all questions and fits so far would take.

        It is an upper limit, because a group answers a repeated question for free.
        """
        totals: dict[str, float] = {}
        for charge in self._charges:
            totals[charge.usage] = round(totals.get(charge.usage, 0) + charge.budget, 6)
        return totals

    def close(self) -> None:
        """Removes the copy of the records. A later question loads them again."""
        self._loaded.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def ask(self, sql: str, **options: Unpack[TrialOptions]) -> Answer:
        """Asks one statement. A noised column also gets NAME_truth, and with `runs` NAME_coverage."""
        return only_answer(self.report(sql, **options))

    def report(self, sql: str, **options: Unpack[TrialOptions]) -> list[Answer]:
        """Asks several statements, which share one budget."""
        return self._answers("try", sql, options, TrialOptions.__annotations__)

    def audience(self, sql: str, **options: Unpack[AudienceOptions]) -> Answer:
        """Selects people as the Vaults would, and gives their noised number beside the true one."""
        return only_answer(self._answers("tryAudience", sql, options, AudienceOptions.__annotations__))

    def _answers(self, method: str, sql: str, options: Mapping[str, Any], known: Collection[str]) -> list[Answer]:
        reply = self._run(method, options, *_flags(options, known), "--", sql)
        quiet = quiet_texts(reply.notes, sql)
        answers = answers_of(reply.result, reply.warnings, lambda text: text not in quiet)
        for answer in answers:
            _restore_orders(answer, reply.frames.orders)
        return answers

    def fit(self, kind: FitKind, sql: str, **options: Unpack[TrialFitOptions]) -> Fit:
        """Fits a model to a statement with one row for each person, beside the fit without noise."""
        flags = _flags(options, TrialFitOptions.__annotations__)
        reply = self._run("tryFit", options, *flags, "--", kind, sql)
        quiet = quiet_texts(reply.notes, sql)
        warn(text for text in (*reply.warnings, *reply.result["warnings"]) if text not in quiet)
        return fit_of(reply.result)

    def study(self, file: FilePath, out: FilePath, *, runs: int | None = None) -> Study:
        """Rehearses a study's file beside the truth, and writes its report into the folder `out`."""
        return study_of(self._study(file, f"--out={Path(out).resolve()}", *_flags({"runs": runs}, ["runs"])), out)

    def explain_study(self, file: FilePath) -> Explanation:
        """Gives each step's budget and expected precision."""
        return explanation_of(self._study(file, "--explain"))

    def _study(self, file: FilePath, *flags: str) -> Any:
        reply = self._run("tryStudy", {}, f"--file={Path(file).resolve()}", *flags)
        quiet = quiet_texts(reply.notes, Path(file).read_text(encoding="utf-8", errors="replace"))
        warn(text for text in reply.warnings if text not in quiet)
        return reply.result

    def _run(self, method: str, options: Mapping[str, Any], *arguments: str) -> TrialReply:
        own = {"lookups": lookup_rows(options.get("lookups") or {}), "models": model_files(options.get("models") or {})}
        reply = self._loaded.call(self._vaults, method, own, *self._flags, *arguments)
        if charge := charge_of(reply.result):
            self._charges.append(charge)
        return reply


def trial(
    *vaults: Vault,
    subject: str | None = None,
    identifier: str | None = None,
    table: FilePath | None = None,
    mapping: Mapping[str, object] | FilePath | None = None,
    policy: FilePath | None = None,
) -> Trial:
    """Answers over your own records as a group would, beside the truth. It protects nothing.

    Each argument is one Vault: a DataFrame, which a statement may call by any name, a dict of
    DataFrames by their tables' names, or the path of a file or folder. `subject` is the column that
    names the person, and `identifier` one by which Vaults match people. `table` is a file that
    describes the tables, which are inferred without it. `mapping` says how to read the cells.
    `policy` is "production", "study", "consumer", or the file of a policy's proposal or of `group genesis build`.
    """
    if not vaults:
        raise UsageError("Usage", "Give a DataFrame for each Vault, as in trial(north, south).")
    settings = json.dumps(dict(mapping)) if isinstance(mapping, Mapping) else mapping
    named = {"subject": subject, "identifier": identifier, "catalogue": table, "mapping": settings, "policy": policy}
    return Trial(vaults, [f"--{name}={value}" for name, value in named.items() if value is not None])
