"""The inputs of the benchmarks and the Python that runs their peers: made in DATA when first needed."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from functools import cached_property
from pathlib import Path

PEERS = Path(__file__).with_name("peers")
# Pinned, so that a ratio changes with our program and the machine alone.
PACKAGES = [
    "numpy==2.4.6",
    "rasterio==1.4.4",
    "odc-stac==0.5.3",
    "async-geotiff==0.5.1",
    "obstore==0.12.1",
    "xarray==2026.9.0",
    "pillow==13.0.0",
    "extractrs==0.1.3",
    "geopandas",
    "scipy",
    "geomad==1.0.0",
    "numba",
    "dask",
    "distributed",
    "imagecodecs==2026.3.6",
    "rio-cogeo==7.0.4",
    "rio-tiler==9.4.12",
    "rioxarray",
    "netCDF4==1.7.6",
    "scikit-learn==1.9.1",
    "skl2onnx==1.20.0",
    "onnxruntime==1.32.0",
]
GRANULES = {"W-full": [], "W-full-jp2": ["--jp2"], "W-warp": ["--warp"]}


class Inputs:
    def __init__(self, data: Path) -> None:
        self.data = data.resolve()

    @cached_property
    def python(self) -> str:
        """PEER_PY, or an environment in DATA."""
        if named := os.environ.get("PEER_PY"):
            return named
        folder = self.data / "venv"
        marker, wanted = folder / "installed", " ".join(PACKAGES)
        if not marker.exists() or marker.read_text() != wanted:
            print(f"bench: installing the peers in {folder}", file=sys.stderr)
            subprocess.run([sys.executable, "-m", "venv", folder], check=True)
            subprocess.run(
                [folder / "bin/pip", "install", "-q", "--disable-pip-version-check", *PACKAGES], check=True
            )
            marker.write_text(wanted)
        return str(folder / "bin/python")

    def stack(self, dates: int, size: int = 2048) -> Path:
        """One place on so many dates."""
        return self.made(
            f"W-stack-{size}-{dates}", "make_stack.py", "--dates", str(dates), "--size", str(size)
        )

    def spectra(self, dates: int, size: int) -> Path:
        """The same with six bands."""
        options = ("--dates", str(dates), "--size", str(size), "--swir")
        return self.made(f"W-spectra-{size}-{dates}", "make_stack.py", *options)

    def tiles(self, dates: int, size: int) -> Path:
        """Four overlapping tiles on so many dates."""
        options = ("--dates", str(dates), "--size", str(size), "--tiles")
        return self.made(f"W-tiles-{size}-{dates}", "make_stack.py", *options)

    def granules(self, name: str) -> Path:
        """Two whole granules."""
        return self.made(name, "make_granules.py", *GRANULES[name])

    def made(self, name: str, script: str, *options: str) -> Path:
        folder, unfinished = self.data / name, self.data / f"{name}.unfinished"
        if unfinished.exists() or not folder.is_dir():
            print(f"bench: making {folder}", file=sys.stderr)
            shutil.rmtree(folder, ignore_errors=True)
            self.data.mkdir(parents=True, exist_ok=True)
            unfinished.touch()
            subprocess.run([self.python, PEERS / script, folder, *options], check=True)
            unfinished.unlink()
        return folder

    def compare(self, ours: Path, theirs: Path, tolerance: float = 0) -> tuple[bool, str]:
        """Whether two rasters have the same bits, or values within a tolerance, and a line that says so."""
        done = subprocess.run(
            [self.python, PEERS / "compare.py", ours, theirs, str(tolerance)], capture_output=True, text=True
        )
        said = " ".join((done.stdout + done.stderr).strip().splitlines()[-1:])
        return done.returncode == 0, f"{'equal' if done.returncode == 0 else 'DIFFERENT'} ({said})"
