"""Tables join rows by field, period and class, and results have their legends on every map and image."""

import re

import arbutus_eo as ab
import geopandas
import numpy as np
import pytest
import shapely
from cluster import Cluster, until
from harness import WORK
from nodes import shoot
from PIL import Image
from playwright.sync_api import expect
from small_jobs import LEFT, TOP, write


@pytest.fixture(scope="module")
def address():
    """Yields the URL of a node that has two dates of four pixels."""
    for year, values in (2019, [11, 12, 13, 14]), (2020, [21, 22, 23, 24]):
        write(WORK / f"rain/rain_{year}-07-01.tif", np.float32(values), 100)
    with Cluster(WORK, 1, WORK) as nodes:
        yield nodes.address(0)


@pytest.fixture
def show(page, address):
    """Returns a function that runs a job on the node's dates, and opens its page."""

    def open_job(**options):
        job = ab.Client(address).submit(WORK / "rain", **options)
        job.wait(progress=False)
        page.goto(f"{address}/#/job/{job.id}")
        return job.id

    return open_job


def test_a_field_shows_its_own_classes(page, show):
    cover = write(WORK / "cover.tif", np.uint8([10, 40, 40, 0]), 100, nodata=0)
    boxes = [shapely.box(LEFT + west, TOP - 100, LEFT + west + 200, TOP) for west in (0, 200)]
    fields = geopandas.GeoDataFrame({"name": ["west", "east"]}, geometry=boxes, crs=32633)
    show(index="rain", each="year", fields=fields, field_id="name", layer={"cover": cover}, by="cover")
    zones = page.locator(".zones tbody tr")
    expect(zones).to_have_text(
        ["west1011.000021.0000", "west4012.000022.0000", "east4013.000023.0000", re.compile("eastUnclass")]
    )
    page.get_by_role("combobox", name="Zone", exact=True).select_option(label="east")
    expect(page.locator(".areas tbody td")).to_have_text(
        ["40", "1.00", "50.0", "Unclassified", "1.00", "50.0"]
    )
    rows = page.locator(".tables table").last.locator("tbody tr")
    expect(rows).to_contain_text(["not in this zone"] * 2)
    zones.nth(2).get_by_role("button").click()
    expect(page.get_by_role("combobox", name="Class")).to_have_value("40")
    expect(rows).to_contain_text(["13", "23"])
    page.get_by_role("combobox", name="Column").select_option("area")
    expect(rows).to_contain_text([re.compile(r"1000\d")] * 2)


def test_the_legend_follows_the_order_of_the_periods(page, show):
    for first, second, word in (2020, 2019, "gain"), (2019, 2020, "loss"):
        show(expression=f"x = mean(rain[{first}]) - mean(rain[{second}])", range=(-20, 30))
        expect(page.locator("main")).to_contain_text(f"30 {word}")


def test_a_saved_image_has_the_classes_and_the_place_names(page, show, address):
    page.goto(f"{address}/#/map/{show(expression='wet = min(rain) > 11')}")
    expect(page.locator(".card .classes li")).to_have_text(["0 no 1 ha", "1 yes 3 ha"])
    # The names are not loaded in tests, so their layer is filled and spread over the map.
    page.locator("canvas.names").evaluate("""(canvas) => {
      canvas.style.cssText = 'display: block; position: absolute; max-width: none; transform: scale(999)';
      Object.assign(canvas.getContext('2d'), { fillStyle: '#f0f' }).fillRect(0, 0, 9999, 9999);
      window.written = [];
      CanvasRenderingContext2D.prototype.fillText = (text) => written.push(text);
    }""")
    with page.expect_download() as saved:
        page.get_by_role("button", name="Save as PNG").click()
    assert "|0 no|1 ha|1 yes|3 ha|" in page.evaluate("written.join('|')")
    assert Image.open(saved.value.path()).getpixel((20, 20))[:3] == (255, 0, 255)


def test_the_data_share_explains_results_and_measures_polygons(page, show, address, shots):
    plots = geopandas.GeoDataFrame(geometry=[shapely.Point(LEFT + 50, TOP - 50)], crs=32633)
    table = show(index="rain", fields=plots)
    mosaic = show(expression="wet = rain > 11", select="median")
    page.goto(f"{address}/#/share")
    page.get_by_text("Overlays and mosaics").click()
    page.get_by_label("Add a mosaic").select_option(mosaic)
    rows = ["0 no 0 ha", "1 yes 3 ha", "partly: dates disagree 1 ha"]
    expect(page.locator(".layers .classes li")).to_have_text(rows)
    expect(page.locator(f"option[value='{table}']")).to_have_count(0)
    meadow = geopandas.GeoDataFrame({"name": ["Meadow"]}, geometry=[shapely.box(15, 47, 15.01, 47.01)])
    (WORK / "meadow.geojson").write_text(meadow.to_json())
    page.get_by_text("Files and your name").click()
    page.get_by_label("Your name").fill("Ada")
    page.get_by_label("Upload files").set_input_files(WORK / "meadow.geojson")
    page.get_by_text("Files and your name").click()
    page.get_by_role("option").filter(has_text="Meadow").click()
    expect(page.locator("article.view")).to_contain_text("84.54 ha")
    shoot(page, shots, "share")


def test_the_stable_urls_of_a_series_follow_its_last_period(page, address):
    def get(path):
        response = page.request.get(f"{address}/{path}")
        assert response.ok, path
        return response

    for year in 2019, 2020:
        scenes = [WORK / f"rain/rain_{known}-07-01.tif" for known in range(2019, year + 1)]
        job = ab.Client(address).submit(scenes, index="rain", each="year", name="showers")
        job.wait(progress=False)
        until("the name has moved", lambda job=job: get("names/showers").json().get("jobID") == job.id)
        assert f"/{job.id}/rain_{year}.tif" in get("artifacts/showers/rain_latest.tif").url
    histogram = "jobs/showers/histogram?index=rain"
    assert get(f"{histogram}_latest").json() == get(f"{histogram}_2020").json()
    assert get("jobs/showers/tilejson.json?index=rain_latest").json()["tiles"][0].endswith("=rain_latest")
    page.goto(f"{address}/#/map/showers")
    expect(page.get_by_title("/artifacts/showers/rain_latest.tif")).to_be_visible()
    page.get_by_role("combobox", name="Index of").select_option("rain_2019")
    expect(page.get_by_title("/artifacts/showers/rain_2019.tif")).to_be_visible()
