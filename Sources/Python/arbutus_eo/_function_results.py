"""Checks what a user's function returns, and describes its variables as the outputs of a job."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import xarray


class ResultError(Exception):
    """The function has returned something that cannot be written as rasters."""


def axes(chunk: xarray.Dataset) -> tuple[str, str]:
    """Returns the names of the dimensions along the rows and the columns."""
    return ("y", "x") if "y" in chunk.dims else ("latitude", "longitude")


def variables(result: Any, chunk: xarray.Dataset) -> dict[str, xarray.DataArray]:
    """Returns the variables of a result by name, with their dimensions in the order of the input."""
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
    return {str(name): _checked(str(name), array, chunk) for name, array in result.data_vars.items()}


def _checked(name: str, array: xarray.DataArray, chunk: xarray.Dataset) -> xarray.DataArray:
    import numpy

    if not re.fullmatch(r"[a-z0-9_-]{1,40}", name):
        raise ResultError(
            f"the variable {name!r} cannot name a file; use 1 to 40 characters from a-z, 0-9, _ and -"
        )
    wanted = ("time", *axes(chunk)) if "time" in array.dims else axes(chunk)
    if set(array.dims) != set(wanted):
        raise ResultError(
            f"the variable {name} has the dimensions ({', '.join(map(str, array.dims))}); it must have "
            f"({', '.join(axes(chunk))}), and may also have time. To write another dimension as separate "
            "outputs, use to_dataset(dim)"
        )
    for axis in wanted:
        if array.sizes[axis] != chunk.sizes[axis]:
            remedy = (
                "return all time steps, or separate variables without time"
                if axis == "time"
                else "return the whole chunk, including its margin"
            )
            raise ResultError(
                f"the variable {name} has {array.sizes[axis]} values along {axis}, and the input has "
                f"{chunk.sizes[axis]}; {remedy}"
            )
        if axis in array.coords and not numpy.array_equal(array[axis].values, chunk[axis].values):
            raise ResultError(
                f"the variable {name} has other coordinates along {axis} than the input; "
                "keep the input's coordinates and their order"
            )
    if array.dtype.kind not in "biuf":
        remedy = ", such as days of the year with .dt.dayofyear" if array.dtype.kind in "mM" else ""
        raise ResultError(f"the variable {name} has the type {array.dtype}; return numbers{remedy}")
    if array.dtype.kind in "iu" and max(int(array.max()), -int(array.min())) > 1 << 24:
        raise ResultError(
            f"the variable {name} has integers beyond {1 << 24}, which float32 would round; use smaller "
            "codes, or convert it with astype(float). Casting NaN to an integer also produces such values"
        )
    return array.transpose(*wanted)


def compare(found: dict[str, xarray.DataArray], outputs: list[dict[str, Any]]) -> None:
    """Raises an error unless a chunk gives the variables that the job expects."""

    def text(series: dict[str, bool]) -> str:
        return ", ".join(name + (" (time)" if series[name] else "") for name in sorted(series))

    actual = {name: "time" in array.dims for name, array in found.items()}
    expected = {output["name"]: output["hasTime"] for output in outputs}
    if actual != expected:
        raise ResultError(
            f"the function returned {text(actual)} here, but {text(expected)} before; "
            "return the same variables for every chunk, including chunks without valid data"
        )


def describe(name: str, array: xarray.DataArray) -> dict[str, Any]:
    """Returns an output as the request lists it. Its range of values is a sample for the colours."""
    import numpy

    output: dict[str, Any] = {"name": name, "hasTime": "time" in array.dims}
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
    values = array.values.astype("float32")
    if (values := values[numpy.isfinite(values)]).size:
        output["quantiles"] = numpy.percentile(values.astype(float), [0, 2, 98, 100]).tolist()
    return output
