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


# A window is a range of rows and a range of columns.
Window = tuple[range, range]


class Chunk:
    """The planes that a message carries, from which the function's input is cut.

    Attributes:
        inner: The window without the margin.
        size: The side of a full chunk without its margin.
    """

    def __init__(self, stream: Any, order: dict[str, Any], axes: Any = None) -> None:
        """Reads the planes. `axes` are y and x coordinates that replace nearly equal computed ones."""
        import numpy

        self._header = header = order["chunk"]
        self._axes = axes or (None, None)
        self.margin: int = order["margin"]
        self.size: int = order.get("size", 512)
        self.is_padded: bool = order.get("isPadded", False)
        x, y, width, height = (order["inner"][key] for key in ("x", "y", "width", "height"))
        self.inner: Window = range(y, y + height), range(x, x + width)
        shape = len(header["times"]), header["rows"], header["columns"]
        self.cubes = [numpy.empty(shape, "float32") for _ in header["variables"]]
        for time in range(shape[0]):
            for cube in self.cubes:
                if stream.readinto(cube[time].data.cast("B")) != cube[time].nbytes:
                    raise EOFError("the chunk is incomplete")

    def _around(self, inner: Window) -> list[range]:
        """Returns a window with its margin and its padding."""
        if self.is_padded:
            return [range(axis.start - self.margin, axis.start + self.size + self.margin) for axis in inner]
        return self._known(inner)

    def _known(self, inner: Window) -> list[range]:
        """Returns a window with as much of its margin as the planes have (`PlannedFunction.widened`)."""
        margins = [self.margin or int(len(axis) == 1 and not self.is_padded) for axis in inner]
        return [
            range(max(0, axis.start - margin), min(count, axis.stop + margin))
            for axis, margin, count in zip(inner, margins, self.cubes[0].shape[1:])
        ]

    def dataset(self, inner: Window) -> xarray.Dataset:
        """Returns the input for a window, as `Mosaic.to_xarray` has it. It may share our memory."""
        import numpy
        import xarray

        window = self._around(inner)
        known = [slice(axis.start, axis.stop) for axis in self._known(inner)]
        padding = [(part.start - axis.start, axis.stop - part.stop) for part, axis in zip(known, window)]
        coordinates = self._coordinates(window)
        dimensions = ("time", *list(coordinates)[:2])
        variables = {}
        for variable, cube in zip(self._header["variables"], self.cubes):
            values = cube[:, known[0], known[1]]
            if any(map(any, padding)):
                values = numpy.pad(values, [(0, 0), *padding], constant_values=numpy.nan)
            attributes = {"nodata": float("nan"), "long_name": variable["title"]}
            attributes |= {"units": variable["unit"]} if "unit" in variable else {}
            encoding = {"grid_mapping": "spatial_ref"}
            variables[variable["name"]] = xarray.Variable(dimensions, values, attributes, encoding)
        dataset = xarray.Dataset(variables, coordinates)
        dataset.encoding["properties"] = xarray.Dataset(self.properties(), {"time": coordinates["time"]})
        return dataset

    def trimmed(self, values: Any, inner: Window) -> Any:
        """Removes the margin and the padding from a result for a window."""
        rows, columns = (
            slice(axis.start - outer.start, axis.stop - outer.start)
            for axis, outer in zip(inner, self._around(inner))
        )
        return values[..., rows, columns]

    def properties(self) -> dict[str, Any]:
        """Returns the properties of the scenes as variables along time, with NaN where a time lacks one."""
        import pandas

        steps = self._header.get("properties", [])
        names = sorted({*self._header.get("propertyNames", []), *(name for step in steps for name in step)})
        return {
            name: (
                "time",
                pandas.Series([step.get(name, float("nan")) for step in steps]).to_numpy(copy=True),
            )
            for name in names
            if name != "time"
        }

    def _coordinates(self, window: list[range]) -> dict[str, Any]:
        """Returns the coordinates of a window, beginning with its rows and its columns."""
        import numpy

        header = self._header
        left, width, _, top, _, height = header["transform"]
        west, north = header.get("origin", (left, top))
        if header["isGeographic"]:
            names, units = ("latitude", "longitude"), ("degrees_north", "degrees_east")
        else:
            names, units = ("y", "x"), (header["unit"], header["unit"])
        coordinates: dict[str, Any] = {}
        axes = (north, top, height), (west, left, width)
        for name, unit, pixels, given, (origin, edge, step) in zip(names, units, window, self._axes, axes):
            # Xarray aligns only identical numbers, so this rounds as odc-geo does for the whole mosaic.
            numbers = numpy.array(pixels) + round((edge - origin) / step)
            centres = numbers * float(step) + (origin + step / 2)
            if given is not None:
                centres = _snapped(centres, numpy.sort(given), abs(step) / 10)
            coordinates[name] = (name, centres, {"units": unit, "resolution": step, "crs": header["crs"]})
        code = header["crs"].removeprefix("EPSG:")
        transform = left + window[1].start * width, width, 0, top + window[0].start * height, 0, height
        reference = {"spatial_ref": header["wkt"], "crs_wkt": header["wkt"]}
        reference["GeoTransform"] = " ".join(map(str, transform))
        coordinates["spatial_ref"] = ((), numpy.int32(code if code.isdigit() else 0), reference)
        coordinates["time"] = numpy.array(header["times"], "datetime64[s]").astype("datetime64[us]")
        if "periods" in header:
            coordinates["period"] = ("time", numpy.array(header["periods"], dtype=str))
        return coordinates


def _snapped(values: Any, targets: Any, tolerance: float) -> Any:
    """Replaces each value with a nearby one of the ascending targets, where there is one."""
    import numpy

    near = targets[numpy.searchsorted(targets, values - tolerance).clip(max=len(targets) - 1)]
    return numpy.where(abs(near - values) <= tolerance, near, values)
