"""Turns a statement of the plugin's JSON into a DataFrame."""

import base64
import html
import io
import math
from collections.abc import Callable, Container, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import pandas as pd

from ._charge import Charge, charge_of
from ._errors import UsageError, warn

if TYPE_CHECKING:
    from matplotlib.axes import Axes

UNSAMPLED = "Confidence intervals cover noise, not sampling: they are about these people alone."
MAX_DRAWN_COLUMNS = 4
MAX_DRAWN_BARS = 40
MAX_DRAWN_LINES = 10
PARTS = ("low", "high", "truth", "coverage")
OPEN_ENDS = {"low": -math.inf, "high": math.inf}


@dataclass(frozen=True)
class NoisedColumn:
    """A noised column. `parts` maps "low", "high", "truth" and "coverage" to their columns."""

    name: str
    unit: str | None
    parts: Mapping[str, str]


class Answer(pd.DataFrame):
    """A noised column NAME has the ends of its 95 % interval in NAME_low and NAME_high.

    If any of its numbers may be biased, a last column NAME_may_be_biased says which.
    If any group may be empty, a last column `faint` says which.
    A suppressed cell has no row. A frame that is derived from an answer is a plain DataFrame.
    """

    _metadata = ["notes", "suppressed_cells", "task_names", "charge", "json", "_noised", "_keys"]  # noqa: RUF012

    notes: tuple[str, ...]
    """All that is missing or biased, which was also raised as warnings."""
    suppressed_cells: tuple[tuple[object, ...], ...]
    task_names: tuple[str, ...]
    charge: Charge | None
    """In a trial, the cost of the whole report in real use."""
    json: dict[str, Any]
    """The statement as `sql -o json` prints it."""
    _noised: tuple[NoisedColumn, ...]
    _keys: tuple[str, ...]

    @property
    def column_bounds(self) -> dict[str, str]:
        """The bound of each column in which people may be clipped."""
        return {column["name"]: column["bound"] for column in self.json["columns"] if "bound" in column}

    def clipped_values(self) -> Answer:
        """The numbers with each person counted only up to the bound. Their intervals rest on no model."""
        rows = [row | {name: _clipped(row[name]) for name in self.column_bounds} for row in self.json["rows"]]
        return _answer_of(self.json | {"rows": rows}, self.notes, self.charge)

    def draw(self, column: str | None = None, ax: "Axes | None" = None) -> "Axes":
        """Draws a noised column, by default the first: a series with a band, and others as bars."""
        from matplotlib import pyplot

        from ._chart import draw

        drawn = next((one for one in self._noised if column in (None, one.name)), None)
        if drawn is None:
            names = ", ".join(one.name for one in self._noised) or "none"
            raise UsageError("Usage", f"Only a noised column can be drawn. The answer has {names}.")
        axes = ax or pyplot.subplots(layout="constrained")[1]
        draw(axes, self, self._keys, drawn.name, drawn.unit, drawn.parts, self.suppressed_cells)
        return axes

    def _picture(self) -> str:
        """Returns the charts as an HTML image, or "" if there is nothing or too much to draw."""
        from matplotlib.figure import Figure

        from ._chart import time_key

        time = time_key(self, self._keys)
        others = [key for key in self._keys if key != time]
        lines = len(self[others].drop_duplicates()) if others else 1
        if not self._noised or not self._keys or self.empty or lines > (MAX_DRAWN_LINES if time else MAX_DRAWN_BARS):
            return ""
        drawn = self._noised[:MAX_DRAWN_COLUMNS]
        height = 3 if time else 1 + 0.3 * len(self)
        figure = Figure(figsize=(7, height * len(drawn)), layout="constrained")
        for i, column in enumerate(drawn):
            self.draw(column.name, figure.add_subplot(len(drawn), 1, i + 1))
        picture = io.BytesIO()
        figure.savefig(picture, format="png")
        source = f"data:image/png;base64,{base64.b64encode(picture.getvalue()).decode()}"
        return f'<img alt="The numbers of the table, with their intervals" src="{source}">'

    def _repr_html_(self) -> str | None:
        table: str | None = super()._repr_html_()  # type: ignore[misc]
        needed = {*self._keys, *(name for one in self._noised for name in (one.name, *one.parts.values()))}
        # The user may have renamed or dropped columns in place.
        picture = self._picture() if needed <= set(self.columns) else ""
        unsampled = [UNSAMPLED] if self.json.get("intervalsCover") == "noise" else []
        bounds = [f"{name}: {bound}." for name, bound in self.column_bounds.items()]
        cost = [self.charge.text] if self.charge else []
        notes = "".join(f"<li>{html.escape(note)}</li>" for note in (*self.notes, *bounds, *unsampled, *cost))
        return table and f"{table}{picture}<ul>{notes}</ul>"


def _key_series(values: list[Any], kind: str) -> "pd.Series[Any]":
    if kind in ("date", "timestamp"):
        return pd.to_datetime(pd.Series(values, dtype=object), format="ISO8601")
    return pd.Series(values, dtype="boolean" if kind == "boolean" else None)


def _clipped(cell: Any) -> Any:
    return cell.get("clipped") if isinstance(cell, dict) else cell


def _is_biased(cell: Any) -> bool:
    # Despite its name, the JSON field "noiseOnly" means that the number may be biased.
    return isinstance(cell, dict) and "noiseOnly" in cell


def _part_of(cell: Any, part: str) -> Any:
    """Returns one field of a noised cell. An open end of its interval becomes infinite."""
    if not isinstance(cell, dict):
        return cell
    return OPEN_ENDS.get(part) if cell.get(part) is None else cell[part]


def _estimates(cells: Sequence[Any]) -> list[dict[str, Any]]:
    """The cells that hold a number with its interval. The others are plain values or NULL."""
    return [cell for cell in cells if isinstance(cell, dict)]


def _has_intervals(column: Mapping[str, Any], cells: Sequence[Any]) -> bool:
    """A noised number keeps the columns of its interval even if it has no rows, or only NULLs."""
    if _estimates(cells):
        return True
    return bool(column["noised"] and column["type"] == "number" and not any(cells))


def _unused_name(name: str, taken: Container[str]) -> str:
    while name in taken:
        name += "_"
    return name


def _part_names(name: str, cells: Sequence[Any], taken: Container[str]) -> dict[str, str]:
    """Names a column for both ends of the interval, and for each other part that a cell has."""
    estimates = _estimates(cells)
    parts = [part for part in PARTS if part in OPEN_ENDS or any(part in estimate for estimate in estimates)]
    return {part: _unused_name(f"{name}_{part}", taken) for part in parts}


def _noise_notes(name: str, cells: Sequence[Any]) -> list[str]:
    # The plugin has a note on faint rows.
    noisy = sum("mostlyNoise" in estimate and "faint" not in estimate for estimate in _estimates(cells))
    if not noisy:
        return []
    return [f"{name} is mostly noise in {noisy} of {len(cells)} rows: it can't be told from zero there."]


def _answer_of(statement: dict[str, Any], warnings: Sequence[str], charge: Charge | None) -> Answer:
    """Builds the frame: each key, and each noised column followed by its parts."""
    taken = {column["name"] for column in statement["columns"]}
    series: dict[str, pd.Series[Any]] = {}
    noised: list[NoisedColumn] = []
    notes = [*warnings, *statement["notes"]]
    for column in statement["columns"]:
        name = column["name"]
        cells = [row[name] for row in statement["rows"]]
        if not _has_intervals(column, cells):
            series[name] = _key_series(cells, column["type"])
            continue
        parts = _part_names(name, cells, taken)
        for part, heading in {"value": name, **parts}.items():
            series[heading] = pd.Series([_part_of(cell, part) for cell in cells], dtype=float)
        noised.append(NoisedColumn(name, column.get("unit"), parts))
        notes += _noise_notes(name, cells)

    for one in noised:
        marks = [_is_biased(row[one.name]) for row in statement["rows"]]
        if any(marks):
            heading = _unused_name(f"{one.name}_may_be_biased", series)
            series[heading] = pd.Series(marks, dtype=bool)
    faint = [any("faint" in estimate for estimate in _estimates([*row.values()])) for row in statement["rows"]]
    if any(faint):
        series[_unused_name("faint", series)] = pd.Series(faint, dtype=bool)

    answer = Answer(series)
    answer.notes = tuple(dict.fromkeys(notes))
    answer.suppressed_cells = tuple(tuple(keys) for keys in statement["suppressed"])
    answer.task_names = tuple(statement["tasks"])
    answer.charge = charge
    answer.json = statement
    answer._noised = tuple(noised)
    answer._keys = tuple(column["name"] for column in statement["columns"] if not column["noised"])
    return answer


def answers_of(
    report: Mapping[str, Any], warnings: Sequence[str] = (), is_warning: Callable[[str], bool] = bool
) -> list[Answer]:
    """Returns an answer for each statement, and warns of the notes that `is_warning` accepts."""
    charge = charge_of(report)
    answers = [_answer_of(statement, [*warnings, *report["warnings"]], charge) for statement in report["statements"]]
    warn(note for answer in answers for note in answer.notes if is_warning(note))
    return answers


def only_answer(answers: Sequence[Answer]) -> Answer:
    if len(answers) != 1:
        raise UsageError("Usage", f"The text has {len(answers)} statements. report() returns the answers of all.")
    return answers[0]
