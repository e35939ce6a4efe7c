"""Real nodes on loopback for the browser's tests, and what all of these need."""
import contextlib
import json
import os
import random
import signal
import socket
import subprocess
import sys
import time
import urllib.request

from playwright.sync_api import expect

# The browser shares two cores with nodes and other tests. This limit only ends a test that hangs.
PATIENCE = 120
expect.set_options(timeout=PATIENCE * 1000)


class Node:
    """One `arbutus node`."""

    def __init__(self, program, folder, port, web, seed, settings=()):
        folder.mkdir(parents=True, exist_ok=True)
        self.web = web
        self.log = open(folder / "log", "wb")
        self.process = subprocess.Popen(
            [program, "node", "--name", folder.name, "--data", str(folder / "data"), "--slots", "1",
             "--memory", "1GB", "--listen", f"127.0.0.1:{port}", "--seed", f"127.0.0.1:{seed}",
             "--web", f"127.0.0.1:{web}"],
            stdout=self.log, stderr=self.log, env={**os.environ, "HOME": str(folder), **dict(settings)})

    def get(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.web}{path}", timeout=PATIENCE) as answer:
            return json.load(answer)

    def kill(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        self.log.close()


PORTS = iter(random.sample(range(20_000, 32_000), 1000))


def free_port():
    """None twice, and none that the system may hand to another test before a node takes it."""
    for port in PORTS:
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise OSError("no port is free")


def until(what, condition):
    """Waits for a condition; its value, or the end with a sentence."""
    end = time.monotonic() + PATIENCE
    while time.monotonic() < end:
        try:
            value = condition()
            if value:
                return value
        except OSError:
            pass
        time.sleep(0.1)
    sys.exit(f"browser: not within {PATIENCE} s: {what}")


def launch(player, chromium):
    """A browser in which each action waits as long as an expectation does."""
    browser = player.chromium.launch(executable_path=chromium, args=["--no-sandbox"])
    browser.on("context", lambda context: context.set_default_timeout(PATIENCE * 1000))
    return browser


def at_rest(element):
    """The box of an element, once the map below it has stood still for half a second."""
    def still():
        box = element.bounding_box()
        element.page.wait_for_timeout(500)
        is_moving = element.page.locator(".leaflet-pan-anim, .leaflet-zoom-anim").count()
        return not is_moving and element.bounding_box() == box and box

    return until("the map stands still", still)


def estimate(page):
    """Waits for the form's estimate. After a slow one, the form asks again only when it is told to."""
    again = page.get_by_role("button", name="Estimate again")

    def is_shown():
        again.evaluate_all("buttons => buttons.forEach((button) => button.click())")
        return "to read" in page.locator(".estimate").inner_text()

    until("the form shows an estimate", is_shown)


def shoot(page, shots, name):
    """One page in light, dark and on a phone, if ARBUTUS_SCREENSHOTS names a folder to keep the pictures in."""
    if "ARBUTUS_SCREENSHOTS" not in os.environ:
        return
    size = page.viewport_size
    for scheme, width, height in [("light", 1360, 860), ("dark", 1360, 860), ("light", 390, 844), ("dark", 390, 844)]:
        page.emulate_media(color_scheme=scheme)
        page.set_viewport_size({"width": width, "height": height})
        page.wait_for_timeout(700)
        page.screenshot(path=str(shots / f"{name}-{scheme}-{width}.png"))
    page.emulate_media(color_scheme="light")
    page.set_viewport_size(size)
