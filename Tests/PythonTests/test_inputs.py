"""Jobs on real nodes whose scenes are elsewhere, and what the jobs say has limited them."""

import contextlib
import datetime
import http.server
import json
import re
import subprocess
import threading
import time
import urllib.request

import catalogue
import numpy as np
import pytest
import rasterio
from cluster import Cluster, until
from harness import PROGRAM

RAIN = ["--index", "rain", "--range", "0,4000"]


def call(*words):
    done = subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


def write_rain(folder, days, size, places=1):
    folder.mkdir()
    for day in range(days):
        date = datetime.date(2020, 1, 1) + datetime.timedelta(days=day)
        with rasterio.open(
            folder / f"rain_{date}.tif", "w", driver="COG", count=1, height=size, width=size, dtype="uint16",
            crs="EPSG:32633",
            transform=rasterio.Affine(10, 0, 500000 + day % places * 11000, 0, -10, 5200000),
            compress="deflate", blocksize=128,
        ) as file:  # fmt: skip
            file.write(np.random.default_rng(day).integers(1, 4000, (size, size)).astype("uint16"), 1)
    return folder


class Nodes(Cluster):
    """Nodes of which the first takes the jobs."""

    def read(self, path, number=0):
        with urllib.request.urlopen(self.address(number) + path) as answer:
            return answer.read().decode()

    def call(self, *words):
        return call(*words, "--node", self.address(0))

    def submit(self, *words):
        until("all have joined", lambda: self.read("/members").count('"alive"') == len(self.web))
        self.submitted = time.monotonic()
        return self.call("submit", *words).strip()

    def outlast(self):
        """Waits much longer than the job has taken so far, however fast this machine is."""
        time.sleep(2 + 2 * (time.monotonic() - self.submitted))

    def release(self, hold):
        until("a node waits", lambda: list(hold.parent.glob(hold.name + ".*")))
        self.outlast()
        hold.unlink()

    def conclusion(self, job):
        self.call("watch", job)
        text = json.loads(self.read(f"/jobs/{job}/summary"))["bottleneck"]["text"]
        assert text in " ".join(self.call("job", job).split())
        assert text in self.read(f"/jobs/{job}/report")
        return text


def empty(folder):
    (folder / "empty").mkdir(exist_ok=True)
    return folder / "empty"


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
    for path in (tmp_path / "alone").iterdir():
        assert (
            path.name == "provenance.json" or path.read_bytes() == (tmp_path / "out" / path.name).read_bytes()
        )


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
    with Nodes(tmp_path, 1, scenes) as nodes:
        job = nodes.submit(scenes, "--expression", f"slow = {formula}", "--range", "0,1", "--select", "mean")
        assert nodes.conclusion(job).startswith("Limited by CPU; more cores or nodes will help")
        tasks = json.loads(nodes.read(f"/artifacts/{job}/provenance.json"))["tasks"]
        assert all(task["cpuSeconds"] > task["waitSeconds"] and task["bytesRead"] > 0 for task in tasks)


def test_a_job_is_limited_by_a_server(tmp_path):
    scene = next(write_rain(tmp_path / "scenes", 1, 512).iterdir())
    waits, goes_on = threading.Event(), threading.Event()

    class Slow(catalogue.Handler):
        def send_file(self, path):
            # Planning reads only the header and the smallest overview, which come first.
            if int(re.split("[=-]", self.headers["Range"])[1]) > 100_000:
                waits.set()
                goes_on.wait()
            super().send_file(path)

    with contextlib.ExitStack() as stack:
        server = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Slow))
        server.folder, host = scene.parent, f"127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        nodes = stack.enter_context(Nodes(tmp_path, 1, empty(tmp_path)))
        job = nodes.submit(f"http://{host}/files/{scene.name}", *RAIN)
        until("a task waits", waits.is_set)
        nodes.outlast()
        goes_on.set()
        expected = f"Limited by downloads from {host} at \\d+ kB/s; more nodes will not help"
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
