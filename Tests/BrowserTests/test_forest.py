#!/usr/bin/env python3
"""A real forest: `arbutus view` explains its change, and the form finds the same one without edits.

usage: forest.py ARBUTUS UNUSED WORK-FOLDER CHROMIUM
"""

import contextlib
import pathlib
import re
import subprocess
import sys

from nodes import Node, estimate, free_port, launch, shoot, until
from playwright.sync_api import expect, sync_playwright

PROGRAM, WORK = sys.argv[1], pathlib.Path(sys.argv[3])
DATA = pathlib.Path(__file__).resolve().parents[2] / ".build-data"
CHANGE = "change = median(ndvi[2020]) - median(ndvi[2016])"
CAPTION = "NDVI, summer 2020 minus summer 2016"


def run(out, *words):
    common = ["forest/forest.nc", "--offset", "0", "--months", "6-8", "--store", "store"]
    subprocess.run([PROGRAM, "run", *common, "--out", out, *words], cwd=WORK, check=True, capture_output=True)


@contextlib.contextmanager
def viewing(page, name):
    """From another folder than the run's. The result stays as it was."""
    before = {path: path.read_bytes() for path in (WORK / name).iterdir()}
    with subprocess.Popen([PROGRAM, "view", WORK / name], stdout=subprocess.PIPE, text=True, cwd="/") as view:
        try:
            page.goto(view.stdout.readline().strip())
            yield
        finally:
            page.goto("about:blank")
            view.terminate()
    assert view.returncode == 0
    assert before == {path: path.read_bytes() for path in (WORK / name).iterdir()}


def read_change(page):
    for text in [CAPTION, CHANGE, "loss", "gain"]:
        expect(page.locator(".card")).to_contain_text(text)
    expect(page.locator(".leaflet-control-attribution")).to_contain_text("Copernicus Sentinel data 2016")
    expect(page.get_by_label("True colour behind it")).to_be_visible()
    page.mouse.click(640, 420)
    expect(page.locator(".dock section .period")).to_have_count(2)
    expect(page.locator(".dock section polyline")).to_have_count(2)
    expect(page.locator(".popup [data-index=cut]")).to_have_text("no")
    shoot(page, WORK, "change")
    page.get_by_label("Index of").select_option("cut")
    expect(page.locator(".classes")).to_contain_text("yes 3.17 ha")
    page.get_by_role("link", name="Edit and run again").click()
    expect(page.locator("[name=expressions]")).to_have_value(re.compile(re.escape(CHANGE)))
    expect(page.locator("[name=months]")).to_have_value("6-8")
    estimate(page)
    page.get_by_label("A change").check()
    expect(page.get_by_label("Before", exact=True)).to_have_value("2016-06/2016-08")


def ask_change(page):
    port = free_port()
    node = Node(
        PROGRAM, WORK / "node", port, free_port(), port, {"ARBUTUS_WORK_SCENE_ROOTS": str(DATA / "forest")}
    )
    try:
        until("the node has read its folder", lambda: len(node.get("/scenes")["scenes"]) == 140)
        page.goto(f"http://127.0.0.1:{node.web}/#/new/22.1449,45.1996,22.1595,45.21")
        expect(page.get_by_role("button", name="All dates")).to_be_visible()
        page.get_by_label("A change").check()
        expect(page.get_by_label("Before", exact=True)).to_have_value("2016-06/2016-08")
        expect(page.get_by_label("After", exact=True)).to_have_value("2020-06/2020-08")
        estimate(page)
        shoot(page, WORK, "form")
        page.get_by_role("button", name="Start").click()
        expect(page.get_by_role("link", name="GeoTIFF")).to_be_visible()
        expect(page.locator(".side")).to_contain_text(CAPTION)
        shoot(page, WORK, "job")
    finally:
        page.goto("about:blank")
        node.kill()


def main():
    (WORK / "forest").mkdir(parents=True)
    (WORK / "forest/forest.nc").write_bytes((DATA / "forest.nc").read_bytes())
    (WORK / "plots.csv").write_text("name,lon,lat\ncut,22.15448,45.2002\nstanding,22.15293,45.20074\n")
    run("change", "--expression", CHANGE, "--expression", "cut = change < -0.2")
    run("summers", "--each", "year", "--select", "median")
    run("plots", "--each", "date", "--fields", "plots.csv", "--radius", "20")
    with sync_playwright() as player:
        page = launch(player, sys.argv[4]).new_page(viewport={"width": 1360, "height": 860}, locale="en-US")
        problems = []
        page.on("pageerror", lambda error: problems.append(str(error)))
        with viewing(page, "change"):
            read_change(page)
        with viewing(page, "plots"):
            expect(page.locator(".tables .series")).to_be_in_viewport()
            expect(page.locator("img.backdrop")).to_have_css("opacity", "1")
            shoot(page, WORK, "plots")
        ask_change(page)
        (WORK / "forest/forest.nc").unlink()
        with viewing(page, "summers"):
            page.get_by_role("button", name="Compare dates").click()
            expect(page.locator(".swipe-line span")).to_have_text(["NDVI 2015", "NDVI 2020"])
            page.mouse.click(640, 420)
            expect(page.locator(".dock circle")).to_have_count(6)
            shoot(page, WORK, "dates")
        assert not problems, problems


main()
