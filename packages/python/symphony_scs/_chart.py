"""Draws one noised column with its intervals."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
import pandas as pd
from matplotlib.axes import Axes
from matplotlib.dates import AutoDateLocator, ConciseDateFormatter

TIME = re.compile(r"\d{4}-\d\d-\d\d([ T][\d:.]+)?")
TRUTH: dict[str, Any] = {"color": "black", "marker": "x", "linestyle": "none", "zorder": 3}


def time_key(frame: pd.DataFrame, keys: Sequence[str]) -> str | None:
    return next((key for key in keys if pd.api.types.is_datetime64_any_dtype(frame[key])), None)


def _labels(frame: pd.DataFrame, keys: Sequence[str]) -> list[str]:
    """Matplotlib would take the text between two dollar signs for a formula."""
    rows = zip(*(frame[key] for key in keys), strict=True) if keys else [()] * len(frame)
    return [" / ".join("NULL" if pd.isna(cell) else str(cell) for cell in row).replace("$", r"\$") for row in rows]


def _series(axes: Axes, numbers: pd.DataFrame, suppressed: Sequence[Sequence[object]]) -> None:
    """A period without a row is a gap, because a suppressed cell is not zero."""
    numbers = numbers.dropna(subset="time").sort_values("time")
    hidden = [pd.Timestamp(key) for keys in suppressed for key in keys if isinstance(key, str) and TIME.fullmatch(key)]
    step = pd.Series(sorted({*numbers["time"], *hidden}), dtype="datetime64[us]").diff().min()
    for i, (label, line) in enumerate(numbers.groupby("label", sort=False)):
        color = f"C{i}"
        for j, (_, run) in enumerate(line.groupby((line["time"].diff() > 1.5 * step).cumsum())):
            axes.plot(run["time"], run["value"], color=color, marker=".", label=str(label) if j == 0 else None)
            axes.fill_between(run["time"], run["low"], run["high"], color=color, alpha=0.25, linewidth=0)
            if len(run) == 1:
                axes.vlines(run["time"], run["low"], run["high"], color=color, alpha=0.25, linewidth=6)
    if "truth" in numbers:
        axes.plot(numbers["time"], numbers["truth"], label="truth", markersize=4, **TRUTH)
    locator = AutoDateLocator()  # type: ignore[no-untyped-call]
    axes.xaxis.set_major_locator(locator)
    axes.xaxis.set_major_formatter(ConciseDateFormatter(locator))  # type: ignore[no-untyped-call]


def _bars(axes: Axes, numbers: pd.DataFrame) -> None:
    places = np.arange(len(numbers))
    axes.barh(places, numbers["value"], height=0.6, alpha=0.5)
    axes.hlines(places, numbers["low"], numbers["high"], color="navy", linewidth=2)
    if "truth" in numbers:
        axes.plot(numbers["truth"], places, label="truth", **TRUTH)
    axes.set_yticks(places, list(numbers["label"]))
    axes.invert_yaxis()


def draw(
    axes: Axes,
    frame: pd.DataFrame,
    keys: Sequence[str],
    name: str,
    unit: str | None,
    parts: Mapping[str, str],
    suppressed: Sequence[Sequence[object]],
) -> None:
    time = time_key(frame, keys)
    columns = {"value": name, **{part: parts[part] for part in ("low", "high", "truth") if part in parts}}
    numbers = pd.DataFrame({part: frame[column] for part, column in columns.items()})
    # An open end runs out of the picture.
    finite = np.append(numbers.to_numpy()[np.isfinite(numbers.to_numpy())], 0)
    margin = 0.05 * (np.ptp(finite) or 1)
    least = finite.min() - (margin if (numbers["low"] < 0).any() else 0)
    most = finite.max() + margin
    numbers = numbers.clip(least, most).assign(label=_labels(frame, [key for key in keys if key != time]))
    if time:
        _series(axes, numbers.assign(time=frame[time]), suppressed)
        axes.set_ylim(least, most)
    else:
        _bars(axes, numbers)
        axes.set_xlim(least, most)
    title = f"{name} in {unit}" if unit else name
    axes.set_title(f"{title}, with the 95 % interval", loc="left", fontsize="medium", parse_math=False)
    axes.spines[["top", "right"]].set_visible(False)
    if axes.get_legend_handles_labels()[0]:
        axes.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False)
