"""The pages with maps in Chromium without a window, against one real node on loopback.

Makes two mosaics and opens the map: it shows the newest one, compares it with the other, and reads a pixel by
keyboard. Then on a phone: index, legend and opacity are there, and a finger draws the area of a new mosaic. What tells
mosaics and their files apart is checked, too, true colour behind an index, and fields with their curves.
"""
import csv
import io
import json
import pathlib
import re
import shutil
import subprocess
import time
import urllib.request

import onnx
import pytest
from playwright.sync_api import expect

import catalogue
from cluster import until
from harness import PROGRAM, WORK
from nodes import LARGE_WINDOW, at_rest, granules, running_nodes, screenshot, shoot


def submit(node, scenes, title, indices, end="complete", **rules):
    inputs = {"title": title, "scenes": scenes, "indices": indices, **rules}
    body = json.dumps({"inputs": inputs}).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{node.web}/processes/mosaic/execution", body,
                                     {"Content-Type": "application/json"})
    with urllib.request.urlopen(request) as answer:
        job = json.load(answer)["jobID"]
    until(f"{title} is complete", lambda: node.get(f"/jobs/{job}")["state"] == end)
    return job


def date(page, times):
    """Gives the jobs times of their own: these two may have ended within a second."""
    def answer(route):
        known = route.fetch().json()
        for job in known["jobs"]:
            job["finished"] = times[job["jobID"]]
        route.fulfill(json=known)

    page.route(re.compile(r"/jobs\?"), answer)


def see_newest(page, old, new):
    """The newest mosaic is open and marked; the list folds; another one opens from it."""
    rows = page.locator(".mosaics a")
    expect(rows.first).to_contain_text("New")
    expect(page.locator(".mosaics a[aria-current]")).to_have_attribute("data-job", new)
    page.locator(".leaflet-left-pane .leaflet-tile-loaded").first.wait_for()
    expect(page.get_by_role("link", name="GeoTIFF")).to_have_attribute("href", f"artifacts/{new}/ndwi.tif")
    page.locator(".mosaics summary").click()
    expect(rows.first).to_be_hidden()
    page.locator(".mosaics summary").click()
    rows.last.click()
    expect(page.locator(".mosaics a[aria-current]")).to_have_attribute("data-job", old)
    rows.first.click()
    expect(page.locator(".mosaics a[aria-current]")).to_have_attribute("data-job", new)


def compare(page, old, new):
    """A line between two mosaics, which arrow keys move; a click reads the mosaic on its side."""
    page.get_by_label("Compare with").select_option(label="Old")
    line = page.get_by_label("Divider between the two images")
    expect(line).to_be_visible()
    expect(page.locator(".mosaics a[aria-current]")).to_have_count(2)
    assert page.url.split("/?")[0].endswith(f"#/map/{new}/{old}"), page.url
    cut = "pane => document.querySelector(pane).style.clipPath"
    before = page.evaluate(cut, ".leaflet-left-pane")
    line.focus()
    page.keyboard.press("ArrowLeft")
    assert before and page.evaluate(cut, ".leaflet-left-pane") != before, "the line did not move"
    area = page.locator(".leaflet-container").bounding_box()
    for share, index in ((0.35, "ndwi"), (0.55, "ndvi")):
        page.mouse.click(area["x"] + area["width"] * share, area["y"] + area["height"] * 0.55)
        expect(page.locator(".popup .value").first).to_have_attribute("data-index", index)
        stay_clear(page, ".leaflet-control-zoom", ".aside .card")
        page.keyboard.press("Escape")
        expect(page.locator(".popup")).to_have_count(0)
    page.get_by_label("Compare with").select_option(label="Nothing")
    expect(line).to_have_count(0)
    assert page.evaluate(cut, ".leaflet-left-pane") == "", "half of the mosaic is still hidden"


def read_by_keyboard(page):
    """Tab leads to the map, arrow keys move a cross over it, and Enter reads the pixel below."""
    page.locator("#theme").focus()
    page.keyboard.press("Tab")
    expect(page.locator(".leaflet-container")).to_be_focused()
    pixels = []
    for keys in (["ArrowLeft"], ["ArrowLeft", "ArrowDown"]):
        for key in keys:
            page.keyboard.press(key)
        assert not page.locator(".cross").evaluate("cross => cross.hidden"), "there is no cross"
        page.keyboard.press("Enter")
        place = page.locator(".popup dl").last.locator("dd").nth(1)
        expect(place).to_contain_text(",")
        pixels.append([int(text) for text in place.inner_text().split(",")])
        page.keyboard.press("Escape")
        expect(page.locator(".popup")).to_have_count(0)
        expect(page.locator(".leaflet-container")).to_be_focused()
    assert pixels[1][0] < pixels[0][0] and pixels[1][1] > pixels[0][1], f"the cross went from pixel to pixel {pixels}"


def stay_clear(page, *others):
    """The values of a pixel lie wholly on the map, beside what else lies there."""
    popup = page.locator(".leaflet-popup-content-wrapper")
    expect(page.locator(".dock table").first).to_be_visible()
    box = at_rest(popup)
    area = page.locator(".leaflet-container").bounding_box()
    assert box["y"] >= area["y"] and box["y"] + box["height"] <= area["y"] + area["height"], f"{box} is not in {area}"
    for name in others:
        other = page.locator(name).first.bounding_box()
        lies_over = all(box[side] < other[side] + other[size] and other[side] < box[side] + box[size]
                        for side, size in (("x", "width"), ("y", "height")))
        assert not lies_over, f"the values at {box} meet {name} at {other}"


def tell_apart(page):
    """The files of two indices differ in their names."""
    files = [{"href": f"/artifacts/x/{name}.tif"} for name in ("ndvi", "ndsi")]
    page.route("**/jobs/x/sheets", lambda route: route.fulfill(json={"sheets": [{}]}))
    for title, expected in (("ndvi, ndsi", ["ndvi.tif", "ndsi.tif"]),
                            ("a" * 90 + " (2)", [f"{'a' * 64}-{'a' * 13}-2-nd{x}i.tif" for x in "vs"]),
                            ("NDVI Cranbrook", ["NDVI-Cranbrook-ndvi.tif", "NDVI-Cranbrook-ndsi.tif"])):
        item = {"assets": dict(enumerate(files)), "properties": {"title": title}}
        page.route("**/items/x", lambda route, _, item=item: route.fulfill(json=item))
        boxes = page.evaluate_handle("""async () => {
          const { downloads } = await import('/downloads.js');
          return ['ndvi', 'ndsi'].map((index) => downloads('x', index));
        }""")
        until("the links are there", lambda boxes=boxes: boxes.evaluate("all => all.every((one) => one.firstChild)"))
        assert "arbutus fetch x" in boxes.evaluate("all => all[0].textContent"), "the sheets are not mentioned"
        found = boxes.evaluate("all => all.map((one) => one.querySelector('a').download)")
        assert found == expected, found
        page.unroute("**/items/x")


def see_land(page, address, job):
    """True colour lies behind an index of the same job until the reader takes it away, and has colours for values."""
    page.goto(f"{address}/#/map/{job}")
    index, land = page.get_by_label("Index of Land"), page.get_by_label("True colour underneath")
    layers = page.locator(".leaflet-left-pane .leaflet-layer")
    expect(index).to_have_value("truecolor")
    expect(land).to_be_hidden()
    area = page.locator(".leaflet-container").bounding_box()
    page.mouse.click(area["x"] + area["width"] * 0.4, area["y"] + area["height"] * 0.5)
    expect(page.locator(".popup .value .swatch")).to_have_attribute("title", re.compile("^#[0-9a-f]{6}$"))
    page.keyboard.press("Escape")
    index.select_option(value="ndvi")
    expect(land).to_be_checked()
    expect(layers).to_have_count(2)
    land.uncheck()
    expect(layers).to_have_count(1)
    # Nodata is hatched, unless the mosaic is translucent.
    expect(page.locator(".nodata-layer canvas").first).to_be_visible()
    page.get_by_label("Opacity").fill("0.5")
    expect(page.locator(".nodata-layer")).to_have_css("opacity", "0")


def move_through_time(page, node, address, scenes):
    """A slider shows the dates of a series, and keeps the index."""
    job = submit(node, scenes, "Series", ["ndvi", "ndwi"], each="date")
    page.goto(f"{address}/#/map/{job}")
    pick, slider = page.get_by_label("Index of Series"), page.get_by_label("Date", exact=False).first
    expect(pick).to_have_value(re.compile("ndvi_2024-07-15"))
    pick.select_option("ndwi_2024-07-15")
    slider.focus()
    page.keyboard.press("ArrowLeft")
    expect(pick).to_have_value("ndwi_2024-07-10")
    expect(page.locator("output", has_text="2024-07-10")).to_be_visible()
    assert page.locator(".leaflet-left-pane .leaflet-layer").count() == 1, "the former date is still on the map"
    page.get_by_role("button", name="Compare dates").click()
    expect(page.locator(".swipe-line span")).to_have_text(["NDWI 2024-07-10", "NDWI 2024-07-15"])


def start_untitled(page, address, scenes):
    """The title of a mosaic that was started is not that of the next one."""
    page.goto(f"{address}/#/new")
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill("\n".join(scenes))
    page.get_by_text("Title, compositing and grid").click()
    page.locator("input[name=title]").fill("Once")
    page.get_by_role("button", name="Start").click()
    page.wait_for_url("**/#/job/*")
    page.goto(f"{address}/#/new")
    expect(page.locator("textarea[name=scenes]")).to_have_value("\n".join(scenes))
    expect(page.locator("input[name=title]")).to_have_value("")


def paste_area(page, address):
    """Four numbers in one field are the four sides."""
    page.goto(f"{address}/#/new")
    field = page.locator("input[name=south]")
    field.evaluate("""(field) => {
        const clipboardData = new DataTransfer();
        clipboardData.setData('text', 'bbox=[14.9, 46.7, 15.4, 47.1]');
        field.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    }""")
    for side, value in {"west": "14.9", "south": "46.7", "east": "15.4", "north": "47.1"}.items():
        expect(page.locator(f"input[name={side}]")).to_have_value(value)


def see_request(page, address, scenes):
    """The form's request can be taken to a terminal, a notebook and other programs."""
    page.goto(f"{address}/#/new")
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill("\n".join([*scenes, "/data/it's here"]))
    page.get_by_text("Copy as a command, Python or JSON").click()
    text = page.locator("details:has(summary:text('Copy as a command, Python or JSON')) pre")
    expect(text).to_contain_text("arbutus submit")
    expect(text).to_contain_text("'/data/it'\\''s here'")
    expect(text).to_contain_text("--index ndvi")
    page.get_by_label("Request format").select_option("Python")
    expect(text).to_contain_text(f'ab.Client("{address}").submit(')
    compile(text.text_content(), "request", "exec")
    page.get_by_label("Request format").select_option("JSON")
    assert json.loads(text.text_content())["scenes"][:-1] == scenes


def edit_model(page, node, scenes, shots):
    """A model is uploaded in the form, and comes back as one line when the job is edited."""
    inputs = [onnx.helper.make_tensor_value_info("x", onnx.TensorProto.FLOAT, [None, 1])]
    outputs = [onnx.helper.make_tensor_value_info("y", onnx.TensorProto.FLOAT, [None, 1])]
    double = onnx.helper.make_node("LinearRegressor", ["x"], ["y"], domain="ai.onnx.ml", coefficients=[2.0], intercepts=[0.0])
    model = onnx.helper.make_model(onnx.helper.make_graph([double], "double", inputs, outputs)).SerializeToString()
    page.goto(f"{node.address}/#/new")
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill(scenes[0])
    for part in ("Expressions", "Trained models"):
        page.get_by_text(part, exact=True).click()
    page.get_by_label("Intermediate variables").fill("green_part = ndvi")
    page.get_by_label("Expressions, one per line").fill("twice = crop(green_part)")
    page.get_by_label("ONNX file").set_input_files({"name": "crop.onnx", "mimeType": "", "buffer": model})
    expect(page.locator(".models")).to_contain_text("crop()")
    expect(page.locator(".rule .error", has_text=re.compile("."))).to_have_count(0)
    page.get_by_role("button", name="Start").click()
    expect(page.locator(".head .chip")).to_have_text("Complete")
    page.get_by_role("link", name="Edit a copy").click()
    expect(page.locator(".models")).to_contain_text("crop.onnx")
    expect(page.locator("[name=further]")).to_have_value("")
    page.get_by_text("Copy as a command, Python or JSON").click()
    expect(page.locator("pre.copied")).to_contain_text(re.compile("--let green_part=ndvi.*--model crop=crop.onnx", re.S))
    page.locator(".models").scroll_into_view_if_needed()
    shoot(page, shots, "model")


def read_help(page, address, shots):
    """Each page links to a part of the manual that exists, and the manual's links and images work."""
    # The manual's own link has no target, so each turn of the loop can wait for the link of its page.
    page.goto(f"{address}/#/manual")
    expect(page.locator("#help")).to_have_attribute("target", "")
    for name in ("map", "jobs", "job/0", "cluster", "share", "new"):
        page.goto(f"{address}/#/{name}")
        expect(page.locator("#help")).to_have_attribute("target", "_blank")
        topic = page.locator("#help").get_attribute("href")
        page.goto(f"{address}/{topic}")
        expect(page.locator(".manual h1" if topic.endswith(".md") else ".manual .target")).to_be_in_viewport()
    assert page.locator(".manual img").evaluate_all("images => images.every((image) => image.naturalWidth > 0)")
    shoot(page, shots, "manual")
    page.get_by_role("link", name="Contents of the manual").click()
    page.locator(".manual a[href='#/manual/reference/Options.md']").first.click()
    expect(page.locator(".manual table").first).to_be_visible()
    page.get_by_label("Search the manual").fill("stolen machine")
    expect(page.locator("article.manual")).to_be_hidden()
    shoot(page, shots, "search")
    page.locator(".manual-search a").first.click()
    expect(page.locator(".manual .target")).to_have_text("A lost or stolen machine")
    page.go_back()
    expect(page.get_by_label("Search the manual")).to_have_value("stolen machine")
    expect(page.get_by_role("heading", level=1)).to_have_text("Search results")


def ask_for_all(page, program, address, scenes):
    """Each rule has a field. The command is the same request as the JSON, and wrong values are told beside them."""
    page.goto(f"{address}/#/new")
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill("\n".join(scenes))
    for part in ("Expressions", "Clip to polygons", "Title, compositing and grid", "Output files and input bands"):
        page.get_by_text(part, exact=True).click()
    formulas = page.get_by_label("Expressions, one per line")
    formulas.fill("sr = nir / (red")
    formulas.blur()
    expect(page.locator("#problem-expressions")).to_contain_text("expected )")
    formulas.fill("sr = nir / red\nosavi = 1.16 * (nir - red) / (nir + red + 0.16)")
    formulas.blur()
    expect(page.locator("#problem-expressions")).to_be_empty()
    select = page.get_by_label("Compositing method")
    select.select_option("count")
    page.locator("input[name=range]").fill("0 to 10")
    page.locator("input[name=range]").blur()
    expect(page.locator("#problem-select")).to_be_empty()
    select.select_option("max:")
    page.get_by_label("Index to rank scenes by").fill("sr")
    page.get_by_label("Cloud mask").select_option("own")
    page.get_by_label("Snow or ice").check()
    texts = {"title": "It's all", "mask_buffer": "30", "resolution": "20", "crs": "EPSG:32633", "offset": "-1000",
             "bands": "red=1, nir=4", "sheets": "4096"}
    for name, text in texts.items():
        page.locator(f"input[name={name}]").fill(text)
    choices = {"each": "month", "colormap": "viridis", "clamp": "keep", "resampling": "cubic", "averaging": "wavelet",
               "on_error": "fail"}
    for name, value in choices.items():
        page.locator(f"select[name={name}]").select_option(value)
    for name, is_on in {"png": False, "overlay": True, "provenance": True}.items():
        page.locator(f"input[name={name}]").set_checked(is_on)
    page.get_by_role("button", name="Draw a polygon").click()
    area = page.locator(".new .map").bounding_box()
    for across, down in ((0.4, 0.4), (0.6, 0.4), (0.5, 0.6), (0.5, 0.6)):
        page.mouse.click(area["x"] + area["width"] * across, area["y"] + area["height"] * down)
    expect(page.locator(".new")).to_contain_text("Polygons: 1 on the map")
    page.get_by_text("Copy as a command, Python or JSON").click()
    text = page.locator("pre.copied")
    # The browser tells the page a moment later that the part is open.
    expect(text).to_contain_text("arbutus submit")
    submission = f"arbutus submit --node {address}"
    command = text.text_content().replace(submission, f"{program} run --print-request", 1)
    page.get_by_label("Request format").select_option("Python")
    compile(text.text_content(), "request", "exec")
    page.get_by_label("Request format").select_option("JSON")
    request = json.loads(text.text_content())
    expect(page.locator(".rule .error", has_text=re.compile("."))).to_have_count(0)
    known = json.loads(subprocess.run(["bash", "-c", command], check=True, capture_output=True).stdout)
    assert request.keys() >= {*texts, *choices, "png", "overlay", "provenance", "mask", "clip", "range", "expressions"}
    assert request["select"] == "max:sr" and request["mask"] == [0, 1, 3, 8, 9, 10, 11]
    for name, value in request.items():
        assert known[name] == value, f"{name} is {known[name]} in the command and {value} in the JSON"
    page.reload()
    expect(page.locator(".new")).to_contain_text("Polygons: 1 on the map")


def cut_to_entry(page, node, address, scenes, land):
    """An area that somebody added to the map cuts a mosaic of a formula."""
    west, south, east, north = node.get(f"/jobs/{land}/tasks")["bbox"]
    across, down = (east - west) / 4, (north - south) / 4
    corners = [(west + across, south + down), (east - across, south + down), (west + across, north - down)]
    feature = {"type": "Feature", "properties": {"name": "District", "creator": "Ada"},
               "geometry": {"type": "Polygon", "coordinates": [[*corners, corners[0]]]}}
    urllib.request.urlopen(urllib.request.Request(f"{address}/entries", json.dumps(feature).encode(),
                                                  {"Content-Type": "application/json"}))
    page.goto(f"{address}/#/new")
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill("\n".join(scenes))
    page.get_by_label("NDVI", exact=True).uncheck()
    page.get_by_text("Expressions", exact=True).click()
    page.get_by_label("Expressions, one per line").fill("sr = nir / red")
    page.get_by_text("Clip to polygons", exact=True).click()
    page.get_by_label("Area from the data share").select_option("District")
    expect(page.locator(".new")).to_contain_text("Polygons: 1 on the map")
    page.get_by_role("button", name="Start").click()
    page.wait_for_url("**/#/job/*")
    job = page.url.split("/")[-1]
    until("the district is there", lambda: node.get(f"/jobs/{job}")["state"] == "complete")
    grid = node.get(f"/jobs/{job}/tasks")
    assert [index["name"] for index in grid["indices"]] == ["sr"], grid["indices"]
    assert abs(grid["bbox"][2] - grid["bbox"][0] - 2 * across) < across / 10, (grid["bbox"], corners)


def colour_by_hand(page, address, job):
    """The values in view have a histogram; range and colours are the reader's, and stay with a link's tiles."""
    page.goto(f"{address}/#/map/{job}")
    page.get_by_label("Index of Land").select_option("ndvi")
    expect(page.locator(".histogram rect").first).to_be_attached()
    with page.expect_request(re.compile(r"/tiles/.*range=0.2%2C0.6&colormap=rdylgn")):
        page.get_by_label("Value of the first colour").fill("0.2")
        page.get_by_label("Value of the last colour").fill("0.6")
        page.get_by_label("Value of the last colour").blur()
    with page.expect_request(re.compile(r"/tiles/.*colormap=viridis")):
        page.get_by_label("Colour map").select_option("viridis")
    page.get_by_role("button", name="Fit to view").click()
    expect(page.get_by_label("Value of the last colour")).not_to_have_value("0.6")
    page.get_by_role("button", name="Reset").click()
    expect(page.get_by_label("Value of the last colour")).to_have_value("1")
    page.get_by_role("button", name="Side by side").click()
    expect(page.get_by_label("Index of Land").last).to_have_value("truecolor")
    area = page.locator(".leaflet-container").bounding_box()
    page.mouse.click(area["x"] + area["width"] * 0.45, area["y"] + area["height"] * 0.5)
    popup = page.locator(".leaflet-popup-content-wrapper")
    expect(popup).to_be_visible()
    at_rest(popup)
    # The line between the pictures goes through the values, and below them.
    assert popup.evaluate("""(popup) => {
      const line = document.querySelector('.swipe-line').getBoundingClientRect();
      const box = popup.getBoundingClientRect();
      return popup.contains(document.elementFromPoint(line.x + 2, box.y + box.height / 2)) || line.x > box.right;
    }""")


def see_resumed(page, node, address, scenes, work):
    """The page of a job that has ended notices when somebody resumes it."""
    late = work / "late-scene"
    job = submit(node, [str(late)], "Late", ["ndvi"], end="failed")
    page.goto(f"{address}/#/job/{job}")
    expect(page.get_by_text("Failed", exact=True).first).to_be_visible()
    shutil.copytree(scenes[0], late)
    urllib.request.urlopen(urllib.request.Request(f"{address}/jobs/{job}/resume", b"", method="POST"))
    expect(page.get_by_text("Complete", exact=True).first).to_be_visible()
    # These are the answers of a node that reaches no replica of the job's files.
    page.route(f"**/items/{job}", lambda route: route.fulfill(status=404, json={}))
    page.route(f"**/jobs/{job}", lambda route: route.fulfill(json=route.fetch().json() | {"holders": []}))
    page.reload()
    with page.expect_request(f"**/jobs/{job}/resume"):
        page.get_by_role("button", name="Rebuild the files").click()
    page.unroute_all(behavior="ignoreErrors")


def measure_fields(page, node, address, scenes, land, shots):
    """A file of fields becomes a table: its fields on a map, the curve of each; another field is drawn."""
    west, south, east, north = node.get(f"/jobs/{land}/tasks")["bbox"]
    page.goto(f"{address}/#/new")
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill("\n".join(scenes))
    page.get_by_text("Zones for zonal statistics").click()
    page.get_by_role("button", name="Draw a zone").click()
    area = page.locator(".new .map").bounding_box()
    for across, down in ((0.4, 0.4), (0.6, 0.4), (0.5, 0.6), (0.5, 0.6)):
        page.mouse.click(area["x"] + area["width"] * across, area["y"] + area["height"] * down)
    expect(page.locator(".new")).to_contain_text("Zones: 1 on the map")
    page.get_by_role("button", name="Remove the zones").click()
    fields = []
    for number in range(3):
        left, low = west + (east - west) * (0.1 + 0.1 * number), south + (north - south) * 0.4
        right, high = left + (east - west) * 0.08, low + (north - south) * 0.2
        ring = [[left, low], [right, low], [right, high], [left, high], [left, low]]
        fields.append({"type": "Feature", "properties": {"name": f"Parcel {number}"},
                       "geometry": {"type": "Polygon", "coordinates": [ring]}})
    text = json.dumps({"type": "FeatureCollection", "features": fields}).encode()
    file = page.locator("details[open] input[type=file]")
    file.set_input_files({"name": "parcels.txt", "mimeType": "text/plain", "buffer": b"no fields"})
    expect(page.locator(".new")).to_contain_text("Cannot read parcels.txt: no column has coordinates")
    plots = "area;plot;lat;lon\n1,5;Mühle;46,94;15,01\n".encode("cp1252")
    file.set_input_files({"name": "plots.csv", "mimeType": "text/csv", "buffer": plots})
    expect(page.get_by_label("Zone name column")).to_have_value("plot")
    expect(page.locator(".new")).to_contain_text("Columns: plot, area")
    file.set_input_files({"name": "parcels.geojson", "mimeType": "application/geo+json", "buffer": text})
    expect(page.locator(".new")).to_contain_text("Zones: parcels.geojson")
    page.get_by_role("button", name="Start").click()
    page.wait_for_url("**/#/job/*")
    tables = page.locator(".tables")
    tables.locator(".series").wait_for()
    tables.get_by_label("Zone", exact=True).select_option(label="Parcel 2")
    expect(tables.locator("h2")).to_have_text("Parcel 2")
    shown = tables.locator("tr.chosen td").first.inner_text()
    job = page.url.split("/")[-1]
    with urllib.request.urlopen(f"{address}/artifacts/{job}/ndvi.csv") as answer:
        rows = list(csv.DictReader(io.TextIOWrapper(answer)))
    assert abs(float(rows[2]["mean"]) - float(shown.split()[0])) < 1e-4, (rows[2], shown)
    expect(page.get_by_role("link", name="Open on the map")).to_have_count(0)
    with page.expect_download() as download:
        page.get_by_role("link", name="ndvi for Excel").click()
    assert pathlib.Path(download.value.path()).read_bytes().startswith(b"\xef\xbb\xbffield,")
    shoot(page, shots, "fields")
    page.goto(f"{address}/#/map")
    expect(page.locator(f".mosaics a[data-job='{land}']")).to_have_attribute("aria-current", "true")
    expect(page.locator(f".mosaics a[data-job='{job}']")).to_have_count(0)


class Fingers:
    """Touches as a phone's screen reports them."""

    def __init__(self, page):
        self.page = page
        self.session = page.context.new_cdp_session(page)

    def touch(self, kind, moment, *places):
        points = [{"x": x, "y": y, "id": number} for number, (x, y) in enumerate(places)]
        self.session.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": points, "timestamp": moment})

    def drag(self, begin, end):
        # A finger that is lifted while it moves begins a fling, and the next tap would do no more than stop it.
        # The times of these events therefore say that it has rested for 200 ms.
        now = time.time()
        self.touch("touchStart", now - 0.3, begin)
        for step in range(1, 9):
            self.touch("touchMove", now - 0.28 + step / 100, tuple(a + (b - a) * step / 8 for a, b in zip(begin, end)))
        self.touch("touchMove", now, end)
        self.touch("touchEnd", now)


def use_phone(page, address, shots):
    """Index, legend and opacity beside the map; a box by dragging, and by tapping two corners."""
    page.goto(f"{address}/#/map")
    expect(page.get_by_label("Index of New")).to_be_visible()
    expect(page.locator(".card .ramp")).to_be_visible()
    expect(page.get_by_label("Opacity")).to_be_visible()
    expect(page.locator(".mosaics a").first).to_be_hidden()
    page.locator(".leaflet-left-pane .leaflet-tile-loaded").first.wait_for()
    screenshot(page, shots, "map-phone")
    page.touchscreen.tap(150, 250)
    stay_clear(page, ".leaflet-control-zoom", ".aside .mosaics")
    screenshot(page, shots, "map-phone-point")
    expect(page.locator(".aside .card")).to_be_hidden()
    page.locator(".leaflet-popup-close-button").tap()
    expect(page.locator(".aside .card")).to_be_visible()
    page.goto(f"{address}/#/new")
    area = page.locator(".new .map").bounding_box()

    def at(across, down):
        return area["x"] + area["width"] * across, area["y"] + area["height"] * down

    def sides():
        return [page.locator(f"input[name={name}]").input_value() for name in ("north", "west", "south", "east")]

    draw = page.get_by_role("button", name="Draw a box")
    draw.tap()
    Fingers(page).drag(at(0.3, 0.4), at(0.7, 0.8))
    expect(draw).to_have_attribute("aria-pressed", "false")
    north, west, south, east = map(float, sides())
    assert north > south and west < east, f"the box has the sides {north, west, south, east}"
    page.get_by_role("button", name="Clear").tap()
    expect(page.locator("input[name=north]")).to_have_value("")
    draw.tap()
    page.touchscreen.tap(*at(0.3, 0.4))
    expect(page.locator(".tools")).to_contain_text("opposite corner")
    page.touchscreen.tap(*at(0.7, 0.8))
    expect(draw).to_have_attribute("aria-pressed", "false")
    assert [round(float(side)) for side in sides()] == [round(side) for side in (north, west, south, east)], sides()
    screenshot(page, shots, "new-phone")


@pytest.fixture
def scenes(sample):
    return granules(sample(512))


@pytest.fixture(scope="module")
def settings(sample):
    return {"ARBUTUS_SOURCES_EARTH_SEARCH_URL": catalogue.serve(sample(512))}


@pytest.fixture(scope="module")
def node(settings):
    """A node for the tests that do not mind the jobs of other tests."""
    with running_nodes(1, settings) as [node]:
        yield node


def test_mosaics_are_compared_and_read_with_each_input(new_page, start_nodes, settings, scenes, shots):
    [node] = start_nodes(1, settings)
    old, new = submit(node, scenes, "Old", ["ndvi"]), submit(node, scenes, "New", ["ndwi", "ndmi"])
    times = {old: "2024-07-01T12:00:00Z", new: "2024-07-02T12:00:00Z"}
    page = new_page(viewport=LARGE_WINDOW)
    date(page, times)
    page.goto(node.address)
    see_newest(page, old, new)
    shoot(page, shots, "map-newest")
    expect(page.locator(".mosaics a").first).to_contain_text("Scenes: Jul")
    tell_apart(page)
    compare(page, old, new)
    read_by_keyboard(page)
    page.close()
    phone = new_page(viewport={"width": 390, "height": 844}, has_touch=True, is_mobile=True)
    date(phone, times)
    use_phone(phone, node.address, shots)


def test_a_map_that_is_being_left_keeps_the_url_of_the_link(page, node, scenes):
    job = submit(node, scenes, "Land", ["ndvi"])
    page.goto(f"{node.address}/#/map/{job}/?at=50,10,8")
    # The page rewrites the position with more digits when it has opened.
    page.wait_for_url(re.compile(r"at=50\.0+,10\.0+,8"))
    # With a fixed time, a movement lasts until the map is closed.
    page.clock.set_fixed_time("2024-07-20T12:00:00Z")
    # The map reports its view twice: for the new index before `hashchange`, and when closing stops its movement.
    fragments = page.evaluate("""async () => {
      const map = document.querySelector('.leaflet-container');
      map.focus();
      document.dispatchEvent(new KeyboardEvent('keydown', { keyCode: 37 }));
      if (!map.querySelector('.leaflet-pan-anim')) throw new Error('the map does not move');
      document.querySelector('nav a[href="#/new"]').click();
      document.querySelector('.view select').dispatchEvent(new Event('change'));
      const before = location.hash;
      await new Promise((done) => addEventListener('hashchange', done));
      return [before, location.hash];
    }""")
    assert fragments == ["#/new", "#/new"]
    expect(page.get_by_role("button", name="Draw a box")).to_be_visible()


def test_a_mosaic_is_coloured_measured_and_cut(new_page, start_nodes, settings, scenes, shots):
    [node] = start_nodes(1, settings)
    land = submit(node, scenes, "Land", ["truecolor", "ndvi"])
    # The form keeps a draft, so each page fills it only once.
    with new_page(viewport=LARGE_WINDOW) as page:
        see_land(page, node.address, land)
        measure_fields(page, node, node.address, scenes, land, shots)
    with new_page(viewport=LARGE_WINDOW) as page:
        cut_to_entry(page, node, node.address, scenes, land)
        colour_by_hand(page, node.address, land)


def test_a_slider_moves_through_a_series(page, node, scenes):
    move_through_time(page, node, node.address, scenes)


def test_the_form_takes_every_option_and_shows_its_request(new_page, node, scenes, shots):
    with new_page() as page:
        start_untitled(page, node.address, scenes)
    with new_page() as page:
        see_request(page, node.address, scenes)
        paste_area(page, node.address)
    with new_page() as page:
        ask_for_all(page, PROGRAM, node.address, scenes)
    with new_page() as page:
        edit_model(page, node, scenes, shots)
        read_help(page, node.address, shots)


def test_a_job_page_notices_that_the_job_is_resumed(new_page, node, scenes):
    # This page also runs the animations of a job, which the other tests turn off.
    see_resumed(new_page(reduced_motion="no-preference"), node, node.address, scenes, WORK)
