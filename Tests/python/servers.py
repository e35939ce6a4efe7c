"""Starts catalogues and object stores on loopback: our mocks, and real programs with the same interface.

rustac comes with `scripts/setup --test`. MinIO and stac-fastapi-pgstac come with `scripts/setup --servers`.
"""

import contextlib
import http.server
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import urllib.request
from pathlib import Path

import catalogue
import pytest
from cluster import free_port, until
from harness import ROOT

INSTALLED = ROOT / ".build-servers"
KEY, SECRET = "lab-key", "lab/secret+1234"


def _nightly(name):
    reason = f"{name} is not installed; run scripts/setup --servers"
    is_missing = not (INSTALLED / name).is_dir()
    return pytest.param(name, marks=[pytest.mark.nightly, pytest.mark.skipif(is_missing, reason=reason)])


CATALOGUES = ["mock", "rustac", _nightly("pgstac")]
STORES = ["mock", _nightly("minio")]
# The mock is slow to take an object, so the pages of its listings are shorter than Amazon's.
KEYS_IN_A_PAGE = {"mock": 100, "minio": 1000}


@contextlib.contextmanager
def _running(command, is_ready, **options):
    """Runs a server until the block ends. Its output goes to the test's log."""
    with subprocess.Popen(list(map(str, command)), **options) as process:
        try:
            until(f"{command[0]} answers", lambda: process.poll() is not None or is_ready())
            assert process.poll() is None, f"{command[0]} has ended"
            yield process
        finally:
            process.terminate()


def _answers(url):
    return lambda: urllib.request.urlopen(url).status == 200


@contextlib.contextmanager
def mock_catalogue(folder, items):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), catalogue.Handler) as server:
        server.folder, server.items = folder, {item["id"]: item for item in items}
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@contextlib.contextmanager
def stac_api(kind, items):
    """Serves the items and their collections, and yields the URL of the API."""
    extent = {"spatial": {"bbox": [[-180, -90, 180, 90]]}, "temporal": {"interval": [[None, None]]}}
    common = {"type": "Collection", "stac_version": "1.0.0", "license": "CC0-1.0", "links": []}
    names = sorted({item["collection"] for item in items})
    collections = [common | {"id": name, "description": name, "extent": extent} for name in names]
    with tempfile.TemporaryDirectory(prefix="arbutus-stac.") as name:
        folder = Path(name)
        for file, documents in ("collections", collections), ("items", items):
            (folder / f"{file}.ndjson").write_text("".join(json.dumps(one) + "\n" for one in documents))
        for collection in collections:
            (folder / f"{collection['id']}.json").write_text(json.dumps(collection))
        start = {"mock": lambda folder: mock_catalogue(folder, items), "rustac": _rustac, "pgstac": _pgstac}
        with start[kind](folder) as url:
            yield url


@contextlib.contextmanager
def _rustac(folder):
    address = f"127.0.0.1:{free_port()}"
    program = Path(sys.executable).with_name("rustac")
    command = [program, "serve", "--addr", address, *folder.glob("*.json"), folder / "items.ndjson"]
    with _running(command, _answers(f"http://{address}")) as process:
        yield f"http://{address}"
        process.kill()


@contextlib.contextmanager
def _pgstac(folder):
    tools = INSTALLED / "pgstac/bin"
    postgres = max(Path("/usr/lib/postgresql").glob("*/bin"), key=lambda path: int(path.parent.name))
    # PostgreSQL refuses to run as root.
    user = {"user": "postgres", "group": "postgres", "cwd": folder} if os.getuid() == 0 else {}
    if user:
        shutil.chown(folder, "postgres")
    port, database_port = free_port(), free_port()
    login = {"PGHOST": "127.0.0.1", "PGPORT": str(database_port), "PGDATABASE": "postgres"}
    env = os.environ | login | {"PGUSER": "stac", "PGPASSWORD": "stac"}
    data = "-D", folder / "data"
    subprocess.run([postgres / "initdb", *data, "-Ustac", "-Atrust", "-EUTF8", "-N"], check=True, **user)
    settings = "listen_addresses=127.0.0.1", "unix_socket_directories=", "fsync=off", "jit=off"
    database = [postgres / "postgres", *data, *(f"--{setting}" for setting in settings)]

    def is_ready():
        return subprocess.run([postgres / "pg_isready", "-q"], env=env).returncode == 0

    with _running(database, is_ready, env=env, **user):
        loads = [["load", name, folder / f"{name}.ndjson"] for name in ("collections", "items")]
        for words in ["migrate"], *loads:
            subprocess.run([tools / "pypgstac", *words], env=env, check=True)
        app = "--factory", "stac_fastapi.pgstac.app:create_app", "--host", "127.0.0.1", "--port", port
        with _running([tools / "uvicorn", *app], _answers(f"http://127.0.0.1:{port}"), env=env):
            yield f"http://127.0.0.1:{port}"


@contextlib.contextmanager
def object_store(kind):
    """Yields the URL of an empty S3 server that accepts KEY and SECRET."""
    with tempfile.TemporaryDirectory(prefix="arbutus-store.") as folder:
        if kind == "mock":
            command = [sys.executable, ROOT / "Tests/python/object_store.py", "s3", folder]
            env = os.environ | {"MOTO_S3_DEFAULT_MAX_KEYS": str(KEYS_IN_A_PAGE[kind])}
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
            with _running(command, lambda: True, env=env, **pipes) as process:
                yield f"http://127.0.0.1:{int(process.stdout.readline())}"
            return
        address = f"127.0.0.1:{free_port()}"
        settings = {"ROOT_USER": KEY, "ROOT_PASSWORD": SECRET, "BROWSER": "off", "UPDATE": "off"}
        env = os.environ | {f"MINIO_{name}": value for name, value in settings.items()}
        command = [INSTALLED / "minio/bin/minio", "server", folder, "--address", address, "--quiet"]
        with _running(command, _answers(f"http://{address}/minio/health/cluster"), env=env):
            yield f"http://{address}"
