"""Puts a user's function into a request, and tries it before a job is submitted to a cluster."""

from __future__ import annotations

import ast
import io
import os
import socket
import subprocess
import sys
from base64 import b64decode, b64encode
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from ._errors import ArbutusError, warn
from ._function_chunks import receive, send
from ._grids import frame_of
from ._pickles import pickled

INLINE = "data:;base64,"


def function_fields(request: dict[str, Any]) -> None:
    """Replaces the arguments `function`, `function_arg` and `function_file` with the request's fields."""
    if "function_arg" in request:
        arguments = request.pop("function_arg").items()
        request["function_args"] = {name: _literal(name, value) for name, value in arguments}
    if "function_file" in request:
        files = request.pop("function_file").items()
        request["function_files"] = {name: os.path.expanduser(path) for name, path in files}
    if callable(function := request.get("function")):
        name = getattr(getattr(function, "func", function), "__name__", type(function).__name__)
        request["function"] = name if name.isidentifier() else "function"
        request["function_code"] = _inline(pickled(function, axes_of(request.get("like"))))
    elif function is not None:
        request["function"] = os.path.expanduser(function)


def axes_of(like: Any) -> list[list[float]] | None:
    """Returns the y and x coordinates that the argument `like` gives a result, if any."""
    frame = frame_of(like)
    return [axis.tolist() for axis in frame.values()] if frame else None


def _literal(name: str, value: Any) -> str:
    text = repr(value.tolist() if hasattr(value, "tolist") else value)
    try:
        ast.literal_eval(text)
    except (ValueError, SyntaxError):
        raise ArbutusError(
            f"the argument {name} must be a number, a string or a collection of these; "
            "to pass another object, use functools.partial"
        ) from None
    return text


def _inline(content: bytes) -> str:
    return INLINE + b64encode(content).decode()


def embed(request: dict[str, Any]) -> dict[str, str]:
    """Puts the function's source and files into the request, and returns the names that the files had."""
    names = {name: os.path.basename(path) for name, path in request.get("function_files", {}).items()}

    def content(path: str) -> str:
        try:
            return _inline(Path(path).read_bytes())
        except OSError as error:
            raise ArbutusError(f"cannot read {path}: {error.strerror}") from None

    if "function_code" not in request:
        file, _, name = request["function"].rpartition(":")
        if not file:
            raise ArbutusError('function must be a callable, or a string such as "methods.py:smooth"')
        request["function"], request["function_code"] = f"{os.path.basename(file)}:{name}", content(file)
    if "function_files" in request:
        request["function_files"] = {name: content(path) for name, path in request["function_files"].items()}
    if sum(map(len, [request["function_code"], *request.get("function_files", {}).values()])) > 60 << 20:
        raise ArbutusError("the function and its files exceed the limit of 45 MiB per request")
    return names


def probed(request: dict[str, Any], file_names: dict[str, str], sample: bytes) -> dict[str, Any]:
    """Tries an embedded function on a sample from a node, in a process of its own, and describes it."""
    with TemporaryDirectory(prefix="arbutus-") as folder:

        def written(keyword: str, name: str, text: str) -> str:
            """Places a file as `FunctionFiles.swift` does."""
            if (path := Path(folder, "uploaded", name)).exists():
                path = Path(folder, f"file-{keyword}", name)
            path.parent.mkdir(exist_ok=True)
            path.write_bytes(b64decode(text.removeprefix(INLINE)))
            return str(path)

        code = written("", request["function"].rpartition(":")[0] or "code", request["function_code"])
        files = {
            key: written(key, name, request["function_files"][key])
            for key, name in sorted(file_names.items())
        }
        order = {"name": request["function"], "code": code}
        order |= {"arguments": request.get("function_args", {}), "files": files, "imports": [], "limits": {}}
        answer = _ask_worker(order, sample, request.get("function_timeout"))
    if failure := answer.get("failure"):
        summary = failure["summary"]
        raise ArbutusError(f"the function failed: {summary}\n{failure['traceback']}".strip())
    for text in answer["warnings"]:
        warn(text)
    return dict(answer["description"])


def _ask_worker(order: dict[str, Any], sample: bytes, timeout: float | None) -> dict[str, Any]:
    """Loads the function in a new process and sends it the sample, which is a whole message."""
    ours, theirs = socket.socketpair()
    package = str(Path(__file__).resolve().parent.parent)
    start = f"import sys; sys.path[0] = {package!r}; from arbutus_eo._function_worker import main; main()"
    with theirs:
        child = subprocess.Popen([sys.executable, "-c", start], stdin=theirs.fileno())
    ours.settimeout(timeout)
    try:
        with ours, ours.makefile("rb") as reader:
            message = io.BytesIO()
            send(message, order)
            # If the process has ended, its last message says why.
            with suppress(ConnectionError):
                ours.sendall(message.getvalue() + sample)
            while (answer := receive(reader)) is not None:
                if answer.keys() & {"failure", "description"}:
                    return answer
    except socket.timeout:
        raise ArbutusError(f"the function did not finish a small test area within {timeout} s") from None
    except ConnectionError:
        pass
    finally:
        child.kill()
        child.wait()
    raise ArbutusError(f"the function's process exited with status {child.returncode}")
