"""Lists and runs the tests that use `node:test`: the files *.test.js of a folder."""

import re
import sys
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from . import processes
from .results import Exit, Result, Test

ROOT = Path(__file__).resolve().parents[3]
# Playwright's wheel brings the same version of Node to every system. That of Debian 12 is too old.
NODE = ".build-python/lib/python3*/site-packages/playwright/driver/node"


@dataclass(frozen=True)
class NodeTest:
    folder: str

    def files(self) -> list[Path]:
        return sorted(Path(self.folder).glob("*.test.js"))

    def list_tests(self) -> list[Test]:
        """Node cannot list tests without running them, so this reads their names from the files."""
        tests = []
        for file in self.files():
            text, group = file.read_text(), str(file.relative_to(ROOT))
            names = re.findall(r"^test\('([^'\\]+)', ", text, re.M)
            if len(set(names)) != len(re.findall(r"(?<![.\w])test[(.]", text)):
                sys.exit(f"run-tests: each test of {group} must begin a line with test('A UNIQUE NAME', ")
            ids = [f"{group}::{name}" for name in names]
            tests += [Test(one, one.removeprefix("Tests/"), group, frozenset()) for one in ids]
        return tests

    def batches(self, tests: list[Test]) -> list[list[Test]]:
        """Each file has a process of its own, because tests may replace global objects."""
        return [tests]

    def run(self, tests: list[Test]) -> tuple[Exit, list[Result]]:
        node = next(ROOT.glob(NODE), None)
        if node is None:
            sys.exit("run-tests: Node is not installed; run scripts/setup --test")
        by_name = {test.id.split("::", 1)[1]: test for test in tests}
        pattern = "|".join(re.sub(r"[^\w ]", lambda sign: f"\\u{ord(sign[0]):04x}", name) for name in by_name)
        # Node would take the options after a script for the script's own, so the file is imported.
        imports = [ROOT / "Tests/JavaScriptTests/setup.js", ROOT / tests[0].group]
        command = [str(node), *(f"--import={file.as_uri()}" for file in imports), "--eval", "0"]
        command += [f"--test-name-pattern=^({pattern})$", "--test-reporter=spec"]
        command += ["--test-reporter-destination=stdout", "--test-reporter=junit"]
        end = processes.call(command, "--test-reporter-destination")
        try:
            cases = ElementTree.fromstring("\n".join(end.events)).iter("testcase")
        except ElementTree.ParseError:
            # The process ended before it had written its report.
            return end, []
        results = []
        for case in cases:
            if test := by_name.get(case.attrib["name"]):
                seconds = float(case.attrib["time"])
                if (failure := case.find("failure")) is not None:
                    results.append(Result(test, "failed", seconds, (failure.text or "").strip()))
                elif (skip := case.find("skipped")) is not None:
                    results.append(Result(test, "skipped", seconds, skip.get("message", "")))
                else:
                    results.append(Result(test, "passed", seconds))
        return end, results
