"""Models equal machines on this one: control groups limit their CPU, and network namespaces their links."""

from __future__ import annotations

import argparse
import contextlib
import ctypes
import json
import math
import mmap
import os
import secrets
import shutil
import subprocess
import sys
import time
import urllib.request
from pathlib import Path
from typing import Any

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


CLONE_NEWNET = 0x40000000
TOKEN = secrets.token_hex(16)


def command(*lines: str) -> None:
    for line in lines:
        subprocess.run(line.split(), check=True)


def enter_private_network() -> None:
    """Moves this process to a new network namespace with a bridge, apart from the host's network."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET):
        sys.exit("cannot create a network namespace: run as root")
    command("ip link set lo up", "ip link add switch address 02:00:00:00:00:01 type bridge")
    command("ip address add 10.87.0.1/24 dev switch", "ip link set switch up")


def warm_memory(gigabytes: float) -> mmap.mmap:
    """The host of a virtual machine takes back free runs of 2 MB, and who touches them next pays seconds for
    a gigabyte. So memory is touched here, and freed but for a page in each megabyte. Keep the result."""
    flags = mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS
    memory = mmap.mmap(-1, max(1, int(gigabytes * 1024)) << 20, flags=flags)
    memory.madvise(mmap.MADV_NOHUGEPAGE)
    memory[:: mmap.PAGESIZE] = bytes(len(memory) // mmap.PAGESIZE)
    for start in range(0, len(memory), 1 << 20):
        memory.madvise(mmap.MADV_DONTNEED, start + mmap.PAGESIZE, (1 << 20) - mmap.PAGESIZE)
    return memory


class Machines(contextlib.ExitStack):
    """Processes in equal control groups (version 1), below one that goes before the host's other work."""

    ROOT = Path("/sys/fs/cgroup/cpu")

    def __init__(self, folder: Path, options: argparse.Namespace) -> None:
        super().__init__()
        self.folder, self.options = folder, options
        self.groups: dict[str, Path] = {}
        self.namespaces: dict[str, str] = {}
        self.peak_mb = 0
        folder.mkdir()
        self.callback(shutil.rmtree, folder)
        self.parent = self.ROOT / f"arbutus-scaling-{os.getpid()}" if os.access(self.ROOT, os.W_OK) else None
        if self.parent:
            self.parent.mkdir()
            self.callback(self.parent.rmdir)
            (self.parent / "cpu.shares").write_text("8192" if options.quick else "262144")
        elif not options.quick:
            sys.exit(
                f"cannot write {self.ROOT}: run as root with control groups of version 1, or use --quick"
            )

    def group(self, name: str) -> Path | None:
        if self.parent and name not in self.groups:
            self.groups[name] = self.parent / name
            self.groups[name].mkdir()
            self.callback(self.groups[name].rmdir)
        return self.groups.get(name)

    def connect(self, name: str, number: int) -> str:
        """Returns a machine's address. With --link, it gets a namespace whose link is limited both ways."""
        if not self.options.link:
            return "127.0.0.1"
        space, address = f"arbutus-{os.getpid()}-{name}", f"10.87.0.{number + 2}"
        limit = f"root tbf rate {self.options.link}mbit burst 256kb latency 50ms"
        command(f"ip netns add {space}")
        self.callback(command, f"ip netns delete {space}")
        command(f"ip link add {name} type veth peer name eth0 netns {space}")
        self.callback(command, f"ip link delete {name}")
        command(f"ip link set {name} master switch up", f"ip -n {space} link set lo up")
        # Without an IPv6 address, the kernel sends no packets of its own.
        command(f"ip -n {space} link set eth0 addrgenmode none")
        command(f"ip -n {space} address add {address}/24 dev eth0", f"ip -n {space} link set eth0 up")
        if math.isfinite(self.options.link):
            command(f"tc qdisc add dev {name} {limit}", f"tc -n {space} qdisc add dev eth0 {limit}")
        command("ip neighbour flush dev switch")
        self.namespaces[name] = f"/run/netns/{space}"
        return address

    def start(self, name: str, *words: object) -> subprocess.Popen[bytes]:
        """Starts a process on the machine of that name, which has a home of its own."""
        home, group = self.folder / name, self.group(name)
        home.mkdir(exist_ok=True, mode=0o700)
        enter = ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', str(group)] if group else []
        if name in self.namespaces:
            enter += ["nsenter", f"--net={self.namespaces[name]}"]
        variables = {**os.environ, "HOME": str(home), "XDG_CACHE_HOME": str(home), "no_proxy": "127.0.0.1"}
        with open(home / "log", "a") as log:
            process = subprocess.Popen([*enter, *map(str, words)], stdout=log, stderr=log, env=variables)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def run(self, name: str, *words: object) -> float:
        """Returns the CPU seconds of a command, and sets `peak_mb`."""
        process = self.start(name, *words)
        # The peak that wait4 reports would include the memory of this process.
        while peak := peak_megabytes(process.pid):
            self.peak_mb = peak
            time.sleep(0.05)
        _, process.returncode, usage = os.wait4(process.pid, 0)
        if process.returncode:
            sys.exit(f"{words[1]} failed: {self.log(name)}")
        return usage.ru_utime + usage.ru_stime

    def log(self, name: str) -> str:
        return (self.folder / name / "log").read_text()[-2000:]

    def unthrottle(self) -> None:
        """Lifts the limits, so that checking the files is quick."""
        for group in self.groups.values():
            (group / "cpu.cfs_quota_us").write_text("-1")
        for path in self.namespaces.values():
            command(f"tc -n {Path(path).name} qdisc delete dev eth0 root")

    def throttle(self) -> None:
        for group in [] if self.options.quick else self.groups.values():
            period = 1000 * self.options.period
            (group / "cpu.cfs_period_us").write_text(str(period))
            (group / "cpu.cfs_quota_us").write_text(str(round(period * self.options.share)))


def cpu(process: subprocess.Popen[bytes]) -> float:
    fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def peak_megabytes(pid: int) -> int:
    """Returns the peak resident memory of a child process, or 0 if it has ended."""
    _, found, rest = Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")
    return int(rest.split()[0]) // 1024 + 1 if found else 0


class Node:
    def __init__(
        self, machines: Machines, number: int, key: Path, *more: object, memory: str = "2GB"
    ) -> None:
        self.machines, self.name, first = machines, f"n{number}", machines.options.port + 1
        host = machines.connect(self.name, number)
        seed = "10.87.0.2" if machines.options.link else host
        token = machines.folder / f"token-{number}"
        token.touch(0o600)
        token.write_text(TOKEN)
        web = f"{host}:{first + 2 * number + 1}"
        self.url = f"http://{web}"
        self.process = machines.start(
            self.name, machines.options.arbutus, "node", "--name", self.name, "--slots", 1,
            "--data", machines.folder / self.name / "data", "--key-file", key, "--web", web,
            "--listen", f"{host}:{first + 2 * number}", "--seed", f"{seed}:{first}",
            "--web-token-file", token, "--memory", memory, *more,
        )  # fmt: skip

    def ask(self, path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        return dict(json.loads(self.read(path, body)))

    def read(self, path: str, body: dict[str, Any] | None = None) -> bytes:
        headers = {
            "Content-Type": "application/json",
            "Accept": "application/json",
            "Authorization": f"Bearer {TOKEN}",
        }
        request = urllib.request.Request(
            self.url + path, json.dumps(body).encode() if body else None, headers
        )
        with OPENER.open(request, timeout=300) as answer:
            return bytes(answer.read())

    def wait_for_members(self, count: int) -> None:
        end = time.monotonic() + 120
        while self.process.poll() is None and time.monotonic() < end:
            with contextlib.suppress(OSError):  # it does not listen yet
                if sum(member["state"] == "alive" for member in self.ask("/members")["members"]) == count:
                    return
            time.sleep(0.2)
        sys.exit(f"{self.name} did not join: {self.machines.log(self.name)}")

    def metrics(self) -> dict[str, float]:
        lines = self.read("/metrics").decode().splitlines()
        pairs = (line.rsplit(" ", 1) for line in lines if line.startswith("arbutus_"))
        return {name.removeprefix("arbutus_"): float(value) for name, value in pairs}

    def counters(self) -> dict[str, int]:
        metrics = self.metrics()

        def total(prefix: str) -> float:
            return sum(value for name, value in metrics.items() if name.startswith(prefix))

        return {
            "tasks": round(total('tasks_total{outcome="finished"}')),
            "mb_in": round(total("received_bytes_total") / 1e6),
            "mb_out": round(total("sent_bytes_total") / 1e6),
        }
