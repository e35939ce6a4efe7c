"""The form's six questions, asked of a real forest without edits, get the answers of numpy."""

import csv
import functools
import io
import itertools
import json
import re
import urllib.request

import catalogue
import numpy as np
import pytest
import rasterio
import rasterio.warp
from cluster import until
from harness import ROOT, WORK
from nodes import FORM_BACKDROP, JOB_BACKDROP, estimate, shoot, skip_backdrop
from PIL import Image
from playwright.sync_api import expect

FOREST = ROOT / ".build-data/forest"
SCENES = sorted(FOREST.iterdir(), key=lambda path: path.name[10:18])
DAYS = np.array([re.sub(r".*_(\d{4})(\d\d)(\d\d)_.*", r"\1-\2-\3", path.name) for path in SCENES])
BOX = [22.1449, 45.1996, 22.1595, 45.21]
PLOT = (22.15448, 45.2002)
# The middle of a summer, which a change must not compare with a whole one.
TODAY = "2020-07-20"


@functools.cache
def read_ndvi(scene):
    red, nir, classes = (np.array(Image.open(scene / f"{band}.tif"), float) for band in ["B04", "B08", "SCL"])
    is_clear = ~np.isin(classes, [0, 1, 3, 8, 9, 10]) & (red > 0) & (nir > 0)
    return np.where(is_clear, (nir - red) / (nir + red), np.nan)


GRID = rasterio.open(SCENES[0] / "B04.tif")


@pytest.fixture(scope="module")
def forest_catalogue():
    west, south, east, north = box = rasterio.warp.transform_bounds(GRID.crs, "EPSG:4326", *GRID.bounds)
    ring = [[west, south], [east, south], [east, north], [west, north], [west, south]]
    bands = {"blue": "B02", "green": "B03", "red": "B04", "nir": "B08", "scl": "SCL"}
    for scene, day in zip(SCENES, DAYS, strict=True):
        folder = WORK / "served" / scene.name
        folder.mkdir(parents=True)
        for file in scene.iterdir():
            (folder / file.name).symlink_to(file)
        about = {"platform": "sentinel-2a", "s2:processing_baseline": "02.14", "eo:cloud_cover": 5}
        item = {
            "type": "Feature",
            "stac_version": "1.0.0",
            "id": scene.name,
            "bbox": box,
            "geometry": {"type": "Polygon", "coordinates": [ring]},
            "properties": {"datetime": f"{day}T09:30:00Z", **about},
            "assets": {name: {"href": f"{band}.tif"} for name, band in bands.items()},
        }
        (folder / f"{scene.name}.json").write_text(json.dumps(item))
    return catalogue.serve(WORK / "served")


class Answer:
    """The job that a press of Start makes."""

    def __init__(self, page, node):
        estimate(page)
        first, last = (page.locator(f"[name={name}]").input_value() for name in ["from", "to"])
        is_asked = (first <= DAYS) & (last >= DAYS)
        self.days = DAYS[is_asked]
        self.ndvi = np.array([read_ndvi(scene) for scene in SCENES])[is_asked]
        page.get_by_role("button", name="Start").click()
        expect(page).to_have_url(re.compile("#/job/."))
        self.node, self.job = node, page.url.split("/")[-1]
        status = {}
        # A series has many tasks. Only a job that stands still ends the test.
        while status.get("status") not in ["successful", "failed"]:
            status = until(f"the job goes on from {status}", lambda known=status: self.news(known))

    def news(self, known):
        status = self.node.get(f"/jobs/{self.job}")
        return status != known and status

    def file(self, name):
        assets = self.node.get(f"/stac/collections/mosaics/items/{self.job}")["assets"].values()
        (url,) = {asset["href"] for asset in assets if asset["href"].endswith(f"/{name}")}
        with urllib.request.urlopen(url) as answer:
            return answer.read()

    def values(self, name):
        with rasterio.open(io.BytesIO(self.file(f"{name}.tif"))) as file:
            return file.read(1, window=file.window(*GRID.bounds), boundless=True)

    def equals(self, name, expected):
        np.testing.assert_allclose(self.values(name), expected, atol=2e-3 if name == "trend" else 1e-5)

    def median(self, first, last):
        return np.nanmedian(self.ndvi[(self.days >= first) & (self.days <= last)], axis=0)

    def summer(self, year):
        return self.median(f"{year}-06-01", f"{year}-08-31")


def check_picture(answer, _):
    answer.equals("ndvi", np.nanmedian(answer.ndvi, axis=0))
    return "ndvi.tif"


def check_series(answer, _):
    answer.equals("ndvi_2019-08", answer.median("2019-08-01", "2019-08-31"))
    return "ndvi_2019-08.tif"


def check_change(answer, service):
    before, after = (2016, 2020) if service == "nodes" else (2018, 2019)
    answer.equals("change", answer.summer(after) - answer.summer(before))
    return "change.tif"


def check_trend(answer, _):
    pairs = itertools.combinations(range(2015, 2021), 2)
    slopes = [(answer.summer(late) - answer.summer(early)) / (late - early) for early, late in pairs]
    answer.equals("trend", np.nanmedian(slopes, axis=0))
    return "trend.tif"


def check_often(answer, _):
    # A value on the threshold may be rounded to either side.
    low, high = ((answer.ndvi > 0.5 + hair).sum(axis=0) for hair in [1e-6, -1e-6])
    found = np.round(answer.values("often") * np.isfinite(answer.ndvi).sum(axis=0))
    assert ((low <= found) & (found <= high)).all()
    return "often.tif"


def check_table(answer, _):
    (x,), (y,) = rasterio.warp.transform("EPSG:4326", GRID.crs, [PLOT[0]], [PLOT[1]])
    row, column = GRID.index(x, y)
    found = [
        float(one["mean"] or "nan") for one in csv.DictReader(io.StringIO(answer.file("ndvi.csv").decode()))
    ]
    np.testing.assert_allclose(found, answer.ndvi[:, row, column], atol=1e-5)
    return "ndvi.csv"


CHECKS = {
    "Mosaic": check_picture,
    "Time series": check_series,
    "Change": check_change,
    "Trend": check_trend,
    "Frequency": check_often,
    "Zonal statistics": check_table,
}


def drag_periods(page, shots):
    """A drag replaces the nearer period, and a period of another season gets a warning."""
    strip = page.locator(".timeline .strip")
    before = page.get_by_label("Before", exact=True).input_value()
    strip.scroll_into_view_if_needed()
    box = strip.bounding_box()
    page.mouse.move(box["x"] + 0.77 * box["width"], box["y"] + box["height"] / 2)
    page.mouse.down()
    page.mouse.move(box["x"] + 0.83 * box["width"], box["y"] + box["height"] / 2, steps=4)
    page.mouse.up()
    expect(page.get_by_label("After", exact=True)).to_have_value(re.compile("2019-1.-../2020-0.-.."))
    expect(page.get_by_label("Before", exact=True)).to_have_value(before)
    estimate(page)
    expect(page.locator(".estimate")).to_contain_text("season")
    shoot(page, shots, "dragged")
    # A period that is dragged by about a year keeps its season.
    period = page.locator(".strip .period").first.bounding_box()
    x, y = period["x"] + period["width"] / 2, period["y"] + period["height"] / 2
    page.mouse.move(x, y)
    page.mouse.down()
    page.mouse.move(x + 4 * period["width"], y, steps=2)
    page.mouse.up()
    expect(page.get_by_label("Before", exact=True)).to_have_value("2017-06/2017-08")


def choose_another_index(page):
    """An edited formula follows the ticked index, and keeps its periods."""
    formula = page.locator("[name=expressions]")
    edited = formula.input_value()
    assert edited.count("ndvi") == 2, edited
    page.locator("[name=index][value=savi]").check()
    expect(formula).to_have_value(edited.replace("ndvi", "savi"))


def ask(page, node, service, question, shots):
    name = f"{service}-{question.split()[0].lower()}"
    skip_backdrop(page, FORM_BACKDROP)
    page.goto(f"http://127.0.0.1:{node.web}/#/new/{','.join(map(str, BOX))}")
    estimate(page)
    page.get_by_role("radio", name=question).check()
    if question == "Zonal statistics":
        page.locator("details:has([name=fields]) input[type=file]").set_input_files(WORK / "plots.csv")
        expect(page.locator(".table-rules")).to_be_visible()
    estimate(page)
    shoot(page, shots, name)
    answer = Answer(page, node)
    file = CHECKS[question](answer, service)
    shoot(page, shots, f"{name}-job")
    if question != "Zonal statistics":
        page.goto(page.url.replace("/job/", "/map/"))
        if question == "Change":
            expect(page.locator("img.backdrop")).to_have_css("opacity", "1")
        shoot(page, shots, f"{name}-map")
    skip_backdrop(page, JOB_BACKDROP)
    page.get_by_role("link", name="Edit a copy").click()
    expect(page.get_by_role("radio", name=question)).to_be_checked()
    assert Answer(page, node).file(file) == answer.file(file), f"{name} differs when it runs again"
    if name == "nodes-change":
        page.get_by_role("link", name="Edit a copy").click()
        estimate(page)
        drag_periods(page, shots)
        choose_another_index(page)


@pytest.mark.parametrize(
    ("service", "question"),
    [
        pytest.param(*case, marks=[] if case == ("nodes", "Change") else pytest.mark.nightly)
        for case in itertools.product(["nodes", "catalogue"], CHECKS)
    ],
)
def test_a_question_is_answered_without_edits(service, question, page, start_nodes, forest_catalogue, shots):
    (WORK / "plots.csv").write_text(f"name,lon,lat\ncut,{PLOT[0]},{PLOT[1]}\n")
    if service == "nodes":
        [node] = start_nodes(1, {"ARBUTUS_WORK_SCENE_ROOTS": str(FOREST)})
        until("the node has read its folder", lambda: len(node.get("/scenes")["scenes"]) == len(SCENES))
    else:
        [node] = start_nodes(1, {"ARBUTUS_SOURCES_EARTH_SEARCH_URL": forest_catalogue})
        page.clock.set_system_time(f"{TODAY}T12:00:00Z")
    ask(page, node, service, question, shots)
