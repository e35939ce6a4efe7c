"""Jobs on real nodes whose scenes are elsewhere, and what the jobs say has limited them."""

import json
import re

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


def test_a_job_is_limited_by_cpu(tmp_path):
    scenes = write_rain(tmp_path / "scenes", 4, 256, places=2)
    formula = "+".join(f"log(rain + {n}) ^ 1.{n}" for n in range(1, 6))
    # Rendering has to be the longest phase, even if a busy machine delays planning.
    (hold := tmp_path / "hold").write_text("0")
    with Nodes(tmp_path, 1, scenes, {0: {"ARBUTUS_HOLD": str(hold)}}) as nodes:
        job = nodes.submit(scenes, "--expression", f"slow = {formula}", "--range", "0,1", "--select", "mean")
        until("a task has started", lambda: nodes.metric("arbutus_tasks_started_total"))
        nodes.outlast()
        hold.unlink()
        assert nodes.conclusion(job).startswith("Limited by CPU; more cores or nodes will help")
        tasks = json.loads(nodes.read(f"/artifacts/{job}/provenance.json"))["tasks"]
        assert all(task["cpuSeconds"] > task["waitSeconds"] and task["bytesRead"] > 0 for task in tasks)


def test_a_job_is_limited_by_a_server(tmp_path):
    scene = next(write_rain(tmp_path / "scenes", 1, 512).iterdir())
    with silent_server(scene.parent) as server, Nodes(tmp_path, 1, empty(tmp_path)) as nodes:
        job = nodes.submit(f"http://{server.host}/files/{scene.name}", *RAIN)
        until("a task waits", server.waits.is_set)
        nodes.outlast()
        server.answers.set()
        expected = f"Limited by downloads from {server.host} at \\d+ kB/s; more nodes will not help"
        assert re.fullmatch(expected, nodes.conclusion(job))


def test_a_job_is_limited_by_the_disk_of_a_peer(tmp_path):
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
        nodes.release(tmp_path / "provider.serving")
        assert nodes.conclusion(job).startswith("Limited by reading scenes from the disk of node vm1 at")


def test_a_job_is_limited_by_assembly(tmp_path):
    scenes = write_rain(tmp_path / "scenes", 1, 64)
    (tmp_path / "hold.assembly").touch()
    with Nodes(tmp_path, 1, scenes, {0: {"ARBUTUS_HOLD": str(tmp_path / "hold")}}) as nodes:
        job = nodes.submit(scenes, *RAIN)
        nodes.release(tmp_path / "hold.assembly")
        assert nodes.conclusion(job).startswith("Limited by writing the output files")
