"""Runs commands against nodes that have a token."""

import os
import subprocess

import numpy
import rasterio
from cluster import PATIENCE, until
from harness import PROGRAM

ADMIN = "the first admin token"


def token_options(path):
    """Writes the admin's token into a file, and returns the options of a private node."""
    path.touch(0o600)
    path.write_text(ADMIN)
    return ["--web-token-file", path, "--web-private"]


def attempt(*words, node="", token=ADMIN):
    environment = os.environ | {"ARBUTUS_TOKEN": token, "ARBUTUS_NODES": node}
    return subprocess.run(
        [PROGRAM, *words], capture_output=True, text=True, env=environment, timeout=PATIENCE
    )


def succeed(*words, **options):
    done = attempt(*words, **options)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def wait_for_members(nodes):
    count = len(nodes.web)
    for url in map(nodes.address, range(count)):
        until(
            "the nodes have met", lambda url=url: succeed("members", node=url).count("reachable") == count - 1
        )


def write_scene(path, size=64):
    """Writes a raster with the bands red and nir, whose NDVI is 0.5."""
    grid = {"crs": "EPSG:32633", "transform": rasterio.Affine(10, 0, 500000, 0, -10, 5200000)}
    with rasterio.open(
        path, "w", "GTiff", size, size, 2, dtype="float32", compress="deflate", **grid
    ) as file:
        file.write(numpy.ones((2, size, size)) * [[[0.125]], [[0.375]]])
        file.descriptions = ("red", "nir")
    return path
