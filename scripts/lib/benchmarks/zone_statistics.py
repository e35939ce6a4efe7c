"""Compares tables of a few statistics with those of extractrs, for few large and many small zones."""

from __future__ import annotations

import argparse
import statistics
import subprocess
import tempfile
from pathlib import Path

from fields import PEER, difference
from inputs import PEERS
from measuring import Figures, contest
from series import SeriesBench, scenes


def compare(bench: SeriesBench, stack: Path, parcels: Path, names: str) -> None:
    ours = bench.ours("arbutus", *scenes(stack), "--fields", parcels, "--each", "date", "--statistics", names)
    table = bench.scratch / "extractrs.csv"
    command = [bench.inputs.python, PEERS / "zones.py", stack / "items.json", parcels, table]
    peer = Figures("extractrs", lambda _: ([*command, *names.replace("std", "stdev").split(",")], None, {}))
    seconds = []
    for _ in range(bench.options.runs):
        contest([ours, peer], 1, bench.scratch)
        seconds.append(float(peer.log.read_text().split()[-1]))
    theirs = statistics.median(seconds)
    bench.verdicts.most(
        f"{names}: CPU {ours.cpu:.1f} s / {theirs:.1f} s of extractrs", ours.cpu / theirs, 0.6
    )
    # On six dates, the only clear part of this zone is 6e-7 of a pixel.
    largest, pairs = difference(bench.scratch / "arbutus/out/ndvi.csv", table, sliver="parcel-90814")
    print(f"  {pairs} means differ by {largest:.1e} at most: {bench.verdicts.note(largest <= 1e-6)}")


def zones(options: argparse.Namespace) -> bool:
    """Prints the figures, and returns whether the goals hold."""
    with tempfile.TemporaryDirectory(prefix="bench.", dir=options.scratch) as scratch:
        bench = SeriesBench(options, Path(scratch))
        stack = bench.inputs.stack(24)
        for side in 50, 317:
            parcels = bench.scratch / f"{side}.gpkg"
            subprocess.run(
                [bench.inputs.python, PEER, "make", parcels, str(side**2), scenes(stack)[0]], check=True
            )
            print(f"\n{side**2:,} zones on 24 dates of 2048 x 2048 pixels", flush=True)
            for names in "mean", "mean,std,min,max":
                compare(bench, stack, parcels, names)
        return bool(bench.verdicts.end())
