"""Builds shim.c, and controls it in the running nodes."""

import ctypes
import mmap
from pathlib import Path

from .schedule import DISK_FAULTS, FOLDERS, PHASES
from .system import sh


class _Machine(ctypes.Structure):
    _fields_ = tuple((name, ctypes.c_long) for name in ("clock_shift", "disk_fault", "folder", "hits"))


class _Control(ctypes.Structure):
    _fields_ = (
        ("phase", ctypes.c_long),
        ("skip", ctypes.c_long),
        ("reached_by", ctypes.c_long),
        ("machines", _Machine * 16),
    )


class Shim:
    """The preloaded library, and the memory that it shares with this script. Nodes are numbered from 1."""

    def __init__(self, folder: Path) -> None:
        self._library, self._file = folder / "shim.so", folder / "control"
        sh("clang", "-O", "-shared", "-fPIC", "-o", self._library, Path(__file__).with_suffix(".c"), "-ldl")
        with open(self._file, "w+b") as file:
            file.truncate(ctypes.sizeof(_Control))
            self._control = _Control.from_buffer(mmap.mmap(file.fileno(), 0))

    def variables(self, node: int, data: Path) -> list[str]:
        """Returns the environment variables that load the library into a node."""
        shared = [f"LD_PRELOAD={self._library}", f"CHAOS_CONTROL={self._file}"]
        return [*shared, f"CHAOS_NODE={node}", f"CHAOS_DATA={data}"]

    def hold(self, phase: str, skip: int) -> None:
        """Pauses all threads that open a file of this phase, except for the first `skip` files."""
        self._control.skip, self._control.reached_by = skip, 0
        self._control.phase = PHASES.index(phase) + 1

    @property
    def reached_by(self) -> int:
        """The first node that was paused, or 0."""
        return int(self._control.reached_by) if self._control.phase else 0

    def release(self) -> None:
        self._control.phase = 0

    def shift_clock(self, node: int, seconds: int) -> None:
        self._control.machines[node].clock_shift = seconds

    def break_disk(self, node: int, fault: str, folder: str) -> None:
        machine = self._control.machines[node]
        machine.hits, machine.folder = 0, FOLDERS.index(folder) + 1
        machine.disk_fault = DISK_FAULTS.index(fault) + 1

    def repair_disk(self, node: int) -> int:
        """Returns how many operations have failed or waited."""
        machine = self._control.machines[node]
        machine.disk_fault = 0
        return int(machine.hits)
