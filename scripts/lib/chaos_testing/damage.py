"""Flips bits in one replica of a result, while a later job, tiles and ranges read it."""

from __future__ import annotations

import random
import shutil
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import numpy as np
import rasterio  # type: ignore[import-untyped]

from .checks import Broken, Checks
from .cluster import Cluster
from .node import Node
from .system import wait_for

SIDE = 400


class Damage:
    def __init__(self, cluster: Cluster, checks: Checks, dice: random.Random) -> None:
        self.cluster, self.checks, self.dice = cluster, checks, dice
        self._folder = cluster.folder / "damage"
        self._values = np.random.default_rng(dice.getrandbits(32)).random((SIDE, SIDE), "float32")
        self._jobs: list[str] = []

    def run(self) -> None:
        try:
            self._run()
        finally:
            for job in reversed(self._jobs):
                self.cluster.ask("rm", "--force", job)
            shutil.rmtree(self._folder, ignore_errors=True)

    def _run(self) -> None:
        cluster = self.cluster
        job = self._submit(self._write_scene(), "--index", "v")
        digest = cluster.files(job)[f"{job[:6]}/v.tif"]
        wait_for(lambda: len(cluster.holders(digest)) > 1, 30)
        holders = self.dice.sample(cluster.holders(digest), len(cluster.holders(digest)))
        # Release 0.7.0 serves the damaged parts of its replicas.
        victims = [node for node in holders if not node.is_old]
        if not victims or len(holders) < 2:
            return
        victim, intact = victims[0], next(node for node in holders if node is not victims[0])
        file = victim.data / "mosaics/files" / digest
        whole = file.read_bytes()
        with open(file, "r+b") as stream:
            for position in self.dice.sample(range(len(whole)), 20):
                stream.seek(position)
                stream.write(bytes([whole[position] ^ 1]))
        tile, readers = f"/jobs/{job}/tiles/0/0/0.png", [victim, intact]
        with ThreadPoolExecutor() as pool:
            chain = pool.submit(self._read_by_job, job)
            tiles = pool.map(lambda node: _read(node, tile), readers)
            ranges = pool.map(lambda node: _read(node, f"/artifacts/{job}/v.tif", Range="bytes=9-"), readers)
        expect = self.checks.expect
        is_equal = np.array_equal(chain.result(), 2 * self._values)
        expect("a job that reads a damaged result equals numpy", is_equal, victim.name)
        expect("a damaged replica gives the tile of an intact one", len(set(tiles)) == 1, victim.name)
        expect("ranges of a damaged result are right", set(ranges) == {whole[9:]}, victim.name)

        def is_repaired() -> bool:
            copies = [node.data / "mosaics/files" / digest for node in cluster.holders(digest)]
            return sum(copy.read_bytes() == whole for copy in copies) > 1

        expect("a damaged replica is repaired or replaced", wait_for(is_repaired, 60), victim.name)

    def _write_scene(self) -> Path:
        path = self.cluster.inputs / "noise_2024-01-01.tif"
        grid = {"crs": "EPSG:32633", "transform": rasterio.Affine(10, 0, 500000, 0, -10, 5200000)}
        with rasterio.open(path, "w", "GTiff", SIDE, SIDE, 1, dtype="float32", **grid) as file:
            file.write(self._values, 1)
            file.descriptions = ("v",)
        return path

    def _submit(self, *words: object) -> str:
        done = self.cluster.ask("submit", *words, "--no-png", "--watch")
        self._jobs += done.stdout.split()[:1]
        if done.returncode:
            raise Broken(f"the job of {words[0]} fails: {done.stderr.strip()[-300:]}")
        return self._jobs[-1]

    def _read_by_job(self, job: str) -> Any:
        later = self._submit(f"job:{job}", "--expression", "twice = 2 * v")
        if (done := self.cluster.ask("fetch", later, "--out", self._folder)).returncode:
            raise Broken(f"fetch exits with {done.returncode}: {done.stderr.strip()[-300:]}")
        with rasterio.open(self._folder / "twice.tif") as file:
            return file.read(1)


def _read(node: Node, path: str, **headers: str) -> bytes:
    request = urllib.request.Request(node.url + path, headers=headers)
    try:
        with urllib.request.urlopen(request, timeout=60) as answer:
            return bytes(answer.read())
    except OSError as error:
        raise Broken(f"{node.name} does not give {path}: {error}") from error
