"""Tests what the page of a finished job says about its outputs, its request and its speed."""

import arbutus_eo as ab
import numpy as np
import pytest
from cluster import Cluster
from harness import WORK
from playwright.sync_api import expect
from small_jobs import write


@pytest.fixture(scope="module")
def address():
    """Yields the URL of a node that has two dates of four pixels. Half of the first date is nodata."""
    for year, values in (2019, [11, 12, -1, -1]), (2020, [21, 22, 23, 24]):
        write(WORK / f"rain/rain_{year}-07-01.tif", np.float32(values), 100, nodata=-1)
    with Cluster(WORK, 1, WORK) as nodes:
        yield nodes.address(0)


def run_job(address, **options):
    """Runs a job, and returns the URL of its page."""
    job = ab.Client(address).submit(WORK / "rain", **options)
    job.wait(progress=False)
    return f"{address}/#/job/{job.id}"


@pytest.fixture(scope="module")
def series(address):
    return run_job(address, index="rain", each="year", select="median")


def test_the_valid_fraction_is_that_of_the_period_shown(page, series):
    page.goto(series)
    for year, percent in (2020, 100), (2019, 50):
        page.get_by_role("combobox", name="Mosaic").select_option(f"rain_{year}")
        expect(page.get_by_text("% valid")).to_contain_text(f"pixels of 100 m, {percent} % valid")


@pytest.mark.parametrize(("seconds", "place"), [(1, "#job-summary"), (30, "#job-limit")])
def test_only_a_long_job_begins_with_advice_on_speed(page, series, seconds, place):
    def set_durations(route):
        summary = route.fetch().json()
        summary["usage"] |= {key: seconds for key in summary["usage"] if key.endswith("Seconds")}
        route.fulfill(json=summary)

    page.route("**/summary", set_durations)
    page.goto(series)
    expect(page.locator(place)).to_contain_text("Limited by")
    expect(page.get_by_text("Limited by")).to_be_visible(visible=place == "#job-limit")


def test_the_options_are_described_in_words(page, series):
    page.goto(series)
    expect(page.locator(".recipe")).to_contain_text("One result per year · Compositing method: median")


def test_two_trials_differ_in_title_and_download_name(page, address):
    downloads = set()
    for threshold, number in (5, ""), (15, " (2)"):
        formula = f"mean(rain[2020]) - mean(rain[2019]) > {threshold}"
        page.goto(run_job(address, expression={"wetter": formula}))
        expect(page.locator("main h1")).to_have_text(f"wetter, 2019 and 2020{number}")
        downloads.add(page.get_by_role("link", name="GeoTIFF").get_attribute("download"))
    assert len(downloads) == 2
