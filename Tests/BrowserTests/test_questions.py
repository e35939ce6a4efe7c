"""From a question to a link and a picture, in Chromium, against one real node on loopback."""

import json
import re
import urllib.request

from cluster import until
from nodes import estimate, granules, shoot
from playwright.sync_api import expect

# Where both scenes lie.
OVERLAP = {"north": 46.944, "west": 15.0305, "south": 46.942, "east": 15.0331}


def middle(page):
    """The middle of the map, in pixels of the page."""
    box = page.locator(".leaflet-container").bounding_box()
    return box["x"] + box["width"] * 0.42, box["y"] + box["height"] / 2


def ask(page, address, shots):
    """Each question fills the form, and takes back what the one before has filled."""
    page.goto(f"{address}/#/new")
    expect(page.locator(".own-scenes")).to_have_count(2)
    for side, degrees in OVERLAP.items():
        page.locator(f"input[name={side}]").fill(str(degrees))
        page.locator(f"input[name={side}]").blur()
    expect(page.locator("img.draft").last).to_be_visible()
    formula, each = page.locator("[name=expressions]"), page.locator("[name=each]")
    page.get_by_role("radio", name="Time series").check()
    expect(each).to_have_value("month")
    method = page.get_by_label("Compositing method")
    method.select_option("max")
    page.get_by_role("radio", name="Frequency").check()
    expect(each).to_have_value("")
    expect(formula).to_have_value("often = mean(ndvi > 0.5)")
    expect(method).to_be_disabled()
    page.get_by_label("True colour", exact=True).check()
    expect(method).to_be_enabled()
    expect(page.locator(".method-note")).to_contain_text("does not affect often")
    page.get_by_label("True colour", exact=True).uncheck()
    page.get_by_role("radio", name="Trend").check()
    expect(formula).to_be_visible()
    expect(formula).to_have_value("trend = slope(ndvi)")
    page.get_by_role("radio", name="Change").check()
    expect(formula).to_have_value(
        re.compile(r"change = median\(ndvi\[2024-.*\]\) - median\(ndvi\[2024-.*\]\)")
    )
    estimate(page)
    shoot(page, shots, "question")
    page.get_by_role("button", name="Start").click()


def read_map(page, address, job, shots):
    """A click shows what is behind a change; the view survives a reload, and becomes a picture."""
    page.goto(f"{address}/#/map/{job}")
    page.locator(".leaflet-left-pane .leaflet-tile-loaded").first.wait_for()
    x, y = middle(page)
    page.mouse.click(x, y)
    expect(page.locator(".dock")).to_contain_text("NDVI observations")
    shoot(page, shots, "change")
    page.goto("about:blank")
    page.goto(f"{address}/#/map/{job}")
    page.locator(".leaflet-left-pane .leaflet-tile-loaded").first.wait_for()
    page.get_by_role("button", name="Zoom in").click()
    page.get_by_role("button", name="Fit to view").click()
    expect(page).to_have_url(re.compile(r"range=.*at="))
    link = page.url
    page.reload()
    page.locator(".leaflet-left-pane .leaflet-tile-loaded").first.wait_for()
    expect(page).to_have_url(link)
    with page.expect_download() as saved:
        page.get_by_role("button", name="Save as PNG").click()
    saved.value.save_as(shots / "saved.png")
    picture = (shots / "saved.png").read_bytes()
    assert picture.startswith(b"\x89PNG") and len(picture) > 10000, f"the picture has {len(picture)} bytes"


def compare_fields(page, address, node, box, scenes, shots):
    """Two fields stand in one chart."""
    x, y = (box[0] + box[2]) / 2, (box[1] + box[3]) / 2
    points = {"west": [x - 0.001, y], "east": [x + 0.001, y]}
    features = [
        {"type": "Feature", "properties": {"name": name}, "geometry": {"type": "Point", "coordinates": place}}
        for name, place in points.items()
    ]
    fields = json.dumps({"type": "FeatureCollection", "features": features})
    inputs = {"scenes": scenes, "each": "date", "fields": fields, "radius": 100}
    request = urllib.request.Request(
        f"{address}/processes/mosaic/execution",
        json.dumps({"inputs": inputs}).encode(),
        {"Content-Type": "application/json"},
    )
    job = json.load(urllib.request.urlopen(request))["jobID"]
    until("the table is made", lambda: node.get(f"/jobs/{job}")["status"] == "successful")
    page.goto(f"{address}/#/job/{job}")
    page.get_by_label("Compare with").select_option(label="east")
    expect(page.locator(".curves")).to_contain_text(re.compile("west.*east"))
    page.locator(".curves").scroll_into_view_if_needed()
    shoot(page, shots, "fields")


def doubt(page):
    """A date on which little was clear is a ring, and the line passes it by."""
    marks = page.evaluate("""async () => {
      const { plot } = await import('/series-plot.js');
      const rows = [1, 0.01, 1].map((share, day) => ({ time: day * 864e5, label: '', value: share, share }));
      const chart = plot('ndvi', rows);
      return [chart.querySelectorAll('circle').length, chart.querySelectorAll('circle.doubtful').length];
    }""")
    assert marks == [3, 1], marks


def test_a_question_becomes_a_link_and_a_picture(page, scene_node, sample, shots):
    node = scene_node
    ask(page, node.address, shots)
    expect(page).to_have_url(re.compile("#/job/."))
    job = page.url.split("/")[-1]
    until("the change is made", lambda: node.get(f"/jobs/{job}")["status"] == "successful")
    assert node.get(f"/jobs/{job}/request")["inputs"]["select"] == "first"
    title = node.get(f"/jobs/{job}")["title"]
    assert re.fullmatch("change (near|at) .*: NDVI, 2024-07-13 .* minus 2024-07-10 .*", title), title
    read_map(page, node.address, job, shots)
    bounds = node.get(f"/jobs/{job}/tilejson.json")["bounds"]
    compare_fields(page, node.address, node, bounds, granules(sample(256)), shots)
    doubt(page)
