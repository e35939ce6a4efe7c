"""remote.py ITEMS.json OUT (--window COL,ROW,WIDTH,HEIGHT | --points FILE): W-stack by async-geotiff.

It asks a server for 32 things at once. The median NDVI of a window in the first block becomes OUT.tif, the
NDVI of points on each date OUT.npy.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
from pathlib import Path
from typing import Any
from urllib.parse import urlparse

import numpy as np
from async_geotiff import GeoTIFF
from obstore.store import HTTPStore

CLEAR = np.where(np.isin(np.arange(256), [0, 1, 3, 8, 9, 10]), np.nan, 1).astype("float32")


def ndvi(red: Any, nir: Any, classes: Any) -> Any:
    red, nir = red.astype("float32"), nir.astype("float32")
    return (nir - red) / (nir + red) * CLEAR.take(classes)


def median(stack: Any) -> Any:
    result = np.empty(stack.shape[1:], "float32")
    for row in range(0, len(result), 4):
        values = np.ascontiguousarray(stack[:, row : row + 4].reshape(len(stack), -1).T)
        values.sort(axis=1)
        count, at = (values == values).sum(1), np.arange(len(values))
        middle = (values[at, (count - 1) // 2] + values[at, count // 2]) * np.float32(0.5)
        result[row : row + 4] = middle.reshape(-1, result.shape[1])
    return result


async def main(options: argparse.Namespace) -> None:
    items = json.loads(options.items.read_text())["features"]
    first = items[0]["assets"]["red"]
    left, top = first["proj:transform"][2], first["proj:transform"][5]
    store, gate = HTTPStore.from_url(f"https://{urlparse(first['href']).netloc}"), asyncio.Semaphore(32)

    async def opened(asset: Any) -> Any:
        async with gate:
            return await GeoTIFF.open(urlparse(asset["href"]).path[1:], store=store)

    async def tile(file: Any, column: int, row: int) -> Any:
        async with gate:
            return (await file.fetch_tile(column, row)).array.data[0]

    async def window(date: Any) -> Any:
        red, nir, classes = await asyncio.gather(*[tile(file, 0, 0) for file in date])
        return ndvi(red[part], nir[part], classes.repeat(2, 0).repeat(2, 1)[part])

    async def sample(date: int, column: int, row: int) -> None:
        red, nir, classes = await asyncio.gather(*[tile(file, column, row) for file in files[date]])
        inside = (columns // 1024 == column) & (rows // 1024 == row)
        y, x = rows[inside] % 1024, columns[inside] % 1024
        table[date, inside] = ndvi(red[y, x], nir[y, x], classes[y // 2, x // 2])

    files = await asyncio.gather(
        *[asyncio.gather(*[opened(item["assets"][band]) for band in ("red", "nir", "scl")]) for item in items]
    )
    if options.points:
        places = np.array(
            [one["geometry"]["coordinates"] for one in json.loads(options.points.read_text())["features"]]
        )
        columns, rows = (abs(places - (left, top)) // 10).astype(int).T
        table = np.empty((len(items), len(rows)), "float32")
        blocks = set(zip((columns // 1024).tolist(), (rows // 1024).tolist()))
        await asyncio.gather(*[sample(date, *block) for date in range(len(items)) for block in blocks])
        np.save(options.out, table)
        return
    from rasterio.transform import from_origin
    from stack import write

    column, row, width, height = map(int, options.window.split(","))
    part = np.s_[row : row + height, column : column + width]
    values = median(np.stack(await asyncio.gather(*map(window, files))))
    write(
        options.out,
        values,
        from_origin(left + 10 * column, top - 10 * row, 10, 10),
        f"EPSG:{items[0]['properties']['proj:epsg']}",
    )


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("items", type=Path)
    parser.add_argument("out")
    parser.add_argument("--window")
    parser.add_argument("--points", type=Path)
    asyncio.run(main(parser.parse_args()))
    # The threads of obstore sometimes abort the interpreter while it shuts down.
    os._exit(0)
