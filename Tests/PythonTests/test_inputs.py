"""Jobs on real nodes whose scenes are elsewhere, and where the jobs say that their time went.

Which phase is the longest depends on the machine. BottleneckTests.swift tests what follows from it.
"""

import json
import re
import time

import catalogue
import pytest
from cluster import until
from rain_jobs import RAIN, Nodes, assert_same_files, call, empty, silent_server, write_rain


@pytest.mark.parametrize("words", [["--select", "mean"], ["--select", "max", "--each", "month"]])
def test_scenes_are_described_where_they_are(tmp_path, words):
    scenes = write_rain(tmp_path / "scenes", 140, 16, places=2)
    named = sorted(scenes.iterdir()) if "--each" in words else [scenes]
    call("run", *named, *RAIN, *words, "--out", tmp_path / "alone")
    (hold := tmp_path / "hold.planning").touch()
    variables = {0: {"ARBUTUS_HOLD": str(tmp_path / "hold")}}
    with Nodes(tmp_path, 3, [empty(tmp_path), scenes, scenes], variables) as nodes:
        job = nodes.submit(*named, *RAIN, *words)
        until("the plan is made", lambda: list(tmp_path.glob("hold.planning.*")))
        # Only the two rasters whose pixels are sampled have crossed the network.
        reads = re.search(r'received_messages_total\{kind="scene"\} (\d+)', nodes.read("/metrics"))
        assert int(reads[1]) < 10
        hold.unlink()
        nodes.call("watch", job)
        nodes.call("fetch", job, "--out", tmp_path / "out")
    assert_same_files(tmp_path / "alone", tmp_path / "out")


def test_any_node_uses_the_catalogue_of_one(tmp_path):
    call("sample", "--out", tmp_path / "sample", "--size", 128)
    box = json.loads(next((tmp_path / "sample").glob("*/S2*.json")).read_text())["bbox"]
    (tmp_path / "token").write_text("secret")
    lab = {"url": catalogue.serve(tmp_path / "sample"), "token_file": str(tmp_path / "token")}
    (tmp_path / "node.yaml").write_text(json.dumps({"sources": {"lab": lab}}))
    with Nodes(tmp_path, 3, empty(tmp_path), options={2: ["--config", tmp_path / "node.yaml"]}) as nodes:
        search = ["--bbox=" + ",".join(map(str, box)), "--datetime", "2024-07"]
        nodes.call("watch", nodes.submit("--stac", "lab", *search))
        assert '"lab"' in nodes.read("/search/services")
        with pytest.raises(AssertionError, match="unknown service"):
            nodes.call("watch", nodes.submit("--stac", "lap", *search))


def test_a_job_counts_the_cpu_time_of_its_tasks(tmp_path):
    scenes, formula = write_rain(tmp_path / "scenes", 4, 128, places=2), "log(rain) ^ 1.1"
    with Nodes(tmp_path, 1, scenes) as nodes:
        job = nodes.submit(scenes, "--expression", f"slow = {formula}", "--range", "0,1", "--select", "mean")
        usage = nodes.usage(job)
        tasks = json.loads(nodes.read(f"/artifacts/{job}/provenance.json"))["tasks"]
    assert all(task["cpuSeconds"] > 0 and task["bytesRead"] > 0 for task in tasks)
    assert usage["tasks"] == len(tasks)
    assert usage["cpuSeconds"] == pytest.approx(sum(task["cpuSeconds"] for task in tasks))
    assert {source["kind"] for source in usage["sources"]} <= {"disk"}


def inspect_and_release(nodes, job, release):
    """Looks at a job that is held, then releases it. Returns how many seconds it was held at least."""
    start = time.monotonic()
    assert "running" in nodes.call("job", job)
    seconds = time.monotonic() - start
    release()
    return seconds


def test_a_job_counts_the_wait_for_a_server(tmp_path):
    scene = next(write_rain(tmp_path / "scenes", 1, 512).iterdir())
    patient = {0: {"GDAL_HTTP_LOW_SPEED_TIME": "3600"}}
    with silent_server(scene.parent) as server, Nodes(tmp_path, 1, empty(tmp_path), patient) as nodes:
        job = nodes.submit(f"http://{server.host}/files/{scene.name}", *RAIN)
        nodes.wait_for_cause(job, "waitingForRead")
        held = inspect_and_release(nodes, job, server.answers.set)
        [source] = nodes.usage(job)["sources"]
    assert (source["kind"], source["name"]) == ("server", server.host)
    assert source["waitSeconds"] >= held and source["bytes"] > 0


def test_a_job_counts_the_wait_for_the_disk_of_a_peer(tmp_path):
    scenes = write_rain(tmp_path / "scenes", 1, 512)
    # The provider renders nothing, so the other node takes its task.
    (tmp_path / "provider").write_text("0")
    (tmp_path / "reader.planning").touch()
    variables = {n: {"ARBUTUS_HOLD": str(tmp_path / name)} for n, name in enumerate(["reader", "provider"])}
    with Nodes(tmp_path, 2, [empty(tmp_path), scenes], variables) as nodes:
        job = nodes.submit(scenes, *RAIN)
        until("the plan is made", lambda: list(tmp_path.glob("reader.planning.*")))
        (tmp_path / "provider.serving").touch()
        (tmp_path / "reader.planning").unlink()
        until("the reader reports its wait", lambda: "arbutus_hung_reads{" in nodes.read("/metrics"))
        held = inspect_and_release(nodes, job, (tmp_path / "provider.serving").unlink)
        [source] = nodes.usage(job)["sources"]
    assert (source["kind"], source["name"]) == ("peer", "vm1")
    assert source["waitSeconds"] >= held and source["bytes"] > 0


def test_a_job_counts_the_time_of_its_assembly(tmp_path):
    scenes = write_rain(tmp_path / "scenes", 1, 64)
    (tmp_path / "hold.assembly").touch()
    with Nodes(tmp_path, 1, scenes, {0: {"ARBUTUS_HOLD": str(tmp_path / "hold")}}) as nodes:
        start = time.monotonic()
        job = nodes.submit(scenes, *RAIN)
        until("the assembly has begun", lambda: list(tmp_path.glob("hold.assembly.*")))
        before = time.monotonic() - start
        held = inspect_and_release(nodes, job, (tmp_path / "hold.assembly").unlink)
        usage = nodes.usage(job)
    assert usage["assemblySeconds"] >= held
    assert usage["planningSeconds"] + usage["renderingSeconds"] <= before
