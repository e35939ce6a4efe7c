"""Choosing data on the page *New job*: collections, false colours, results as layers, and completion."""

import http.server
import io
import json
import re
import shlex
import subprocess
import threading
import urllib.request

import pytest
import rasterio
import stac_search
from cluster import PATIENCE, until
from harness import PROGRAM
from nodes import FORM_BACKDROP, running_nodes, shoot, skip_backdrop
from playwright.sync_api import expect

# Both scenes of the sample cover this box.
BOX = [15.0305, 46.942, 15.0331, 46.944]
AREA = ",".join(map(str, BOX))


def collection(name, title, *interval):
    return {"id": name, "title": title, "extent": {"temporal": {"interval": [interval]}}}


def item(name, bands, **properties):
    files = {band: {"href": f"http://127.0.0.1:9/{band}.tif", "roles": ["data"]} for band in bands}
    properties["datetime"] = "2021-12-20T10:00:00Z"
    feature = {"type": "Feature", "id": f"{name}-1", "collection": name, "bbox": BOX}
    return feature | {"properties": properties, "assets": files}


COLLECTIONS = [
    collection("sentinel-2-l2a", "Sentinel-2 <b>Level-2A</b>", "2015-06-27T10:25:31.456000Z", None),
    collection("radar", "Radar backscatter", "2014-10-10T00:28:21Z", "2021-12-23T00:00:00Z"),
    {"id": "tables"},
]
ITEMS = [item("sentinel-2-l2a", ["red", "nir"], **{"eo:cloud_cover": 1}), item("radar", ["vv", "vh"])]
ITEMS.append(item("tables", []))


class Catalogue(http.server.BaseHTTPRequestHandler):
    """Lists one collection on each page."""

    def log_message(self, *_):
        pass

    def answer(self, status, document):
        self.server.paths.append(self.path)
        self.send_response(503 if self.server.is_down else status)
        self.end_headers()
        self.wfile.write(b"" if self.server.is_down else json.dumps(document).encode())

    def do_GET(self):
        page = int(self.path.partition("page=")[2][:1] or 0)
        links = [{"rel": "next", "href": f"{self.server.url}/collections?page={page + 1}"}]
        self.answer(200, {"collections": COLLECTIONS[page : page + 1], "links": links})

    def do_POST(self):
        query = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.answer(*stac_search.answer(ITEMS, query, self.server.url))


@pytest.fixture(scope="module")
def catalogue():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Catalogue) as server:
        server.url, server.paths, server.is_down = f"http://127.0.0.1:{server.server_port}", [], False
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def node(sample, catalogue):
    settings = {"ARBUTUS_WORK_SCENE_ROOTS": str(sample(256))}
    for name in "EARTH_SEARCH", "PLANETARY_COMPUTER", "CDSE", "EARTHDAILY":
        settings[f"ARBUTUS_SOURCES_{name}_URL"] = catalogue.url
    with running_nodes(1, settings) as [node]:
        until("the node has read its folder", lambda: len(node.get("/scenes")["scenes"]) == 2)
        yield node


def open_form(page, node):
    skip_backdrop(page, FORM_BACKDROP)
    page.goto(f"{node.address}/#/new/{AREA}")
    expect(page.locator(".found .scene:not(.day)")).to_have_count(2)


def suggested(page):
    return page.locator(".suggestions:visible code")


def chips(page):
    return page.locator(".chips label:visible > [name=index] + span")


def copied_command(page):
    page.locator("details:has(.copied)").evaluate("section => { section.open = true; }")
    expect(page.locator(".copied")).to_contain_text("arbutus submit")
    return page.locator(".copied").inner_text()


def submit(node, command):
    """Runs a command as a user would in a shell, and returns its job once that is complete."""
    variables = {"ARBUTUS_NODES": node.address, "HOME": str(node.folder), "PATH": "/usr/bin:/bin"}
    line = command.replace("arbutus", shlex.quote(str(PROGRAM)), 1)
    job = subprocess.check_output(line, shell=True, text=True, env=variables, timeout=PATIENCE).strip()
    until("the job has ended", lambda: node.get(f"/jobs/{job}")["state"] != "running")
    return job


def pixels(node, job, name):
    with (
        urllib.request.urlopen(f"{node.address}/artifacts/{job}/{name}.tif", timeout=PATIENCE) as file,
        rasterio.open(io.BytesIO(file.read())) as raster,
    ):
        return raster.read(masked=True)


def test_a_collection_is_chosen_with_its_bands_and_dates(page, node, catalogue, shots):
    # The form repeats a request that did not reach the node.
    page.route("**/search/collections", lambda route: route.abort(), times=1)
    open_form(page, node)
    field, about = page.locator("#collection"), page.locator("#collection-about")
    expect(page.locator("[name=index][value=scl]")).to_be_attached()
    expect(about).to_be_empty()
    field.click()
    expect(suggested(page)).to_have_text(["sentinel-2-l2a"])
    suggested(page).click()
    expect(about).to_contain_text(node.get("/scenes")["scenes"][0]["datetime"][:10])
    assert not catalogue.paths

    catalogue.is_down = True
    page.locator("[name=service]").select_option("earth-search")
    expect(field).to_have_value("")
    field.click()
    expect(about).to_contain_text(re.compile("The collections cannot be listed: earth-search .* 503"))
    catalogue.is_down = False
    about.get_by_role("button", name="Try again").click()
    expect(page.locator(".suggestions:visible li")).to_have_text(
        [
            "radar Radar backscatter, 2014-10-10 to 2021-12-23",
            "sentinel-2-l2a Sentinel-2 <b>Level-2A</b>, since 2015-06-27",
            "tables",
        ]
    )
    shoot(page, shots, "collections")
    field.press_sequentially("radr")
    field.press("Tab")
    expect(about).to_contain_text('earth-search has no collection "radr"; did you mean radar?')
    field.fill("tables")
    field.press("Enter")
    expect(about).to_contain_text('"tables-1" has no band')

    field.fill("backscatter")
    field.press("ArrowDown")
    field.press("Enter")
    expect(field).to_have_value("radar")
    expect(about).to_contain_text("Bands: vh, vv")
    expect(about).to_contain_text("These scenes have no bands for NDVI.")
    expect(chips(page)).to_have_text(["NDVI", "vh", "vv"])
    expect(page.locator("[name=cloud]")).to_have_value("100")
    shoot(page, shots, "radar")
    about.get_by_role("button", name="Use its last dates").click()
    page.get_by_label("vv", exact=True).check()
    page.get_by_label("NDVI", exact=True).uncheck()
    page.locator("summary", has_text="Expressions").click()
    formula = page.locator("[name=expressions]")
    formula.press_sequentially("ratio = vv / v")
    expect(suggested(page)).to_have_text(["vh", "vv"])
    formula.press("x")
    formula.blur()
    expect(page.locator("#problem-expressions")).to_contain_text(re.compile('"vx"; did you mean v[hv]'))
    formula.fill("")
    formula.blur()

    page.reload()
    expect(chips(page)).to_have_text(["vv"])
    expect(page.locator(".found .scene:not(.day)")).to_have_count(1)
    command = copied_command(page)
    for option in "--index vv", "--stac earth-search", "--collection radar", "2021-09-24/2021-12-23":
        assert option in command


def test_false_colours_and_a_layer_reach_the_job(page, node, shots):
    base = submit(node, f"arbutus submit --stac nodes --bbox {AREA} --index ndvi --select median")
    open_form(page, node)
    page.get_by_label("False colour").check()
    page.get_by_label("Band combination").select_option(label="agriculture")
    expect(page.get_by_label("Red channel")).to_have_value("swir16")
    page.get_by_label("Red channel").fill("nri")
    page.get_by_label("Red channel").blur()
    expect(page.locator("#problem-rgb")).to_contain_text("did you mean nir?")
    page.get_by_label("Red channel").fill("max(red, nir)")

    page.get_by_text("Results as layers").click()
    page.get_by_label("Finished job").select_option(base)
    expect(page.locator(".result-layers select").last).to_have_value("ndvi")
    name = page.get_by_label("Identifier in formulas")
    name.fill("red")
    name.press("Enter")
    expect(page.locator(".result-layers .error")).to_contain_text("layer name red is taken")
    name.fill("before")
    page.get_by_role("button", name="Add the layer").click()
    expect(page.locator(".result-layers li")).to_contain_text(f"job:{base}/ndvi")
    shoot(page, shots, "layers")
    page.locator("summary", has_text="Expressions").click()
    page.locator("[name=expressions]").press_sequentially("step = median(ndvi) + 2 - bef")
    suggested(page).click()
    page.locator("[name=expressions]").blur()
    shoot(page, shots, "false-colour")

    job = submit(node, copied_command(page))
    step = pixels(node, job, "step")
    assert (step.min(), step.max()) == pytest.approx((2, 2))
    assert pixels(node, job, "rgb").shape[0] == 3
    assert node.get(f"/jobs/{job}/request")["inputs"]["rgb"] == ["max(red, nir)", "nir", "blue"]

    def is_restored():
        expect(page.get_by_label("Red channel")).to_have_value("max(red, nir)")
        expect(page.get_by_label("Blue channel")).to_be_visible()
        expect(page.get_by_label("Band combination")).to_have_value("")
        expect(page.locator(".result-layers li")).to_contain_text(f"job:{base}/ndvi")
        expect(page.locator("[name=further]")).to_have_value("")

    link = page.url
    page.reload()
    is_restored()
    page.get_by_role("button", name="Reset the form").click()
    expect(page.get_by_label("Red channel")).to_be_hidden()
    page.goto(link)
    is_restored()
    page.goto(f"{node.address}/#/new/again/{job}")
    expect(page.locator("#collection")).to_have_value("sentinel-2-l2a")
    is_restored()
    page.get_by_label("Remove before from the inputs").click()
    expect(page.locator(".mistake mark")).to_have_text("before")
    page.get_by_label("False colour").uncheck()
    for _ in range(2):
        page.get_by_role("button", name="Undo").click()
    is_restored()


def test_a_formula_completes_names(page, node, shots):
    open_form(page, node)
    page.locator("summary", has_text="Expressions").click()
    page.locator("[name=lets]").fill("ndlimit = 0.3")
    field = page.locator("[name=expressions]")
    field.press_sequentially("nd")
    expect(suggested(page)).to_have_count(0)
    field.press_sequentially("x = otsu")
    expect(suggested(page)).to_have_text(["area_otsu()"])
    field.press("ArrowDown")
    active = page.locator(f"#{field.get_attribute('aria-activedescendant')}")
    expect(active).to_have_attribute("aria-selected", "true")
    field.press("Tab")
    field.press_sequentially("nd")
    expect(suggested(page)).to_have_text(["ndlimit", "ndvi", "ndsi", "ndwi", "ndmi"])
    shoot(page, shots, "completion")
    for key in "ArrowUp", "ArrowUp", "Enter":
        field.press(key)
    expect(field).to_have_value("ndx = area_otsu(ndwi")

    # Without an active option, Enter begins a line, and Tab leaves the field.
    field.fill("a = nd")
    field.press("Escape")
    expect(suggested(page)).to_have_count(0)
    field.press("Control+Space")
    field.press("Enter")
    field.press_sequentially("b = re")
    expect(suggested(page).first).to_have_text("red")
    field.press("Tab")
    expect(page.locator("[name=lets]")).to_be_focused()
    expect(field).to_have_value("a = nd\nb = re")

    page.locator("[name=lets]").fill("")
    field.fill("water = ndwii > 0")
    expect(page.locator("#problem-expressions")).to_contain_text("did you mean ndwi?")
    inputs = {"bbox": BOX, "search": {"stac": "nodes"}, "expressions": [{"name": "a", "formula": "ndwii"}]}
    assert "did you mean ndwi?" in page.request.post(f"{node.address}/search", data={"inputs": inputs}).text()
    functions = {one["name"] for one in node.get("/indices")["functions"]}
    assert functions >= {"abs", "area_mean", "lag", "median", "sqrt", "where"}
    assert all(name.isidentifier() for name in functions)
