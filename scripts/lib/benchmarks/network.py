"""Measures jobs behind firewalls and across a slow link, and the bytes that a cluster downloads."""

from __future__ import annotations

import argparse
import json
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from measuring import Verdicts
from network_archive import BLOCK, Archive, new_names, scene_bytes
from network_sites import HOST, Lab, enter_lab, second_site

RUNS = 3
# The seconds for which a waiting task waits for its pixels.
WAIT = 1.5
# The fraction of a core that each node has in a job that computes.
SHARE = 0.17
# The seconds after which a job counts as stalled.
TIMEOUT = 120
# This area touches all 8 x 8 blocks of a scene, and begins and ends inside blocks.
OFFSET_AREA = [15.0401, 46.6115, 15.4977, 46.9259]

Request = dict[str, Any]


def mosaic(scenes: list[str], **more: object) -> Request:
    return {"scenes": scenes, "bands": {"height": 1}, "indices": ["height"], "png": False, **more}


def run_job(lab: Lab, request: Request) -> float:
    """Returns the seconds from the submission of a job to its completion."""
    node, began = lab.nodes[0], time.monotonic()
    job = node.ask("/processes/mosaic/execution", {"inputs": request})["jobID"]
    while (status := node.ask(f"/jobs/{job}"))["state"] == "running" and time.monotonic() < began + TIMEOUT:
        time.sleep(0.1)
    seconds = time.monotonic() - began
    if status["state"] != "complete":
        sys.exit(f"the job is {status['state']} after {seconds:.0f} s: {status.get('message')}")
    return seconds


def finished_tasks(lab: Lab) -> list[int]:
    return [node.counters()["tasks"] for node in lab.nodes]


def time_series(lab: Lab, what: str, runs: int, new_scenes: Callable[[], list[str]]) -> float:
    """Returns the median time of a job with one task for each scene."""
    before = finished_tasks(lab)
    seconds = [run_job(lab, mosaic(new_scenes(), each="date")) for _ in range(runs)]
    tasks = [now - then for now, then in zip(finished_tasks(lab), before)]
    print(
        f"  {what}: {', '.join(f'{one:.1f}' for one in seconds)} s; tasks of the nodes: {tasks}", flush=True
    )
    return statistics.median(seconds)


def firewall(folder: Path, program: Path, runs: int, verdicts: Verdicts) -> None:
    print(f"\nSix guests beside three open nodes, 27 tasks that wait for {WAIT} s")
    seconds = []
    with Archive(HOST, scene_bytes(128, 0), WAIT) as archive:
        for is_firewalled in (False, True):
            with Lab(folder, program) as lab:
                lab.add(3)
                lab.add(6, "--guest", is_firewalled=is_firewalled)
                what = "behind firewalls" if is_firewalled else "without firewalls"
                seconds.append(time_series(lab, what, runs, lambda: archive.new_scenes(27)))
                tasks = finished_tasks(lab)
    verdicts.most("time with firewalls over that without", seconds[1] / seconds[0], 1.25)
    verdicts.least("fraction of the tasks on the guests behind firewalls", sum(tasks[3:]) / sum(tasks), 1 / 3)


def time_with_far_nodes(lab: Lab, runs: int, new_scenes: Callable[[], list[str]]) -> tuple[float, int]:
    """Returns the time of a job with four far nodes over that without them, and the false deaths."""
    lab.add(4)
    near = time_series(lab, "four nodes", runs, new_scenes)
    lab.add(4, is_far=True)
    both = time_series(lab, "with four far nodes", runs, new_scenes)
    logs = [(lab.folder / node.name / "log").read_text() for node in lab.nodes]
    return both / near, sum(log.count("node dead") for log in logs)


def far_data(folder: Path, program: Path, runs: int, verdicts: Verdicts) -> None:
    print("\nFour more nodes behind 40 ms and 10 Mb/s, 48 tasks with large results from every node's disk")

    def new_scenes() -> list[str]:
        paths = [folder / name for name in new_names(48)]
        for path in paths:
            path.write_bytes(scene_bytes(BLOCK, 15))
        return list(map(str, paths))

    # This job computes. Without limits, the far nodes and the slow link would take CPU time from it.
    with second_site(), Lab(folder, program, SHARE) as lab:
        ratio, deaths = time_with_far_nodes(lab, runs, new_scenes)
    verdicts.most("time with the far nodes over that without", ratio, 1.2)
    verdicts.most("false deaths in the logs", deaths, 0)


def far_waiting(folder: Path, program: Path, runs: int, verdicts: Verdicts) -> None:
    print(f"\nFour more nodes behind 40 ms and 10 Mb/s, 24 tasks that wait for {WAIT} s")
    with second_site(), Archive(HOST, scene_bytes(128, 0), WAIT) as archive, Lab(folder, program) as lab:
        ratio, deaths = time_with_far_nodes(lab, runs, lambda: archive.new_scenes(24))
    verdicts.most("time with the far nodes over that without", ratio, 1)
    verdicts.most("false deaths in the logs", deaths, 0)


def blocks(folder: Path, program: Path, runs: int, verdicts: Verdicts) -> None:
    print("\nEight nodes and a scene of 64 blocks at a server")
    areas: dict[str, Request] = {
        "the whole scene": {},
        "an area inside it": {"bbox": OFFSET_AREA},
        "in another CRS": {"crs": "EPSG:4326"},
    }
    with Archive(HOST, scene_bytes(8 * BLOCK, 4)) as archive, Lab(folder, program) as lab:
        lab.add(8)
        for number, (what, area) in enumerate(areas.items()):
            file = folder / "request.json"
            file.write_text(json.dumps(mosaic(archive.new_scenes(1), **area)))
            lab.run("alone", program, "run", "--request", file, "--out", folder / f"out-{number}")
            alone, before = archive.take_served_bytes(), finished_tasks(lab)
            run_job(lab, mosaic(archive.new_scenes(1), **area))
            tasks = [now - then for now, then in zip(finished_tasks(lab), before)]
            print(f"  {what}: arbutus run downloads {alone / 1e6:.1f} MB; tasks of the nodes: {tasks}")
            verdicts.most("bytes of the cluster over those of run", archive.take_served_bytes() / alone, 1.2)


PARTS = {"firewall": firewall, "far-data": far_data, "far-waiting": far_waiting, "blocks": blocks}


def network(options: argparse.Namespace) -> bool:
    enter_lab()
    verdicts = Verdicts()
    with tempfile.TemporaryDirectory(dir=options.scratch) as scratch:
        for part in options.only or PARTS:
            PARTS[part](Path(scratch) / "lab", options.arbutus, min(options.runs, RUNS), verdicts)
    return bool(verdicts.end())
