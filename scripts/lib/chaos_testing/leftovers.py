"""Examines what remains on the nodes after the last round."""

import re
from collections import Counter
from pathlib import Path

from .checks import Checks
from .cluster import Cluster
from .system import wait_for


def examine_copies(cluster: Cluster, checks: Checks) -> None:
    """Waits until the nodes have made the missing copies and removed the surplus ones."""
    files = cluster.files(*cluster.jobs.values())

    def wrong() -> dict[str, int]:
        counts = {name: len(cluster.holders(digest)) for name, digest in files.items()}
        # Superseded partitions stay on the disks, and may contain the same files as the ones in use. Surplus
        # copies are therefore counted by the references of jobs, sheets and partitions to their files.
        folders = [node.data / "mosaics/jobs" for node in cluster.live]
        references = Counter(path.name for folder in folders for path in folder.glob("*-*"))
        missing = {name: count for name, count in counts.items() if count < 2}
        return missing | {name: count for name, count in references.items() if count > 2}

    # A node confirms no replica for ten minutes after a fault of its folder of mosaics.
    limit = 600 + min(150, cluster.timeout)
    print(f"waiting up to {limit} s for exactly two copies of every file")
    is_right = wait_for(lambda: not wrong(), limit, 1)
    checks.expect("every file has exactly two copies in the end", is_right, list(wrong().items())[:5])


def examine_deletion(cluster: Cluster, checks: Checks) -> None:
    """Deletes all jobs, and checks that their files go with them."""

    def left(*folders: str) -> list[Path]:
        roots = [node.data / folder for node in cluster.nodes for folder in folders]
        return [path for root in roots for path in root.rglob("*") if path.is_file()]

    def described(*folders: str) -> str:
        paths = [str(path.relative_to(cluster.folder)) for path in left(*folders)]
        return f"{len(paths)} files" + (f", such as {paths[0]}" if paths else "")

    for kind in list(cluster.jobs):
        cluster.delete(kind)
    outputs = ("mosaics/files", "mosaics/checksums", "mosaics/manifests", "mosaics/jobs", "mosaics/records")
    checks.expect("rm leaves no outputs", wait_for(lambda: not left(*outputs), 40), described(*outputs))
    print(f"left after rm: cache {described('store/tasks')}; unfinished copies {described('mosaics/work')}")


def examine_nodes(cluster: Cluster, checks: Checks) -> None:
    for node in cluster.live:
        usage = node.usage()
        print(f"{node.name}: {usage}")
        is_small = usage["threads"] < 150 and usage["files"] < 150 and usage["MB"] < 600
        checks.expect("threads, open files and memory stay small", is_small, usage)
        counts = [count for member in node.members() for count in member["responsibilities"].values()]
        duties, jobs = sum(count for count in counts if isinstance(count, int)), node.get("/jobs").get("jobs")
        detail = f"{node.name} has {duties} duties and the jobs {jobs}"
        checks.expect("no job and no duty is left", jobs == [] and not duties, detail)


def examine_logs(cluster: Cluster, checks: Checks) -> None:
    lines = [line for node in cluster.nodes for line in node.log.read_text(errors="replace").splitlines()]
    alarming = Counter(
        re.sub(r"[0-9a-f]{8,}|\d+", "#", line.partition(" ")[2])[:200]
        for line in lines
        if re.search(r"\b(warning|error|critical)\b", line[:60])
    )
    print(f"logs: {len(lines)} lines, {sum(alarming.values())} warnings and errors; the commonest:")
    for text, count in alarming.most_common(6):
        print(f"{count:6} {text}")
    crashes = [line for line in lines if "Fatal error" in line or "Program crashed" in line]
    checks.expect("no node crashes", not crashes, crashes[:3])
