"""Jobs whose files are assembled on several real nodes, which die in every phase."""

import contextlib
import io
import json
import subprocess
import urllib.request
import zipfile
from pathlib import Path

import arbutus_eo as ab
import numpy as np
import pytest
import rasterio
from cluster import Cluster, until
from harness import PROGRAM, WORK
from PIL import Image

SCENES = WORK / "partitions"
# Both jobs are just large enough for partitions: two of periods, or two COG groups and two PNG groups.
SIDE = 1856
SERIES = ["--expression", "wet = rain", "--each", "month", "--range", "0,50"]
WIDE = [*(f"--expression=e{n} = rain + {n}" for n in range(4)), "--range", "0,50"]
LON, LAT, TILE = 15.1, 46.9, "10/554/360"


def call(*words):
    done = subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done


def contents(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir() if path.name != "provenance.json"}


@pytest.fixture(scope="module")
def alone():
    """Writes four months, the last without data, and returns the files and summaries of `run`."""
    SCENES.mkdir()
    for month in range(1, 5):
        values = (
            np.random.default_rng(month)
            .integers(1, 50, (SIDE // 64, SIDE // 64))
            .repeat(64, 0)
            .repeat(64, 1)
            .astype("float32")
        )
        values[: SIDE if month == 4 else 10] = -9999
        with rasterio.open(
            SCENES / f"rain_2020-0{month}-01.tif",
            "w",
            driver="GTiff",
            count=1,
            height=SIDE,
            width=SIDE,
            dtype="float32",
            crs="EPSG:32633",
            transform=rasterio.Affine(10, 0, 500000, 0, -10, 5200000),
            tiled=True,
            compress="deflate",
        ) as file:
            file.write(values, 1)
    results = {}
    for name, words in {"series": SERIES, "wide": WIDE}.items():
        out = WORK / f"partitions-{name}"
        summary = json.loads(call("run", SCENES, *words, "--out", out, "--json").stdout)
        results[name] = contents(out), summary
    return results


class Nodes(Cluster):
    """Nodes that wait in a phase while its file exists (TaskHold.swift)."""

    def __init__(self, folder, count, options=()):
        self.folder, self.hold = folder, folder / "hold"
        variables = {number: {"ARBUTUS_HOLD": str(self.hold)} for number in range(count)}
        super().__init__(folder, count, SCENES, variables, options)

    def __enter__(self):
        super().__enter__()
        with contextlib.ExitStack() as stack:
            stack.push(self.__exit__)
            self.ids = [self.ask("/members", number)["node"] for number in self.alive]
            stack.pop_all()
        return self

    @property
    def alive(self):
        return [number for number, process in enumerate(self.processes) if process.poll() is None]

    def read(self, path, number=None):
        with urllib.request.urlopen(
            self.address(self.alive[0] if number is None else number) + path
        ) as answer:
            return answer.read()

    def ask(self, path, number=None):
        return json.loads(self.read(path, number))

    def call(self, *words):
        return call(*words, "--node", self.address(self.alive[0]))

    def submit(self, words):
        return self.call("submit", SCENES, *words).stdout.strip()

    def wait(self, job):
        for number in self.alive:
            until("the job ends", lambda n=number: self.ask(f"/jobs/{job}", n)["state"] != "running")
        assert self.ask(f"/jobs/{job}")["state"] == "complete"
        # Partitions have their own headers, which may reach a node later. Until then it names no holders.
        for number in self.alive:
            until("the partitions are known", lambda n=number: self.ask(f"/jobs/{job}", n)["holders"])

    def fetch(self, job):
        self.call("fetch", job, "--out", self.folder / "out")
        return contents(self.folder / "out")

    def disks(self, file):
        """Returns the live nodes whose disks have a file of /jobs/ID/results."""
        name = file["file:checksum"][8:]
        return [n for n in self.alive if (self.folder / f"vm{n}/data/mosaics/files/{name}").exists()]

    def waiting(self, phase):
        return [n for n in self.alive if Path(f"{self.hold}.{phase}.{self.processes[n].pid}").exists()]


def test_every_node_serves_a_series_whose_files_are_spread(alone, tmp_path):
    files, summary = alone["series"]
    with Nodes(tmp_path, 4, ["--outputs", f"file://{tmp_path}/bucket"]) as nodes:
        job = nodes.submit(SERIES)
        nodes.wait(job)
        results = nodes.ask(f"/jobs/{job}/results")
        assert set(results) == {*files, "provenance.json"}
        assert all(len(nodes.disks(file)) >= 2 for file in results.values())
        assert len(list(tmp_path.glob("vm*/data/mosaics/manifests/*"))) >= 6
        for number in nodes.alive:
            assert [listed["jobID"] for listed in nodes.ask("/jobs", number)["jobs"]] == [job]
            assert nodes.ask(f"/jobs/{job}/sheets", number)["sheets"] == []
            assert {name: nodes.read(f"/artifacts/{job}/{name}", number) for name in files} == files
            pixel = nodes.ask(f"/jobs/{job}/pixel?lon={LON}&lat={LAT}", number)["mosaics"]
            assert [(value["period"], "value" in value) for value in pixel] == [
                (f"2020-0{m}", m < 4) for m in range(1, 5)
            ]
            assert has_pixels(nodes.read(f"/jobs/{job}/tiles/{TILE}.png?index=wet_2020-03", number))
        assert zipfile.ZipFile(io.BytesIO(nodes.read(f"/jobs/{job}/results.zip"))).testzip() is None

        reported = ab.Job(ab.Client(nodes.address(3)), job).summary
        assert summary["assumedNodata"] > 0
        for key in ("products", "files", "tasks", "tasksReused", "assumedNodata", "warnings", "readAs"):
            assert reported[key] == summary[key], key
        assert f"{summary['assumedNodata']} pixel values were assumed" in nodes.call("watch", job).stderr

        item = until("the upload ends", lambda: list(tmp_path.glob(f"bucket/{job}/*/mosaic.json")))[0]
        assert contents(item.parent) == files

        cog = results["wet_2020-03.tif"]
        damaged = tmp_path / f"vm{nodes.disks(cog)[0]}/data/mosaics/files/{cog['file:checksum'][8:]}"
        damaged.write_bytes(bytes(cog["file:size"]))
        nodes.call("verify", job)
        assert damaged.read_bytes() == files["wet_2020-03.tif"]

        nodes.call("rm", job)
        until("all files are deleted", lambda: not list(tmp_path.glob("vm*/data/mosaics/files/*")))


def alpha(png):
    return Image.open(io.BytesIO(png)).convert("RGBA").getchannel("A").tobytes()


def has_pixels(png):
    return any(alpha(png))


def test_clients_read_from_the_holders_and_fetch_recomputes_lost_files(alone, tmp_path):
    files, _ = alone["wide"]
    with Nodes(tmp_path, 4) as nodes:
        Path(f"{nodes.hold}.partition").touch()
        job = nodes.submit(WIDE)
        until("all tasks are done", lambda: nodes.waiting("partition"))
        running = nodes.read(f"/jobs/{job}/tiles/{TILE}.png?index=e3")
        Path(f"{nodes.hold}.partition").unlink()
        nodes.wait(job)
        finished = nodes.read(f"/jobs/{job}/tiles/{TILE}.png?index=e3")
        # Only the edges differ, because the map of a running job samples where the file averages.
        assert has_pixels(running) and sum(alpha(running)) == pytest.approx(sum(alpha(finished)), rel=0.02)

        holders = nodes.disks(nodes.ask(f"/jobs/{job}/results")["e3.tif"])
        other = nodes.address(next(n for n in nodes.alive if n not in holders))
        until("all URLs are known", lambda: len(ab.Client(other).nodes) == 4)
        url = ab.Job(ab.Client(other), job).wait(progress=False).files["e3"]
        assert url in [f"{nodes.address(n)}/artifacts/{job}/e3.tif" for n in holders]
        metric = 'arbutus_sent_bytes_total{kind="output"}'
        before = nodes.metric(metric)
        call("fetch", job, "--node", other, "--out", tmp_path / "direct")
        assert contents(tmp_path / "direct") == files
        assert nodes.metric(metric) - before < len(files["e3.tif"])

        for number in holders:
            nodes.kill(number)
        assert nodes.fetch(job) == files


@pytest.mark.parametrize("phase", ["planning", "rendering", "partition", "replica", "outputs"])
def test_a_home_node_and_the_coordinator_are_killed(alone, tmp_path, phase):
    name, words = ("wide", WIDE) if phase in ("replica", "partition") else ("series", SERIES)
    with Nodes(tmp_path, 4) as nodes:
        hold = nodes.hold if phase == "rendering" else Path(f"{nodes.hold}.{phase}")
        hold.write_text("2")
        job = nodes.submit(words)
        until("two nodes keep the record", lambda: len(nodes.ask(f"/jobs/{job}")["keepers"]) == 2)
        if phase == "rendering":
            until("some tasks are done", lambda: nodes.metric('arbutus_tasks_total{outcome="finished"}') >= 6)
        else:
            until(f"a node is in the phase {phase}", lambda: nodes.waiting(phase))
        assert nodes.ask(f"/jobs/{job}")["state"] == "running"
        coordinator = nodes.ids.index(nodes.ask(f"/jobs/{job}")["coordinator"])
        homes = [n for n in nodes.alive if list(tmp_path.glob(f"vm{n}/data/mosaics/manifests/*"))]
        nodes.kill(next(n for n in homes + nodes.waiting(phase) + nodes.alive if n != coordinator))
        nodes.kill(coordinator)
        hold.unlink()
        nodes.wait(job)
        assert all(len(nodes.disks(file)) == 2 for file in nodes.ask(f"/jobs/{job}/results").values())
        assert nodes.fetch(job) == alone[name][0]


def test_an_empty_output_is_reported_by_watch_fetch_and_python(alone, tmp_path):
    with Nodes(tmp_path, 1) as nodes:
        job = nodes.submit(
            ["--expression", "wet = mean(rain where rain > 99)", "--resolution", "200", "--range", "0,1"]
        )
        warning = "wet has no valid pixel"
        assert nodes.call("watch", job).stderr.count(warning) == 1
        assert warning in nodes.call("fetch", job, "--out", tmp_path / "out").stderr
        with pytest.warns(UserWarning, match=warning):
            ab.Job(ab.Client(nodes.address(0)), job).wait(progress=False)
