"""Keeps a trial's plugin and files between its questions."""

import hashlib
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pandas as pd

from ._errors import PluginError, ScsError, error_of
from ._frames import Frames, Vault
from ._notes import Note
from ._plugin import Plugin


def _version_of(vault: object) -> object:
    """Returns a fingerprint of a Vault's frames. A path has none: the plugin watches it."""
    if isinstance(vault, Mapping):
        return [(name, _version_of(frame)) for name, frame in vault.items()]
    if not isinstance(vault, pd.DataFrame):
        return None
    try:
        rows = pd.util.hash_pandas_object(vault)
    except (TypeError, UnicodeError):
        # A cell such as a list has no hash, and pandas decodes bytes that stand among other types.
        rows = pd.util.hash_pandas_object(vault.map(repr).set_axis([*map(repr, vault.index)]))
    shape = [*vault.columns, *vault.index.names, *vault.dtypes]
    return repr(shape), hashlib.sha256(rows.to_numpy().tobytes()).digest()


@dataclass(frozen=True)
class _Running:
    version: object
    plugin: Plugin
    frames: Frames
    data: Sequence[str]


def _start(vaults: Sequence[Vault], version: object) -> _Running:
    plugin = Plugin()
    try:
        # The plugin removes its folder however it ends, and it ends if Python is killed.
        frames = Frames(Path(plugin.call("folder")[0]))
        data = [f"--data={frames.path_of(one, i)}" for i, one in enumerate(vaults, 1)]
    except BaseException:
        plugin.close()
        raise
    return _Running(version, plugin, frames, data)


class Loaded:
    """Starts the plugin at the first call, and again if a frame has changed."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._running: _Running | None = None

    def __reduce__(self) -> tuple[type, tuple[()]]:
        """A copy starts its own plugin."""
        return Loaded, ()

    def call(
        self, vaults: Sequence[Vault], method: str, lookups: object, *arguments: str
    ) -> tuple[Any, list[str], list[Note], Frames]:
        """Returns the command's JSON, its sentences on the records, and all notes with their codes."""
        with self._lock:
            # The plugin resolves paths in the folder in which it started.
            version = [Path.cwd(), *map(_version_of, vaults)]
            before = self._running
            if self._running is None or self._running.version != version:
                self.close()
                self._running = _start(vaults, version)
            frames = self._running.frames
            typed = {"types": frames.types, "lookups": lookups}
            try:
                reply = self._running.plugin.reply_to(method, typed, *self._running.data, *arguments)
            except (PluginError, KeyboardInterrupt):
                self.close()
                raise
            except ScsError as error:
                # The error holds on to the trial, which its caller may never have stored.
                if self._running is not before:
                    self.close()
                raise error_of(error.code, frames.named(error.message), error.position) from None
            said = [*(note.text for note in frames.notes), *map(frames.named, reply["warnings"])]
            notes = [
                Note(note["code"], note["about"].get("columns", []), frames.named(note["text"]))
                for note in reply["notes"]
            ]
            return reply["result"], said, [*frames.notes, *notes], frames

    def close(self) -> None:
        with self._lock:
            if self._running:
                self._running.plugin.close()
            self._running = None
