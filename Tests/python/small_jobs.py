"""Writes small rasters, and runs the program on them in the current folder."""

import shlex
import subprocess
from pathlib import Path

import numpy as np
import rasterio
from harness import PROGRAM

LEFT, TOP = 500000, 5200000


def write(path, values, pixel=10, at=(LEFT, TOP), names=None, crs="EPSG:32633", unit=None, **options):
    values = np.array(values, ndmin=3)
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    transform = rasterio.Affine(pixel, 0, at[0], 0, -pixel, at[1])
    with rasterio.open(
        path, "w", "GTiff", *values.shape[::-1], crs, transform, values.dtype, **options
    ) as file:
        file.write(values)
        if names:
            file.descriptions = names
        if unit:
            file.units = [unit]
    return str(path)


def granule(day, classes=None, tile="33TWN", at=(LEFT, TOP), **bands):
    """Writes a Sentinel-2 scene below `scenes`, with the offset of 1000 that the given numbers include."""
    stem = f"scenes/S2A_MSIL2A_{day}T100031_N0510_R122_T{tile}_{day}T150000/T{tile}_{day}T100031"
    for name, values in bands.items():
        write(f"{stem}_{name}_10m.tif", values.astype("uint16"), at=at, nodata=0)
    classes = np.full(np.array(values.shape) // 2, 4) if classes is None else classes
    write(f"{stem}_SCL_20m.tif", classes.astype("uint8"), 20, at, nodata=0)


def attempt(line, out="out"):
    return subprocess.run(
        [PROGRAM, "run", *shlex.split(line), "--out", out, "--store=store", "--threads=1"],
        capture_output=True,
        text=True,
    )


def run(line, out="out"):
    """Returns the warnings of a job that must succeed."""
    done = attempt(line, out)
    assert done.returncode == 0, f"{line}: {done.stderr}"
    return "\n".join(text for text in done.stderr.splitlines() if "warning" in text)


def refusal(line):
    done = attempt(line)
    assert done.returncode in (1, 2), f"{line}: {done.stderr}"
    return done.stderr


def read(name, out="out"):
    with rasterio.open(f"{out}/{name}.tif") as file:
        return file.read(1)
