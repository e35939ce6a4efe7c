"""NDVI of a STAC item with Python's usual tools: items.py rasterio|odc-stac ITEM OUT.tif"""
import json
import os
import sys
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import numpy as np

THREADS = 2
COG = {"driver": "COG", "COMPRESS": "DEFLATE", "PREDICTOR": "3", "LEVEL": 1, "BLOCKSIZE": 512,
       "NUM_THREADS": "ALL_CPUS", "OVERVIEW_RESAMPLING": "AVERAGE"}


def load(address):
    """The item, its assets with whole addresses."""
    if "://" in address:
        with urllib.request.urlopen(address) as answer:
            item = json.load(answer)
    else:
        address = os.path.abspath(address)
        with open(address) as file:
            item = json.load(file)
    for asset in item["assets"].values():
        asset["href"] = urllib.parse.urljoin(address, asset["href"])
    return item


def index(nir, red):
    nir, red = nir.astype("float32") - 1000, red.astype("float32") - 1000
    with np.errstate(all="ignore"):
        return np.where((nir > -1000) & (red > -1000) & (nir + red > 0), (nir - red) / (nir + red), np.nan)


def by_rasterio(item, out):
    """Windows of 2048 pixels: GDAL asks for the blocks of a window at once."""
    import rasterio
    import rasterio.shutil
    from rasterio.windows import Window

    with rasterio.Env(GDAL_DISABLE_READDIR_ON_OPEN="EMPTY_DIR", GDAL_CACHEMAX=512):
        def part(window):
            bands = []
            for name in ("nir", "red"):
                with rasterio.open(item["assets"][name]["href"]) as band:
                    bands.append(band.read(1, window=window))
            return window, index(*bands)

        with rasterio.open(item["assets"]["red"]["href"]) as band:
            size, crs, transform = band.width, band.crs, band.transform
        edge = 2048
        windows = [Window(x, y, min(edge, size - x), min(edge, size - y))
                   for y in range(0, size, edge) for x in range(0, size, edge)]
        profile = {"width": size, "height": size, "count": 1, "dtype": "float32", "crs": crs,
                   "transform": transform, "nodata": float("nan")}
        with rasterio.MemoryFile() as memory:
            with memory.open(driver="GTiff", tiled=True, blockxsize=512, blockysize=512, **profile) as whole:
                with ThreadPoolExecutor(THREADS) as threads:
                    for window, values in threads.map(part, windows):
                        whole.write(values.astype("float32"), 1, window=window)
            with memory.open() as whole:
                rasterio.shutil.copy(whole, out, **COG)


def by_odc(item, out):
    """Chunks of 2048 pixels on dask's threads."""
    import dask
    import odc.stac
    import pystac
    import rioxarray  # noqa: F401

    dask.config.set(scheduler="threads", num_workers=THREADS)
    odc.stac.configure_rio(cloud_defaults=True)
    loaded = odc.stac.load([pystac.Item.from_dict(item)], bands=["nir", "red"],
                           chunks={"x": 2048, "y": 2048}).squeeze("time", drop=True)
    values = dask.array.map_blocks(index, loaded["nir"].data, loaded["red"].data, dtype="float32").compute()
    result = loaded["nir"].copy(data=values.astype("float32"))
    result.attrs, result.encoding = {}, {}
    result.rio.write_nodata(np.nan).rio.to_raster(out, **COG)


if __name__ == "__main__":
    {"rasterio": by_rasterio, "odc-stac": by_odc}[sys.argv[1]](load(sys.argv[2]), sys.argv[3])
