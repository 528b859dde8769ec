"""Decides by their codes which of a trial's notes are raised as warnings."""

import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

ROUTINE = {"local-trial", "files-read", "person-by-link", "only-in-scs"}
COLUMN_TYPES = {"column-left-out", "free-text", "column-is-key", "frame-column"}


class Note(NamedTuple):
    code: str
    columns: Sequence[str]
    text: str


def _may_ask(sql: str, column: str) -> bool:
    """Whether `sql` may name the column. A heading of several words has another name there, so it counts."""
    return not re.fullmatch(r"\w+", column) or column.lower() in re.findall(r"\w+", sql.lower())


def quiet_texts(notes: Iterable[Note], sql: str) -> set[str]:
    """Returns the texts not to warn of: routine notes, and the types of columns not asked."""

    def is_quiet(note: Note) -> bool:
        if note.code in COLUMN_TYPES:
            return not any(_may_ask(sql, column) for column in note.columns)
        return note.code in ROUTINE

    return {note.text for note in notes if is_quiet(note)}
