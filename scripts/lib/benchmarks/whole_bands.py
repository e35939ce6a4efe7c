"""NDVI in a few lines of rasterio, whole bands in memory: whole_bands.py DATA OUT, OUT.tif (COG) and OUT.png."""
import glob
import sys

import numpy as np
import rasterio
from rasterio.io import MemoryFile
from rasterio.merge import merge
from rasterio.shutil import copy

data, out = sys.argv[1:3]
with rasterio.Env(GDAL_NUM_THREADS="ALL_CPUS"):
    granules = []
    for red_file in sorted(glob.glob(f"{data}/*.SAFE/GRANULE/*/IMG_DATA/R10m/*_B04_*.jp2")):
        with rasterio.open(red_file) as red, rasterio.open(red_file.replace("_B04_", "_B08_")) as nir:
            r, n, profile = red.read(1).astype("f4"), nir.read(1).astype("f4"), red.profile
        with np.errstate(invalid="ignore"):
            ndvi = np.where((r > 0) & (n > 0), (n - r) / (n + r), np.float32(-9999))
        granules.append(MemoryFile().open(driver="GTiff", count=1, dtype="float32", nodata=-9999, crs=profile["crs"],
                                          transform=profile["transform"], width=red.width, height=red.height))
        granules[-1].write(ndvi, 1)
    mosaic, transform = merge(granules)
    with MemoryFile().open(driver="GTiff", count=1, dtype="float32", nodata=-9999, crs=profile["crs"],
                           transform=transform, width=mosaic.shape[2], height=mosaic.shape[1]) as whole:
        whole.write(mosaic)
        copy(whole, f"{out}.tif", driver="COG", compress="deflate", predictor=3, num_threads="ALL_CPUS",
             overview_resampling="average", bigtiff="IF_SAFER")
    picture = np.where(mosaic == -9999, 0, np.clip((mosaic + 1) * 127 + 1.5, 1, 255)).astype("u1")
    with rasterio.open(f"{out}.png", "w", driver="PNG", count=1, dtype="uint8", nodata=0, width=mosaic.shape[2],
                       height=mosaic.shape[1]) as png:
        png.write(picture)
