"""Pickles a notebook's function with all that another process lacks. `_function_loading.py` reads it."""

from __future__ import annotations

import functools
import hashlib
import inspect
import io
import operator
import sys
import types
from typing import Any

from ._errors import ArbutusError, missing_package
from ._function_probe import is_library

_CACHED_FUNCTION = type(functools.cache(len))


def pickled(function: Any, axes: list[list[float]] | None) -> bytes:
    """Returns two pickles in a row: the function, and then its context.

    Args:
        axes: The y and x coordinates of the array that was passed as `like`.
    """
    try:
        import cloudpickle
    except ImportError as error:
        raise missing_package(error) from None
    modules = _own_modules(cloudpickle.list_registry_pickle_by_value())
    for module in modules:
        cloudpickle.register_pickle_by_value(module)
    try:
        stream = io.BytesIO()
        pickler = type("Pickler", (_Reducers, cloudpickle.CloudPickler), {})(stream)
        pickler.by_value = {"__main__", *cloudpickle.list_registry_pickle_by_value()}
        pickler.names, pickler.sources = set(), {}
        pickler.dump(function)
        pickler.dump({"accessors": _accessors(pickler.names), "sources": pickler.sources, "axes": axes})
        return stream.getvalue()
    except Exception as error:
        raise ArbutusError(
            f"cannot pickle the function: {error}; "
            "if it uses open files or connections, open them inside the function"
        ) from None
    finally:
        for module in modules:
            cloudpickle.unregister_pickle_by_value(module)


def _own_modules(registered: set[str]) -> list[types.ModuleType]:
    """Returns the user's modules, which no other process can import."""
    return [
        module
        for name, module in list(sys.modules.items())
        if inspect.ismodule(module)
        and name == vars(module).get("__name__") != "__main__"
        and name not in registered
        and str(path := vars(module).get("__file__")).endswith(".py")
        and not is_library(str(path))
    ]


def _accessors(names: set[str]) -> list[tuple[str, str, Any]]:
    """Returns the accessors of xarray, such as `rio`, that are among these names."""
    xarray = sys.modules.get("xarray")
    return [
        (kind.__name__, name, getattr(kind, name))
        for kind in ((xarray.Dataset, xarray.DataArray) if xarray else ())
        for name in sorted(names)
        if type(vars(kind).get(name)).__module__ == "xarray.core.extensions"
    ]


class _Call:
    """Is unpickled as the result of a call."""

    def __init__(self, function: Any, arguments: tuple[Any, ...]) -> None:
        self.call = function, arguments

    def __call__(self) -> None:
        """Lets the pickler accept this object as the function of another call."""

    def __reduce__(self) -> tuple[Any, ...]:
        return self.call


class _Reducers:
    """Extends cloudpickle's pickler with cached functions and with the source lines of code."""

    dispatch_table: Any
    # These modules are pickled with their code, and not by name.
    by_value: set[str]
    # The code uses these names and strings.
    names: set[str]
    # This maps the file name of each piece of code to its lines and the number of the first.
    sources: dict[str, tuple[list[str], int]]

    def reducer_override(self, value: Any) -> Any:
        if type(value) is _CACHED_FUNCTION:
            cached: Any = value
            if cached.__module__ in self.by_value or not _has_own_name(cached):
                decorator = functools.partial(functools.lru_cache, **cached.cache_parameters())
                return _Call(decorator, ()), (cached.__wrapped__,)
        if type(value) is types.CodeType:
            return self._reduce_code(value)
        return super().reducer_override(value)  # type: ignore[misc]

    def _reduce_code(self, code: types.CodeType) -> Any:
        self.names.update(code.co_names, (text for text in code.co_consts if isinstance(text, str)))
        try:
            source = inspect.getsourcelines(code)
        except Exception:  # Code from `exec` has no source, and the tokenizer may fail on a part of a line.
            return NotImplemented
        # The real name of a cell differs between kernels, so no result could be reused.
        file = f"code-{hashlib.sha256(repr(source).encode()).hexdigest()[:8]}"
        self.sources[file] = source
        plain = _Call(*self.dispatch_table[types.CodeType](code))
        return operator.methodcaller("replace", co_filename=file), (plain,)


def _has_own_name(function: Any) -> bool:
    """Returns whether the name of a function leads to it. That of `cache(joblib.load)` does not."""
    found = sys.modules.get(function.__module__)
    for name in getattr(function, "__qualname__", "").split("."):
        found = getattr(found, name, None)
    return found is function
