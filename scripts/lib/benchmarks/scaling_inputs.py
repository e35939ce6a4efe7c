"""Generates the scenes and fields of the workloads that scaling.py measures."""

from __future__ import annotations

import datetime
import json
import math
import os
import shutil
import sys
from pathlib import Path
from typing import Any, NamedTuple


class Workload(NamedTuple):
    size: int  # pixels a side of a scene
    dates: int  # within one year
    across: int  # places, which overlap by an eleventh
    down: int
    request: dict[str, Any]


WORKLOADS = {
    "wide": Workload(10980, 1, 2, 1, {"mask": "none"}),
    "sheets": Workload(10980, 1, 2, 1, {"mask": "none", "sheets": 4096}),
    "deep": Workload(4096, 73, 1, 1, {"select": "median"}),
    "series": Workload(4096, 24, 1, 1, {"select": "median", "each": "month"}),
    "table": Workload(4096, 24, 1, 1, {"each": "date", "fields": "fields.geojson"}),
    "function": Workload(4096, 4, 1, 1, {"each": "date", "function": "expensive", "margin": 2}),
    "many": Workload(256, 12, 16, 16, {"select": "median"}),
    "country": Workload(128, 100, 25, 20, {"select": "median"}),
}
LEFT, TOP, CRS = 399960, 5200020, "EPSG:32633"
LOOKS = 4  # different images of a place; further dates are links to them


def write_image(folder: Path, size: int, left: int, top: int, look: int) -> None:
    """Fields, noise and clouds, as COGs with the blocks of Sentinel-2's."""
    import numpy as np
    import rasterio

    rng, side = np.random.default_rng([left, top, look]), min(size, 2048)

    def patches(edge: int) -> Any:
        return rng.random((side // edge + 1,) * 2, "float32").repeat(edge, 0).repeat(edge, 1)[:side, :side]

    green, texture, cloud = patches(32), 0.9 + 0.2 * patches(4), patches(100) < 0.3
    planes = {"scl": np.where(cloud[::2, ::2], 9, 4).astype("uint8")}
    for band, soil, leaf in (("red", 1350, 400), ("nir", 2150, 3900)):
        clean = np.where(cloud, 5500, soil + (leaf - soil) * green) * texture
        planes[band] = (clean + 14 * rng.standard_normal((side, side), "float32")).astype("uint16")
    folder.mkdir(parents=True)
    for band, plane in planes.items():
        step = side // len(plane)
        count = size // step
        with rasterio.open(
            folder / f"{band}.tif", "w", driver="COG", width=count, height=count, count=1, dtype=plane.dtype,
            crs=CRS, transform=rasterio.Affine(10 * step, 0, left, 0, -10 * step, top), nodata=0,
            compress="DEFLATE", level=1, predictor=2, blocksize=min(1024, size) // step, resampling="NEAREST",
        ) as file:  # fmt: skip
            file.write(np.pad(plane, (0, count - len(plane)), "wrap"), 1)


def item(name: str, day: datetime.date, size: int, left: int, top: int) -> dict[str, Any]:
    from rasterio.warp import transform_bounds

    def asset(band: str, metres: int, kind: str, **numbers: float) -> dict[str, Any]:
        return {
            "href": f"{band}.tif",
            "type": "image/tiff; application=geotiff; profile=cloud-optimized",
            "roles": ["data"],
            "proj:shape": [size * 10 // metres] * 2,
            "proj:transform": [metres, 0, left, 0, -metres, top],
            "raster:bands": [{"data_type": kind, "nodata": 0, **numbers}],
        }

    w, s, e, n = transform_bounds(CRS, "EPSG:4326", left, top - 10 * size, left + 10 * size, top)
    assets = {band: asset(band, 10, "uint16", scale=0.0001, offset=0) for band in ("red", "nir")}
    return {
        "type": "Feature",
        "stac_version": "1.0.0",
        "stac_extensions": [
            f"https://stac-extensions.github.io/{x}/v1.1.0/schema.json" for x in ("projection", "raster")
        ],
        "id": name,
        "collection": "sentinel-2-l2a",
        "links": [],
        "bbox": [w, s, e, n],
        "geometry": {"type": "Polygon", "coordinates": [[[w, s], [e, s], [e, n], [w, n], [w, s]]]},
        "properties": {
            "datetime": f"{day}T10:07:00Z",
            "constellation": "sentinel-2",
            "proj:epsg": int(CRS[5:]),
            "s2:processing_baseline": "03.01",
        },
        "assets": {**assets, "scl": asset("scl", 20, "uint8")},
    }


def write_fields(path: Path, size: int) -> None:
    """10,000 hexagons, which cover a quarter of the first place."""
    from rasterio.warp import transform

    step = size / 10
    corners = [(0.31 * math.cos(k * math.pi / 3), 0.31 * math.sin(k * math.pi / 3)) for k in range(6)]
    xs = [LEFT + (n % 100 + 0.5 + x) * step for n in range(10000) for x, _ in corners]
    ys = [TOP - (n // 100 + 0.5 - y) * step for n in range(10000) for _, y in corners]
    points = [(round(x, 7), round(y, 7)) for x, y in zip(*transform(CRS, "EPSG:4326", xs, ys))]
    rings = ([*points[n : n + 6], points[n]] for n in range(0, len(points), 6))
    features = [
        {"type": "Feature", "properties": {"id": n}, "geometry": {"type": "Polygon", "coordinates": [ring]}}
        for n, ring in enumerate(rings)
    ]
    path.write_text(json.dumps({"type": "FeatureCollection", "features": features}))


def make_scenes(data: Path, load: Workload) -> Path:
    """The folder with the workload's scenes and fields."""
    folder = data / f"scenes-{load.size}px-{load.dates}dates-{load.across}x{load.down}"
    if (folder / "fields.geojson").exists():
        return folder
    print(f"making {folder}", file=sys.stderr)
    shutil.rmtree(folder, ignore_errors=True)
    step = load.size * 10 // 11 // 2 * 20
    for place in range(load.across * load.down):
        left, top = LEFT + place % load.across * step, TOP - place // load.across * step
        for date in range(load.dates):
            day = datetime.date(2021, 1, 3) + datetime.timedelta(days=date * 365 // load.dates)
            scene = folder / f"scene-{place:03}-{date:03}"
            if date < LOOKS:
                write_image(scene, load.size, left, top, date)
            else:
                scene.mkdir()
                for file in (folder / f"scene-{place:03}-{date % LOOKS:03}").glob("*.tif"):
                    os.link(file, scene / file.name)
            (scene / "item.json").write_text(json.dumps(item(scene.name, day, load.size, left, top)))
    write_fields(folder / "fields.geojson", load.size)
    return folder
