"""A real forest: `arbutus view` explains its change, and the form finds the same one without edits."""

import csv
import re
import shutil
import subprocess

import pytest
from cluster import until
from harness import PROGRAM, ROOT, WORK
from nodes import FORM_BACKDROP, JOB_BACKDROP, LARGE_WINDOW, estimate, shoot, skip_backdrop, viewing
from playwright.sync_api import expect

DATA = ROOT / ".build-data"
CHANGE = "change = median(ndvi[2020]) - median(ndvi[2016])"
CAPTION = "NDVI, summer 2020 minus summer 2016"


def run(out, *words):
    common = ["forest/forest.nc", "--offset", "0", "--months", "6-8", "--store", "store"]
    subprocess.run([PROGRAM, "run", *common, "--out", out, *words], cwd=WORK, check=True, capture_output=True)


def read_change(page, shots):
    for text in [CAPTION, CHANGE, "loss", "gain"]:
        expect(page.locator(".card")).to_contain_text(text)
    expect(page.locator(".leaflet-control-attribution")).to_contain_text("Copernicus Sentinel data 2016")
    expect(page.get_by_label("True colour underneath")).to_be_visible()
    page.mouse.click(640, 420)
    expect(page.locator(".dock section .period")).to_have_count(2)
    expect(page.locator(".dock section polyline")).to_have_count(2)
    expect(page.locator(".popup [data-index=cut]")).to_have_text("no")
    expect(page.locator(".popup")).to_contain_text(re.compile(r"BeforeNDVI 0\.\d+.*AfterNDVI 0\.\d+"))
    shoot(page, shots, "change")
    expect(page.locator(".notice")).to_have_count(0)
    page.get_by_label("Index of").select_option("cut")
    expect(page.locator(".classes")).to_contain_text("yes 3.17 ha")
    page.get_by_role("link", name="Edit a copy").click()
    expect(page.locator("[name=expressions]")).to_have_value(re.compile(re.escape(CHANGE)))
    expect(page.locator("[name=months]")).to_have_value("6-8")
    estimate(page)
    page.get_by_role("radio", name="Change").check()
    expect(page.get_by_label("Before", exact=True)).to_have_value("2016-06/2016-08")
    page.get_by_role("button", name="Start").click()
    expect(page.locator(".downloads")).to_contain_text("Download this result to keep it")
    shoot(page, shots, "temporary")


@pytest.fixture(autouse=True)
def cube():
    (WORK / "forest").mkdir(exist_ok=True)
    return shutil.copy(DATA / "forest.nc", WORK / "forest/forest.nc")


def test_view_explains_a_change(new_page, shots):
    page = new_page(viewport=LARGE_WINDOW)
    skip_backdrop(page, FORM_BACKDROP)
    run("change", "--expression", CHANGE, "--expression", "cut = change < -0.2")
    with viewing(page, "change"):
        read_change(page, shots)


def test_view_shows_the_curves_of_plots(page, shots):
    (WORK / "plots.csv").write_text("name,lon,lat\ncut,22.15448,45.2002\nstanding,22.15293,45.20074\n")
    run("plots", "--each", "date", "--fields", "plots.csv", "--radius", "20")
    with viewing(page, "plots"):
        expect(page.locator(".tables .series")).to_be_in_viewport()
        expect(page.locator("img.backdrop")).to_have_css("opacity", "1")
        shoot(page, shots, "plots")


def test_view_compares_dates_without_the_scenes(new_page, cube, shots):
    page = new_page(viewport=LARGE_WINDOW)
    run("summers", "--each", "year", "--select", "median")
    cube.unlink()
    with viewing(page, "summers"):
        page.get_by_role("button", name="Compare dates").click()
        expect(page.locator(".swipe-line span")).to_have_text(["NDVI 2015", "NDVI 2020"])
        page.mouse.click(640, 420)
        expect(page.locator(".dock circle")).to_have_count(6)
        shoot(page, shots, "dates")
        with page.expect_download() as saved:
            page.get_by_role("button", name="Download CSV").click()
        rows = list(csv.DictReader(saved.value.path().read_text().splitlines()))
        assert [row["date"] for row in rows] == [str(year) for year in range(2015, 2021)]
        expect(page.locator(".dock td")).to_contain_text([f"{float(row['ndvi']):.4f}" for row in rows])


def test_the_form_finds_the_change_without_edits(page, start_nodes, shots):
    [node] = start_nodes(1, {"ARBUTUS_WORK_SCENE_ROOTS": str(DATA / "forest")})
    until("the node has read its folder", lambda: len(node.get("/scenes")["scenes"]) == 140)
    skip_backdrop(page, FORM_BACKDROP)
    skip_backdrop(page, JOB_BACKDROP)
    page.goto(f"{node.address}/#/new/22.1449,45.1996,22.1595,45.21")
    expect(page.get_by_role("button", name="All dates")).to_be_visible()
    page.get_by_role("radio", name="Change").check()
    expect(page.get_by_label("Before", exact=True)).to_have_value("2016-06/2016-08")
    expect(page.get_by_label("After", exact=True)).to_have_value("2020-06/2020-08")
    estimate(page)
    shoot(page, shots, "form")
    page.get_by_role("button", name="Start").click()
    expect(page.get_by_role("link", name="GeoTIFF")).to_be_visible()
    expect(page.locator(".side")).to_contain_text(CAPTION)
    shoot(page, shots, "job")
