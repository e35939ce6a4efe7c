from __future__ import annotations

import inspect
import warnings

from ._wording import in_python


class ArbutusError(Exception):
    """The exception that this module raises. Its message says what failed and how to fix it."""

    def __init__(self, *arguments: object) -> None:
        super().__init__(*(in_python(one) if isinstance(one, str) else one for one in arguments))


class KeywordError(ArbutusError, TypeError):
    """A keyword is unknown."""


class WaitTimeout(ArbutusError, TimeoutError):
    """A job has not finished in time."""


def warn(text: str) -> None:
    """Issues a warning that points to the line of the caller, outside this package."""
    level, frame = 1, inspect.currentframe()
    while frame and frame.f_globals.get("__name__", "").partition(".")[0] in (__package__, "contextlib"):
        level, frame = level + 1, frame.f_back
    warnings.warn(in_python(text), stacklevel=level)


def missing_package(error: ImportError) -> ImportError:
    """Returns an error that says how to install an optional dependency."""
    return ImportError(f"the package {error.name} is missing; run pip install 'arbutus_eo[xarray]'")
