"""Jobs with too many scenes for one plan, whose sheets search for their own scenes."""

import json
import math
import os
import re
import shlex
import threading
import urllib.request

import arbutus_eo as ab
import numpy as np
import pytest
import rasterio
from cluster import until
from function_jobs import HAS_SANDBOX, METHODS, PYTHON, attempt, install_python
from harness import WORK
from rain_jobs import Nodes, call, empty
from tile_catalogue import AREA, SIDE, TileCatalogue, degrees, ring

LIMIT = {"ARBUTUS_PLAN_SCENES": "5"}
CONFIG = "--config", WORK / "config.yaml"
SEARCH = "--stac", "lab", "--collection", "weather", "--datetime", "2020-01-01/2020-12-31"
BBOX = "--bbox", ",".join(map(str, degrees(0, 0, *AREA)))
GRID = "--crs", "EPSG:32633", "--resolution", 10
RAIN = "--index", "rain", "--range", "0,4000"
MOSAIC = *SEARCH, *BBOX, *GRID, *RAIN


@pytest.fixture(scope="module")
def server(work_folder):
    with TileCatalogue(WORK / "scenes") as server:
        CONFIG[1].write_text(json.dumps({"sources": {"lab": {"url": server.url}}}))
        (WORK / "methods.py").write_text(METHODS)
        corners = ring(*degrees(0, 0, *AREA))
        del corners[1]
        (WORK / "triangle.geojson").write_text(json.dumps({"type": "Polygon", "coordinates": [corners]}))
        install_python()
        yield server
        server.shutdown()


def start(folder, count, *options):
    return Nodes(folder, count, empty(WORK), dict.fromkeys(range(count), LIMIT), [*CONFIG, *options])


@pytest.fixture(scope="module")
def nodes(server):
    with start(WORK / "nodes", 2, *(PYTHON if HAS_SANDBOX else [])) as nodes:
        yield nodes


def sheet_states(nodes, job, number=0):
    return [sheet["state"] for sheet in json.loads(nodes.read(f"/jobs/{job}/sheets", number))["sheets"]]


def assert_equals_one_plan(address, job, words, folder):
    call("watch", job, "--node", address)
    call("fetch", job, "--out", folder / "sheets", "--node", address)
    call("run", *words, *CONFIG, "--out", folder / "whole", "--store", "store", "--threads", 1)
    sheets, whole = (ab.Mosaic(folder / name).to_xarray().load() for name in ("sheets", "whole"))
    assert all(values.notnull().any() for values in whole.values())
    # One plan dates a mosaic by its first scene, and sheets date it by the start of its period.
    assert sheets.drop_vars("time").equals(whole.drop_vars("time"))
    # The overview of such a small mosaic has its full resolution.
    for path in (folder / "whole").glob("*.tif"):
        overview = ab.Client(address).read(f"/artifacts/{job}/{path.name}")
        with rasterio.MemoryFile(overview) as file, file.open() as ours, rasterio.open(path) as theirs:
            np.testing.assert_array_equal(ours.read(), theirs.read())


@pytest.mark.parametrize(
    ("seed", "options"),
    enumerate(
        [
            "--index rain",
            "--index rain --select median --crs EPSG:3035 --resampling bilinear",
            "--index rain --select mean --each month",
            "--expression 'spread=std(rain)' --expression 'trend=slope(rain)'",
            "--index rain --each month --step month --fill linear:70",
            "--index rain --select max --clip triangle.geojson",
            "--index rain --each month --function methods.py:blur --margin 2",
        ]
    ),
)
def test_the_pixels_are_those_of_one_plan(server, nodes, seed, options, tmp_path):
    if "--function" in options and not HAS_SANDBOX:
        pytest.skip("this system allows no user namespaces")
    server.fill(seed)
    words = *SEARCH, *BBOX, *GRID, *shlex.split(options), *(PYTHON if "--function" in options else [])
    job = nodes.submit(*words, "--sheets", 512)
    assert_equals_one_plan(nodes.address(0), job, words, tmp_path)
    assert "coloured from -1.0 to 1.0" not in (tmp_path / "sheets/mosaic.json").read_text()
    records = list(tmp_path.glob("sheets/sheets/*/provenance.json"))
    assert len(records) > 3 and all('"searched"' in path.read_text() for path in records)


def test_the_overview_shrinks_the_sheets(server, nodes):
    server.fill(10)
    strip = ",".join(map(str, degrees(0, 0, 4200, 40)))
    job = nodes.submit(*SEARCH, *GRID, *RAIN, "--bbox", strip, "--sheets", 2048)
    client = ab.Client(nodes.address(0))
    values = client.job(job).wait(progress=False).to_xarray().rain.squeeze()
    with rasterio.MemoryFile(client.read(f"/artifacts/{job}/rain.tif")) as file, file.open() as overview:
        expected = values.coarsen(x=2, y=2, boundary="pad").mean()
        np.testing.assert_allclose(overview.read(1), expected, rtol=1e-5)


def test_one_plan_of_many_sheets_reads_no_scene_for_its_overview(server, nodes):
    server.fill(11)
    server.items.clear()
    for value, corner in enumerate([(0, 0), (4200, 4200)], 1):
        server.add(f"corner{value}", corner, "2020-01-05", np.full((SIDE, SIDE), value, "uint16"))
    square = ",".join(map(str, degrees(0, 0, 4500, 4500)))
    job = nodes.submit(*SEARCH, *GRID, *RAIN, "--bbox", square, "--sheets", 512)
    nodes.call("watch", job)
    client = ab.Client(nodes.address(0))
    tasks = json.loads(client.read(f"/artifacts/{job}/provenance.json"))["tasks"]
    assert {task["bytesRead"] for task in tasks} == {0}
    with rasterio.MemoryFile(client.read(f"/artifacts/{job}/rain.tif")) as file, file.open() as overview:
        np.testing.assert_array_equal(overview.read(1).diagonal()[[50, 1000, 2200]], [1, np.nan, 2])


def test_the_advice_of_a_refusal_works(server, nodes):
    server.fill(12)
    words = *SEARCH, *BBOX, *RAIN
    refused = attempt("submit", *words, "--each", "date", "--watch", "--node", nodes.address(0))
    assert refused.returncode != 0 and "too many for one plan" in refused.stderr
    advice = re.findall(r"such as (--\w+) ([\w:-]+)", " ".join(refused.stderr.split()))
    assert [option for option, _ in advice] == ["--crs", "--resolution", "--each"]
    nodes.call("watch", nodes.submit(*words, *map("=".join, advice)))


def test_the_crs_that_is_proposed_for_the_pacific_can_be_written(server):
    server.fill(13)
    words = *SEARCH, *RAIN, *CONFIG
    refused = attempt("plan", *words, "--bbox=10,40,-170,50", env=os.environ | LIMIT)
    crs = re.search(r"--crs (EPSG:\d+)", " ".join(refused.stderr.split()))[1]
    call("run", *words, *BBOX, "--crs", crs, "--resolution", 200, "--no-png", "--out", "pacific")
    with rasterio.open("pacific/rain.tif") as file:
        assert file.crs.to_string() == crs


def test_plan_estimates_and_run_names_submit(server):
    server.fill(14)
    plan = attempt("plan", *MOSAIC, *CONFIG, env=os.environ | LIMIT)
    assert plan.returncode == 0 and "sample" in plan.stdout + plan.stderr
    run = attempt("run", *MOSAIC, *CONFIG, "--out", "refused", env=os.environ | LIMIT)
    assert run.returncode != 0 and "arbutus submit" in run.stderr


def test_a_contradicting_sheet_fails_and_only_it_is_resumed(server, nodes, tmp_path):
    server.fill(16)
    classes = {"classification:classes": [{"value": 1, "name": "wet"}]}
    server.add("odd", (1075, 575), "2020-01-05", np.ones((SIDE, SIDE), "uint8"), **classes)
    job = nodes.submit(*MOSAIC, "--sheets", 512)
    until("the job has ended", lambda: nodes.status(job)["state"] != "running")
    assert nodes.status(job)["state"] == "partial"
    assert "does not match the rest of the mosaic" in nodes.read(f"/jobs/{job}/sheets")
    del server.items["odd"]
    server.searches.clear()
    nodes.call("resume", job)
    nodes.call("watch", job)
    assert len(server.searches) == 1
    assert_equals_one_plan(nodes.address(0), job, MOSAIC, tmp_path)


@pytest.mark.parametrize("is_between_pages", [False, True])
def test_sheets_wait_for_a_catalogue_that_has_lost_its_items(
    server, nodes, tmp_path, monkeypatch, is_between_pages
):
    server.fill(20)
    items, is_restored = server.items, threading.Event()

    def lose_items(query):
        west, _, east, _ = query["bbox"]
        whole = degrees(0, 0, *AREA)
        is_of_a_sheet = east - west < 0.9 * (whole[2] - whole[0])
        if is_restored.is_set():
            server.items = items
        elif is_of_a_sheet and ("token" in query) == is_between_pages:
            server.items = dict(list(items.items())[:1])

    monkeypatch.setattr(server, "before_search", lose_items)
    job = nodes.submit(*MOSAIC, "--sheets", 512)
    until("a sheet waits", lambda: "now lists 1 of the 22" in nodes.read(f"/jobs/{job}/sheets"))
    is_restored.set()
    assert_equals_one_plan(nodes.address(0), job, MOSAIC, tmp_path)


def test_finished_sheets_are_on_the_map_and_survive_the_coordinator(server, tmp_path):
    server.fill(18)
    server.add("slow", (1075, 575), "2020-01-05", np.ones((SIDE, SIDE), "uint16"))
    release = threading.Event()
    server.before_read = lambda path: "slow" in path and release.wait()
    with start(tmp_path, 3) as nodes:
        job = nodes.submit(*MOSAIC, "--sheets", 512)
        until("all sheets but one are complete", lambda: sheet_states(nodes, job, 1).count("complete") == 5)
        longitude, latitude, *_ = degrees(100, 100, 1, 1)
        x, y = (longitude + 180) / 360, 0.5 - math.asinh(math.tan(math.radians(latitude))) / math.tau
        for zoom in (9, 14):
            url = f"{nodes.address(1)}/jobs/{job}/tiles/{zoom}/{int(x * 2**zoom)}/{int(y * 2**zoom)}.png"
            with urllib.request.urlopen(url) as answer, rasterio.MemoryFile(answer.read()) as file:
                assert len(np.unique(file.open().read(1))) > 10
        server.searches.clear()
        nodes.kill(0)
        release.set()
        call("watch", job, "--node", nodes.address(1))
        assert len(server.searches) <= 1
        assert_equals_one_plan(nodes.address(1), job, MOSAIC, tmp_path)
