"""stack.py WAY ITEMS.json OUT [--bbox W,S,E,N] [--threads 2]: NDVI of W-stack, hidden by SCL.

odc: the median with odc-stac and dask's threads, as its tutorials do it. numpy: the same with rasterio block
by block and numpy's sort, as an expert would. Both write OUT.tif. field: the mean of the box on each date
with odc-stac, as OUT.csv. spread: as numpy, with p10, p90 and the deviation from the same sort. geomad: the
geomedian of six bands at its default tolerance, a file for each.
"""

from __future__ import annotations

import argparse
import json
import os
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import numpy as np
import rasterio
from numpy.typing import NDArray

HIDDEN = [0, 1, 3, 8, 9, 10]
Items = list[dict[str, Any]]


def cube(items: Items, options: argparse.Namespace) -> tuple[Any, Any]:
    """NDVI by time, not computed yet, and its grid."""
    import odc.geo.xr
    import odc.stac
    import pystac

    box: Any = [float(x) for x in options.bbox.split(",")] if options.bbox else None
    scenes = [pystac.Item.from_dict(item) for item in items]
    bands = odc.stac.load(scenes, bands=["red", "nir", "scl"], chunks={"x": 1024, "y": 1024}, bbox=box)
    red, nir = bands.red.astype("float32"), bands.nir.astype("float32")
    return ((nir - red) / (nir + red)).where(~bands.scl.isin(HIDDEN)), bands.odc.geobox


def by_odc(items: Items, options: argparse.Namespace) -> None:
    ndvi, grid = cube(items, options)
    median = ndvi.median("time").compute(scheduler="threads", num_workers=options.threads)
    write(options.out, median.values, grid.transform, grid.crs.wkt)


def field(items: Items, options: argparse.Namespace) -> None:
    means = cube(items, options)[0].mean(["x", "y"]).compute(scheduler="threads", num_workers=options.threads)
    means.to_series().to_csv(f"{options.out}.csv")


def by_numpy(items: Items, options: argparse.Namespace) -> None:
    hidden = np.isin(np.arange(256), HIDDEN)
    with rasterio.open(items[0]["assets"]["red"]["href"]) as first:
        windows = [window for _, window in first.block_windows(1)]
        median, transform, crs = np.empty(first.shape, "float32"), first.transform, first.crs
    more = {name: np.empty_like(median) for name in ("p10", "p90", "std") if options.way == "spread"}

    def read(item: dict[str, Any], band: str, window: Any) -> Any:
        return rasterio.open(item["assets"][band]["href"]).read(1, window=window)

    def block(window: Any) -> None:
        stack = np.empty((len(items), window.height, window.width), "float32")
        half = rasterio.windows.Window(*[x // 2 for x in window.flatten()])
        for plane, item in zip(stack, items):
            red, nir = (
                read(item, "red", window).astype("float32"),
                read(item, "nir", window).astype("float32"),
            )
            np.divide(nir - red, nir + red, out=plane)
            plane[hidden[read(item, "scl", half)].repeat(2, 0).repeat(2, 1)] = np.nan
        for row in range(0, window.height, 16):
            values = np.ascontiguousarray(stack[:, row : row + 16].reshape(len(items), -1).T)
            values.sort(axis=1)
            count, at = (values == values).sum(1), np.arange(len(values))
            middle = (values[at, (count - 1) // 2] + values[at, count // 2]) * np.float32(0.5)
            median[window.toslices()][row : row + 16] = middle.reshape(-1, window.width)
            for name, plane in more.items():
                found = statistic(name, values, count)
                plane[window.toslices()][row : row + 16] = found.reshape(-1, window.width)

    with ThreadPoolExecutor(options.threads) as pool:
        list(pool.map(block, windows))
    write(options.out, median, transform, crs)
    for name, plane in more.items():
        write(f"{options.out}-{name}", plane, transform, crs)


def statistic(name: str, ordered: NDArray[Any], count: NDArray[Any]) -> Any:
    """Of each row, whose values ascend."""
    if name == "std":
        known = np.nan_to_num(ordered)
        squares = np.einsum("ij,ij->i", known, known)
        return np.sqrt((squares - known.sum(1) ** 2 / count) / (count - 1))
    place, at = (count - 1) * int(name[1:]) / 100, np.arange(len(ordered))
    low, high = ordered[at, np.floor(place).astype(int)], ordered[at, np.ceil(place).astype(int)]
    return low + (high - low) * (place % 1)


def by_geomad(items: Items, options: argparse.Namespace) -> None:
    from geomad import nangeomedian_pcm

    names = ["blue", "green", "red", "nir", "swir16", "swir22"]
    with rasterio.open(items[0]["assets"]["red"]["href"]) as first:
        stack = np.empty((len(names), len(items), *first.shape), "float32")
        transform, crs = first.transform, first.crs
    for date, item in enumerate(items):
        hidden = (
            np.isin(rasterio.open(item["assets"]["scl"]["href"]).read(1), HIDDEN).repeat(2, 0).repeat(2, 1)
        )
        for band, name in enumerate(names):
            numbers = rasterio.open(item["assets"][name]["href"]).read(1)
            stack[band, date] = np.where(hidden, np.nan, numbers * np.float32(0.0001))
    middle = nangeomedian_pcm(np.ascontiguousarray(stack.transpose(2, 3, 0, 1)), num_threads=options.threads)
    for band, name in enumerate(names):
        write(f"{options.out}-{name}", middle[:, :, band], transform, crs)


def write(out: str, values: NDArray[Any], transform: Any, crs: Any) -> None:
    with rasterio.open(
        f"{out}.tif",
        "w",
        driver="COG",
        width=values.shape[1],
        height=values.shape[0],
        count=1,
        dtype="float32",
        crs=crs,
        transform=transform,
        nodata=np.nan,
        compress="DEFLATE",
        level=1,
        predictor=3,
        overview_resampling="AVERAGE",
    ) as file:
        file.write(values, 1)


def main() -> None:
    ways = {"odc": by_odc, "numpy": by_numpy, "field": field, "spread": by_numpy, "geomad": by_geomad}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("way", choices=list(ways))
    parser.add_argument("items", type=Path)
    parser.add_argument("out")
    parser.add_argument("--bbox")
    parser.add_argument("--threads", type=int, default=2)
    options = parser.parse_args()
    warnings.filterwarnings("ignore")
    os.environ.update(
        GDAL_DISABLE_READDIR_ON_OPEN="EMPTY_DIR",
        GDAL_HTTP_MERGE_CONSECUTIVE_RANGES="YES",
        GDAL_CACHEMAX="256",
    )
    ways[options.way](json.loads(options.items.read_text())["features"], options)


if __name__ == "__main__":
    main()
