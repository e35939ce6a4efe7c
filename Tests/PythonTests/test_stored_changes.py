"""Commands report success only for changes that are on disk, and work when the disk is full."""

import contextlib
import json
import signal
import sqlite3
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from administration import attempt, succeed, token_options, wait_for_members, write_scene
from cluster import Cluster, until


def new_key(path):
    path.touch(0o600)
    path.write_text(succeed("key", "new"))
    return path


def break_journal(nodes, number):
    """Makes every write to the journal of a running node fail."""
    with contextlib.closing(sqlite3.connect(nodes.folder / f"vm{number}/data/journal.sqlite", 60)) as journal:
        for table in "value", "peer", "job", "content", "result":
            for verb in "INSERT", "UPDATE", "DELETE":
                journal.execute(
                    f"CREATE TRIGGER {verb}_{table} BEFORE {verb} ON {table} "
                    "BEGIN SELECT RAISE(ABORT, 'broken disk'); END"
                )


def submit_jobs(folder, node, running):
    """Returns the ids of a finished job and of some that keep running."""
    finished = succeed("submit", write_scene(folder / "a.tif"), "--watch", node=node).split()[0]
    (folder / "hold.planning").touch()
    return finished, *(succeed("submit", folder / "a.tif", node=node) for _ in range(running))


def holding(folder):
    return {number: {"ARBUTUS_HOLD": str(folder / "hold")} for number in range(3)}


def test_every_change_fails_with_a_failing_journal(tmp_path):
    with Cluster(tmp_path, 3, tmp_path, holding(tmp_path), token_options(tmp_path / "token")) as nodes:
        node = nodes.address(0)
        wait_for_members(nodes)
        succeed("token", "new", "ann", node=node)
        keys = [succeed("key", "install", new_key(tmp_path / name), node=node) for name in "ab"]
        nodes.kill(1)
        nodes.kill(2)
        until("both are dead", lambda: succeed("members", "--json", node=node).count('"dead"') == 2)
        attempt("submit", f"{node}/none.tif", "--watch", node=node)
        finished, running, cancelled = submit_jobs(tmp_path, node, 2)
        succeed("cancel", cancelled, node=node)
        break_journal(nodes, 0)

        def check(command):
            done = attempt(*command, node=node)
            assert done.returncode == 1 and "broken disk" in done.stderr and not done.stdout, done

        independent = [
            ("resume", cancelled),
            ("submit", tmp_path / "a.tif"),
            ("cancel", running),
            ("rm", finished),
            ("token", "new", "bob"),
            ("token", "revoke", "ann"),
            ("credential-hosts", "--remove", node),
            ("key", "install", new_key(tmp_path / "c")),
            ("key", "use", keys[0]),
            ("key", "retire", keys[1], "--force"),
            ("drain", "vm1"),
        ]
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(check, independent))
        assert "bob" not in succeed("token", "list", node=node)
        check(("key", "deny", "vm2", new_key(tmp_path / "d")))
        check(("token", "revoke", "admin"))


def test_commands_name_the_nodes_that_lack_the_change(tmp_path):
    with Cluster(tmp_path, 4, tmp_path, holding(tmp_path), token_options(tmp_path / "token")) as nodes:
        node = nodes.address(0)
        wait_for_members(nodes)
        succeed("token", "new", "ann", node=node)
        key = new_key(tmp_path / "key")
        until("all nodes confirm", lambda: not attempt("key", "install", key, node=node).stderr)
        finished, running = submit_jobs(tmp_path, node, 1)
        break_journal(nodes, 1)
        nodes.kill(2)
        nodes.processes[3].send_signal(signal.SIGSTOP)
        for command in ("token", "revoke", "ann"), ("rm", finished), ("cancel", running):
            done = attempt(*command, node=node)
            assert done.returncode == 0, done.stderr
            # A cancellation concerns the disk of vm1 only if that node keeps the job.
            for name in ["vm2", "vm3"] + ["vm1"] * (command[0] != "cancel"):
                assert f"warning: node {name} " in done.stderr, done


@pytest.fixture
def small_disk(tmp_path):
    """Yields the command prefix that sees a small disk at tmp_path/disk, and the path to it from outside."""
    (tmp_path / "disk").mkdir()
    script = f"mount -t tmpfs -o size=60m,mode=700 none {tmp_path}/disk && echo mounted && read end"
    with subprocess.Popen(
        ["unshare", "-rm", "sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as holder:
        if not holder.stdout.readline():
            pytest.skip("this machine allows no mount namespaces")
        yield (
            ["nsenter", "-t", str(holder.pid), "-U", "-m", "--preserve-credentials"],
            Path(f"/proc/{holder.pid}/root{tmp_path}/disk"),
        )


def test_changes_are_stored_on_a_full_disk(tmp_path, small_disk):
    prefix, disk = small_disk

    def fill():
        with pytest.raises(OSError, match="No space"), open(disk / "other", "ab", buffering=0) as file:
            while True:
                file.write(bytes(4096))

    options = [*token_options(tmp_path / "token"), "--data", tmp_path / "disk"]
    with Cluster(tmp_path, 1, tmp_path, holding(tmp_path), options, prefix=prefix) as nodes:
        node = nodes.address(0)
        ann = succeed("token", "new", "ann", node=node)
        finished, *running = submit_jobs(tmp_path, node, 2)
        fill()
        assert "full" in attempt("submit", tmp_path / "a.tif", node=node).stderr
        key = new_key(tmp_path / "key")
        for command in (
            ("token", "revoke", "ann"),
            ("cancel", running[0]),
            ("key", "install", key),
            ("rm", finished),
        ):
            fill()
            succeed(*command, node=node)
        fill()
        nodes.restart(0)
        fill()
        succeed("cancel", running[1], node=node)
        nodes.restart(0)
        assert "revoked" in attempt("jobs", node=node, token=ann).stderr
        assert len(json.loads(succeed("key", "list", "--json", node=node))["keys"]) == 2
        jobs = json.loads(succeed("jobs", "--json", node=node))["jobs"]
        assert {job["jobID"]: job["state"] for job in jobs} == dict.fromkeys(running, "cancelled")
