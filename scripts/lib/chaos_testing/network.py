"""Faults of the network that leave every node alive."""

from __future__ import annotations

import random
import time
from dataclasses import dataclass

from .checks import Checks
from .cluster import Cluster
from .faults import Fault
from .node import SUBNET, Node
from .system import wait_for

# Within this time, nodes test a broken link again and find that it works.
RETEST_SECONDS = 15


@dataclass
class NetworkFault:
    cluster: Cluster
    checks: Checks
    target: Node
    # The other end of a broken link.
    second: Node

    def inject(self, name: str, dice: random.Random) -> Fault:
        return {
            "firewall": lambda: self._raise_firewall(dice.choice(["drop", "reject"])),
            "cut": lambda: self._break_link(""),
            "large-packets": lambda: self._break_link("meta length > 1300"),
            "slow-link": lambda: self._slow_down(dice.choice([4, 10])),
            "new-address": self._move,
        }[name]()

    def _raise_firewall(self, verdict: str) -> Fault:
        """A node that can only dial out is a full member, so the firewall stays during the further death."""
        self.target.filter_packets([f"iifname eth0 ip saddr {SUBNET}.0/24 ct state new {verdict}"])
        return Fault(afterwards=lambda: self.target.filter_packets([]))

    def _break_link(self, match: str) -> Fault:
        """The link is repaired before the further death, which may leave the only copy behind it."""
        ends = [self.target, self.second]
        for node, other in zip(ends, reversed(ends)):
            node.filter_packets([f"ip saddr {other.address} {match} drop"])

        def repair() -> None:
            for node in ends:
                node.filter_packets([])

        def repair_and_wait() -> None:
            repair()
            time.sleep(RETEST_SECONDS)

        return Fault(once_fetched=repair_and_wait, afterwards=repair)

    def _slow_down(self, megabits: int) -> Fault:
        self.target.limit_link(megabits)
        return Fault(afterwards=self.target.unlimit_link)

    def _move(self) -> Fault:
        """The node returns to its address in the end, because that may be one of the seeds."""
        target, usual = self.target, self.target.address
        target.move(f"{SUBNET}.{100 + target.number}")

        def move_back() -> None:
            if target.address != usual:
                target.move(usual)
                self._await_address()

        return Fault(meanwhile=self._await_address, once_fetched=move_back, afterwards=move_back)

    def _await_address(self) -> None:
        wanted = f"{self.target.address}:7480"

        def knows(node: Node) -> bool:
            return any(one["address"] == wanted and one["state"] == "alive" for one in node.members())

        is_known = wait_for(lambda: all(map(knows, self.cluster.live)), 60)
        self.checks.expect("a new address is announced", is_known, self.cluster.describe)
