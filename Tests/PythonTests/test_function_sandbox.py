"""The sandbox of functions on unusual systems, and with unusual layouts of folders."""

import json
import os
import re
import shutil

import pytest
from cluster import until
from function_jobs import HAS_SANDBOX, PYTHON, attempt, install_python, write_scenes
from harness import ROOT, WORK
from rain_jobs import Nodes

pytestmark = pytest.mark.skipif(not HAS_SANDBOX, reason="this system allows no user namespaces")

ON_NODES = """
import getpass, multiprocessing.pool, os, threading

def look(ds, paths, go):
    if os.getcwd() == "/tmp":
        with multiprocessing.pool.ThreadPool(2) as pool:
            print("waiting as", pool.apply(getpass.getuser))
        open(go).read()
        print("sees", [path for path in paths if os.path.exists(path)])
    return ds

def fill(ds):
    if os.getcwd() == "/tmp":
        for name in "abc":
            open(name, "wb").write(bytes(30 << 20))
        threading.Event().wait()
    return ds
"""


@pytest.fixture(scope="module")
def job(work_folder):
    install_python()
    (WORK / "on_nodes.py").write_text(ON_NODES)
    return write_scenes(WORK / "rain", days=1, size=(20, 20)), "--index", "rain", *PYTHON


def path_with_bubblewrap(folder, script):
    (folder / "bwrap").write_text(f"#!/bin/sh\n{script}\n")
    (folder / "bwrap").chmod(0o755)
    return f"{folder}:{os.environ['PATH']}"


def test_secrets_inside_a_linked_environment_stay_hidden_when_they_are_replaced(job, tmp_path):
    python = install_python(prefix := tmp_path / "env")
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/python").symlink_to(python.resolve())
    python.unlink()
    python.symlink_to("../../bin/python")
    (tmp_path / "current").symlink_to("env")
    secrets = [prefix / name for name in ("archive.token", "headers", ".netrc")]
    for path in secrets:
        path.touch(0o600)
    secrets[0].write_text("token")
    source = {"url": "http://127.0.0.1:1", "token_file": str(secrets[0])}
    (config := prefix / "node.yaml").write_text(json.dumps({"sources": {"archive": source}}))
    variables = {0: {"GDAL_HTTP_HEADER_FILE": str(secrets[1]), "HOME": str(prefix)}}
    options = "--python", tmp_path / "current/bin/python", "--config", config
    paths = [str(path) for path in (python, *secrets, config, prefix / "var/vm0/data")]
    arguments = f"--function-arg=paths={paths}", f"--function-arg=go={prefix}/lib/go"
    os.mkfifo(prefix / "lib/go")
    with Nodes(prefix / "var", 1, job[0], variables, options) as nodes:
        started = nodes.submit(*job, "--function", "on_nodes.py:look", *arguments)
        until("the function runs", lambda: "waiting as nobody" in nodes.call("log", started))
        (prefix / "new").write_text("rotated")
        (prefix / "new").replace(secrets[0])
        (prefix / "lib/go").write_text("")
        nodes.call("watch", started)
        until("the function has looked", lambda: "sees" in nodes.call("log", started))
        assert f"sees {paths[:1]}" in nodes.call("log", started)


def test_an_old_bubblewrap_has_a_limited_tmp_too(job, tmp_path):
    script = f'case "$*" in --help | *--size*) exit 1;; esac; exec {shutil.which("bwrap")} "$@"'
    with Nodes(tmp_path, 1, job[0], {0: {"PATH": path_with_bubblewrap(tmp_path, script)}}, PYTHON) as nodes:
        done = attempt(
            "watch", nodes.submit(*job, "--function", "on_nodes.py:fill"), "--node", nodes.address(0)
        )
    assert "wrote over 64 MiB to /tmp" in done.stderr


@pytest.mark.parametrize(
    ("error", "variable", "folder"),
    [
        ("loopback: Failed RTM_NEWADDR: Operation not permitted", "INVOCATION_ID", "apparmor"),
        ("No permissions to create new namespace", "INVOCATION_ID", "systemd"),
        ("No permissions to create new namespace", "KUBERNETES_SERVICE_HOST", "kubernetes"),
        ("Can't mount proc on /newroot/proc: Operation not permitted", "OTHER", "compose"),
        ("Creating new namespace failed: No space left on device", "OTHER", "sysctl"),
    ],
)
def test_a_forbidden_sandbox_has_a_remedy(error, variable, folder, job, tmp_path):
    variables = {"PATH": path_with_bubblewrap(tmp_path, f'echo "bwrap: {error}" >&2; exit 1'), variable: "1"}
    done = attempt("node", "--check", "--data", tmp_path / "data", *PYTHON, env=variables)
    assert done.returncode == 2
    assert (ROOT / re.search(rf"cluster-configs/{folder}/\S+", done.stderr)[0]).is_file()
