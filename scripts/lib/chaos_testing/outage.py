"""The fault `holders-away`: a user asks for a result that is offline and cannot be computed again."""

import random
import signal

from .checks import Broken, Checks
from .cluster import Cluster
from .node import Node
from .system import mount_memory, sh, unmount, wait_for


def take_holders_away(cluster: Cluster, checks: Checks, dice: random.Random, kind: str) -> None:
    """Hides the scenes, stops the holders of a finished job, and checks that the result returns with them."""
    job = cluster.jobs[kind]
    if not cluster.settle():
        raise Broken(f'the answer does not become "Yes": {cluster.describe()}')
    holders = cluster.named(cluster.report(job).get("holders", []))
    if not 0 < len(holders) < len(cluster.live):
        raise Broken(f"the job has {len(holders)} holders")
    command, how = dice.choice(["fetch", "resume"]), dice.choice([signal.SIGTERM, signal.SIGKILL])
    print(f"    {command} after {how.name} to {', '.join(node.name for node in holders)}")
    mount_memory(cluster.inputs)
    try:
        for node in cluster.nodes:
            sh(node.program, "store", "gc", "--all", "--store", node.data / "store")
        _stop(cluster, holders, how)
        _ask_in_vain(cluster, command, job)
        for node in holders:
            node.start()
        cluster.settle()
        # A new run may still be retrying the hidden scenes, and the result returns only after it has failed.
        wait_for(lambda: cluster.report(job).get("state") == "complete", cluster.timeout / 2)
        if not checks.attempt("a result returns with its holders", cluster.fetch, kind):
            raise Broken(f"the result is lost: {cluster.report(job)}")
    finally:
        unmount(cluster.inputs)


def _stop(cluster: Cluster, holders: list[Node], how: signal.Signals) -> None:
    """Stops all holders at once, so that none has the time to make another copy."""
    for node in holders:
        node.process.send_signal(how)

    def are_gone() -> bool:
        answers = (node.get("/members") for node in cluster.live)
        return not any(node.runs for node in holders) and all(map(cluster.sees_the_live_nodes, answers))

    if not wait_for(are_gone, 60):
        raise Broken(f"the holders do not stop: {cluster.describe()}")


def _ask_in_vain(cluster: Cluster, command: str, job: str) -> None:
    """Runs `fetch` or `resume`. It may fail, wait, or start a new run, which then has some time to fail."""
    options = ["--out", cluster.folder / "offline"] if command == "fetch" else []
    client = cluster.launch(command, job, *options)

    def has_ended() -> bool:
        states = ("complete", "partial", "failed", "cancelled")
        return client.poll() is not None and cluster.report(job).get("state") in states

    wait_for(has_ended, 20)
    client.kill()
    report = cluster.report(job)
    print(f"    {command} exits with {client.wait()}; run {report.get('run')} is {report.get('state')}")
