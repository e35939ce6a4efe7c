"""Counts the checks that pass and fail."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable


class Broken(Exception):
    """A check has failed in a way that ends the current step."""


class Checks:
    def __init__(self) -> None:
        self.passed: Counter[str] = Counter()
        self.failed: Counter[str] = Counter()

    def expect(self, promise: str, holds: object, detail: object = "") -> bool:
        """Records a check. If `detail` is a function, it is called only after a failure."""
        (self.passed if holds else self.failed)[promise] += 1
        if not holds:
            print(f"    BROKEN: {promise}: {detail() if callable(detail) else detail}")
        return bool(holds)

    def attempt(self, promise: str, action: Callable[..., object], *arguments: object) -> bool:
        """Records whether an action ends without raising `Broken`."""
        try:
            action(*arguments)
        except Broken as error:
            return self.expect(promise, False, error)
        return self.expect(promise, True)

    def print_totals(self) -> None:
        for promise, count in (self.passed + self.failed).items():
            print(f"{self.passed[promise]:4} of {count:<4} {promise}")
