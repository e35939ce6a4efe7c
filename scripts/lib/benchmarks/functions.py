"""Users' Python functions, beside odc-stac and Dask with the same function, masks and output."""

from __future__ import annotations

import argparse
import tempfile
from pathlib import Path

from inputs import PEERS
from measuring import Figures
from series import Command, SeriesBench, scenes
from speed_up import SpeedUp

MEMORY = 2_000_000_000
# Each part has a function, its margin, a title, and the most CPU time as a fraction of Dask's.
PARTS = {
    "cheap": ("cheap", 0, "The peak of a smoothed series", 0.6),
    "filter": ("filtered", 2, "The peak of 5 by 5 means", 1.0),
}


def compare(bench: SeriesBench, function: str, margin: int, title: str, floor: float) -> None:
    stack, python = bench.inputs.stack(73), bench.inputs.python

    def dask(folder: Path) -> Command:
        command = [python, PEERS / "function.py", function, stack / "items.json", folder / "out"]
        return command, None, {"tif": folder / "out.tif"}

    words = (
        "--index",
        "ndvi",
        "--each",
        "date",
        "--no-png",
        "--memory",
        f"{MEMORY // 10**6}MB",
        "--python",
        python,
    )
    method = "--function", f"{PEERS}/methods.py:{function}", "--margin", str(margin)
    ours, peer = bench.ours("arbutus", *scenes(stack), *words, *method, file="peak"), Figures("dask", dask)
    bench.measure(f"{title}, on 73 dates of 2048 px", ours, peer)
    bench.verdicts.most("CPU / odc-stac and Dask", ours.cpu / peer.cpu, floor)
    bench.verdicts.most("memory / --memory", ours.peak / MEMORY, 1)
    bench.compare(ours, peer, tolerance=1e-5)


def functions(options: argparse.Namespace) -> bool:
    """Returns whether the floors hold."""
    parts = options.only or [*PARTS, "nodes"]
    with tempfile.TemporaryDirectory(prefix="bench.", dir=options.scratch) as scratch:
        bench = SeriesBench(options, Path(scratch))
        for part in (name for name in PARTS if name in parts):
            compare(bench, *PARTS[part])
        if "nodes" in parts:
            cluster = SpeedUp(options, bench.verdicts)
            one, eight = (cluster.measure("scaling.py", "function", count)["complete"] for count in (1, 8))
            bench.verdicts.least(f"\nOne node {one:.1f} s, eight {eight:.1f} s, speed-up", one / eight, 6)
        return bool(bench.verdicts.end())
