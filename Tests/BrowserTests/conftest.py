"""Fixtures of the browser tests: Chromium without a window, nodes on loopback, and sample scenes."""

import functools
import os
import subprocess
from pathlib import Path

import pytest
from cluster import PATIENCE, free_port, until
from harness import PROGRAM, WORK
from nodes import Node
from playwright.sync_api import expect, sync_playwright

expect.set_options(timeout=PATIENCE * 1000)


@pytest.fixture(scope="module")
def chromium():
    with sync_playwright() as player:
        browser = player.chromium.launch(
            executable_path="/usr/bin/chromium-headless-shell",
            args=["--no-sandbox", "--disable-gpu"],
        )
        browser.on("context", lambda context: context.set_default_timeout(PATIENCE * 1000))
        yield browser
        browser.close()


@pytest.fixture
def browser(chromium):
    """A browser whose pages close with the test."""
    yield chromium
    for context in chromium.contexts:
        context.close()


@pytest.fixture
def new_page(browser):
    """Opens pages, by default of a desktop's size. An uncaught error in any of them fails the test."""
    problems = []

    def open_page(**options):
        page = browser.new_page(**{"viewport": {"width": 1360, "height": 860}, "locale": "en-US"} | options)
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
    """Starts nodes named n1, n2, … and waits until they know each other. They end with the test."""
    started = []

    def start(count, settings=()):
        ports = [free_port() for _ in range(count)]
        nodes = [
            Node(WORK / f"nodes-{ports[0]}" / f"n{index + 1}", port, free_port(), ports[0], settings)
            for index, port in enumerate(ports)
        ]
        started.extend(nodes)
        until(f"{count} nodes know each other", lambda: all(node.alive() == count for node in nodes))
        return nodes

    yield start
    for node in started:
        node.kill()
