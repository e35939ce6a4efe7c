"""The page *New job* keeps the user's work: its keys, links, undo, and the return of a node."""

import json
import re

import pytest
from cluster import until
from nodes import FORM_BACKDROP, estimate, shoot, skip_backdrop
from playwright.sync_api import expect

# Both scenes cover this box.
OVERLAP = "15.0305,46.942,15.0331,46.944"


@pytest.fixture
def form(page, scene_node):
    """The form with a box and its two scenes, without previews."""
    skip_backdrop(page, FORM_BACKDROP)
    page.goto(f"{scene_node.address}/#/new/{OVERLAP}")
    expect(page.locator(".found .scene:not(.day)")).to_have_count(2)
    return page


def field(page, name):
    return page.locator(f"[name={name}]")


def press(page, *keys):
    for key in keys:
        page.keyboard.press(key)


def upload_clip(page, name, vertices):
    """Uploads a triangle within the box. One of its sides has many vertices."""
    ring = [[15.031 + 0.001 * step / vertices, 46.9425] for step in range(vertices)]
    polygon = {"type": "Polygon", "coordinates": [[*ring, [15.032, 46.9435], ring[0]]]}
    file = {"name": name, "mimeType": "application/json", "buffer": json.dumps(polygon).encode()}
    page.locator("details:has([name=clip]) [type=file]").set_input_files(file)
    expect(page.locator("form")).to_contain_text(f"Polygons: {name}")


def test_the_keyboard_edits_the_form_and_only_start_submits_it(form):
    page, start = form, form.get_by_role("button", name="Start")
    page.route("**/mosaic/execution", lambda route: route.fulfill(status=400, json={"detail": "Refused."}))
    page.locator("main").focus()
    press(page, "Tab", "Enter")
    expect(page.get_by_label("Mosaic", exact=True)).to_be_focused()
    press(page, "Enter")
    field(page, "north").fill("46.9435")
    press(page, "Enter")
    assert "46.9435" in page.url
    assert start.is_enabled()

    page.get_by_text("Python function", exact=True).click()
    code = field(page, "python")
    press(page, "Tab", "Tab")
    expect(field(page, "margin")).to_be_focused()
    code.click()
    page.keyboard.insert_text("def f(ds):\n")
    press(page, "Tab", "x")
    expect(code).to_have_value("def f(ds):\n    x")
    press(page, "Shift+Tab", "y")
    expect(code).to_have_value("def f(ds):\nxy")
    press(page, "Escape", "Tab")
    expect(field(page, "margin")).to_be_focused()
    code.fill("")

    page.get_by_role("link", name="Skip the other options").focus()
    with page.expect_request("**/mosaic/execution") as sent:
        press(page, "Enter", "Enter")
    assert sent.value.post_data_json["inputs"]["bbox"][3] == 46.9435


def test_a_link_and_a_reload_restore_the_view_and_the_preview(new_page, scene_node, shots):
    def last_view(page, action):
        with page.expect_request(f"**{FORM_BACKDROP}") as sent:
            action()
        view = sent.value.post_data_json["view"]
        return {name: view.get(name) for name in ("bbox", "output", "period", "range", "colormap")}

    page = new_page()
    page.goto(f"{scene_node.address}/#/new")
    expect(page.locator(".own-scenes")).to_have_count(2)
    page.get_by_label("Time series", exact=True).check()
    field(page, "each").select_option("date")
    page.get_by_label("NDWI", exact=True).check()
    page.get_by_label("Previewed output").select_option("ndvi")
    page.get_by_label("Previewed period").select_option("2024-07-10")
    expect(page.locator(".preview-state")).to_have_text(re.compile("Exact|Approximate"))
    page.get_by_label("Value of the last colour").fill("7")
    press(page, "Enter")
    expect(page.locator(".preview-state")).to_have_text(re.compile("Exact|Approximate"))
    seen = last_view(page, page.get_by_role("button", name="Zoom in").click)
    assert (seen["output"], seen["period"], seen["range"][1]) == ("ndvi", "2024-07-10", 7)
    seen["bbox"] = pytest.approx(seen["bbox"], abs=1e-4)

    other = new_page()
    other.goto(page.url)
    assert last_view(other, other.get_by_role("button", name="Show the preview").click) == seen
    expect(other.get_by_label("Previewed period")).to_have_value("2024-07-10")
    expect(other.get_by_label("Value of the last colour")).to_have_value("7")
    assert last_view(page, page.reload) == seen

    page.get_by_text("Python function", exact=True).click()
    field(page, "python").fill("def f(ds):\n    return ds")
    expect(page.locator(".end")).to_contain_text("The link omits the Python function")
    expect(page).to_have_url(re.compile("omitted"))
    shoot(page, shots, "sent")
    other.goto(page.url)
    expect(other.locator(".notice:visible")).to_contain_text("The link omits the Python function")
    expect(field(other, "each")).to_have_value("date")
    shoot(other, shots, "received")


def test_an_upload_survives_a_reload_or_is_missed(form):
    page = form
    upload_clip(page, "small.geojson", 2)
    page.reload()
    expect(page.get_by_text("Polygons: small.geojson")).to_be_visible()

    page.evaluate("""() => {
      const store = Storage.prototype.setItem;
      Storage.prototype.setItem = function (key, text) {
        if (key.includes('upload')) throw new DOMException('full', 'QuotaExceededError');
        store.call(this, key, text);
      };
    }""")
    upload_clip(page, "large.geojson", 500)
    expect(page.locator("form")).to_contain_text("The file is too large to survive a reload")
    expect(page.locator(".end")).to_contain_text("The link omits the request, because it is too long.")
    page.reload()
    expect(page.locator(".estimate")).to_contain_text("large.geojson was too large to survive the reload.")


def test_each_edit_is_one_step_of_undo(form, shots):
    page, formula = form, field(form, "expressions")
    undo, redo = (page.get_by_role("button", name=name) for name in ("Undo", "Redo"))

    def state():
        """The fields, and what the page has drawn from them."""
        return page.evaluate("""() => ({
          ...Object.fromEntries([...new FormData(document.querySelector('.new form'))]),
          address: null,
          indices: [...document.querySelectorAll('[name=index]:checked')].map(({ value }) => value),
          asked: [...document.querySelectorAll('.asked [name]')].map(({ name }) => name),
          boxes: document.querySelectorAll('path.area').length,
          names: [...document.querySelectorAll('.drawn input')].map(({ value }) => value),
          hasClasses: !document.querySelector('.classes').hidden,
        })""")

    def type_in(control, text):
        control.press("End")
        control.press_sequentially(text)
        control.blur()

    def drag_threshold():
        formula.evaluate("""(field) => {
          for (const value of [1, 2, 3]) {
            field.value = `often = mean(ndwi > 0.${value})`;
            field.dispatchEvent(new Event('input', { bubbles: true }));
          }
          field.dispatchEvent(new Event('change', { bubbles: true }));
        }""")

    def draw_zone():
        page.get_by_role("button", name="Draw a zone").click()
        box = page.locator("path.area").bounding_box()
        for across, down in (0.2, 0.3), (0.6, 0.3), (0.2, 0.7), (0.2, 0.7):
            page.mouse.click(box["x"] + across * box["width"], box["y"] + down * box["height"])

    def reset():
        page.get_by_role("button", name="Reset the form").click()
        expect(field(page, "north")).to_have_value("")
        expect(page.locator(".own-scenes")).to_have_count(2)

    def mask_classes():
        page.get_by_text("Title, compositing and grid").click()
        field(page, "mask").select_option("own")

    edits = [
        page.locator(".found .scene:not(.day) input").first.uncheck,
        mask_classes,
        lambda: field(page, "from").press_sequentially("01022015"),
        page.get_by_label("Frequency", exact=True).check,
        page.get_by_label("NDWI", exact=True).check,
        drag_threshold,
        lambda: type_in(formula, " * 100"),
        page.get_by_label("Zonal statistics", exact=True).check,
        draw_zone,
        lambda: type_in(page.get_by_label("Name of zone 1"), " west"),
        lambda: upload_clip(page, "clip.geojson", 2),
        page.get_by_role("button", name="Clear", exact=True).click,
        reset,
    ]
    expect(undo).to_be_disabled()
    states = [state()]
    for edit in edits:
        edit()
        assert state() != states[-1]
        states.append(state())

    for expected in reversed(states[:-1]):
        press(page, "Control+z")
        assert state() == expected
    expect(undo).to_be_disabled()
    expect(page.locator(".found .scene:not(.day) input:checked")).to_have_count(2)
    for expected in states[1:-1]:
        redo.click()
        assert state() == expected
    expect(page.get_by_text("Polygons: clip.geojson")).to_be_visible()
    shoot(page, shots, "undo")

    # In a text field, the keys belong to its text.
    field(page, "north").press("Control+z")
    assert state()["clip_upload"] == states[-2]["clip_upload"] and redo.is_enabled()


def test_the_form_returns_with_its_node(page, start_nodes, sample, shots):
    [node] = start_nodes(1, {"ARBUTUS_WORK_SCENE_ROOTS": str(sample(256))})
    until("the node has read its folder", lambda: len(node.get("/scenes")["scenes"]) == 2)
    state, lists = page.locator(".preview-state"), re.compile(r"/(scenes|search/services|jobs\?.*)$")
    page.route(lists, lambda route: route.abort())
    page.goto(f"{node.address}/#/new/{OVERLAP}")
    expect(page.locator(".end")).to_contain_text("does not answer")
    expect(page.locator(".layers")).to_contain_text("The results cannot be listed")
    page.unroute(lists)
    expect(page.locator(".layers")).not_to_contain_text("cannot be listed")
    expect(page.locator(".found .scene:not(.day)")).to_have_count(2)
    expect(page.locator("details.data li")).to_have_count(2)
    expect(state).to_have_text("Exact")

    node.kill()
    page.get_by_label("NDWI", exact=True).check()
    expect(state).to_have_text("Out of date")
    expect(page.locator(".end")).to_contain_text("does not answer")
    page.get_by_role("button", name="Start").click()
    expect(page.get_by_role("button", name="Start")).to_be_enabled()
    shoot(page, shots, "down")
    node.start()
    expect(state).to_have_text("Exact")
    expect(page.get_by_label("Previewed output")).to_have_value("ndwi")
    estimate(page)
    expect(page.locator("main")).not_to_contain_text("not answer")
    assert node.get("/jobs")["jobs"] == []

    # This edit needs no search, so the estimate is the request that fails.
    page.route("**/mosaic/estimate", lambda route: route.abort(), times=1)
    with page.expect_event("requestfailed", lambda request: request.url.endswith("/estimate")):
        field(page, "select").select_option("max")
        page.get_by_role("button", name="Estimate again").evaluate_all("all => all[0]?.click()")
    estimate(page)

    page.goto(f"{node.address}/#/jobs")
    expect(page.locator("main h1")).to_have_text("Jobs")
    node.kill()
    page.get_by_role("link", name="New job").first.click()
    expect(page.locator("main")).to_contain_text("This page will load as soon as the node responds.")
    node.start()
    expect(field(page, "select")).to_have_value("max")
    expect(state).to_have_text("Exact")
