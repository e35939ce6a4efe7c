"""Brings the browser to what each screenshot of the manual shows, and saves it with --update-manual.

Clocks and fonts differ between runs, so the tests compare texts with the manual instead of pixels.
"""

import io
import re
import subprocess

import examples
import figures
import pytest
from cluster import until
from harness import PROGRAM, ROOT, WORK
from lab import notebook, run_notebook
from nodes import all_answered, at_rest, estimate, viewing
from PIL import Image
from playwright.sync_api import expect

pytestmark = pytest.mark.nightly

FOREST = ["forest.nc", "--offset", "0", "--months", "6-8"]
CHANGE = ["--expression", "change = median(ndvi[2020]) - median(ndvi[2016])"]
TITLE = "NDVI, summer 2020 minus summer 2016"
SHARP = {"has_basemap": True, "device_scale_factor": 1}


def manual(name):
    return (ROOT / f"docs/how-to/{name}.md").read_text(encoding="utf-8")


def arbutus(*words):
    return subprocess.check_output([PROGRAM, *words], text=True).strip()


@pytest.fixture(scope="module", autouse=True)
def scenes(work_folder):
    subprocess.run([ROOT / "scripts/fetch-scenes", "."], check=True)


@pytest.fixture
def open_page(new_page):
    return lambda width, height: new_page(viewport={"width": width, "height": height}, **SHARP)


@pytest.fixture
def illustrate(pytestconfig):
    def take(element, name):
        until(
            "the images have loaded and faded in",
            lambda: element.locator("img.leaflet-tile, img.leaflet-image-layer").evaluate_all(
                "images => images.every((one) => one.complete && getComputedStyle(one).opacity === '1')"
            ),
        )
        image = Image.open(io.BytesIO(element.screenshot())).convert("RGB")
        is_renewed = pytestconfig.getoption("update_manual")
        figures.save(image, (ROOT / "docs/images" if is_renewed else WORK) / name, colours=256)

    return take


def test_the_viewer_plots_a_pixel_of_a_clearing(open_page, illustrate):
    page = open_page(1340, 870)
    arbutus("run", *FOREST, *CHANGE, "--out", "change")
    with viewing(page, "change"):
        expect(page.locator(".card")).to_contain_text(TITLE)
        expect(page.locator(".leaflet-control-attribution")).to_contain_text("True colour")
        page.locator(".card summary", has_text="Files").click()
        at_rest(page.locator(".leaflet-container"))
        with all_answered(page):
            page.mouse.click(546, 550)
            expect(page.locator(".dock section .period")).to_have_count(2)
            at_rest(page.locator(".popup"))
        assert float(page.locator(".popup .value").get_attribute("data-value")) < -0.2
        illustrate(page.locator("main"), "answer.png")


def test_the_form_previews_the_change_and_measures_the_loss(open_page, start_nodes, illustrate):
    [node], page = start_nodes(1), open_page(1320, 800)
    page.goto(f"{node.address}/#/new")
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill(str(WORK / "forest.nc"))
    estimate(page)
    page.get_by_text("Output files and input bands").click()
    page.get_by_label("Offset").fill("0")
    layers = page.locator("details", has_text="In the scenes").last
    with all_answered(page):
        page.get_by_role("radio", name="Change").check()
        expect(layers).to_contain_text(TITLE)
        expect(layers).to_contain_text("\N{MINUS SIGN}0.03623")
        estimate(page)
    illustrate(page.locator("main"), "form.png")

    threshold, area = re.search(r"fell by more than (\S+) on (\S+ ha)", manual("WebUI")).groups()
    page.get_by_role("button", name="Set a threshold").click()
    with all_answered(page):
        formulas = page.locator("[name=expressions]")
        expect(formulas).to_have_value(re.compile("change_low"))
        formulas.fill(re.sub(r"< \S+$", f"< -{threshold}", formulas.input_value()))
        formulas.blur()
        expect(page.locator(".threshold output")).to_contain_text(f"{threshold}: {area}")
        expect(page.locator("img.land-image")).to_have_count(1)
        estimate(page)
    illustrate(page.locator("main"), "threshold.png")


def test_the_notebook_shows_the_mean_of_the_change(new_context, illustrate):
    text = manual("NotebookMaps")
    cell = re.search(r"```python\n(.*?)```", text, re.S)[1]
    # The tiles of the base map would come from the internet.
    cell = cell.replace("ab.explore(", "m = ab.explore(") + "m.remove(m.layers[0])\nm"
    page = new_context(viewport={"width": 1180, "height": 800}, **SHARP).new_page()
    with notebook(cell) as url:
        run_notebook(page, url)
        frame = page.locator(".leaflet-container")
        expect(frame).to_contain_text(re.search('The panel reads "(.*?)"', text)[1])
        frame.click(position={"x": 458, "y": 243})
        expect(frame).to_contain_text("Value: ")
        illustrate(frame, "notebook.png")


def test_the_data_share_lists_the_plots(open_page, start_nodes, illustrate):
    [node], page = start_nodes(1), open_page(1200, 660)
    with examples.Reader(WORK / "share").session() as reader:
        reader.console(f"export ARBUTUS_NODES={node.address}")
        for step in examples.steps(manual("DataShare").partition("![")[0]):
            reader.check(step)
    job = arbutus("submit", *FOREST, *CHANGE, "--node", node.address)
    arbutus("watch", job, "--node", node.address)
    page.goto(f"{node.address}/#/share")
    for name in "Clearing", "Old stand":
        expect(page.get_by_role("option").filter(has_text=name)).to_contain_text("ana · shared")
    with all_answered(page):
        page.get_by_text("Overlays and mosaics").click()
        page.get_by_label("Add a mosaic").select_option(index=1)
        page.get_by_text("Layers on the map: 1").click()
        expect(page.locator(".leaflet-tile-loaded").first).to_be_visible()
    illustrate(page.locator("main"), "share.png")


def test_two_pages_tell_of_a_takeover(open_page, start_nodes, illustrate):
    # The job has 120 tasks. Each node pauses after 35, so that the job cannot end before the kill.
    (hold := WORK / "hold").write_text("35")
    home, victim, _ = start_nodes(3, {"ARBUTUS_HOLD": str(hold)}, prefix="vm")
    lakes = ["lakes", "--offset", "0", "--mask", "none", "--resolution", "1", "--type", "int16"]
    job = arbutus("submit", *lakes, "--node", victim.address)
    until("tasks are done", lambda: home.get(f"/jobs/{job}/tasks").get("progress", {}).get("done", 0) > 70)
    victim.kill()
    hold.unlink()
    until("the job is complete", lambda: home.get(f"/jobs/{job}")["state"] == "complete")

    page = open_page(1400, 770)
    page.goto(f"{home.address}/#/cluster")
    expect(page.locator('.events li[data-kind="died"]')).to_contain_text("vm2 was declared dead")
    expect(page.locator('.events li[data-kind="takeover"]')).to_contain_text("from vm2")
    expect(page.locator(".resilience")).to_contain_text("Can I lose a node now? Yes.")
    expect(page.locator('tr[data-state="alive"] svg.activity')).to_have_count(4)
    illustrate(page.locator("main"), "cluster.png")

    page = open_page(1280, 940)
    page.goto(f"{home.address}/#/job/{job}")
    expect(page.locator(".head .news")).to_contain_text("took over as coordinator from vm2")
    with all_answered(page):
        page.get_by_label("Show tasks").check()
    page.get_by_text("Download the report").evaluate("link => link.scrollIntoView(false)")
    illustrate(page.locator("main"), "job.png")
