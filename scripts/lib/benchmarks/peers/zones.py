"""zones.py ITEMS.json ZONES OUT.csv STATISTIC…: zonal statistics of masked NDVI with extractrs.

It prints its CPU time after the imports.
"""

import json
import sys
import time
from pathlib import Path
from typing import Any

import extractrs
import geopandas
import numpy as np
import pandas
import rasterio
from stack import HIDDEN


def read(item: dict[str, Any], band: str) -> Any:
    with rasterio.open(item["assets"][band]["href"]) as file:
        return file.read(1)


def main(listing: str, path: str, out: str, *statistics: str) -> None:
    items = json.loads(Path(listing).read_text())["features"]
    with rasterio.open(items[0]["assets"]["red"]["href"]) as file:
        grid = *file.bounds, *file.res
    start = time.process_time()
    zones = geopandas.read_file(path)
    cache = extractrs.build_cache(list(zones.geometry.to_wkb()), list(range(len(zones))), *grid, "exact")
    is_hidden = np.isin(np.arange(256), HIDDEN)
    tables = []
    for item in items:
        red, nir = (read(item, band).astype("float32") for band in ("red", "nir"))
        ndvi = (nir - red) / (nir + red)
        ndvi[is_hidden[read(item, "scl")].repeat(2, 0).repeat(2, 1)] = np.nan
        values = ndvi.astype("float64")
        columns = {
            name: np.asarray(extractrs.apply_stat(cache, values, -9999.0, name)) for name in statistics
        }
        tables.append(
            pandas.DataFrame({"name": zones["name"], "date": item["properties"]["datetime"][:10], **columns})
        )
    pandas.concat(tables).to_csv(out, index=False)
    print(time.process_time() - start)


if __name__ == "__main__":
    main(*sys.argv[1:])
