"""The client of a group. Planning, caps and proofs are those of the TypeScript library."""

import json
import math
import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, Literal, Self, TypedDict, Unpack

import pandas as pd

from ._answer import Answer, answers_of, only_answer
from ._errors import VerificationFailed, warn
from ._fit import Fit, FitKind, ModelOptions, fit_of
from ._model import Model, read_model
from ._plugin import Plugin

Amount = Decimal | float | str
FilePath = str | os.PathLike[str]


class _TaskOptions(TypedDict, total=False):
    budget: float
    epsilon: Amount
    lookups: Mapping[str, pd.DataFrame]
    fresh: bool
    today: str
    usage: Literal["personal", "marketing", "analytics", "training"]
    vaults: str
    quorum: int
    minimum: int
    max_fee: Amount
    name: str


class Options(_TaskOptions, total=False):
    """The flags of `kubectl symphony sql` as keywords. `budget` is in percent."""

    within: float | str
    questions: int
    bounds: Mapping[str, float]
    models: Mapping[str, Fit | Model]
    expect: Mapping[str, str | float]


class FitOptions(ModelOptions, _TaskOptions):
    """The flags of `kubectl symphony fit` as keywords. `budget` is in percent."""


@dataclass(frozen=True)
class Spending:
    """The fee is in SYM, and the budget in percent of yours."""

    fee: Decimal
    budget: float


@dataclass(frozen=True)
class Explanation:
    """The price is in SYM, and the budget is the most that asking takes, in percent of yours."""

    price: Decimal
    budget: float
    errors: pd.DataFrame = field(compare=False)
    """The half width of each sum's interval. It is missing while the sum's bound is not known."""
    json: dict[str, Any] = field(repr=False)
    """The fields of `sql --explain -o json`."""


@dataclass(frozen=True)
class Verification:
    """No check failed. `pinned` is false if the genesis came from the cluster, and not from you."""

    pinned: bool
    checks: pd.DataFrame = field(compare=False)


def amount_text(amount: Amount) -> str:
    return amount if isinstance(amount, str) else format(Decimal(str(amount)), "f")


def _rows(frame: pd.DataFrame) -> object:
    days = {str(name): frame[name].dt.strftime("%Y-%m-%d") for name in frame.select_dtypes("datetime")}
    return json.loads(frame.assign(**days).to_json(orient="records", double_precision=15))


def lookup_rows(lookups: Mapping[str, pd.DataFrame]) -> dict[str, object]:
    return {name: _rows(frame) for name, frame in lookups.items()}


def model_files(models: Mapping[str, Fit | Model]) -> dict[str, object]:
    return {name: read_model(one.model if isinstance(one, Fit) else one) for name, one in models.items()}


def _library_options(options: Mapping[str, Any]) -> dict[str, object]:
    """Converts options to the library's camelCase. The library refuses unknown ones."""
    given = {name: value for name, value in options.items() if value is not None}
    given |= {name: amount_text(given[name]) for name in ("epsilon", "max_fee") if name in given}
    if "lookups" in given:
        given["lookups"] = lookup_rows(given["lookups"])
    if "models" in given:
        given["models"] = model_files(given["models"])
    return {re.sub("_(.)", lambda letter: letter[1].upper(), name): value for name, value in given.items()}


def _explanation(explained: dict[str, Any], errors: pd.DataFrame) -> Explanation:
    budget = round(100 * explained["budget"]["rho"] / explained["budget"]["epochRho"], 2)
    return Explanation(price=Decimal(explained["price"]), budget=budget, errors=errors, json=explained)


class Client:
    """A connection from `connect`. Methods raise ScsError, and Ctrl-C stops only their waiting."""

    def __init__(self, plugin: Plugin) -> None:
        self._plugin = plugin

    def _call(self, method: str, *params: object) -> Any:
        result, warnings = self._plugin.call(method, *params)
        warn(warnings)
        return result

    def ask(self, sql: str, **options: Unpack[Options]) -> Answer:
        """Gives the stored answer of one statement, or else pays for one and waits for it."""
        return only_answer(self.report(sql, **options))

    def report(self, sql: str, **options: Unpack[Options]) -> list[Answer]:
        """Asks several statements, which share one Task and one budget."""
        return answers_of(*self._plugin.call("ask", sql, _library_options(options)))

    def explain(self, sql: str, **options: Unpack[Options]) -> Explanation:
        """Gives the price and the expected errors for free. It warns if asking would fail."""
        explained = self._call("explain", sql, _library_options(options))
        statements = explained["statements"]
        notes = [note["text"] for note in explained["allNotes"] if note["severity"] != "info"]
        warn([*explained["warnings"], *notes])
        errors = [
            (column["name"], one["label"], one.get("halfWidth"), one.get("percent"), one["timesBound"])
            for statement in statements
            for column in statement["columns"]
            for one in column["sums"]
        ]
        columns = ["column", "sum", "half_width", "percent", "times_bound"]
        return _explanation(explained, pd.DataFrame(errors, columns=columns))

    def fit(self, kind: FitKind, sql: str, **options: Unpack[FitOptions]) -> Fit:
        """Fits a model to a statement with one row for each person. A stored fit is free."""
        fitted, quoted = self._plugin.call("fit", sql, {**_library_options(options), "kind": kind})
        warn([*quoted, *fitted["warnings"]])
        return fit_of(fitted)

    def explain_fit(self, kind: FitKind, sql: str, **options: Unpack[FitOptions]) -> Explanation:
        """Gives the price, and the intervals' half widths by the number of people, for free."""
        explained = self._call("explainFit", sql, {**_library_options(options), "kind": kind})
        warn(explained["warnings"])
        errors = [
            (one["of"], forecast["people"], one["halfWidth"] or math.inf, one["withoutNoise"])
            for forecast in explained["forecasts"]
            for one in forecast["intervals"]
        ]
        return _explanation(explained, pd.DataFrame(errors, columns=["of", "people", "half_width", "without_noise"]))

    def verify(self, what: Answer | Fit | str) -> Verification:
        """Checks the proof of a Task, or of the Tasks of an answer. Raises VerificationFailed."""
        proofs = {task: self._call("verify", task) for task in ([what] if isinstance(what, str) else what.task_names)}
        checks = [{"task": task, **check} for task, proof in proofs.items() for check in proof["checks"]]
        if not proofs or not all(proof["ok"] for proof in proofs.values()):
            problems = [f"{one['task']}, {one['name']}: {one['problem']}" for one in checks if "problem" in one]
            raise VerificationFailed("VerificationFailed", "\n".join(problems) or "The answer names no Task.")
        return Verification(
            pinned=all(proof["pinned"] for proof in proofs.values()),
            checks=pd.DataFrame(checks, columns=["task", "name", "basis", "proves", "skipped"]),
        )

    def tables(self) -> pd.DataFrame:
        """Pays nothing, and gives a row for each column of each table."""
        rows = [{"table": table["name"], **column} for table in self._call("tables") for column in table["columns"]]
        return pd.DataFrame(rows, columns=["table", "name", "type", "unit", "values", "range", "description"])

    @property
    def spent(self) -> Spending:
        """The cost of the Tasks that this client has created."""
        spent = self._call("spent")
        return Spending(Decimal(spent["fee"]), spent["budget"])

    def close(self) -> None:
        self._plugin.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def connect(
    *,
    keys: FilePath | None = None,
    genesis: FilePath | None = None,
    kubeconfig: FilePath | None = None,
    context: str | None = None,
    namespace: str | None = None,
    system_namespace: str | None = None,
    chain_url: str | None = None,
    cap_fee: Amount | None = None,
    cap_budget: float | None = None,
) -> Client:
    """Reads your kubeconfig, $SCS_KEYS and $SCS_GENESIS, as the plugin does.

    The caps limit all questions of the client together: `cap_fee` in SYM, and `cap_budget` in
    percent of your budget.
    """
    cap = {"fee": None if cap_fee is None else amount_text(cap_fee), "budget": cap_budget}
    options = {
        "keys": keys,
        "genesis": genesis,
        "kubeconfig": kubeconfig,
        "context": context,
        "namespace": namespace,
        "system_namespace": system_namespace,
        "chain_url": chain_url,
        "cap": _library_options(cap),
    }
    client = Client(Plugin())
    try:
        client._call("connect", _library_options(options))
    except BaseException:
        client.close()
        raise
    return client
