"""Runs the processes of the test frameworks, and ends whatever they leave behind."""

import contextlib
import os
import signal
import subprocess
import tempfile
from pathlib import Path

from .results import Exit

_running: set[int] = set()


def call(command: list[str], events_option: str, variables: dict[str, str] | None = None) -> Exit:
    """Runs a command that writes its events to the file that `events_option` names."""
    with tempfile.TemporaryDirectory(prefix="arbutus-tests.") as folder:
        log, events = Path(folder, "log"), Path(folder, "events")
        events.touch()
        with log.open("wb") as file:
            # In a session of its own, a test neither sees the terminal nor gets its signals.
            process = subprocess.Popen(
                [*command, events_option, str(events)],
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
                env=os.environ | (variables or {}),
                start_new_session=True,
            )
        _running.add(process.pid)
        code = process.wait()
        _running.discard(process.pid)
        _kill_session(process.pid)
        # A crash may cut the last line.
        lines = events.read_text(errors="replace").split("\n")[:-1]
        return Exit(code, log.read_text(errors="replace"), lines)


def kill_all() -> None:
    for session in list(_running):
        _kill_session(session)


def _kill_session(session: int) -> None:
    for pid in (int(name) for name in os.listdir("/proc") if name.isdigit()):
        with contextlib.suppress(ProcessLookupError, PermissionError):
            if os.getsid(pid) == session:
                os.kill(pid, signal.SIGKILL)
