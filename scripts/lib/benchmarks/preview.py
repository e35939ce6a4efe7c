"""Measures previews of a median of 24 dates from a distant server, beside rio-tiler."""

from __future__ import annotations

import argparse
import collections
import contextlib
import http.client
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from crowd import crowd
from files import FileServer, certificates
from inputs import PEERS, Inputs
from measuring import Verdicts, touch_memory
from nodes import Cluster

PARTS = ["sharp", "zoomed-out", "coarse", "edits", "crowd"]
DATES = 24
# The middle of the scenes is a view of nearly 1024 x 1024 pixels. Like most views, it touches four blocks.
MIDDLE = {"bbox": [15.0671, 46.8156, 15.2005, 46.9070]}
# These are the views by their scale. The whole area has 2048 x 2048 pixels.
VIEWS: dict[int, dict[str, Any]] = {1: MIDDLE, 2: {}}


class PreviewBench:
    def __init__(self, options: argparse.Namespace, scratch: Path, server: Any, items: list[Any]) -> None:
        self.options, self.scratch, self.server, self.verdicts = options, scratch, server, Verdicts()
        self.items, self.job_items = items[:DATES], items[DATES:]

    @contextlib.contextmanager
    def cold_node(self) -> Iterator[Any]:
        with Cluster(self.options.arbutus, self.scratch / "cluster", 1) as cluster:
            touch_memory()
            self.server.counts()
            yield cluster.nodes[0]

    def send(self, node: Any, view: dict[str, Any], edit: int) -> tuple[int, bytes]:
        """Requests the median NDVI, or a numbered variation of its formula, over a new connection."""
        index = f"edited = (nir - red) / (nir + red + {edit / 1000})" if edit else "ndvi"
        inputs = {"items": list(map(json.dumps, self.items)), "indices": [index], "select": "median"}
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.web, timeout=600)) as link:
            link.request("POST", "/processes/mosaic/preview", json.dumps({"inputs": inputs, "view": view}))
            response = link.getresponse()
            return response.status, response.read()

    def timed(self, node: Any, view: dict[str, Any], edit: int = 0) -> dict[str, Any]:
        """Returns a preview together with its seconds and the counts of the server."""
        start = time.perf_counter()
        status, content = self.send(node, view, edit)
        seconds = time.perf_counter() - start
        if status != 200:
            sys.exit(f"bench: the preview failed with {status}: {content.decode()}")
        return {**json.loads(content), **self.server.counts(), "seconds": seconds}

    def peer(self, ours: dict[str, Any], median: str) -> dict[str, Any]:
        files = {self.scratch / "items.json": self.items, self.scratch / "preview.json": ours}
        for path, content in files.items():
            path.write_text(json.dumps(content))
        python = Inputs(self.options.data).python
        touch_memory()
        printed = subprocess.check_output([python, "-B", PEERS / "tiler.py", *files, median])
        return {**json.loads(printed), **self.server.counts()}

    def sharp(self, scale: int = 1) -> None:
        cold, edited, built_in, sorting = [], [], [], []
        for _ in range(self.options.runs):
            with self.cold_node() as node:
                cold.append(self.timed(node, VIEWS[scale]))
                edited.append(self.timed(node, VIEWS[scale], edit=1))
                ours = self.timed(node, VIEWS[scale] | {"values": True})
            if any((one["scale"], len(one["dates"])) != (scale, DATES) for one in cold + edited):
                sys.exit(f"bench: the preview lacks dates or has another scale: {ours['approximate']}")
            built_in.append(self.peer(ours, "built-in"))
            sorting.append(self.peer(ours, "sorting"))
        print(f"\nThe sharp image of {ours['columns']} x {ours['rows']} pixels of {10 * scale} m")
        first, again = report("arbutus, cold", cold), report("arbutus, after an edit", edited)
        theirs, tuned = report("rio-tiler", built_in), report("rio-tiler with a faster median", sorting)
        self.verdicts.most("wall / rio-tiler", first / theirs, 0.6)
        print(f"  wall / rio-tiler with a faster median: {first / tuned:.2f}")
        self.verdicts.most("requests at once", max(one["most at once"] for one in cold), 32)
        self.verdicts.most("wall after an edit / cold", again / first, 0.5)
        self.verdicts.most("bytes after an edit", max(one["bytes"] for one in edited), 0)
        agreement = min(one["agreement"] for one in built_in + sorting)
        self.verdicts.least("pixels that agree with rio-tiler", 100 * agreement, 100, " %")

    def zoomed_out(self) -> None:
        self.sharp(scale=2)

    def coarse(self) -> None:
        idle, busy, view = [], [], MIDDLE | {"coarse": True}
        for _ in range(self.options.runs):
            with self.cold_node() as node:
                idle.append(self.timed(node, view))
            with self.cold_node() as node:
                job = node.submit([], items=list(map(json.dumps, self.job_items)), select="median")
                node.wait(f"/jobs/{job}", lambda status: status["phase"] == "running")
                time.sleep(1)
                self.server.counts()
                busy.append(self.timed(node, view))
                if node.get(f"/jobs/{job}")["state"] != "running":
                    sys.exit("bench: the job ended before the preview")
        print(f"\nThe first coarse image, from {len(idle[0]['dates'])} dates")
        self.verdicts.most("on an idle node", report("idle", idle), 1, " s")
        self.verdicts.most("during a job", report("with a job that reads the same server", busy), 1, " s")

    def burst(self, node: Any, first: int) -> tuple[int, int]:
        """Sends fifty edits, and returns the node's threads and bytes of memory afterwards."""
        with ThreadPoolExecutor(50) as pool:
            sent = []
            for edit in range(first, first + 50):
                time.sleep(0.05)
                sent.append(pool.submit(self.send, node, MIDDLE | {"session": "bench"}, edit))
            start = time.perf_counter()
        seconds, cpu = time.perf_counter() - start, node.cpu()
        statuses = [one.result()[0] for one in sent]
        is_right = statuses[-1] == 200 and set(statuses) <= {200, 409}
        print(f"  statuses {dict(collections.Counter(statuses))}: {self.verdicts.note(is_right)}")
        print(f"  the last image came {seconds:.2f} s after its edit")
        time.sleep(10)
        self.verdicts.most("CPU in the next 10 s", node.cpu() - cpu, 0.2, " s")
        return usage(node)

    def edits(self) -> None:
        print("\nTwice fifty edits, 50 ms apart")
        with self.cold_node() as node:
            self.timed(node, MIDDLE)
            before, first, second = usage(node), self.burst(node, 1), self.burst(node, 51)
        # The first burst may fill pools of threads, so only further growth is a leak.
        self.verdicts.most("threads added by the second fifty", second[0] - first[0], 0)
        self.verdicts.most("memory after all edits / before", second[1] / before[1], 1.1)
        self.verdicts.most("bytes downloaded", self.server.counts()["bytes"], 0)

    def crowd(self) -> None:
        python = Inputs(self.options.data).python
        crowd(self.options.arbutus, python, self.scratch, self.options.runs, self.verdicts)


def usage(node: Any) -> tuple[int, int]:
    """Prints and returns the number of threads and the bytes of private memory of a node."""
    threads, memory = len(os.listdir(f"/proc/{node.process.pid}/task")), node.private_bytes()
    print(f"  the node has {threads} threads and {memory / 1e6:.0f} MB")
    return threads, memory


def report(name: str, runs: list[dict[str, Any]]) -> float:
    """Prints the medians of some runs, and returns that of their seconds."""
    seconds, requests, at_once, size = (
        float(statistics.median(run[key] for run in runs))
        for key in ("seconds", "requests", "most at once", "bytes")
    )
    print(f"  {name}: {seconds:.2f} s, {requests:.0f} requests ({at_once:.0f} at once), {size / 1e6:.1f} MB")
    return seconds


def preview(options: argparse.Namespace) -> bool:
    """Returns whether the goals hold."""
    stack = Inputs(options.data).stack(365)
    with tempfile.TemporaryDirectory(prefix="bench.", dir=options.scratch) as scratch:
        own, trusted = certificates(Path(scratch))
        for name in ("SSL_CERT_FILE", "CURL_CA_BUNDLE", "GDAL_CURL_CA_BUNDLE"):
            os.environ[name] = str(trusted)
        with FileServer(stack, 0.08, own) as server:
            items = json.loads((stack / "items.json").read_text().replace(str(stack), server.address))
            bench = PreviewBench(options, Path(scratch), server, items["features"])
            for part in options.only or PARTS:
                getattr(bench, part.replace("-", "_"))()
    return bool(bench.verdicts.end())
