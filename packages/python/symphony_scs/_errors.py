"""The plugin's errors and warnings as Python's."""

import warnings
from collections.abc import Iterable
from inspect import currentframe
from pathlib import Path


class ScsError(Exception):
    """An error that the caller can fix. The manual's Troubleshooting explains each `code`.

    `message` names the cause, and says what to do. For a statement that is refused, `position` is
    the index in its text at which the cause begins. `notes` has the warnings that came before the
    refusal, which often explain it.
    """

    def __init__(self, code: str, message: str, position: int | None = None, notes: Iterable[str] = ()) -> None:
        super().__init__(code, message, position)
        self.code = code
        self.message = message
        self.position = position
        self.notes = tuple(dict.fromkeys(notes))

    def __str__(self) -> str:
        return "\n".join([f"{self.message} ({self.code})", *(f"Note: {note}" for note in self.notes)])


class UsageError(ScsError, ValueError):
    """An argument is not valid."""


class SqlError(ScsError):
    """The statement can't be asked. Nothing was paid."""


class CapReached(ScsError):
    """The question would pass a cap of the client. Nothing was paid."""


class VerificationFailed(ScsError):
    """A check of a Task's proof failed."""


class PluginError(ScsError):
    """The plugin did not start, has ended, or has a bug."""


class ScsWarning(UserWarning):
    """Something is missing from an answer, or biases it."""


def error_of(code: str, message: str, position: int | None = None, notes: Iterable[str] = ()) -> ScsError:
    known = {"Usage": UsageError, "CapReached": CapReached, "PluginFailed": PluginError}
    return known.get(code, SqlError if code.startswith("Sql") else ScsError)(code, message, position, notes)


def warn(messages: Iterable[str]) -> None:
    """Each warning points at the caller's line, and shows again when that line runs again."""
    frame = currentframe()
    while frame and Path(frame.f_code.co_filename).parent == Path(__file__).parent:
        frame = frame.f_back
    file, line = (frame.f_code.co_filename, frame.f_lineno) if frame else (__file__, 0)
    for message in dict.fromkeys(messages):
        warnings.warn_explicit(message, ScsWarning, file, line)
