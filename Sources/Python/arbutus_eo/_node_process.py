"""Starts a node as a child process that ends with Python."""

from __future__ import annotations

import re
import subprocess
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path

from ._program import failure, program

# The shell becomes the node. Its child waits until Python closes the pipe, which a killed Python does too.
_LAUNCH = 'exec 3<&0; { read -r line <&3; kill -KILL $$; sleep 1; rm -rf "$0"; } & exec "$@" 3<&- </dev/null'


class NodeProcess:
    """A command of the program that serves the HTTP API, with a folder that is deleted when it ends."""

    def __init__(self) -> None:
        self._program = program()
        self.folder = Path(tempfile.mkdtemp(prefix="arbutus-preview-"))
        self._process: subprocess.Popen[bytes] | None = None

    def start(self, words: list[str], variables: Mapping[str, str], ready: str) -> re.Match[str]:
        """Starts the command, and waits until its output matches the pattern `ready`."""
        log = self.folder / "log"
        with log.open("wb") as output:
            # In its own session, the node does not get the signal that interrupts a notebook's cell.
            self._process = process = subprocess.Popen(
                ["/bin/sh", "-c", _LAUNCH, self.folder, self._program, *words],
                stdin=subprocess.PIPE,
                stdout=output,
                stderr=output,
                env=variables,
                start_new_session=True,
            )
        while not (found := re.search(ready, log.read_text("utf-8", "replace"))):
            if (code := process.poll()) is not None:
                raise failure(log.read_text("utf-8", "replace").splitlines(), code)
            time.sleep(0.02)
        return found

    @property
    def is_running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def stop(self) -> None:
        if self._process and self._process.stdin:
            self._process.stdin.close()
            self._process.kill()
            self._process.wait()
