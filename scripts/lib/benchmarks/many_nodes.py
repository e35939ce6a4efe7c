"""Measures what many real nodes cost, idle and at work.

A few cores cannot feed that many nodes, so tasks wait instead of computing: each node has one slot, and the
server of the scenes delays each request for pixels. The efficiency of a job is tasks x delay / nodes, divided
by the time from its submission to its completion.
"""

from __future__ import annotations

import argparse
import collections
import datetime
import math
import re
import resource
import statistics
import sys
import tempfile
import threading
import time
from pathlib import Path

from many_nodes_catalogue import SCENES_PER_SHEET
from many_nodes_continent import continent
from many_nodes_lab import Figures, LargeLab, holdings, print_figures, spread, used_during, wait_for
from measuring import Verdicts
from network import Request, mosaic
from network_archive import BLOCK, Archive, scene_bytes
from network_sites import HOST, enter_lab
from scaling_machines import Node, command

# The private network has this many free addresses.
MAX_NODES = 253
# The gossip about the start of a cluster is over after this many seconds.
SETTLING = 15


class GridArchive(Archive):
    """Serves scenes that lie side by side, and counts the requests for them."""

    def __init__(self, side: int, delay: float) -> None:
        super().__init__(HOST, b"", delay)
        self.side = side
        # Otherwise each of the first requests would compute the pixels, while the job waits.
        scene_bytes(side, 0)
        self.counts: collections.Counter[str] = collections.Counter()
        self._lock, self._waiting = threading.Lock(), 0

    def scenes(self, places: int, dates: int) -> list[str]:
        across, first = math.ceil(math.sqrt(places)), datetime.date(2015, 1, 1)
        return [
            f"{self.url}/c{place % across}r{place // across}_{first + datetime.timedelta(day)}.tif"
            for place in range(places)
            for day in range(dates)
        ]

    def scene_at(self, path: str) -> bytes | None:
        if not (place := re.fullmatch(r"/c(\d+)r(\d+)_[\d-]+\.tif", path)):
            return None
        east, south = (int(number) * self.side * 10 for number in place.groups())
        return scene_bytes(self.side, 0, (200_000 + east, 6_000_000 - south))

    def wait(self, is_for_pixels: bool) -> None:
        with self._lock:
            self._waiting += 1
            self.counts["pixel_requests" if is_for_pixels else "header_requests"] += 1
            self.counts["most_at_once"] = max(self.counts["most_at_once"], self._waiting)
        super().wait(is_for_pixels)
        with self._lock:
            self._waiting -= 1


def rates(nodes: list[Node], seconds: float) -> dict[str, list[float]]:
    used, elapsed = used_during(nodes, lambda: time.sleep(seconds))
    return spread(used, 1 / elapsed)


def at_rest(lab: LargeLab, count: int, options: argparse.Namespace) -> Figures:
    """Starts the cluster, and measures what a node costs without a job."""
    figures = lab.start_nodes(count, guests=options.guests)
    time.sleep(SETTLING)
    figures["suspected_at_start"] = early = lab.declared("suspected")
    figures["idle_per_second"] = rates(lab.nodes, options.seconds)
    figures["idle_holdings"] = spread([holdings(node) for node in lab.nodes])
    figures["suspected_when_idle"] = lab.declared("suspected") - early
    return figures


def lose_a_quarter(lab: LargeLab, seconds: float) -> Figures:
    count = max(1, len(lab.nodes) // 4)
    expected = {node: lab.whole_log(node).count("node dead") + count for node in lab.nodes[:-count]}
    for node in lab.nodes[-count:]:
        # As in a power cut, no connection is refused.
        command(f"ip link set {node.name} down")
        node.process.kill()

    def is_known() -> bool:
        return all(lab.whole_log(node).count("node dead") >= deaths for node, deaths in expected.items())

    return {
        "quarter_found_dead_s": wait_for(is_known, 120),
        "after_loss_per_second": rates(list(expected), seconds),
    }


def idle(folder: Path, options: argparse.Namespace, verdicts: Verdicts) -> None:
    runs: list[Figures] = []
    for count in options.nodes or [16, 64, 128]:
        print(f"\n{count} idle nodes", flush=True)
        began = time.monotonic()
        with LargeLab(folder, options) as lab:
            figures = at_rest(lab, count, options)
            figures["false_deaths"] = lab.declared("dead")
            figures["members_kb"] = len(lab.nodes[0].read("/members")) / 1e3
            figures |= lose_a_quarter(lab, options.seconds)
        print_figures(figures)
        verdicts.most("time of the whole run", time.monotonic() - began, 300, " s")
        verdicts.most("suspicions while idle", figures["suspected_when_idle"], 0)
        runs.append(figures)
        if len(runs) == 2:
            for what, group, name in [
                ("connections", "idle_holdings", "connections"),
                ("sent bytes", "idle_per_second", "kb_out"),
            ]:
                few, many = (run[group][name][0] for run in runs)
                ratio = many / few if few else math.inf if many else 1
                verdicts.most(f"{what} of the median node over those at {runs[0]['nodes']} nodes", ratio, 1.5)


def sums_by_label(metrics: list[dict[str, float]], name: str) -> dict[str, float]:
    sums: dict[str, float] = collections.defaultdict(float)
    for row in metrics:
        for key, value in row.items():
            if value and key.startswith(name + "{"):
                sums[key.split('"')[1]] += value
    return sums


def job_costs(lab: LargeLab, request: Request, timeout: float) -> Figures:
    """Submits a job to the first node, and returns what it cost."""
    first = lab.nodes[0]
    status: Figures = {}

    def work() -> None:
        path = "/jobs/" + first.ask("/processes/mosaic/execution", {"inputs": request})["jobID"]
        wait_for(lambda: first.ask(path)["state"] != "running", timeout, 1)
        status.update(first.ask(path))

    early = lab.declared("suspected")
    used, seconds = used_during(lab.nodes, work)
    costs = [one | holdings(node) for one, node in zip(used, lab.nodes)]
    # The metrics count from the start of a node.
    metrics = [node.metrics() for node in lab.nodes]
    phases = first.ask(f"/jobs/{status['jobID']}/history").get("timeline", {}).get("phases", [])
    return {
        "state": status["state"],
        "message": status.get("message"),
        "complete_s": seconds,
        "phases_s": {phase["name"]: phase["end"] - phase["begin"] for phase in phases},
        "cpu_all": sum(one["cpu"] for one in used),
        "coordinator_extra": used[0]["cpu"] - statistics.median(one["cpu"] for one in used),
        "coordinator": costs[0],
        "others": spread(costs[1:]),
        "tasks": sums_by_label(metrics, "tasks_total"),
        "bytes_of_coordinator": sums_by_label(metrics[:1], "sent_bytes_total"),
        "bytes_of_all": sums_by_label(metrics, "sent_bytes_total"),
        "messages_of_all": sums_by_label(metrics, "sent_messages_total"),
        "false_suspicions": lab.declared("suspected") - early,
    }


def at_work(
    folder: Path, options: argparse.Namespace, count: int, archive: GridArchive, request: Request
) -> Figures:
    with LargeLab(folder, options) as lab:
        figures = at_rest(lab, count, options) | job_costs(lab, request, options.patience or 300)
    figures["archive"] = {**archive.counts, "served_mb": archive.take_served_bytes() / 1e6}
    figures["ideal_s"] = ideal = len(request["scenes"]) * archive.delay / count
    figures["efficiency"] = ideal / figures["complete_s"] if figures["state"] == "complete" else 0
    print_figures(figures)
    return figures


def series(folder: Path, options: argparse.Namespace, verdicts: Verdicts) -> None:
    tasks, delay = options.tasks or 1024, options.delay or 4
    for count in options.nodes or [64]:
        print(f"\n{count} nodes, a series of {tasks} tasks that wait for {delay:g} s", flush=True)
        with GridArchive(128, delay) as archive:
            figures = at_work(folder, options, count, archive, mosaic(archive.scenes(1, tasks), each="date"))
        verdicts.least("efficiency", figures["efficiency"], 0.75)
        extra = 1000 * figures["coordinator_extra"] / tasks
        verdicts.most("CPU time of the coordinator beyond the median node's, per task", extra, 5, " ms")


def sheets(folder: Path, options: argparse.Namespace, verdicts: Verdicts) -> None:
    tasks, delay = options.tasks or 256, options.delay or 16
    for count in options.nodes or [64]:
        print(f"\n{count} nodes, {tasks} sheets that wait for {delay:g} s", flush=True)
        with GridArchive(BLOCK, delay) as archive:
            figures = at_work(folder, options, count, archive, mosaic(archive.scenes(tasks, 1), sheets=BLOCK))
        verdicts.least("efficiency", figures["efficiency"], 0.6)


PARTS = {"idle": idle, "series": series, "sheets": sheets, "continent": continent}


def add_many_nodes_options(parser: argparse.ArgumentParser) -> None:
    def integers(text: str) -> list[int]:
        return [int(word) for word in text.split(",")]

    add = parser.add_argument_group("many-nodes").add_argument
    add("--nodes", type=integers, metavar="N,…", help="cluster sizes; idle compares the first two")
    add("--guests", type=int, default=0, help="guests among the nodes")
    add("--tasks", type=int, help="tasks of series (default: 1024) and sheets (256)")
    add("--delay", type=float, help="seconds that a task waits in series (default: 4) and sheets (16)")
    add("--scenes", type=integers, default=[20_000, 200_000], metavar="N,…", help="sizes of continent")
    add("--seconds", type=float, default=10, help="length of each measurement of an idle cluster")
    add("--patience", type=float, help="seconds until a job is given up (default: 300; continent: 3600)")
    add("--logs", type=Path, metavar="FOLDER", help="folder in which the logs of the nodes are saved")


def many_nodes(options: argparse.Namespace) -> bool:
    if not all(2 <= count <= MAX_NODES for count in options.nodes or []):
        sys.exit(f"invalid --nodes: use integers from 2 to {MAX_NODES}")
    if any(count % SCENES_PER_SHEET or count <= SCENES_PER_SHEET for count in options.scenes):
        sys.exit(f"invalid --scenes: use multiples of {SCENES_PER_SHEET}, from {2 * SCENES_PER_SHEET}")
    enter_lab()
    _, max_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max_files, max_files))
    print("A pair of numbers is the median and the largest value among the nodes.")
    verdicts = Verdicts()
    with tempfile.TemporaryDirectory(dir=options.scratch) as scratch:
        for part in options.only or PARTS:
            PARTS[part](Path(scratch) / part, options, verdicts)
    return bool(verdicts.end())
