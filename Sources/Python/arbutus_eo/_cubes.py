"""Writes xarray objects as Zarr stores, which the program reads like any other data cube."""

from __future__ import annotations

import itertools
import json
from pathlib import Path
from typing import Any

from ._errors import ArbutusError, warn
from ._grids import axes, system

# These describe the stored numbers, which xarray has unpacked.
_PACKED = ("valid_range", "valid_min", "valid_max", "nodata")
_SIDE = 1024


def write_cube(data: Any, folder: Path) -> str:
    """Writes an array date by date, without needing the zarr package, and returns the path."""
    space, crs = axes(data), system(data)
    if crs is None:
        raise ArbutusError("the array has no CRS; set one, as in array.rio.write_crs(32633)")
    if not hasattr(data, "data_vars"):
        data = data.to_dataset(name=data.name or "value")
    if "time" in data.coords and not data["time"].dims:
        data = data.expand_dims("time")
    folder.mkdir()
    (folder / ".zgroup").write_text('{"zarr_format": 2}')
    bands = {name: band for own in data.values() if set(space) <= set(own.dims) for name, band in _bands(own)}
    mapping = data.coords["spatial_ref"].attrs if "spatial_ref" in data.coords else {}
    _write(folder / "crs", data[space[0]].variable[0], {**mapping, "crs_wkt": crs.to_wkt()})
    for name in {name for band in bands.values() for name in band.dims if name in data.coords}:
        axis, facts = _axis(data[name].variable)
        _write(folder / name, axis, facts | ({"axis": "YX"[space.index(name)]} if name in space else {}))
    for name, band in bands.items():
        is_unpacked = (band.encoding.get("scale_factor", 1), band.encoding.get("add_offset", 0)) != (1, 0)
        facts = {key: value for key, value in band.attrs.items() if not (is_unpacked and key in _PACKED)}
        if _is_scaled(band):
            facts = {key: facts[key] for key in facts if key not in (*_PACKED, "scale_factor", "add_offset")}
            warn(
                f"ignoring the attributes scale_factor and add_offset of {name}, because its values look "
                "scaled already; if they are not, apply the scale and offset yourself. "
                "Delete the attributes to silence this warning"
            )
        _write(
            folder / name.replace("/", "_").lstrip("."),
            band.variable.transpose(..., *space),
            facts | {"grid_mapping": "crs", "coordinates": ""},
        )
    return str(folder)


def _is_scaled(band: Any) -> bool:
    """Returns whether an array is unpacked although it declares a scale, as arithmetic leaves it.

    Packed numbers are integers, or means of them that are larger than any unpacked 16-bit number.
    """
    scale, offset = band.attrs.get("scale_factor", 1), band.attrs.get("add_offset", 0)
    if band.dtype.kind != "f" or (scale, offset) == (1, 0):
        return False
    sample = band[tuple(slice(None, None, 1 + size // 64) for size in band.shape)].compute()
    return bool((sample % 1 > 0).any() and abs(sample).median() <= 65535 * abs(scale) + abs(offset))


def _bands(array: Any) -> list[tuple[str, Any]]:
    """Splits an array into bands along a dimension of band names, as stackstac and rioxarray create it."""
    for axis in array.dims:
        names = array[axis].values.tolist()
        if axis == "band" and not isinstance(names[0], str):
            titles = array.attrs.get("long_name")
            is_titled = isinstance(titles, tuple) and len(titles) == len(names) and all(titles)
            names = (
                list(titles) if is_titled else [f"b{n}" for n in names] if names[1:] else [str(array.name)]
            )
        if isinstance(names[0], str):
            return [
                (name, array.isel({axis: n}, drop=True).assign_attrs(long_name=name))
                for n, name in enumerate(names)
            ]
    return [(str(array.name), array)]


def _axis(axis: Any) -> tuple[Any, dict[str, Any]]:
    import xarray

    if axis.dtype.kind in "MO":  # dates, also those of cftime
        axis = xarray.conventions.encode_cf_variable(xarray.Variable(axis.dims, axis.values))
    return axis, {key: value for key, value in axis.attrs.items() if key != "bounds"}


def _write(folder: Path, values: Any, facts: dict[str, Any]) -> None:
    import numpy

    if values.dtype.kind not in "biuf":
        raise ArbutusError(f"the array {folder.name} has the non-numeric type {values.dtype}; remove it")
    kind = numpy.dtype({"bool": "uint8", "float16": "float32"}.get(values.dtype.name, values.dtype.name))
    outer, inner = values.shape[:-2], values.shape[-2:]
    chunk = [min(size, _SIDE) for size in inner]
    header = {"zarr_format": 2, "shape": values.shape, "chunks": [1] * len(outer) + chunk, "dtype": kind.str}
    folder.mkdir()
    (folder / ".zarray").write_text(
        json.dumps(header | {"order": "C"} | dict.fromkeys(["compressor", "filters", "fill_value"]))
    )
    text = json.dumps(
        facts | {"_ARRAY_DIMENSIONS": values.dims},
        default=lambda own: own.tolist() if hasattr(own, "tolist") else str(own),
    )
    (folder / ".zattrs").write_text(text)
    if values.nbytes < 1 << 30:  # a lazy array is computed once
        values = values.compute()
    for step in numpy.ndindex(*outer):
        plane = values[step].values
        for start in itertools.product(*[range(0, size, _SIDE) for size in inner]):
            part, whole = plane[tuple(slice(n, n + _SIDE) for n in start)], numpy.zeros(chunk, kind)
            whole[tuple(map(slice, part.shape))] = part
            whole.tofile(folder / (".".join(map(str, [*step, *(n // _SIDE for n in start)])) or "0"))
