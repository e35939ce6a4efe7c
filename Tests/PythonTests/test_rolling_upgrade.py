"""The rolling upgrade of Upgrading.md. ARBUTUS_TEST_PREVIOUS names a debug build of the previous release."""

import json
import os

import numpy as np
import pytest
from cluster import until
from harness import PROGRAM
from rain_jobs import RAIN, Nodes, assert_same_files, call, read, write_raster

PREVIOUS = os.environ.get("ARBUTUS_TEST_PREVIOUS")
pytestmark = [pytest.mark.nightly, pytest.mark.skipif(not PREVIOUS, reason="needs ARBUTUS_TEST_PREVIOUS")]


def test_running_and_finished_jobs_outlive_the_upgrade_of_all_nodes(tmp_path):
    scenes, hold = tmp_path / "scenes", tmp_path / "hold"
    for month in 1, 2:
        values = np.random.default_rng(month).integers(1, 99, (1100, 2100)).astype("float32")
        write_raster(scenes / f"rain_2024-0{month}-01.tif", values)
    requests = {
        "mosaic": [scenes, *RAIN, "--select", "sum"],
        "series": [scenes, *RAIN, "--each", "month"],
        "sheets": [scenes, *RAIN, "--select", "sum", "--sheets", "1024"],
    }
    variables = {number: {"ARBUTUS_HOLD": str(hold)} for number in range(3)}
    with Nodes(tmp_path, 3, scenes, variables, program=PREVIOUS) as nodes:
        finished = nodes.submit(scenes, *RAIN, "--select", "max", "--watch")
        nodes.call("fetch", finished, "--out", tmp_path / "before")
        # The hold counts a process's tasks. After a restart, each node renders one and then pauses.
        hold.write_text("1")
        for number in range(3):
            nodes.restart(number)
        jobs = {name: nodes.submit(*words) for name, words in requests.items()}
        until("a task is done", lambda: nodes.status(jobs["mosaic"]).get("progress"))

        for number in range(3):
            assert [nodes.status(job, number)["state"] for job in jobs.values()] == ["running"] * len(jobs)
            nodes.processes[number].terminate()
            nodes.processes[number].wait()
            nodes.restart(number, program=PROGRAM)
        hold.unlink()

        nodes.call("fetch", finished, "--out", tmp_path / "after")
        assert_same_files(tmp_path / "before", tmp_path / "after")
        for name, job in jobs.items():
            nodes.call("watch", job)
            nodes.call("fetch", job, "--out", tmp_path / name)
    for name in "mosaic", "series":
        call("run", *requests[name], "--out", tmp_path / f"{name}-alone")
        assert_same_files(tmp_path / f"{name}-alone", tmp_path / name)
    np.testing.assert_array_equal(read(tmp_path / "sheets/rain.vrt"), read(tmp_path / "mosaic/rain.tif"))


def test_a_chain_of_schedules_outlives_the_upgrade(tmp_path):
    def add_scene(day):
        write_raster(tmp_path / f"scenes/rain_2024-01-0{day}.tif", np.ones((16, 16), "float32"))

    def report(name, number):
        return json.loads(nodes.read(f"/names/{name}", number))

    def update(number):
        return call("schedule", "run", "total", "--watch", "--node", nodes.address(number)).strip()

    def total(name, number):
        return read(f"{nodes.address(number)}/artifacts/{report(name, number)['jobID']}/rain.tif").max()

    add_scene(1)
    with Nodes(tmp_path, 2, tmp_path, program=PREVIOUS) as nodes:
        for name, source in ("total", tmp_path / "scenes"), ("reader", "job:total"):
            nodes.submit(source, *RAIN, "--select", "sum", "--name", name, "--every", "1d", "--watch")
        nodes.restart(0, PROGRAM)
        nodes.call("schedule", "change", "total", "--every", "1d at 06:30 UTC")
        call("schedule", "pause", "reader", "--node", nodes.address(1))
        nodes.call("schedule", "resume", "reader")
        add_scene(2)
        update(1)
        until("the old node has the reader's update", lambda: total("reader", 1) == 2)

        nodes.restart(1, PROGRAM)
        assert update(1) == update(0)
        add_scene(3)
        update(1)
        until("the reader follows", lambda: total("reader", 0) == 3)
        assert report("total", 1)["every"] == "1d at 06:30 UTC"
