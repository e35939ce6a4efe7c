"""Faults of a node's folders, and the checks that the cluster notices them and their end."""

from __future__ import annotations

import random
import shutil
import time

from .checks import Checks
from .cluster import Cluster
from .faults import Fault
from .node import Node
from .schedule import FOLDERS, Round
from .system import mount_memory, unmount, wait_for

# The state in `GET /members` that each fault must cause.
STATES = {"failing": "failing", "read-only": "failing", "hung": "hung", "missing": "missing"}
REPORT_SECONDS = 60


class DiskFault:
    """A fault of one folder of a node, or of its whole disk."""

    def __init__(self, cluster: Cluster, checks: Checks, target: Node, choice: Round) -> None:
        self.cluster, self.checks, self.target = cluster, checks, target
        self.name, self.folder = choice.fault, choice.folder
        self.folders = FOLDERS[:-1] if choice.folder == "disk" else [choice.folder]
        self.expected = dict.fromkeys(self.folders, STATES[self.name])
        if self.name == "missing":
            # The journal stays, and a node creates its cache again instead of reporting it.
            self.expected = {"mosaics": "missing"} if "mosaics" in self.folders else {}

    def inject(self, dice: random.Random) -> Fault:
        duration = dice.choice(["for 3 s", "until it is reported", *["until the round ends"] * 3])
        if self.cluster.is_mixed and duration == "until the round ends":
            # An old node would wait for the faulty folder, and count the copies in it.
            duration = "until it is reported"
        print(f"    {self.folder}: {self.name} {duration}")
        self._begin()

        def meanwhile() -> None:
            if duration == "for 3 s":
                time.sleep(3)
            else:
                self._expect_states("other nodes report a disk fault", self.expected)
            if duration != "until the round ends":
                self._heal()

        return Fault(meanwhile, self._heal) if duration == "until the round ends" else Fault(meanwhile)

    def _begin(self) -> None:
        target = self.target
        target.faulty_folders = self.folders
        if self.name != "missing":
            self.cluster.shim.break_disk(target.number, self.name, self.folder)
            return
        if "mosaics" in self.folders:
            mount_memory(target.data / "mosaics")
        if "cache" in self.folders:
            shutil.rmtree((target.data / "store").rename(target.data / "deleted"), ignore_errors=True)

    def _heal(self) -> None:
        target, checks = self.target, self.checks
        if self.name != "missing":
            print(f"    the fault hit {self.cluster.shim.repair_disk(target.number)} operations")
        if self.name == "missing" and "mosaics" in self.folders:
            written = [path.name for path in (target.data / "mosaics").rglob("*") if path.is_file()]
            checks.expect("no file is written to an empty mount point", not written, written[:5])
            unmount(target.data / "mosaics")
        if self.name == "missing" and "cache" in self.folders:
            is_back = wait_for(
                (target.data / "store/tasks").is_dir, min(REPORT_SECONDS, self.cluster.timeout)
            )
            checks.expect("a deleted cache is created again", is_back, target.name)
        target.faulty_folders = []
        if checks.expect("a node outlives a disk fault", target.runs, target.name):
            self._expect_states("a healed disk is reported as ok", dict.fromkeys(FOLDERS[:-1], "ok"))

    def _expect_states(self, promise: str, states: dict[str, str]) -> None:
        """Checks that all other new nodes report these states of the target's folders."""
        others = [node for node in self.cluster.live if node is not self.target and not node.is_old]

        def reported(node: Node) -> dict[str, str]:
            entries = [member for member in node.members() if member.get("name") == self.target.name]
            return next((entry.get("disks", {}) for entry in entries if entry["state"] == "alive"), {})

        def wrong() -> dict[str, dict[str, str]]:
            answers = {node.name: reported(node) for node in others}
            return {name: disks for name, disks in answers.items() if not states.items() <= disks.items()}

        if not states:
            return
        if not any("disks" in member for node in others for member in node.members()):
            self.checks.expect(promise, False, "GET /members has no field disks")
            return
        is_reported = wait_for(lambda: not wrong(), REPORT_SECONDS)
        self.checks.expect(promise, is_reported, lambda: f"expected {states}, but got {wrong()}")
