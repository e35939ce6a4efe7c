"""Serves an output folder as a job, for as long as a notebook map reads it."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager

from ._client import Client
from ._cluster_job import Job
from ._kept import KeptFiles
from ._node_process import NodeProcess
from ._program import environment

# Jupyter keeps every widget alive, so each run of a cell would otherwise leave a process behind.
_IDLE_SECONDS = 120.0


class FolderViewer:
    """Runs `arbutus view`, which starts on demand and stops when it is idle."""

    def __init__(self, files: KeptFiles) -> None:
        self._files = files
        self._lock = threading.Lock()
        self._process: NodeProcess | None = None
        self._readers = 0
        self._timer: threading.Timer | None = None

    @contextmanager
    def opened(self) -> Iterator[Job]:
        with self._lock:
            if self._timer:
                self._timer.cancel()
            if not (self._process and self._process.is_running):
                self._job = self._start()
            job = self._job
            self._readers += 1
        try:
            yield job
        finally:
            with self._lock:
                self._readers -= 1
                if not self._readers:
                    self._timer = threading.Timer(_IDLE_SECONDS, self._stop_if_idle)
                    self._timer.daemon = True
                    self._timer.start()

    def _start(self) -> Job:
        process = NodeProcess()
        try:
            found = process.start(
                ["view", str(self._files.folder), "--no-browser"],
                environment() | dict.fromkeys(["TMPDIR", "SLURM_TMPDIR"], str(process.folder)),
                ready=r"(http://127\.0\.0\.1:\d+)/#/\w+/(\w+)\n",
            )
            job = Job(Client(found[1], patience=5), found[2])
        except BaseException:
            process.stop()
            raise
        self._process = process
        return job

    def _stop_if_idle(self) -> None:
        with self._lock:
            if self._process and not self._readers:
                self._process.stop()
