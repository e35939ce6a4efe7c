"""The module `arbutus_eo` with the program and with real nodes on loopback."""

import functools
import io
import json
import os
import shutil
import subprocess
import sys
import unittest
import warnings
import zipfile
from unittest import mock

import arbutus_eo as ab
import geopandas
import numpy as np
import odc.stac
import pandas
import pystac
import pystac_client
import rasterio
from cluster import Cluster, until
from harness import IS_WHEEL, PROGRAM, ROOT, WORK
from shapely.geometry import Polygon, box

SCENES = f"{WORK}/scenes/*33TWM*"  # 10, 20 and 30 July 2024


def setUpModule():
    subprocess.run(
        [PROGRAM, "sample", "--granules", "5", "--size", "512", "--out", WORK / "scenes"], check=True
    )


def parcels():
    """Fields of 10 × 10 and of 20 × 10 pixels in another system than the scenes, with awkward names.

    They end two millimetres before the next pixel: versions of PROJ differ by half a one.
    """
    shapes = [box(501000, 5196000, 501100, 5196100), box(502000, 5195000, 502200, 5195100)]
    frame = geopandas.GeoDataFrame(
        {"crop": ["maize", "maize"], "name": ["=007", "NA"], "sown": pandas.to_datetime(["2024-03-01"] * 2)},
        geometry=[shape.buffer(-0.002, join_style="mitre") for shape in shapes],
        crs=32633,
    )
    return frame.to_crs(3035)


@functools.cache
def two_indices_by_date():
    return ab.run(SCENES, each="date", index=["ndvi", "ndwi"], out=WORK / "dates")


@functools.cache
def table_of_parcels():
    return ab.run(SCENES, fields=parcels(), each="date", out=WORK / "parcels").table()


def assert_same_table(found, wanted):
    """The tables of the same fields, whose borders went through different coordinate systems.

    Quantiles are exact to a thousandth, and the least change of a weight can move them by as much.
    """
    pandas.testing.assert_frame_equal(found, wanted, atol=1e-3)
    exact = wanted.columns.drop(["p10", "p25", "p50", "p75", "p90"])
    pandas.testing.assert_frame_equal(found[exact], wanted[exact], atol=1e-4)


def pixels(path):
    with rasterio.open(path) as file:
        return file.read(1)


class ThisMachine(unittest.TestCase):
    def test_a_mosaic_opens_lazily_with_time_place_and_gaps(self):
        mosaic = two_indices_by_date()
        data = mosaic.to_xarray()
        self.assertEqual(sorted(data.data_vars), ["ndvi", "ndwi"])
        self.assertEqual([str(t)[:10] for t in data.time.values], ["2024-07-10", "2024-07-20", "2024-07-30"])
        self.assertEqual(data.odc.crs.epsg, 32633)
        self.assertIsNotNone(data.ndvi.chunks, "nothing is read yet")
        own = pixels(mosaic.files["ndwi_2024-07-20"])
        self.assertTrue(np.isnan(own).any())
        np.testing.assert_array_equal(data.ndwi[1].values, own)
        with rasterio.open(mosaic.files["ndvi_2024-07-10"]) as file:
            self.assertEqual((data.x[0], data.y[0]), file.xy(0, 0))

    def test_like_takes_what_has_a_grid(self):
        area = (15.02, 46.92, 15.04, 46.93)
        first = ab.run(SCENES, crs=3035, resolution=70, bbox=area, out=WORK / "first grid")
        data = first.to_xarray()
        with rasterio.open(first.files["ndvi"]) as file:
            for like in (first, data.ndvi, data.odc.geobox, file):
                again = ab.run(SCENES, like=like, out=WORK / "same grid")
                self.assertEqual(again.to_xarray().odc.geobox, data.odc.geobox)
                np.testing.assert_array_equal(pixels(again.files["ndvi"]), pixels(first.files["ndvi"]))
        with self.assertRaisesRegex(ab.ArbutusError, "like has no grid"):
            ab.run(SCENES, like=np.zeros((2, 2)))

    def test_a_plan_and_the_values_at_points_are_frames(self):
        plan = ab.plan(SCENES, each="date")
        self.assertEqual(sorted(plan.date.dt.day), [10, 20, 30])
        self.assertEqual((set(plan.tile), len(plan.attrs["periods"])), ({"33TWM"}, 3))
        with self.assertRaisesRegex(ab.ArbutusError, "unknown index"):
            ab.plan(SCENES, index="nvdi")
        mosaic = two_indices_by_date()
        frame = mosaic.series([15.033, 0], [46.927, 0])
        self.assertEqual(len(frame), 2 * 3 * 2)
        self.assertTrue(frame[frame.point == 1].value.isna().all())
        place = geopandas.points_from_xy([15.033], [46.927], crs=4326).to_crs(32633)
        wanted = mosaic.to_xarray().ndwi.sel(x=place.x[0], y=place.y[0], method="nearest")
        np.testing.assert_array_equal(frame.query("point == 0 and index == 'ndwi'").value, wanted)

    def test_a_result_keeps_its_pixels_when_its_folder_gets_others(self):
        first = ab.run(SCENES, select="min", out=WORK / "twice")
        low, before = first.to_xarray(), pixels(first.files["ndvi"])
        second = ab.run(SCENES, select="max", out=WORK / "twice")
        self.assertEqual(second.files["ndvi"], f"{WORK}/twice/ndvi.tif")
        for values in (low.ndvi[0], first.to_xarray().ndvi[0], pixels(first.files["ndvi"])):
            np.testing.assert_array_equal(values, before)
        span = (second.to_xarray().ndvi - low.ndvi)[0]
        np.testing.assert_array_equal(span, pixels(WORK / "twice/ndvi.tif") - before)
        self.assertGreater(np.nanmax(span), 0)

    def test_outputs_come_in_their_order_and_true_colour_as_reflectance(self):
        options = {"datetime": np.datetime64("2024-07"), "mask": {3, 8, 9}, "crs": 32633, "threads": 1}
        mosaic = ab.run(SCENES, index=["truecolor", "red"], each="date", out=WORK / "colour", **options)
        data = mosaic.to_xarray()
        self.assertEqual(list(data), ["truecolor_red", "green", "blue", "red"])
        self.assertEqual(list(data.period.values), ["2024-07-10", "2024-07-20", "2024-07-30"])
        self.assertTrue(data.green.isnull().any())
        both = (data.truecolor_red - data.red).compute()
        self.assertLess(float(abs(both).max()), 2e-4)
        self.assertEqual(set(mosaic.table(parcels())["index"]), {"red"})

    def test_scenes_may_be_items(self):
        items = [pystac.Item.from_file(path) for path in sorted(WORK.glob("scenes/*33TWM*/S2*.json"))]
        found = [
            ab.run(scenes, select="max", datetime=("2024-07-15", None), out=WORK / "items").to_xarray().ndvi
            for scenes in (items, pystac.ItemCollection(items), SCENES)
        ]
        np.testing.assert_array_equal(found[0], found[2])
        np.testing.assert_array_equal(found[1], found[2])

    def test_a_frame_keeps_its_edges_and_its_ids_whatever_its_columns(self):
        frame = parcels().to_crs(32633).assign(id=[101.0, 102.0], crops=[np.arange(2)] * 2, ratio=np.inf)
        table = ab.run(SCENES, fields=frame, field_id="id", out=WORK / "ids").table()
        self.assertEqual(list(table.field), list(frame["id"].astype(str)))
        self.assertEqual(ab.run(SCENES, clip=frame[:1], out=WORK / "own").to_xarray().ndvi.shape, (1, 10, 10))
        with self.assertRaisesRegex(ab.ArbutusError, "GeoSeries"):
            ab.run(SCENES, clip=frame.geometry[0], out=WORK / "own")

    def test_a_notebook_shows_pictures_and_a_table(self):
        mosaic = ab.run(SCENES, out=WORK / "shown", title="a <b> title")
        page = mosaic._repr_html_()
        self.assertEqual(page.count("<img"), 1)
        self.assertIn("a &lt;b&gt; title", page)
        mean = mosaic.item["assets"]["ndvi"]["bands"][0]["statistics"]["mean"]
        self.assertIn(f"<td>{mean:.3g}</td>", page)
        self.assertEqual(mosaic._repr_png_()[:4], b"\x89PNG")
        self.assertIn("512 × 512 pixels of 10 m, EPSG:32633", page)
        self.assertRegex(page, "Colour bar from -1 to 1.*#a50026 0.0%")

    def test_progress_moves_between_reports(self):
        from arbutus_eo._progress import Progress

        with mock.patch("sys.stderr", io.StringIO()) as screen, mock.patch.object(screen, "isatty"):
            bar = Progress(True)
            bar.show(None, "planning")
            until("three bars", lambda: len({line[:20] for line in screen.getvalue().split("\r")[1:]}) > 2)
            bar.show(50, "rendering")
            bar.finish()
        self.assertRegex(screen.getvalue(), r"\r█{10}░{10}  \d+:\d\d  rendering *\r +\r$")

    def test_pip_builds_the_program_where_it_can(self):
        """A script stands in for Swift: a real build takes minutes."""
        copy, tools = WORK / "checkout", WORK / "tools"
        for part in ("Python", "Node/Web/Resources", "Share/ShareWeb/Resources", "Support/Basics"):
            shutil.copytree(
                ROOT / "Sources" / part, copy / "Sources" / part, ignore=shutil.ignore_patterns(".*")
            )
        shutil.copytree(ROOT / "docs", copy / "docs")
        shutil.copy(ROOT / "LICENSE", copy)
        (copy / "scripts/lib").mkdir(parents=True)
        for script in "scripts/build", "scripts/lib/fast-allocator":
            shutil.copy(ROOT / script, copy / script)
        tools.mkdir()
        (tools / "swift").write_text(
            '#!/bin/sh\n[ "$1" = --version ] && exec echo "Swift version $VERSION"\n'
            "mkdir -p .build-package/release && cp /bin/true .build-package/release/arbutus\n"
        )
        (tools / "swift").chmod(0o755)

        def files(**variables):
            words = [sys.executable, "-c", f"import wheels; print(wheels.build_wheel({str(tools)!r}))"]
            own = (
                os.environ | {"PATH": f"{tools}:{os.environ['PATH']}", "ARBUTUS_MODULE_ONLY": ""} | variables
            )
            done = subprocess.run(
                words, cwd=copy / "Sources/Python", env=own, capture_output=True, check=True
            )
            with zipfile.ZipFile(tools / done.stdout.decode().strip()) as wheel:
                return set(wheel.namelist())

        carried = {"arbutus_eo/bin/arbutus", "arbutus_eo/share/arbutus/web/index.html"}
        carried.add("arbutus_eo/share/arbutus/web/manual/README.md")
        built = files(VERSION="6.3")
        self.assertLess(carried, built)
        self.assertIn("data/share/man/man1/arbutus.1", {name.split(".data/")[-1] for name in built})
        self.assertFalse(carried & (files(VERSION="5.10") | files(VERSION="6.3", ARBUTUS_MODULE_ONLY="1")))

    def test_an_area_may_be_an_object_in_another_system(self):
        corners = [(501000, 5196000), (503000, 5196000), (501000, 5198000)]
        frame = geopandas.GeoDataFrame(geometry=[Polygon(corners)], crs=32633)
        degrees = frame.to_crs(4326).geometry[0]
        found = [
            ab.run(SCENES, clip=clip, out=WORK / "clip").to_xarray().ndvi.values for clip in (frame, degrees)
        ]
        np.testing.assert_array_equal(*found)
        # The triangle fills half of its rectangle.
        self.assertAlmostEqual(np.isfinite(found[0]).mean(), 0.5, delta=0.1)

    def test_fields_give_a_row_for_each_date(self):
        made = ab.run(SCENES, fields=parcels(), each="date", index=["ndvi", "ndwi"], out=WORK / "fields")
        table = made.table()
        self.assertEqual(list(table["index"]), ["ndvi"] * 6 + ["ndwi"] * 6)
        self.assertEqual(list(table.field), ["=007", "NA"] * 6)
        self.assertEqual(list(table["from"].dt.day), [10, 10, 20, 20, 30, 30] * 2)
        self.assertEqual(set(table.dtypes.iloc[5:].astype(str)), {"float64"})
        data = two_indices_by_date().to_xarray()
        for row in table.itertuples():
            x, y, width = (501000, 5196000, 100) if row.field == "=007" else (502000, 5195000, 200)
            own = data[table["index"][row.Index]].sel(x=slice(x, x + width), y=slice(y + 100, y))
            own = own.isel(time=row.Index // 2 % 3).values
            self.assertEqual(own.size, width)
            self.assertAlmostEqual(row.valid, np.isfinite(own).mean(), places=4)
            if row.valid:
                self.assertAlmostEqual(row.mean, np.nanmean(own), places=4)
        self.assertIn("=007", made._repr_html_())
        with self.assertRaisesRegex(ab.ArbutusError, "made tables"):
            made.to_xarray()

    def test_a_finished_mosaic_measures_fields(self):
        mosaic = ab.run(SCENES, each="date", out=WORK / "finished")
        with self.assertRaisesRegex(ab.ArbutusError, "made no table"):
            mosaic.table()
        fields = parcels()
        expected = table_of_parcels()
        fields.to_file(WORK / "fields.gpkg")
        named = fields.set_index("name")
        text = "\n" + fields.drop(columns="sown").to_crs(4326).to_json(drop_id=True)
        for given in (fields, named, WORK / "fields.gpkg", text, json.loads(text)):
            with self.subTest(type(given)):
                # Why a pixel has no value is not in a mosaic. Quantiles are exact to a thousandth.
                known = list(expected.columns[:15])
                pandas.testing.assert_frame_equal(mosaic.table(given)[known], expected[known], atol=1e-3)
        self.assertEqual(list(mosaic.table(fields[["crop", "geometry"]]).field[:2]), ["0", "1"])
        self.assertEqual(list(mosaic.table(fields.to_crs(4326).geometry[0]).field), ["1"] * 3)
        with self.assertRaisesRegex(ab.ArbutusError, "'crop' has 'maize' in rows 1 and 2"):
            mosaic.table(fields, field_id="crop")
        with self.assertRaisesRegex(ab.ArbutusError, "no such file"):
            mosaic.table("nothing.gpkg")

    def test_mistakes_are_explained_by_the_program(self):
        for options, words in [
            ({"index": "nvdi"}, "unknown index"),
            ({"colour": "red"}, "has no keyword"),
            ({"bbox": (1, 2, 3)}, "bbox has 3 numbers"),
            ({"datetime": "1999"}, "no scene matches .*datetime"),
        ]:
            with self.subTest(options), self.assertRaisesRegex(ab.ArbutusError, words):
                ab.run(SCENES, out=WORK / "none", **options)
        with self.assertRaisesRegex(ab.ArbutusError, "no scene matches"):
            ab.run(f"{WORK}/nothing/*")
        with self.assertRaisesRegex(ab.ArbutusError, "no mosaic in"):
            ab.Mosaic(WORK)

    def test_the_module_needs_nothing_but_python(self):
        pip = [sys.executable, "-m", "pip", "install", "--no-index", "--disable-pip-version-check"]
        subprocess.run(
            [*pip, "--target", WORK / "site", ROOT / "Sources/Python"],
            check=True,
            env=os.environ | {"ARBUTUS_MODULE_ONLY": "1"},
        )
        words = f"import sys; sys.path.append({str(WORK / 'site')!r}); import arbutus_eo as a"
        found = subprocess.run(
            [sys.executable, "-I", "-S", "-c", words + "; print(a.__version__)"],
            capture_output=True,
            text=True,
            check=True,
        )
        version = subprocess.run([PROGRAM, "--version"], capture_output=True, text=True, check=True)
        self.assertEqual("arbutus " + found.stdout, version.stdout)

    def test_the_program_finds_its_files_wherever_it_lies(self):
        share, moved = WORK / "moved/share/arbutus", WORK / "moved/bin/arbutus"
        if IS_WHEEL:
            shutil.copytree(PROGRAM.removesuffix("/bin/arbutus"), WORK / "moved")
        else:
            for name in ("gdal", "proj"):
                shutil.copytree(f"/usr/share/{name}", share / name, ignore=shutil.ignore_patterns("*.tif"))
            moved.parent.mkdir()
            shutil.copy2(PROGRAM, moved)
        scene = next((WORK / "scenes").iterdir())
        command = [
            moved,
            "run",
            scene,
            "--crs",
            "EPSG:3035",
            "--resolution",
            "20",
            "--out",
            WORK / "moved/out",
        ]
        # Another installation's variables, as conda sets them.
        others = {**os.environ, "PROJ_DATA": "/nowhere", "PROJ_LIB": "/nowhere", "GDAL_DATA": "/nowhere"}
        ended = subprocess.run(command, capture_output=True, text=True, env=others)
        self.assertEqual(ended.returncode, 0, ended.stderr)


class OnACluster(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        held = {node: {"ARBUTUS_HOLD": str(WORK / "hold")} for node in range(3)}
        cls.cluster = cls.enterClassContext(Cluster(WORK, nodes=3, scenes=WORK / "scenes", variables=held))
        cls.lab = ab.Client(cls.cluster.address(0))
        until("all nodes know each other", lambda: len(ab.Client(cls.cluster.address(0)).nodes) == 3)
        cls.lab = ab.Client(cls.cluster.address(0))

    def test_a_series_opens_with_the_tools_people_have(self):
        job = self.lab.submit(SCENES, each="date")
        mosaic = job.wait()
        stac = pystac_client.Client.open(self.lab.nodes[0] + "/stac")
        with warnings.catch_warnings(action="error"):  # pystac-client warns where an API lacks an extension
            search = stac.search(collections=[job.id], query=["arbutus:period>2024-07-15"])
        data = odc.stac.load(search.items())
        self.assertEqual(data.sizes["time"], 2)
        np.testing.assert_array_equal(data.ndvi.values, mosaic.to_xarray().ndvi[1:].values)
        self.assertEqual(mosaic._repr_html_().count("<img"), 3)

    def test_nodes_take_items(self):
        items = [pystac.Item.from_file(path) for path in sorted(WORK.glob("scenes/*33TWM*/S2*.json"))]
        options = {"select": "max", "datetime": ("2024-07-15", None)}
        made = self.lab.submit(items, **options).wait()
        here = ab.run(SCENES, out=WORK / "items", **options)
        np.testing.assert_array_equal(made.to_xarray().ndvi, here.to_xarray().ndvi)
        self.assertRegex(json.loads(made._read("provenance.json"))["request"]["items"][0], "^STAC item of")

    def test_a_job_warns_as_a_run_does(self):
        with self.assertWarnsRegex(UserWarning, "season 2024-06 to 2024-08"):
            ab.run(SCENES, datetime="2024-07", each="season", out=WORK / "warned")
        with self.assertWarnsRegex(UserWarning, "season 2024-06 to 2024-08"):
            self.lab.submit(SCENES, datetime="2024-07", each="season").wait()

    def test_a_job_is_fetched_and_its_scenes_are_found(self):
        job = self.lab.submit(SCENES)
        there = job.wait().to_xarray()
        np.testing.assert_array_equal(job.fetch(WORK / "fetched").to_xarray().ndvi, there.ndvi)
        with mock.patch.dict(os.environ, ARBUTUS_NODES=self.lab.nodes[0]):
            found = ab.search(stac="nodes", bbox=(15.02, 46.92, 15.03, 46.93), datetime="2024-07")
        self.assertEqual(list(found.query("tile == '33TWM'").date.dt.day), [30, 20, 10])

    def test_a_pixel_over_time_has_reasons(self):
        job = self.lab.submit(SCENES, index=["ndvi", "ndwi"])
        data = job.wait().to_xarray()
        lon, lat = 15.033, 46.927
        frame = job.series(lon, lat)
        self.assertEqual(sorted(set(frame["index"])), ["ndvi", "ndwi"])
        self.assertEqual(len(frame), 6)
        self.assertTrue((frame.value.isna() == (frame.reason != "valid")).all())
        self.assertEqual(data.sizes["time"], 1)

    def test_nodes_measure_fields_that_lie_here(self):
        expected = table_of_parcels()
        parcels().drop(columns="sown").to_crs(4326).to_file(WORK / "own.geojson")
        for given in (parcels(), WORK / "own.geojson"):
            job = self.lab.submit(SCENES, fields=given, field_id="name", each="date")
            assert_same_table(job.wait().table(), expected)
        (WORK / "cut.geojson").write_text('{"type": "Feature')
        with self.assertRaisesRegex(ab.ArbutusError, "cut.geojson: line 1 is not valid JSON"):
            self.lab.submit(SCENES, fields=WORK / "cut.geojson").wait()
        year = self.lab.submit(SCENES, each="date").wait()
        with self.assertRaisesRegex(ab.ArbutusError, "made no table"):
            year.table()
        known = list(expected.columns[:15])
        assert_same_table(year.table(parcels())[known], expected[known])

    def test_the_nodes_explain_mistakes(self):
        with self.assertRaisesRegex(ab.ArbutusError, "unknown index"):
            self.lab.submit(SCENES, index="nvdi")
        with self.assertRaisesRegex(ab.ArbutusError, "there is no job"):
            self.lab.job("0" * 32).wait()
        with self.assertRaisesRegex(ab.ArbutusError, "does not answer"):
            ab.Client("127.0.0.1:9", patience=0)

    def test_z_a_job_outlives_the_node_that_took_it(self):
        (WORK / "hold").write_text("0")
        job = self.lab.submit(
            stac="nodes", bbox=(15.0, 46.9, 15.1, 46.95), each="date", index=["evi", "savi"]
        )
        until("another node knows the job", lambda: job.status["keepers"])
        dead = self.lab.nodes[0]
        self.cluster.kill(next(n for n in range(3) if self.cluster.address(n) == dead))
        (WORK / "hold").unlink()
        mosaic = job.wait()
        self.assertNotIn(dead, mosaic.files["evi_2024-07-20"])
        self.assertGreater(float(mosaic.to_xarray().savi.notnull().mean()), 0.3)
