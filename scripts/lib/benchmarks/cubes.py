"""Cubes of NetCDF beside xarray."""

from __future__ import annotations

import argparse
import json
import subprocess
import tempfile
from pathlib import Path

from inputs import PEERS
from measuring import Figures
from series import Command, SeriesBench

CHUNKS = ["day", "time", "default"]
PARTS = [*CHUNKS, "memory", "growth"]
QUESTIONS = ["mean", "median", "table"]


def request(cube: Path, question: str) -> list[str]:
    table = ["--each", "date", "--fields", str(cube / "points.csv")]
    return [
        str(cube / "cube.nc"),
        "--index",
        "tas",
        *(table if question == "table" else ["--select", question, "--no-png"]),
    ]


class CubeBench(SeriesBench):
    def cube(self, steps: int, side: int, chunks: str, hours: int = 24) -> Path:
        shape = [str(steps), str(side), chunks, str(hours)]
        return self.inputs.made("W-cube-" + "-".join(shape), "cube.py", "make", *shape)

    def xarray(self, cube: Path, question: str) -> Figures:
        def make(folder: Path) -> Command:
            out = folder / "out.npy"
            return [self.inputs.python, PEERS / "cube.py", cube, question, out], None, {"values": out}

        return Figures("xarray", make)

    def estimate(self, ours: Figures, words: list[str]) -> None:
        command = [self.options.arbutus, "plan", *words, "--json", "--store", self.scratch / "empty"]
        said = json.loads(subprocess.run(command, check=True, capture_output=True).stdout)
        said = said.get("estimate", said)
        ratio = (said["secondsLow"] * said["secondsHigh"]) ** 0.5 / ours.wall
        self.verdicts.most(
            f"plan's estimate is too {'high' if ratio > 1 else 'low'} by", max(ratio, 1 / ratio), 3
        )

    def year(self, chunks: str) -> None:
        cube = self.cube(365, 1000, chunks)
        for question in QUESTIONS:
            ours, peer = (
                self.ours("arbutus", *request(cube, question), file="tas"),
                self.xarray(cube, question),
            )
            self.measure(f"The {question} of 365 x 1000 x 1000, chunks: {chunks}", ours, peer)
            self.verdicts.most("CPU / xarray", ours.cpu / peer.cpu, 1)
            result = ours.outputs["tif"].with_suffix(".csv" if question == "table" else ".tif")
            same = subprocess.run(
                [self.inputs.python, PEERS / "cube.py", result, "compare", peer.outputs["values"]]
            )
            print(f"  the same values: {self.verdicts.note(same.returncode == 0)}")
            self.estimate(ours, request(cube, question))

    def memory(self) -> None:
        for chunks in CHUNKS:
            cube = self.cube(365, 1000, chunks)
            runs = [
                self.ours(question, *request(cube, question), "--memory", "500MB") for question in QUESTIONS
            ]
            self.measure(f"365 x 1000 x 1000 in 500 MB, chunks: {chunks}", *runs)
            self.verdicts.most("memory", max(one.peak for one in runs) / 1e6, 500, " MB")

    def growth(self) -> None:
        for steps, chunks, hours in (14_600, "day", 24), (8_760, "time", 1):
            for question in "mean", "median":
                words = {
                    count: request(self.cube(count, 16, chunks, hours), question)
                    for count in (steps // 10, steps)
                }
                short, long = (self.ours(f"{count} steps", *own) for count, own in words.items())
                self.measure(
                    f"The {question} of 16 x 16 pixels every {hours} hours, chunks: {chunks}", short, long
                )
                self.verdicts.most("time of ten times the steps", long.wall / short.wall, 12)
                self.estimate(long, words[steps])


def cubes(options: argparse.Namespace) -> bool:
    """Measures the parts; whether the goals hold."""
    with tempfile.TemporaryDirectory(prefix="bench.", dir=options.scratch) as scratch:
        bench = CubeBench(options, Path(scratch))
        for part in options.only or PARTS:
            if part in CHUNKS:
                bench.year(part)
            else:
                getattr(bench, part)()
    return bool(bench.verdicts.end())
