"""Flips bits in stored files, and checks that every reader gets the right bytes or an error."""

import json
import re
import shutil
import urllib.error
import urllib.request

import numpy as np
import pytest
from cluster import until
from function_jobs import attempt
from harness import WORK
from rain_jobs import Nodes, read, write_raster

VALUES = np.random.default_rng(1).normal(10, 3, (512, 512)).astype("float32")


@pytest.fixture(scope="module")
def nodes(work_folder):
    (WORK / "scenes").mkdir(parents=True)
    with Nodes(WORK / "nodes", 3, WORK / "scenes") as nodes:
        yield nodes


class Result:
    """A finished job that cannot be computed again, with its replicas on two of the three nodes."""

    def __init__(self, nodes, number):
        self.nodes, self.values = nodes, VALUES + number
        scene = WORK / f"scenes/{number}/v_2020-01-01.tif"
        write_raster(scene, self.values)
        self.job = nodes.submit(scene, "--index", "v", "--no-png")
        nodes.call("watch", self.job)
        digest = json.loads(nodes.read(f"/jobs/{self.job}/results"))["v.tif"]["file:checksum"][8:]
        self.files = list(WORK.glob(f"nodes/vm*/data/mosaics/files/{digest}"))
        self.checksums = [file.parent.parent / "checksums" / digest for file in self.files]
        self.bytes = self.files[0].read_bytes()
        assert len(self.files) == 2 and all(file.exists() for file in self.checksums)
        shutil.rmtree(scene.parent)
        for blob in WORK.glob("nodes/vm*/data/store/tasks/**/*"):
            if blob.is_file():
                blob.unlink()

    def flip(self, replica, position):
        with open(self.files[replica], "r+b") as file:
            file.seek(position)
            file.write(bytes([self.bytes[position] ^ 1]))

    def get(self, node, path, **headers):
        request = urllib.request.Request(self.nodes.address(node) + path, headers=headers)
        with urllib.request.urlopen(request, timeout=60) as answer:
            return answer.read()

    def rest(self, node, start):
        return self.get(node, f"/artifacts/{self.job}/v.tif", Range=f"bytes={start}-")

    def await_repair(self, *replicas):
        files = [self.files[replica] for replica in replicas]
        until("the repair", lambda: all(file.exists() and file.read_bytes() == self.bytes for file in files))

    def verify(self):
        """Has both replicas repaired. The command itself fails, because it misses the scene."""
        attempt("verify", self.job, "--node", self.nodes.address(0))
        self.await_repair(0, 1)

    @property
    def holder(self):
        return int(self.files[0].parents[3].name[2:])


def test_ranges_are_right_on_every_node_although_both_replicas_are_damaged(nodes):
    result = Result(nodes, 1)
    for node in range(3):
        result.flip(0, 100_000)
        result.flip(1, 200_000)
        result.flip(0, 300_000)
        assert result.rest(node, 7) == result.bytes[7:]
        result.verify()


def test_a_truncated_replica_gives_way_to_the_other(nodes):
    result = Result(nodes, 2)
    for node in range(3):
        for replica in range(2):
            result.files[replica].write_bytes(result.bytes[:150_000])
            assert result.rest(node, 7) == result.bytes[7:]
            result.verify()


@pytest.mark.parametrize("has_checksums", [True, False])
def test_a_later_job_gets_the_right_pixels(nodes, has_checksums, tmp_path):
    result = Result(nodes, 3 + has_checksums)
    if not has_checksums:
        for file in result.checksums:
            file.unlink()
    result.flip(0, len(result.bytes) - 1000)
    assert result.rest(result.holder, 7) == result.bytes[7:]
    # A node gives up a replica that is damaged again while it reads the repaired file back.
    until("the end of the repair", lambda: re.search(f"repaired.*{result.job}", nodes.log(result.holder)))
    result.await_repair(0)
    assert "replica of a mosaic is damaged" in nodes.log(result.holder)
    result.flip(0, len(result.bytes) - 1000)
    if has_checksums:
        result.flip(1, len(result.bytes) - 200_000)
    job = nodes.submit(f"job:{result.job}", "--expression", "twice = 2 * v", "--no-png")
    nodes.call("watch", job)
    nodes.call("fetch", job, "--out", tmp_path)
    np.testing.assert_array_equal(read(tmp_path / "twice.tif"), 2 * result.values)


def test_a_tile_is_drawn_from_the_other_replica(nodes):
    result = Result(nodes, 5)
    for position in range(0, len(result.bytes), 50_000):
        result.flip(0, position)
    path = f"/jobs/{result.job}/tiles/0/0/0.png"
    tile = result.get(result.holder, path)
    result.await_repair(0)
    assert tile == result.get(int(result.files[1].parents[3].name[2:]), path)


def test_a_range_that_is_damaged_everywhere_is_an_error(nodes):
    result = Result(nodes, 6)
    for replica in range(2):
        result.flip(replica, 70_000)
    for node in range(3):
        with pytest.raises(urllib.error.HTTPError) as error:
            result.rest(node, 70_000)
        assert error.value.code in (502, 503)
