"""The other users of the cluster: a chain of two schedules and previews, over a catalogue that fails."""

from __future__ import annotations

import base64
import contextlib
import http.client
import random
import shutil
import threading
from typing import Any

import numpy as np
import rasterio  # type: ignore[import-untyped]

from .catalogue import BOX, Catalogue
from .checks import Broken, Checks
from .cluster import Cluster
from .node import Node
from .system import wait_for

PREVIEW = "/processes/mosaic/preview"
PREFIX = "bystander-"


class Bystanders:
    def __init__(self, cluster: Cluster, checks: Checks) -> None:
        self.cluster, self.checks = cluster, checks
        self.catalogue = Catalogue(cluster.folder / "catalogue")
        self.catalogue.add_scene()
        self._scene = next(self.catalogue.folder.iterdir())
        self._values = self.catalogue.total.tobytes()
        self._names: list[str] = []
        self._is_over = threading.Event()

    def begin(self, number: int) -> None:
        """Creates the schedules of a round. The second doubles the result of the first."""
        first, second = self._names = [f"{PREFIX}sum{number}", f"{PREFIX}double{number}"]
        search = ["--stac", self.catalogue.url, "--collection", "rain", "--datetime", "2024"]
        requests = {
            first: [*search, "--bbox", ",".join(map(str, BOX)), "--index", "rain", "--select", "sum"],
            second: [f"job:{first}", "--expression", "twice = 2 * rain"],
        }
        for name, words in requests.items():
            done = self.cluster.ask("submit", *words, "--no-png", "--name", name, "--every", "1d", "--watch")
            if done.returncode:
                raise Broken(f"{name} cannot be scheduled: {done.stderr.strip()[-300:]}")

    def disturb(self, dice: random.Random) -> None:
        """Adds a scene, lets the catalogue fail, asks for an update, and keeps sending previews."""
        self.catalogue.add_scene()
        self.catalogue.set_fault(dice.choice(["none", "busy", "silent"]))
        print(f"    fault of the catalogue: {self.catalogue.fault}")
        self._is_over = is_over = threading.Event()
        own_dice = random.Random(dice.random())

        def use_nodes() -> None:
            # A request may meet the round's fault, so only a wrong answer counts here.
            with contextlib.suppress(OSError, http.client.HTTPException):
                self.cluster.post(own_dice.choice(self.cluster.live), f"/names/{self._names[0]}/run", {}, 10)
            search = {"stac": self.catalogue.url, "collections": ["rain"], "datetime": "2024"}
            while not is_over.wait(0.5):
                node = own_dice.choice(self.cluster.nodes)
                with contextlib.suppress(OSError, http.client.HTTPException):
                    self._preview(node, 3)
                    # Release 0.7.0 would go on with an abandoned preview, and soon serve no other.
                    if not node.is_old:
                        inputs = {"search": search, "bbox": BOX, "indices": ["rain"]}
                        self.cluster.post(node, PREVIEW, {"inputs": inputs}, 0.3)

        threading.Thread(target=use_nodes, daemon=True).start()

    def examine(self) -> None:
        """Checks previews while the catalogue still fails, and the chain once it has recovered."""
        self._is_over.set()
        for node in self.cluster.live:
            if not node.faulty_folders:
                self.checks.attempt("a failing catalogue delays no other preview", self._expect_preview, node)
        self.catalogue.set_fault("none")
        for factor, name in enumerate(self._names, 1):
            self.checks.attempt("a chain of schedules equals numpy", self._expect_update, name, factor)
        self.end()

    def end(self) -> None:
        """Removes the schedules and their jobs, also those of earlier rounds that a node has brought back."""
        self._is_over.set()
        self.catalogue.set_fault("none")
        while self._names:
            self.cluster.ask("schedule", "rm", self._names.pop())
        listed = (node.get(f"/jobs?title={PREFIX}").get("jobs", []) for node in self.cluster.live)
        for job in {job["jobID"] for jobs in listed for job in jobs}:
            self.cluster.ask("rm", "--force", job)

    def _preview(self, node: Node, timeout: float) -> dict[str, Any]:
        body = {"inputs": {"scenes": [str(self._scene)], "indices": ["rain"]}, "view": {"values": True}}
        answer = self.cluster.post(node, PREVIEW, body, timeout)
        if "values" in answer:
            is_right = base64.b64decode(answer["values"]) == self._values
            self.checks.expect("a preview has the values of its file", is_right, node.name)
        return answer

    def _expect_preview(self, node: Node) -> None:
        # The round may have just restarted the node.
        wait_for(node.members, 20)
        try:
            answer = self._preview(node, 20)
        except (OSError, http.client.HTTPException) as error:
            answer = {"detail": error}
        if "values" not in answer:
            raise Broken(f"{node.name}: {answer['detail']}")

    def _expect_update(self, name: str, factor: int) -> None:
        cluster, folder = self.cluster, self.cluster.folder / "bystander"
        failures = []

        def is_updated() -> bool:
            # This is refused while an earlier update runs, and may join a check that has just failed.
            done = cluster.ask("schedule", "run", name, "--watch")
            shutil.rmtree(folder, ignore_errors=True)
            done = done if done.returncode else cluster.ask("fetch", done.stdout.split()[0], "--out", folder)
            failures.append(done.stderr.strip()[-300:])
            return done.returncode == 0

        if not wait_for(is_updated, cluster.timeout, 1):
            raise Broken(f"{name} is not updated: {failures[-1]}")
        with rasterio.open(next(folder.glob("*.tif"))) as file:
            values = file.read(1, masked=True).compressed()
        if not np.array_equal(values, factor * self.catalogue.total.ravel()):
            raise Broken(
                f"{name} has the sum {values.sum()} instead of {factor * self.catalogue.total.sum()}"
            )
