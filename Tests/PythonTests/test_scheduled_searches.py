"""Schedules that search a catalogue on loopback: the examples of the manual, and the Python API."""

import datetime
import os
import re
import subprocess
from pathlib import Path

import arbutus_eo as ab
import geopandas
import numpy as np
import pytest
import shapely
from harness import PROGRAM, ROOT, WORK
from rain_jobs import Nodes, assert_same_files, call, read
from small_jobs import write
from tile_catalogue import TileCatalogue, degrees

pytestmark = pytest.mark.filterwarnings("ignore:earth-search lacks passes")

TODAY = datetime.datetime.now(datetime.UTC).date()
AREA = degrees(2, 2, 28, 28)
SEARCH = {"stac": "earth-search", "bbox": AREA, "index": "ndvi", "select": "median"}


@pytest.fixture(scope="module")
def server(work_folder):
    with TileCatalogue(WORK / "scenes") as server:
        os.environ["ARBUTUS_SOURCES_EARTH_SEARCH_URL"] = server.url
        yield server
        server.shutdown()


@pytest.fixture
def catalogue(server):
    server.items, server.searches, server.reads, server.counts = {}, [], [], True
    server.before_read = lambda path: path.startswith("/files/") and server.reads.append(path)
    return server


@pytest.fixture(scope="module")
def nodes(server):
    geopandas.GeoSeries([shapely.box(*AREA)], crs=4326).to_file(WORK / "styria.gpkg")
    with Nodes(WORK / "nodes", 1, WORK) as cluster:
        yield cluster


@pytest.fixture
def lab(nodes):
    return ab.Client(nodes.address(0))


def days_ago(count):
    return TODAY - datetime.timedelta(count)


def add_scene(catalogue, date, ndvi):
    """Publishes a clear Sentinel-2 scene with one NDVI."""
    name, assets, box = f"{date}_{round(100 * ndvi)}", {}, degrees(0, 0, 32, 32)
    for band, value in {"red": 2000 * (1 - ndvi), "nir": 2000 * (1 + ndvi), "scl": 4}.items():
        write(catalogue.folder / f"{name}/{band}.tif", np.full((32, 32), round(value), "uint16"), nodata=0)
        assets[band] = {"href": f"{catalogue.url}/files/{name}/{band}.tif", "type": "image/tiff"}
        if band != "scl":
            assets[band]["raster:bands"] = [{"scale": 0.0001, "offset": 0}]
    catalogue.items[name] = {
        "type": "Feature",
        "stac_version": "1.0.0",
        "id": name,
        "collection": "sentinel-2-l2a",
        "bbox": box,
        "geometry": shapely.box(*box).__geo_interface__,
        "properties": {"datetime": f"{date}T10:00:00Z", "constellation": "sentinel-2"},
        "assets": assets,
        "links": [],
    }


def examples(language, nodes):
    page = (ROOT / "docs/how-to/Schedules.md").read_text().replace("http://vm1:8480", nodes.address(0))
    return re.findall(f"```{language}\n(.*?)```", page, re.S)


def value(job):
    return pytest.approx(np.nanmean(read(job.wait(progress=False).files["ndvi"])), abs=1e-4)


def test_the_weekly_anomaly_of_the_manual(catalogue, nodes, monkeypatch):
    monkeypatch.setenv("PATH", str(Path(PROGRAM).parent), prepend=":")
    monkeypatch.setenv("ARBUTUS_NODES", nodes.address(0))
    submit, describe, control = examples("sh", nodes)

    def anomaly_after(commands):
        text = subprocess.check_output(["bash", "-ec", f"{commands}\n{describe.strip()} -mm"], text=True)
        (only,) = set(re.search("Computed Min/Max=(.*),(.*)", text).groups())
        return float(only)

    for date, ndvi in ("2019-07-10", 0.2), ("2022-07-10", 0.4), (days_ago(40), 0.1), (days_ago(9), 0.5):
        add_scene(catalogue, date, ndvi)
    assert anomaly_after(submit) == 0.2
    add_scene(catalogue, days_ago(2), 0.7)
    assert anomaly_after(control) == 0.3
    add_scene(catalogue, "2023-07-10", 0.8)
    assert anomaly_after(f"{submit.splitlines()[0]} --watch\n{control}") == 0.2


def test_the_monthly_series_of_the_manual_computes_only_what_has_changed(catalogue, nodes, lab, tmp_path):
    for month in range(1, 13):
        add_scene(catalogue, f"2024-{month:02}-10", month / 20)
    exec(*examples("python", nodes), names := {})
    np.testing.assert_allclose(names["months"].ndvi.mean(("x", "y")), np.arange(1, 13) / 20, atol=1e-4)
    schedule = lab.schedule("styria-months")
    (first,) = schedule.versions()

    assert catalogue.reads
    jobs, catalogue.reads, catalogue.searches = len(lab.jobs()), [], []
    assert schedule.run().id == first.id
    assert catalogue.searches and not catalogue.reads and len(lab.jobs()) == jobs

    add_scene(catalogue, "2024-06-20", 0.9)
    (update := schedule.run()).wait(progress=False)
    assert (update.summary["tasks"], update.summary["tasksReused"]) == (12, 11)

    update.fetch(tmp_path / "updated")
    assert np.nanmean(read(tmp_path / "updated/ndvi_2024-06.tif")) == pytest.approx(0.6, abs=1e-4)
    dates = lab.ask(f"/jobs/{update.id}/request")["inputs"]["search"]["datetime"]
    request = {"clip": "styria.gpkg", "datetime": dates, "each": "month", "select": "median"}
    call("run", "--stac=earth-search", *(f"--{k}={v}" for k, v in request.items()), "--out", tmp_path / "new")
    assert_same_files(tmp_path / "new", tmp_path / "updated")


@pytest.mark.filterwarnings("ignore")
def test_sheets_that_search_compute_only_what_has_changed(catalogue, tmp_path):
    for month in range(1, 5):
        add_scene(catalogue, f"2024-{month:02}-10", month / 20)
    variables = {number: {"ARBUTUS_PLAN_SCENES": "0"} for number in range(2)}
    with Nodes(tmp_path, 2, WORK, variables) as nodes:
        lab = ab.Client(nodes.address(0))
        grid = {"crs": "EPSG:32633", "resolution": 0.5, "sheets": 512}
        first = lab.submit(**SEARCH, **grid, datetime="2024-01/now", each="month", name="large", every="1d")
        first.wait(progress=False)
        catalogue.reads = []
        assert lab.schedule("large").run().id == first.id and not catalogue.reads
        add_scene(catalogue, "2024-02-20", 0.9)
        (update := lab.schedule("large").run()).wait(progress=False)
        sheets = lab.ask(f"/jobs/{update.id}/sheets")["sheets"]
        summaries = [lab.ask(f"/jobs/{sheet['jobID']}/summary") for sheet in sheets]
        assert [(summary["tasks"], summary["tasksReused"]) for summary in summaries] == [(4, 3)] * 4


def test_a_job_stays_with_its_version_while_the_schedule_is_controlled(catalogue, lab):
    add_scene(catalogue, days_ago(9), 0.2)
    first = lab.submit(**SEARCH, datetime="P30D/now", name="recent", every="1d")
    pinned, schedule = lab.job("recent"), lab.schedule("recent")
    assert pinned.id == first.id and value(pinned) == 0.2
    assert schedule.request["search"]["datetime"] == "P30D/now"

    schedule.pause()
    schedule.change(every="14d")
    add_scene(catalogue, days_ago(2), 0.6)
    assert value(second := schedule.run()) == 0.4
    assert value(lab.submit(pinned)) == 0.2 and value(lab.submit("job:recent")) == 0.4
    assert [job.id for job in schedule.versions()] == [second.id, first.id]
    assert ("recent", "paused", "2w") in [(s["name"], s["state"], s.get("every")) for s in lab.schedules()]
    schedule.resume()
    assert schedule.status["state"] == "current"

    catalogue.items = {}
    with pytest.raises(ab.ArbutusError, match="cannot update recent"):
        schedule.run()
    with pytest.warns(UserWarning, match="recent is not up to date"):
        assert lab.job("recent").id == second.id
    schedule.remove()
    with pytest.raises(ab.ArbutusError, match="no job has the name recent"):
        lab.job("recent")


def test_a_scene_whose_files_arrive_late_is_picked_up(catalogue, lab):
    add_scene(catalogue, "2021-07-10", 0.2)
    add_scene(catalogue, "2021-07-20", 0.6)
    hidden = (catalogue.folder / "2021-07-20_60").rename(WORK / "hidden")
    with pytest.warns(UserWarning, match="2021-07-20"):
        assert value(lab.submit(**SEARCH, datetime="2021/now", name="late", every="1d")) == 0.2
    hidden.rename(catalogue.folder / "2021-07-20_60")
    assert value(lab.schedule("late").run()) == 0.4


def test_relative_dates_work_without_a_schedule(catalogue, lab):
    add_scene(catalogue, days_ago(40), 0.9)
    add_scene(catalogue, days_ago(5), 0.3)
    assert len(ab.plan(**SEARCH, datetime=(days_ago(30), "now"))) == 1
    assert float(lab.preview(**SEARCH, datetime="P30D/now").mean()) == pytest.approx(0.3, abs=1e-4)
    found = ab.search(stac="earth-search", bbox=AREA, datetime="P30D/now")
    assert value(lab.submit(found, select="median", name="once")) == 0.3
    assert '"P30D/now"' in call("submit", "scenes", "--datetime", "P30D/now", "--print-request")
    with pytest.raises(ab.ArbutusError, match="pass the options of the search"):
        lab.submit(found, name="once", every="1d")


def test_the_warnings_of_the_node_point_to_the_caller(catalogue, lab):
    add_scene(catalogue, "2020-07-10", 0.5)
    with pytest.warns(UserWarning, match="later scenes are never used") as caught:
        job = lab.submit(**SEARCH, datetime="2020", name="past", every="1d")
    assert caught[0].filename == __file__ and value(job) == 0.5


@pytest.mark.parametrize(
    "options, message",
    [
        ({"every": "1d"}, "needs a name"),
        ({"name": ""}, "name is empty"),
        ({"name": "past/pause"}, "invalid name"),
        ({"name": "often", "every": "5s"}, "from 1m to 366d"),
    ],
)
def test_a_mistake_is_explained(lab, options, message):
    with pytest.raises(ab.ArbutusError, match=message):
        lab.submit(**SEARCH, **options)
