"""What a long list of finished jobs costs: start, memory, gossip, lists, a new node, a deletion."""

import argparse
import hashlib
import json
import os
import pathlib
import sqlite3
import subprocess
import tempfile
import time
from contextlib import closing
from typing import Any

from nodes import Cluster


def multiply(data: pathlib.Path, job: str, count: int) -> None:
    """Gives a stopped node so many jobs like its only one, each with a file of its own, over five years."""
    mosaics = data / "mosaics"
    (first,) = (mosaics / "manifests").iterdir()
    files = json.loads(first.read_text())["files"]
    record = mosaics / "records" / job
    with closing(sqlite3.connect(data / "journal.sqlite")) as journal, journal:
        (header,) = journal.execute("SELECT header FROM job").fetchone()
        for number in range(1, count):
            name, content = os.urandom(16), b"%d" % number
            own = {"name": "n.txt", "bytes": len(content), "digest": digest(content)}
            listed = sorted([*files, own], key=lambda file: str(file["name"]))
            named = [file for file in listed if file["name"] != "provenance.json"]
            outputs = digest("".join(f"{f['digest']} {f['bytes']} {f['name']}\n" for f in named).encode())
            new = header.replace(bytes.fromhex(job), name)
            new = new.replace(bytes.fromhex(first.stem), bytes.fromhex(outputs))
            (mosaics / "files" / digest(content)).write_bytes(content)
            (mosaics / "manifests" / f"{outputs}.json").write_text(json.dumps({"files": listed}))
            (mosaics / "jobs" / f"{name.hex()}-{outputs}").touch()
            (folder := mosaics / "records" / name.hex()).mkdir()
            for part in record.iterdir():
                (folder / part.name).write_bytes(new if part.name == "header" else b"")
            end = time.time() - 5 * 365 * 86400 * number / count
            journal.execute("INSERT INTO job VALUES (?, ?, ?)", (name, new, end))


def digest(content: bytes) -> str:
    return hashlib.blake2b(content, digest_size=32).hexdigest()


def command(program: pathlib.Path, node: Any, *words: str) -> float:
    """Seconds that a command takes."""
    begin = time.monotonic()
    subprocess.run([program, *words, "--node", f"127.0.0.1:{node.web}"], check=True, capture_output=True)
    return time.monotonic() - begin


def header_bytes(nodes: list[Any]) -> float:
    return sum(float(node.metrics().get('arbutus_sent_bytes_total{kind="headers"}', 0)) for node in nodes)


def measure(
    program: pathlib.Path, folder: pathlib.Path, scenes: list[pathlib.Path], count: int
) -> dict[str, float]:
    figures: dict[str, float] = {}
    with Cluster(program, folder, 2, "--slots", 1) as cluster:
        node, other = cluster.nodes
        other.kill()
        job = node.submit(scenes)
        node.wait(f"/jobs/{job}", lambda status: status["state"] == "complete")
        time.sleep(2)
        node.kill()
        multiply(folder / node.name, job, count)
        begin = time.monotonic()
        node.start()
        node.wait("/jobs?limit=1", lambda found: found["numberMatched"] == count, 600, 0.05)
        figures["start, s"] = time.monotonic() - begin
        # A guest learns all jobs, and takes no copies.
        other.command.append("--guest")
        begin = time.monotonic()
        other.start()
        other.wait("/jobs?limit=1", lambda found: found["numberMatched"] == count, 600, 0.5)
        figures["a new node knows all jobs, s"] = time.monotonic() - begin
        time.sleep(30)
        figures["memory, MB"] = node.private_bytes() / 1e6
        before = header_bytes(cluster.nodes)
        begin = time.monotonic()
        for _ in range(10):
            last = node.submit(scenes)
            node.wait(f"/jobs/{last}", lambda status: status["state"] == "complete", 600, 0.02)
        figures["a small job, s"] = (time.monotonic() - begin) / 10
        time.sleep(20)
        figures["gossip for each job, kB"] = (header_bytes(cluster.nodes) - before) / 1e4
        figures["jobs --limit 20, s"] = command(program, node, "jobs", "--limit", "20")
        figures["rm, s"] = command(program, node, "rm", job)
        try:
            figures["jobs, s"] = command(program, node, "jobs")
        except subprocess.CalledProcessError as error:
            # The command may time out on a long list, which must not cost the other figures.
            print(f"with {count} jobs: {error.stderr.decode().strip()}")
            figures["jobs, s"] = float("nan")
    return figures


def memory_per_deleted_job(program: pathlib.Path, folder: pathlib.Path, scenes: list[pathlib.Path]) -> float:
    """Runs and deletes 5,000 jobs on two nodes, and returns the larger growth for each job, in bytes."""
    with Cluster(program, folder, 2, "--slots", 1) as cluster:
        node = cluster.nodes[0]

        def memory_after(count: int) -> list[int]:
            for first in range(0, count, 10):
                for job in [node.submit(scenes, title=f"job {first + number}") for number in range(10)]:
                    node.wait(f"/jobs/{job}", lambda status: status["state"] == "complete", 600, 0.02)
                    node.ask(f"/jobs/{job}/delete", "POST")
            time.sleep(20)
            return [each.private_bytes() for each in cluster.nodes]

        # The first jobs fill the caches, which are bounded.
        before, after = memory_after(500), memory_after(5000)
    return max(late - early for early, late in zip(before, after, strict=True)) / 5000


def jobs(options: argparse.Namespace) -> bool:
    """Prints the figures for up to 100,000 kept jobs and for `deleted` jobs, or those of `--only`."""
    parts = options.only or ["1000", "10000", "100000", "deleted"]
    counts = [int(part) for part in parts if part != "deleted"]
    holds = True
    with tempfile.TemporaryDirectory(prefix="arbutus-bench-jobs-", dir=options.scratch) as name:
        scratch = pathlib.Path(name)
        sample = [options.arbutus, "sample", "--out", scratch / "scenes", "--size", "64"]
        subprocess.run(sample, check=True, capture_output=True)
        scenes = sorted(path for path in (scratch / "scenes").iterdir() if path.is_dir())
        columns = {count: measure(options.arbutus, scratch / str(count), scenes, count) for count in counts}
        if columns:
            print(f"\n{'finished jobs':32}" + "".join(f"{count:>10}" for count in counts))
            for row in columns[counts[0]]:
                print(f"{row:32}" + "".join(f"{column[row]:10.2f}" for column in columns.values()))
        if 1000 in columns and 100_000 in columns:
            ratio = columns[100_000]["rm, s"] / columns[1000]["rm, s"]
            print(f"rm takes {ratio:.1f} times as long with 100,000 jobs as with 1,000 (at most 5)")
            holds = ratio <= 5
        if "deleted" in parts:
            cost = memory_per_deleted_job(options.arbutus, scratch / "deleted", scenes)
            print(f"a deleted job costs {cost / 1000:.1f} kB of memory (at most 3)")
            holds = holds and cost <= 3000
    return holds
