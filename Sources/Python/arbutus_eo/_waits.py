"""Tells the user what a node waits for while it reads the inputs of a request."""

from __future__ import annotations

import http.client
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

_INTERVAL = 3


class WaitPrinter:
    """Prints each new reason of a wait once."""

    def __init__(self) -> None:
        self._shown: str | None = None

    def show(self, wait: str | None) -> None:
        if wait and wait != self._shown:
            print(f"arbutus: {wait}", file=sys.stderr, flush=True)
        self._shown = wait


@contextmanager
def reporting_waits(ask: Callable[[], str | None]) -> Iterator[None]:
    """Prints what `ask` returns, for as long as the block runs."""
    ended = threading.Event()

    def follow() -> None:
        printer = WaitPrinter()
        # The request itself reports a node that has failed, and nodes of release 0.7.0 lack the route.
        with suppress(OSError, ValueError, http.client.HTTPException):
            while not ended.wait(_INTERVAL):
                printer.show(ask())

    threading.Thread(target=follow, daemon=True).start()
    try:
        yield
    finally:
        ended.set()
