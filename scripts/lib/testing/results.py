"""Tests and their results, in the same form for Swift Testing, pytest and Node."""

from dataclasses import dataclass
from typing import Literal, Protocol

Tier = Literal["system", "sockets", "pure"]
Verdict = Literal["passed", "failed", "skipped"]


@dataclass(frozen=True)
class Test:
    # The id selects the test in its framework. The name is shown to people.
    id: str
    name: str
    # Only tests of the same group share a process: a Swift module, a folder of Python tests, or a file of
    # JavaScript.
    group: str
    tags: frozenset[str]

    @property
    def tier(self) -> Tier:
        return "system" if "system" in self.tags else "sockets" if "sockets" in self.tags else "pure"


@dataclass(frozen=True)
class Result:
    test: Test
    verdict: Verdict
    seconds: float = 0
    # This text says why the test failed or was skipped.
    reason: str = ""


@dataclass(frozen=True)
class Exit:
    """How a process of a test framework ended, and the events that it wrote as JSON lines."""

    code: int
    log: str
    events: list[str]


class Framework(Protocol):
    def list_tests(self) -> list[Test]: ...

    def batches(self, tests: list[Test]) -> list[list[Test]]:
        """Divides tests of one group and one tier among processes."""

    def run(self, tests: list[Test]) -> tuple[Exit, list[Result]]:
        """Runs one batch. A test that did not come to an end has no result."""
