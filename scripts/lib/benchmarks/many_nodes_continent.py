"""Measures whether the memory of any node grows with the area of a job, whose coordinator is killed."""

from __future__ import annotations

import argparse
import collections
import json
import os
import sys
import time
import urllib.error
from pathlib import Path
from unittest import mock

from many_nodes_catalogue import (
    COLLECTION,
    DATES,
    PIXEL,
    PLACES,
    SCENES_PER_SHEET,
    SHEET,
    SyntheticCatalogue,
    value_of,
)
from many_nodes_lab import Figures, LargeLab, print_figures, wait_for
from measuring import Verdicts
from network_sites import HOST
from scaling_machines import Node, peak_megabytes


def submit(node: Node, catalogue: SyntheticCatalogue) -> str:
    request = {
        "search": {"stac": "synthetic", "collections": [COLLECTION], "datetime": "2024-01-01/2024-12-31"},
        "bbox": catalogue.bbox,
        "crs": "EPSG:4326",
        "resolution": PIXEL,
        "sheets": SHEET,
        "indices": ["height"],
        # A sum changes if any scene is missing or is used twice.
        "select": "sum",
        "png": False,
    }
    return str(node.ask("/processes/mosaic/execution", {"inputs": request})["jobID"])


def run_with_takeover(lab: LargeLab, catalogue: SyntheticCatalogue, timeout: float) -> Figures:
    """Runs the job, and kills its coordinator once a third of the sheets have ended."""
    live = {node.ask("/members")["node"]: node for node in lab.nodes}
    peaks = {node.name: 0 for node in lab.nodes}
    began = time.monotonic()
    job = submit(lab.nodes[0], catalogue)
    figures: Figures = {"job": job, "state": "unknown", "submitted_s": time.monotonic() - began}

    def has_ended() -> bool:
        lab.require_running(list(live.values()))
        observer = next(iter(live.values()))
        status = observer.ask(f"/jobs/{job}")
        figures.update(state=status["state"], message=status.get("message"))
        if status["state"] != "running":
            return True
        if "killed" in figures:
            return False
        states = [sheet["state"] for sheet in observer.ask(f"/jobs/{job}/sheets")["sheets"]]
        if "complete" in states:
            figures.setdefault("first_sheet_s", time.monotonic() - began)
        if (ended := len(states) - states.count("running")) >= catalogue.sheets / 3:
            node = live.pop(status["coordinator"])
            peaks[node.name] = peak_megabytes(node.process.pid)
            node.process.kill()
            node.process.wait()
            figures["killed"] = {"node": node.name, "at_s": time.monotonic() - began, "sheets_ended": ended}
        return False

    wait_for(has_ended, timeout, 0.5)
    figures["complete_s"] = time.monotonic() - began
    figures["peak_mb"] = peaks | {node.name: peak_megabytes(node.process.pid) for node in live.values()}
    return figures


def count_wrong_sheets(node: Node, job: str, catalogue: SyntheticCatalogue) -> int:
    """Checks one pixel of each sheet, at a place that differs from sheet to sheet."""
    wrong = 0
    for sheet in range(catalogue.sheets):
        place = sheet * PLACES + sheet * 37 % PLACES
        west, _, _, north = catalogue.footprint(place)
        point = node.ask(f"/jobs/{job}/point/{west + PIXEL / 2},{north - PIXEL / 2}")
        value = point["values"][0].get("value")
        expected = sum(value_of(place * len(DATES) + date) for date in range(len(DATES)))
        if value != expected:
            print(f"  sheet {sheet} has the value {value} instead of {expected}")
            wrong += 1
    return wrong


def measure(folder: Path, options: argparse.Namespace, nodes: int, scenes: int, verdicts: Verdicts) -> int:
    """Runs one job on a new cluster, and returns the largest peak memory of a node in megabytes."""
    print(f"\n{nodes} nodes, {scenes:,} scenes from a catalogue", flush=True)
    with SyntheticCatalogue(HOST, scenes // SCENES_PER_SHEET) as catalogue, LargeLab(folder, options) as lab:
        settings = folder / "config.yaml"
        settings.write_text(json.dumps({"sources": {"synthetic": {"url": catalogue.url}}}))
        # Home nodes then search for and plan their sheets at every size of the job.
        with mock.patch.dict(os.environ, ARBUTUS_PLAN_SCENES="0"):
            lab.start_nodes(nodes, "--config", settings, guests=options.guests)
        try:
            figures = run_with_takeover(lab, catalogue, options.patience or 3600)
            searches = collections.Counter(catalogue.searched_sheets)
            figures["sheets_searched"] = len(searches)
            figures["sheets_searched_more_than_once"] = sum(count > 1 for count in searches.values())
            figures["catalogue"] = {"pages": len(catalogue.pages), "items": sum(catalogue.pages)}
            figures["file_requests"] = len(catalogue.answers)
            print_figures(figures)
            is_complete = figures["state"] == "complete"
            verdict = verdicts.note(is_complete and "killed" in figures)
            print(f"  the job completes after its coordinator is killed: {verdict}")
            if is_complete:
                node = next(node for node in lab.nodes if node.process.poll() is None)
                wrong = count_wrong_sheets(node, figures["job"], catalogue)
                verdicts.most("sheets with a wrong value", wrong, 0)
        except urllib.error.HTTPError as error:
            sys.exit(f"{error.url} failed with status {error.code}: {error.read().decode()}")
    return int(max(figures["peak_mb"].values()))


def continent(folder: Path, options: argparse.Namespace, verdicts: Verdicts) -> None:
    for nodes in options.nodes or [8]:
        peaks = [measure(folder, options, nodes, scenes, verdicts) for scenes in options.scenes]
        for scenes, peak in zip(options.scenes[1:], peaks[1:]):
            what = f"largest peak memory for {scenes:,} scenes over that for {options.scenes[0]:,}"
            verdicts.most(what, peak / peaks[0], 1.5)
