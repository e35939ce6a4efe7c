"""Starts a large cluster, and observes it through its logs and /proc, because requests cost nodes time."""

from __future__ import annotations

import argparse
import contextlib
import json
import math
import os
import re
import shutil
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from network_sites import Lab
from scaling_machines import Node

# Nodes would starve each other if more of them started at once.
BATCH = 8

Figures = dict[str, Any]


def wait_for(condition: Callable[[], bool], seconds: float, pause: float = 0.25) -> float:
    """Returns the seconds until a condition held, or infinity if it did not hold in time."""
    began = time.monotonic()
    while time.monotonic() - began < seconds:
        # A busy node may fail to answer.
        with contextlib.suppress(OSError):
            if condition():
                return time.monotonic() - began
        time.sleep(pause)
    return math.inf


class LargeLab(Lab):
    """A cluster without limits on its links and its CPU time."""

    def __init__(self, folder: Path, options: argparse.Namespace) -> None:
        super().__init__(folder, options.arbutus)
        self.options.link = math.inf
        if options.logs:
            self.callback(self._save_logs, options.logs)

    def _save_logs(self, parent: Path) -> None:
        parent.mkdir(parents=True, exist_ok=True)
        folder = Path(tempfile.mkdtemp(prefix=f"{self.folder.name}-", dir=parent))
        for node in self.nodes:
            shutil.copy(self.folder / node.name / "log", folder / f"{node.name}.log")
        print(f"  the logs are in {folder}")

    def group(self, name: str) -> None:
        """Uses no control group, which would put the nodes before the server of their scenes."""

    def start_nodes(self, count: int, *options: object, guests: int = 0) -> Figures:
        """Starts the cluster. `joined_s` counts from the start of the last node."""
        for first in range(0, count, BATCH):
            for number in range(first, min(count, first + BATCH)):
                role = ["--guest"] if number >= count - guests else []
                self.nodes.append(Node(self, number, self._key, *options, *role, memory="1GB"))
            wait_for(lambda: self._have_logged(self.nodes[-BATCH:], "listening", 1), 120, 0.1)
        seconds = wait_for(lambda: self._have_logged(self.nodes, "joined", count - 1), 180)
        if math.isinf(seconds):
            sys.exit(f"the nodes did not find each other: {self.log(self.nodes[-1].name)}")
        cpu = statistics.median(usage(node)["cpu"] for node in self.nodes)
        return {"nodes": count, "joined_s": seconds, "cpu_to_join": cpu}

    def require_running(self, nodes: list[Node]) -> None:
        for node in nodes:
            if node.process.poll() is not None:
                sys.exit(f"{node.name} has ended: {self.log(node.name)}")

    def _have_logged(self, nodes: list[Node], words: str, times: int) -> bool:
        self.require_running(nodes)
        return all(self.whole_log(node).count(words) >= times for node in nodes)

    def whole_log(self, node: Node) -> str:
        return (self.folder / node.name / "log").read_text()

    def declared(self, state: str) -> int:
        """Counts how often a member was declared `suspected` or `dead`, however many nodes heard of it."""
        pattern = rf'"(?:node|guest) {state}".* (incarnation=\d+ member=\w+)'
        return len({one for node in self.nodes for one in re.findall(pattern, self.whole_log(node))})


def usage(node: Node) -> dict[str, float]:
    """Returns a node's CPU seconds and the traffic of its network interface since its start."""
    counts = Path(f"/proc/{node.process.pid}/net/dev").read_text().split("eth0:")[1].split()
    return {
        # This is the clock of clock_getcpuclockid(3). The ticks in /proc are too coarse for an idle node.
        "cpu": time.clock_gettime(~node.process.pid << 3 | 2),
        "kb_in": int(counts[0]) / 1e3,
        "kb_out": int(counts[8]) / 1e3,
        "packets": int(counts[9]),
    }


def holdings(node: Node) -> dict[str, float]:
    """Returns the resources that a node holds now."""
    proc = Path(f"/proc/{node.process.pid}")
    status = dict(line.split(":", 1) for line in (proc / "status").read_text().splitlines())
    sockets = int((proc / "net/sockstat").read_text().split("TCP: inuse")[1].split()[0])
    return {
        "own_mb": int(status["RssAnon"].split()[0]) / 1024,
        "peak_mb": int(status["VmHWM"].split()[0]) / 1024,
        "threads": int(status["Threads"]),
        "open_files": len(os.listdir(proc / "fd")),
        # Two of the sockets listen.
        "connections": sockets - 2,
    }


def used_during(nodes: list[Node], action: Callable[[], None]) -> tuple[list[dict[str, float]], float]:
    """Returns what each node used during an action, and the seconds that the action took."""
    before, began = [usage(node) for node in nodes], time.monotonic()
    action()
    after, seconds = [usage(node) for node in nodes], time.monotonic() - began
    return [{name: now[name] - then[name] for name in now} for now, then in zip(after, before)], seconds


def spread(rows: list[dict[str, float]], scale: float = 1) -> dict[str, list[float]]:
    """Returns the median and the largest value of each figure."""
    columns = {name: [row[name] * scale for row in rows] for name in rows[0]}
    return {name: [statistics.median(values), max(values)] for name, values in columns.items()}


def print_figures(figures: Figures) -> None:
    for name, value in figures.items():
        rounded = json.loads(json.dumps(value), parse_float=lambda text: float(f"{float(text):.4g}"))
        print(f"    {name}: {json.dumps(rounded)}", flush=True)
