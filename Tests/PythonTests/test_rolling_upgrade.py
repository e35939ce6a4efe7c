"""The rolling upgrade of Upgrading.md. ARBUTUS_TEST_PREVIOUS names a debug build of the previous release."""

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
