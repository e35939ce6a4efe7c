"""fill.py ITEMS.json OUT: median NDVI of each ten days, with gaps of up to 60 days filled, by numpy.

Each scene is read once, and each period becomes a GeoTIFF in the folder OUT.
"""

from __future__ import annotations

import json
import os
import sys
import warnings
from datetime import date, timedelta
from pathlib import Path
from typing import Any

import numpy as np
import rasterio
from numpy.typing import NDArray
from rasterio.transform import from_origin
from stack import HIDDEN, Items, write

FACTOR = np.where(np.isin(np.arange(256), HIDDEN), np.nan, 1).astype("float32")


def corner(item: dict[str, Any]) -> tuple[int, int]:
    """Row and column, in pixels from the origin of the system."""
    transform = item["assets"]["red"]["proj:transform"]
    return round(-transform[5] / 10), round(transform[2] / 10)


def ndvi(tiles: Items, origin: NDArray[Any], shape: NDArray[Any]) -> NDArray[Any]:
    """One pass, in which the first tile with a value counts."""
    plane = np.full(tuple(shape), np.nan, "float32")
    for item in tiles:
        red, nir, scl = (rasterio.open(item["assets"][key]["href"]).read(1) for key in ("red", "nir", "scl"))
        red, nir = red.astype("float32"), nir.astype("float32")
        row, column = np.array(corner(item)) - origin
        part = plane[row : row + len(red), column : column + len(red)]
        clear = FACTOR.take(scl).repeat(2, 0).repeat(2, 1)
        np.copyto(part, (nir - red) / (nir + red) * clear, where=np.isnan(part))
    return plane


def median(planes: list[NDArray[Any]]) -> Any:
    """The median of up to three planes, which is all that ten days hold here."""
    middle = (np.fmin.reduce(planes) + np.fmax.reduce(planes)) * np.float32(0.5)
    if len(planes) < 3:
        return middle
    a, b, c = planes
    whole = np.maximum(np.minimum(a, b), np.minimum(np.maximum(a, b), c))
    return np.where(np.isnan(whole), middle, whole)


def middle_day(start: date) -> float:
    end = start + timedelta(10) if start.day < 21 else (start + timedelta(11)).replace(day=1)
    return (start.toordinal() + end.toordinal()) / 2


def carried(planes: list[Any], times: NDArray[Any]) -> Any:
    """Yields for each plane the last values so far, and their times."""
    value = when = np.full_like(planes[0], np.nan)
    for plane, time in zip(planes, times):
        has = plane == plane
        value, when = np.where(has, plane, value), np.where(has, time, when)
        yield value, when


def main() -> None:
    warnings.filterwarnings("ignore")
    os.environ["GDAL_DISABLE_READDIR_ON_OPEN"] = "EMPTY_DIR"
    items, out = json.loads(Path(sys.argv[1]).read_text())["features"], Path(sys.argv[2])
    corners = np.array([corner(item) for item in items])
    origin, shape = corners.min(0), np.ptp(corners, 0) + items[0]["assets"]["red"]["proj:shape"]
    steps: dict[date, dict[date, Items]] = {}
    for item in sorted(items, key=lambda one: (one["properties"]["datetime"], one["id"])):
        day = date.fromisoformat(item["properties"]["datetime"][:10])
        start = day.replace(day=min(2, (day.day - 1) // 10) * 10 + 1)
        steps.setdefault(start, {}).setdefault(day, []).append(item)
    planes = [median([ndvi(tiles, origin, shape) for tiles in days.values()]) for days in steps.values()]
    times = np.array([middle_day(start) for start in steps], "float32")
    coming = list(carried(planes[::-1], times[::-1]))[::-1]
    out.mkdir(parents=True, exist_ok=True)
    grid = from_origin(10 * origin[1], -10 * origin[0], 10, 10)
    for start, plane, time, (low, since), (high, until) in zip(
        steps, planes, times, carried(planes, times), coming
    ):
        line = low + (high - low) * (time - since) / (until - since)
        filled = np.where((plane == plane) | (until - since > 60), plane, line)
        write(f"{out}/{start}", filled, grid, "EPSG:32633")


if __name__ == "__main__":
    main()
