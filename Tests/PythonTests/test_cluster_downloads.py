"""Tests that a cluster takes little more from a server than one process does."""

import re
import shutil

import numpy as np
import pytest
import rasterio
from cluster import until
from rain_jobs import RAIN, Nodes, assert_same_files, call, empty, write_rain
from server_case import Server


def write_scene(folder):
    """Writes four blocks without overviews. Planning reads so small a raster completely."""
    folder.mkdir()
    with rasterio.open(
        folder / "rain_2020-01-01.tif", "w", driver="GTiff", count=1, height=1024, width=1024, dtype="uint16",
        crs="EPSG:32633", transform=rasterio.Affine(10, 0, 500000, 0, -10, 5200000),
        tiled=True, blockxsize=512, blockysize=512,
    ) as file:  # fmt: skip
        file.write(np.random.default_rng(1).integers(300, 316, (1024, 1024), "uint16"), 1)
    return folder


@pytest.mark.parametrize("is_cache_lost", [False, True])
def test_tasks_get_the_samples_from_the_node_that_planned(tmp_path, is_cache_lost):
    server = Server(write_scene(tmp_path / "served"))
    job = [f"{server.url}/rain_2020-01-01.tif", *RAIN]
    call("run", *job, "--out", tmp_path / "alone", "--store", tmp_path / "store")
    alone = server.bytes()
    # The first node renders no task, and pauses after it has planned the job (TaskHold.swift).
    hold, pause = tmp_path / "hold", tmp_path / "hold.planning"
    hold.write_text("0")
    pause.touch()
    with Nodes(tmp_path, 2, empty(tmp_path), {0: {"ARBUTUS_HOLD": str(hold)}}) as nodes:
        submitted = nodes.submit(*job)
        until("the job is planned", lambda: list(tmp_path.glob("hold.planning.*")))
        if is_cache_lost:
            shutil.rmtree(next((tmp_path / "vm0").rglob("downloads")))
        pause.unlink()
        nodes.call("watch", submitted)
        nodes.call("fetch", submitted, "--out", tmp_path / "together")
    assert_same_files(tmp_path / "alone", tmp_path / "together")
    assert server.bytes() / alone == pytest.approx(2 if is_cache_lost else 1, abs=0.1)


def test_nodes_exchange_the_blocks_that_their_tasks_share(tmp_path):
    server = Server(write_rain(tmp_path / "served", 1, 1024))
    # The area begins inside a block, and planning reads only an overview.
    job = [f"{server.url}/rain_2020-01-01.tif", *RAIN, "--crs", "EPSG:32634"]
    call("run", *job, "--out", tmp_path / "alone", "--store", tmp_path / "store")
    alone = server.bytes()
    hold = tmp_path / "hold"
    hold.write_text("2")
    with Nodes(tmp_path, 2, empty(tmp_path), {0: {"ARBUTUS_HOLD": str(hold)}}) as nodes:
        nodes.call("fetch", nodes.submit(*job, "--watch").split()[0], "--out", tmp_path / "together")
        metrics = nodes.read("/metrics", 0) + nodes.read("/metrics", 1)
    assert_same_files(tmp_path / "alone", tmp_path / "together")
    assert re.search(r'arbutus_received_bytes_total{kind="scene"} [1-9]', metrics)
    assert server.bytes() / alone < 1.1
