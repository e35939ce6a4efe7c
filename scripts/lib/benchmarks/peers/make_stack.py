"""make_stack.py OUT [--dates 73] [--size 2048] [--swir] [--tiles]: W-stack, one place on many dates.

A folder for each date holds B02, B03, B04, B08 and SCL as COGs (deflate, blocks of 1024) and a STAC item;
items.json lists all. Twelve different images (fields with a season, noise, 10 to 70 % clouds) are linked
again and again, so a long series takes little room. --swir adds B11 and B12. --tiles makes four tiles that
overlap by an eleventh, as Sentinel-2's do.
"""

from __future__ import annotations

import argparse
import datetime
import json
import os
from pathlib import Path
from typing import Any

import numpy as np
import rasterio
from numpy.typing import NDArray
from rasterio.transform import from_origin
from rasterio.warp import transform_bounds
from scipy.ndimage import zoom

LEFT, TOP, EPSG = 499980.0, 5200020.0, 32633
# Of each band: its asset, and its numbers over soil and over leaves.
BANDS = {"B04": ("red", 1350, 400), "B08": ("nir", 2150, 3900)}
COLOURS = {"B02": ("blue", 750, 300), "B03": ("green", 1000, 650)}
SWIR = {"B11": ("swir16", 2900, 1700), "B12": ("swir22", 2400, 800)}
TILES = ["33TWM", "33TXM", "33TWL", "33TXL"]
Corner = tuple[float, float]
Bands = dict[str, tuple[str, int, int]]


def smooth(rng: np.random.Generator, size: int, cells: int) -> NDArray[Any]:
    noise = rng.standard_normal((cells, cells)).astype("float32")
    return np.asarray(zoom(noise, size / cells, order=1))[:size, :size]


def write(path: Path, samples: NDArray[Any], pixel: int, corner: Corner) -> None:
    with rasterio.open(
        path,
        "w",
        driver="COG",
        width=len(samples),
        height=len(samples),
        count=1,
        dtype=samples.dtype,
        nodata=0,
        crs=f"EPSG:{EPSG}",
        transform=from_origin(*corner, pixel, pixel),
        compress="DEFLATE",
        predictor=2,
        blocksize=1024 if pixel == 10 else 512,
        overview_resampling="NEAREST" if pixel == 20 else "AVERAGE",
    ) as file:
        file.write(samples, 1)


def images(folder: Path, size: int, bands: Bands, corner: Corner) -> None:
    rng, colours = np.random.default_rng(5), np.random.default_rng(6)

    def fields() -> NDArray[Any]:
        values = rng.random((size // 32 + 1,) * 2, dtype="float32")
        return np.kron(values, np.ones((32, 32), "float32"))[:size, :size]

    peak, vigour, texture = 4 + 3 * fields(), 0.4 + 0.6 * fields(), smooth(rng, size, size // 4)
    for month in range(12):
        green = vigour * np.exp(-(((month - peak) / 2.5) ** 2))
        sky = smooth(rng, size // 2, max(4, size // 128))
        cloud = sky > np.quantile(sky, rng.uniform(0.3, 0.9))
        above = np.kron(cloud, np.ones((2, 2), bool))
        (folder / str(month)).mkdir(parents=True, exist_ok=True)
        for band, (_, soil, leaf) in bands.items():
            land = (soil + (leaf - soil) * green) * (1 + 0.06 * texture)
            noise = (rng if band in BANDS else colours).standard_normal((size, size), dtype="float32")
            noisy = np.where(above, 5500 + 300 * texture, land) + 14 * noise
            write(folder / f"{month}/{band}.tif", noisy.clip(1, 16000).astype("uint16"), 10, corner)
        write(folder / f"{month}/SCL.tif", np.where(cloud, 9, 4).astype("uint8"), 20, corner)


def item(name: str, day: datetime.date, size: int, bands: Bands, corner: Corner) -> dict[str, Any]:
    left, top = corner
    corners = (left, top - 10 * size, left + 10 * size, top)
    west, south, east, north = transform_bounds(f"EPSG:{EPSG}", "EPSG:4326", *corners)

    def asset(file: str, pixel: int, kind: str) -> dict[str, Any]:
        numbers = {"scale": 0.0001, "offset": 0} if pixel == 10 else {}
        return {
            "href": f"{file}.tif",
            "type": "image/tiff; application=geotiff; profile=cloud-optimized",
            "roles": ["data"],
            "proj:shape": [size * 10 // pixel] * 2,
            "proj:transform": [pixel, 0, left, 0, -pixel, top],
            "raster:bands": [{"data_type": kind, "nodata": 0, **numbers}],
        }

    assets = {key: asset(band, 10, "uint16") for band, (key, _, _) in bands.items()}
    ring = [[west, south], [east, south], [east, north], [west, north], [west, south]]
    return {
        "type": "Feature",
        "stac_version": "1.0.0",
        "id": name,
        "collection": "sentinel-2-l2a",
        "links": [],
        "bbox": [west, south, east, north],
        "stac_extensions": [
            f"https://stac-extensions.github.io/{x}/v1.1.0/schema.json"
            for x in ("projection", "raster", "eo")
        ],
        "geometry": {"type": "Polygon", "coordinates": [ring]},
        "properties": {
            "datetime": f"{day}T10:07:00Z",
            "platform": "sentinel-2b",
            "constellation": "sentinel-2",
            "proj:epsg": EPSG,
            "eo:cloud_cover": 40,
            "s2:processing_baseline": "03.01",
            "grid:code": "MGRS-" + name.split("_")[1],
        },
        "assets": {**assets, "scl": asset("SCL", 20, "uint8")},
    }


def tile(place: int, out: Path, options: argparse.Namespace) -> list[dict[str, Any]]:
    """Writes the scenes of a tile, and returns their items."""
    bands = BANDS | COLOURS | (SWIR if options.swir else {})
    step = options.size * 10 // 11 // 2 * 20
    corner = (LEFT + place % 2 * step, TOP - place // 2 * step)
    store = out.parent / f".images-{TILES[place]}-{options.size}{'-swir' if options.swir else ''}"
    if not (store / "11/SCL.tif").exists():
        images(store, options.size, bands, corner)
    items = []
    for number in range(options.dates):
        day = datetime.date(2021, 12, 28) - datetime.timedelta(days=5 * number)
        scene = out / f"S2B_{TILES[place]}_{day:%Y%m%d}_0_L2A"
        scene.mkdir(parents=True)
        for file in (*bands, "SCL"):
            os.link(store / f"{day.month - 1}/{file}.tif", scene / f"{file}.tif")
        one = item(scene.name, day, options.size, bands, corner)
        (scene / f"{scene.name}.json").write_text(json.dumps(one))
        for asset in one["assets"].values():
            asset["href"] = f"{scene}/{asset['href']}"
        items.append(one)
    return items


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    parser.add_argument("--dates", type=int, default=73)
    parser.add_argument("--size", type=int, default=2048)
    parser.add_argument("--swir", action="store_true")
    parser.add_argument("--tiles", action="store_true")
    options = parser.parse_args()
    out = options.out.resolve()
    items = [one for place in range(len(TILES) if options.tiles else 1) for one in tile(place, out, options)]
    (out / "items.json").write_text(json.dumps({"type": "FeatureCollection", "features": items}))


if __name__ == "__main__":
    main()
