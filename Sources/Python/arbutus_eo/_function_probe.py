"""Tries a user's function on a small window before a job starts, to find its outputs, needs and mistakes."""

from __future__ import annotations

import builtins
import hashlib
import os
import resource
import sys
import tracemalloc
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ._function_results import axes, compare, describe, variables

if TYPE_CHECKING:
    import xarray


def is_library(path: str) -> bool:
    """Returns whether a source file belongs to Python or to an installed package, and not to the user."""
    # This runs inside `__import__`, so it must not import anything, which `Path()` does in Python 3.13.
    is_installed = not {"site-packages", "dist-packages"}.isdisjoint(path.split(os.sep))
    return is_installed or path.startswith(("<frozen", os.path.dirname(os.__file__) + os.sep))


@contextmanager
def recording_imports(names: set[str]) -> Iterator[None]:
    """Collects the packages that the user's code or its pickle imports, without their own imports."""
    original = builtins.__import__

    def record(name: str, *arguments: Any, **keywords: Any) -> Any:
        module, code = original(name, *arguments, **keywords), sys._getframe(1).f_code
        is_pickle = code.co_name in ("unpickle", "subimport")
        if name in sys.modules and (is_pickle or not is_library(code.co_filename)):
            names.add(name.partition(".")[0])
        return module

    builtins.__import__ = record
    try:
        yield
    finally:
        builtins.__import__ = original


def probe(
    function: Callable[[xarray.Dataset], Any], chunk: xarray.Dataset, margin: int, imports: set[str]
) -> dict[str, Any]:
    """Runs the function on the quarters of a window and on all of it. Returns the request's description."""
    y, x = axes(chunk)

    def run(window: dict[str, slice]) -> tuple[dict[str, xarray.DataArray], int]:
        """Returns the result for a window, and the most memory that its arrays took."""
        part = chunk.isel(window).copy(deep=True)
        before = tracemalloc.get_traced_memory()[0]
        tracemalloc.reset_peak()
        found = {name: array.load() for name, array in variables(function(part), chunk.isel(window)).items()}
        return found, tracemalloc.get_traced_memory()[1] - before

    halves = [list(_halves(chunk.sizes[axis], margin)) for axis in (y, x)]
    quarters = [
        ({y: rows, x: columns}, {y: inner_rows, x: inner_columns})
        for rows, inner_rows in halves[0]
        for columns, inner_columns in halves[1]
    ]
    with recording_imports(imports):
        parts = [run(window) for window, _ in quarters[:-1]]
        # The first calls have loaded what the function keeps, so only its work per pixel is traced.
        tracemalloc.start()
        try:
            parts.append(run(quarters[-1][0]))
            whole, peak = run({})
        finally:
            tracemalloc.stop()
    outputs = [describe(name, array) for name, array in whole.items()]
    differing = set()
    for (window, inner), (part, _) in zip(quarters, parts):
        compare(part, outputs)
        differing |= {name for name in whole if _differ(whole[name].isel(window), part[name], inner)}
    pixels, smaller = (data.sizes[y] * data.sizes[x] for data in (chunk, chunk.isel(quarters[-1][0])))
    description = {
        "outputs": outputs,
        "imports": sorted(imports - {"__main__", "__future__", "builtins"} - set(_standard_modules())),
        "python": "{}.{}".format(*sys.version_info),
        "localModules": _local_modules_digest(),
        "baseBytes": _peak_memory(),
        "bytesPerPixel": max(0, peak - parts[-1][1]) // max(1, pixels - smaller),
    }
    return {"description": description, "warnings": _warnings(chunk, whole, sorted(differing), margin)}


def _peak_memory() -> int:
    """Returns the peak of resident memory. On Linux, `getrusage` would include that of the parent process."""
    if sys.platform != "linux":
        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return int(Path("/proc/self/status").read_text().partition("VmHWM:")[2].split()[0]) << 10


def _standard_modules() -> frozenset[str]:
    return getattr(sys, "stdlib_module_names", frozenset())


def _halves(size: int, margin: int) -> Iterator[tuple[slice, slice]]:
    """Yields each half of an axis with its margin, and the half's own place within that."""
    middle = size // 2
    if middle == 0:
        yield slice(None), slice(None)
        return
    start = max(0, middle - margin)
    yield slice(0, middle + margin), slice(0, middle)
    yield slice(start, size), slice(middle - start, None)


def _differ(whole: xarray.DataArray, part: xarray.DataArray, inner: dict[str, slice]) -> bool:
    """Returns whether two results differ by more than the rounding of float32 sums."""
    import numpy

    first, second = (array.isel(inner).values.astype(float) for array in (whole, part))
    scale = numpy.abs(first[numpy.isfinite(first)]).max(initial=0)
    return not numpy.allclose(first, second, rtol=1e-4, atol=1e-5 * scale, equal_nan=True)


def _warnings(
    chunk: xarray.Dataset, whole: dict[str, xarray.DataArray], differing: list[str], margin: int
) -> list[str]:
    warnings = []
    if differing:
        warnings.append(
            f"the result will have seams, because the function's values of {', '.join(differing)} depend on "
            f"where the chunk boundaries are. Either `margin={margin}` is too small, or the function uses "
            "random numbers or a statistic of the whole chunk"
        )
    if not any(array.notnull().any() for array in chunk.data_vars.values()):
        warnings.append("the function was tested on nodata only, because no area with valid data was found")
    elif empty := [name for name, array in whole.items() if not array.notnull().any()]:
        warnings.append(
            f"the function returned only NaN for {', '.join(empty)} in a test area with valid data; masked "
            "pixels are NaN in its input, and NaN spreads through sums and filters"
        )
    return warnings


def _local_modules_digest() -> str:
    """Hashes the imported modules that have no version, so that a change to one discards cached results."""
    files = {getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values())}
    digest = hashlib.sha256()
    for path in sorted(path for path in files if isinstance(path, str) and not is_library(path)):
        if os.path.isfile(path) and os.path.dirname(path) != os.path.dirname(__file__):
            digest.update(Path(path).read_bytes())
    return digest.hexdigest()
