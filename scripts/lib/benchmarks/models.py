"""A trained forest beside scikit-learn and onnxruntime."""

from __future__ import annotations

import argparse
import subprocess
import tempfile
from pathlib import Path

from inputs import PEERS
from measuring import Figures
from series import Command, SeriesBench


def models(options: argparse.Namespace) -> bool:
    """Whether the goals hold."""
    with tempfile.TemporaryDirectory(prefix="bench.", dir=options.scratch) as scratch:
        bench = SeriesBench(options, Path(scratch))
        data, script = (
            bench.inputs.made("W-forest", "forest.py", "make"),
            [bench.inputs.python, str(PEERS / "forest.py")],
        )

        def peer(library: str) -> Figures:
            def make(folder: Path) -> Command:
                return [*script, data, library, folder / "out.npy"], None, {"values": folder / "out.npy"}

            return Figures(library, make)

        formula = f"--expression=class = crop({', '.join(f'f{number}' for number in range(40))})"
        ours = bench.ours(
            "arbutus", f"{data}/features.tif", f"--model=crop={data}/forest.onnx", formula, file="class"
        )
        peers = [peer("scikit-learn"), peer("onnxruntime")]
        bench.measure("200 trees of depth 12 on 40 features of 1024 x 1024 pixels", ours, *peers)
        bench.verdicts.most("CPU / the faster peer", ours.cpu / min(one.cpu for one in peers), 0.5)
        others = subprocess.check_output(
            [*script, ours.outputs["tif"], "compare", peers[0].outputs["values"]]
        )
        bench.verdicts.most("pixels with another class than scikit-learn's (ties)", int(others), 10)
    return bool(bench.verdicts.end())
