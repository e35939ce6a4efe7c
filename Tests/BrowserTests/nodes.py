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

# The browser shares two cores with nodes and other tests. What must be quick names its own limit.
expect.set_options(timeout=20_000)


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
        with urllib.request.urlopen(f"http://127.0.0.1:{self.web}{path}", timeout=20) as answer:
            return json.load(answer)

    def kill(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGKILL)
        self.process.wait(timeout=10)
        self.log.close()


PORTS = iter(random.sample(range(20_000, 32_000), 1000))


def free_port():
    """None twice, and none that the system may hand to another test before a node takes it."""
    for port in PORTS:
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise OSError("no port is free")


def until(what, seconds, condition):
    """Waits for a condition; its value, or the end with a sentence."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        try:
            value = condition()
            if value:
                return value
        except OSError:
            pass
        time.sleep(0.1)
    sys.exit(f"browser: not within {seconds} s: {what}")


def at_rest(element):
    """The box of an element, once the map below it has stood still for half a second."""
    def still():
        box = element.bounding_box()
        element.page.wait_for_timeout(500)
        is_moving = element.page.locator(".leaflet-pan-anim, .leaflet-zoom-anim").count()
        return not is_moving and element.bounding_box() == box and box

    return until("the map stands still", 20, still)


def shoot(page, shots, name):
    """One page in light, dark and on a phone."""
    size = page.viewport_size
    for scheme, width, height in [("light", 1360, 860), ("dark", 1360, 860), ("light", 390, 844), ("dark", 390, 844)]:
        page.emulate_media(color_scheme=scheme)
        page.set_viewport_size({"width": width, "height": height})
        page.wait_for_timeout(700)
        page.screenshot(path=str(shots / f"{name}-{scheme}-{width}.png"))
    page.emulate_media(color_scheme="light")
    page.set_viewport_size(size)
