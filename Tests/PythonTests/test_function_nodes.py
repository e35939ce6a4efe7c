"""Users' Python functions on nodes: equal bytes, failures, environments, permissions and the sandbox."""

import json
import os
import socket
import subprocess
import urllib.error
import urllib.request

import arbutus_eo as ab
import numpy as np
import pytest
import rasterio
from cluster import until
from function_jobs import HAS_SANDBOX, PYTHON, attempt, install_python, write_scenes
from harness import WORK
from rain_jobs import Nodes, assert_same_files, call

BLUR = "--index", "rain", "--each", "month", "--function", "methods.py:blur", "--margin", 2, *PYTHON
pytestmark = pytest.mark.skipif(not HAS_SANDBOX, reason="this system allows no user namespaces")


@pytest.fixture(scope="module", autouse=True)
def interpreter(work_folder):
    install_python()


@pytest.fixture(scope="module")
def scenes():
    return write_scenes(WORK / "rain", size=(1000, 520))


@pytest.fixture(scope="module")
def expected(scenes):
    # The id in mosaic.json depends on the installed packages, and a sandbox has no PYTHONPATH.
    variables = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    done = attempt(
        "run", scenes, *BLUR, "--out", "expected", "--store", "store", "--threads", 1, env=variables
    )
    assert done.returncode == 0, done.stderr
    return WORK / "expected"


@pytest.fixture(scope="module")
def nodes(scenes):
    """The node that takes the jobs has neither Python nor the scenes."""
    (WORK / "empty").mkdir()
    with Nodes(WORK / "shared", 3, [WORK / "empty", scenes, scenes], options={1: PYTHON, 2: PYTHON}) as nodes:
        yield nodes


def test_the_bytes_are_those_of_run_also_after_a_kill(scenes, expected, tmp_path):
    hold = tmp_path / "hold"
    hold.write_text("1")
    with Nodes(tmp_path, 3, scenes, {n: {"ARBUTUS_HOLD": str(hold)} for n in range(3)}, PYTHON) as nodes:
        job = nodes.submit(scenes, *BLUR)
        until("a task is done", lambda: nodes.status(job).get("progress"))
        nodes.kill(0)
        hold.unlink()
        call("watch", job, "--node", nodes.address(1))
        call("fetch", job, "--out", tmp_path / "out", "--node", nodes.address(1))
    assert_same_files(expected, tmp_path / "out")


def test_sheets_keep_their_margins(nodes, scenes, expected, tmp_path):
    job = nodes.submit(scenes, *BLUR, "--sheets", 512)
    nodes.call("watch", job)
    nodes.call("fetch", job, "--out", tmp_path)
    sheets, whole = ab.Mosaic(tmp_path).to_xarray(), ab.Mosaic(expected).to_xarray()
    assert len(list(tmp_path.glob("sheets/*"))) == 6 and sheets.load().equals(whole.load())
    assert (tmp_path / "peak.png").read_bytes() == (expected / "peak.png").read_bytes()


def test_the_overview_shrinks_the_results(nodes, tmp_path):
    strip = write_scenes(WORK / "rain/more/strip", days=1, size=(4200, 20))
    try:
        job = ab.Client(nodes.address(0)).submit(strip, index="rain", sheets=2048, function=lambda ds: ds**2)
        values = job.wait(progress=False).to_xarray().rain.values[0]
    finally:
        subprocess.run(["rm", "-r", strip.parent], check=True)
    with (
        rasterio.MemoryFile(job.client.read(f"/artifacts/{job.id}/rain.tif")) as file,
        file.open() as overview,
    ):
        expected = np.nanmean(values.reshape(10, 2, 2100, 2), axis=(1, 3))
        np.testing.assert_allclose(overview.read(1), expected, rtol=1e-5)


def test_sheets_get_coordinates_files_and_their_own_times(nodes, scenes, tmp_path, capsys):
    client, options = ab.Client(nodes.address(0)), {"index": "rain", "each": "month", "crs": 4326}
    cube = client.submit(scenes, **options).wait(progress=False).to_xarray().load()
    east = cube.longitude.copy(data=np.arange(cube.sizes["longitude"]))

    def function(ds, table):
        print(os.path.basename(table))
        return (ds.rain + east).rename("moved").resample(time="YS").max()

    (table := tmp_path / "gains.csv.gz").touch()
    job = client.submit(
        scenes, function=function, function_file={"table": table}, sheets=512, chunk=300, **options
    )
    actual = job.wait(progress=False).to_xarray().moved
    assert "gains.csv.gz" in capsys.readouterr().err
    np.testing.assert_allclose(actual, function(cube, ""), atol=0.2)


def test_a_closure_is_sent_and_never_shown(nodes, scenes):
    secret = "a-secret-of-the-closure"
    client = ab.Client(nodes.address(0))
    job = client.submit(scenes, index="rain", function=lambda ds: (ds.rain * 0 + len(secret)).max("time"))
    assert float(job.wait(progress=False).to_xarray().rain.max()) == len(secret)
    for route in "/jobs/{}/request", "/artifacts/{}/provenance.json", "/artifacts/{}/mosaic.json":
        assert "base64" not in nodes.read(route.format(job.id))
    assert job.client.read(f"/jobs/{job.id}/tiles/12/2218/1441.png").startswith(b"\x89PNG")
    with pytest.raises(ab.ArbutusError, match=r"(?s)KeyError.*in <lambda>"):
        client.submit(scenes, index="rain", function=lambda ds: ds["snow"])


@pytest.mark.parametrize(
    ("how", "message"),
    [("raise", "in unlucky\n    return 1 / 0"), ("crash", "signal 11"), ("memory", "raise --memory")],
)
def test_a_failure_ends_the_job_and_no_node(how, message, nodes, scenes):
    function = "--function", "methods.py:unlucky", "--function-arg", f"how={how}", *PYTHON
    job = nodes.submit(scenes, "--index", "rain", *function)
    done = attempt("watch", job, "--node", nodes.address(0))
    assert done.returncode == 1 and message in done.stderr and "arbutus chunk --at" in done.stderr, (
        done.stderr
    )
    assert ": a real chunk" in nodes.call("log", job)
    assert [process.poll() for process in nodes.processes] == [None] * 3


def test_nodes_with_other_packages_do_not_help(scenes, expected, tmp_path):
    other = install_python(tmp_path / "other", "extra-1.0")
    options = {0: ("--python", other), 1: PYTHON, 2: PYTHON}
    with Nodes(tmp_path, 3, scenes, options=options) as nodes:
        job = nodes.submit(scenes, *BLUR)
        nodes.call("watch", job)
        assert "does not use node vm0" in (warnings := nodes.read(f"/jobs/{job}/warnings"))
        assert "the extra package extra" in warnings
        assert "arbutus_tasks_started_total 0" in nodes.read("/metrics")
        (tmp_path / "lab_tools.py").write_text("f = lambda ds: ds\n")
        (tmp_path / "uses.py").write_text("def f(ds):\n    import lab_tools\n    return ds\n")
        words = "submit", scenes, "--index", "rain", "--function", f"{tmp_path}/uses.py:f", *PYTHON, "--watch"
        done = attempt(*words, "--node", nodes.address(0), env={**os.environ, "PYTHONPATH": str(tmp_path)})
        assert done.returncode == 1 and "it imports lab_tools, which is not installed there" in done.stderr


def test_functions_are_off_by_default(scenes, tmp_path):
    with Nodes(tmp_path, 1, scenes) as nodes:
        done = attempt("submit", scenes, *BLUR, "--node", nodes.address(0))
        assert done.returncode != 0 and "no node runs functions" in done.stderr
    check = attempt(
        "node", "--check", "--data", tmp_path / "data", *PYTHON, env={**os.environ, "PATH": "/none"}
    )
    assert check.returncode == 2 and "bubblewrap is not installed" in check.stderr


LOOKING = """
import json, os, socket, subprocess

def works(action):
    try:
        action()
    except OSError:
        return False
    return True

def look(ds, paths, port, weights):
    if os.getcwd() == "/tmp":
        found = [path for path in paths if os.path.isdir(path) and os.listdir(path)]
        found += [path for path in paths if os.path.isfile(path) and open(path, "rb").read()]
        places = ["/x", "/usr/x", "/dev/shm/x", "/job/x", weights, os.__file__ + "x", "/tmp/x", paths[0]]
        print(json.dumps({
            "read": found,
            "written": [path for path in places if works(lambda: open(path, "a").write("x"))],
            "connected": works(lambda: socket.create_connection(("127.0.0.1", port), 5)),
            "forked": works(lambda: subprocess.run("true")),
            "variables": [name for name in os.environ if "SECRET" in name or name.startswith("ARBUTUS")],
            "descriptors": len(os.listdir("/proc/self/fd")),
            "processes": [name for name in os.listdir("/proc") if name.isdigit()],
            "weights": open(weights).read(),
        }))
    return ds
"""


def test_only_permitted_tokens_run_functions_and_these_see_nothing(scenes, tmp_path):
    # The token is inside the interpreter's folder, which the sandbox shows.
    python = install_python(tmp_path / "python", "extra-1.0")
    token, key = tmp_path / "python/token", tmp_path / "key"
    for path in token, key:
        path.touch(0o600)
        path.write_text(os.urandom(32).hex())
    (tmp_path / "look.py").write_text(LOOKING)
    (tmp_path / "weights").write_text("1 2 3")
    options = "--python", python, "--web-token-file", token, "--key-file", key
    with (
        Nodes(tmp_path, 1, scenes, {0: {"A_SECRET": "x"}}, options) as nodes,
        socket.create_server(("127.0.0.1", 0)) as server,
    ):

        def as_user(secret, *words):
            return attempt(*words, "--node", nodes.address(0), env={**os.environ, "ARBUTUS_TOKEN": secret})

        admin = token.read_text()
        plain = as_user(admin, "token", "new", "plain").stdout.strip()
        trusted = as_user(admin, "token", "new", "trusted", "--functions").stdout.strip()
        paths = [str(path) for path in (token, key, tmp_path / "vm0/data", scenes, next(scenes.iterdir()))]
        job = (
            "submit",
            scenes,
            "--index",
            "rain",
            "--function",
            f"{tmp_path}/look.py:look",
            *PYTHON,
            "--watch",
        )
        job += "--function-arg", f"paths={paths}", "--function-arg", f"port={server.getsockname()[1]}"
        job += "--function-file", f"weights={tmp_path}/weights"
        for secret in admin, plain:
            assert "may not run functions" in as_user(secret, *job).stderr
            body = json.dumps({"inputs": {"scenes": [str(scenes)], "function": "a.py:f"}}).encode()
            headers = {"Authorization": f"Bearer {secret}", "Content-Type": "application/json"}
            with pytest.raises(urllib.error.HTTPError, match="403"):
                urllib.request.urlopen(
                    urllib.request.Request(nodes.address(0) + "/processes/mosaic/execution", body, headers)
                )
        done = as_user(trusted, *job)
        assert done.returncode == 0, done.stderr
        identifier = done.stdout.strip()
        assert "only its owner" in as_user(plain, "log", identifier).stderr
        report = json.loads(as_user(trusted, "log", identifier).stdout.splitlines()[0].removeprefix("vm0: "))
    # The descriptors are the standard three, two for the socket, /dev/null and the listing itself.
    assert report == {
        "read": [], "written": ["/dev/shm/x", "/tmp/x"], "connected": False, "forked": False, "variables": [],
        "descriptors": 7, "processes": ["1"], "weights": "1 2 3",
    }  # fmt: skip
