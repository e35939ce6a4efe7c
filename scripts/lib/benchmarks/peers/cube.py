"""Makes a cube of daily temperatures, and answers questions about it with xarray.

usage: cube.py FOLDER make STEPS SIDE CHUNKS HOURS
       cube.py RESULT compare OUT.npy
       cube.py FOLDER mean|median|table OUT.npy
"""

from __future__ import annotations

import sys
from pathlib import Path

import netCDF4
import numpy as np
import pandas
import xarray


def make(folder: Path, steps: int, side: int, chunks: str, hours: int) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    random, places = np.random.default_rng(1), (np.arange(side) + 0.5) / 100
    land = 280 + 5 * np.sin(places)[:, None] * np.cos(2 * places)
    values = np.empty((steps, side, side), "float32")
    for step in range(steps):
        values[step] = (land + 10 * np.sin(step / 58) + random.normal(0, 1, land.shape)).round(2)
    sizes = {"day": (1, side, side), "time": (steps, min(side, 32), min(side, 32)), "default": None}[chunks]
    with netCDF4.Dataset(folder / "cube.nc", "w") as file:
        for name, units, axis in [
            ("time", "hours since 1981-01-01", hours * np.arange(steps)),
            ("lat", "degrees_north", 50 - places),
            ("lon", "degrees_east", 10 + places),
        ]:
            file.createDimension(name, len(axis))
            file.createVariable(name, "f8", (name,))[:] = axis
            file[name].units = units
        file.createVariable(
            "tas", "f4", ("time", "lat", "lon"), zlib=True, complevel=1, chunksizes=sizes, fill_value=np.nan
        )[:] = values
    points = {"lon": 10 + random.choice(places, 1000), "lat": 50 - random.choice(places, 1000)}
    pandas.DataFrame(points).to_csv(folder / "points.csv", index_label="name")


def answer(folder: Path, question: str, out: str) -> None:
    """Loading all at once, and looking for no gaps, is xarray's fastest way for each."""
    cube = xarray.open_dataset(folder / "cube.nc").tas.load()
    if question == "table":
        points = pandas.read_csv(folder / "points.csv").to_xarray()
        found = cube.sel(lon=points.lon, lat=points.lat, method="nearest")
        found.to_series().to_csv(out + ".csv")
    else:
        found = getattr(cube, question)("time", skipna=False)
    np.save(out, found.values)


def compare(ours: Path, theirs: str) -> None:
    import rasterio

    if ours.suffix == ".csv":
        found = pandas.read_csv(ours).pivot(index="from", columns="field", values="mean").to_numpy()
    else:
        found = rasterio.open(ours).read(1)
    np.testing.assert_allclose(found, np.load(theirs), rtol=1e-5)


if __name__ == "__main__":
    if sys.argv[2] == "make":
        make(Path(sys.argv[1]), int(sys.argv[3]), int(sys.argv[4]), sys.argv[5], int(sys.argv[6]))
    elif sys.argv[2] == "compare":
        compare(Path(sys.argv[1]), sys.argv[3])
    else:
        answer(Path(sys.argv[1]), sys.argv[2], sys.argv[3])
