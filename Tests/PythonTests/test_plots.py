"""Plots in people's files and frames, and arrays of xarray as scenes."""

import subprocess
import unittest
import warnings
from pathlib import Path

import arbutus_eo as ab
import geopandas
import numpy as np
import pandas
import rasterio
import shapely
import xarray
from cluster import Cluster
from harness import PROGRAM, WORK
from numpy.testing import assert_allclose, assert_array_equal
from rasterio.transform import from_origin

STEPS = np.arange(10_000).reshape(100, 100)
SQUARE = shapely.box(15.01, 47.01, 15.05, 47.05)


def raster(name, values=STEPS, crs=4326, corner=(15, 47.1), pixel=0.001):
    place = f"EPSG:{crs}", from_origin(*corner, pixel, pixel)
    with rasterio.open(name, "w", "GTiff", *values.shape[::-1], 1, *place, "float32") as file:
        file.write(values, 1)
    return name


def setUpModule():
    raster("v_20200101.tif")


def text(content):
    Path("plots.txt").write_text(content)
    return "plots.txt"


def frame(*shapes, crs=4326, **columns):
    return geopandas.GeoDataFrame(columns, geometry=list(shapes), crs=crs)


def run(scenes="v_20200101.tif", **options):
    return ab.run(scenes, **{"index": "v", "progress": False, "png": False} | options)


class Plots(unittest.TestCase):
    def table(self, fields, *scenes, **options):
        with warnings.catch_warnings(record=True) as heard:
            warnings.simplefilter("always")
            table = run(*scenes, fields=fields, **options).table()
        self.said = "\n".join([str(one.message) for one in heard] + table.attrs["notes"])
        return table

    def test_around_the_globe(self):
        boxes = [(178, 180), (-180, -178), (179, 181), (-1, 1), (179.9999, -179.9999), (-180, 180)]
        plots = frame(*[shapely.box(west, 5, east, 5.5) for west, east in boxes])
        for left in -180, 0:
            scene = raster(
                f"v{left}_globe.tif",
                np.tile(np.arange(left, left + 360) % 360, (180, 1)),
                4326,
                (left, 90),
                1,
            )
            for table in self.table(plots, scene, index="globe"), run(scene, index="globe").table(plots):
                assert_allclose(table["mean"], [178.5, 180.5, *[179.5] * 4], rtol=1e-5)
                assert_allclose(table["valid"], 1, rtol=1e-5)

    def test_each_date_has_its_own_pixels(self):
        noise = np.random.default_rng(1).random((2, 60, 60))
        scenes = [
            raster("v_20200801.tif", noise[0], 32633, (499_995, 5_200_005), 30),
            raster("v_20200805.tif", noise[1], 32633, (500_000, 5_200_000), 10),
        ]
        plots = frame(
            shapely.box(500_100, 5_199_700, 500_190, 5_199_833), shapely.Point(500_900, 5_199_000), crs=32633
        )
        alone = pandas.concat(self.table(plots, scene, each="date") for scene in scenes)
        assert_allclose(
            self.table(plots, scenes, each="date")[["mean", "max", "no_scene"]],
            alone[["mean", "max", "no_scene"]],
            atol=1e-6,
        )
        self.assertNotRegex(self.said, "resampled|first")
        self.table(plots, scenes, each="month")
        self.assertRegex(self.said, "resampled.*\n.*first clear scene")

    def test_places_in_texts(self):
        corners = SQUARE.exterior.coords
        ring = (
            "<LinearRing><coordinates>"
            + ",".join(f"{x},{y},0" for x, y in corners)
            + "</coordinates></LinearRing>"
        )
        track = "".join(f'<trkpt lat="{y}" lon="{x}"/>' for x, y in [*corners[:-1], (15.049, 47.01)])
        for content, means, said in [
            (f'lat,lon,geometry\n47.03,15.03,"{SQUARE}"', [6979.5], "from 'geometry'"),
            (f"a;border\nb;{SQUARE}", [6979.5], "from 'border'"),
            (
                f"<kml><Placemark><Polygon><outerBoundaryIs>{ring}</outerBoundaryIs></Polygon></Placemark></kml>",
                [6979.5],
                "numbered",
            ),
            (f"<gpx><trk><trkseg>{track}</trkseg></trk></gpx>", [6979.5], "closed lines"),
            ('a\tlat\tlon\n"b\t47.1\t15.001\nc\t47.1\t15.002\nd"\t47.1\t15.003', [1, 2, 3], "mark in line 2"),
            ('a\tlat\tlon\n"b\nc"\t47.1\t15.001\nd\t-9999\t-9999', [1, np.nan], "line 4: -9999"),
        ]:
            assert_allclose(self.table(text(content))["mean"], means)
            self.assertIn(said, self.said)

    def test_choices_reach_nodes(self):
        points = frame(shapely.Point(15.0105, 47.0905)).to_crs(32633)
        points.to_file("farm.gpkg", layer="samples")
        frame(SQUARE).to_file("farm.gpkg", layer="outline")
        assert_allclose(self.table("farm.gpkg", radius=5)["mean"], [910])
        self.assertIn("'samples' is read, not outline", self.said)
        self.assertRaisesRegex(ab.ArbutusError, "samples, outline", run, fields="farm.gpkg", field_layer="x")
        metres = text(f"n;a b;c\n+7;{points.geometry.x[0]:.1f};{points.geometry.y[0]:.1f}".replace(".", ","))
        self.assertRaisesRegex(ab.ArbutusError, "line 2.*field.crs", run, fields=metres, field_place="a b,c")
        made = run(out="made")
        with Cluster(WORK / "nodes", 1, WORK) as cluster:
            node = ab.Client(cluster.address(0))
            for fields, options in (
                ("farm.gpkg", {"field_layer": "samples"}),
                (metres, {"field_place": "a b,c", "field_crs": "EPSG:32633"}),
            ):
                words = [f"--{key.replace('_', '-')}={value}" for key, value in options.items()]
                sent = subprocess.check_output(
                    [
                        PROGRAM,
                        "submit",
                        "v_20200101.tif",
                        "--index=v",
                        "--fields",
                        fields,
                        *words,
                        "--node",
                        cluster.address(0),
                    ],
                    text=True,
                )
                jobs = (
                    node.submit("v_20200101.tif", index="v", fields=fields, **options),
                    node.job(sent.split()[0]),
                )
                for table in made.table(fields, **options), *[job.wait(False).table() for job in jobs]:
                    assert_allclose(table["mean"], [910])

    def test_kept_columns(self):
        columns = {
            "code": ["1.10", "1.1"],
            "phone": ["+007", "=1"],
            "wet": [True, False],
            "n": [2**60 + 1, -3],
        }
        columns |= {
            "size": [0.1 + 0.2, 2.0],
            "sown": pandas.to_datetime(["1965-03-02", "2024-07-03"]).tolist(),
        }
        frame(SQUARE, SQUARE, **columns).set_index(["wet", "code"]).to_parquet("plots.parquet")
        table = self.table("plots.parquet", keep=list(columns))
        self.assertEqual(table[list(columns)].to_dict("list"), columns)
        self.assertIn(",'+007,", Path("mosaic/v.csv").read_text())
        table = self.table(text('lat,lon,trees\n47.05,15.05,"1,000"\n47.05,15.05,850'), keep="trees")
        self.assertEqual(table["trees"].tolist(), ["1,000", "850"])

    def test_inset(self):
        ring = shapely.Point(503_000, 5_211_000).buffer(900) - shapely.box(
            503_000, 5_211_000, 503_300, 5_211_200
        )
        plots = frame(
            ring, shapely.box(502_000, 5_210_000, 502_090, 5_210_900), crs=32633, name=["a", "thin"]
        )
        wanted = self.table(plots.buffer(-50))[["mean", "std", "valid", "no_scene"]]
        for crs in 32633, 4326, 3857:
            assert_allclose(
                self.table(plots.to_crs(crs), inset=50)[list(wanted)], wanted, rtol=1e-4, atol=1e-5
            )
            self.assertRegex(self.said, "shrinks 1 of 2 fields to nothing.*thin")
        self.assertEqual(self.table(plots, inset=5000)["valid"].tolist(), [0, 0])

    def test_arrays(self):
        time = pandas.date_range("1969-12-31", periods=3)
        axes = {
            "time": time,
            "lon": np.arange(200, 310, 0.1, "float64"),
            "lat": np.arange(-3, 0, 0.1).astype("float32"),
        }
        values = np.random.default_rng(2).random([len(axis) for axis in axes.values()], "float32")
        array = xarray.DataArray(values, axes, name="v")
        made = run(array, each="day", like=array, layer={"c": array[0] > 0.5}, where="c == 1").to_xarray()
        assert_array_equal((array - made.v), (0 * array).where(array[0] > 0.5))
        self.assertEqual(made.v.sel(latitude=-2, longitude=250, method="nearest").shape, (3,))
        before = run().to_xarray().rename(latitude="y", longitude="x")
        after = run(before + 1, like=before).to_xarray()
        assert_array_equal((after - before).v, np.ones((1, 100, 100)))
        self.assertEqual(after.v.sel(latitude=slice(47.1, 47.09)).shape, (1, 10, 100))
        self.assertRaisesRegex(ab.ArbutusError, "has no CRS", run, array.rename(lon="x", lat="y"))
