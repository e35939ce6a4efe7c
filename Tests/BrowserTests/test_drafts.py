"""The page *New job* keeps the user's work: its keys, links, undo, and the return of a node."""

import pytest
from nodes import FORM_BACKDROP, skip_backdrop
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
