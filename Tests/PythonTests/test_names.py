"""Names of results on real nodes: commands, inputs, URLs and readers of byte ranges."""

import datetime
import json
import urllib.request

import numpy as np
import pytest
import rasterio
from administration import attempt
from harness import WORK
from rain_jobs import RAIN, Nodes, read, write_damaged, write_raster


@pytest.fixture(scope="module")
def nodes(work_folder):
    with Nodes(WORK / "nodes", 2, WORK) as cluster:
        yield cluster


def publish(nodes, name, seed, *options, shape=(40, 1100)):
    """Makes noise the current version of a name, and returns its job and its values."""
    values = np.random.default_rng(seed).random(shape, "float32")
    scene = write_raster(WORK / f"{name}-{seed}/rain_2024-07-01.tif", values)
    return nodes.submit(scene, *RAIN, "--name", name, "--watch", *options), values


def get(nodes, path, **headers):
    with urllib.request.urlopen(urllib.request.Request(nodes.address(0) + path, headers=headers)) as answer:
        return answer.read(), answer.headers


def test_a_name_stands_for_its_newest_complete_job(nodes, tmp_path):
    first, _ = publish(nodes, "wet", 1)
    second, values = publish(nodes, "wet", 2)
    damaged = write_damaged(WORK / "damaged/rain_2024-07-01.tif", np.ones((8, 3000), "float32"))
    nodes.submit(damaged, *RAIN, "--name", "wet")
    assert attempt("watch", "wet", node=nodes.address(0), token="").returncode != 0

    assert nodes.status("wet", 1)["jobID"] == second
    fetch = attempt("fetch", "wet", "--out", tmp_path / "fetched", node=nodes.address(0), token="")
    assert "wet is not up to date" in fetch.stderr
    np.testing.assert_array_equal(read(tmp_path / "fetched/rain.tif"), values)
    nodes.call("run", "job:wet", "--expression", "twice = 2 * rain", "--out", tmp_path / "run")
    np.testing.assert_array_equal(read(tmp_path / "run/twice.tif"), 2 * values)
    reader = nodes.submit("job:wet", *RAIN, "--watch")
    assert nodes.status(reader)["inputs"] == [second]

    nodes.call("rm", "wet")
    assert nodes.status("wet")["jobID"] == first


def test_tiles_and_items_follow_the_name_and_are_never_cached(nodes):
    job, _ = publish(nodes, "map", 1)
    tile = "/tiles/12/2218/1441.png"
    assert "/jobs/map/tiles/" in json.loads(nodes.read("/jobs/map/tilejson.json"))["tiles"][0]
    for named in "/jobs/map" + tile, "/stac/collections/mosaics/items/map", "/jobs/map/results":
        body, headers = get(nodes, named)
        assert body and body == get(nodes, named.replace("/map", f"/{job}"))[0]
        assert headers["Cache-Control"] == "no-store"
    assert [item["id"] for item in json.loads(nodes.read("/stac/search?ids=map"))["features"]] == [job]


def test_a_reader_of_ranges_keeps_its_version(nodes):
    path = "/artifacts/ranges/rain.tif"
    old, _ = publish(nodes, "ranges", 1)
    start, headers = get(nodes, path, Range="bytes=0-999")
    new, _ = publish(nodes, "ranges", 2)
    files = {job: get(nodes, f"/artifacts/{job}/rain.tif")[0] for job in (old, new)}
    assert start + get(nodes, path, Range="bytes=1000-")[0] == files[old]
    assert get(nodes, path, Range="bytes=1000-", **{"If-Range": headers["ETag"]})[0] == files[new]
    assert get(nodes, path)[0] == files[new]


@pytest.mark.parametrize("file, options", [("rain.tif", []), ("rain.vrt", ["--sheets", "512"])])
def test_gdal_keeps_its_version_even_if_the_node_restarts(nodes, file, options):
    name = "gdal-" + file[-3:]
    _, old = publish(nodes, name, 1, *options)
    with rasterio.open(f"{nodes.address(0)}/artifacts/{name}/{file}") as raster:
        np.testing.assert_array_equal(raster.read(1, window=((0, 8), (0, 8))), old[:8, :8])
        _, new = publish(nodes, name, 2, *options)
        nodes.restart(0)
        np.testing.assert_array_equal(raster.read(1), old)
    np.testing.assert_array_equal(read(f"{nodes.address(1)}/artifacts/{name}/{file}"), new)


def test_a_job_records_the_dates_that_it_meant(nodes):
    today = datetime.datetime.now(datetime.UTC).date()
    for age in 3, 10, 50:
        day = today - datetime.timedelta(age)
        write_raster(WORK / f"recent/rain_{day}.tif", np.full((8, 8), age, "float32"))
    inputs = {"scenes": [str(WORK / "recent")], "indices": ["rain"], "select": "sum", "datetime": "P30D/now"}
    body = json.dumps({"inputs": inputs, "jobID": "1" * 32}).encode()
    for node in 0, 1:
        url = nodes.address(node) + "/processes/mosaic/execution"
        with urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": "application/json"})):
            nodes.call("watch", "1" * 32)
    typed = nodes.submit(WORK / "recent", *RAIN, "--select", "sum", "--datetime", "P30D/now", "--watch")
    for job in "1" * 32, typed:
        period = json.loads(nodes.read(f"/jobs/{job}/request"))["inputs"]["datetime"]
        start, end = map(datetime.datetime.fromisoformat, period.split("/"))
        assert end - start == datetime.timedelta(30)
        assert (read(f"{nodes.address(0)}/artifacts/{job}/rain.tif") == 13).all()


@pytest.mark.parametrize(
    "words, message",
    [
        ("submit x.tif --name cafe", "use cafe-map"),
        ("submit x.tif --name Styria/NDVI", "lowercase letters"),
        ("submit x.tif --every 1d", "add --name"),
        ("submit x.tif --name x --every 30s", "from 1m to 366d"),
        ("submit x.tif --name x --every 367d", "from 1m to 366d"),
        ("submit job:x --name x --every 1d", "its own result"),
        ("submit x.tif --datetime 30d/now", "P30D/now"),
        ("schedule pause x", "no job has the name x"),
    ],
)
def test_a_mistake_is_explained(nodes, words, message):
    done = attempt(*words.split(), node=nodes.address(0), token="")
    assert done.returncode != 0 and message in " ".join(done.stderr.split())
