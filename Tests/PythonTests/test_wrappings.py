"""A drawn cube in every wrapping that Arbutus reads gives the drawn numbers through every way out.

A new wrapping is one more function in WRAPPINGS, and a new way out is one more in WAYS.
"""

import itertools
import json
import shlex
import subprocess
import threading
from http.server import ThreadingHTTPServer

import arbutus_eo as ab
import numpy as np
import pandas
import pytest
import rasterio
import rasterio.shutil
import xarray
from cluster import Cluster
from harness import PROGRAM, SWEEP_SEEDS, WORK
from rasterio.transform import from_origin
from rasterio.warp import transform, transform_bounds
from series import Answers, read

BANDS = ["rain", "heat"]
PLACES = [
    ("EPSG:32633", 500_000, 5_200_000, 1),
    ("EPSG:4326", -70, -20, 1),
    ("EPSG:32756", 330_000, 6_250_000, 500),
    ("EPSG:4326", 178, 66, 0.05),
    ("EPSG:4326", 179.25, -16, 0.25),
    ("EPSG:4326", 266, 43, 0.1),
]


class Cube:
    """Values by band, date, row and column, with NaN in the gaps. Every packing holds them exactly."""

    def __init__(self, seed):
        self.random = np.random.default_rng(seed)
        self.crs, left, top, pixel = PLACES[seed % len(PLACES)]
        self.grid = from_origin(left, top, pixel, pixel)
        first = pandas.Timestamp(f"{self.pick(1901, 1969, 2019)}-12-01")
        self.dates = [first + pandas.DateOffset(months=step) for step in range(3)]
        steps = (50_026 ** self.random.random((2, 3, 5, 7))).astype(int)
        steps[:, :, 0, :3] = 0, 25, 50_025
        self.values = np.where(self.random.random(steps.shape) < 0.2, np.nan, 2.0 * steps - 50)
        rows, columns = np.indices((5, 7)).reshape(2, -1) + 0.5
        self.lon, self.lat = transform(self.crs, "EPSG:4326", *(self.grid * (columns, rows)))
        self.box = transform_bounds(self.crs, "EPSG:4326", *(self.grid * (0, 5)), *(self.grid * (7, 0)))

    def pick(self, *choices):
        return choices[self.random.integers(len(choices))]

    def rasters(self):
        for band, planes in zip(BANDS, self.values):
            yield from ((band, date, plane) for date, plane in zip(self.dates, planes))

    def corners(self):
        """The upper left one of each pixel, which belongs to it."""
        rows, columns = np.indices((5, 7)).reshape(2, -1)
        lon, lat = transform(self.crs, "EPSG:4326", *(self.grid * (columns, rows)))
        return ((np.array(lon) + 180) % 360 - 180).tolist(), lat

    def points(self):
        """For each pixel its centre, its corner, or a plot there that is as 20 m are to 25 km."""
        shapes = []
        for lon, lat, west, north in zip(self.lon, self.lat, *self.corners()):
            own = [{"type": "Point", "coordinates": place} for place in ((lon, lat), (west, north))]
            if self.crs == "EPSG:4326":
                ring = np.array([(0, 0), (1, 0), (1, -1), (0, -1), (0, 0)]) * self.grid.a * 8e-4 + (
                    west,
                    north,
                )
                own.append({"type": "Polygon", "coordinates": [ring.tolist()]})
            shapes.append(self.pick(*own))
        named = [{"properties": {"name": f"p{n:02}"}, "geometry": shape} for n, shape in enumerate(shapes)]
        return {"type": "FeatureCollection", "features": [{"type": "Feature"} | one for one in named]}

    def packing(self):
        """A type, the numbers in the gaps, and how a file says what they mean."""
        packed = {"scale": 2, "offset": -50}
        return self.pick(
            {"kind": "float32", "gaps": [np.nan], "nodata": np.nan},
            {"kind": "float32", "gaps": [-9999, -3.4e38, 1e20]},
            {"kind": "int32", "gaps": [-9999, -(2**31), 2**31 - 1]},
            {"kind": "int64", "gaps": [-(2**63), 2**63 - 1]},
            {"kind": "float64", "gaps": [-77, -99], "nodata": -77, "tags": {"missing_value": "-99"}},
            {"kind": "uint16", "gaps": [65_535]} | packed,
            {"kind": "uint16", "gaps": [60_000, 60_001], "tags": {"valid_range": "0, 50025"}} | packed,
            {"kind": "int16", "gaps": [-32_000], "nodata": -32_000, "scale": 2, "offset": 50_000},
        )

    def write(self, path, planes, kind, gaps, names=(), scale=1, offset=0, nodata=None, tags=(), says=True):
        planes = np.array(planes)
        numbers = np.nan_to_num((planes - offset) / scale).astype(kind)
        numbers[np.isnan(planes)] = self.random.choice(np.array(gaps, kind), np.isnan(planes).sum())
        path.parent.mkdir(parents=True, exist_ok=True)
        layout = self.pick({}, {"tiled": True, "blockxsize": 16, "blockysize": 16, "compress": "deflate"})
        place = {"crs": self.crs, "transform": self.grid, "width": 7, "height": 5, "count": len(planes)}
        with rasterio.open(path, "w", "GTiff", dtype=kind, nodata=nodata, **place, **layout) as file:
            file.write(numbers)
            if says:
                file.scales, file.offsets = [scale] * len(planes), [offset] * len(planes)
            for number in file.indexes:
                file.update_tags(number, **dict(tags))
            if names:
                file.descriptions = names
        return path


def folder(cube, place):
    form = cube.pick("%Y%m%d", "%Y-%m", "%Y_%j", "v2.0.%Y.%m.%d", "doy%Y%j", "%b_%Y")
    for band, date, plane in cube.rasters():
        cube.write(place / f"{band}_{date:{form}}.tif", [plane], **cube.packing())
    return {"scenes": [place]}


def folder_of_each_band(cube, place):
    for band, date, plane in cube.rasters():
        cube.write(place / band / f"{date:%Y-%m-%d}.tif", [plane], **cube.packing())
    return {"scenes": [place / band for band in BANDS]}


def stacks(cube, place):
    files = zip(cube.dates, cube.values.swapaxes(0, 1))
    return {
        "scenes": [cube.write(place / f"{d:%Y%m%d}.tif", p, names=BANDS, **cube.packing()) for d, p in files]
    }


def options(cube, place):
    for band, date, plane in cube.rasters():
        path = place / f"{band}_{date:%Y%m}.tif"
        cube.write(path, [plane], "int32", [-7, 300_000], scale=0.5, nodata=0, says=False)
    return {"scenes": [place], "scale": 0.5, "nodata": [-7], "valid": [-100, 200_000]}


def profile(cube, place):
    for band, date, plane in cube.rasters():
        path = place / f"{date:%d.%m.%Y}_{band[0]}.tif"
        cube.write(path, [plane], "uint16", [60_000, 60_001], scale=2, offset=-50, says=False)
    facts = {"scale": 2, "offset": -50, "nodata": [60_000, 60_001], "bands": {"rain": "r", "heat": "h"}}
    return {"scenes": [place], "product": json.dumps({"name": "own", "files": "{dd}.{mm}.{yyyy}_*"} | facts)}


def features(cube, place, base):
    """An item for each band and date, and a twin of other numbers that the filter has to leave out."""
    for number, (band, date, plane) in enumerate(cube.rasters()):
        for platform, values in (("terra", plane), ("aqua", plane[::-1])):
            # The file has the offset, or else the item has.
            says, name = cube.pick(True, False), f"{platform}{number}"
            cube.write(place / f"{name}.tif", [values], "uint16", [60_000], scale=2, offset=-50, says=says)
            facts = {"scale": 2, "nodata": 60_000} | ({} if says else {"offset": -50})
            asset = {"href": f"{base}/{name}.tif", cube.pick("raster:bands", "bands"): [facts]}
            ends = {"start_datetime": date, "end_datetime": date + pandas.DateOffset(months=1)}
            own = {key: f"{end:%Y-%m-%d}T00:00:00Z" for key, end in ends.items()} | {"platform": platform}
            item = {"id": name, "collection": band, "bbox": cube.box, "assets": {band: asset}}
            yield {"type": "Feature", "properties": own} | item


def items(cube, place):
    listed = {"type": "FeatureCollection", "features": list(features(cube, place, "."))}
    (place / "items.json").write_text(json.dumps(listed))
    return {"scenes": [place / "items.json"], "filter": "platform = 'terra'"}


def catalogue(cube, place):
    class Items(Answers):
        root = place

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.answer(200, json.dumps({"features": listed}).encode(), "application/geo+json")

    server = ThreadingHTTPServer(("127.0.0.1", 0), Items)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    address = f"http://127.0.0.1:{server.server_port}"
    listed = list(features(cube, place, address))
    search = {"stac": address, "collection": BANDS, "datetime": "1900/2030", "filter": "platform <> 'aqua'"}
    return search | {"like": str(place / "terra0.tif")}


def netcdf(cube, place):
    days = ",".join(str((date - pandas.Timestamp("1900-01-01")).days) for date in cube.dates)
    axis = {
        "NETCDF_DIM_EXTRA": "{time}",
        "NETCDF_DIM_time_DEF": "{3,6}",
        "NETCDF_DIM_time_VALUES": f"{{{days}}}",
    }
    for band, planes in zip(BANDS, cube.values):
        packing = cube.pick({"kind": "float32"}, {"kind": "int16", "scale": 2, "offset": 50_000})
        tags = {"NETCDF_VARNAME": band}
        path = cube.write(place / "steps.tif", planes, gaps=[-32_000], nodata=-32_000, tags=tags, **packing)
        with rasterio.open(path, "r+") as file:
            file.update_tags(**axis, **{"time#units": "days since 1900-01-01"})
        layout = cube.pick({}, {"FORMAT": "NC4", "COMPRESS": "DEFLATE"}, {"WRITE_BOTTOMUP": "NO"})
        rasterio.shutil.copy(path, place / f"{band[0]}.nc", driver="netCDF", **layout)
        path.unlink()
    return {"scenes": [place]}


def dataset(cube, chunks):
    """In any order and direction of its axes, with any chunks and packing."""
    axes = {
        "time": cube.dates,
        "y": cube.grid.f + cube.grid.e * np.arange(0.5, 5),
        "x": cube.grid.c + cube.grid.a * np.arange(0.5, 7),
    }
    data = xarray.Dataset({band: (list(axes), planes) for band, planes in zip(BANDS, cube.values)}, axes)
    data = data.assign_coords(spatial_ref=((), 0, {"crs_wkt": rasterio.CRS.from_string(cube.crs).wkt}))
    data = data.isel({axis: slice(None, None, cube.pick(1, -1)) for axis in axes})
    data = data.transpose(*map(str, cube.random.permutation(list(axes))))
    for band in data.values():
        packed = {"dtype": "int16", "scale_factor": 2.0, "add_offset": 50_000.0, "_FillValue": -32_000}
        band.encoding = cube.pick({}, {"dtype": "float32", "_FillValue": -77.0}, packed)
        band.encoding[chunks] = tuple(int(cube.random.integers(size)) + 1 for size in band.shape)
    return data


def netcdf_of_xarray(cube, place):
    place.mkdir(parents=True)
    dataset(cube, "chunksizes").to_netcdf(place / "cube.nc", format=cube.pick("NETCDF4", "NETCDF3_64BIT"))
    return {"scenes": [place / "cube.nc"]}


def zarr(cube, place):
    dataset(cube, "chunks").to_zarr(place / "cube.zarr", zarr_format=cube.pick(2, 3))
    return {"scenes": [cube.pick(place, place / "cube.zarr")]}


def stack_of_dates(cube, place):
    names, planes = zip(*[(f"{date:%Y_%m_%d}_{band}", plane) for band, date, plane in cube.rasters()])
    return {"scenes": [cube.write(place / "export.tif", planes, names=names, **cube.packing())]}


def results(cube, place):
    each = cube.pick("day", "10-days", "month")
    ab.run(**folder(cube, place / "first"), index=BANDS, each=each, out=place / "made", progress=False)
    return {"scenes": cube.pick([place / "made"], [place / "made/*"], [place / "made/mosaic.json"])}


def renamed_results(cube, place):
    results(cube, place)
    return {
        "scenes": [
            path.rename(place / f"{name}.tif") for path, name in zip(place.glob("made/*.tif"), "uvwxyz")
        ]
    }


class Job:
    """Each way out gives values by band, date and pixel, and checks the dates."""

    def __init__(self, cube, request, out, node):
        self.cube, self.request, self.out, self.node = cube, request, out, node
        self.wishes = request | {"index": BANDS, "each": "day", "png": False}
        self.made = ab.run(**self.wishes, out=out / "mosaic", progress=False)

    def mosaic(self, name="mosaic"):
        return [
            read(self.out / name / f"{band}_{date:%Y-%m-%d}.tif") for band, date, _ in self.cube.rasters()
        ]

    def rows(self, frame, place="field", value="mean"):
        frame = frame.reset_index().sort_values(place)
        dates = pandas.to_datetime(frame["date" if "date" in frame else "from"])
        return [frame[value][(frame["index"] == b) & (dates == d)] for b, d, _ in self.cube.rasters()]

    def fields(self):
        job = ab.run(**self.wishes, fields=self.cube.points(), out=self.out / "table", progress=False)
        return self.rows(job.table())

    def table(self):
        return self.rows(self.made.table(self.cube.points()))

    def series(self):
        return self.rows(self.made.series(*self.cube.corners()), "point", "value")

    def to_xarray(self):
        return self.made.to_xarray()[BANDS].sel(time=self.cube.dates).to_array().values

    def on_a_node(self):
        if self.cube.pick(True, False):
            return self.rows(self.node.submit(**self.wishes, fields=self.cube.points()).wait(False).table())
        job = self.node.submit(**self.wishes)
        job.wait(progress=False)
        job.fetch(self.out / "node")
        return self.mosaic("node")


WRAPPINGS = [folder, folder_of_each_band, stacks, options, profile, items, catalogue, netcdf]
WRAPPINGS += [results, renamed_results, netcdf_of_xarray, zarr, stack_of_dates]
WAYS = [Job.mosaic, Job.fields, Job.table, Job.series, Job.to_xarray, Job.on_a_node]


@pytest.fixture(scope="module")
def node():
    with Cluster(WORK / "nodes", 1, WORK) as cluster:
        yield ab.Client(cluster.address(0))


def cases():
    """Four wrappings run with one seed for each change. The whole sweep is nightly."""
    for seed, wrapping in itertools.product(range(1, 10)[:SWEEP_SEEDS], WRAPPINGS):
        is_quick = seed == 1 and wrapping in (profile, catalogue, results, zarr)
        yield pytest.param(seed, wrapping, marks=[] if is_quick else pytest.mark.nightly)


@pytest.mark.parametrize(("seed", "wrapping"), list(cases()))
def test_every_way_gives_what_was_drawn(seed, wrapping, node, subtests):
    cube, place = Cube(101 * seed + WRAPPINGS.index(wrapping)), WORK / f"{wrapping.__name__}-s{seed}"
    job, drawn = Job(cube, wrapping(cube, place / "in"), place, node), cube.values
    for way in WAYS:
        with subtests.test(way=way.__name__):
            np.testing.assert_array_equal(np.array(way(job), float).reshape(drawn.shape), drawn)
    shown = ab.inspect(**job.request)
    assert sorted(band["names"][0] for band in shown["bands"]) == sorted(BANDS)
    assert (shown["dates"]["count"], shown["dates"]["first"][:10]) == (3, str(cube.dates[0])[:10])
    for band in shown["bands"]:
        assert np.isin(band["sample"], drawn).all(), band
    words = [PROGRAM, *shlex.split(shown["command"])[1:]]
    done = subprocess.run(words, capture_output=True, text=True, cwd=job.out)
    assert done.returncode == 0, shown["command"] + done.stderr
