"""A fitted model as DataFrames."""

import base64
import json
import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, TypedDict

import pandas as pd

from ._charge import Charge, charge_of
from ._effects import draw_effects, effects_table
from ._errors import ScsError, UsageError
from ._model import predict
from ._plugin import Plugin

if TYPE_CHECKING:
    from matplotlib.figure import Figure

FitKind = Literal["predictor", "linear", "logistic", "survival", "cox", "poisson"]


class ModelOptions(TypedDict, total=False):
    """The flags of `kubectl symphony fit` that describe the model, as keywords."""

    formula: str
    label: str
    time: str
    event: str
    by: str
    until: int
    rounds: int
    clip: bool
    risks: str
    expect: Mapping[str, str | float]


@dataclass(frozen=True, eq=False)
class Fit:
    """A fitted model. Intervals and p-values cover sampling and noise. An open end is infinite."""

    trusted: bool
    problems: tuple[str, ...]
    """The reasons not to trust the fit."""
    table: pd.DataFrame
    """A row for each coefficient, each survival curve, or each bin of a predictor's columns."""
    curves: pd.DataFrame = field(repr=False)
    """A row for each time of each survival curve."""
    log_rank_p: float | None
    model: dict[str, Any] | None = field(repr=False)
    """The content of the model's file."""
    without_noise: Fit | None = field(repr=False)
    """The same fit without noise, which only a trial has."""
    task_names: tuple[str, ...]
    json: Mapping[str, Any] = field(repr=False)
    """The fields of `fit -o json`."""

    @property
    def charge(self) -> Charge | None:
        """In a trial, the fit's cost in real use."""
        return charge_of(self.json)

    def _model(self) -> dict[str, Any]:
        if self.model is None:
            raise ScsError("NoModel", " ".join(["This fit has no model to score with.", *self.problems]))
        return self.model

    def predict(self, frame: pd.DataFrame) -> Any:
        """Predicts each row's label from the statement's columns, as `symphony_scs.predict` does."""
        return predict(self._model(), frame)

    def save(self, path: str | PathLike[str]) -> None:
        """Writes the model's file, or ONNX if the path ends in .onnx."""
        content = json.dumps(self._model()).encode()
        if Path(path).suffix.lower() == ".onnx":
            plugin = Plugin()
            try:
                content = base64.b64decode(plugin.call("onnx", self.json)[0])
            finally:
                plugin.close()
        Path(path).write_bytes(content)

    def plot(self) -> "Figure":
        """Draws the effect of each of a predictor's columns, the most important first."""
        model = self._model()
        if model["kind"] != "predictor":
            raise UsageError("Usage", "Only a predictor has effects to draw. See `fit.table`.")
        columns = self.json.get("card", model)["columns"]
        ranked = sorted(columns, key=lambda one: -one.get("importance", 0))
        return draw_effects(model, [one["column"] for one in ranked])

    @property
    def quality(self) -> pd.DataFrame:
        """A predictor's quality beside that of a constant guess, and in a trial on held-out people."""
        card, held_out = self.json.get("card", {}), self.json.get("heldOut", {})
        estimates = {
            "model": card.get("quality"),
            "constant": card.get("baseline"),
            "held_out": held_out.get("quality"),
        }
        rows = {name: _columns(card["metric"], estimate) for name, estimate in estimates.items() if estimate}
        return pd.DataFrame(list(rows.values()), index=list(rows))

    def may_be_biased(self) -> "pd.Series[bool]":
        """For each term, whether the plain fit's coefficient may lie outside its interval."""
        # Despite its name, the JSON field "noiseOnly" means that the number may be biased.
        return pd.Series({one["term"]: "noiseOnly" in one for one in self.json["coefficients"]}, dtype=bool)

    @property
    def runs(self) -> pd.DataFrame:
        """After a trial with `runs`, each number's typical error, coverage and share of significant runs."""
        names = {"withoutNoise": "without_noise", "typicalError": "typical_error"}
        return pd.DataFrame(self.json.get("runs", [])).rename(columns=names)

    @property
    def covariance(self) -> pd.DataFrame:
        """The covariance of the coefficients, with sampling and noise. It is empty where the fit has none."""
        rows = [[_number(value) for value in row] for row in self.json.get("covariance", [])]
        return pd.DataFrame(rows, index=self.table.index, columns=self.table.index) if rows else pd.DataFrame()

    @property
    def joint_tests(self) -> pd.DataFrame:
        """Wald's test of each listed column and each interaction."""
        names = {"chiSquare": "chi_square", "degreesOfFreedom": "df"}
        return pd.DataFrame(self.json.get("jointTests", [])).rename(columns=names)

    @property
    def risks(self) -> pd.DataFrame:
        """With the option `risks`: both adjusted risks, their difference and their ratio (NaN if a risk is 0)."""
        names = ["unexposed", "exposed", "difference", "ratio"] if "risks" in self.json else []
        return pd.DataFrame([_columns("estimate", self.json["risks"].get(name)) for name in names], index=names)


def _number(value: float | None, if_null: float = math.inf) -> float:
    return if_null if value is None else value


def _columns(name: str, estimate: Mapping[str, Any] | None) -> dict[str, float]:
    """Returns an estimate as NAME, NAME_low and NAME_high, or nothing if it is absent."""
    if estimate is None:
        return {}
    return {
        name: _number(estimate["value"]),
        f"{name}_low": _number(estimate["low"], -math.inf),
        f"{name}_high": _number(estimate["high"]),
    }


def _coefficient_row(one: Mapping[str, Any]) -> dict[str, float]:
    errors = {"std_err": _number(one["standardError"]), "p": _number(one["p"], math.nan)}
    ratios = _columns("odds_ratio", one.get("oddsRatio")) | _columns("hazard_ratio", one.get("hazardRatio"))
    row = _columns("coef", one) | errors | ratios | _columns("rate_ratio", one.get("rateRatio"))
    return dict.fromkeys(row, math.nan) if one["value"] is None else row


def _curve_row(one: Mapping[str, Any]) -> dict[str, float]:
    counts = _columns("people", one["people"]) | _columns("events", one["events"])
    ratio = one.get("hazardRatio")
    until = {"hazard_ratio_until": ratio["until"]} if ratio else {}
    return counts | _columns("median", one["median"]) | _columns("hazard_ratio", ratio) | until


def _lookalike_row(one: Mapping[str, Any]) -> dict[str, float]:
    """A fit across Vaults has no interval for a coefficient, and those of its means cover noise alone."""
    return {"coef": one["coefficient"]} | _columns("labelled", one["labelled"]) | _columns("others", one["others"])


def fit_of(fitted: Mapping[str, Any]) -> Fit:
    curves = fitted["curves"]
    rows = {one["term"]: _coefficient_row(one) for one in fitted["coefficients"]}
    rows |= {one["group"]: _curve_row(one) for one in curves}
    rows |= {one["term"]: _lookalike_row(one) for one in fitted.get("lookalike", {}).get("terms", ())}
    points = [
        {"group": curve["group"], "time": point["time"], **_columns("survival", point)}
        for curve in curves
        for point in curve["points"]
    ]
    is_predictor = fitted.get("model", {}).get("kind") == "predictor"
    return Fit(
        trusted=fitted["trusted"],
        problems=tuple(fitted["problems"]),
        table=effects_table(fitted["model"]) if is_predictor else pd.DataFrame(list(rows.values()), index=list(rows)),
        curves=pd.DataFrame(points, columns=["group", "time", "survival", "survival_low", "survival_high"]),
        log_rank_p=fitted.get("logRank", {}).get("p"),
        model=fitted.get("model"),
        without_noise=fit_of(fitted["withoutNoise"]) if "withoutNoise" in fitted else None,
        task_names=tuple(task["name"] for task in fitted.get("tasks", ())),
        json=fitted,
    )
