"""The page *New job* as a workspace: the preview of the draft, finished results as layers, and thumbnails."""

import csv
import io
import json
import re
import sys
import urllib.request

import pytest
from cluster import until
from function_jobs import HAS_SANDBOX
from nodes import (
    FORM_BACKDROP,
    JOB_BACKDROP,
    LARGE_WINDOW,
    at_rest,
    estimate,
    screenshot,
    shoot,
    skip_backdrop,
)
from playwright.sync_api import expect

# Both scenes cover this box.
OVERLAP = "15.0305,46.942,15.0331,46.944"


@pytest.fixture
def form(scene_node):
    """The URL of the form, on a node that has two scenes."""
    return f"{scene_node.address}/#/new"


def search_the_view(page, form):
    skip_backdrop(page, FORM_BACKDROP)
    page.goto(form)
    expect(page.locator(".own-scenes")).to_have_count(2)
    page.get_by_role("button", name="Use this view").click()
    expect(page.locator(".found .scene:not(.day)")).to_have_count(2)


def click_in(page, box, across, down):
    page.mouse.click(box["x"] + across * box["width"], box["y"] + down * box["height"])


def draw_triangle(page, box, left):
    for across, down in (left, 0.3), (left + 0.3, 0.3), (left, 0.7), (left, 0.7):
        click_in(page, box, across, down)


def finished_job(page, node):
    expect(page).to_have_url(re.compile("#/job/."))
    job = page.url.split("/")[-1]
    until("the job is complete", lambda: node.get(f"/jobs/{job}")["state"] == "complete")
    return job


def copied_request(page):
    page.locator("details:has(.copied)").evaluate("section => { section.open = true; }")
    page.get_by_label("Request format").select_option("JSON")
    expect(page.locator(".copied")).to_contain_text("indices")
    return json.loads(page.locator(".copied").text_content())


def test_the_preview_follows_edits_and_outlasts_a_mistake(page, form, shots):
    paths = []
    page.on("request", lambda request: paths.append(request.url.split("/")[-1]))
    page.goto(f"{form}/{OVERLAP}")
    state, image = page.locator(".preview-state"), page.locator("img.draft").last
    estimate(page)
    assert "preview" not in paths[paths.index("estimate") :]
    expect(state).to_have_text("Exact")

    page.get_by_text("Expressions", exact=True).click()
    formula = page.locator("[name=expressions]")
    formula.fill("twice = 2 * ndvi")
    expect(page.get_by_label("Previewed output")).to_have_value("twice")
    expect(state).to_have_text("Exact")
    unstretched = image.get_attribute("src")
    page.get_by_label("Value of the last colour").fill("9")
    page.keyboard.press("Enter")
    expect(image).not_to_have_attribute("src", unstretched)

    good = image.get_attribute("src")
    for text, mark in ("twice = 2 * ) ndvi", ")"), ("twice = 2 * ndvj", "ndvj"):
        formula.fill(text)
        expect(page.locator(".mistake mark")).to_have_text(mark)
        expect(state).to_have_text("Out of date")
        expect(image).to_have_attribute("src", good)
        if mark == ")":
            page.get_by_role("button", name="Find scenes").click()
            expect(page.locator(".end")).to_contain_text("Correct the marked formula.")
            expect(page.get_by_text("at character")).to_have_count(1)
    shoot(page, shots, "mistake")

    formula.fill("twice = 2 * ndvi")
    expect(state).to_have_text("Exact")
    expect(page.locator(".mistake")).to_have_count(0)
    with page.expect_request(f"**{FORM_BACKDROP}"):
        page.get_by_role("button", name="Zoom out").click()
    click_in(page, at_rest(page.locator("path.area")), 0.5, 0.5)
    twice, ndvi = (
        float(page.locator(f".popup [data-index={name}]").get_attribute("data-value"))
        for name in ("twice", "ndvi")
    )
    assert twice == pytest.approx(2 * ndvi, abs=1e-5)
    expect(page.locator(".dock section tbody tr")).to_have_count(2)
    formula.fill("twice = 3 * ndvi")
    expect(page.locator(".popup")).to_have_count(0)
    expect(page.locator(".dock")).to_be_hidden()


def test_a_change_and_its_table_take_at_most_twelve_actions(new_page, scene_node, shots):
    page = new_page(viewport=LARGE_WINDOW)
    skip_backdrop(page, FORM_BACKDROP)
    skip_backdrop(page, JOB_BACKDROP)
    page.goto(f"{scene_node.address}/#/jobs")
    actions = []

    def press(role, name):
        actions.append(name)
        page.get_by_role(role, name=name).first.click()

    press("link", "New job")
    expect(page.locator(".own-scenes")).to_have_count(2)
    expect(page.locator("details.data")).to_have_js_property("open", False)
    press("button", "Draw a box")
    actions.append("the box")
    west, east = sorted(
        (one.bounding_box() for one in page.locator(".own-scenes").all()), key=lambda b: b["x"]
    )
    page.mouse.click(east["x"] + 3, east["y"] + 0.4 * east["height"])
    page.mouse.click(west["x"] + west["width"] - 3, east["y"] + 0.5 * east["height"])
    press("radio", "Change")
    press("button", "Start")
    change = finished_job(page, scene_node)
    press("link", "Statistics for polygons")
    expect(page.locator(f".leaflet-job-{change}-pane img.leaflet-tile-loaded").first).to_be_visible()
    # The map has moved to the result, which fills the space between the panels.
    area = {"x": 300, "y": 310, "width": 300, "height": 200}
    for left in 0.1, 0.6:
        press("button", "Draw a zone")
        actions.append("a zone")
        draw_triangle(page, area, left)
    shoot(page, shots, "zones")
    press("button", "Start")
    table = finished_job(page, scene_node)

    assert len(actions) <= 12, actions
    assert scene_node.get(f"/jobs/{table}/request")["inputs"]["scenes"] == [f"job:{change}"]
    with urllib.request.urlopen(f"{scene_node.address}/artifacts/{table}/change.csv") as answer:
        rows = list(csv.DictReader(io.TextIOWrapper(answer)))
    assert [row["field"] for row in rows] == ["Zone 1", "Zone 2"]
    assert all(abs(float(row["mean"])) < 2 for row in rows)


def test_the_request_is_what_the_form_shows(page, form):
    skip_backdrop(page, FORM_BACKDROP)
    page.goto(f"{form}/{OVERLAP}")
    for name in "NDWI", "True colour", "Change":
        page.get_by_label(name, exact=True).check()
    expect(page.get_by_label("NDWI", exact=True)).not_to_be_checked()
    change = copied_request(page)
    assert (change["indices"], change["select"]) == (["truecolor"], "median")

    page.get_by_label("Zonal statistics", exact=True).check()
    for left in 0.1, 0.6:
        page.get_by_role("button", name="Draw a zone").click()
        draw_triangle(page, page.locator("path.area").bounding_box(), left)
    page.get_by_label("Name of zone 2").fill("Meadow")
    page.get_by_label("Remove zone 1").click()
    for _ in range(2):
        page.get_by_role("button", name="Zoom out").click()
        box = at_rest(page.locator("path.area"))
    # The zone begins at 0.3 of the box's height, and its name must not hide it.
    name = page.locator(".polygon-name", has_text="Meadow").bounding_box()
    assert box["y"] - 20 < name["y"] + name["height"] < box["y"] + 0.3 * box["height"]
    table = copied_request(page)
    assert table["expressions"] == change["expressions"]
    assert [zone["properties"]["name"] for zone in json.loads(table["fields"])["features"]] == ["Meadow"]
    link = page.url

    page.get_by_label("Mosaic", exact=True).check()
    mosaic = copied_request(page)
    assert not mosaic.keys() & {"fields", "expressions", "each"}
    assert mosaic["bbox"] == change["bbox"]

    page.get_by_role("button", name="Reset the form").click()
    expect(page.locator("[name=north]")).to_have_value("")
    page.goto(link)
    expect(page.locator(".preview-message")).to_contain_text("Check the request of the link")
    page.get_by_role("button", name="Show the preview").click()
    assert copied_request(page) == table


def test_a_preview_says_what_it_waits_for(page, form, shots):
    held = []
    page.route("**/mosaic/preview", lambda route: held.append(route))

    def answer(route):
        is_known = any(route.request.url.endswith(one.request.headers["x-arbutus-request"]) for one in held)
        route.fulfill(json={"wait": "waiting for archive" if is_known else None})

    page.route("**/waits/*", answer)
    page.goto(f"{form}/{OVERLAP}")
    expect(page.locator(".preview-message")).to_have_text("Waiting for archive.")
    expect(page.locator(".preview-state")).to_have_text("Updating…")
    screenshot(page, shots, "preview-waits")


def test_the_next_search_requests_a_failed_thumbnail_again(page, form):
    page.route("**/search/quicklook", lambda route: route.fulfill(status=502))
    search_the_view(page, form)

    def shows(selector):
        page.locator(".found").evaluate("list => list.scrollIntoView({ block: 'center' })")
        return page.locator(selector).count() == 2

    until("both thumbnails have failed", lambda: shows(".found .thumb.none"))
    page.unroute("**/search/quicklook")
    page.get_by_role("button", name="Find scenes").click()
    until("both thumbnails are shown", lambda: shows(".found .thumb img"))


@pytest.mark.skipif(not HAS_SANDBOX, reason="this system allows no user namespaces")
def test_a_function_is_previewed_and_started(page, start_nodes, sample, shots):
    settings = {"SCENE_ROOTS": str(sample(256)), "PYTHON": sys.executable, "MEMORY": "2GB"}
    [node] = start_nodes(1, {f"ARBUTUS_WORK_{name}": value for name, value in settings.items()})
    until("the node has read its folder", lambda: len(node.get("/scenes")["scenes"]) == 2)
    page.goto(f"{node.address}/#/new/{OVERLAP}")
    page.get_by_text("Python function", exact=True).click()
    code, good = (
        page.get_by_label("Python code"),
        "def höher(ds): pass\ndef f(ds):\n    return ds.assign(raised=ds.ndvi + 5)",
    )
    code.fill(good.replace("ndvi", "snow"))
    expect(page.locator(".preview-message")).to_contain_text("(line 3)")
    code.fill(good)
    page.get_by_label("Previewed output").select_option("raised")
    expect(page.locator(".preview-state")).to_have_text("Exact")
    assert "base64" not in page.url
    shoot(page, shots, "function")
    page.get_by_role("button", name="Start", exact=True).click()
    ndvi, raised = node.get(f"/jobs/{finished_job(page, node)}/summary")["products"]
    assert raised["mean"] == pytest.approx(ndvi["mean"] + 5)
