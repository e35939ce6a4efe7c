"""The job page joins rows by field, period and class, and its legend follows the order of a change."""

import re

import arbutus_eo as ab
import geopandas
import numpy as np
import pytest
import shapely
from cluster import Cluster
from playwright.sync_api import expect
from small_jobs import LEFT, TOP, write


@pytest.fixture
def show(page, tmp_path):
    """Yields a function that runs a job on two dates of four pixels, and opens its page."""
    for year, values in (2019, [11, 12, 13, 14]), (2020, [21, 22, 23, 24]):
        write(tmp_path / f"rain/rain_{year}-07-01.tif", np.float32(values), 100)
    with Cluster(tmp_path, 1, tmp_path) as nodes:

        def open_job(**options):
            job = ab.Client(nodes.address(0)).submit(tmp_path / "rain", **options)
            job.wait(progress=False)
            page.goto(f"{nodes.address(0)}/#/job/{job.id}")

        yield open_job
        page.goto("about:blank")


def test_a_field_shows_its_own_classes(page, show, tmp_path):
    cover = write(tmp_path / "cover.tif", np.uint8([10, 40, 40, 0]), 100, nodata=0)
    boxes = [shapely.box(LEFT + west, TOP - 100, LEFT + west + 200, TOP) for west in (0, 200)]
    fields = geopandas.GeoDataFrame({"name": ["west", "east"]}, geometry=boxes, crs=32633)
    show(index="rain", each="year", fields=fields, field_id="name", layer={"cover": cover}, by="cover")
    page.get_by_role("combobox", name="Zone", exact=True).select_option(label="east")
    expect(page.locator(".areas tbody td")).to_have_text(
        ["40", "1.00", "50.0", "Unclassified", "1.00", "50.0"]
    )
    rows = page.locator(".tables table").last.locator("tbody tr")
    expect(rows).to_contain_text(["not in this zone"] * 2)
    page.get_by_role("combobox", name="Class").select_option("40")
    expect(rows).to_contain_text(["13", "23"])
    page.get_by_role("combobox", name="Column").select_option("area")
    expect(rows).to_contain_text([re.compile(r"1000\d")] * 2)


def test_the_legend_follows_the_order_of_the_periods(page, show):
    for first, second, word in (2020, 2019, "gain"), (2019, 2020, "loss"):
        show(expression=f"x = mean(rain[{first}]) - mean(rain[{second}])", range=(-20, 30))
        expect(page.locator("main")).to_contain_text(f"30 {word}")
