"""Installs the packages of an explicit lock file (URL#sha256:SUM) into a folder: conda.py LOCK FOLDER PACKAGE_CACHE."""

import asyncio
import os
import sys
from pathlib import Path

from rattler import PackageRecord, RepoDataRecord, install
from rattler.package import BuildString


def record(line: str) -> RepoDataRecord:
    url, _, checksum = line.partition("#sha256:")
    if len(checksum) != 64:
        raise SystemExit(f"{url} has no sha256")
    channel, subdir, file = url.rsplit("/", 2)
    name, version, build = file.removesuffix(".conda").removesuffix(".tar.bz2").rsplit("-", 2)
    # A word may follow the number, as in h5f976f7_2_cpython.
    number = int([part for part in build.split("_") if part.isdigit()][-1])
    package = PackageRecord(name, version, BuildString(build), number, subdir, sha256=bytes.fromhex(checksum))
    return RepoDataRecord(package, file, url, channel)


lock, folder, cache = sys.argv[1:]
lines = [line for line in Path(lock).read_text().splitlines() if line.startswith("https://")]
asyncio.run(install([record(line) for line in lines], folder, cache_dir=cache, show_progress=False))
# Rattler's threads can crash Python while it shuts down, so this exits without a shutdown.
os._exit(0)
