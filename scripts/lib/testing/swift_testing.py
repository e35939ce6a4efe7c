"""Lists and runs the tests of a built Swift test program."""

import json
import math
import re
import sys
from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from . import processes
from .results import Exit, Result, Test

# The most tests that one process gets, for each tier. Starting a process costs about a second of CPU time.
BATCH_SIZES = {"system": 1, "sockets": 30, "pure": 100}


@dataclass(frozen=True)
class SwiftTesting:
    program: str

    def _call(self, words: list[str], niceness: int = 0) -> Exit:
        command = ["nice", f"-n{niceness}", self.program, "--testing-library", "swift-testing", *words]
        # Swift 6.3 lists tags only with this variable.
        variables = {"SWT_EXPERIMENTAL_EVENT_STREAM_FIELDS_ENABLED": "1"}
        return processes.call(
            [*command, "--event-stream-version", "6.3"], "--event-stream-output-path", variables
        )

    def list_tests(self) -> list[Test]:
        """Each test has its own tags and those of its suites."""
        end = self._call(["--list-tests"])
        if end.code:
            sys.exit(f"run-tests: {self.program} cannot list its tests:\n{end.log}")
        records = [json.loads(line)["payload"] for line in end.events]
        declared = {one["id"]: one.get("tags", one.get("_tags", [])) for one in records}
        tests = []
        for record in records:
            if record["kind"] == "function":
                # An id has the form Module.Suite/function()/File.swift:line:column.
                parts = record["id"].split("/")
                scopes = ["/".join(parts[: count + 1]) for count in range(len(parts))]
                tags = frozenset(tag.lstrip(".") for scope in scopes for tag in declared.get(scope, []))
                tests.append(Test(record["id"], "/".join(parts[:-1]), parts[0].split(".")[0], tags))
        return sorted(tests, key=lambda test: test.id)

    def batches(self, tests: list[Test]) -> list[list[Test]]:
        """Puts the tests that share fixtures into the first batch, and deals out the others.

        Slow tests are often neighbours, so neighbours go to different batches.
        """
        sharing = [test for test in tests if "sharedFixture" in test.tags]
        others = [test for test in tests if "sharedFixture" not in test.tags]
        count = math.ceil(len(others) / BATCH_SIZES[tests[0].tier])
        return ([sharing] if sharing else []) + [others[first::count] for first in range(count)]

    def run(self, tests: list[Test]) -> tuple[Exit, list[Result]]:
        pattern = "^(?:" + "|".join(re.escape(test.id) for test in tests) + ")$"
        end = self._call(["--no-parallel", "--filter", pattern], 5 if tests[0].tier == "pure" else 0)
        events: dict[str, dict[str, list[Any]]] = defaultdict(lambda: defaultdict(list))
        for line in end.events:
            event = json.loads(line)["payload"]
            events[event.get("testID", "")][event["kind"]].append(event)
        results = []
        for test in tests:
            own = events[test.id]
            if own["testSkipped"]:
                results.append(Result(test, "skipped", reason=_text(own["testSkipped"])))
            elif own["testEnded"]:
                began, ended = (own[kind][0]["instant"]["absolute"] for kind in ("testStarted", "testEnded"))
                issues = own["issueRecorded"]
                results.append(Result(test, "failed" if issues else "passed", ended - began, _text(issues)))
        return end, results


def _text(events: list[Any]) -> str:
    return "\n".join(message["text"] for event in events for message in event["messages"])
