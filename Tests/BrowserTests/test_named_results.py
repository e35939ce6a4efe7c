"""Named results in the web UI: creating and controlling a schedule, and stepping through its versions."""

import re

import pytest
from cluster import until
from nodes import FORM_BACKDROP, granules, shoot, skip_backdrop
from playwright.sync_api import expect

# Both scenes cover this box.
OVERLAP = [15.0305, 46.942, 15.0331, 46.944]


@pytest.fixture(autouse=True)
def without_previews(page):
    skip_backdrop(page, FORM_BACKDROP)


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def test_a_schedule_is_created_controlled_and_removed(page, scene_node, shots):
    page.goto(f"{scene_node.address}/#/new/{','.join(map(str, OVERLAP))}")
    scene = page.locator(".found input").first
    scene.uncheck()
    start = page.locator("[name=from]").input_value()
    page.get_by_label("Keep this up to date").check()
    page.get_by_label("Result name").fill("meadow")
    expect(page.locator(".end")).to_contain_text("Select all scenes")
    scene.check()
    press(page, "Start")
    row = page.locator(".namelist")
    expect(row.locator(".chip")).to_have_text("Current")
    assert scene_node.get("/names/meadow/request")["inputs"]["search"]["datetime"] == f"{start}/now"

    page.goto(f"{scene_node.address}/#/jobs")
    expect(row).to_contain_text("Named results")
    press(page, "Run now")
    expect(row).to_contain_text("Nothing has changed")
    press(page, "Pause")
    expect(row.locator(".chip")).to_have_text("Paused")
    page.once("dialog", lambda dialog: dialog.accept("6h"))
    press(page, "Change the interval")
    expect(row).to_contain_text("Every 6h")
    shoot(page, shots, "list")

    page.get_by_role("link", name="Edit the request").click()
    page.get_by_text("Copy as a command").click()
    for words in "--name meadow", "--every 6h", f"--datetime {start}/now":
        expect(page.locator(".copied")).to_contain_text(words)

    page.goto(f"{scene_node.address}/#/job/meadow")
    page.once("dialog", lambda dialog: dialog.accept())
    press(page, "Remove")
    expect(row).to_be_hidden()
    assert page.request.get(f"{scene_node.address}/names/meadow").status == 404


def test_a_layer_steps_through_the_versions_of_a_name(page, scene_node, sample):
    def add_version(scene):
        inputs = {"scenes": [scene], "indices": ["ndvi"], "bbox": OVERLAP}
        job = page.request.post(f"{scene_node.address}/names/kelp", data={"inputs": inputs}).json()["jobID"]
        until("the version is complete", lambda: scene_node.get("/names/kelp").get("jobID") == job)
        return job

    def expect_version(number):
        expect(page.locator(".steps")).to_contain_text([f"Version {number} of 2"])
        expect(page.locator(f"img[src*='{jobs[number - 1]}']").first).to_be_attached()
        expect(page.locator(f"img[src*='{jobs[2 - number]}']")).to_have_count(0)

    jobs = [add_version(scene) for scene in granules(sample(256))]
    page.goto(f"{scene_node.address}/#/map/kelp")
    expect_version(2)
    expect(page.get_by_title("/artifacts/kelp/ndvi.tif")).to_be_visible()
    press(page, "Older version")
    expect_version(1)
    expect(page).to_have_url(re.compile(f"#/map/{jobs[0]}"))

    page.get_by_role("link", name="New job").click()
    page.locator(".layer-name", has_text="kelp").click()
    press(page, "Newer version")
    expect_version(2)
    page.reload()
    expect(page.locator(".steps")).to_contain_text("Version 2 of 2")
