"""Faults of processes, networks and clocks."""

from __future__ import annotations

import random
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass

from .checks import Checks
from .cluster import Cluster
from .node import Node
from .system import wait_for


@dataclass
class Fault:
    """The remaining steps of a fault that has been injected."""

    # This step runs as soon as the job is released. It ends a short fault.
    meanwhile: Callable[[], object] = lambda: None
    # This step runs once the job's files have been fetched, before a further node is killed.
    once_fetched: Callable[[], object] = lambda: None
    # This step runs after the checks of the round. It ends a lasting fault.
    afterwards: Callable[[], object] = lambda: None


@dataclass
class Injector:
    """Injects the fault of one round."""

    cluster: Cluster
    checks: Checks
    dice: random.Random
    target: Node
    # Some faults hit this node too.
    second: Node
    # The command `watch`, which ends with the job.
    watch: subprocess.Popen[bytes]

    def inject(self, name: str) -> Fault:
        return {
            "kill": lambda: self._kill([self.target]),
            "kill-two": lambda: self._kill([self.target, self.second]),
            "freeze": self._freeze,
            "restart": lambda: self._restart(is_empty=False),
            "restart-empty": lambda: self._restart(is_empty=True),
            "drain": self._drain,
            "split": self._split,
            "full-disk": self._fill_disk,
            "clock": self._shift_clock,
        }[name]()

    def _kill(self, nodes: list[Node]) -> Fault:
        for node in nodes:
            node.kill()
        return Fault()

    def _restart(self, is_empty: bool) -> Fault:
        self.target.kill()
        if is_empty:
            self.target.replace_disk()
        seconds = self.dice.choice([0, 1, 8])

        def start() -> None:
            time.sleep(seconds)
            self.target.start()

        return Fault(meanwhile=start)

    def _freeze(self) -> Fault:
        self.target.freeze()

        def is_replaced() -> bool:
            answers = (node.get("/members") for node in self.cluster.live)
            return self.watch.poll() is not None and all(map(self.cluster.sees_the_live_nodes, answers))

        def thaw() -> None:
            wait_for(is_replaced, 60)
            self.target.freeze(False)

        return Fault(meanwhile=thaw)

    def _drain(self) -> Fault:
        cluster, target = self.cluster, self.target
        drain = cluster.launch("drain", target.name)
        wait_for(lambda: not target.runs or any("isDraining" in member for member in target.members()), 60)

        def await_end() -> None:
            wait_for(lambda: drain.poll() is not None and not target.runs, cluster.timeout)
            self.checks.expect("a drain ends", drain.poll() == 0 and not target.runs, cluster.describe)
            drain.kill()

        return Fault(meanwhile=await_end)

    def _split(self) -> Fault:
        nodes = self.cluster.nodes
        side = self.dice.choice([[self.target], [self.target, self.second]])
        for node in nodes:
            others = [other for other in nodes if (other in side) != (node in side)]
            node.filter_packets([f"ip saddr {other.address} drop" for other in others])
        seconds = self.dice.choice([6, 20, 40])

        def join() -> None:
            time.sleep(seconds)
            for node in nodes:
                node.filter_packets([])

        return Fault(meanwhile=join)

    def _fill_disk(self) -> Fault:
        self.target.fill_disk()
        return Fault(afterwards=lambda: self.target.fill_disk(False))

    def _shift_clock(self) -> Fault:
        shim, number = self.cluster.shim, self.target.number
        shim.shift_clock(number, self.dice.choice([-3650, -1, 1, 3650]) * 86400)
        return Fault(afterwards=lambda: shim.shift_clock(number, 0))
