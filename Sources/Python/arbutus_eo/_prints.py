"""Shows what a function prints on the nodes while its job runs."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from ._errors import ArbutusError


class Prints:
    def __init__(self, read_log: Callable[[], Any]) -> None:
        self._read_log = read_log
        self._shown: dict[str, str] = {}
        self._last = time.monotonic()

    def show(self, after_seconds: float) -> None:
        """Prints the new text, unless the last request is more recent. Each request goes to all nodes."""
        if time.monotonic() - self._last < after_seconds:
            return
        with suppress(ArbutusError):  # The job goes on, and `Job.log` reports the error.
            for node in self._read_log()["nodes"]:
                # A node drops the beginning of a long log, so the known part is then found by its end.
                text, known = node["text"], self._shown.get(node["name"], "")
                new = text[len(known) :] if text.startswith(known) else text.rpartition(known[-1000:])[2]
                print(new, end="", file=sys.stderr, flush=True)
                self._shown[node["name"]] = text
        self._last = time.monotonic()
