"""Where a reader is and what there is, in Chromium without a window, against one real node on loopback.

The map has coasts, borders and names from the node alone, and OpenStreetMap's tiles when its button is
pressed. A search finds places and coordinates. *New job* shows the node's scenes and their dates
before any search.
"""

import base64
import urllib.request

from cluster import until
from nodes import estimate, shoot
from playwright.sync_api import expect

TILE = base64.b64decode(
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
)


def preload_all(page):
    """Every script of the first page is named in its head, so that they come at once."""
    scripts = page.evaluate("""() => {
      const named = [...document.querySelectorAll('link[rel=modulepreload], script[src]')];
      const paths = new Set(named.map((one) => new URL(one.href ?? one.src).pathname));
      const loaded = performance.getEntriesByType('resource').map(({ name }) => new URL(name).pathname);
      return [loaded.filter((path) => path.endsWith('.js') && !paths.has(path)),
              [...paths].filter((path) => !loaded.includes(path))];
    }""")
    assert scripts == [[], []], f"missing in index.html, and named in vain: {scripts}"


def find_places(page):
    """A city by keyboard, a province by mouse, coordinates; each in the middle of the map."""
    field = page.get_by_label("Go to a place or to coordinates")
    options = page.get_by_role("option")
    field.fill("graz")
    expect(options.first).to_contain_text("Styria, Austria")
    field.press("Enter")
    expect(page.locator(".found-place")).to_have_count(1)
    expect(page.locator(".leaflet-control-scale-line")).to_contain_text("km")
    field.fill("styria")
    expect(options.first).to_contain_text("Steiermark")
    options.first.click()
    expect(options.first).to_be_hidden()
    field.fill("österreich")
    expect(options.first).to_contain_text("Austria")
    field.fill("47°04'N 15°26'E")
    expect(options.first).to_contain_text("47.0667° N")
    field.press("Enter")
    expect(page.locator(".found-place")).to_have_count(1)
    field.fill("xyzzy")
    expect(page.locator(".finder")).to_contain_text("No place called “xyzzy”.")
    field.press("Escape")


def press_streets(page, asked):
    """OpenStreetMap is asked when the button is pressed, and never before."""
    assert not asked, f"somebody else was asked: {asked[:3]}"
    button = page.get_by_role("button", name="OpenStreetMap")
    button.click()
    expect(page.locator("img.leaflet-tile-loaded").first).to_be_visible()
    expect(page.locator(".leaflet-control-attribution")).to_contain_text("OpenStreetMap contributors")
    assert asked
    assert all(address.startswith("https://tile.openstreetmap.org/") for address in asked), asked[:3]
    button.click()
    expect(page.locator("img.leaflet-tile")).to_have_count(0)


def see_own_scenes(page, address, shots):
    """The node's scenes lie on the map, and their dates on a line, where the period is chosen."""
    page.goto(f"{address}/#/new")
    expect(page.locator(".own-scenes")).to_have_count(2)
    line = page.locator(".timeline")
    expect(line).to_contain_text("2 of 2 dates")
    shoot(page, shots, "new-own")
    page.get_by_role("slider", name="First day").press("ArrowRight")
    page.get_by_role("slider", name="First day").press("ArrowRight")
    expect(page.locator("input[name=from]")).to_have_value("2024-07-15")
    expect(line).to_contain_text("1 of 2 dates")
    line.get_by_role("button", name="All dates").click()
    expect(page.locator("input[name=from]")).to_have_value("2024-07-10")
    strip = page.locator(".strip")
    strip.scroll_into_view_if_needed()
    box = strip.bounding_box()
    page.mouse.move(box["x"] + box["width"] * 0.3, box["y"] + 20)
    page.mouse.down()
    page.mouse.move(box["x"] + box["width"] * 0.2, box["y"] + 20)
    page.mouse.up()
    expect(page.locator("input[name=to]")).to_have_value("2024-07-10")


def estimate_early(page, address, folder):
    """The estimate of typed paths stays, though the node's own scenes come after it."""
    held = []
    page.route("**/scenes", lambda route: held.append(route))
    page.goto(f"{address}/#/new")
    page.get_by_label("Enter paths").check()
    page.locator("textarea[name=scenes]").fill(str(next(path for path in folder.iterdir() if path.is_dir())))
    page.get_by_role("button", name="Estimate").click()
    estimate(page)
    # Routes are called only while Playwright is asked something, such as the title.
    until("the page asks for the node's scenes", lambda: page.title() and held)[0].continue_()
    expect(page.locator(".own-scenes")).to_have_count(2)
    expect(page.locator(".estimate")).to_contain_text("to read")


def test_places_and_scenes_are_found_without_another_server(new_page, scene_node, shots):
    page = new_page(has_basemap=True)
    node = scene_node
    address, asked = node.address, []
    until("the node knows Graz", lambda: node.get("/basemap/places?name=graz")["places"])

    def elsewhere(route):
        asked.append(route.request.url)
        route.fulfill(body=TILE, content_type="image/png")

    page.route(lambda url: not url.startswith((address, "data:", "blob:")), elsewhere)
    page.goto(address)
    page.locator("canvas.leaflet-tile-loaded").first.wait_for()
    expect(page.locator(".leaflet-control-attribution")).to_contain_text("Natural Earth")
    preload_all(page)
    shoot(page, shots, "map-empty")
    find_places(page)
    shoot(page, shots, "map-graz")
    press_streets(page, asked)
    # The base map must not fail when its page is left during a zoom.
    page.evaluate("document.querySelector('.leaflet-control-zoom-in').click(); location.hash = '#/new'")
    see_own_scenes(page, address, shots)
    urllib.request.urlopen(f"{address}/basemap/coast-fine.bin").read()
    assert "HDF5" not in (node.folder / "log").read_text(), "reading the coasts fills the node's log"


def test_an_estimate_stays_when_the_scenes_of_the_node_arrive(page, scene_node, sample):
    estimate_early(page, scene_node.address, sample(256))
