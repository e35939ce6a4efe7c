"""Opens the rasters of a mosaic's STAC item as an xarray Dataset."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from ._errors import ArbutusError

if TYPE_CHECKING:
    import xarray


def dataset(
    item: dict[str, Any], rasters: dict[str, dict[str, Any]], order: list[str], chunks: int
) -> xarray.Dataset:
    """Returns a Dataset over all periods, with one variable per index and per true-colour band.

    Args:
        rasters: The data assets by key, with absolute paths or URLs.
        order: The names of the indices in the order of the request.
    """
    import pandas
    import xarray

    facts = item["properties"]
    listed = {mosaic["name"]: mosaic for mosaic in facts.get("arbutus:mosaics", ())}
    indices: dict[str, dict[str, dict[str, Any]]] = {}
    for key, asset in rasters.items():
        indices.setdefault(listed[key]["index"] if key in listed else key, {})[_time(facts, asset)] = asset
    variables: dict[str, xarray.DataArray] = {}
    order = facts.get("arbutus:function", {}).get("outputs", order)
    for index in sorted(indices, key=lambda name: order.index(name) if name in order else len(order)):
        for name, values in _bands(item, index, indices[index], chunks).items():
            if rasters.get(index, {}).get("arbutus:timeless"):
                values = values.isel(time=0, drop=True)
            variables[
                f"{index}_{name}" if name != index and (name in indices or name in variables) else name
            ] = values
    data = xarray.Dataset(dict(zip(variables, xarray.align(*variables.values(), join="outer"))))
    periods = {_time(facts, mosaic): mosaic["period"] for mosaic in listed.values()}
    if periods and "time" in data.dims:
        times = pandas.to_datetime(list(periods), format="ISO8601", utc=True).tz_convert(None)
        names = pandas.Series(list(periods.values()), times).sort_index()
        data = data.reindex(time=names.index.union(data.indexes["time"]))
        data = data.assign_coords(period=("time", names.reindex(data.indexes["time"]).to_numpy(dtype=str)))
    return data


def joined_slices(data: xarray.Dataset, item: dict[str, Any]) -> xarray.Dataset:
    """Joins the outputs that were one variable with a further dimension in a function's result."""
    import numpy
    import xarray

    groups: dict[tuple[str, str], dict[str, Any]] = {}
    for part in item["properties"].get("arbutus:function", {}).get("slices", ()):
        groups.setdefault((part["variable"], part["dimension"]), {})[part["output"]] = json.loads(
            part["label"]
        )
    for (variable, dimension), labels in groups.items():
        # An output without a valid pixel has no file.
        if present := [name for name in labels if name in data]:
            empty = xarray.full_like(data[present[0]], numpy.nan)
            axis = xarray.DataArray(list(labels.values()), dims=dimension, name=dimension)
            joined = xarray.concat(
                [data.get(name, empty) for name in labels], axis, coords="minimal", compat="override"
            )
            data = data.drop_vars(present).assign({variable: joined.assign_attrs(long_name=variable)})
    return data


def period_times(item: dict[str, Any]) -> dict[str, str]:
    """Returns the coordinate `time` of each period."""
    facts = item["properties"]
    times = sorted((_time(facts, mosaic), mosaic["period"]) for mosaic in facts.get("arbutus:mosaics", ()))
    return {period: time for time, period in reversed(times)}


def points(lon: Any, lat: Any) -> tuple[Any, Any]:
    """Returns the coordinates of one point or several as two arrays."""
    import numpy

    east, north = numpy.atleast_1d(lon), numpy.atleast_1d(lat)
    if east.shape != north.shape or east.ndim != 1:
        raise ArbutusError(f"lon has {east.size} values and lat has {north.size}; pass one of each per point")
    return east, north


def _time(facts: dict[str, Any], own: dict[str, Any]) -> str:
    """Returns the time of an asset, or else that of the item."""
    known = {**facts, "datetime": None, **own}
    return str(known["datetime"] or known["start_datetime"])


def _bands(
    item: dict[str, Any], index: str, steps: dict[str, dict[str, Any]], chunks: int
) -> dict[str, xarray.DataArray]:
    import odc.stac
    import pystac

    items = []
    for time, asset in sorted(steps.items()):
        own = {"id": time, "assets": {"file": asset}, "properties": item["properties"] | {"datetime": time}}
        items.append(pystac.Item.from_dict(item | own))
    first = next(iter(steps.values()))
    keys = [f"file.{number + 1}" for number in range(len(first["bands"]))]
    loaded = odc.stac.load(items, bands=keys, chunks={"x": chunks, "y": chunks})
    found = {}
    for key, band in zip(keys, first["bands"]):
        values = loaded[key]
        if values.dtype.kind != "f":
            scaled = values.where(values != band["nodata"]) * band.get("raster:scale", 1) + band.get(
                "raster:offset", 0
            )
            values = scaled.astype("float32").assign_attrs(nodata=float("nan"))
            values.encoding = loaded[key].encoding
        has_period = "arbutus:mosaics" in item["properties"] and "arbutus:timeless" not in first
        title = first["title"].rpartition(", ")[0] if has_period else first["title"]
        is_alone = len(keys) == 1
        found[index if is_alone else band["name"]] = values.assign_attrs(
            long_name=title if is_alone else f"{title}, {band['name']}",
            **({"units": band["unit"]} if "unit" in band else {}),
        )
    return found
