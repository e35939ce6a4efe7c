"""Measures one user's preview and submission beside another user's requests that never end."""

from __future__ import annotations

import base64
import contextlib
import http.client
import itertools
import json
import select
import socket
import statistics
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

from measuring import Verdicts
from nodes import Cluster

ADMIN = "5a" * 32
PREVIEW = "/processes/mosaic/preview"
BODIES = ["while True: pass", "import time; time.sleep(1e6)"]


class Catalogue:
    """Refuses every search, or accepts it and never answers."""

    def __init__(self) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=512)
        self.is_silent = False
        self.held: list[socket.socket] = []
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        with contextlib.suppress(OSError):
            while client := self.listener.accept()[0]:
                if self.is_silent:
                    self.held.append(client)
                    continue
                with client:
                    client.recv(1 << 16)
                    client.sendall(b"HTTP/1.1 404 No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")

    def inputs(self, number: int) -> dict[str, Any]:
        url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        search = {"stac": url, "collections": [f"c{number}"], "datetime": "P30D/now"}
        return {"bbox": [15, 47, 15.1, 47.1], "search": search}


class User:
    def __init__(self, port: int, token: str) -> None:
        self.port, self.headers = (
            port,
            {"Authorization": f"Bearer {token}", "Content-Type": "application/json"},
        )

    def begin(self, path: str, body: object = None, method: str = "POST") -> http.client.HTTPConnection:
        link = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        link.request(method, path, None if body is None else json.dumps(body), self.headers)
        return link

    def ask(self, path: str, body: object = None, method: str = "POST") -> tuple[Any, float]:
        """Returns the response and its seconds."""
        start = time.perf_counter()
        with contextlib.closing(self.begin(path, body, method)) as link:
            response = link.getresponse()
            content = response.read()
        if response.status >= 400:
            raise SystemExit(f"bench: {path}: {response.status} {content.decode()}")
        return json.loads(content), time.perf_counter() - start


def crowd(program: Path, python: str, scratch: Path, runs: int, verdicts: Verdicts) -> None:
    subprocess.run([program, "sample", "--out", scratch / "local"], check=True, capture_output=True)
    scenes = sorted(str(path) for path in (scratch / "local").iterdir() if path.is_dir())
    (token := scratch / "token").touch(0o600)
    token.write_text(ADMIN)
    catalogue, edits = Catalogue(), itertools.count(1)
    with Cluster(program, scratch / "crowd", 1, "--python", python, "--web-token-file", token) as cluster:
        port = cluster.nodes[0].web

        def user(*words: str) -> User:
            command = [str(program), "token", "new", *words, "--node", f"127.0.0.1:{port}", "--token-file"]
            return User(port, subprocess.check_output([*command, token], text=True).strip())

        ann, bob = user("ann", "--functions"), user("bob")

        def measure() -> list[float]:
            previews, submissions = [], []
            for _ in range(5 * runs):
                inputs = {"scenes": scenes, "indices": [f"v = nir / (red + {next(edits)})"]}
                previews.append(bob.ask(PREVIEW, {"inputs": inputs})[1])
                job, seconds = bob.ask("/processes/mosaic/execution", {"inputs": inputs})
                submissions.append(seconds)
                while bob.ask(f"/jobs/{job['jobID']}", method="GET")[0]["state"] == "running":
                    time.sleep(0.05)
            return [statistics.median(previews), statistics.median(submissions)]

        for number in range(50):
            ann.ask(f"/names/far{number}", {"every": "1d", "inputs": catalogue.inputs(number)})
        measure()
        idle = measure()
        links = _block(ann, catalogue, scenes)
        busy = measure()
        if select.select([link.sock for link in links], [], [], 0)[0]:
            raise SystemExit("bench: a function has ended; the node's Python needs xarray and bubblewrap")
        for link in links:
            link.close()
    catalogue.listener.close()
    print("\nAnother user, beside 200 abandoned previews, 20 endless functions and 50 silent checks")
    for name, alone, beside in zip(["a preview of local files", "a submission"], idle, busy):
        print(f"  {name}: {1000 * alone:.0f} ms on the idle node, {1000 * beside:.0f} ms beside them")
        verdicts.most("beside them / idle", beside / alone, 2)


def _block(user: User, catalogue: Catalogue, scenes: list[str]) -> list[http.client.HTTPConnection]:
    """Starts all the work that never ends, and returns the connections that wait for the functions."""
    catalogue.is_silent = True
    for number in range(50):
        user.ask(f"/names/far{number}/run")
    links = []
    for number in range(20):
        code = base64.b64encode(f"def f(ds):\n    {BODIES[number % 2]}\n".encode()).decode()
        inputs = {"scenes": scenes, "function": "methods.py:f", "function_code": f"data:;base64,{code}"}
        links.append(user.begin([PREVIEW, "/processes/mosaic/probe"][number // 2 % 2], {"inputs": inputs}))
    while not all("wait" in name for name in user.ask("/names", method="GET")[0]["names"]):
        time.sleep(0.5)
    for number in range(200):
        with contextlib.closing(user.begin(PREVIEW, {"inputs": catalogue.inputs(number)})):
            time.sleep(0.02)
    return links
