"""Lists and runs the tests that pytest finds below a folder. Tests/conftest.py writes the events."""

import json
import sys
from dataclasses import dataclass
from pathlib import Path

from . import processes
from .results import Exit, Result, Test, Verdict

ROOT = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Pytest:
    folder: str

    def _call(self, words: list[str]) -> Exit:
        python = str(ROOT / ".build-python/bin/python")
        command = [python, "-m", "pytest", "-c", str(ROOT / "pytest.ini"), "--tb=short", "-q", *words]
        return processes.call(command, "--events")

    def list_tests(self) -> list[Test]:
        end = self._call(["--collect-only", self.folder])
        if end.code:
            sys.exit(f"run-tests: pytest cannot list the tests of {self.folder}:\n{end.log}")
        return [
            Test(
                one["id"], one["id"].removeprefix("Tests/"), one["id"].split("::")[0], frozenset(one["tags"])
            )
            for one in map(json.loads, end.events)
        ]

    def batches(self, tests: list[Test]) -> list[list[Test]]:
        """The tests of a file share imports and fixtures, so they share a process."""
        return [tests]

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
