"""Scenes and functions for the tests of users' Python functions."""

import datetime
import re
import subprocess
import sys
import sysconfig
from pathlib import Path

import numpy as np
import rasterio
from harness import PROGRAM, WORK

# These functions do without SciPy, which would add a third to the start of each worker.
METHODS = '''
import ctypes, os, threading
import numpy as np
import xarray as xr

def blur(ds, size=5):
    """A filter in space and a difference in time, beside a variable without time."""
    filled = ds.rain.fillna(0)
    padded = np.pad(filled.values.astype(float), [(0, 0), (size // 2,) * 2, (size // 2,) * 2], "edge")
    shifted = np.lib.stride_tricks.sliding_window_view(padded, filled.shape[1:], (1, 2))
    smooth = filled.copy(data=shifted.mean((1, 2)))
    return xr.Dataset(dict(smooth=smooth - filled.shift(time=1, fill_value=0) / 2, peak=smooth.max("time")))

def unlucky(ds, how):
    """Works on the small windows of the probe, and fails on a real chunk."""
    if ds.sizes["x"] > 100:
        print("a real chunk")
        if how == "raise":
            return 1 / 0
        if how == "crash":
            ctypes.string_at(0)
        if how == "loop":
            while True:
                threading.Event().wait(1)
        if how == "memory":
            hoard = [np.ones(1 << 22) for _ in range(200)]
            threading.Event().wait()
        if how == "rename":
            return ds.rename(rain="other")
    return ds
'''
# Xarray imports Dask and Arrow if they are installed, which doubles the time that a worker takes to start.
PACKAGES = "numpy", "scipy", "pandas", "xarray", "cloudpickle", "dateutil", "python_dateutil", "packaging"
INTERPRETER = WORK / "python/bin/python"
PYTHON = "--python", INTERPRETER
SANDBOX = ["bwrap", "--unshare-all", "--unshare-user", "--ro-bind", "/", "/", "--proc", "/proc", "true"]
HAS_SANDBOX = subprocess.run(SANDBOX, capture_output=True).returncode == 0


def install_python(folder=INTERPRETER.parents[1], extra=None):
    """Returns a new interpreter that has only `PACKAGES`, and the record of an `extra` package."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)
    own, site = Path(sysconfig.get_path("purelib")), next(folder.glob("lib/*/site-packages"))
    parts = [path for path in own.iterdir() if re.split("[-.]", path.name)[0] in PACKAGES]
    # Links are quick, but only possible within one file system.
    if subprocess.run(["cp", "-a", "--link", *parts, site], capture_output=True).returncode != 0:
        subprocess.run(["cp", "-a", "--remove-destination", *parts, site], check=True)
    if extra:
        (site / f"{extra}.dist-info").mkdir()
    return folder / "bin/python"


def write_scenes(folder, seed=0, days=5, size=(540, 530), shift=37):
    """Writes rasters of rain with gaps. Every second one lies further east, so their footprints differ."""
    folder.mkdir(parents=True)
    random = np.random.default_rng(seed)
    for day in range(days):
        values = random.integers(1, 4000, size[::-1]).astype("uint16")
        values[random.random(values.shape) < 0.2] = 0
        with rasterio.open(
            folder / f"rain_{datetime.date(2020, 1, 1) + datetime.timedelta(days=17 * day)}.tif", "w",
            driver="COG", count=1, width=size[0], height=size[1], dtype="uint16", nodata=0, crs="EPSG:32633",
            transform=rasterio.Affine(10, 0, 500000 + day % 2 * 10 * shift, 0, -10, 5200000), blocksize=128,
        ) as file:  # fmt: skip
            file.write(values, 1)
    (folder.parent / "methods.py").write_text(METHODS)
    return folder


def attempt(*words, **options):
    return subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True, **options)
