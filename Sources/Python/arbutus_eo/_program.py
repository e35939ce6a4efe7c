"""Runs the `arbutus` program, which is either bundled in the wheel or on the PATH."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from subprocess import PIPE, Popen
from threading import Thread
from typing import Any

from ._errors import ArbutusError, warn
from ._progress import Progress
from ._wording import marked

_DATA = ("GDAL_DATA", "GDAL_DRIVER_PATH", "PROJ_DATA", "PROJ_LIB")


def program() -> str:
    """Returns the path of `arbutus`: from `$ARBUTUS`, or else from this wheel, or else from the PATH."""
    own = Path(__file__).parent / "bin" / "arbutus"
    found = os.environ.get("ARBUTUS") or (str(own) if own.exists() else shutil.which("arbutus"))
    if not found:
        raise ArbutusError(
            "cannot find the program arbutus. Install the wheel that includes it, or set the environment "
            "variable ARBUTUS to its path. To build it, install Swift 6.3 and the libraries listed in "
            "scripts/setup, then reinstall this module with pip install --force-reinstall --no-cache-dir. "
            "To run jobs on a cluster without the program, use Client"
        )
    return found


def environment() -> dict[str, str]:
    # The data of this Python's GDAL and PROJ, as conda names them, may be too new for those of the program.
    foreign = [name for name in _DATA if os.environ.get(name, "").startswith(sys.prefix + os.sep)]
    # The program gives them back to a function (ProgramFiles.swift).
    own = {"_ARBUTUS_SAVED_" * (name in foreign) + name: value for name, value in os.environ.items()}
    return own | {"_ARBUTUS_KEEPS_MARKUP": "1"}


def failure(lines: list[str], code: int) -> ArbutusError:
    reason = "\n".join(line.rstrip().removeprefix("arbutus: ") for line in lines)
    return ArbutusError(
        marked(reason).replace("cannot read request from stdin: ", "") or f"arbutus exited with code {code}"
    )


def answer(*words: str, text: str = "", variables: Mapping[str, str] | None = None) -> Any:
    """Runs a command of the program and returns its parsed JSON output."""
    command, own = [program(), *words, "--json"], {**environment(), **(variables or {})}
    done = subprocess.run(command, input=text, capture_output=True, encoding="utf-8", env=own)
    if done.returncode not in (0, 3):
        raise failure(done.stderr.splitlines(), done.returncode)
    for line in done.stderr.splitlines():
        if done.returncode == 3 or line.startswith("arbutus: warning: "):
            warn(line.removeprefix("arbutus: ").removeprefix("warning: "))
    return json.loads(done.stdout)


def call(
    *words: str, text: str = "", progress: bool = False, variables: Mapping[str, str] | None = None
) -> None:
    """Runs a command of the program with `text` as its input, and shows its progress and warnings."""
    bar, doubts = Progress(progress), list[str]()
    command, own = [program(), *words, "--json-lines"], {**environment(), **(variables or {})}
    child = Popen(command, stdin=PIPE, stdout=PIPE, stderr=PIPE, encoding="utf-8", errors="replace", env=own)
    assert child.stdin and child.stdout and child.stderr
    said: list[str] = []
    relay = Thread(target=_relay, args=(child.stderr, said), daemon=True)
    relay.start()
    try:
        bar.show(None, "planning")
        with suppress(BrokenPipeError), child.stdin as stdin:  # it may have ended, and says why below
            stdin.write(text)
        for event in map(json.loads, child.stdout):
            if event["event"] == "progress":
                bar.show(event["percent"], _progress_words(event))
            elif event["event"] == "warning":
                doubts.append(event["text"])
        code = child.wait()
    except BaseException:  # an interrupted cell; what is finished is kept
        child.terminate()
        child.wait()
        raise
    finally:
        bar.finish()
        child.stdout.close()
        relay.join()
        child.stderr.close()
    if code not in (0, 3):
        raise failure([*(f"warning: {doubt}" for doubt in doubts), *said], code)
    if code == 3:
        doubts.append("some tasks failed, so the result has gaps; provenance.json lists them")
    for doubt in doubts:
        warn(doubt)


def _relay(lines: Iterable[str], kept: list[str]) -> None:
    """Collects the program's messages, and shows at once what the user's function prints."""
    for line in lines:
        kept.append(line)
        if line.startswith("function: "):
            with suppress(OSError, ValueError):  # The program would block if its pipe were not emptied.
                print(line.removeprefix("function: "), end="", file=sys.stderr, flush=True)


def _progress_words(event: dict[str, Any]) -> str:
    if "waiting" in event:
        return str(event["waiting"])
    left = event.get("secondsLeft")
    return f"{event['phase']}: {event['percent']} %" + (f", {left:.0f} s left" if left else "")
