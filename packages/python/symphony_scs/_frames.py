"""Hands DataFrames to a trial as files, together with the types that a file would lose."""

import math
import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pandas as pd
from pandas.api.types import infer_dtype

from ._client import FilePath
from ._errors import UsageError
from ._notes import Note

Vault = pd.DataFrame | Mapping[str, pd.DataFrame] | FilePath
# Texts that a reader of CSV would take for a number or a boolean.
LITERAL = r"(?i:[-+]?\d*\.?\d*(?:e\d+)?|true|false)"
FIRST_CELLS = 1000


def _are_literals(texts: "pd.Series[Any]") -> bool:
    """Tries the first cells alone, because matching a whole column takes longer than writing it."""
    return all(part.dropna().str.fullmatch(LITERAL).all() for part in (texts.head(FIRST_CELLS), texts))


@dataclass
class Frames:
    """Writes frames below `folder`."""

    folder: Path
    types: dict[str, dict[str, str]] = field(default_factory=dict)
    """For each file, the columns that are `float` or `text` whatever their cells look like."""
    orders: dict[str, pd.CategoricalDtype] = field(default_factory=dict)
    notes: list[Note] = field(default_factory=list)
    _names: dict[str, str] = field(default_factory=dict)

    def path_of(self, vault: Vault, number: int) -> str:
        """Returns the path of a Vault's data. Frames are first written to a folder as CSV."""
        if isinstance(vault, str | os.PathLike):
            return os.fspath(vault)
        if not isinstance(vault, pd.DataFrame | Mapping):
            kind = type(vault).__name__
            raise UsageError("Usage", f"A Vault is a DataFrame, a dict of them or a path, not a {kind}.")
        folder = self.folder / f"vault{number}"
        folder.mkdir()
        for name, frame in ({"data": vault} if isinstance(vault, pd.DataFrame) else vault).items():
            if not (isinstance(name, str) and name.isidentifier() and isinstance(frame, pd.DataFrame)):
                raise UsageError("Usage", f"Give each table as a plain name with a DataFrame, which {name!r} is not.")
            path = str(folder / f"{name}.csv")
            self._names[path] = f"frame {number}" if frame is vault else f"frame {name} of Vault {number}"
            self._write(frame, path)
        self._names[str(folder)] = f"Vault {number}"
        return str(folder)

    def _note(self, column: str, predicate: str) -> None:
        self.notes.append(Note("frame-column", [column], f"Column {column} {predicate}"))

    def named(self, message: str) -> str:
        """Names the frames in place of their files, which the user never saw."""
        for path in sorted(self._names, key=len, reverse=True):
            message = message.replace(path, self._names[path])
        return message

    def _write(self, frame: pd.DataFrame, path: str) -> None:
        """Writes a frame as CSV. An index counts as a column if it has a name."""
        levels = [name for name in frame.index.names if name and name not in frame.columns]
        frame = frame.reset_index(levels) if levels else frame
        types = self.types[path] = {}
        columns = [self._plain(str(name), values, types) for name, values in frame.items()]
        (pd.concat(columns, axis=1) if columns else frame).to_csv(path, index=False)

    def _plain(self, name: str, values: "pd.Series[Any]", types: dict[str, str]) -> "pd.Series[Any]":
        """Converts a column to values that CSV can hold, and records its type in `types`."""
        if isinstance(dtype := values.dtype, pd.CategoricalDtype):
            labels = [str(label) for label in dtype.categories]
            # Booleans, numbers, durations and times ("biufmM") sort by value in SQL.
            if dtype.ordered and dtype.categories.dtype.kind not in "biufmM" and labels != sorted(labels):
                self.orders[name.lower()] = pd.CategoricalDtype(labels, ordered=True)
                self._note(name, "is ordered, but SQL compares and sorts it by the alphabet.")
            values = values.astype(object).infer_objects()
        if values.dtype.kind == "m":
            self._note(name, "is a duration, and is read as seconds.")
            values = values.dt.total_seconds()
        if values.dtype.kind == "f":
            types[name] = "float"
            if (infinite := values.isin([math.inf, -math.inf])).any():
                self._note(name, f"is infinite in {infinite.sum()} of the rows, and NULL there.")
            return values.mask(infinite)
        # pandas leaves dates and amounts such as $5 as strings, so those are still read as in a file.
        if infer_dtype(values) == "string" and _are_literals(values):
            types[name] = "text"
        return values
