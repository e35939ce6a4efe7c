"""Writers of small cubes, and a test case that runs jobs over them."""

import itertools
import json
import re
import subprocess
import unittest
import warnings
from http.server import BaseHTTPRequestHandler

import numpy as np
import pandas
import rasterio
import rasterio.shutil
import xarray
from harness import PROGRAM, WORK
from numpy.testing import assert_allclose
from rasterio.transform import from_origin

NUMBERS = itertools.count()
RANDOM = np.random.default_rng(72)


def fresh(ending=""):
    return WORK / f"f{next(NUMBERS)}x{ending}"


def cube(days=3, rows=6, columns=8, kind="float32", step=0.25):
    """North-up, with its corner at 10° east and 50° north."""
    axes = {
        "time": pandas.date_range("2021-01-01", periods=days),
        "lat": 50 - step * (np.arange(rows) + 0.5),
        "lon": 10 + step * (np.arange(columns) + 0.5),
    }
    return xarray.Dataset(
        {"v": (list(axes), RANDOM.integers(1, 100, (days, rows, columns)).astype(kind))}, axes
    )


def in_month(month, data):
    """Moves a cube from January to another month, so that one job can read several cubes side by side."""
    return data.assign_coords(time=data.indexes["time"] + pandas.DateOffset(months=month - 1))


def projected(mapping, x, y, units="m"):
    data = cube(2, len(y), len(x)).rename(lat="y", lon="x")
    data = data.assign_coords(
        x=("x", x, {"units": units}), y=("y", y, {"units": units}), crs=((), 0, mapping)
    )
    data.v.attrs["grid_mapping"] = "crs"
    return data


def netcdf(data, kind="NETCDF4", unlimited=None, **encoding):
    data.to_netcdf(
        path := fresh(".nc"),
        format=kind,
        engine="netcdf4",
        unlimited_dims=unlimited,
        encoding={"v": encoding} if encoding else {},
    )
    return path


def store(data, version=3, **encoding):
    data.to_zarr(path := fresh(".zarr"), zarr_format=version, encoding={"v": encoding} if encoding else {})
    return path


def stack(planes, names=(), name="stack.tif", tags=(), **layout):
    (folder := fresh()).mkdir()
    place = {"crs": "EPSG:4326", "transform": from_origin(10, 50, 0.25, 0.25), "dtype": planes.dtype}
    with rasterio.open(folder / name, "w", "GTiff", *planes.shape[::-1], **place, **layout) as file:
        file.write(planes)
        file.update_tags(**dict(tags))
        if names:
            file.descriptions = names
    return folder / name


class Files(BaseHTTPRequestHandler):
    """The work folder, and a catalogue of `items`. A path that ends as a key of `faults` gets its status."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    faults, items = {}, []

    def log_message(self, *_):
        pass

    def say(self, status, body=b"", fields=()):
        self.send_response(status)
        for field in [("Content-Length", len(body)), *fields]:
            self.send_header(*field)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    def do_GET(self):
        name, _, query = self.path.partition("?")
        path = WORK / name.removeprefix("/signed")[1:]
        fault = next((status for end, status in self.faults.items() if name.endswith(end)), None)
        if name.startswith("/signed") and query != "sig=1":
            return self.say(403)
        if fault or not path.is_file():
            return self.say(fault or 404)
        body, part = path.read_bytes(), re.match(r"bytes=(\d+)-(\d+)", self.headers["Range"] or "")
        if not part:
            return self.say(200, body)
        first, last = int(part[1]), min(int(part[2]), len(body) - 1)
        self.say(206, body[first : last + 1], [("Content-Range", f"bytes {first}-{last}/{len(body)}")])

    do_HEAD = do_GET

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.say(
            200, json.dumps({"features": self.items}).encode(), [("Content-Type", "application/geo+json")]
        )


class Case(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")

    def call(self, *words):
        self.out = fresh()
        done = subprocess.run(
            [PROGRAM, "run", *words, "--no-png", "--on-error", "fail", "--out", self.out],
            capture_output=True,
            text=True,
        )
        self.printed, self.said = done.stdout, " ".join((done.stderr + done.stdout).split())
        return done.returncode

    def made(self, *words):
        self.assertEqual(self.call(*words), 0, self.said)
        found = {}
        for path in sorted(self.out.glob("*.tif")):
            with rasterio.open(path) as file:
                found[path.stem], self.bounds, self.crs = file.read(1), file.bounds, file.crs
        return found

    def gives(self, path, wanted, index="v"):
        """Returns the dates. `path` may be a list of files with different dates."""
        paths = path if isinstance(path, list) else [path]
        found = self.made(*paths, "--index", index, "--each", "date")
        assert_allclose(list(found.values()), wanted, rtol=1e-6)
        return [name[-10:] for name in found]

    def refuses(self, path, sentence, index="v"):
        self.assertIn(self.call(path, "--index", index, "--select", "max"), (1, 2), self.said)
        self.assertIn(sentence, self.said)
