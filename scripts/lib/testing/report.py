"""Reports the results of all frameworks together: a summary for people, and a JUnit file for tools."""

import re
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree

from .results import Result


def print_summary(results: list[Result], slowest: int) -> None:
    """Repeats what people look for at the end of a long log."""
    if slowest:
        print("\nThe slowest tests:")
    for result in sorted(results, key=lambda one: -one.seconds)[:slowest]:
        print(f"{result.seconds:6.1f} s  {result.test.name}")
    counts = Counter(result.verdict for result in results)
    if counts["skipped"]:
        print("\nSkipped tests:")
    for result in results:
        if result.verdict == "skipped":
            print(f"  {result.test.name}: {' '.join(result.reason.split())}")
    for result in results:
        if result.verdict == "failed":
            lines = [line[:500] for line in result.reason.splitlines()]
            print(f"\nFailed: {result.test.name}", *lines[:60], sep="\n  ")
    print(f"\n{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")


def write_junit(results: list[Result], path: Path) -> None:
    suite = ElementTree.Element("testsuite", name="arbutus", tests=str(len(results)))
    for result in sorted(results, key=lambda one: one.test.name):
        case = ElementTree.SubElement(
            suite,
            "testcase",
            classname=result.test.group,
            name=result.test.name,
            time=f"{result.seconds:.2f}",
        )
        if result.verdict != "passed":
            detail = ElementTree.SubElement(case, "failure" if result.verdict == "failed" else "skipped")
            # XML cannot hold most control characters.
            detail.text = re.sub(r"[\x00-\x08\x0b-\x1f]", "?", result.reason)
    ElementTree.indent(suite)
    path.parent.mkdir(parents=True, exist_ok=True)
    ElementTree.ElementTree(suite).write(path, encoding="utf-8", xml_declaration=True)
