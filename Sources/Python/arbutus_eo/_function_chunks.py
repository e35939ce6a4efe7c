"""The messages between Arbutus and the process of a user's function, and a chunk as an xarray dataset.

A message is a length of four bytes and that much JSON. The header of a chunk is followed by float32 planes:
all variables of the first time, then those of the next. The program embeds the modules `_function_*`, so they
import nothing else of this package.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, BinaryIO

if TYPE_CHECKING:
    import xarray


def send(stream: BinaryIO, message: dict[str, Any]) -> None:
    text = json.dumps(message).encode()
    stream.write(len(text).to_bytes(4, "little") + text)
    stream.flush()


def receive(stream: BinaryIO) -> dict[str, Any] | None:
    """Returns the next message, or None at the end of the stream."""
    length = stream.read(4)
    return dict(json.loads(stream.read(int.from_bytes(length, "little")))) if length else None


def read_chunk(stream: Any, header: dict[str, Any]) -> xarray.Dataset:
    """Reads the planes of a chunk, and returns them with the coordinates of `Mosaic.to_xarray`."""
    import numpy
    import xarray

    shape = len(header["times"]), header["rows"], header["columns"]
    cubes = [numpy.empty(shape, "float32") for _ in header["variables"]]
    for time in range(shape[0]):
        for cube in cubes:
            if stream.readinto(cube[time].data.cast("B")) != cube[time].nbytes:
                raise EOFError("the chunk is incomplete")
    coordinates = _coordinates(header)
    dimensions = ("time", *list(coordinates)[:2])
    variables = {}
    for variable, cube in zip(header["variables"], cubes):
        attributes = {"nodata": float("nan"), "long_name": variable["title"]}
        attributes |= {"units": variable["unit"]} if "unit" in variable else {}
        encoding = {"grid_mapping": "spatial_ref"}
        variables[variable["name"]] = xarray.Variable(dimensions, cube, attributes, encoding)
    return xarray.Dataset(variables, coordinates)


def _coordinates(header: dict[str, Any]) -> dict[str, Any]:
    """Returns the coordinates of a chunk, beginning with its rows and its columns."""
    import numpy

    left, width, _, top, _, height = header["transform"]
    if header["isGeographic"]:
        names, units = ("latitude", "longitude"), ("degrees_north", "degrees_east")
    else:
        names, units = ("y", "x"), (header["unit"], header["unit"])
    coordinates: dict[str, Any] = {}
    axes = (top, height, header["rows"]), (left, width, header["columns"])
    for name, unit, (origin, step, count) in zip(names, units, axes):
        centres = origin + (numpy.arange(count, dtype="float64") + 0.5) * step
        coordinates[name] = (name, centres, {"units": unit, "resolution": step, "crs": header["crs"]})
    code = header["crs"].removeprefix("EPSG:")
    reference = {"spatial_ref": header["wkt"], "crs_wkt": header["wkt"]}
    reference["GeoTransform"] = " ".join(map(str, header["transform"]))
    coordinates["spatial_ref"] = ((), numpy.int32(code if code.isdigit() else 0), reference)
    coordinates["time"] = numpy.array(header["times"], "datetime64[s]").astype("datetime64[us]")
    if "periods" in header:
        coordinates["period"] = ("time", numpy.array(header["periods"], dtype=str))
    return coordinates
