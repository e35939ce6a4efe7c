"""Lists and runs the tests that pytest finds below a folder. Tests/conftest.py writes the events."""

import contextlib
import json
import math
import os
import socket
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import BinaryIO

from . import processes
from .results import Exit, Result, Test, Verdict

ROOT = Path(__file__).resolve().parents[3]
# Each process installs the module, imports libraries and may start a browser, which takes up to 3 s.
FILES_PER_BATCH = 3
# Files share no process while cores could be left without one.
LEAST_BATCHES = 4 * len(os.sched_getaffinity(0))


class Pytest:
    def __init__(self, folder: str) -> None:
        self.folder = folder
        python = f"{ROOT}/.build-python/bin/python"
        self._requests, theirs = socket.socketpair()
        with theirs:
            self._server = subprocess.Popen(
                [python, "-P", f"{ROOT}/scripts/lib/testing/pytest_server.py", folder],
                stdin=theirs.fileno(),
                # Only the programs that the tests start need to have their freed memory overwritten.
                env=os.environ | {"MALLOC_PERTURB_": "0"},
                start_new_session=True,
            )

    def _call(self, words: list[str]) -> Exit:
        def read_number() -> int:
            if not (line := answers.readline()):
                sys.exit(f"run-tests: the process that starts pytest for {self.folder} has ended")
            return int(line)

        def start(log: BinaryIO, events: str) -> tuple[int, Callable[[], int]]:
            with theirs, contextlib.suppress(ConnectionError):
                socket.send_fds(self._requests, [b"."], [theirs.fileno(), log.fileno()])
            session = read_number()
            options = ["-c", str(ROOT / "pytest.ini"), "--tb=short", "-q", "--events", events]
            ours.sendall(json.dumps([*words, *options]).encode() + b"\n")
            return session, read_number

        ours, theirs = socket.socketpair()
        with ours, ours.makefile() as answers:
            return processes.run(start)

    def list_tests(self) -> list[Test]:
        end = self._call(["--collect-only", self.folder])
        if end.code:
            sys.exit(f"run-tests: pytest cannot list the tests of {self.folder}:\n{end.log}")
        tests = []
        for one in map(json.loads, end.events):
            group = str(Path(_file(one["id"])).parent)
            tests.append(Test(one["id"], one["id"].removeprefix("Tests/"), group, frozenset(one["tags"])))
        return tests

    def batches(self, tests: list[Test]) -> list[list[Test]]:
        """The tests of a file share fixtures, so they share a process.

        Long batches come first, because a core would be idle while the last of them runs alone. The size of
        their files stands in for their duration.
        """
        files = sorted({_file(test.id) for test in tests}, key=lambda file: -(ROOT / file).stat().st_size)
        count = max(math.ceil(len(files) / FILES_PER_BATCH), min(len(files), LEAST_BATCHES))
        return [[test for test in tests if _file(test.id) in files[first::count]] for first in range(count)]

    def run(self, tests: list[Test]) -> tuple[Exit, list[Result]]:
        end = self._call([f"{ROOT}/{test.id}" for test in tests])
        reports = [event for event in map(json.loads, end.events) if "outcome" in event]
        results = []
        for test in tests:
            # A test has a report for its set-up, its call, each of its subtests, and its teardown.
            own = [report for report in reports if report["id"] == test.id]
            if any(report["phase"] == "teardown" for report in own):
                outcomes = {report["outcome"] for report in own}
                verdict: Verdict = (
                    "failed" if "failed" in outcomes else "skipped" if "skipped" in outcomes else "passed"
                )
                seconds = max(report["stop"] for report in own) - own[0]["start"]
                reason = "\n".join(report["reason"] for report in own if report["outcome"] == verdict)
                results.append(Result(test, verdict, seconds, reason.strip()))
        return end, results


def _file(test_id: str) -> str:
    return test_id.split("::")[0]
