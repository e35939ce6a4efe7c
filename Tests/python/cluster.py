"""Real nodes on loopback for the tests in Python."""

import contextlib
import json
import os
import random
import re
import socket
import subprocess
import time
import urllib.request
from pathlib import Path

from harness import PROGRAM

# Tests share the cores with nodes, browsers and other tests. This limit only ends a test that hangs.
PATIENCE = 120
# The Swift tests take their ports from 20,000 upwards (FreePort.swift).
PORTS = iter(random.sample(range(11_000, 20_000), 1000))
CLAIMS = []


def claim(port):
    """Keeps other Python test processes off a port until this one ends. Raises OSError if it is taken."""
    with contextlib.ExitStack() as stack, socket.socket() as probe:
        probe.bind(("127.0.0.1", port))
        lock = stack.enter_context(socket.socket(socket.AF_UNIX))
        lock.bind(f"\0arbutus-test-port-{port}")
        CLAIMS.append(stack.pop_all())


def free_port():
    """None twice, and none that the system may hand to another test before a node takes it."""
    for port in PORTS:
        with contextlib.suppress(OSError):
            claim(port)
            return port
    raise OSError("no port is free")


def free_ports():
    """Returns the first digits of three free ports that end with 1, 2 and 3."""
    while True:
        start = free_port() // 10
        with contextlib.suppress(OSError):
            for last in (1, 2, 3):
                claim(start * 10 + last)
            return str(start)


def until(what, condition, timeout=PATIENCE):
    """Waits for a condition and returns its value. A node that does not answer yet is asked again."""
    began = time.monotonic()
    failure = None
    while (start := time.monotonic()) < began + timeout:
        try:
            if value := condition():
                return value
        except OSError as error:
            failure = error
        # A costly condition and a long wait are polled less often, so that they leave the cores to the nodes.
        time.sleep(min(max(0.1, 2 * (time.monotonic() - start), (start - began) / 10), 1))
    raise AssertionError(f"not within {timeout} s: {what}") from failure


class Cluster:
    """Nodes that know each other when the block begins, and end with it."""

    def __init__(
        self, folder, nodes, scenes, variables=None, options=(), scheme="http", prefix=(), program=PROGRAM
    ):
        self.web = [free_port() for _ in range(nodes)]
        ports = [free_port() for _ in range(nodes)]
        self.processes = []
        self.folder = folder
        self._launches = []
        self._prefix = prefix
        self.scheme = scheme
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
            words += options.get(number, []) if isinstance(options, dict) else options
            home = {**os.environ, "HOME": str(own), **(variables or {}).get(number, {})}
            self._launches.append(([*prefix, program, "node", *words], home))
            self.processes.append(self._launch(number))

    def _launch(self, number):
        command, environment = self._launches[number]
        with open(self.folder / f"vm{number}/log", "ab") as log:
            return subprocess.Popen(command, stdout=log, stderr=log, env=environment)

    def restart(self, number, program=None):
        """Kills a node if it runs, and starts it again. Another program replaces its present one."""
        self.kill(number)
        if program:
            command, _ = self._launches[number]
            command[len(self._prefix)] = program
        self.processes[number] = self._launch(number)
        until(f"node {number} is ready", lambda: self._is_ready(number))

    def log(self, number):
        return (self.folder / f"vm{number}/log").read_text()

    def __enter__(self):
        try:
            for number in range(len(self.web)):
                until(f"node {number} is ready", lambda number=number: self._is_ready(number))
            # A node that started before its seed listened is ready while it is still alone.
            for number in range(len(self.web) if len(self.web) > 1 else 0):
                until(f"node {number} has met the others", lambda number=number: self._has_met_all(number))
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
        with urllib.request.urlopen(self.address(number) + "/readyz", timeout=PATIENCE) as answer:
            return answer.status == 200

    def _has_met_all(self, number):
        request = urllib.request.Request(self.address(number) + "/members")
        command, _ = self._launches[number]
        if "--web-token-file" in command:
            token = Path(command[command.index("--web-token-file") + 1]).read_text().strip()
            request.add_header("Authorization", f"Bearer {token}")
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            return [member["state"] for member in json.load(answer)["members"]] == ["alive"] * len(self.web)

    def metric(self, name):
        """Returns the sum of a metric over all nodes."""
        total = 0
        for number in range(len(self.web)):
            with urllib.request.urlopen(self.address(number) + "/metrics", timeout=PATIENCE) as answer:
                total += float(re.search(f"^{name} (.*)", answer.read().decode(), re.M)[1])
        return total
