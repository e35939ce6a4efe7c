"""Compares eight nodes with one: on loopback, with limited links, with the forecast, and with Dask."""

from __future__ import annotations

import argparse
import json
import subprocess
from pathlib import Path
from typing import Any

from inputs import Inputs
from measuring import Verdicts

FLOORS = {"wide": 3.5, "series": 3.5, "sheets": 3.5, "table": 4.5}
FLOORS |= {"many": 3.5, "deep": 5.0, "deep --scenes one-node": 1.3}
# These options of `arbutus simulate` describe the files of each workload.
SHAPES = {"series": ["--periods", "12"], "sheets": ["--sheets", "18"], "table": ["--table"], "wide": []}
SHARE, LINK_MBITS = 0.1, 100
COUNTRY_FIGURES = {
    "cpu_alone": "CPU seconds of run",
    "peak_mb_alone": "MB of run",
    "complete": "seconds on eight nodes",
    "peak_mb": "MB of the largest node",
}


class SpeedUp:
    """Runs scaling.py and scaling_dask.py, and judges the medians of their times."""

    def __init__(self, options: argparse.Namespace, verdicts: Verdicts) -> None:
        self.options, self.verdicts, self.inputs = options, verdicts, Inputs(options.data)
        self.alone: dict[str, dict[str, float]] = {}

    def measure(self, script: str, workload: str, nodes: int, *more: object) -> dict[str, float]:
        words = [
            self.inputs.python,
            Path(__file__).with_name(script),
            "--arbutus",
            self.options.arbutus,
            *more,
        ]
        words += ["--workload", *workload.split(), "--nodes", nodes, "--data", self.options.data / "scaling"]
        runs = [last_json(words)["runs"][0] for _ in range(self.options.runs)]
        return dict(sorted(runs, key=lambda run: run["complete"])[len(runs) // 2])

    def scaling(self, link: int | None = None) -> None:
        network = f"links of {link} Mb/s" if link else "loopback"
        print(f"\nNodes of a tenth of a core on {network}, from submission to complete")
        for workload, floor in FLOORS.items():
            if workload not in self.alone:
                base = self.options.one_node or self.options.arbutus
                self.alone[workload] = self.measure("scaling.py", workload, 1, "--one-node", base)
            one = self.alone[workload]
            eight = self.measure("scaling.py", workload, 8, *(["--link", link] if link else []))
            ratio = one["complete"] / eight["complete"]
            times = f"one node {one['complete']:.1f} s, eight {eight['complete']:.1f} s"
            self.verdicts.least(f"{workload}: {times}, speed-up", ratio, 1 if link else floor)
            if self.options.one_node and not link:
                before = self.measure("scaling.py", workload, 8, "--arbutus", self.options.one_node)
                times = f"eight nodes of the other build {before['complete']:.1f} s"
                self.verdicts.most(f"  {times}, ratio", eight["complete"] / before["complete"], 1)
            if workload in SHAPES:
                forecast = self.forecast(workload, link)
                self.verdicts.most(f"  error of the forecast {forecast:.2f}", abs(forecast / ratio - 1), 0.25)

    def growth(self) -> None:
        print("\nTime after each doubling of the nodes, as a ratio to the best time of fewer nodes")
        for workload in FLOORS:
            alone = self.measure("scaling.py", workload, 1)["complete"]
            for link in ("", f" --link {LINK_MBITS}"):
                best = alone
                for nodes in (2, 4, 8):
                    time = self.measure("scaling.py", workload + link, nodes)["complete"]
                    self.verdicts.most(f"{workload}{link}: {nodes} nodes {time:.1f} s", time / best, 1.1)
                    best = min(best, time)

    def country(self) -> None:
        print("\nGrowth from 5,000 to 50,000 scenes at full speed; 10 is linear")
        few, many = (self.measure("scaling.py", f"country --quick --dates {dates}", 8) for dates in (10, 100))
        for key, name in COUNTRY_FIGURES.items():
            self.verdicts.most(f"{name}: {few[key]:.1f} and {many[key]:.1f}", many[key] / few[key], 12)

    def forecast(self, workload: str, link: int | None) -> float:
        """Returns the simulator's speed-up, which knows only what was measured on one node."""
        # The phases of sheets overlap, so the same mosaic in one file gives their figures.
        one = self.alone["wide" if workload == "sheets" else workload]
        words: list[object] = [
            self.options.arbutus,
            "simulate",
            "--json",
            "--seed",
            1,
            "--nodes",
            8,
            "--cores",
            1,
        ]
        words += ["--speeds", SHARE, "--spread", 0.2, "--error", 0.2, *SHAPES[workload]]
        words += [
            "--tasks",
            one["tasks"],
            "--task-seconds",
            (one["rendered"] - one["planned"]) * SHARE / one["tasks"],
        ]
        words += ["--plan-seconds", one["planned"] * SHARE, "--result-mb", one["output_mb"] / one["tasks"]]
        words += ["--link", f"{link}Mb/s"] if link else []
        return float(json.loads(output(words))["scaling"]["speedUp"])

    def dask(self) -> None:
        print("\nEight nodes without PNG, beside hand-tuned Dask, which writes no checksum and no replica")
        for workload in ("wide", "deep"):
            ours = self.measure("scaling.py", workload, 8, "--request", '{"png": false}')["complete"]
            theirs = self.measure("scaling_dask.py", workload, 8)["complete"]
            self.verdicts.most(f"{workload}: {ours:.1f} s, Dask {theirs:.1f} s, ratio", ours / theirs, 1)


def output(words: list[object]) -> str:
    return subprocess.run(list(map(str, words)), check=True, stdout=subprocess.PIPE, text=True).stdout


def last_json(words: list[object]) -> Any:
    return json.loads(output(words).splitlines()[-1])
