"""One node, and the machine that it seems to run on."""

from __future__ import annotations

import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
import urllib.request
from pathlib import Path
from typing import Any

from .shim import Shim
from .system import mount_memory, sh, unmount, wait_for

DISK_SIZE = "600m"
# The nodes talk in the first subnet. The script reaches them in the second, whose addresses never change.
SUBNET, WEB_SUBNET = "10.77.0", "10.78.0"
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def create_network() -> None:
    """Creates the bridge that connects the machines with each other and with this script."""
    lines = ["link set lo up", "link add lan type bridge", f"addr add {WEB_SUBNET}.254/24 dev lan"]
    sh("ip", "-batch", "-", stdin="\n".join([*lines, "link set lan up\n"]))


class Node:
    """A machine with its own network and disk, and the node that runs on it."""

    process: subprocess.Popen[bytes]

    def __init__(self, folder: Path, number: int, program: str, shim: Shim) -> None:
        self.folder, self.number, self.program, self.shim = folder, number, program, shim
        self.name, self.address = f"vm{number}", f"{SUBNET}.{number}"
        self._web = f"{WEB_SUBNET}.{number}:8480"
        self.url = f"http://{self._web}"
        self.data, self.log = folder / self.name, folder / f"{self.name}.log"
        self.is_frozen, self.is_old = False, False
        self.faulty_folders: list[str] = []
        holder = subprocess.Popen(["unshare", "--net", "sleep", "infinity"]).pid
        wait_for(lambda: os.readlink(f"/proc/{holder}/ns/net") != os.readlink("/proc/self/ns/net"), 10, 0.01)
        self._inside = ["nsenter", "--net", "--target", str(holder)]
        sh("ip", "link", "add", "name", self.name, "type", "veth", "peer", "name", "eth0", "netns", holder)
        sh("ip", "link", "set", self.name, "master", "lan", "up")
        lines = [f"addr add {subnet}.{number}/24 dev eth0" for subnet in (SUBNET, WEB_SUBNET)]
        sh(
            *self._inside,
            "ip",
            "-batch",
            "-",
            stdin="\n".join([*lines, "link set lo up", "link set eth0 up\n"]),
        )
        self.data.mkdir()
        mount_memory(self.data, DISK_SIZE)

    def start(self) -> None:
        command = [*self._inside, "env", *self.shim.variables(self.number, self.data), self.program]
        command += ["node", "--name", self.name, "--data", str(self.data), "--slots", "1"]
        command += ["--web", self._web]
        command += ["--key-file", f"{self.folder}/key", "--web-token-file", f"{self.folder}/token"]
        command += ["--python", sys.executable]
        command += [word for number in (1, 2, 3) for word in ("--seed", f"{SUBNET}.{number}:7480")]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    @property
    def runs(self) -> bool:
        return self.process.poll() is None

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        self.is_frozen = False

    def freeze(self, is_frozen: bool = True) -> None:
        self.is_frozen = is_frozen
        self.process.send_signal(signal.SIGSTOP if is_frozen else signal.SIGCONT)

    def replace_disk(self) -> None:
        unmount(self.data)
        mount_memory(self.data, DISK_SIZE)

    def fill_disk(self, is_full: bool = True) -> None:
        """Shrinks the disk to what it contains, or restores its size."""

        def resize() -> bool:
            size = shutil.disk_usage(self.data).used if is_full else DISK_SIZE
            command = ["mount", "-o", f"remount,size={size}", str(self.data)]
            return subprocess.run(command, capture_output=True).returncode == 0

        # The command fails if the node has written more in the meantime.
        if not wait_for(resize, 5, 0.01):
            raise RuntimeError(f"cannot resize the disk of {self.name}")

    def move(self, address: str) -> None:
        sh(*self._inside, "ip", "addr", "del", f"{self.address}/24", "dev", "eth0")
        sh(*self._inside, "ip", "addr", "add", f"{address}/24", "dev", "eth0")
        self.address = address

    def limit_link(self, megabits: int) -> None:
        """Limits the machine's traffic in both directions."""
        limit = ["root", "tbf", "rate", f"{megabits}mbit", "burst", "16kb", "latency", "200ms"]
        sh("tc", "qdisc", "add", "dev", self.name, *limit)
        sh(*self._inside, "tc", "qdisc", "add", "dev", "eth0", *limit)

    def unlimit_link(self) -> None:
        sh("tc", "qdisc", "del", "dev", self.name, "root")
        sh(*self._inside, "tc", "qdisc", "del", "dev", "eth0", "root")

    def filter_packets(self, lines: list[str]) -> None:
        """Replaces the nftables rules for incoming packets."""
        rules = "".join(f"{line}\n" for line in lines)
        table = f"table inet t {{ chain c {{ type filter hook input priority 0;\n{rules}}}\n}}\n"
        sh(*self._inside, "nft", "-f", "-", stdin=f"flush ruleset\n{table}")

    def get(self, path: str) -> dict[str, Any]:
        """Returns the JSON object of a route, which is empty if the request fails."""
        try:
            with OPENER.open(self.url + path, timeout=15) as answer:
                return dict(json.load(answer))
        except (OSError, ValueError, http.client.HTTPException):
            return {}

    def members(self) -> list[dict[str, Any]]:
        return list(self.get("/members").get("members", []))

    def usage(self) -> dict[str, int]:
        folder = Path(f"/proc/{self.process.pid}")
        status = dict(line.split(":", 1) for line in (folder / "status").read_text().splitlines())
        return {
            "threads": int(status["Threads"]),
            "files": len(os.listdir(folder / "fd")),
            "MB": int(status["VmRSS"].split()[0]) // 1000,
        }
