"""Loads a user's function in the process that runs it, from its file or from its pickle."""

from __future__ import annotations

import ast
import functools
import gc
import importlib
import importlib.machinery
import importlib.util
import inspect
import linecache
import os
import pickle
import sys
import types
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from ._function_results import ResultError


class UserFunction:
    """The user's function with its arguments and the paths of its files.

    Attributes:
        folder: Holds the code and the files, which can import and find each other.
        axes: The y and x coordinates that the user's result will have, if they came with an array.
    """

    def __init__(self, order: dict[str, Any]) -> None:
        # The libraries stay until the process ends, so searching them for garbage would only take time.
        gc.disable()
        for name in "numpy", "xarray", *order["imports"]:
            importlib.import_module(name)
        gc.freeze()
        gc.enable()
        self.folder: str = os.path.dirname(order["code"])
        self.files: dict[str, str] = order["files"]
        self.axes: list[list[float]] | None
        sys.path.append(self.folder)
        file, _, name = order["name"].rpartition(":")
        function, self.axes = (_imported(order["code"], name), None) if file else unpickle(order["code"])
        self._call = functools.partial(function, **{**_arguments(order["arguments"]), **self.files})
        self.takes_properties = _lacks_argument(self._call, "properties")

    def __call__(self, chunk: Any) -> Any:
        properties = chunk.encoding.pop("properties")
        return self._call(chunk, properties=properties) if self.takes_properties else self._call(chunk)


def _lacks_argument(function: Callable[..., Any], name: str) -> bool:
    """Returns whether a function needs this argument after its first."""
    try:
        parameters = list(inspect.signature(function).parameters.values())[1:]
    except (TypeError, ValueError):
        return False
    return any(
        one.name == name and one.default is one.empty and one.kind != one.VAR_KEYWORD for one in parameters
    )


def unpickle(path: str) -> tuple[Any, Any]:
    """Returns the function and the axes that `_pickles.py` has written."""
    import xarray

    with open(path, "rb") as file:
        unpickler = pickle.Unpickler(file)
        function = unpickler.load()
        try:
            context = unpickler.load()
        except EOFError:  # Release 0.6.0 sends no context.
            return function, None
    for kind, name, accessor in context["accessors"]:
        # A package has registered its accessor when the class was imported.
        if not hasattr(getattr(xarray, kind), name):
            getattr(xarray, f"register_{kind.lower()}_accessor")(name)(accessor)
    for name, (lines, first) in context["sources"].items():
        linecache.cache[name] = 0, None, ["\n"] * (first - 1) + lines, name
    return function, context["axes"]


def _imported(path: str, name: str) -> Any:
    """Imports a file under its own name unless a library has that, and returns one of its functions."""
    # The result of `to_xarray()` has this accessor without an import by the user.
    if b".odc." in Path(path).read_bytes():
        with suppress(ImportError):
            importlib.import_module("odc.geo.xr")
    stem = Path(path).stem
    spec = importlib.util.find_spec(stem) if stem.isidentifier() and stem not in sys.modules else None
    loader = importlib.machinery.SourceFileLoader(
        stem if spec and spec.origin == path else "user_function", path
    )
    spec = importlib.util.spec_from_file_location(loader.name, path, loader=loader)
    assert spec is not None
    module = sys.modules[loader.name] = importlib.util.module_from_spec(spec)
    loader.exec_module(module)
    if not callable(function := getattr(module, name, None)):
        defined = [key for key, value in vars(module).items() if isinstance(value, types.FunctionType)]
        raise ResultError(f"{Path(path).name} has no function {name}; it has {', '.join(defined) or 'none'}")
    return function


def _arguments(texts: dict[str, str]) -> dict[str, Any]:
    """Reads each text as a Python literal, such as 7 or [1, 2], or else keeps it as a string."""
    values = {}
    for name, text in texts.items():
        try:
            values[name] = ast.literal_eval({"true": "True", "false": "False"}.get(text, text))
        except (ValueError, SyntaxError):
            values[name] = text
    return values
