"""The preview answers a question without a job: true colour, hectares, a dragged threshold and a curve."""

import io
import json
import re

import numpy as np
import pytest
from cluster import until
from harness import WORK
from nodes import FORM_BACKDROP, LARGE_WINDOW, all_answered, at_rest, running_nodes, shoot
from PIL import Image
from playwright.sync_api import expect
from rasterio.warp import transform_bounds
from small_jobs import LEFT, TOP, granule

DAYS = "20160710", "20180710", "20200710"
Y, X = np.mgrid[:120, :160]
LAKE, SHALLOWS = np.hypot(X - 50, Y - 60) < 30, np.hypot(X - 50, Y - 60) < 40
CLEARING = X > 110
# A pixel at the central meridian of UTM covers this many hectares of ground.
PIXEL = 0.01 / 0.9996**2


def box(left, top, right, bottom):
    """Returns the bounds in degrees of some columns and rows."""
    return transform_bounds(
        32633, 4326, LEFT + 10 * left, TOP - 10 * bottom, LEFT + 10 * right, TOP - 10 * top
    )


@pytest.fixture(scope="module")
def node(work_folder):
    """NDWI is 0.6 in the lake, 0.2 in its shallows, and negative on land. A forest is cut before 2018."""
    for day in DAYS:
        is_cut = CLEARING & (day > DAYS[0])
        nir = np.select([LAKE, SHALLOWS, is_cut], [200, 533, 1200], 4000)
        bands = {"B02": 400, "B03": 800, "B04": np.where(is_cut, 1000, 400), "B08": nir}
        granule(day, **{name: np.broadcast_to(value, X.shape) + 1000 for name, value in bands.items()})
    with running_nodes(1, {"ARBUTUS_WORK_SCENE_ROOTS": str(WORK / "scenes")}) as [node]:
        until("the node has read its folder", lambda: len(node.get("/scenes")["scenes"]) == 3)
        yield node


def expect_hectares(page, pixels):
    yes = page.locator(".numbers [data-value='1']").last
    expect(yes).to_have_text(f"yes {pixels.sum() * PIXEL:.2f} ha")
    expect(page.locator(".preview-state")).to_have_text("Exact")


def colour_at(page, image, column, row):
    """Returns the colour on the screen at a pixel of the scenes."""
    place = {"x": image["x"] + image["width"] * column / 160, "y": image["y"] + image["height"] * row / 120}
    shot = page.screenshot(clip=place | {"width": 2, "height": 2})
    return Image.open(io.BytesIO(shot)).convert("RGB").getpixel((0, 0))


def test_three_actions_and_no_job_give_the_area_of_a_lake(new_page, node, shots):
    page = new_page(viewport=LARGE_WINDOW)
    page.goto(f"{node.address}/#/new")
    page.get_by_label("NDWI", exact=True).click()
    expect(page.get_by_label("Previewed output")).to_have_value("ndwi")
    page.get_by_role("button", name="Set a threshold").click()
    formula, slider = page.locator("[name=expressions]"), page.get_by_label("Threshold", exact=True)
    expect(formula).to_have_value("ndwi_high = median(ndwi) > 0")
    with all_answered(page):
        expect_hectares(page, SHALLOWS)
        expect(slider).to_be_enabled()
        expect(page.locator("img.land-image")).to_have_count(1)

    track, requests = slider.bounding_box(), []
    page.on("request", lambda request: FORM_BACKDROP in request.url and requests.append(request))
    page.mouse.move(track["x"] + track["width"] / 2, track["y"] + 20)
    page.mouse.down()
    page.mouse.move(track["x"] + 0.85 * track["width"], track["y"] + 20, steps=3)
    expect(formula).to_have_value(re.compile(r"> 0\.[345]\d*$"))
    expect(page.locator("canvas.dragged")).to_be_visible()
    dragged = re.search(r"about ([\d.]+) ha", page.locator(".threshold output").inner_text())
    assert float(dragged[1]) == pytest.approx(LAKE.sum() * PIXEL, rel=0.03)
    assert not requests
    page.mouse.up()
    expect_hectares(page, LAKE)
    expect(page.locator("canvas.dragged")).to_have_count(0)
    expect(page.locator(".threshold output")).to_contain_text(f": {LAKE.sum() * PIXEL:.2f} ha")
    shoot(page, shots, "lake")

    land = at_rest(page.locator(".own-scenes").last)
    lake, forest = colour_at(page, land, 50, 60), colour_at(page, land, 100, 100)
    page.get_by_label("Opacity").fill("0")
    assert colour_at(page, land, 100, 100) == forest and forest[1] > max(forest[0], forest[2])
    assert colour_at(page, land, 50, 60) != lake
    page.get_by_role("button", name="Invert").click()
    expect_hectares(page, ~LAKE)
    formula.fill("wet = not median(ndwi) < 0.4")
    expect_hectares(page, LAKE)
    expect(page.locator(".threshold output")).to_have_text("median(ndwi) < 0.4")
    formula.fill("wet = 0 < ndwi < 0.4")
    expect(slider).to_be_hidden()
    assert node.get("/jobs")["jobs"] == []


def test_zones_get_their_means_and_a_curve_shows_when_the_forest_was_cut(new_page, node, shots):
    page = new_page(viewport=LARGE_WINDOW)
    page.goto(f"{node.address}/#/new/{','.join(map(str, box(0, 0, 160, 120)))}")
    page.get_by_role("radio", name="Change").check()
    page.locator("[name=expressions]").fill("change = median(ndvi[2020]) - median(ndvi[2016])")
    expect(page.locator(".numbers [data-mean]")).to_have_text(re.compile("mean \N{MINUS SIGN}0.2"))
    expect(page.locator(".preview-state")).to_have_text("Exact")
    area = at_rest(page.locator("path.area"))
    page.mouse.click(area["x"] + 0.8 * area["width"], area["y"] + area["height"] / 2)
    expect(page.locator(".dock section td")).to_have_text(["0.8182", "0.0909", "0.0909"])
    shoot(page, shots, "curve")

    def zone(name, left):
        west, south, east, north = box(left, 10, left + 10, 20)
        ring = [[west, south], [east, south], [east, north], [west, north], [west, south]]
        shape = {"type": "Polygon", "coordinates": [ring]}
        return {"type": "Feature", "properties": {"name": name}, "geometry": shape}

    zones = {"type": "FeatureCollection", "features": [zone("forest", 95), zone("clearing", 120)]}
    upload = {"name": "zones.geojson", "mimeType": "application/json", "buffer": json.dumps(zones).encode()}
    page.locator(".zones input[type=file]").set_input_files(upload)
    expect(page.locator(".numbers h3")).to_have_text(["forest", "clearing", "In view"])
    expect(page.locator(".numbers [data-mean]")).to_contain_text(["mean 0", "mean \N{MINUS SIGN}0.7273"])
    shoot(page, shots, "zones")


def test_a_remedy_names_a_field_of_the_form(page, node):
    page.goto(f"{node.address}/#/new/{','.join(map(str, box(0, 0, 160, 120)))}")
    page.get_by_text("Time series options").click()
    condition = page.get_by_label("Observation filter")
    condition.fill("ndvi")
    condition.blur()
    remedy = page.get_by_text("“Observation filter: ").inner_text()
    condition.fill(re.findall("“Observation filter: (.*?)”", remedy)[-1])
    expect(page.locator(".numbers [data-mean]")).to_have_text("mean 0.8182")
    labels = page.evaluate("async () => (await import('./option-words.js')).labels")
    shown = page.evaluate("""() => Object.fromEntries([...document.querySelectorAll('form [name]')].map(
        (field) => [field.name, field.closest('.rule')?.querySelector('label')?.textContent]))""")
    compared = {key: shown[key] for key in labels if shown.get(key)}
    assert len(compared) > 30
    assert compared == {key: text for key, text in compared.items() if text.startswith(labels[key])}


def test_true_colour_says_what_it_waits_for_and_ends_with_the_page(page, node):
    def hold_true_colour(route):
        if "truecolor" not in route.request.post_data:
            route.continue_()

    page.route(f"**{FORM_BACKDROP}", hold_true_colour)
    page.route("**/waits/*", lambda route: route.fulfill(json={"wait": "waiting for a server"}))
    page.goto(f"{node.address}/#/new/{','.join(map(str, box(0, 0, 160, 120)))}")
    expect(page.locator(".land-note")).to_have_text("The true colour is still loading. Waiting for a server.")
    expect(page.locator(".preview-state")).to_have_text("Exact")
    with page.expect_event("requestfailed", lambda request: "truecolor" in (request.post_data or "")):
        page.get_by_role("link", name="Jobs").click()
