"""Real nodes on loopback for the tests in Python."""

import contextlib
import os
import random
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path


def install(folder):
    """The module as pip installs it, for this process and those that it starts."""
    pip = [sys.executable, "-m", "pip", "install", "-q", "--disable-pip-version-check", "--no-deps"]
    source = Path(__file__).resolve().parents[2] / "Sources/Python"
    subprocess.run(
        [*pip, "--target", folder, source], check=True, env=os.environ | {"ARBUTUS_MODULE_ONLY": "1"}
    )
    os.environ["PYTHONPATH"] = str(folder)
    sys.path.insert(0, str(folder))


PORTS = iter(random.sample(range(20_000, 32_000), 1000))


def free_port():
    """None twice, and none that the system may hand to another test before a node takes it."""
    for port in PORTS:
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise OSError("no port is free")


def until(what, condition, seconds=60):
    """Waits for a condition and returns its value."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        value = condition()
        if value:
            return value
        time.sleep(0.1)
    raise TimeoutError(f"not within {seconds} s: {what}")


class Cluster:
    """Nodes that end with the block."""

    def __init__(self, program, folder, nodes, scenes, variables=None, options=()):
        self.web = [free_port() for _ in range(nodes)]
        ports = [free_port() for _ in range(nodes)]
        self.processes = []
        self.scheme = "https" if "--tls-key-file" in options else "http"
        for number, port in enumerate(ports):
            own = folder / f"vm{number}"
            own.mkdir(parents=True)
            words = [
                "--name",
                own.name,
                "--data",
                own / "data",
                "--listen",
                f"127.0.0.1:{port}",
                "--slots",
                "1",
            ]
            words += ["--seed", f"127.0.0.1:{ports[0]}", "--web", f"127.0.0.1:{self.web[number]}"]
            words += [
                "--scene-root",
                scenes[number] if isinstance(scenes, list) else scenes,
                "--memory",
                "1GB",
            ]
            with open(own / "log", "wb") as log:
                home = {**os.environ, "HOME": str(own), **(variables or {}).get(number, {})}
                self.processes.append(
                    subprocess.Popen([program, "node", *words, *options], stdout=log, stderr=log, env=home)
                )

    def __enter__(self):
        try:
            for number in range(len(self.web)):
                until(f"node {number} is ready", lambda number=number: self._is_ready(number))
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for number in range(len(self.processes)):
            self.kill(number)

    def address(self, number):
        return f"{self.scheme}://127.0.0.1:{self.web[number]}"

    def kill(self, number):
        self.processes[number].kill()
        self.processes[number].wait()

    def _is_ready(self, number):
        try:
            with urllib.request.urlopen(self.address(number) + "/readyz", timeout=5) as answer:
                return answer.status == 200
        except urllib.error.URLError:
            return False
