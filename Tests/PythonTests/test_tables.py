"""Tables of fields from any file and on any grids, with the program and with real nodes on loopback."""

import csv
import json
import subprocess
import tempfile
import unittest
import warnings
import zipfile
from pathlib import Path

import arbutus_eo as ab
import geopandas
import numpy as np
import rasterio
from cluster import Cluster
from harness import PROGRAM, WORK
from rasterio.transform import from_origin
from shapely.geometry import MultiPoint, Point, box

# System, upper left corner, pixel and day. `east` and `west` overlap at 12° E; `coarse` lies in `home`.
PLACES = {
    "home": (32633, 500000, 5200000, 10, "2024-07-01"),
    "again": (32633, 500000, 5200000, 10, "2024-07-11"),
    "coarse": (32633, 500405, 5200005, 30, "2024-07-11"),
    "east": (32633, 271400, 5200000, 10, "2024-07-01"),
    "west": (32632, 727900, 5200000, 10, "2024-07-03"),
    "south": (32759, 500000, 5200000, 10, "2024-07-21"),
}
SCENES, NDVI = {}, {}


def scene(name, crs, left, top, pixel, day, side=64, **options):
    """Noise, so that any resampling shows."""
    bands = np.random.default_rng(len(SCENES)).integers(500, 4000, (2, side, side)).astype("uint16")
    path = WORK / "scenes" / f"{name}_{day}.tif"
    path.parent.mkdir(exist_ok=True)
    place = crs, from_origin(left, top, pixel, pixel)
    with rasterio.open(path, "w", "GTiff", side, side, 2, *place, "uint16", **options) as file:
        file.write(bands)
        file.descriptions, file.scales = ("red", "nir"), (1e-4, 1e-4)
    red, nir = bands.astype(float)
    SCENES[name], NDVI[name] = str(path), (nir - red) / (nir + red)


def setUpModule():
    for name, place in PLACES.items():
        scene(name, *place)


def at(name, column, row, wide=0, high=0):
    """A point or a rectangle in pixels of a scene, in degrees."""
    crs, left, top, pixel, _ = PLACES[name]
    x, y = left + column * pixel, top - row * pixel
    shape = box(x, y - high * pixel, x + wide * pixel, y) if wide else Point(x, y)
    return geopandas.GeoSeries([shape], crs=crs).to_crs(4326)[0]


def frame(shapes, **columns):
    return geopandas.GeoDataFrame({"name": list(shapes), **columns}, geometry=list(shapes.values()), crs=4326)


def run(names, fields, *words, command="run", fails=False):
    """The output folder, and all that the program says."""
    out = Path(tempfile.mkdtemp(dir=WORK))
    if hasattr(fields, "to_json"):
        path, fields = out.with_suffix(".geojson"), fields.to_json(drop_id=True)
        path.write_text(fields)
        fields = path
    given = [SCENES.get(name, name) for name in names]
    option = "--clip" if "clip" in words else "--fields"
    words = [word for word in words if word != "clip"]
    done = subprocess.run(
        [PROGRAM, command, *given, option, fields, *words, "--out", out], capture_output=True, text=True
    )
    assert (done.returncode != 0) == fails, done.stderr
    return out, done.stdout + done.stderr


def rows(out, name="ndvi"):
    with open(out / f"{name}.csv", encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def everywhere():
    shapes = {name: at(name, 2, 3, 4, 5) for name in ("home", "south", "west")}
    return shapes | {"mixed": at("home", 45, 10, 9, 9), "seam": at("east", 10, 20, 9, 9), "sea": Point(0, 0)}


class Grids(unittest.TestCase):
    def test_a_row_is_that_of_its_field_and_its_scenes_alone(self):
        shapes, own = everywhere(), {"mixed": ["home", "again", "coarse"], "seam": ["east", "west"]}
        own |= {"home": ["home", "again"], "south": ["south"], "west": ["west"]}
        table = {row["field"]: row for row in rows(run(PLACES, frame(shapes), "--select", "mean")[0])}
        for name, scenes in own.items():
            # These ask for the one grid of a mosaic.
            grid = {"seam": ["--crs", "EPSG:32632"], "mixed": ["--like", SCENES["home"]]}.get(name, [])
            (alone,) = rows(run(scenes, frame({name: shapes[name]}), "--select", "mean", *grid)[0])
            for column, text in alone.items():
                # Warped pixels differ in their last bit with the corner of the grid.
                if name == "seam" and column not in ("field", "from", "to"):
                    self.assertAlmostEqual(float(table[name][column]), float(text), places=5)
                else:
                    self.assertEqual(table[name][column], text)
        self.assertAlmostEqual(float(table["south"]["mean"]), NDVI["south"][3:8, 2:6].mean(), places=5)
        self.assertEqual(
            [table["seam"]["scenes"], table["sea"]["scenes"], table["sea"]["no_scene"]], [*"201"]
        )

    def test_zones_go_with_periods_formulas_clips_and_explain(self):
        fields = frame(everywhere())
        table = rows(run(PLACES, fields, "--each", "date")[0])
        found = [(row["field"], row["from"][5:]) for row in table if row["mean"] and row["field"] != "mixed"]
        first = [("home", "07-01"), ("seam", "07-01"), ("west", "07-03"), ("seam", "07-03")]
        self.assertEqual((len(table), found), (24, [*first, ("home", "07-11"), ("south", "07-21")]))
        spread = rows(run(PLACES, fields, "--expression", "d=max(ndvi)-min(ndvi)")[0], "d")[0]["mean"]
        self.assertAlmostEqual(float(spread), abs(NDVI["home"] - NDVI["again"])[3:8, 2:6].mean(), places=5)
        half = WORK / "half.geojson"
        frame({"half": at("home", 0, 0, 4, 60)}).to_file(half)
        table = rows(run(PLACES, fields, "--clip", half)[0])
        self.assertEqual([round(float(row["valid"]), 3) for row in table], [0.5, 0, 0, 0, 0, 0])
        fields.to_file(half)
        words = [PROGRAM, "explain", *SCENES.values(), "--fields", half, "--field", "south", "--json"]
        told = json.loads(subprocess.run(words, capture_output=True, check=True).stdout)
        self.assertEqual(told["crs"], "EPSG:32759")
        total = sum(pixel["share"] * pixel["verdicts"][0]["value"] for pixel in told["pixels"])
        self.assertAlmostEqual(total / 20, NDVI["south"][3:8, 2:6].mean(), places=5)

    def test_only_the_blocks_under_plots_are_read(self):
        scene(
            "wide", 32633, 500000, 5200000, 10, "2024-07-01", 1024, tiled=True, blockxsize=128, blockysize=128
        )
        wide = SCENES.pop("wide")
        plots = frame({f"p{k}": at("home", 64.5 + 384 * k, 64.5 + 384 * k) for k in range(3)})
        for scenes in ([wide], [wide, "south"]):
            summary, _ = json.JSONDecoder().raw_decode(run(scenes, plots, "--json")[1])
            self.assertLessEqual(summary["bytesRead"], 3 * 2 * 128 * 128 * 2 * 2)


class Points(unittest.TestCase):
    def test_a_point_is_its_pixel_or_a_circle(self):
        pair = MultiPoint([at("home", 5.2, 5.2), at("home", 5.7, 5.7), at("home", 9.5, 5.5)])
        plots, ndvi = (
            frame({"a": at("home", 20.9, 30.1), "edge": at("home", 7, 9), "pair": pair}),
            NDVI["home"],
        )
        means = [float(row["mean"]) for row in rows(run(["home"], plots)[0])]
        np.testing.assert_allclose(means, [ndvi[30, 20], ndvi[9, 7], ndvi[5, [5, 9]].mean()], atol=1e-6)
        circles = plots.to_crs(32633)
        circles.geometry = circles.buffer(30 * 0.9996, quad_segs=64)
        drawn = [float(row["mean"]) for row in rows(run(["home"], circles.to_crs(4326))[0])]
        means = [float(row["mean"]) for row in rows(run(["home"], plots, "--radius", "30")[0])]
        np.testing.assert_allclose(means, drawn, atol=1e-4)
        self.assertIn(
            "circles around points", run(["home"], circles.to_crs(4326), "--radius=9", fails=True)[1]
        )

    def test_pixels_are_those_of_the_rasters_under_their_names(self):
        shapes = {"a": at("home", 2, 3, 4, 5), "b": at("home", 30.5, 40.5), "c": Point(0, 0)}
        fields = frame(shapes, kind=["oak, red", "007", "x"], x=[1.5, -2, 3])
        scenes, options = [SCENES["home"], SCENES["again"]], {"each": "date", "index": ["ndvi", "red"]}
        mosaic = ab.run(scenes, out=WORK / "rasters", **options)
        with self.assertWarnsRegex(UserWarning, "1 of 3 fields lies outside all scenes, .* no rows for: c"):
            made = ab.run(scenes, fields=fields, pixels=True, keep=["kind", "x"], out=WORK / "px", **options)
        table, names = made.table(), [name for name in mosaic.files if not name.endswith("-png")]
        self.assertEqual(" ".join(table.columns[:9]), "field kind x_1 x y crs longitude latitude share")
        self.assertEqual(sorted(table.columns[9:]), sorted(names))
        self.assertEqual(list(table.kind), ["oak, red"] * 20 + ["007"])
        self.assertEqual(table.x_1.iloc[-1], -2)
        for name in names:
            with rasterio.open(mosaic.files[name]) as file:
                np.testing.assert_array_equal(
                    table[name], [value for (value,) in file.sample(zip(table.x, table.y))]
                )
        self.assertLess(shapes["b"].distance(Point(table.longitude.iloc[-1], table.latitude.iloc[-1])), 1e-6)
        again = mosaic.table(fields[:2], pixels=True, keep=["kind", "x"])
        self.assertTrue(again[list(table)].equals(table))


class Files(unittest.TestCase):
    def written(self):
        """Two fields with letters beyond ASCII, in each format."""
        folder = Path(tempfile.mkdtemp(dir=WORK))
        fields = frame({"Mühle": at("home", 2, 3, 4, 5), "Pré": at("home", 12, 3, 4, 5)})
        fields.to_crs(32633).to_file(folder / "utm.geojson")
        fields.to_crs(3035).to_file(folder / "a.gpkg")
        fields.to_file(folder / "lines.geojsonl", driver="GeoJSONSeq", COORDINATE_PRECISION=12)
        fields.to_crs(32633).to_file(folder / "a.shp", encoding="latin1")
        (folder / "a.cpg").unlink()
        fields.to_csv(folder / "wkt.csv", index=False, sep=";", encoding="cp1252")
        marks = "".join(
            f"<Folder><Placemark><name>{name}</name><Polygon><outerBoundaryIs><LinearRing><coordinates>"
            + " ".join(f"{x},{y},0" for x, y in shape.exterior.coords)
            + "</coordinates></LinearRing></outerBoundaryIs></Polygon></Placemark></Folder>"
            for name, shape in zip(fields.name, fields.geometry)
        )
        with zipfile.ZipFile(folder / "a.kmz", "w", zipfile.ZIP_DEFLATED) as archive:
            archive.writestr("doc.kml", f"<kml>{marks}</kml>")
        with zipfile.ZipFile(folder / "mac.zip", "w", zipfile.ZIP_DEFLATED) as archive:
            for ending in ("shp", "shx", "dbf", "prj"):
                archive.writestr(f"__MACOSX/My farm/._a.{ending}", b"\0\5\x16\7")
                archive.write(folder / f"a.{ending}", f"My farm/a.{ending}")
        return [
            folder / name
            for name in ["utm.geojson", "a.gpkg", "lines.geojsonl", "a.shp", "wkt.csv", "a.kmz", "mac.zip"]
        ]

    def test_each_format_gives_fields_a_clip_and_entries(self):
        means = [NDVI["home"][3:8, 2:6].mean(), NDVI["home"][3:8, 12:16].mean()]
        with Cluster(Path(tempfile.mkdtemp(dir=WORK)), nodes=1, scenes=WORK / "scenes") as cluster:
            lab = ab.Client(cluster.address(0))
            for path in self.written():
                with self.subTest(path.name), warnings.catch_warnings(action="ignore"):
                    table = rows(out := run(["home"], path)[0])
                    self.assertEqual([row["field"] for row in table], ["Mühle", "Pré"])
                    np.testing.assert_allclose([float(row["mean"]) for row in table], means, atol=1e-4)
                    with rasterio.open(run(["home"], path, "clip")[0] / "ndvi.tif") as file:
                        self.assertEqual(np.isfinite(file.read()).sum(), 40)
                    job = lab.submit(SCENES["home"], fields=path)
                    job.wait(progress=False)
                    self.assertEqual(
                        lab.read(f"/artifacts/{job.id}/ndvi.csv"), (out / "ndvi.csv").read_bytes()
                    )
                    put = [PROGRAM, "share", "put", path, "--again", "--node", cluster.address(0)]
                    subprocess.run(put, capture_output=True, check=True)
            entries = lab.ask("/entries")["features"]
        self.assertEqual(
            sorted(entry["properties"]["name"] for entry in entries), ["Mühle"] * 7 + ["Pré"] * 7
        )
        self.assertLess(max(abs(entry["geometry"]["coordinates"][0][0][0] - 15) for entry in entries), 0.01)

    def test_the_naming_column_is_chosen_and_told(self):
        def named(name, text, *words):
            if text is not None:
                (WORK / name).write_text(text)
            out, said = run(["home"], WORK / name, *words)
            return [row["field"] for row in rows(out)], said

        def features(*members):
            place = {"type": "Feature", "geometry": at("home", 3, 3).__geo_interface__}
            return json.dumps({"type": "FeatureCollection", "features": [place | own for own in members]})

        areas = [{"properties": {"area": 1.5 + k, "parcel": 4711.0 + k}} for k in range(2)]
        names, said = named("a.json", features(*areas))
        self.assertEqual(names, ["4711", "4712"])
        self.assertIn('named by the column "parcel"', said)
        self.assertEqual(named("a.json", None, "--field-id", "AREA")[0], ["1.5", "2.5"])
        names, said = named("b.json", features(*({"id": k, "properties": {"name": "x"}} for k in (7, 3))))
        self.assertEqual(names, ["7", "3"])
        self.assertIn("the column 'name' has empty or duplicate values", said)
        lenient = features(*({"id": k, "properties": {"yield": float("nan")}} for k in (7, 3)))
        self.assertEqual(named("nan.json", lenient)[0], ["7", "3"])
        keyed = frame({"a": at("home", 3, 3), "b": at("home", 4, 4)}, fid=[17, 23])
        keyed.to_file(WORK / "keyed.gpkg")
        self.assertEqual(named("keyed.gpkg", None)[0], ["a", "b"])
        self.assertEqual(named("keyed.gpkg", None, "--field-id", "fid")[0], ["17", "23"])
        names, said = named("a.csv", "ha;plot;lat;lon\n1,5;007;46,95;15,001\n2,5;008;x;15\n")
        self.assertEqual(names, ["007", "008"])
        self.assertIn("line 3: lat “x” is not a coordinate", said)
        gpx = "<gpx><wpt lat='46.95' lon='15.001'><time>2024-07-01</time><name>Oak</name></wpt></gpx>"
        self.assertEqual(named("a.gpx", gpx)[0], ["Oak"])
        floats = frame({"a": at("home", 3, 3), "b": at("home", 4, 4)}, area=[1.5, 2.0], id=[1.0, 2.0])
        table = ab.run(SCENES["home"], fields=floats.drop(columns="name"), out=WORK / "floats").table()
        self.assertEqual(list(table.field), list(floats.id.astype(str)))


class OnNodes(unittest.TestCase):
    def test_a_cluster_writes_the_same_bytes_and_excel_gets_a_mark(self):
        path = WORK / "world.gpkg"
        frame(everywhere() | {"plot": at("south", 30.5, 30.5)}, crop=list("äbcdefg")).to_file(path)
        with Cluster(Path(tempfile.mkdtemp(dir=WORK)), nodes=2, scenes=WORK / "scenes") as cluster:
            lab = ab.Client(cluster.address(0))
            for name, more in (("ndvi", []), ("pixels", ["--pixels"])):
                words = ["--each", "date", "--radius", "25", "--keep", "crop", *more]
                here = (run(PLACES, path, *words)[0] / f"{name}.csv").read_bytes()
                submit = [PROGRAM, "submit", *SCENES.values(), "--fields", path, *words]
                said = subprocess.run([*submit, "--node", cluster.address(1)], capture_output=True, text=True)
                self.assertIn('named by the column "name"', said.stderr)
                job = lab.job(said.stdout.strip())
                with warnings.catch_warnings(action="ignore"):
                    job.wait()
                self.assertEqual(lab.read(f"/artifacts/{job.id}/{name}.csv"), here)
                self.assertEqual(
                    lab.read(f"/artifacts/{job.id}/{name}.csv?for=excel"), b"\xef\xbb\xbf" + here
                )
            shown = lab.ask(f"/jobs/{job.id}/fields")["features"][1]["geometry"]["coordinates"][0][0][0]
            self.assertLess(Point(shown).distance(everywhere()["south"]), 1e-6)

    def test_fields_far_apart_search_around_each(self):
        fields = frame({name: at(name, 2, 3, 4, 5) for name in ("home", "south")} | {"sea": Point(0, 0)})
        with Cluster(Path(tempfile.mkdtemp(dir=WORK)), nodes=1, scenes=WORK / "scenes") as cluster:
            job = ab.Client(cluster.address(0)).submit(
                stac="nodes", datetime="2024", fields=fields, each="date"
            )
            with self.assertWarnsRegex(UserWarning, "no scenes for 1 of 3 groups of fields"):
                table = job.wait().table()
        # The scenes at 12° E lie between the fields, and one of them has a day of its own.
        self.assertEqual(sorted(set(table["from"].dt.day)), [1, 11, 21])
