"""Tries a user's function on a small window before a job starts, to find its outputs, needs and mistakes."""

from __future__ import annotations

import builtins
import copy
import hashlib
import itertools
import os
import resource
import sys
import tracemalloc
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from ._function_chunks import Chunk, Window
from ._function_loading import UserFunction
from ._function_results import ResultError, axes, compare, describe, own_times, pixels, variables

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


class _Trial(NamedTuple):
    """The outcome of one call of the function."""

    given: xarray.Dataset
    found: dict[str, xarray.DataArray]
    # These are the pixels that a job would store.
    values: dict[str, Any]
    # This is the most memory that the function's arrays took.
    peak: int


def _run(function: UserFunction, chunk: Chunk, inner: Window) -> _Trial:
    given = chunk.dataset(inner)
    own = given.copy(deep=True)
    before = tracemalloc.get_traced_memory()[0]
    tracemalloc.reset_peak()
    found = {name: array.load() for name, array in variables(function(own), given).items()}
    values = {name: pixels(name, array, chunk.trimmed(array.values, inner)) for name, array in found.items()}
    return _Trial(given, found, values, tracemalloc.get_traced_memory()[1] - before)


def probe(function: UserFunction, chunk: Chunk, imports: set[str]) -> dict[str, Any]:
    """Runs the function on the quarters of a window and on all of it. Returns the request's description."""
    quarters = list(itertools.product(_halves(chunk.inner[0]), _halves(chunk.inner[1])))
    with recording_imports(imports), _advising_padding(function, chunk):
        parts = [_run(function, chunk, window) for window in quarters[:-1]]
        # The first calls have loaded what the function keeps, so only its work per pixel is traced.
        tracemalloc.start()
        try:
            parts.append(_run(function, chunk, quarters[-1]))
            whole = _run(function, chunk, chunk.inner)
        finally:
            tracemalloc.stop()
    y, x = axes(whole.given)
    count, fewer = (trial.given.sizes[y] * trial.given.sizes[x] for trial in (whole, parts[-1]))
    uploaded = {Path(name).stem for name in os.listdir(function.folder) if name.endswith(".py")}
    description = {
        "outputs": [describe(name, array, whole.values[name]) for name, array in whole.found.items()],
        "times": own_times(whole.found, whole.given),
        "imports": sorted(imports - uploaded - {"__main__", "__future__", "builtins", *_standard_modules()}),
        "python": "{}.{}".format(*sys.version_info),
        "localModules": _local_modules_digest(function.folder),
        "fileNames": {name: os.path.basename(path) for name, path in function.files.items()} or None,
        "properties": list(chunk.properties()) if function.takes_properties else None,
        "baseBytes": _peak_memory(),
        # Calls with padding have the size of those in the job, so the peak includes their work.
        "bytesPerPixel": max(0, whole.peak - parts[-1].peak) // (count - fewer) if count > fewer else 0,
    }
    differing = set()
    for window, part in zip(quarters, parts):
        compare(part.found, part.given, description)
        rows, columns = (
            slice(own.start - axis.start, own.stop - axis.start) for own, axis in zip(window, chunk.inner)
        )
        differing |= {
            name for name, own in part.values.items() if _differ(whole.values[name][..., rows, columns], own)
        }
    warnings = _warnings(whole, sorted(differing), chunk.margin) + _nodata_warnings(function, chunk, whole)
    return {"description": description, "warnings": warnings}


@contextmanager
def _advising_padding(function: UserFunction, chunk: Chunk) -> Iterator[None]:
    """Replaces an error with advice if the function works on a chunk of the full size."""
    try:
        yield
    except Exception as error:
        side, padded = chunk.size + 2 * chunk.margin, copy.copy(chunk)
        padded.is_padded = True
        if chunk.is_padded or 4 * side * side * sum(map(len, chunk.cubes)) > 128 << 20:
            raise
        if not _works(function, padded):
            raise
        raise ResultError(
            f"the function works on {side} × {side} pixels, but the trial and the edges of the mosaic have "
            f"smaller chunks; add `pad=true`. The error was {type(error).__name__}: {error}"
        ) from None


def _works(function: UserFunction, chunk: Chunk) -> bool:
    with suppress(Exception):
        _run(function, chunk, chunk.inner)
        return True
    return False


def _nodata_warnings(function: UserFunction, chunk: Chunk, whole: _Trial) -> list[str]:
    """Warns of booleans and integers that stand for nodata. It masks a quarter of the chunk itself."""
    import numpy

    names = [name for name, array in whole.found.items() if array.dtype.kind in "biu"]
    if not names:
        return []
    rows, columns = (_halves(axis)[0] for axis in chunk.inner)
    for cube in chunk.cubes:
        cube[:, rows.start : rows.stop, columns.start : columns.stop] = numpy.nan
    try:
        values = _run(function, chunk, chunk.inner).values
    except Exception:  # The job reports this error if its scenes have nodata.
        return []
    names = [
        name
        for name in names
        if name in values and numpy.isfinite(values[name][..., : len(rows), : len(columns)]).all()
    ]
    warning = (
        f"the function gives {', '.join(names[:5])} a value where all its inputs are nodata, because "
        "booleans and integers have no NaN, so any clouds and gaps count as valid pixels. To exclude them, "
        "mask the result with .where(), or declare a code in its attribute nodata"
    )
    return [warning] if names else []


def _peak_memory() -> int:
    """Returns the peak of resident memory. On Linux, `getrusage` would include that of the parent process."""
    if sys.platform != "linux":
        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return int(Path("/proc/self/status").read_text().partition("VmHWM:")[2].split()[0]) << 10


def _standard_modules() -> frozenset[str]:
    return getattr(sys, "stdlib_module_names", frozenset())


def _halves(axis: range) -> list[range]:
    middle = len(axis) // 2
    return [axis[:middle], axis[middle:]] if middle else [axis]


def _differ(first: Any, second: Any) -> bool:
    """Returns whether two results differ by more than the rounding of float32 sums."""
    import numpy

    scale = numpy.abs(first[numpy.isfinite(first)]).max(initial=0)
    return not numpy.allclose(first, second, rtol=1e-4, atol=1e-5 * scale, equal_nan=True)


def _warnings(whole: _Trial, differing: list[str], margin: int) -> list[str]:
    import numpy

    warnings = []
    if differing:
        warnings.append(
            f"the result will have seams, because the function's values of {', '.join(differing)} depend on "
            f"where the chunk boundaries are. Either `margin={margin}` is too small, or the function uses "
            "random numbers or a statistic of the whole chunk"
        )
    if not any(array.notnull().any() for array in whole.given.data_vars.values()):
        warnings.append("the function was tested on nodata only, because no area with valid data was found")
    elif empty := [name for name, values in whole.values.items() if numpy.isnan(values).all()]:
        warnings.append(
            f"the function returned only NaN for {', '.join(empty)} in a test area with valid data; masked "
            "pixels are NaN in its input, and NaN spreads through sums and filters"
        )
    return warnings


def _local_modules_digest(uploaded: str) -> str:
    """Hashes the imported modules that have no version, so that a change to one discards cached results."""
    files = {getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values())}
    digest = hashlib.sha256()
    for path in sorted(path for path in files if isinstance(path, str) and not is_library(path)):
        if os.path.isfile(path) and os.path.dirname(path) not in (os.path.dirname(__file__), uploaded):
            digest.update(Path(path).read_bytes())
    return digest.hexdigest()
