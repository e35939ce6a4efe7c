"""Plays the rounds, and checks the results of each."""

from __future__ import annotations

import random
import signal
import subprocess
import time

from . import leftovers
from .bystanders import Bystanders
from .checks import Broken, Checks
from .cluster import Cluster
from .damage import Damage
from .disks import DiskFault
from .faults import Fault, Injector
from .network import NetworkFault
from .node import Node
from .outage import take_holders_away
from .schedule import DISK_FAULTS, NETWORK_FAULTS, PARTITIONED, Round
from .system import wait_for


class Rounds:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.cluster, self.seed, self.checks = cluster, seed, Checks()
        self.bystanders = Bystanders(cluster, self.checks)

    def run(self, rounds: list[Round]) -> bool:
        """Returns whether all checks passed."""
        cluster, checks = self.cluster, self.checks
        print(f"seed {self.seed}: rounds {rounds[0].number} to {rounds[-1].number} with {cluster.program}")
        if not checks.attempt("the cluster forms", cluster.start):
            return False
        failed = []
        for choice in rounds:
            if cluster.nodes[0].is_old and choice.number > (rounds[-1].number + 1) // 2:
                self._upgrade(cluster.nodes[0])
            if not self._play(choice):
                failed.append(str(choice.number))
        for node in cluster.nodes:
            if node.is_old:
                self._upgrade(node)
        if not cluster.is_mixed:
            checks.attempt("the last files are listed", leftovers.examine_copies, cluster, checks)
        leftovers.examine_deletion(cluster, checks)
        leftovers.examine_nodes(cluster, checks)
        leftovers.examine_logs(cluster, checks)
        checks.print_totals()
        count = sum(checks.failed.values())
        outcome = f"{count} checks failed; failed rounds: {', '.join(failed) or 'none'}"
        print(f"seed {self.seed}: {outcome if count else 'all checks passed'}")
        return not count

    def _play(self, choice: Round) -> bool:
        """Plays one round, and returns whether its checks passed."""
        cluster, dice = self.cluster, random.Random(f"{self.seed} {choice.number}")
        began, failed_before = time.monotonic(), self.checks.failed.copy()
        older = [] if cluster.is_mixed else list(cluster.jobs)[:-2]
        for kind in [*older, choice.kind]:
            cluster.delete(kind)
        cluster.prepare_references(choice.kind)
        fault = Fault()
        try:
            self.bystanders.begin(choice.number)
            watch = self._submit(choice, dice)
            fault = self._inject(choice, dice, watch)
            cluster.shim.release()
            self.bystanders.disturb(random.Random(f"{self.seed} {choice.number} bystanders"))
            fault.meanwhile()
            self._await_end(choice.kind, watch)
            if choice.fault == "kill-two":
                self._recover_lost()
            self.checks.attempt("the bytes are those of arbutus run", cluster.fetch, choice.kind)
            fault.once_fetched()
            self.bystanders.examine()
            self._lose_another(choice, dice)
        except Broken as error:
            self.checks.expect("the round can be completed", False, error)
        cluster.shim.release()
        fault.afterwards()
        self._restart_nodes()
        self.checks.expect("the cluster heals", cluster.settle(), cluster.describe)
        self.bystanders.end()
        if cluster.is_mixed:
            self._fetch_all("files are fetched after every round", self._runs())
        has_passed = self.checks.failed == failed_before
        if not has_passed:
            # A job that stays broken would also fail the next rounds.
            for kind in list(cluster.jobs):
                cluster.delete(kind)
        print(f"    {time.monotonic() - began:.0f} s")
        return has_passed

    def _upgrade(self, node: Node) -> None:
        runs = self._runs()
        self.checks.attempt("an upgraded node rejoins", self.cluster.upgrade, node)
        self._fetch_all("files are fetched after an upgrade", runs)

    def _runs(self) -> dict[str, int]:
        return {kind: self.cluster.report(job).get("run", 0) for kind, job in self.cluster.jobs.items()}

    def _fetch_all(self, promise: str, runs: dict[str, int]) -> None:
        """Checks that all jobs can be fetched, and have not been computed again since these runs."""
        cluster = self.cluster
        for kind, job in cluster.jobs.items():
            self.checks.attempt(promise, cluster.fetch, kind)
            self.checks.expect("a fetch needs no new run", cluster.report(job).get("run") == runs[kind], kind)

    def _submit(self, choice: Round, dice: random.Random) -> subprocess.Popen[bytes]:
        """Submits the job, and waits until it is paused or has ended. Returns the process of `watch`."""
        cluster = self.cluster
        if choice.phase != "complete":
            skips = [0, 0, 1, 2, 6] if choice.kind in PARTITIONED else [0, 0, 1, 2]
            cluster.shim.hold(choice.phase, dice.choice(skips))
        job = cluster.submit(choice.kind, dice.choice(cluster.nodes))
        watch = cluster.launch("watch", job, via=dice.sample(cluster.nodes, len(cluster.nodes)))
        if not wait_for(lambda: cluster.shim.reached_by or watch.poll() is not None, cluster.timeout, 0.02):
            watch.kill()
            raise Broken(f"the job does not reach the phase {choice.phase}: {cluster.report(job)}")
        return watch

    def _inject(self, choice: Round, dice: random.Random, watch: subprocess.Popen[bytes]) -> Fault:
        """Aims the fault at the node that works in this phase, at a holder of files or at the coordinator."""
        cluster, job = self.cluster, self.cluster.jobs[choice.kind]
        if choice.fault == "holders-away":
            print(f"round {choice.number}: {choice.kind} {job[:6]}, complete, {choice.fault}")
            return Fault(meanwhile=lambda: take_holders_away(cluster, self.checks, dice, choice.kind))
        is_running = watch.poll() is None
        if is_running:
            busy = [cluster.nodes[cluster.shim.reached_by - 1]]
        else:
            busy = cluster.holders(dice.choice(sorted(cluster.files(job).values())))
        leader = cluster.named([cluster.report(job).get("coordinator", "")])
        first = leader + busy if is_running and dice.random() < 0.4 else busy + leader
        aims = list(dict.fromkeys(first + dice.sample(cluster.nodes, len(cluster.nodes))))
        if choice.fault in [*DISK_FAULTS, "full-disk"]:
            aims = [node for node in aims if not node.is_old]

        def name(nodes: list[Node]) -> str:
            return nodes[0].name if nodes else "?"

        is_missed = not is_running and choice.phase != "complete"
        print(
            f"round {choice.number}: {choice.kind} {job[:6]}, "
            f"{f'complete instead of {choice.phase}' if is_missed else choice.phase}, "
            f"{choice.fault} of {name(aims)} "
            f"(at work: {name(busy)}, coordinator: {name(leader)}, second: {name(aims[1:])})"
        )
        if choice.fault in DISK_FAULTS:
            return DiskFault(cluster, self.checks, aims[0], choice).inject(dice)
        if choice.fault in NETWORK_FAULTS:
            return NetworkFault(cluster, self.checks, aims[0], aims[1]).inject(choice.fault, dice)
        return Injector(cluster, self.checks, dice, aims[0], aims[1], watch).inject(choice.fault)

    def _await_end(self, kind: str, watch: subprocess.Popen[bytes]) -> None:
        wait_for(lambda: watch.poll() is not None, self.cluster.timeout, 0.05)
        watch.kill()
        detail = f"watch exits with {watch.wait()}; {self.cluster.report(self.cluster.jobs[kind])}"
        if not self.checks.expect("the job ends complete", watch.returncode == 0, detail):
            raise Broken("the job did not complete")

    def _recover_lost(self) -> None:
        """Two deaths may take all copies. `fetch` computes them again, but a function needs `resume`."""
        cluster = self.cluster
        cluster.settle()
        for kind, job in cluster.jobs.items():
            if kind == "function" and not cluster.report(job).get("holders"):
                cluster.ask("resume", job)
                cluster.ask("watch", job)
            self.checks.attempt("files are fetched after two deaths at once", cluster.fetch, kind)

    def _lose_another(self, choice: Round, dice: random.Random) -> None:
        """Waits for the answer "Yes", compares it with the disks, damages a replica, and kills a holder."""
        cluster, checks = self.cluster, self.checks
        if not checks.expect('the answer becomes "Yes"', cluster.settle(), cluster.describe):
            return
        is_online = wait_for(lambda: "offline" not in cluster.verdict(cluster.live[0]), 20)
        checks.expect("no results are called offline when all can be fetched", is_online, cluster.describe)
        files = cluster.files(*cluster.jobs.values())
        single = [name for name, digest in files.items() if len(cluster.holders(digest)) < 2]
        checks.expect('"Yes" means two copies on healthy disks', not single, single[:5])
        damage = Damage(cluster, checks, random.Random(f"{self.seed} {choice.number} damage"))
        checks.attempt("a damaged result can be read", damage.run)
        runs = self._runs()
        holders = cluster.holders(files[dice.choice(single or sorted(files))])
        # A node with a disk fault is spared, because it must recover without a restart.
        healthy = [node for node in cluster.live if not node.faulty_folders]
        dice.choice([node for node in holders if node in healthy] or healthy).kill()
        self._fetch_all("files are fetched after one further death", runs)

    def _restart_nodes(self) -> None:
        for node in self.cluster.nodes:
            if not node.runs:
                code = node.process.returncode
                detail = f"{node.name} exits with {code}"
                self.checks.expect("no node ends by itself", code in (0, -signal.SIGKILL), detail)
                node.start()
