"""Lists and runs the tests that pytest finds below a folder. Tests/conftest.py writes the events."""

import json
import math
import sys
from dataclasses import dataclass
from pathlib import Path

from . import processes
from .results import Exit, Result, Test, Verdict

ROOT = Path(__file__).resolve().parents[2]
# So many files with the tag `short` share a process, and with it their imports.
SHORT_FILES_PER_BATCH = 3


@dataclass(frozen=True)
class Pytest:
    folder: str

    def _call(self, words: list[str]) -> Exit:
        python = str(ROOT / ".build-python/bin/python")
        command = [python, "-m", "pytest", "-c", str(ROOT / "pytest.ini"), "--tb=short", "-q", *words]
        # Only the programs that the tests start need to have their freed memory overwritten.
        return processes.call(command, "--events", {"MALLOC_PERTURB_": "0"})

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
        """The tests of a file share imports and fixtures, so they share a process.

        Long batches come first, because a core would be idle while the last of them runs alone. The size of
        their files stands in for their duration.
        """
        short = sorted({_file(test.id) for test in tests if "short" in test.tags})
        count = math.ceil(len(short) / SHORT_FILES_PER_BATCH)
        batches = [short[first::count] for first in range(count)]
        batches += [[file] for file in sorted({_file(test.id) for test in tests}.difference(short))]
        batches.sort(key=lambda files: sum((ROOT / file).stat().st_size for file in files), reverse=True)
        return [[test for test in tests if _file(test.id) in files] for files in batches]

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
