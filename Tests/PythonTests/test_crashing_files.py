"""A file that crashes its decoder kills at most two nodes, however often it is asked for, and is named."""

import json
import subprocess
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import arbutus_eo as ab
import numpy as np
import pytest
from cluster import until
from harness import PROGRAM, ROOT
from previews import post
from rain_jobs import Nodes, write_raster

NAME = "crash_2024-07-01.tif"
HEIGHT = {"bands": {"height": 1}, "indices": ["height"]}


@pytest.fixture
def start(tmp_path):
    """Returns the function that starts three nodes, which crash at an offset in the file `nodes.file`."""
    source, library = ROOT / "Tests/python/crashing_file.c", tmp_path / "shim.so"
    subprocess.run(["clang", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, source], check=True)
    values = np.random.default_rng(1).random((512, 512), "float32")
    scenes = write_raster(tmp_path / "scenes/land_2024-06-01.tif", values).parent

    def start(offset):
        variables = {"LD_PRELOAD": str(library), "CRASH_OFFSET": str(offset)}
        # A node's scan of its scene roots has a guard of its own, and skips hidden folders.
        nodes = Nodes(
            tmp_path, 3, tmp_path, dict.fromkeys(range(3), variables), prefix=["prlimit", "--core=0"]
        )
        nodes.scenes, nodes.file = scenes, write_raster(tmp_path / ".new" / NAME, values)
        return nodes

    return start


def dead(nodes):
    return [number for number, process in enumerate(nodes.processes) if process.poll() is not None]


def test_a_submission_is_not_carried_to_all_nodes(start):
    with start(0) as nodes:
        addresses = [word for number in range(3) for word in ("--node", nodes.address(number))]
        for _ in range(3):
            command = [PROGRAM, "submit", nodes.file, "--bands", "height=1", "--index", "height", *addresses]
            done = subprocess.run(command, capture_output=True, text=True)
            assert done.returncode != 0 and "crashed (signal 11" in done.stderr and NAME in done.stderr
        assert dead(nodes) == [0]


def test_pixels_that_crash_a_preview_spare_the_other_nodes_and_their_jobs(start):
    with start(900_000) as nodes:
        client = ab.Client(nodes.address(0))
        with pytest.raises(ab.ArbutusError, match=f"crashed .*{NAME}"):
            client.preview(nodes.file, bands={"height": 1}, index="height")
        assert post(client, {"scenes": [nodes.scenes], **HEIGHT})[0] == 200
        nodes.restart(0)
        client = ab.Client(nodes.address(0))
        until("all are back", lambda: nodes.read("/members").count('"alive"') == 3)
        status, problem = post(client, {"scenes": [nodes.file], **HEIGHT})
        assert status == 422 and NAME in problem["detail"]
        job = client.ask("/processes/mosaic/execution", {"inputs": {"scenes": [str(nodes.file)], **HEIGHT}})
        until("the job ends", lambda: nodes.status(job["jobID"])["state"] != "running")
        assert NAME in nodes.status(job["jobID"])["message"] and dead(nodes) == []


def test_nodes_that_restart_at_once_remember_what_they_were_reading(start):
    with start(0) as nodes:
        deaths = 0
        for number in 0, 1, 2, 0:
            try:
                status, problem = post(ab.Client(nodes.address(number)), {"scenes": [nodes.file], **HEIGHT})
                assert status == 422 and NAME in problem["detail"]
            except ConnectionError:
                deaths += 1
                nodes.restart(number)
                for other in range(3):
                    until(
                        "it is back", lambda other=other: nodes.read("/members", other).count('"alive"') == 3
                    )
        assert deaths == 2


def test_a_schedule_fails_with_the_name_of_a_new_file(start):
    with start(0) as nodes:
        nodes.file.parent.joinpath("land_2024-06-01.tif").hardlink_to(next(nodes.scenes.iterdir()))
        hidden = nodes.file.rename(nodes.folder / ".later")
        client = ab.Client(nodes.address(0))
        client.submit(nodes.file.parent, bands={"height": 1}, index="height", name="land", every="1d").wait(
            False
        )
        hidden.rename(nodes.file)
        client.ask("/names/land/run", method="POST")
        until("a node dies", lambda: dead(nodes))
        until("the name says why", lambda: NAME in json.dumps(client.ask("/names/land").get("error")))
        assert len(dead(nodes)) == 1


def test_a_repeated_job_kills_no_further_node(start):
    with start(900_000) as nodes:
        for _ in range(2):
            client = ab.Client(*map(nodes.address, range(3)))
            job = client.submit(nodes.file, bands={"height": 1}, index="height")
            until("the job ends", lambda job=job: job.status["state"] != "running")
            assert NAME in job.status["message"]
        assert len(dead(nodes)) <= 2


def test_each_kind_of_request_is_tried_in_a_child_after_a_lost_node(start):
    def ask(route, body):
        data = body if isinstance(body, bytes) else json.dumps(body, default=str).encode()
        headers = {"Content-Type": "application/json", "X-Arbutus-Lost-Node": "1"}
        try:
            return urlopen(Request(nodes.address(0) + route, data, headers)).status, ""
        except HTTPError as error:
            return error.code, json.load(error)["detail"]

    area = {"bbox": [15, 46.92, 15.05, 46.95]}
    colours = {"bands": {"red": 1, "green": 1, "blue": 1}, "offset": 0}
    with start(0) as nodes:
        for route, inputs, view in [
            ("preview", HEIGHT, {}),
            ("preview", HEIGHT, {"view": {"point": [15.01, 46.94]}}),
            ("estimate", HEIGHT, {}),
            ("picture", area | colours, {}),
        ]:
            route = f"/processes/mosaic/{route}"
            assert ask(route, {"inputs": {"scenes": [nodes.scenes], **inputs}, **view}) == (200, "")
            status, detail = ask(route, {"inputs": {"scenes": [nodes.file], **inputs}, **view})
            assert status == 422 and NAME in detail
        triangle = {"type": "Polygon", "coordinates": [[[15, 47], [15.1, 47], [15, 47.1], [15, 47]]]}
        assert (
            ask("/processes/mosaic/clip", triangle) == ask("/processes/mosaic/fields", triangle) == (200, "")
        )
        (clip := nodes.file.with_suffix(".geojson")).write_text(json.dumps(triangle))
        status, detail = ask("/search", {"inputs": {"clip": clip, "search": {"stac": "nodes"}}})
        assert status == 422 and clip.name in detail
        assert dead(nodes) == []
