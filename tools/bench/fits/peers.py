"""Fits whole populations with statsmodels and lifelines. It reads JSON, and prints JSON."""

import json
import sys
from typing import Any

import numpy as np
import pandas as pd
import statsmodels.api as sm
from lifelines import CoxPHFitter, KaplanMeierFitter
from lifelines.statistics import multivariate_logrank_test
from lifelines.utils import median_survival_times


def estimates(values: Any, intervals: Any) -> list[dict[str, float]]:
    pairs = zip(values, np.asarray(intervals), strict=True)
    return [{"value": value, "low": low, "high": high} for value, (low, high) in pairs if np.isfinite(high)]


def regression(kind: str, rows: pd.DataFrame) -> dict[str, object]:
    model = (sm.OLS if kind == "ols" else sm.Logit)(rows.iloc[:, -1], sm.add_constant(rows.iloc[:, :-1]))
    fitted = model.fit(cov_type="HC0", **({} if kind == "ols" else {"disp": False}))
    return {"numbers": {"coefficients": estimates(fitted.params, fitted.conf_int())}}


def counts(has_time: bool, rows: pd.DataFrame) -> dict[str, object]:
    features = sm.add_constant(rows.iloc[:, : -2 if has_time else -1])
    exposure = rows.iloc[:, -2] if has_time else None
    fitted = sm.GLM(rows.iloc[:, -1], features, sm.families.Poisson(), exposure=exposure).fit(cov_type="HC0")
    return {"numbers": {"coefficients": estimates(fitted.params, fitted.conf_int())}}


def survival(rows: pd.DataFrame, times: list[float]) -> dict[str, object]:
    rows = rows.set_axis(["time", "group", "event"], axis=1)
    points, medians = [], []
    for _, group in rows.groupby("group"):
        curve = KaplanMeierFitter().fit(group.time, group.event)
        points += estimates(curve.predict(times), curve.confidence_interval_.asof(times))
        medians += estimates([curve.median_survival_time_], median_survival_times(curve.confidence_interval_))
    cox = CoxPHFitter().fit(rows, "time", "event")
    ratios = estimates(cox.hazard_ratios_, np.exp(cox.confidence_intervals_))
    test = multivariate_logrank_test(rows.time, rows.group, rows.event)
    return {"numbers": {"curves": points, "medians": medians, "hazard ratio": ratios}, "logRank": test.test_statistic}


def hazards(rows: pd.DataFrame) -> dict[str, object]:
    named = rows.rename(columns=str)
    # With its usual steps, lifelines does not converge on a skewed feature.
    cox = CoxPHFitter().fit(named, *named.columns[-2:], fit_options={"step_size": 0.3})
    ratios = estimates(cox.hazard_ratios_, np.exp(cox.confidence_intervals_))
    return {"numbers": {"hazard ratios": ratios, "coefficients": estimates(cox.params_, cox.confidence_intervals_)}}


# Each row ends with its outcome. For "rates" and "cox", the follow-up time comes just before the
# outcome. A row for "survival" is time, group and event, and the curves are read at `times`.
def fit(kind: str, rows: list[list[float]], times: list[float]) -> dict[str, object]:
    frame = pd.DataFrame(rows, dtype=float)
    if kind in ("poisson", "rates"):
        return counts(kind == "rates", frame)
    if kind == "cox":
        return hazards(frame)
    return survival(frame, times) if kind == "survival" else regression(kind, frame)


json.dump([fit(**population) for population in json.load(sys.stdin)], sys.stdout)
