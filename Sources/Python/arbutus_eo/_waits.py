"""Tells the user what a node waits for while it reads the inputs of a request."""

from __future__ import annotations

import http.client
import sys
import threading
import time
import urllib.error
from collections.abc import Callable, Iterator
from contextlib import contextmanager

_INTERVAL = 3.0
# A node that has not answered for this many seconds is given up.
_SILENCE = 60.0


class WaitPrinter:
    """Prints each new reason of a wait once."""

    def __init__(self) -> None:
        self._shown: str | None = None

    def show(self, wait: str | None) -> None:
        if wait and wait != self._shown:
            print(f"arbutus: {wait}", file=sys.stderr, flush=True)
        self._shown = wait or self._shown


@contextmanager
def reporting_waits(ask: Callable[[], str | None], abort: Callable[[], None]) -> Iterator[None]:
    """Prints what `ask` returns, for as long as the block runs. Calls `abort` if `ask` keeps failing."""
    ended = threading.Event()

    def follow() -> None:
        printer, answered = WaitPrinter(), time.monotonic()
        while not ended.wait(_INTERVAL):
            try:
                printer.show(ask())
                answered = time.monotonic()
            except (OSError, ValueError, http.client.HTTPException) as error:
                # Nodes of release 0.7.0 lack the route, so nothing shows whether they advance.
                patience = 900 if isinstance(error, urllib.error.HTTPError) else _SILENCE
                if time.monotonic() - answered > patience:
                    abort()

    threading.Thread(target=follow, daemon=True).start()
    try:
        yield
    finally:
        ended.set()
