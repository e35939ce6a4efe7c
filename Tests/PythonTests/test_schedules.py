"""Schedules on real nodes: what an update computes, failures, owners and restarts."""

import json
import re
import urllib.request

import numpy as np
import pytest
import xarray as xr
from administration import attempt, succeed, token_options
from cluster import until
from harness import WORK
from rain_jobs import RAIN, Nodes, assert_same_files, call, read, write_raster

SUM = [*RAIN, "--select", "sum"]


@pytest.fixture(scope="module")
def nodes(work_folder):
    with Nodes(WORK / "nodes", 3, WORK) as cluster:
        yield cluster


def add_scene(folder, day, value=1):
    write_raster(folder / f"rain_2024-{day}.tif", np.full((16, 16), value, "float32"))
    return folder


def schedule(nodes, name, *words, every="1d"):
    return nodes.submit(*words, "--name", name, "--every", every, "--watch")


def update(nodes, name):
    return nodes.call("schedule", "run", name, "--watch").strip()


def report(nodes, name, number=0):
    return json.loads(nodes.read(f"/names/{name}", number))


def value(nodes, name, number=0):
    return read(f"{nodes.address(number)}/artifacts/{report(nodes, name, number)['jobID']}/rain.tif").max()


def test_an_update_renders_only_the_month_of_a_new_scene(nodes, tmp_path):
    for month in range(1, 13):
        year = add_scene(WORK / "year", f"{month:02}-10", month)
    request = [year, *SUM, "--each", "month"]
    first = schedule(nodes, "monthly", *request)
    jobs = json.loads(nodes.read("/jobs"))["numberMatched"]
    assert update(nodes, "monthly") == first
    assert json.loads(nodes.read("/jobs"))["numberMatched"] == jobs

    # The last updates follow the deletion of versions with which they share most months.
    for month in range(1, 9):
        add_scene(year, f"{month:02}-20", 100)
        summary = json.loads(nodes.read(f"/jobs/{update(nodes, 'monthly')}/summary"))
        assert (summary["tasks"], summary["tasksReused"]) == (12, 11)

    nodes.call("fetch", "monthly", "--out", tmp_path / "updated")
    call("run", *request, "--out", tmp_path / "new")
    rasters = list((tmp_path / "new").glob("*.tif"))
    assert len(rasters) == 12
    for path in rasters:
        assert path.read_bytes() == (tmp_path / "updated" / path.name).read_bytes()


def test_a_new_colour_range_renders_no_other_month(nodes, tmp_path):
    values = np.random.default_rng(1).random((530, 1100), "float32")
    values[:512, :600] = np.nan
    for month in 1, 2, 3:
        write_raster(WORK / f"wetter/rain_2024-0{month}-10.tif", values * month)
    request = [WORK / "wetter", "--index", "rain", "--select", "sum", "--each", "month"]
    nodes.call("fetch", schedule(nodes, "wetter", *request), "--out", tmp_path / "first")
    write_raster(WORK / "wetter/rain_2024-03-20.tif", values * 20)
    summary = json.loads(nodes.read(f"/jobs/{update(nodes, 'wetter')}/summary"))
    assert 3 * summary["tasksReused"] == 2 * summary["tasks"]
    nodes.call("fetch", "wetter", "--out", tmp_path / "updated")
    call("run", *request, "--out", tmp_path / "new")
    assert_same_files(tmp_path / "new", tmp_path / "updated")
    assert len({path.read_bytes() for path in tmp_path.glob("*/rain_2024-01.png")}) == 2


def test_a_schedule_notices_overwritten_chunks_of_a_zarr_store(nodes):
    store = WORK / "rain.zarr"
    axes = {
        "time": np.array(["2024-01-01", "2024-01-02"], "datetime64[ns]"),
        "lat": ("lat", 47 - np.arange(8) / 10, {"units": "degrees_north"}),
        "lon": ("lon", 15 + np.arange(8) / 10, {"units": "degrees_east"}),
    }
    cube = xr.Dataset({"rain": (list(axes), np.ones((2, 8, 8), "float32"))}, axes)
    cube.to_zarr(store, zarr_format=2)
    first = schedule(nodes, "chunks", store, "--index", "rain", "--select", "sum")
    assert update(nodes, "chunks") == first
    (cube * 5).drop_vars(axes).to_zarr(store, region={"time": slice(0, 2)})
    assert read(f"{nodes.address(0)}/artifacts/{update(nodes, 'chunks')}/rain.tif").max() == 10


def test_a_schedule_follows_a_named_input_and_a_replaced_layer(nodes):
    schedule(nodes, "source", add_scene(WORK / "source", "01-01"), *SUM)
    layer = write_raster(WORK / "factor.tif", np.full((16, 16), 10, "float32"))
    request = ["job:source", "--layer", f"factor={layer}", "--expression", "scaled = rain * factor"]
    first = schedule(nodes, "derived", *request)
    assert update(nodes, "derived") == first

    def updated_value():
        return read(f"{nodes.address(0)}/artifacts/{update(nodes, 'derived')}/scaled.tif").max()

    add_scene(WORK / "source", "01-02")
    update(nodes, "source")
    assert updated_value() == 20
    write_raster(layer, np.full((16, 16), 100, "float32"))
    assert updated_value() == 200


def test_a_schedule_waits_for_an_input_that_is_due_too(nodes):
    schedule(nodes, "upstream", add_scene(WORK / "upstream", "01-01"), *SUM)
    schedule(nodes, "downstream", "job:upstream", *RAIN)
    add_scene(WORK / "upstream", "01-02")
    urllib.request.urlopen(nodes.address(0) + "/names/upstream/run", b"").close()
    update(nodes, "downstream")
    assert value(nodes, "downstream") == 2


def test_a_schedule_waits_for_an_input_that_is_running(tmp_path):
    scenes, hold = add_scene(tmp_path / "scenes", "01-01"), tmp_path / "hold"
    with Nodes(tmp_path, 1, scenes, {0: {"ARBUTUS_HOLD": str(hold)}}) as nodes:
        schedule(nodes, "upstream", scenes, *SUM)
        first = schedule(nodes, "downstream", "job:upstream", *RAIN)
        add_scene(scenes, "01-02")
        # A paused task would count as hung after two minutes, so the job pauses in its assembly.
        (pause := hold.with_suffix(".assembly")).touch()
        nodes.call("schedule", "run", "upstream")
        assert re.search("downstream +checking .* waits for upstream", nodes.call("schedule", "list"))
        pause.unlink()
        until("the update follows by itself", lambda: report(nodes, "downstream")["jobID"] != first)
        assert value(nodes, "downstream") == 2 and "cannot update" not in nodes.log(0)
        assert report(nodes, "downstream")["jobID"] == update(nodes, "downstream")


def test_a_failure_is_shown_and_keeps_the_last_result(nodes):
    scenes = add_scene(WORK / "moving", "01-01", 7)
    good = schedule(nodes, "fragile", scenes, *SUM)
    schedule(nodes, "reader", "job:fragile", *RAIN)
    cycle = "submit", "job:reader", *RAIN, "--name", "fragile", "--every", "1d"
    assert "own result through reader" in attempt(*cycle, node=nodes.address(0), token="").stderr
    scenes.rename(WORK / "moved")
    done = attempt("schedule", "run", "fragile", node=nodes.address(0), token="")
    assert done.returncode == 1 and "moving" in done.stderr
    assert re.search(r"fragile +failed .*moving", nodes.call("schedule", "list"))
    metrics = nodes.read("/metrics")
    assert re.search(r'^arbutus_update_failed{name="fragile",error=".+"} 1$', metrics, re.M)
    assert 'arbutus_result_age_seconds{name="fragile"}' in metrics
    assert re.search(r'^arbutus_schedule_success_timestamp_seconds{name="fragile"} 1', metrics, re.M)
    assert value(nodes, "fragile") == 7
    assert re.search(r"reader +failed .*its input fragile .*moving", nodes.call("schedule", "list"))
    once = attempt("submit", "job:fragile", *RAIN, node=nodes.address(0), token="")
    assert "fragile may be out of date" in once.stderr

    (WORK / "moved").rename(scenes)
    assert update(nodes, "fragile") == good and report(nodes, "reader")["state"] == "current"
    for words in ["rm", good], ["schedule", "rm", "fragile"]:
        assert "schedule reader will fail" in attempt(*words, node=nodes.address(0), token="").stderr


def test_a_version_that_has_lost_scenes_needs_a_second_check(nodes):
    scenes = WORK / "shrinking"
    for day in 1, 2, 4, 8:
        add_scene(scenes, f"01-0{day}", day)
    whole = schedule(nodes, "shrinking", scenes, *SUM)

    def refusal():
        return attempt("schedule", "run", "shrinking", node=nodes.address(0), token="").stderr

    (scenes / "rain_2024-01-02.tif").rename(WORK / "aside.tif")
    assert "held back, because 1 scene of the previous version is gone: rain_2024-01-02" in refusal()
    (WORK / "aside.tif").rename(scenes / "rain_2024-01-02.tif")
    (scenes / "rain_2024-01-04.tif").unlink()
    assert "rain_2024-01-04" in refusal() and report(nodes, "shrinking")["jobID"] == whole
    update(nodes, "shrinking")
    assert value(nodes, "shrinking") == 11
    assert "rain_2024-01-04" in report(nodes, "shrinking")["warning"]


def test_a_schedule_follows_the_calendar(nodes):
    schedule(nodes, "first", add_scene(WORK / "first", "01-01"), *SUM, every="1mo")
    assert report(nodes, "first")["next"].endswith("-01T00:00:00Z")
    nodes.call("schedule", "change", "first", "--every", "1d at 06:30 Asia/Kolkata")
    found = report(nodes, "first", 1)
    assert found["every"] == "1d at 06:30 Asia/Kolkata" and found["next"].endswith("T01:00:00Z")


def test_old_versions_are_deleted(nodes):
    jobs = [schedule(nodes, "daily", add_scene(WORK / "daily", "01-01"), *SUM)]
    for day in range(2, 7):
        add_scene(WORK / "daily", f"01-0{day}")
        jobs.append(update(nodes, "daily"))
    until("the oldest is deleted", lambda: jobs[0] not in nodes.read("/jobs"))
    assert [version["jobID"] for version in report(nodes, "daily")["versions"]] == jobs[:0:-1]


def test_a_due_time_is_served_without_the_first_node_and_a_removal_lasts(tmp_path):
    scenes = add_scene(tmp_path / "scenes", "01-01")
    with Nodes(tmp_path, 2, tmp_path) as nodes:
        schedule(nodes, "often", scenes, *SUM, every="1m")
        nodes.kill(0)
        nodes.restart(1)
        add_scene(scenes, "01-02")
        until("the name has the new scene", lambda: value(nodes, "often", 1) == 2)
        call("schedule", "rm", "often", "--node", nodes.address(1))
        nodes.restart(1)
        nodes.restart(0)
        until("both know of the removal", lambda: all("often" not in nodes.read("/names", n) for n in (0, 1)))


def test_a_name_belongs_to_its_owner_and_pauses_with_the_token(tmp_path):
    submit = ["submit", add_scene(tmp_path / "scenes", "01-01"), *SUM, "--name", "own", "--every", "1d"]
    with Nodes(tmp_path, 1, tmp_path, options=token_options(tmp_path / "token")) as nodes:
        url = nodes.address(0)
        ada, bo = (succeed("token", "new", name, "--role", "submit", node=url) for name in ("ada", "bo"))
        succeed(*submit, "--watch", node=url, token=ada)
        for words in submit, ["schedule", "rm", "own"]:
            assert "belongs to ada" in attempt(*words, node=url, token=bo).stderr
        assert "has a schedule" in attempt(*submit[:-2], node=url, token=ada).stderr

        add_scene(tmp_path / "scenes", "01-02")
        job = succeed("schedule", "run", "own", "--watch", node=url)
        assert json.loads(succeed("job", job, "--json", node=url))["owner"] == "ada"

        headers = {"Authorization": f"Bearer {bo}", "Content-Type": "application/json"}
        with urllib.request.urlopen(
            urllib.request.Request(f"{url}/jobs/{job}/request", None, headers)
        ) as answer:
            body = json.dumps(json.load(answer) | {"jobID": job, "every": "1d"}).encode()
        with pytest.raises(OSError, match="409"):
            urllib.request.urlopen(urllib.request.Request(f"{url}/names/taken", body, headers))

        assert "schedule own will pause" in attempt("token", "revoke", "ada", node=url).stderr
        assert re.search("paused .* revoked", succeed("schedule", "list", node=url))
        for action in "run", "resume":
            assert "revoked" in attempt("schedule", action, "own", node=url).stderr
        ada = succeed("token", "new", "ada", "--role", "submit", node=url)
        assert json.loads(succeed("schedule", "resume", "own", "--json", node=url, token=ada))["next"]
