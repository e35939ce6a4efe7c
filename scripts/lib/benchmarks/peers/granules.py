"""granules.py DATA OUT [ndvi|ndsi] [--level 6] [--pnglevel 6]

An index of two granules with rasterio and numpy.
Windows on two threads, the result in memory, then OUT.tif (COG) and OUT.png. The first granule lies on top;
there is no mask and no offset.
"""

from __future__ import annotations

import argparse
import glob
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import numpy as np
import rasterio
import rasterio.shutil
from numpy.typing import NDArray
from PIL import Image
from rasterio.enums import Resampling
from rasterio.windows import Window

NODATA, EDGE, THREADS = -9999, 2048, 2
BANDS = {"ndvi": ("B08", "B04"), "ndsi": ("B03", "B11")}


def files(data: str, band: str) -> list[str]:
    safe = f"{data}/*.SAFE/GRANULE/*/IMG_DATA/R*m/*_{band}_*.jp2"
    return sorted(glob.glob(f"{data}/T*/{band}.tif")) or sorted(glob.glob(safe))


class Mosaic:
    def __init__(self, first: list[str], second: list[str]) -> None:
        self.pairs, self.local = list(zip(first, second)), threading.local()
        granules = [self.open(file) for file in first]
        self.pixel, self.crs = granules[0].res[0], granules[0].crs
        self.left, self.top = min(g.bounds.left for g in granules), max(g.bounds.top for g in granules)
        width = round((max(g.bounds.right for g in granules) - self.left) / self.pixel)
        height = round((self.top - min(g.bounds.bottom for g in granules)) / self.pixel)
        self.values = np.full((height, width), NODATA, np.float32)
        self.picture = np.zeros((height, width), np.uint8)

    def open(self, file: str) -> Any:
        known = self.local.__dict__
        if file not in known:
            known[file] = rasterio.open(file)
        return known[file]

    def fill(self, corner: tuple[int, int]) -> None:
        x, y = corner
        place = np.s_[y : y + EDGE, x : x + EDGE]
        values = self.values[place]
        for first, second in self.pairs:
            a, b = self.open(first), self.open(second)
            ox, oy = (
                round((a.bounds.left - self.left) / self.pixel),
                round((self.top - a.bounds.top) / self.pixel),
            )
            x0, y0, x1, y1 = max(x, ox), max(y, oy), min(x + EDGE, ox + a.width), min(y + EDGE, oy + a.height)
            if x1 <= x0 or y1 <= y0:
                continue
            part = values[y0 - y : y1 - y, x0 - x : x1 - x]
            needed = part == NODATA
            if not needed.any():
                continue
            box = (x0 - ox, y0 - oy, x1 - x0, y1 - y0)
            p = a.read(1, window=Window(*box)).astype(np.float32)
            scaled = Window(*(side * self.pixel / b.res[0] for side in box))
            q = b.read(1, window=scaled, out_shape=p.shape, resampling=Resampling.bilinear).astype(np.float32)
            taken = needed & (p > 0) & (q > 0)
            with np.errstate(all="ignore"):
                index = (p - q) / (p + q)
            part[taken] = index[taken]
        valid = values != NODATA
        self.picture[place][valid] = np.clip((values[valid] + 1) * 127 + 1.5, 1, 255).astype(np.uint8)

    def write(self, path: str, level: int) -> None:
        (height, width), start = self.values.shape, self.values.__array_interface__["data"][0]
        name = f"MEM:::DATAPOINTER={start},PIXELS={width},LINES={height},BANDS=1,DATATYPE=Float32"
        with rasterio.open(name, "r+") as memory:
            memory.crs, memory.nodata = self.crs, NODATA
            memory.transform = rasterio.transform.from_origin(self.left, self.top, self.pixel, self.pixel)
            rasterio.shutil.copy(
                memory,
                path,
                driver="COG",
                COMPRESS="DEFLATE",
                PREDICTOR="3",
                LEVEL=level,
                BLOCKSIZE=512,
                NUM_THREADS="ALL_CPUS",
                BIGTIFF="IF_SAFER",
                OVERVIEW_RESAMPLING="AVERAGE",
            )


def draw(picture: NDArray[np.uint8], path: str, level: int) -> None:
    palette, ramp = np.zeros((256, 3), np.uint8), np.linspace(0, 1, 255)
    palette[1:] = np.column_stack([255 * (1 - ramp), 60 + 180 * ramp, np.full(255, 40)])
    image = Image.fromarray(picture).convert("P")
    image.putpalette(palette.tobytes())
    image.save(path, transparency=0, compress_level=level)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("data")
    parser.add_argument("out")
    parser.add_argument("index", nargs="?", default="ndvi", choices=list(BANDS))
    parser.add_argument("--level", type=int, default=6)
    parser.add_argument("--pnglevel", type=int, default=6)
    options = parser.parse_args()
    warnings.filterwarnings("ignore")
    with rasterio.Env(
        GDAL_CACHEMAX=512, GDAL_NUM_THREADS=str(THREADS), GDAL_MEM_ENABLE_OPEN="YES", GDAL_PAM_ENABLED="NO"
    ):
        mosaic = Mosaic(*(files(options.data, band) for band in BANDS[options.index]))
        height, width = mosaic.values.shape
        with ThreadPoolExecutor(THREADS) as pool:
            list(
                pool.map(mosaic.fill, [(x, y) for y in range(0, height, EDGE) for x in range(0, width, EDGE)])
            )
        mosaic.write(f"{options.out}.tif", options.level)
        draw(mosaic.picture, f"{options.out}.png", options.pnglevel)


if __name__ == "__main__":
    main()
