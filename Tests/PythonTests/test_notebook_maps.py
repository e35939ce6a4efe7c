"""Notebook maps without a browser. The tests send the messages that ipyleaflet's JavaScript would send."""

import base64
import html
import io
import re
import subprocess
import sys
import threading
import urllib.error
from pathlib import Path

import arbutus_eo as ab
import ipyleaflet
import numpy as np
import pandas
import pytest
import rasterio
from administration import ADMIN, token_options
from arbutus_eo._map_request import RequestSource
from arbutus_eo._preview import _NODE
from cluster import PATIENCE, Cluster, until
from cube_case import cube
from function_jobs import HAS_SANDBOX, install_python
from harness import ROOT, WORK
from PIL import Image
from rasterio.warp import transform
from series import box, catalogue, land
from sklearn.tree import DecisionTreeClassifier
from small_jobs import LEFT, TOP, write

# July has twice the values of June, which rise by 1 for each block of 20 columns, and by 10 in the south.
JUNE = np.float32(np.arange(200) // 20 + 10 * (np.arange(120)[:, None] >= 60))
JUNE[:10, :10] = np.nan
RAIN = {"index": "rain", "each": "month", "range": (0, 38), "colormap": "viridis"}
# The range applies to the formulas, if a request has any.
TWO_OUTPUTS = RAIN | {"index": None, "expression": {"mm": "rain + 0", "wet": "rain > 12"}}
PURPLE, YELLOW = (68, 1, 84, 255), (253, 231, 37, 255)


@pytest.fixture(scope="module")
def scenes(work_folder):
    yield [write(WORK / f"rain/rain_2024-0{6 + n}-01.tif", JUNE * (1 + n), nodata=np.nan) for n in (0, 1)]
    _NODE.stop()


@pytest.fixture(scope="module")
def mosaic(scenes):
    return ab.run(scenes, **TWO_OUTPUTS, out="mosaic", progress=False)


@pytest.fixture(params=["request", "result"])
def m(request, scenes, mosaic):
    if request.param == "result":
        return mosaic.explore()
    return ab.explore(scenes, **TWO_OUTPUTS)


def place(row, column):
    """Returns the latitude and longitude of a pixel's centre."""
    (lon,), (lat,) = transform(32633, 4326, [LEFT + 10 * column + 5], [TOP - 10 * row - 5])
    return lat, lon


def move(m, center=None, zoom=None):
    """Reports the view of a map of 600 × 400 pixels."""
    (lat, lon), zoom = center or m.center, zoom or m.zoom
    pixel, y = 2 * np.pi / 256 / 2**zoom, np.arcsinh(np.tan(np.radians(lat)))
    south, north = np.degrees(np.arctan(np.sinh(y + pixel * np.array([-200, 200])))).tolist()
    west, east = (lon + np.degrees(pixel * np.array([-300, 300]))).tolist()
    m.set_state(
        {"center": [lat, lon], "zoom": zoom, "south": south, "north": north, "west": west, "east": east}
    )


def settle():
    while tasks := [thread for thread in threading.enumerate() if thread.name == "arbutus-map"]:
        tasks[0].join()


def panel(m):
    """Returns the text of the top layer's panel, once everything has been loaded."""
    settle()
    parts = m.layers[-1]._panel
    text = " ".join(part.value for part in (parts.title, parts.legend, parts.value, parts.status))
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", text)).split())


def click(m, point):
    m._handle_custom_msg({"event": "interaction", "type": "click", "coordinates": list(point)}, [])
    return panel(m)


def colour(m, point):
    """Returns the colour that the top layer shows at a point, or None outside its image."""
    settle()
    layer = m.layers[-1]
    if not layer.url.startswith("data:image/png;base64,"):
        return None
    image = Image.open(io.BytesIO(base64.b64decode(layer.url.partition(",")[2]))).convert("RGBA")
    (south, west), (north, east) = layer.bounds
    top, y, bottom = np.arcsinh(np.tan(np.radians([north, point[0], south])))
    across, down = (point[1] - west) / (east - west), (top - y) / (top - bottom)
    if not (0 <= across < 1 and 0 <= down < 1):
        return None
    return image.getpixel((int(across * image.width), int(down * image.height)))


def test_the_image_follows_the_view_and_lies_on_its_pixels(m):
    assert m.center == pytest.approx(place(60, 100), abs=1e-3) and m.zoom == 14
    move(m)
    assert (colour(m, place(30, 10)), colour(m, place(90, 190))) == (PURPLE, YELLOW)
    assert colour(m, place(5, 5))[3] == 0
    assert "2024-07 0 19 38" in panel(m)
    move(m, place(60, 180), 18)
    assert colour(m, place(30, 10)) is None
    assert [colour(m, place(*at)) == YELLOW for at in [(60, 180), (59, 180), (60, 179)]] == [
        True,
        False,
        False,
    ]
    move(m, (0, 0))
    assert "the view is outside" in panel(m) and colour(m, place(60, 180)) is None
    lat, lon = place(90, 190)
    move(m, (lat, lon - 720))
    assert colour(m, (lat, lon - 720)) == YELLOW
    assert re.search(r"Value: 38\b", click(m, (lat, lon - 720)))


def test_the_value_under_a_click_follows_the_menus(m):
    move(m)
    assert "Value: nodata" in click(m, place(5, 5))
    assert re.search("does not cover|no scene of the job covers", click(m, place(500, 500)))
    assert re.search(r"Value: 6\b", click(m, place(59, 79)))
    assert re.search(r"Value: 28\b", click(m, place(60, 80)))
    layer = m.layers[-1]
    assert layer._panel.periods.options == (
        ("last period", ""),
        *((one, one) for one in ("2024-06", "2024-07")),
    )
    layer._panel.periods.value = "2024-06"
    assert re.search(r"2024-06 .*Value: 14\b", panel(m)) and layer.period == "2024-06"
    layer.output = "wet"
    assert re.search(r"■ no ■ yes .*Value: 1 \(yes\)", panel(m)) and layer._panel.outputs.value == "wet"
    layer.period = "1999"
    assert 'no period "1999"; use one of 2024-06, 2024-07' in panel(m) and colour(m, place(60, 80)) is None


def test_the_panel_has_the_numbers_and_the_reasons_of_a_preview(scenes):
    m = ab.explore(scenes[0], index="rain", expression="wet = rain > 12", name="<Rain>")
    move(m)
    assert panel(m).startswith("<Rain>")
    # A pixel covers 100.08 m² on the ground, because UTM shrinks lengths by 0.9996.
    assert panel(m).endswith(f"In view: mean {np.nanmean(JUNE):.4g} on 239.19 ha")
    m.layers[-1].output = "wet"
    assert panel(m).endswith("In view: no 155.12 ha, yes 84.07 ha")
    move(m, zoom=10)
    assert re.search(r"yes about \d\d\.\d0 ha Approximate Pixels are \d+ times as wide", panel(m))


def test_errors_are_raised_or_shown(scenes):
    with pytest.raises(ab.ArbutusError, match="hail"):
        ab.explore(scenes, expression="x = hail(rain)")
    m = ab.explore(scenes, expression="x = hail(rain)", map=ipyleaflet.Map())
    move(m, place(60, 100), 14)
    assert "hail" in panel(m)
    with pytest.raises(TypeError, match="did you mean 'select'"):
        ab.explore(scenes, selct="max")
    with pytest.raises(ab.ArbutusError, match="use a map in Web Mercator"):
        ab.explore(scenes, **RAIN, map=ipyleaflet.Map(crs=ipyleaflet.projections.EPSG4326))
    with pytest.raises(ab.ArbutusError, match=r"must be an ipyleaflet\.Map"):
        ab.explore(scenes, **RAIN, map="map")


def test_a_slow_image_blocks_nothing_and_never_replaces_a_newer_one(scenes, monkeypatch):
    m, frames = ab.explore(scenes, **RAIN), RequestSource.frames
    has_image, may_return = threading.Event(), threading.Event()

    def slow_frames(*arguments):
        found = list(frames(*arguments))
        has_image.set()
        may_return.wait()
        return found

    with monkeypatch.context() as patch:
        patch.setattr(RequestSource, "frames", slow_frames)
        move(m, place(30, 10), 18)
        assert has_image.wait(PATIENCE)
    layer = m.layers[-1]
    assert "Loading" in layer._panel.status.value
    move(m, place(90, 190), 18)
    until("the newer image is shown", lambda: not layer._panel.status.value)
    may_return.set()
    assert colour(m, place(90, 190)) == YELLOW


def test_only_the_images_of_one_layer_share_a_session(scenes, monkeypatch):
    first, second, post, views = *(ab.explore(scenes, **RAIN) for _ in range(2)), RequestSource._post, []
    monkeypatch.setattr(RequestSource, "_post", lambda *given: views.append(given[3]["view"]) or post(*given))
    for m, zoom in (first, 14), (first, 15), (second, 14):
        move(m, zoom=zoom)
        settle()
    click(first, place(60, 100))
    sessions = [view["session"] for view in views]
    assert [sessions.index(one) for one in sessions] == [0, 0, 0, 0, 4, 4, 6]
    assert [(view["coarse"], view["width"], view["height"]) for view in views[:2]] == [
        (True, 600, 400),
        (False, 600, 400),
    ]


@pytest.mark.parametrize("mishap", ["cancelled", "replaced"])
def test_the_newest_preview_is_repeated_if_it_is_cancelled_or_its_node_replaced(scenes, monkeypatch, mishap):
    m, client = ab.explore(scenes, **RAIN), _NODE._client
    send = client._open

    def fail(request, timeout):
        if mishap == "replaced":
            _NODE.stop()
            raise ab.ArbutusError("the node does not answer")
        client._open = send
        raise urllib.error.HTTPError(request.full_url, 409, "Conflict", {}, io.BytesIO())

    monkeypatch.setattr(client, "_open", fail)
    move(m)
    assert colour(m, place(90, 190)) == YELLOW


def test_a_hidden_or_removed_layer_loads_nothing(mosaic):
    m = ipyleaflet.Map(center=(1, 2), zoom=3)
    assert ab.explore(mosaic, map=m) is m and (m.center, m.zoom) == ([1, 2], 3)
    layer = m.layers[-1]
    layer._panel.zoom.click()
    settle()
    assert m.center == pytest.approx(place(60, 100), abs=1e-3) and m.zoom == 14
    layer.visible = False
    move(m)
    assert colour(m, place(90, 190)) is None and layer._panel.widget.layout.display == "none"
    m.remove(layer)
    layer.visible = True
    settle()
    assert "png" not in layer.url
    m.add(layer)
    assert colour(m, place(90, 190)) == YELLOW


def test_an_idle_viewer_stops_and_returns_with_the_same_pixels(scenes, monkeypatch):
    monkeypatch.setattr("arbutus_eo._folder_viewer._IDLE_SECONDS", 0)
    m = ab.run(scenes, **RAIN, out="reused", progress=False).explore()
    process = m.layers[-1]._source._opened.__self__._process
    until("the viewer has left nothing", lambda: not process.is_running and not process.folder.exists())
    monkeypatch.undo()
    ab.run(scenes, **RAIN | {"colormap": "rdylgn"}, out="reused", progress=False)
    move(m)
    assert colour(m, place(90, 190)) == YELLOW


@pytest.mark.parametrize("is_result", [False, True])
def test_a_global_raster_is_shown_on_both_sides_of_the_antimeridian(is_result):
    values = np.float32(np.arange(360) >= 180) + np.zeros((180, 1), "float32")
    world = write("world_2024-07-01.tif", values, 1, (-180, 90), crs="EPSG:4326")
    options = {"index": "world", "range": (0, 1), "colormap": "viridis"}
    m = (
        ab.run(world, **options, out="world", progress=False).explore()
        if is_result
        else ab.explore(world, **options)
    )
    move(m, (60, 180), 4)
    assert (colour(m, (60, 175)), colour(m, (60, 185))) == (YELLOW, PURPLE)
    move(m, (0, 0), 1)
    assert (colour(m, (80, 175)), colour(m, (-80, -175))) == (YELLOW, PURPLE)


def test_an_area_that_is_too_large_for_a_preview_is_located():
    grid = {"crs": 32633, "transform": rasterio.Affine(1, 0, LEFT, 0, -1, TOP), "dtype": "uint8"}
    rasterio.open("huge.tif", "w", "GTiff", 40000, 40000, 1, **grid, tiled=True, sparse_ok=True).close()
    m = ab.explore("huge.tif", index="huge")
    assert m.center == pytest.approx(place(2000, 2000), abs=0.01)
    move(m, zoom=8)
    assert "zoom in" in panel(m)


def test_a_search_without_an_area_follows_the_view(tmp_path):
    found = land(tmp_path, pandas.to_datetime(["2024-07-01", "2024-07-11"]))
    source = f"url: '{catalogue(found)}', collections: [sentinel-2-l2a]"
    (config := tmp_path / "own.yaml").write_text(f"sources:\n  mine: {{{source}}}")
    m = ab.explore(stac="mine", datetime="2024-07", select="max", config=config)
    move(m)
    assert panel(m).endswith("zoom in")
    move(m, place(8, 8), 17)
    settle()
    value = float(re.search(r"Value: (\S+)", click(m, place(3, 10)))[1])
    assert value == pytest.approx(np.nanmax(found.index("nir", "red")[:, 3, 10]), abs=1e-6)
    m = ab.explore(stac="mine", bbox=box(16), config=config)
    assert m.center == pytest.approx(place(8, 8), abs=1e-3)


def test_a_result_keeps_its_colours_without_its_scenes():
    scene = write("gone/rain_2024-06-01.tif", JUNE, nodata=np.nan)
    mosaic = ab.run(scene, index="rain", out="alone", progress=False)
    Path(scene).unlink()
    move(m := mosaic.explore())
    with Image.open("alone/rain.png") as image:
        assert colour(m, place(30, 90)) == image.convert("RGBA").getpixel((90, 30))
    marks = re.findall("<span>(.*?)</span>", mosaic._repr_html_())
    assert panel(m).split()[-3:] == marks != ["0", "9.5", "19"]


def test_a_private_cluster_shows_requests_classes_and_sheets(scenes):
    tree = DecisionTreeClassifier().fit([[0], [25]], ["dry", "<wet>"])
    request = {"model": {"kind": tree}, "expression": "c = kind(max(rain))"}
    with Cluster(WORK / "nodes", 1, WORK, options=token_options(WORK / "token")) as nodes:
        lab = ab.Client(nodes.address(0), token=ADMIN)
        job = lab.submit(scenes, **request)
        for m in lab.explore(scenes, **request), job.explore(), ab.explore(job), job.fetch("got").explore():
            move(m)
            assert re.search(r"■ 1 <wet> ■ 2 dry .*Value: 1 \(<wet>\)", click(m, place(90, 190)))
            assert '#{:02x}{:02x}{:02x}">■</span> 2 dry'.format(*colour(m, place(30, 10))) in (
                m.layers[-1]._panel.legend.value
            )
        with pytest.raises(ab.ArbutusError, match=r"use Client\.explore"):
            ab.explore(job, index="c")
        m = lab.submit(scenes[1], **RAIN, resolution=1, sheets=1024).explore()
        move(m, place(60, 180), 18)
        assert colour(m, place(60, 180)) == YELLOW != colour(m, place(59, 180))
        assert re.search(r"Value: 38\b", click(m, place(60, 180)))


def test_a_result_with_options_is_the_input_of_a_request(mosaic):
    move(m := ab.explore(mosaic, expression="total = sum(mm)"))
    assert click(m, place(90, 190)).endswith("Value: 57")


def test_a_table_has_no_map(scenes):
    lat, lon = place(60, 100)
    point = {"type": "Point", "coordinates": [lon, lat]}
    with pytest.raises(ab.ArbutusError, match="no rasters to show"):
        ab.run(scenes, index="rain", fields=point, out="table", progress=False).explore()


def test_a_missing_ipyleaflet_is_explained():
    script = "import sys; sys.modules['ipyleaflet'] = None; import arbutus_eo; arbutus_eo.explore('x.tif')"
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True)
    assert "ipyleaflet is missing; run pip install 'arbutus_eo[map]'" in done.stderr


@pytest.mark.skipif(not HAS_SANDBOX, reason="this system allows no user namespaces")
def test_arrays_and_functions_are_accepted(monkeypatch):
    monkeypatch.setattr("sys.executable", str(install_python()))
    data = cube()
    m = ab.explore(data, index="v", each="date", function=lambda ds: ds.v.max("time") + 1)
    move(m)
    pixel = data.v.max("time")[2, 3]
    assert click(m, (pixel.lat.item(), pixel.lon.item())).endswith(f"Value: {pixel.item() + 1:.7g}")
    _NODE.stop()


@pytest.mark.nightly
def test_the_first_map_of_the_manual_has_its_caption(scenes):
    page = (ROOT / "docs/how-to/NotebookMaps.md").read_text(encoding="utf-8")
    subprocess.run([ROOT / "scripts/fetch-forest", "forest.nc"], check=True)
    *lines, last = re.search("```python\n(.*?)```", page, re.S)[1].splitlines()
    exec("\n".join(lines), names := {})
    move(m := eval(last, names))
    assert re.search('The panel reads "(.*?)"', page)[1] in panel(m)
