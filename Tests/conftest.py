"""Prepares the Python tests: a clean environment, the installed module, and an empty folder for each file."""

import contextlib
import gc
import json
import os
import runpy
import shutil
import subprocess
import sys
import zipfile
from unittest import mock

import pytest
from harness import PROGRAM, ROOT, SITE, TEMPORARY, WORK
from testing import environment

# Rasterio imports boto3 if it can. That takes long, and only the S3 server needs it.
sys.modules["boto3"] = None


def pytest_addoption(parser):
    parser.addoption(
        "--events", help="write the tests and their results as JSON lines, for scripts/run-tests"
    )
    parser.addoption("--update-notebooks", action="store_true", help="store new outputs in the notebooks")
    parser.addoption(
        "--update-manual", action="store_true", help="store new outputs and images in the manual's pages"
    )


def pytest_configure(config):
    config.add_cleanup(lambda: shutil.rmtree(TEMPORARY))
    environment.isolate(TEMPORARY / "home")
    os.environ["ARBUTUS"] = PROGRAM
    install_module()
    if path := config.getoption("events"):
        config.pluginmanager.register(EventLog(path))


def install_module():
    """Unpacks the module's wheel for this process and its children, so the tests notice a missing file."""
    if installed := os.environ.get("ARBUTUS_TEST_SITE"):
        shutil.copytree(installed, SITE, ignore=shutil.ignore_patterns("bin", "lib", "share"))
    else:
        backend = runpy.run_path(str(ROOT / "Sources/Python/wheels.py"))
        with mock.patch.dict(os.environ, ARBUTUS_MODULE_ONLY="1"):
            name = backend["build_wheel"](str(TEMPORARY))
        with zipfile.ZipFile(TEMPORARY / name) as wheel:
            wheel.extractall(SITE)
    os.environ["PYTHONPATH"] = str(SITE)
    sys.path.insert(0, str(SITE))


@pytest.hookimpl(wrapper=True)
def pytest_collection():
    """Keeps the garbage collector from searching the imported libraries, now and later."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_itemcollected(item):
    item.add_marker(pytest.mark.system)


@pytest.fixture(scope="session", autouse=True)
def engine_fingerprint():
    """Lets the debug program skip its self-test. It still runs when the Swift tests start the program."""
    assert os.access(PROGRAM, os.X_OK), f"{PROGRAM} is not built; run scripts/build --quick"
    versions = json.loads(subprocess.check_output([PROGRAM, "version", "--json"]))
    os.environ["ARBUTUS_TEST_ENGINE"] = versions["engine"]


@pytest.fixture(scope="module", autouse=True)
def work_folder():
    WORK.mkdir()
    with contextlib.chdir(WORK), mock.patch.dict(os.environ, XDG_CACHE_HOME=str(WORK / "cache")):
        yield
    shutil.rmtree(WORK)


@pytest.fixture
def default_heap(monkeypatch):
    """Gives programs the heap that they have outside the tests, for tests that measure or limit memory."""
    monkeypatch.delenv("GLIBC_TUNABLES")


class EventLog:
    """Writes what scripts/lib/testing/python_testing.py reads."""

    def __init__(self, path):
        self.path = os.path.abspath(path)

    def write(self, **event):
        with open(self.path, "a") as file:
            print(json.dumps(event), file=file)

    def pytest_collection_finish(self, session):
        for item in session.items:
            self.write(id=item.nodeid, tags=[marker.name for marker in item.iter_markers()])

    def pytest_runtest_logreport(self, report):
        reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else report.longreprtext
        times = {"start": report.start, "stop": report.stop}
        self.write(id=report.nodeid, phase=report.when, outcome=report.outcome, reason=reason, **times)
