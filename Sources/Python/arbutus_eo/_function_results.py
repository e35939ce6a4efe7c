"""Checks what a user's function returns, and describes its variables as the outputs of a job."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import xarray


class ResultError(Exception):
    """The function has returned something that cannot be written as rasters."""


def axes(chunk: xarray.Dataset) -> tuple[str, str]:
    """Returns the names of the dimensions along the rows and the columns."""
    return ("y", "x") if "y" in chunk.dims else ("latitude", "longitude")


def variables(result: Any, chunk: xarray.Dataset) -> dict[str, xarray.DataArray]:
    """Returns the rasters of a result by name, with their dimensions in the order of the input."""
    import xarray

    if isinstance(result, xarray.DataArray):
        result = result.to_dataset(name=result.name or "result")
    if not isinstance(result, xarray.Dataset):
        raise ResultError(
            f"the function returned {type(result).__name__}; return a Dataset or a DataArray, "
            f'such as xarray.Dataset({{"name": ({axes(chunk)}, values)}})'
        )
    if not result.data_vars:
        raise ResultError("the function returned a Dataset without variables")
    found = {}
    for key, variable in result.data_vars.items():
        for name, array in _split(key if isinstance(key, str) else _word(key), variable, chunk):
            if name in found:
                raise ResultError(f"two outputs would have the name {name}; rename a variable or a label")
            found[name] = _checked(name, array, chunk)
    return found


def _word(label: Any) -> str:
    """Returns a label as a part of a file name, such as `0p25` for 0.25."""
    text = f"{label:.6g}".replace(".", "p") if isinstance(label, float) else str(label)
    return re.sub("[^a-z0-9_-]+", "-", text.lower())


def _split(
    name: str, array: xarray.DataArray, chunk: xarray.Dataset
) -> Iterator[tuple[str, xarray.DataArray]]:
    """Yields a variable, or its slices if it has a dimension that the input lacks."""
    others = [axis for axis in array.dims if axis not in ("time", *axes(chunk))]
    if len(others) > 1 or not set(axes(chunk)) <= set(array.dims):
        raise ResultError(
            f"the variable {name} has the dimensions ({', '.join(map(str, array.dims))}); it must have "
            f"({', '.join(axes(chunk))}), and may also have time and one other dimension"
        )
    if not array.size:
        raise ResultError(f"the variable {name} has no values")
    if not others:
        yield name, array
        return
    if array[axis := others[0]].dtype.kind == "M":
        raise ResultError(
            f'the dimension {axis} of {name} has dates; call it time, with .rename({axis}="time")'
        )
    for number, value in enumerate(array[axis].values.tolist()):
        label = value if isinstance(value, (int, float)) else str(value)
        part = array.isel({axis: number}).copy(deep=False)
        part.encoding["slice"] = {"variable": name, "dimension": str(axis), "label": json.dumps(label)}
        yield f"{name}_{_word(label)}", part


def _checked(name: str, array: xarray.DataArray, chunk: xarray.Dataset) -> xarray.DataArray:
    import numpy

    if not re.fullmatch(r"[a-z0-9_-]{1,40}", name):
        raise ResultError(
            f"the variable {name!r} cannot name a file; use 1 to 40 characters from a-z, 0-9, _ and -"
        )
    for axis in axes(chunk):
        if array.sizes[axis] != chunk.sizes[axis]:
            raise ResultError(
                f"the variable {name} has {array.sizes[axis]} values along {axis}, and the input has "
                f"{chunk.sizes[axis]}; return the whole chunk, including its margin"
            )
        if axis in array.coords and not numpy.array_equal(array[axis].values, chunk[axis].values):
            raise ResultError(
                f"the variable {name} has other coordinates along {axis} than the input; "
                "keep the input's coordinates and their order"
            )
    if array.dtype.kind not in "biuf":
        remedy = ", such as days of the year with .dt.dayofyear" if array.dtype.kind in "mM" else ""
        raise ResultError(f"the variable {name} has the type {array.dtype}; return numbers{remedy}")
    return array.transpose(..., *axes(chunk))


def pixels(name: str, array: xarray.DataArray, values: Any) -> Any:
    """Converts values of a variable to float32, with NaN in place of the nodata that it declares."""
    import numpy

    # A float array whose encoding has a fill value has been masked already.
    declared = [array.attrs, array.encoding if values.dtype.kind in "iu" else {}]
    codes = [facts.get(key) for facts in declared for key in ("nodata", "_FillValue", "missing_value")]
    is_nodata = numpy.zeros((), bool)
    for code in (
        one for some in codes if some is not None for one in numpy.ravel(some).astype(float).tolist()
    ):
        if not numpy.isnan(code):
            is_nodata = is_nodata | (values == code)
    if values.dtype.kind in "iu" and ((abs(values.astype(float)) > 1 << 24) & ~is_nodata).any():
        raise ResultError(
            f"the variable {name} has integers beyond {1 << 24}, which float32 would round; use smaller "
            "codes, or convert it with astype(float). Casting NaN to an integer also produces such values"
        )
    values = values.astype("float32", copy=False)
    return numpy.where(is_nodata, numpy.float32("nan"), values) if is_nodata.any() else values


def own_times(found: dict[str, xarray.DataArray], chunk: xarray.Dataset) -> list[int] | None:
    """Returns the time axis of a result in seconds since 1970, or None unless it differs from the input's."""
    import numpy

    series = next((array for array in found.values() if "time" in array.dims), None)
    if series is None or ("time" not in series.coords and series.sizes["time"] == chunk.sizes["time"]):
        return None
    times = series["time"].values
    if times.dtype.kind != "M":
        raise ResultError(
            "the result has its own time axis without dates; "
            'add them with .assign_coords(time=numpy.array(dates, "datetime64[s]"))'
        )
    if numpy.array_equal(times, chunk["time"].values):
        return None
    days = times.astype("datetime64[D]")
    if numpy.isnat(days).any() or not (days[1:] > days[:-1]).all():
        raise ResultError("the result's own time axis must ascend, with at most one time on each day")
    return list(times.astype("datetime64[s]").astype("int64").tolist())


def compare(found: dict[str, xarray.DataArray], chunk: xarray.Dataset, expected: dict[str, Any]) -> None:
    """Raises an error unless a chunk gives the `outputs` and the `times` that the job expects."""

    def text(series: dict[str, bool]) -> str:
        return ", ".join(name + (" (time)" if series[name] else "") for name in sorted(series))

    actual = {name: "time" in array.dims for name, array in found.items()}
    wanted = {output["name"]: output["hasTime"] for output in expected["outputs"]}
    if actual != wanted:
        raise ResultError(
            f"the function returned {text(actual)} here, but {text(wanted)} before; "
            "return the same variables for every chunk, including chunks without valid data"
        )
    usual = chunk["time"].values.astype("datetime64[s]").astype("int64").tolist()
    if (own_times(found, chunk) or usual) != (expected.get("times") or usual):
        raise ResultError(
            "the function returned other times here than before; return the same times for every chunk, "
            "as with .reindex(time=…)"
        )


def describe(name: str, array: xarray.DataArray, values: Any) -> dict[str, Any]:
    """Returns an output as the request lists it. The range of its values is a sample for the colours."""
    import numpy

    output: dict[str, Any] = {"name": name, "hasTime": "time" in array.dims}
    if "slice" in array.encoding:
        output["slice"] = array.encoding["slice"]
    for key, attribute in ("title", "long_name"), ("unit", "units"):
        if attribute in array.attrs:
            output[key] = " ".join(str(array.attrs[attribute]).split())[:200]
    if array.dtype.kind == "b":
        output["isCondition"] = True
    if "flag_values" in array.attrs:
        codes, names = list(array.attrs["flag_values"]), array.attrs.get("flag_meanings", ())
        names = (names.split() if isinstance(names, str) else list(names)) or [None] * len(codes)
        if len(names) != len(codes) or not 0 < len(codes) < 256 or any(code != int(code) for code in codes):
            raise ResultError(
                f"the variable {name} has invalid classes; give 1 to 255 integers in flag_values, "
                "and the same number of names in flag_meanings"
            )
        output["classes"] = [
            {"value": int(code), "name": label and str(label)} for code, label in zip(codes, names)
        ]
    if (values := values[numpy.isfinite(values)]).size:
        output["quantiles"] = numpy.percentile(values.astype(float), [0, 2, 98, 100]).tolist()
    return output
