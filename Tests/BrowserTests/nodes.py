"""Real nodes on loopback for the browser's tests, and what all of these need."""
import contextlib
import json
import os
import re
import signal
import subprocess
import urllib.request

from cluster import PATIENCE, free_port, until
from harness import PROGRAM, WORK
from playwright.sync_api import expect

# The size of the window for tests that click at fixed places, or that need room beside the panels of a map.
LARGE_WINDOW = {"width": 1360, "height": 860}
FORM_BACKDROP = "/processes/mosaic/preview"
JOB_BACKDROP = "/land.png"


class Node:
    """One `arbutus node`."""

    def __init__(self, folder, port, web, seed, settings=()):
        folder.mkdir(parents=True, exist_ok=True)
        self.folder, self.web, self.address = folder, web, f"http://127.0.0.1:{web}"
        self.words = [PROGRAM, "node", "--name", folder.name, "--data", str(folder / "data"), "--slots", "1",
                      "--memory", "1GB", "--listen", f"127.0.0.1:{port}", "--seed", f"127.0.0.1:{seed}",
                      "--web", f"127.0.0.1:{web}"]
        self.environment = {**os.environ, "HOME": str(folder), **dict(settings)}
        self.start()

    def start(self):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(self.words, stdout=log, stderr=log, env=self.environment)

    def alive(self):
        return sum(member["state"] == "alive" for member in self.get("/members")["members"])

    def get(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.web}{path}", timeout=PATIENCE) as answer:
            return json.load(answer)

    def kill(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGKILL)
        self.process.wait()


@contextlib.contextmanager
def running_nodes(count, settings=(), prefix="n"):
    """Starts numbered nodes, and waits until they know each other. They end with the block."""
    ports = [free_port() for _ in range(count)]
    nodes = [Node(WORK / f"nodes-{ports[0]}" / f"{prefix}{index + 1}", port, free_port(), ports[0], settings)
             for index, port in enumerate(ports)]
    try:
        until(f"{count} nodes know each other", lambda: all(node.alive() == count for node in nodes))
        yield nodes
    finally:
        for node in nodes:
            node.kill()


@contextlib.contextmanager
def viewing(page, name):
    """Opens a result with `arbutus view` from another folder, and checks that its files stay the same."""
    before = {path: path.read_bytes() for path in (WORK / name).iterdir()}
    with subprocess.Popen([PROGRAM, "view", WORK / name], stdout=subprocess.PIPE, text=True, cwd="/") as view:
        try:
            page.goto(view.stdout.readline().strip())
            yield
        finally:
            page.goto("about:blank")
            view.terminate()
    assert view.returncode == 0
    assert before == {path: path.read_bytes() for path in (WORK / name).iterdir()}


def granules(folder):
    """The paths of the scenes in a folder of `arbutus sample`."""
    return [str(path) for path in sorted(folder.iterdir()) if path.is_dir()]


def next_frame(page):
    """Waits until the page has drawn a frame, and has run the observers of that frame."""
    page.evaluate("() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")


def at_rest(element):
    """The box of an element, once the values of a pixel have arrived and the map has stopped moving."""
    page = element.page

    def still():
        box = element.bounding_box()
        next_frame(page)
        # Values that arrive enlarge their popup, which may move the map.
        is_loading = page.locator(".popup, .dock:visible").filter(has_text="Loading").count()
        is_moving = page.locator(".leaflet-pan-anim, .leaflet-zoom-anim").count()
        return not is_loading and not is_moving and element.bounding_box() == box and box

    return until("the map stands still", still)


@contextlib.contextmanager
def all_answered(page):
    """Waits after the block until its requests, and those that follow from their answers, are answered."""
    pending = set()
    listeners = {
        "request": lambda request: pending.add(request),
        "response": lambda response: pending.discard(response.request),
        "requestfailed": lambda request: pending.discard(request),
    }
    for event, listener in listeners.items():
        page.on(event, listener)
    yield

    def is_quiet():
        next_frame(page)
        return not pending

    until("all requests of the page are answered", is_quiet)
    for event, listener in listeners.items():
        page.remove_listener(event, listener)


def estimate(page):
    """Waits for the form's estimate. After a slow one, the form asks again only when it is told to."""
    again = page.get_by_role("button", name="Estimate again")

    def is_shown():
        expect(page.locator(".estimate")).to_contain_text(re.compile("to read|Estimate again"))
        again.evaluate_all("buttons => buttons.forEach((button) => button.click())")
        return "to read" in page.locator(".estimate").inner_text()

    until("the form shows an estimate", is_shown)


def skip_backdrop(page, path):
    """Spares the node an image that the test does not look at: FORM_BACKDROP or JOB_BACKDROP."""
    if "ARBUTUS_SCREENSHOTS" not in os.environ:
        page.route(re.compile(re.escape(path)), lambda route: route.fulfill(status=404))


def screenshot(page, shots, name):
    """Saves the page as it is, if ARBUTUS_SCREENSHOTS names a folder to keep the pictures in."""
    if "ARBUTUS_SCREENSHOTS" in os.environ:
        page.screenshot(path=str(shots / f"{name}.png"))


def shoot(page, shots, name):
    """One page in light, dark and on a phone, if ARBUTUS_SCREENSHOTS names a folder to keep the pictures in."""
    if "ARBUTUS_SCREENSHOTS" not in os.environ:
        return
    size = page.viewport_size
    for scheme, width, height in [("light", 1360, 860), ("dark", 1360, 860), ("light", 390, 844), ("dark", 390, 844)]:
        with all_answered(page):
            page.emulate_media(color_scheme=scheme)
            page.set_viewport_size({"width": width, "height": height})
        until("the tiles have faded in", lambda: page.locator(".leaflet-tile-loaded").evaluate_all(
            "tiles => tiles.every((tile) => getComputedStyle(tile).opacity === '1')"))
        screenshot(page, shots, f"{name}-{scheme}-{width}")
    page.emulate_media(color_scheme="light")
    page.set_viewport_size(size)
