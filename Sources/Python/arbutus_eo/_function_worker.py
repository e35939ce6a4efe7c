"""The process that runs a user's function. It answers messages on the socket that is its standard input.

It first reports its environment. Then it loads one function, and calls it for each chunk that it receives.
"""

from __future__ import annotations

import os
import pkgutil
import platform
import re
import resource
import sys
import traceback
from typing import Any, BinaryIO

from ._function_chunks import Chunk, receive, send
from ._function_loading import UserFunction
from ._function_probe import probe, recording_imports
from ._function_results import ResultError, compare, pixels, variables

# This counts as the version of a package. Raise it when these modules give a function other results.
VERSION = "2"


def environment() -> dict[str, Any]:
    """Lists the installed packages by the names of their folders, which is faster than reading them."""
    packages = {"arbutus_worker": VERSION}
    for folder in filter(os.path.isdir, sys.path):
        for entry in sorted(os.listdir(folder)):
            if entry.endswith((".dist-info", ".egg-info")):
                name, version, *_ = *entry.rpartition(".")[0].split("-"), ""
                packages.setdefault(name.lower(), version)
    modules = {module.name for module in pkgutil.iter_modules()} | set(sys.builtin_module_names)
    # Namespace packages are plain folders, which pkgutil does not list.
    modules |= {name for folder in filter(os.path.isdir, sys.path) for name in os.listdir(folder)}
    names = sorted(filter(str.isidentifier, modules))
    return {"python": platform.python_version(), "packages": packages, "modules": names}


def compute(function: UserFunction, chunk: Chunk, order: dict[str, Any], stream: BinaryIO) -> None:
    """Sends the planes of the result without their margin: first those without time, then time by time."""
    import numpy

    given = chunk.dataset(chunk.inner)
    frame = given.drop_vars(list(given.data_vars)).copy(deep=True)
    found = variables(function(given), frame)
    compare(found, frame, order)
    names = [output["name"] for output in order["outputs"]]
    arrays = [pixels(name, found[name], chunk.trimmed(found[name].values, chunk.inner)) for name in names]
    planes = [array for array in arrays if array.ndim == 2]
    planes += [plane for step in zip(*(array for array in arrays if array.ndim == 3)) for plane in step]
    send(stream, {"planes": len(planes)})
    for plane in planes:
        stream.write(numpy.ascontiguousarray(plane, "float32").data.cast("B"))
    stream.flush()


def failure(error: BaseException) -> dict[str, Any]:
    """Describes an error with the user's part of its traceback."""
    if isinstance(error, ResultError):
        return {"summary": str(error), "traceback": ""}
    trace, here = error.__traceback__, os.path.dirname(__file__)
    while trace and os.path.dirname(trace.tb_frame.f_code.co_filename) == here:
        trace = trace.tb_next
    lines = traceback.TracebackException(type(error), error, trace, limit=-40)
    lines.stack[:] = [frame for frame in lines.stack if os.path.dirname(frame.filename) != here]
    lines.stack[:] = [frame for frame in lines.stack if not frame.filename.startswith("<frozen importlib")]
    summary = f"{type(error).__name__}: {' '.join(str(error).split())[:300]}"
    if lines.stack and not isinstance(error, ModuleNotFoundError):
        # A preview shows no traceback.
        summary += f" (line {lines.stack[0].lineno})"
    if isinstance(error, ModuleNotFoundError):
        summary += f"; install it for {sys.executable}, or pass its file with `function_files`"
    # The user knows their files by name, and not by the temporary folder of the copies.
    text = re.sub(r'File "[^"]*/uploaded/', 'File "', "".join(lines.format()))[-16_000:]
    return {"summary": summary, "traceback": text, "isMemory": isinstance(error, MemoryError)}


def serve(reader: BinaryIO, writer: BinaryIO) -> None:
    send(writer, {"environment": environment()})
    if (order := receive(reader)) is None:
        return
    # These limits are set before any of the user's code runs, which cannot raise them again.
    for name, limit in order["limits"].items():
        kind = getattr(resource, name)
        hard = resource.getrlimit(kind)[1]
        resource.setrlimit(kind, (limit if hard < 0 else min(limit, hard),) * 2)
    imports: set[str] = set()
    with recording_imports(imports):
        function = UserFunction(order)
    send(writer, {})
    while (order := receive(reader)) is not None:
        chunk = Chunk(reader, order, function.axes)
        if "outputs" in order:
            compute(function, chunk, order, writer)
        else:
            send(writer, probe(function, chunk, imports))
        del chunk


def main() -> None:
    """Serves the socket. The function gets an empty standard input, so that it cannot wait for a key."""
    import ctypes
    import signal

    if sys.platform == "linux":
        # PR_SET_PDEATHSIG ends this process when its parent is killed.
        ctypes.CDLL(None).prctl(1, signal.SIGKILL)
    # A KeyboardInterrupt would count as an error of the function.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    reader, writer = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(0), "wb")
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    # Modules of the working folder would change results without changing the keys of tasks.
    del sys.path[0]
    try:
        serve(reader, writer)
    except BaseException as error:
        send(writer, {"failure": failure(error)})
    # Threads that the function has started must not keep the process alive.
    os._exit(0)
