"""tiler.py ITEMS.json PREVIEW.json (built-in | sorting): the median NDVI of a view by rio-tiler.

PREVIEW.json is a node's response with values. This script computes the same pixels with 32 requests at a
time, and draws them as a PNG in Web Mercator. It prints the seconds that this takes, without the imports, and
the fraction of the pixels that agree. The median is rio-tiler's own, or a faster one that sorts.
"""

from __future__ import annotations

import base64
import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import numpy as np
import rasterio
from remote import median, ndvi
from rio_tiler.colormap import cmap
from rio_tiler.io import Reader
from rio_tiler.models import ImageData
from rio_tiler.mosaic import mosaic_reader
from rio_tiler.mosaic.methods.defaults import MedianMethod

# These settings follow the guide "Performance Tuning" of TiTiler.
GDAL = {
    "GDAL_DISABLE_READDIR_ON_OPEN": "EMPTY_DIR",
    "GDAL_HTTP_MERGE_CONSECUTIVE_RANGES": "YES",
    "GDAL_INGESTED_BYTES_AT_OPEN": "32768",
    "GDAL_CACHEMAX": "512",
    "CPL_VSIL_CURL_CACHE_SIZE": "200000000",
}


class SortingMedian(MedianMethod):  # type: ignore[misc]
    @property
    def data(self) -> Any:
        # The function mosaic_reader reads this property twice.
        if not hasattr(self, "result"):
            self.result = np.ma.masked_invalid(median(np.concatenate([one.data for one in self.stack]))[None])
        return self.result


def composite(items: list[Any], ours: dict[str, Any], method: Any) -> Any:
    rows, columns = ours["rows"], ours["columns"]
    bounds = rasterio.transform.array_bounds(rows, columns, rasterio.Affine(*ours["transform"]))

    def band(url: str) -> Any:
        with Reader(url) as file:
            return file.part(bounds, dst_crs=file.crs, bounds_crs=file.crs, width=columns, height=rows)

    def scene(item: Any) -> Any:
        red, nir, classes = pool.map(band, [item["assets"][name]["href"] for name in ("red", "nir", "scl")])
        values = ndvi(red.array.data, nir.array.data, classes.array.data)
        values[red.array.mask | nir.array.mask] = np.nan
        return ImageData(np.ma.MaskedArray(values, np.isnan(values)), bounds=bounds, crs=red.crs)

    with ThreadPoolExecutor(32) as pool:
        return mosaic_reader(items, scene, pixel_selection=method, threads=len(items))[0]


def main() -> None:
    os.environ.update(GDAL)
    items, ours = (json.loads(Path(path).read_text()) for path in sys.argv[1:3])
    method = {"built-in": MedianMethod, "sorting": SortingMedian}[sys.argv[3]]
    colours, mercator = cmap.get("rdylgn"), rasterio.CRS.from_epsg(3857)
    start = time.perf_counter()
    image = composite(items, ours, method)
    drawn = image.reproject(mercator)
    drawn.rescale([(-1, 1)])
    drawn.render(colormap=colours, zlevel=1)
    seconds = time.perf_counter() - start
    values = np.frombuffer(base64.b64decode(ours["values"]), "<f4")
    agree = np.isclose(image.array.filled(np.nan).ravel(), values, atol=1e-5, equal_nan=True)
    print(json.dumps({"seconds": seconds, "agreement": float(agree.mean())}))


if __name__ == "__main__":
    main()
