"""Keeps a mosaic's files readable after a later run has replaced them."""

from __future__ import annotations

import atexit
import os
import shutil
import socket
import tempfile
import weakref
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

_PREFIX = f".arbutus-kept-{socket.gethostname()}-"


class KeptFiles:
    """Hard links to the files of a folder, stored in a hidden subfolder.

    The links use disk space only after a run has replaced the files. They are removed with this object.
    """

    def __init__(self, folder: Path, names: Iterable[str]) -> None:
        self.folder = self._origin = folder
        try:
            _clear_orphans(folder)
            self.folder = Path(tempfile.mkdtemp(prefix=f"{_PREFIX}{os.getpid()}-", dir=folder))
        except OSError:  # who cannot write there cannot replace the files
            return
        self._removal = weakref.finalize(self, _remove, self.folder, os.getpid())
        for name in names:
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            with suppress(FileNotFoundError):  # deleted by its owner, and missed by whoever reads it
                try:
                    os.link(folder / name, self.folder / name)
                except OSError:  # a file system without links
                    shutil.copy2(folder / name, self.folder / name)

    def __getstate__(self) -> dict[str, Path]:
        """A pickled copy does not own the links, and falls back to the original paths if they are gone."""
        self.outlive()
        return {"folder": self.folder, "_origin": self._origin}

    def __setstate__(self, state: dict[str, Path]) -> None:
        self.folder = self._origin = state["folder"] if state["folder"].is_dir() else state["_origin"]

    def path(self, name: str) -> Path:
        """Returns the file's original path if the file is unchanged, and otherwise the path of its link."""
        with suppress(OSError):
            usual, kept = (self._origin / name).stat(), (self.folder / name).stat()
            if (usual.st_size, usual.st_mtime_ns) == (kept.st_size, kept.st_mtime_ns):
                return self._origin / name
        self.outlive()
        return self.folder / name

    def outlive(self) -> None:
        """Keeps the links until Python exits, because arrays and paths may outlive this object."""
        if self.folder != self._origin and self._removal.detach():
            atexit.register(_remove, self.folder, os.getpid())


def _remove(folder: Path, owner: int) -> None:
    if os.getpid() == owner:  # and not a fork of it
        shutil.rmtree(folder, ignore_errors=True)


def _clear_orphans(folder: Path) -> None:
    """Removes the links that killed processes on this machine have left behind."""
    for kept in folder.glob(f"{_PREFIX}*") if os.path.isdir("/proc/self") else ():
        owner = kept.name.removeprefix(_PREFIX).split("-")[0]
        if owner.isdigit() and kept.stat().st_uid == os.getuid() and not os.path.exists(f"/proc/{owner}"):
            shutil.rmtree(kept, ignore_errors=True)
