"""Draws one noised column with its intervals: as lines if a key is a time, and otherwise as bars.

The helpers take a frame `numbers` with a row for each cell. Its columns are "value", "low", "high",
"label" (the other keys as text), "time" for lines, and "truth" in a trial.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
import pandas as pd
from matplotlib.axes import Axes
from matplotlib.dates import AutoDateLocator, ConciseDateFormatter

TIME = re.compile(r"\d{4}-\d\d-\d\d([ T][\d:.]+)?")
TRUTH_STYLE: dict[str, Any] = {"color": "black", "marker": "x", "linestyle": "none", "zorder": 3}
# Months differ in length, so neighbours may lie a little more than one period apart.
GAP_PERIODS = 1.5
AXIS_MARGIN = 0.05


def time_key(frame: pd.DataFrame, keys: Sequence[str]) -> str | None:
    return next((key for key in keys if pd.api.types.is_datetime64_any_dtype(frame[key])), None)


def _labels(frame: pd.DataFrame, keys: Sequence[str]) -> list[str]:
    """Joins each row's keys, and escapes the dollar signs that Matplotlib takes for a formula."""
    rows = zip(*(frame[key] for key in keys), strict=True) if keys else [()] * len(frame)
    return [" / ".join("NULL" if pd.isna(cell) else str(cell) for cell in row).replace("$", r"\$") for row in rows]


def _period(numbers: pd.DataFrame, suppressed: Sequence[Sequence[object]]) -> Any:
    """Returns the shortest step between two times. The times of suppressed cells count too."""
    hidden = [pd.Timestamp(key) for keys in suppressed for key in keys if isinstance(key, str) and TIME.fullmatch(key)]
    all_times = pd.Series(sorted({*numbers["time"], *hidden}), dtype="datetime64[us]")
    return all_times.diff().min()


def _unbroken_runs(line: pd.DataFrame, period: Any) -> list[pd.DataFrame]:
    """Splits a line wherever a period is missing."""
    follows_gap = line["time"].diff() > GAP_PERIODS * period
    gaps_so_far = follows_gap.cumsum()
    return [run for _, run in line.groupby(gaps_so_far)]


def _draw_run(axes: Axes, run: pd.DataFrame, color: str, label: str | None) -> None:
    axes.plot(run["time"], run["value"], color=color, marker=".", label=label)
    axes.fill_between(run["time"], run["low"], run["high"], color=color, alpha=0.25, linewidth=0)
    # The band of a single point has no width.
    if len(run) == 1:
        axes.vlines(run["time"], run["low"], run["high"], color=color, alpha=0.25, linewidth=6)


def _draw_lines(axes: Axes, numbers: pd.DataFrame, suppressed: Sequence[Sequence[object]]) -> None:
    """Draws a line for each label. A missing period is a gap, as a suppressed cell is not zero."""
    numbers = numbers.dropna(subset="time").sort_values("time")
    period = _period(numbers, suppressed)
    for i, (label, line) in enumerate(numbers.groupby("label", sort=False)):
        for j, run in enumerate(_unbroken_runs(line, period)):
            _draw_run(axes, run, color=f"C{i}", label=str(label) if j == 0 else None)
    if "truth" in numbers:
        axes.plot(numbers["time"], numbers["truth"], label="truth", markersize=4, **TRUTH_STYLE)
    locator = AutoDateLocator()  # type: ignore[no-untyped-call]
    axes.xaxis.set_major_locator(locator)
    axes.xaxis.set_major_formatter(ConciseDateFormatter(locator))  # type: ignore[no-untyped-call]


def _draw_bars(axes: Axes, numbers: pd.DataFrame) -> None:
    places = np.arange(len(numbers))
    axes.barh(places, numbers["value"], height=0.6, alpha=0.5)
    axes.hlines(places, numbers["low"], numbers["high"], color="navy", linewidth=2)
    if "truth" in numbers:
        axes.plot(numbers["truth"], places, label="truth", **TRUTH_STYLE)
    axes.set_yticks(places, list(numbers["label"]))
    axes.invert_yaxis()


def _axis_limits(numbers: pd.DataFrame) -> tuple[float, float]:
    """Returns the ends of an axis that spans zero and all finite numbers."""
    values = numbers.to_numpy()
    finite = np.append(values[np.isfinite(values)], 0)
    margin = AXIS_MARGIN * (np.ptp(finite) or 1)
    lower_margin = margin if (numbers["low"] < 0).any() else 0
    return finite.min() - lower_margin, finite.max() + margin


def draw(
    axes: Axes,
    frame: pd.DataFrame,
    keys: Sequence[str],
    name: str,
    unit: str | None,
    parts: Mapping[str, str],
    suppressed: Sequence[Sequence[object]],
) -> None:
    """Draws the column `name`. `parts` names the columns with its "low", "high" and "truth"."""
    time = time_key(frame, keys)
    columns = {"value": name, **{part: parts[part] for part in ("low", "high", "truth") if part in parts}}
    numbers = pd.DataFrame({part: frame[column] for part, column in columns.items()})
    least, most = _axis_limits(numbers)
    # An unbounded interval is cut at the edge of the axis.
    numbers = numbers.clip(least, most).assign(label=_labels(frame, [key for key in keys if key != time]))
    if time:
        _draw_lines(axes, numbers.assign(time=frame[time]), suppressed)
        axes.set_ylim(least, most)
    else:
        _draw_bars(axes, numbers)
        axes.set_xlim(least, most)
    title = f"{name} in {unit}" if unit else name
    axes.set_title(f"{title}, with the 95 % interval", loc="left", fontsize="medium", parse_math=False)
    axes.spines[["top", "right"]].set_visible(False)
    if axes.get_legend_handles_labels()[0]:
        axes.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False)
