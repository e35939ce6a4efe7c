from __future__ import annotations

import sys
import threading
import time
from contextvars import copy_context

_CELLS = 20


class Progress:
    """A progress bar on stderr, for a terminal or a notebook cell.

    A search or a long task may report nothing for minutes, so the bar updates its clock between reports. If
    the percentage is unknown, it shows a moving block.
    """

    def __init__(self, wanted: bool) -> None:
        self._is_shown = wanted and (sys.stderr.isatty() or "ipykernel" in sys.modules)
        self._width, self._began = 0, time.monotonic()
        self._report: tuple[int | None, str] = (None, "")
        self._lock, self._is_over = threading.Lock(), threading.Event()
        # The context tells a notebook below which cell the thread writes.
        self._clock = threading.Thread(target=copy_context().run, args=(self._tick,), daemon=True)

    def show(self, percent: int | None, words: str) -> None:
        if not self._is_shown:
            return
        self._report = (percent, words)
        self._draw()
        if self._clock.ident is None:
            self._clock.start()

    def _tick(self) -> None:
        while not self._is_over.wait(0.25):
            self._draw()

    def _draw(self) -> None:
        with self._lock:
            (percent, words), seconds = self._report, time.monotonic() - self._began
            first = int(4 * seconds) % _CELLS
            filled = range(first, first + 2) if percent is None else range(percent * _CELLS // 100)
            bar = "".join("█" if cell in filled else "░" for cell in range(_CELLS))
            line = f"{bar}  {int(seconds) // 60}:{int(seconds) % 60:02}  {words}"
            print("\r" + line.ljust(self._width), end="", file=sys.stderr, flush=True)
            self._width = len(line)

    def finish(self) -> None:
        """Erases the progress bar."""
        self._is_over.set()
        if self._clock.ident is not None:
            self._clock.join()
        if self._width:
            print("\r" + " " * self._width + "\r", end="", file=sys.stderr, flush=True)
        self._width = 0
