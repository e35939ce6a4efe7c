"""Runs the processes of the test frameworks, and ends whatever they leave behind."""

import contextlib
import os
import signal
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import BinaryIO

from .results import Exit

_running: set[int] = set()

# Starts a test framework in a session of its own, with its log and the path for its events. It returns the
# id of the process, and a function that waits for its exit code.
Starter = Callable[[BinaryIO, str], tuple[int, Callable[[], int]]]


def call(command: list[str], events_option: str, variables: dict[str, str] | None = None) -> Exit:
    """Runs a command that writes its events to the file that `events_option` names."""

    def start(log: BinaryIO, events: str) -> tuple[int, Callable[[], int]]:
        # In a session of its own, a test neither sees the terminal nor gets its signals.
        process = subprocess.Popen(
            [*command, events_option, events],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            env=os.environ | (variables or {}),
            start_new_session=True,
        )
        return process.pid, process.wait

    return run(start)


def run(start: Starter) -> Exit:
    with tempfile.TemporaryDirectory(prefix="arbutus-tests.") as folder:
        log, events = Path(folder, "log"), Path(folder, "events")
        events.touch()
        with log.open("wb") as file:
            session, wait = start(file, str(events))
        _running.add(session)
        code = wait()
        _running.discard(session)
        _kill_session(session)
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
