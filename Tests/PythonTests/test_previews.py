"""Previews on a node: their equality with jobs, their labels, caches, errors and permissions."""

import base64
import csv
import io
import json
import random
import shutil
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import arbutus_eo as ab
import numpy as np
import pytest
import rasterio
import series
import shapely
from administration import ADMIN, succeed, token_options
from cluster import PATIENCE, Cluster, until
from cube_case import cube
from function_jobs import HAS_SANDBOX, METHODS, PYTHON, install_python
from harness import WORK
from previews import assert_part_of, pixels, post, shown
from rasterio.transform import from_origin
from rasterio.warp import transform, transform_bounds
from server_case import Ask, Server
from small_jobs import LEFT, TOP, granule, write

DAYS = ["2024-05-03", "2024-05-18", "2024-06-07", "2024-08-11", "2024-08-26"]
# The scenes are wider than a task, so that views cross the border between two tasks.
SHAPE = 48, 560
NDVI = {"scenes": [WORK / "scenes"], "indices": ["ndvi"], "select": "median"}
PART = (15.01, 46.950, 15.02, 46.952)
CLIP = shapely.Polygon([(15.003, 46.9531), (15.071, 46.9533), (15.066, 46.9496), (15.008, 46.9499)])
REQUESTS = {
    "first": {},
    "median": {"select": "median", "index": ["ndwi", "evi"], "output": "evi"},
    "best pixel": {"select": "max:ndvi", "index": "green"},
    "medoid": {"select": "medoid", "index": ["red", "nir"]},
    "geomedian": {"select": "geomedian", "index": ["ndvi", "green"]},
    "mask with a buffer": {"select": "mean", "mask_buffer": 40},
    "another CRS": {"crs": 3035, "resampling": "bilinear", "select": "mean"},
    "degrees": {"crs": 4326},
    "larger pixels": {"resolution": 30},
    "clip": {"clip": CLIP},
    "change": {"expression": "d = median(ndvi[2024-08]) - median(ndvi[2024-05])"},
    "one of two kinds of output": {"index": "ndwi", "expression": "d = max(ndvi[2024-05])", "output": "d"},
    "day of the peak": {"expression": "d = earliest(season_day where ndvi == max(ndvi))"},
    "filled steps": {"expression": "s = max(moving(ndvi, 2))", "step": "month", "fill": "linear:100"},
    "period": {"each": "month", "select": "mean", "period": "2024-05"},
    "filled period": {"each": "month", "fill": "linear:100", "period": "2024-07"},
    "period with a reference": {"each": "month", "expression": "a = mean(ndvi) - mean(ndvi[2024-05])"},
    "layer": {"layer": {"height": "height.tif"}, "expression": "h = max(ndvi) * height"},
    "integers": {"expression": "sr = nir / red", "type": "int16:0.0001"},
    "true colour": {"index": "truecolor"},
    "cube": {"scenes": "cube.nc", "expression": "s = sum(v)"},
}


@pytest.fixture(scope="module")
def lab(work_folder):
    """A client of a private node. Every second scene lies further east, so that the footprints differ."""
    draw = np.random.default_rng(110)
    for number, day in enumerate(DAYS):
        bands = {name: draw.integers(1100, 5000, SHAPE) for name in ("B02", "B03", "B04", "B08")}
        classes = np.where(draw.random(np.array(SHAPE) // 2) < 0.05, 9, 4)
        granule(day.replace("-", ""), classes, at=(LEFT + number % 2 * 600, TOP), **bands)
    write("height.tif", draw.random((20, 250), "float32"), pixel=25)
    cube(rows=20, columns=30).isel(lat=slice(None, None, -1)).to_netcdf("cube.nc")
    (WORK / "methods.py").write_text(METHODS)
    install_python()
    options = [*token_options(WORK / "token"), *(PYTHON if HAS_SANDBOX else ())]
    with Cluster(WORK / "nodes", 1, WORK, options=options) as nodes:
        yield ab.Client(nodes.address(0), token=ADMIN)


def user(lab, *words):
    return ab.Client(lab.nodes[0], token=succeed("token", "new", *words, node=lab.nodes[0]))


def raster_of(job, preview):
    name = f"{preview.name}_{preview.period.item()}" if "period" in preview.coords else preview.name
    job.wait(progress=False)
    return rasterio.MemoryFile(job.client.read(f"/artifacts/{job.id}/{name}.tif"))


def compare(lab, seed, scenes="scenes", output=None, period=None, windows=2, **request):
    """Compares the whole area and some random windows with the job."""
    draw, job = random.Random(seed), lab.submit(scenes, png=False, **request)
    whole = lab.preview(scenes, output=output, period=period, **request)
    with raster_of(job, whole) as file, file.open() as raster:
        assert (whole.approximate, whole.shape[-2:]) == ([], raster.shape)
        assert_part_of(whole, raster)
        for _ in range(windows):
            row, column = draw.choice(np.argwhere(raster.read_masks(1)).tolist())
            rows, columns = (
                (at - draw.uniform(0, size / 3), at + draw.uniform(1, size / 3))
                for at, size in zip((row, column), raster.shape)
            )
            corners = (*raster.transform * (columns[0], rows[1]), *raster.transform * (columns[1], rows[0]))
            view = transform_bounds(raster.crs, 4326, *corners)
            part = lab.preview(scenes, view=view, output=output, period=period, **request)
            assert part.approximate == [] and part.size < whole.size, view
            assert part.odc.geobox.extent.geom.contains(shapely.Point(raster.xy(row, column))), view
            assert_part_of(part, raster)
    return whole


@pytest.mark.parametrize("name", REQUESTS)
def test_a_window_at_full_resolution_equals_the_job(lab, name):
    compare(lab, name, **REQUESTS[name])


@pytest.mark.parametrize("grid", [{}, {"crs": 3035}], ids=["copied", "reprojected"])
def test_a_long_series_equals_the_job(lab, grid):
    """Over 16 dates are read in one sweep, and are reprojected in strips."""
    draw = np.random.default_rng(18)
    (WORK / "long").mkdir(exist_ok=True)
    for day in range(10, 28):
        write(f"long/nir_2024-07-{day}.tif", draw.random((8, 1100), "float32"))
    compare(lab, 6, "long", expression="m = median(nir)", **grid)


@pytest.mark.parametrize("dtype", ["uint16", "float32"])
def test_a_coarser_image_comes_from_overviews(lab, dtype):
    """The overviews are older than the pixels, which shows what was read."""
    path = WORK / f"pyramid-{dtype}.tif"
    write(path, np.full((256, 256), 3, dtype))
    with rasterio.open(path, "r+") as raster:
        raster.build_overviews([2, 4])
    with rasterio.open(path, "r+") as raster:
        raster.write(np.full((256, 256), 5, dtype), 1)
    request = {"bands": {"nir": 1}, "expression": "v = nir", "scale": 1, "offset": 0}
    assert [np.unique(lab.preview(path, size=size, **request)).item() for size in (256, 64)] == [5, 3]


def jpeg2000_scene(folder, **bands):
    """Writes a lossless scene without an offset, in tiles of 256 pixels."""
    (WORK / folder).mkdir()
    options = {"reversible": "YES", "quality": 100, "resolutions": 5, "blockxsize": 256, "blockysize": 256}
    for name, values in bands.items():
        path, grid = f"{folder}/T33TWM_20200715T100031_{name}_20m.jp2", from_origin(LEFT, TOP, 20, 20)
        with rasterio.open(
            path, "w", "JP2OpenJPEG", 512, 512, 1, "EPSG:32633", grid, values.dtype, **options
        ) as file:
            file.write(values, 1)


@pytest.mark.parametrize(
    ("gaps", "options"),
    [("shadows", {}), ("clouds", {}), ("shadows", {"mask_buffer": 60}), ("edge", {"mask": "none"})],
    ids=["few shadows", "many small clouds", "buffer", "edge of the swath"],
)
def test_each_zoom_has_the_nodata_of_the_job(lab, gaps, options):
    """The dark lakes make the wavelet undershoot to 0."""
    y, x = np.mgrid[:512, :512]
    is_lake = np.sin(x / 7 + 3 * np.sin(y / 23)) * np.sin(y / 5) > 0.5
    is_seen = (x > 40 + y / 2) | (gaps != "edge")
    is_masked = np.random.default_rng(138).random((512, 512)) < {"clouds": 0.2}.get(gaps, 0.003)
    folder = f"{gaps}-{len(options)}"
    jpeg2000_scene(
        folder,
        B04=(np.where(is_lake, 300, 500) * is_seen).astype("uint16"),
        B8A=(np.where(is_lake, 200, 4000) * is_seen).astype("uint16"),
        SCL=(np.where(is_masked, 3, 4) * is_seen).astype("uint8"),
    )
    images = [lab.preview(folder, offset=0, size=size, **options) for size in (512, 256, 128, 64)]
    assert [image.coarsening for image in images] == [1, 2, 4, 8]
    whole, *coarse = (image.isnull().mean().item() for image in images)
    assert coarse == pytest.approx([whole] * 3, abs=0.02 if whole > 0.02 else 0.003)


def test_a_job_on_wavelet_levels_mixes_no_nodata_into_its_values(lab):
    red = np.full((512, 512), 1000, "uint16")
    red[:, 250:256] = red[300:307] = red[100:120, 100:120] = 0
    jpeg2000_scene("stripes", B04=red)
    request = {"expression": "r = red", "offset": 0, "resolution": 80, "averaging": "wavelet"}
    lab.preview("stripes", expression="r = red", offset=0, size=128)
    values = compare(lab, 4, "stripes", windows=0, **request).values
    assert np.nanmax(abs(values - 0.1)) < 1e-6 and 0 < np.isnan(values).mean() < 0.05


ZONES = {
    "clip": CLIP,
    "small": shapely.box(15.011, 46.9505, 15.0133, 46.9512),
    "far": shapely.box(16, 40, 17, 41),
}
FIELDS = json.dumps(
    {
        "type": "FeatureCollection",
        "features": [
            {"type": "Feature", "properties": {"name": name}, "geometry": shape.__geo_interface__}
            for name, shape in ZONES.items()
        ],
    }
)
HIGH = {"indices": [], "expressions": [{"name": "high", "formula": "median(ndvi) > 0.1"}]}


def table_of(lab, inputs, name):
    body = json.dumps({"inputs": inputs}, default=str).encode()
    request = urllib.request.Request(f"{lab.nodes[0]}/processes/mosaic/execution", body, lab.headers)
    with urllib.request.urlopen(request, timeout=PATIENCE) as response:
        job = lab.job(json.load(response)["jobID"])
    job.wait(progress=False)
    return list(csv.DictReader(io.StringIO(lab.read(f"/artifacts/{job.id}/{name}.csv").decode())))


@pytest.mark.parametrize("options", [{}, {"crs": "EPSG:3035"}, {"each": "month"}], ids=str)
def test_the_means_of_zones_equal_the_table(lab, options):
    inputs = NDVI | {"fields": FIELDS, "columns": ["area"]} | options
    answer = shown(lab, inputs, numbers=True)
    numbers, rows = answer["numbers"], table_of(lab, inputs, "ndvi")[-3:-1]
    assert (answer["approximate"], numbers["estimated"], numbers["zoneCount"]) == ([], [], 3)
    assert [(zone["name"], zone["isPartial"]) for zone in numbers["zones"]] == [
        ("clip", False),
        ("small", False),
    ]
    for zone, row in zip(numbers["zones"], rows):
        found = zone["mean"], zone["valid"], zone["hectares"] * 10_000
        assert found == pytest.approx([float(row[key]) for key in ("mean", "valid", "area")], 1e-7, 1e-7)


@pytest.mark.parametrize("place", [{"fields": FIELDS}, {"bbox": PART}], ids=["zones", "box"])
def test_the_areas_of_classes_equal_the_table(lab, place):
    inputs = NDVI | HIGH | place | {"by": "high"}
    numbers = shown(lab, inputs, numbers=True)["numbers"]
    found = {
        (zone["name"], member["value"]): member["hectares"] * 10_000
        for zone in numbers["zones"] or [numbers["view"]]
        for member in zone["classes"]
    }
    rows = [row for row in table_of(lab, inputs, "high") if row["high"]]
    assert found == pytest.approx(
        {(row["field"], int(row["high"])): float(row["area"]) for row in rows}, 1e-7
    )
    assert len(found) == (4 if "fields" in place else 2)


def test_numbers_say_what_they_leave_out(lab):
    inputs = NDVI | {"fields": FIELDS}
    part = shown(lab, inputs, numbers=True, bbox=PART)["numbers"]
    assert [row["isPartial"] for row in (part["view"], *part["zones"])] == [True, True, False]
    whole, coarse = (shown(lab, inputs, numbers=True, width=width, height=48) for width in (620, 77))
    assert coarse["approximate"] and coarse["scale"] == 8
    areas = [
        answer["numbers"]["view"]["hectares"] / answer["numbers"]["view"]["valid"]
        for answer in (whole, coarse)
    ]
    # The centre of the last coarse column would lie outside the scenes.
    assert areas == pytest.approx([620 * 48 / 100, 616 * 48 / 100], 1e-3)

    # The median of a condition on an even number of dates may be 0.5.
    per_scene = {"expressions": [{"name": "high", "formula": "ndvi > 0"}]}
    answer = shown(lab, NDVI | HIGH | per_scene, numbers=True, values=True)
    values = np.frombuffer(base64.b64decode(answer["values"]), "<f4")
    classes = {member["value"]: member["hectares"] for member in answer["numbers"]["view"]["classes"]}
    assert classes == pytest.approx({value: (values == value).sum() / 100 for value in (0, 0.5, 1)}, 1e-3)

    write("shifted/rain_2024-07-01.tif", np.ones(SHAPE, "uint8"))
    write("shifted/rain_2024-07-02.tif", np.ones(SHAPE, "uint8"), at=(LEFT + 5, TOP))
    rain = {"scenes": [WORK / "shifted"], "indices": ["rain"]}
    assert "several pixel grids" in shown(lab, inputs | rain, numbers=True)["numbers"]["estimated"][0]


def test_a_model_equals_the_job(lab):
    from sklearn.tree import DecisionTreeClassifier

    tree = DecisionTreeClassifier(random_state=0).fit([[-0.2], [0], [0.2]], ["water", "<soil>", "crop"])
    ab.save_model(tree, "tree.onnx", features=["level"])
    whole = compare(lab, 1, model={"cover": "tree.onnx"}, expression="c = cover(median(ndvi))")
    assert "&lt;soil&gt;" in whole._repr_html_()


@pytest.mark.skipif(not HAS_SANDBOX, reason="this system allows no user namespaces")
def test_a_function_with_a_margin_equals_the_job_and_needs_permission(lab, monkeypatch):
    monkeypatch.setattr("sys.executable", str(PYTHON[1]))
    request = {"index": "rain = nir", "each": "month", "function": "methods.py:blur", "margin": 2}
    compare(user(lab, "trusted", "--functions"), 2, windows=1, **request)
    with pytest.raises(ab.ArbutusError, match="--functions"):
        lab.preview("scenes", **request)


def test_the_result_of_a_job_is_an_input(lab):
    base = lab.submit("scenes", select="median")
    base.wait(progress=False)
    compare(lab, 3, layer={"base": base}, expression="anomaly = max(ndvi) - base")
    compare(lab, 4, base, expression="twice = 2 * ndvi")
    with pytest.raises(ab.ArbutusError, match=r"use Client\.preview"):
        ab.preview(base)


def test_area_statistics_are_exact_only_for_the_whole_area(lab):
    formula = "z = (median(ndvi) - area_mean(median(ndvi))) / area_std(median(ndvi))"
    compare(lab, 5, windows=0, expression=formula)
    part = lab.preview("scenes", expression=formula, view=PART)
    assert part.coarsening == 1 and "statistics" in " ".join(part.approximate)


def test_a_coarser_image_is_labelled_and_on_the_grid_of_the_job(lab):
    small = lab.preview("scenes", select="median", size=(155, 12))
    assert (small.coarsening, small.dates) == (4, DAYS)
    assert small.odc.geobox.transform[:6] == (40, 0, LEFT, 0, -40, TOP)
    assert small.approximate[0] in repr(small) and "Approximate" in small._repr_html_()
    assert shown(lab, NDVI, coarse=True, width=620, height=48)["approximate"]
    # A view that magnifies a few pixels needs no coarser image.
    quick = shown(lab, NDVI, coarse=True, values=True)
    assert quick["approximate"] or quick["values"] == shown(lab, NDVI, values=True)["values"]


def test_a_point_has_the_value_of_its_pixel_and_of_each_scene(lab):
    pixel = lab.preview("scenes", select="median")[17, 530]
    place = np.ravel(transform(32633, 4326, [pixel.x], [pixel.y])).tolist()
    point = shown(lab, NDVI, point=place)["point"]
    assert np.float32(point["mosaics"][0]["value"]) == pixel.item()
    assert [scene["date"][:10] for scene in point["scenes"]] == DAYS
    values = [scene["values"][0].get("value", np.nan) for scene in point["scenes"]]
    assert np.nanmedian(values) == pytest.approx(pixel.item(), abs=1e-6)
    months = shown(lab, NDVI | {"each": "month"}, point=place)["point"]["mosaics"]
    assert [month["period"] for month in months] == ["2024-05", "2024-06", "2024-08"]
    assert months[1]["value"] == pytest.approx(values[2])


def test_a_stretch_changes_the_image_and_no_job_is_listed(lab):
    before = len(lab.jobs())
    plain, stretched = shown(lab, NDVI), shown(lab, NDVI, range=[0, 0.25], colormap="viridis")
    assert [stretched["legend"][key] for key in ("low", "high", "colormap")] == [0, 0.25, "viridis"]
    assert (pixels(plain) != pixels(stretched)).any()
    assert len(lab.jobs()) == before


@pytest.mark.parametrize(
    ("inputs", "view", "status", "text"),
    [
        ({"indices": ["x = nir + * red"]}, {}, 400, "at character"),
        ({"indices": ["x = nirr"]}, {}, 400, "nirr"),
        ({"fields": shapely.to_geojson(CLIP)}, {}, 400, "table"),
        ({}, {"output": "evi"}, 400, "evi"),
        ({"each": "month"}, {"period": "1999-01"}, 400, "1999-01"),
        ({}, {"width": 0}, 400, "1 to 2048"),
        ({}, {"height": 2049}, 400, "1 to 2048"),
        ({}, {"bbox": [15, 47, 16]}, 400, "bbox"),
        ({}, {"bbox": [15, 47, 16, 46]}, 400, "south is not below north"),
        ({}, {"range": [1, 1]}, 400, "range"),
        ({}, {"colormap": "plaid"}, 400, "use one of rdylgn"),
        ({}, {"session": "s" * 65}, 400, "session"),
        ({}, {"point": [15]}, 400, "point"),
        ({}, {"bbox": [16, 40, 17, 41]}, 404, ""),
        ({}, {"point": [16, 40]}, 404, ""),
    ],
)
def test_a_mistake_is_explained(lab, inputs, view, status, text):
    found, problem = post(lab, NDVI | inputs, **view)
    assert found == status and text in problem["detail"], problem


def test_a_preview_needs_the_right_to_submit(lab):
    reader = user(lab, "reader", "--role", "read")
    assert post(reader, NDVI)[0] == 403
    reader.token = None
    assert post(reader, NDVI)[0] == 401
    assert post(user(lab, "submitter", "--role", "submit"), NDVI)[0] == 200


def test_files_outside_the_scene_roots_are_refused(lab, tmp_path):
    outside = write(tmp_path / "rain_2024-07-01.tif", np.ones(SHAPE, "uint8"))
    (link := WORK / "rain_2024-07-01.tif").symlink_to(outside)
    for request in (
        {"scenes": outside, "index": "rain"},
        {"scenes": link, "index": "rain"},
        {"scenes": "scenes", "layer": {"other": outside}, "expression": "x = max(ndvi) + other"},
        {"scenes": "scenes", "like": outside},
    ):
        with pytest.raises(ab.ArbutusError, match=r"scene.root"):
            lab.preview(**request)
    (fields := tmp_path / "fields.geojson").write_text(FIELDS)
    status, problem = post(lab, NDVI | {"fields": fields}, numbers=True)
    assert status == 400 and "root" in problem["detail"], problem


@pytest.mark.parametrize(
    ("crs", "corner", "pixel", "view"),
    [
        ("EPSG:32660", (720e3, 1100e3), 5e3, [179.5, 9.2, -179.5, 9.8]),
        ("EPSG:3413", (-1500e3, 1500e3), 75e3, [-180, 78, 180, 85]),
        ("EPSG:4326", (200, 40), 1, [-150, 10, -140, 20]),
        ("+proj=geos +lon_0=-137 +h=35786023", (-4500e3, 4500e3), 225e3, [-180, -80, 0, 80]),
    ],
    ids=["antimeridian", "pole", "longitudes beyond 180", "geostationary"],
)
def test_a_view_at_the_edge_of_a_crs_has_an_image(lab, crs, corner, pixel, view):
    path, grid = WORK / f"edge{pixel:.0f}/rain_2024-07-01.tif", from_origin(*corner, pixel, pixel)
    series.write(path, np.ones((40, 40), "float32"), crs=crs, transform=grid)
    answer = shown(lab, {"scenes": [path], "indices": ["rain"]}, bbox=view, width=64, height=64)
    assert pixels(answer)[32, 16, 3] == 255


def test_a_small_node_previews_the_scenes_of_another_node(lab, tmp_path, default_heap):
    (empty := tmp_path / "empty").mkdir()
    with Cluster(tmp_path, 2, [empty, WORK / "scenes"], options=["--memory", "192MB"]) as nodes:
        preview = ab.Client(nodes.address(0)).preview("scenes", select="median", view=PART)
    assert preview.identical(lab.preview("scenes", select="median", view=PART))


def test_a_view_that_exceeds_the_memory_gets_larger_pixels(tmp_path, default_heap):
    write(scene := tmp_path / "rain_2024-07-01.tif", np.full((2800, 2800), 3, "uint8"), tiled=True)
    with Cluster(tmp_path, 1, tmp_path, options=["--memory", "192MB"]) as nodes:
        request = {"scenes": [scene], "indices": ["rain"]}
        answer = shown(ab.Client(nodes.address(0)), request, width=2048, height=2048)
    assert answer["scale"] > 1 and "times as wide" in answer["approximate"][0]


def test_a_search_says_that_it_misses_the_scenes_of_a_dead_node(lab, tmp_path):
    roots = [tmp_path / "near", tmp_path / "far"]
    for root, scene in zip(roots, sorted((WORK / "scenes").iterdir())):
        shutil.copytree(scene, root / scene.name)
    request = {"search": {"stac": "nodes", "datetime": "2024"}, "bbox": PART, "select": "mean"}
    with Cluster(tmp_path, 2, roots) as nodes:
        client = ab.Client(nodes.address(0))
        until("both scenes are listed", lambda: post(client, request)[1].get("dates") == DAYS[:2])
        nodes.kill(1)
        until("one scene is left", lambda: post(client, request)[1].get("dates") == DAYS[:1])
        assert "Scenes may be missing" in shown(client, request)["approximate"][0]


def test_a_changed_file_and_a_new_file_are_noticed(lab):
    for day, value, total in (1, 1, 1), (1, 2, 2), (2, 5, 7):
        write(f"changing/rain_2024-07-0{day}.tif", np.full((8, 8), value, "float32"))
        assert (lab.preview("changing", expression="s = sum(rain)") == total).all()


@pytest.fixture
def server(tmp_path):
    """Serves one scene, whose URL is `scene` and whose pixels are `values`."""
    with Server(tmp_path) as server:
        server.values = np.random.default_rng(1).random((256, 256), "float32")
        write(tmp_path / "rain_2024-07-01.tif", server.values, tiled=True, compress="deflate")
        server.scene = f"{server.url}/rain_2024-07-01.tif"
        yield server
        server.shutdown()


def test_an_edit_downloads_nothing(lab, server):
    lab.preview(server.scene, index="rain")
    assert server.bytes() > 0
    np.testing.assert_array_equal(
        lab.preview(server.scene, expression="x = 2 * max(rain)"), 2 * server.values
    )
    assert server.bytes() == 0


@pytest.mark.parametrize("redirects", [False, True])
def test_no_cache_replaces_a_signature(lab, server, redirects):
    def answer(ask):
        if "sig=right" in ask.path and redirects:
            return ask.say(302, Location=f"{server.scene}?granted")
        return ask.file() if ask.path.endswith(("sig=right", "?granted")) else ask.say(403)

    def requests(url):
        box = transform_bounds(32633, 4326, LEFT, TOP - 2560, LEFT + 2560, TOP)
        grid = {"proj:epsg": 32633, "proj:shape": [256, 256], "proj:transform": [10, 0, LEFT, 0, -10, TOP]}
        asset = {"href": url, "type": "image/tiff", "raster:bands": [{"data_type": "float32"}]} | grid
        item = {"type": "Feature", "stac_version": "1.0.0", "id": "rain", "collection": "rain", "bbox": box}
        item |= {"properties": {"datetime": "2024-07-01T10:00:00Z"}, "assets": {"rain": asset}, "links": []}
        item["geometry"] = shapely.box(*box).__geo_interface__
        server.items = [item]
        search = {"stac": server.url, "collections": ["rain"], "datetime": "2024-07", "limit": len(url)}
        for inputs in {"scenes": [url]}, {"items": [json.dumps(item)]}, {"search": search, "bbox": box}:
            yield inputs | {"indices": ["rain"]}

    def job(inputs):
        status = lab.job(lab.ask("/processes/mosaic/execution", {"inputs": inputs})["jobID"])
        return until("the job ends", lambda: (state := status.status["state"]) != "running" and state)

    server.answer = answer
    for inputs in requests(f"{server.scene}?sig=right"):
        assert shown(lab, inputs) and job(inputs) == "complete"
    for url in server.scene, f"{server.scene}?sig=forged":
        for inputs in requests(url):
            status, problem = post(lab, inputs)
            assert status != 200 and "403" in problem["detail"], inputs
            assert job(inputs) == "failed"


def test_a_failure_of_a_server_is_reported_and_not_kept(lab, server):
    server.answer = lambda ask: ask.file() if "bytes=0-" in str(ask.headers) else ask.say(404)
    assert post(lab, {"scenes": [server.scene], "indices": ["rain"]})[0] == 502
    with pytest.raises(ab.ArbutusError, match="rain_2024-07-01"):
        ab.Client(lab.nodes[0], token=ADMIN, patience=float("inf")).preview(server.scene, index="rain")
    server.answer = Ask.file
    np.testing.assert_array_equal(lab.preview(server.scene, index="rain"), server.values)


@pytest.mark.parametrize(("is_same_user", "status"), [(True, 409), (False, 200)])
def test_a_newer_request_cancels_the_older_one_of_the_same_user(lab, server, is_same_user, status):
    asked, released = threading.Event(), threading.Event()

    def hold(ask):
        asked.set()
        released.wait(PATIENCE)
        ask.file()

    server.answer = hold
    with ThreadPoolExecutor() as pool:
        older = pool.submit(post, lab, {"scenes": [server.scene], "indices": ["rain"]}, session="tab")
        try:
            assert asked.wait(PATIENCE)
            shown(lab if is_same_user else user(lab, "other"), NDVI, session="tab")
        finally:
            released.set()
        assert older.result()[0] == status
