"""The nodes, their jobs, and the commands of a user."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from .checks import Broken
from .inputs import write_inputs
from .node import Node, create_network
from .references import References
from .shim import Shim
from .system import sh, wait_for


def _isolate_environment(folder: Path) -> None:
    for name in list(os.environ):
        if name.lower().endswith("_proxy") or name.startswith("ARBUTUS_"):
            del os.environ[name]
    os.environ.update(HOME=str(folder), XDG_CACHE_HOME=str(folder / "cache"), OPENBLAS_NUM_THREADS="1")
    os.environ["PATH"] = os.path.dirname(sys.executable) + os.pathsep + os.environ["PATH"]
    os.umask(0o077)


class Cluster:
    def __init__(self, folder: Path, count: int, program: str, old: str | None, timeout: int) -> None:
        self.folder, self.program, self.timeout = folder, program, timeout
        _isolate_environment(folder)
        create_network()
        self.shim = Shim(folder)
        for name in ("key", "token"):
            (folder / name).write_text(sh(program, "key", "new"))
        self._admin_token = (folder / "token").read_text().strip()
        self._user_token = ""
        self.inputs = folder / "inputs"
        self._arguments = write_inputs(self.inputs)
        self.references = References(folder / "reference", program, self._arguments)
        self.nodes = [Node(folder, number, program, self.shim) for number in range(1, count + 1)]
        self.is_mixed = old is not None
        self._old_references = References(folder / "old-reference", old, self._arguments) if old else None
        if old:
            for node in self.nodes[::2]:
                node.program, node.is_old = old, True
        # The id of the latest job of each kind, until it is deleted.
        self.jobs: dict[str, str] = {}

    def start(self) -> None:
        for node in self.nodes:
            node.start()
        if not self.settle():
            raise Broken(f"the log of vm1 ends with: {self.nodes[0].log.read_text()[-300:]}")
        self._user_token = self.ask("token", "new", "chaos", "--functions").stdout.strip()

    def upgrade(self, node: Node) -> None:
        """Restarts an old node with the new program, as an administrator would."""
        print(f"upgrade of {node.name}")
        node.process.terminate()
        has_stopped = wait_for(lambda: not node.runs, 60, 0.05)
        node.kill()
        node.program, node.is_old = self.program, False
        node.start()
        if not has_stopped:
            raise Broken(f"{node.name} does not stop")
        if not self.settle():
            raise Broken(self.describe())

    @property
    def live(self) -> list[Node]:
        return [node for node in self.nodes if node.runs and not node.is_frozen]

    def _command(self, words: tuple[object, ...], via: list[Node] | None) -> list[str]:
        addresses = [word for node in via or self.live for word in ("--node", node.url)]
        return [self.program, *map(str, words), *addresses]

    def ask(
        self, *words: object, via: list[Node] | None = None, token: str = ""
    ) -> subprocess.CompletedProcess[str]:
        """Runs a client command, by default as the administrator."""
        command = self._command(words, via)
        variables = {**os.environ, "ARBUTUS_TOKEN": token or self._admin_token}
        try:
            return subprocess.run(
                command, capture_output=True, text=True, timeout=self.timeout, env=variables
            )
        except subprocess.TimeoutExpired as late:
            message = f"{(late.stderr or b'').decode()}no end after {self.timeout} s"
            return subprocess.CompletedProcess(command, 124, "", message)

    def launch(self, *words: object, via: list[Node] | None = None) -> subprocess.Popen[bytes]:
        """Starts a client command, whose output goes to a log with the command's name."""
        variables = {**os.environ, "ARBUTUS_TOKEN": self._admin_token}
        with open(self.folder / f"{words[0]}.log", "a") as log:
            print("$ arbutus", *words, file=log, flush=True)
            return subprocess.Popen(self._command(words, via), stdout=log, stderr=log, env=variables)

    def post(self, node: Node, path: str, body: object, timeout: float) -> dict[str, Any]:
        """Returns the JSON object with which a node answers the administrator, even if it is an error."""
        headers = {"Authorization": f"Bearer {self._admin_token}", "Content-Type": "application/json"}
        address = node.url.removeprefix("http://")
        with contextlib.closing(http.client.HTTPConnection(address, timeout=timeout)) as link:
            link.request("POST", path, json.dumps(body), headers)
            return dict(json.load(link.getresponse()))

    def sees_the_live_nodes(self, answer: dict[str, Any]) -> bool:
        """Returns whether an answer to `GET /members` calls the live nodes alive, and the others gone."""
        states = [(member.get("name", ""), member["state"]) for member in answer.get("members", [])]
        present = sorted(entry for entry in states if entry[1] in ("alive", "suspect"))
        return present == [(node.name, "alive") for node in self.live]

    def settle(self) -> bool:
        """Waits until all live nodes see each other alive, and answer that a node may be lost."""

        def is_settled(node: Node) -> bool:
            answer = node.get("/members")
            return self.sees_the_live_nodes(answer) and bool(answer["resilience"]["canLoseNode"])

        return wait_for(lambda: all(map(is_settled, self.live)), self.timeout / 2)

    def describe(self) -> str:
        """Returns the output of `members`, and what each node answers to "can I lose a node now?"."""
        return self.ask("members").stdout + "\n".join(f"{n.name}: {self.verdict(n)}" for n in self.live)

    def verdict(self, node: Node) -> str:
        return str(node.get("/members").get("resilience", {}).get("text", "no answer"))

    def named(self, ids: list[str]) -> list[Node]:
        """Returns the live nodes with these ids."""
        names = [member.get("name") for member in self.live[0].members() if member["node"] in ids]
        return [node for node in self.live if node.name in names]

    def submit(self, kind: str, via: Node) -> str:
        done = self.ask("submit", *self._arguments[kind], via=[via], token=self._user_token)
        if done.returncode:
            raise Broken(f"submit fails: {done.stderr.strip()[-300:]}")
        self.jobs[kind] = done.stdout.strip()
        return self.jobs[kind]

    def delete(self, kind: str) -> None:
        if kind in self.jobs:
            self.ask("rm", "--force", self.jobs.pop(kind))

    def report(self, job: str) -> dict[str, Any]:
        return next(filter(None, (node.get(f"/jobs/{job}") for node in self.live)), {})

    def _list_files(self, job: str) -> dict[str, str]:
        node = self.live[0]
        if not (listed := wait_for(lambda: node.get(f"/jobs/{job}/results"), 10)):
            raise Broken(f"{node.name} cannot list the files of {job}")
        # This file differs between the replicas.
        listed.pop("provenance.json", None)
        return {f"{job[:6]}/{name}": file["file:checksum"][8:] for name, file in listed.items()}

    def files(self, *jobs: str) -> dict[str, str]:
        """Returns the digest of each file of these jobs and of their sheets."""
        sheets = [
            sheet for job in jobs for sheet in self.live[0].get(f"/jobs/{job}/sheets").get("sheets", [])
        ]
        parts = [*jobs, *(sheet["jobID"] for sheet in sheets)]
        return {name: digest for part in parts for name, digest in self._list_files(part).items()}

    def holders(self, digest: str) -> list[Node]:
        """Returns the live nodes that really have a file in a healthy folder."""
        healthy = [node for node in self.live if "mosaics" not in node.faulty_folders]
        return [node for node in healthy if (node.data / "mosaics/files" / digest).exists()]

    def prepare_references(self, kind: str) -> None:
        """Computes what `fetch` compares with, which is impossible while the scenes are hidden."""
        for references in filter(None, [self.references, self._old_references]):
            references.outputs(kind)

    def fetch(self, kind: str) -> None:
        """Fetches a job, and compares it with what `arbutus run` writes."""
        folder = self.folder / "fetched"
        shutil.rmtree(folder, ignore_errors=True)
        done = self.ask("fetch", self.jobs[kind], "--out", folder)
        if done.returncode:
            raise Broken(f"fetch of {kind} exits with {done.returncode}: {done.stderr.strip()[-400:]}")
        different = self.references.differences(kind, folder)
        if different and self._old_references:
            # Files name the release that made them, and all of them must come from the same one.
            different = min(different, self._old_references.differences(kind, folder), key=len)
        if different:
            raise Broken(f"files of {kind} differ from those of arbutus run: {different[:5]}")
