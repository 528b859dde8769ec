"""Keeps a trial's plugin and files between its questions."""

import hashlib
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import pandas as pd

from ._errors import PluginError, ScsError, error_of
from ._frames import Frames, Vault
from ._notes import Note, quiet_texts
from ._plugin import Plugin


def _version_of(vault: object) -> object:
    """Returns a fingerprint of a Vault's frames. A path has none: the plugin watches it."""
    if isinstance(vault, Mapping):
        return [(name, _version_of(frame)) for name, frame in vault.items()]
    if not isinstance(vault, pd.DataFrame):
        return None
    try:
        rows = pd.util.hash_pandas_object(vault)
    except TypeError, UnicodeError:
        # A cell such as a list has no hash, and pandas decodes bytes that stand among other types.
        rows = pd.util.hash_pandas_object(vault.map(repr).set_axis([*map(repr, vault.index)]))
    shape = [*vault.columns, *vault.index.names, *vault.dtypes]
    return repr(shape), hashlib.sha256(rows.to_numpy().tobytes()).digest()


@dataclass(frozen=True)
class _Running:
    version: object
    plugin: Plugin
    frames: Frames
    data_flags: Sequence[str]


def _start(vaults: Sequence[Vault], version: object) -> _Running:
    plugin = Plugin()
    try:
        # The plugin removes its folder however it ends, and it ends if Python is killed.
        frames = Frames(Path(plugin.call("folder")[0]))
        data_flags = [f"--data={frames.path_of(one, i)}" for i, one in enumerate(vaults, 1)]
    except BaseException:
        plugin.close()
        raise
    return _Running(version, plugin, frames, data_flags)


class TrialReply(NamedTuple):
    result: Any
    """The command's JSON."""
    warnings: list[str]
    """The sentences on the records."""
    notes: list[Note]
    """All notes, with their codes."""
    frames: Frames


def _trial_reply(reply: Mapping[str, Any], frames: Frames) -> TrialReply:
    """Adds the frames' own notes to the plugin's reply, and names frames in place of their files."""
    warnings = [note.text for note in frames.notes]
    warnings += [frames.named(text) for text in reply["warnings"]]
    notes = list(frames.notes)
    for note in reply["notes"]:
        notes.append(Note(note["code"], note["about"].get("columns", []), frames.named(note["text"])))
    return TrialReply(reply.get("result"), warnings, notes, frames)


def _refusal(reply: Mapping[str, Any], frames: Frames, sql: str) -> ScsError:
    """Gives the error the notes that an answer would have raised as warnings."""
    error, said = reply["error"], _trial_reply(reply, frames)
    quiet = quiet_texts(said.notes, sql)
    notes = [text for text in said.warnings if text not in quiet]
    return error_of(error["code"], frames.named(error["message"]), error.get("position"), notes)


class Loaded:
    """Starts the plugin at the first call, and again if a frame has changed."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._running: _Running | None = None

    def __reduce__(self) -> tuple[type, tuple[()]]:
        """A copy starts its own plugin."""
        return Loaded, ()

    def _up_to_date(self, vaults: Sequence[Vault]) -> _Running:
        # The plugin resolves paths in the folder in which it started.
        version = [Path.cwd(), *map(_version_of, vaults)]
        if self._running is None or self._running.version != version:
            self.close()
            self._running = _start(vaults, version)
        return self._running

    def call(self, vaults: Sequence[Vault], method: str, own: Mapping[str, object], *arguments: str) -> TrialReply:
        with self._lock:
            before = self._running
            running = self._up_to_date(vaults)
            frames = running.frames
            inputs = {"types": frames.types, **own}
            try:
                reply = running.plugin.reply_to(method, inputs, *running.data_flags, *arguments)
                if "error" in reply:
                    # The last argument is the statement.
                    raise _refusal(reply, frames, arguments[-1])
            except PluginError, KeyboardInterrupt:
                self.close()
                raise
            except ScsError:
                # Stop a plugin that this call started. The error's traceback keeps the trial alive,
                # and a caller that never stored the trial could not close it.
                if self._running is not before:
                    self.close()
                raise
            return _trial_reply(reply, frames)

    def close(self) -> None:
        with self._lock:
            if self._running:
                self._running.plugin.close()
            self._running = None
