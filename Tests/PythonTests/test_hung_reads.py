"""Nodes of one slot whose disks or servers stop answering."""

import re
import subprocess

import arbutus_eo as ab
import pytest
from cluster import until
from harness import ROOT
from previews import post
from rain_jobs import RAIN, Nodes, assert_same_files, call, empty, silent_server, write_rain
from server_case import Server


@pytest.fixture
def hung_disk(tmp_path):
    """The variables of a node on which the folder `share` hangs while the file `hangs` exists."""
    source, library = ROOT / "Tests/python/hung_disk.c", tmp_path / "hung_disk.so"
    subprocess.run(["clang", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, source], check=True)
    names = {"LD_PRELOAD": library, "HUNG_FOLDER": "share", "HUNG_SWITCH": "hangs", "ARBUTUS_HOLD": "hold"}
    return {name: str(tmp_path / path) for name, path in names.items()}


def submit_and_hang(nodes, folder, scenes):
    (folder / "hold.planning").touch()
    job = nodes.submit(scenes, *RAIN)
    until("the plan is made", lambda: list(folder.glob("hold.planning.*")))
    (folder / "hangs").touch()
    (folder / "hold.planning").unlink()
    return job


def test_a_hung_disk_holds_one_thread_and_no_slot(tmp_path, hung_disk):
    scene = next(write_rain(tmp_path / "share", 1, 256).iterdir())
    healthy = write_rain(tmp_path / "local", 1, 64)
    with Nodes(tmp_path, 1, tmp_path, {0: hung_disk}) as nodes:
        job = submit_and_hang(nodes, tmp_path, scene)
        assert str(scene) in nodes.wait_for_cause(job, "waitingForRead")
        assert str(scene) in nodes.call("jobs")
        nodes.call("watch", nodes.submit(healthy, *RAIN))
        until("members names the path", lambda: f"a read of {scene} has hung" in nodes.call("members"))
        stuck = re.escape(f'arbutus_hung_reads{{source="{scene}"}}')
        before = nodes.metric(stuck)

        nodes.call("cancel", job)
        nodes.call("resume", job)
        for waiting in [job] + [nodes.submit(scene, *RAIN, "--select", rule) for rule in ("min", "max")]:
            nodes.wait_for_cause(waiting, "waitingForRead")
        assert nodes.metric(stuck) == before

        nodes.processes[0].terminate()
        assert nodes.processes[0].wait() == 0


def test_a_preview_names_a_hung_disk_and_works_when_it_returns(tmp_path, hung_disk):
    hanging, healthy = (
        {"scenes": [write_rain(tmp_path / name, 1, 64)], "indices": ["rain"]} for name in ("share", "local")
    )
    with Nodes(tmp_path, 1, tmp_path, {0: hung_disk}) as nodes:
        client = ab.Client(nodes.address(0))
        (tmp_path / "hangs").touch()
        # These are more previews than the node computes at a time.
        for _ in range(5):
            status, problem = post(client, hanging)
            assert status == 502 and re.search(r"/share\S* does not answer a read", problem["detail"])
        assert post(client, healthy)[0] == 200
        (tmp_path / "hangs").unlink()
        until("the preview works", lambda: post(client, hanging)[0] == 200)


def test_a_job_continues_when_the_disk_of_a_peer_returns(tmp_path, hung_disk):
    scenes = write_rain(tmp_path / "share", 2, 256, places=2)
    healthy = write_rain(tmp_path / "local", 1, 64)
    call("run", scenes, *RAIN, "--out", tmp_path / "alone")
    with Nodes(tmp_path, 2, [empty(tmp_path), tmp_path], {0: hung_disk, 1: hung_disk}) as nodes:
        job = submit_and_hang(nodes, tmp_path, scenes)
        nodes.wait_for_cause(job, "waitingForRead")
        nodes.call("watch", nodes.submit(healthy, *RAIN))
        (tmp_path / "hangs").unlink()
        nodes.call("watch", job)
        nodes.call("fetch", job, "--out", tmp_path / "out")
    assert_same_files(tmp_path / "alone", tmp_path / "out")


def test_a_hung_download_cache_is_not_blamed_on_the_server(tmp_path, hung_disk):
    scene = next(write_rain(tmp_path / "served", 1, 512).iterdir())
    variables = {0: hung_disk | {"HUNG_FOLDER": "/downloads/"}}
    with Server(scene.parent) as server, Nodes(tmp_path, 1, empty(tmp_path), variables) as nodes:
        (tmp_path / "hangs").touch()
        job = nodes.submit(f"{server.url}/{scene.name}", *RAIN)
        assert str(tmp_path / "vm0/data") in nodes.wait_for_cause(job, "waitingForRead")
        (tmp_path / "hangs").unlink()
        nodes.call("watch", job)


def test_a_silent_server_holds_up_no_other_job(tmp_path):
    scene = next(write_rain(tmp_path / "served", 1, 512).iterdir())
    healthy = write_rain(tmp_path / "local", 1, 64)
    patient = {0: {"GDAL_HTTP_LOW_SPEED_TIME": "3600"}}
    with silent_server(scene.parent) as server, Nodes(tmp_path, 1, healthy, patient) as nodes:
        job = nodes.submit(f"http://{server.host}/files/{scene.name}", *RAIN)
        assert server.host in nodes.wait_for_cause(job, "waitingForRead")
        nodes.call("watch", nodes.submit(healthy, *RAIN))
        until("the metrics name the host", lambda: f'source="{server.host}"' in nodes.read("/metrics"))
        server.answers.set()
        nodes.call("watch", job)
