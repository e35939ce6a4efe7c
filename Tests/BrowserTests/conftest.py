"""Fixtures of the browser tests: Chromium without a window, nodes on loopback, and sample scenes."""

import contextlib
import functools
import os
import subprocess
from pathlib import Path

import pytest
from cluster import PATIENCE, until
from harness import PROGRAM, WORK
from nodes import running_nodes
from playwright.sync_api import expect, sync_playwright

expect.set_options(timeout=PATIENCE * 1000)

LOOPBACK_ONLY = "MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"
# Pages cost less CPU time if Chromium draws and fetches in its main process, and tabs share a renderer.
FEW_PROCESSES = [
    "--in-process-gpu",
    "--disable-software-rasterizer",
    # This list replaces that of Playwright, whose screenshots need the second feature.
    "--enable-features=NetworkServiceInProcess2,CDPScreenshotNewSurface",
    "--process-per-site",
]
# Chromium draws on the CPU, so the window is small and nothing pulses. The layout is still a desktop's.
CONTEXT_OPTIONS = {"viewport": {"width": 1024, "height": 640}, "locale": "en-US", "reduced_motion": "reduce"}
if "ARBUTUS_SCREENSHOTS" not in os.environ:
    CONTEXT_OPTIONS["device_scale_factor"] = 0.5
# Painting the base map takes about half of a page's CPU time. With this script, its data never arrives.
NO_BASEMAP = """{
  const send = fetch;
  const isMapData = (url) => /^basemap.*(bin|txt)$/.test(url);
  window.fetch = (url, options) => (isMapData(url) ? new Promise(() => {}) : send(url, options));
  const sheet = new CSSStyleSheet();
  sheet.replaceSync('.first-map::after, #page::after { content: none !important }');
  document.adoptedStyleSheets = [sheet];
}"""


@pytest.fixture(scope="session")
def chromium():
    with sync_playwright() as player:
        browser = player.chromium.launch(
            executable_path="/usr/bin/chromium-headless-shell",
            args=["--no-sandbox", "--disable-gpu", *FEW_PROCESSES, f"--host-resolver-rules={LOOPBACK_ONLY}"],
        )
        browser.on("context", lambda context: context.set_default_timeout(PATIENCE * 1000))
        yield browser
        browser.close()


@pytest.fixture
def new_context(chromium):
    """Opens browser contexts, which close with the test. Their maps have a base map only on request."""

    def open_context(has_basemap=False, **options):
        context = chromium.new_context(**CONTEXT_OPTIONS | options)
        if not has_basemap and "ARBUTUS_SCREENSHOTS" not in os.environ:
            context.add_init_script(NO_BASEMAP)
        return context

    yield open_context
    for context in chromium.contexts:
        context.close()


@pytest.fixture
def new_page(new_context):
    """Opens pages, each in a context of its own. An uncaught error in any of them fails the test."""
    problems = []

    def open_page(**options):
        page = new_context(**options).new_page()
        page.on("pageerror", lambda error: problems.append(str(error)))
        return page

    yield open_page
    assert not problems, f"the browser complains: {problems[:5]}"


@pytest.fixture
def page(new_page):
    return new_page()


@pytest.fixture(scope="module")
def shots(request):
    """The folder for screenshots, which outlives the tests if ARBUTUS_SCREENSHOTS is set."""
    kept = os.environ.get("ARBUTUS_SCREENSHOTS")
    name = request.module.__name__.removeprefix("test_")
    folder = (Path(request.config.invocation_params.dir, kept, name) if kept else WORK) / "shots"
    folder.mkdir(parents=True, exist_ok=True)
    return folder


@pytest.fixture(scope="module")
def sample():
    """Writes two granules with a given side in pixels, and returns the folder above them."""

    @functools.cache
    def write(size):
        folder = WORK / f"scenes-{size}"
        subprocess.run(
            [PROGRAM, "sample", "--out", folder, "--size", str(size), "--granules", "2"], check=True
        )
        return folder

    return write


@pytest.fixture
def start_nodes():
    """Starts nodes with `running_nodes`. They end with the test."""
    with contextlib.ExitStack() as stack:
        yield lambda *arguments, **options: stack.enter_context(running_nodes(*arguments, **options))


@pytest.fixture(scope="module")
def scene_node(sample):
    """A node that has two scenes of its own. The tests of a file share it."""
    with running_nodes(1, {"ARBUTUS_WORK_SCENE_ROOTS": str(sample(256))}) as [node]:
        until("the node has read its folder", lambda: len(node.get("/scenes")["scenes"]) == 2)
        yield node
