"""Models a lab's network: machines on one switch, some behind firewalls, and others at a second site."""

from __future__ import annotations

import argparse
import collections
import contextlib
import fcntl
import os
import secrets
import select
import signal
import struct
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from scaling_machines import Machines, Node, command, enter_private_network

# The address of this process on the switch that `enter_private_network` creates.
HOST = "10.87.0.1"
ROUND_TRIP = 0.04
MEGABITS = 10

# These are from linux/if_tun.h.
TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000


def enter_lab() -> None:
    """Moves this process to a private network, and lets it clean up when it is terminated."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    enter_private_network()
    # No proxy can be reached from the private network.
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]


def _delay_frames(one: int, other: int, stopped: threading.Event) -> None:
    """Passes Ethernet frames between two TAP devices, each after half of the round trip."""
    waiting: collections.deque[tuple[float, int, bytes]] = collections.deque()
    while not stopped.is_set():
        pause = max(0, waiting[0][0] - time.monotonic()) if waiting else 0.1
        for source in select.select([one, other], [], [], pause)[0]:
            due = time.monotonic() + ROUND_TRIP / 2
            waiting.append((due, other if source == one else one, os.read(source, 2048)))
        while waiting and waiting[0][0] <= time.monotonic():
            _, sink, frame = waiting.popleft()
            os.write(sink, frame)


@contextlib.contextmanager
def second_site() -> Iterator[None]:
    """Joins a bridge `far` to the switch by a slow link. A thread delays it, as netem may be missing."""
    with contextlib.ExitStack() as stack:
        command("ip link add far type bridge", "ip link set far up")
        stack.callback(command, "ip link delete far")
        ends = []
        for bridge in ("switch", "far"):
            device, end = f"{bridge}-tap", os.open("/dev/net/tun", os.O_RDWR)
            stack.callback(os.close, end)
            fcntl.ioctl(end, TUNSETIFF, struct.pack("16sH22x", device.encode(), IFF_TAP | IFF_NO_PI))
            command(f"ip link set {device} master {bridge} up")
            command(f"tc qdisc add dev {device} root tbf rate {MEGABITS}mbit burst 16kb latency 100ms")
            ends.append(end)
        stopped = threading.Event()
        relay = threading.Thread(target=_delay_frames, args=(*ends, stopped))
        relay.start()
        stack.callback(relay.join)
        stack.callback(stopped.set)
        yield


class Lab(Machines):
    """A cluster whose nodes have one slot and a network namespace each."""

    def __init__(self, folder: Path, program: Path, share: float | None = None) -> None:
        """With `share`, each node gets that fraction of a core, so that no node takes time from another."""
        options = {"quick": share is None, "share": share, "period": 20, "link": 10_000, "port": 30_000}
        super().__init__(folder, argparse.Namespace(arbutus=program, **options))
        self.nodes: list[Node] = []
        self._firewalled: set[int] = set()
        self._far: set[int] = set()
        self._key = folder / "key"
        self._key.touch(0o600)
        self._key.write_text(secrets.token_hex(32))

    def add(self, count: int, *options: str, is_firewalled: bool = False, is_far: bool = False) -> None:
        """Starts more nodes, and waits until all know each other. Far nodes need `second_site`."""
        for number in range(len(self.nodes), len(self.nodes) + count):
            if is_firewalled:
                self._firewalled.add(number)
            if is_far:
                self._far.add(number)
            self.nodes.append(Node(self, number, self._key, *options))
        for node in self.nodes:
            node.wait_for_members(len(self.nodes))
        self.throttle()

    def connect(self, name: str, number: int) -> str:
        address = super().connect(name, number)
        if number in self._far:
            command(f"ip link set {name} master far")
        if number in self._firewalled:
            nft = f"nsenter --net={self.namespaces[name]} nft add"
            command(
                f"{nft} table inet wall",
                f"{nft} chain inet wall input {{ type filter hook input priority 0 ; }}",
                f"{nft} rule inet wall input iifname eth0 ip saddr != {HOST} ct state new drop",
            )
        return address
