"""Statistics of the whole area, compared with numpy and scikit-image on whole arrays."""

import json
import shlex
import subprocess

import arbutus_eo as ab
import numpy as np
import pandas
import pytest
from cluster import until
from function_jobs import HAS_SANDBOX, PYTHON, attempt, install_python
from harness import PROGRAM, WORK
from rain_jobs import Nodes, assert_same_files, call, read, write_damaged, write_raster
from skimage.filters import threshold_otsu
from sklearn.tree import DecisionTreeRegressor
from tile_catalogue import degrees, ring

SCENES = WORK / "scenes"
DATES = "2020-01-05", "2020-01-20", "2020-02-03"
SCORE = "z = (v - area_mean(v)) / area_std(v)"
NESTED = "high = median(v) > area_percentile(median(v) where median(v) > area_otsu(median(v)), 30)"
BOX = ",".join(map(str, degrees(20, 20, 600, 90)))

pytestmark = pytest.mark.filterwarnings("ignore:All-NaN", "ignore:Mean of empty")


@pytest.fixture(scope="module")
def cube(work_folder):
    """Three dates of three tasks each, with two modes and gaps."""
    random = np.random.default_rng(1)
    values = (random.normal(0, 0.2, (3, 100, 1100)) + (random.random((100, 1100)) < 0.3)).astype("float32")
    values += np.linspace(-0.2, 0.2, 1100, dtype="float32") + np.arange(3, dtype="float32")[:, None, None] / 9
    values[random.random(values.shape) < 0.2] = np.nan
    for date, plane in zip(DATES, values):
        write_raster(SCENES / f"v_{date}.tif", plane)
    triangle = ring(*degrees(0, 0, 1100, 100))
    del triangle[1]
    for name, corners in ("triangle", triangle), ("field", ring(*degrees(30, 30, 10, 10))):
        shape = {"type": "Polygon", "coordinates": [corners]}
        feature = {"type": "Feature", "properties": {"name": name}, "geometry": shape}
        (WORK / f"{name}.geojson").write_text(json.dumps(feature))
    (WORK / "methods.py").write_text(
        "def centre(ds):\n    assert ds.level.notnull().any()\n"
        "    return (ds.v - ds.level).rename('centred')\n"
    )
    install_python()
    return values.astype(float)


@pytest.fixture(scope="module")
def nodes(cube):
    with Nodes(WORK / "nodes", 2, WORK, options=PYTHON if HAS_SANDBOX else ()) as nodes:
        yield nodes


def run(out, *words, scenes=SCENES):
    """Returns the job's area statistics by their text and period."""
    call("run", scenes, *words, "--out", out, "--store", "store")
    numbers = json.loads((out / "mosaic.json").read_text())["properties"].get("arbutus:area_statistics", [])
    return {(number["text"], number.get("period")): number for number in numbers}


DISTRIBUTIONS = {
    "two modes": lambda random, n: random.normal(-0.3, 0.1, n) + (random.random(n) < 0.3) * 0.8,
    "far from zero": lambda random, n: random.normal(1e4, 0.5, n),
    "outliers": lambda random, n: 1 / random.normal(0, 1, n),
    "few integers": lambda random, n: random.poisson(4, n),
    "mostly zero": lambda random, n: random.exponential(3, n) * (random.random(n) < 0.4),
    "constant": lambda _, n: np.full(n, 0.1),
}


@pytest.mark.parametrize(("seed", "name"), enumerate(DISTRIBUTIONS))
def test_the_numbers_are_those_of_numpy(seed, name, tmp_path):
    stored = DISTRIBUTIONS[name](np.random.default_rng(seed), (120, 1100)).astype("float32")
    stored[:, 500:1030][::2] = np.nan
    values = stored[np.isfinite(stored)].astype(float)
    expected = {f"area_{kind}(v)": getattr(np, kind)(values) for kind in ("mean", "std", "min", "max", "sum")}
    expected |= {f"area_percentile(v, {p})": np.percentile(values, p) for p in (0, 2.5, 50, 99.9, 100)}
    expected |= {"area_count(v)": values.size, "area_otsu(v)": threshold_otsu(values)}
    scene = write_raster(tmp_path / "v.tif", stored)
    numbers = run(tmp_path / "out", "--expression", "all = " + " + ".join(expected), scenes=scene)
    for text, value in expected.items():
        number = numbers[text, None]
        error = number["error"] if "percentile" in text else 0
        assert number["value"] == pytest.approx(value, rel=1e-9, abs=error + 1e-12), text
        assert error <= abs(value) / 256


def test_each_date_has_its_own_score(cube, tmp_path):
    run(tmp_path, "--each", "date", "--expression", SCORE)
    for date, plane in zip(DATES, cube):
        expected = (plane - np.nanmean(plane)) / np.nanstd(plane)
        np.testing.assert_allclose(read(tmp_path / f"z_{date}.tif"), expected, atol=1e-5)


@pytest.mark.parametrize(
    "options",
    [
        "",
        "--select newest",
        "--select median --clip triangle.geojson",
        "--select max --each month --where 'v > 0'",
        "--select mean --each 10-days --fill linear:40",
        "--select mean --step month --crs EPSG:3035 --resolution 25",
    ],
)
def test_a_name_means_its_output(cube, options, tmp_path):
    formulas = "--let", "level = area_mean(v)", "--expression", "d = v^2 - level"
    run(tmp_path / "plain", "--index", "v", *shlex.split(options))
    numbers = run(tmp_path / "out", *formulas, *shlex.split(options))
    paths = list(tmp_path.glob("plain/v*.tif"))
    assert len(numbers) >= len(paths) > 0
    for path in paths:
        values = read(path)
        assert numbers["area_mean(v)", path.stem[2:] or None]["value"] == pytest.approx(np.nanmean(values))
        found = read(tmp_path / f"out/d{path.name[1:]}")
        np.testing.assert_allclose(found, values**2 - np.nanmean(values), atol=1e-5)


def test_statistics_nest_and_hold_brackets(cube, tmp_path):
    formulas = NESTED, "n = area_sum(high)", "often = sum(v > area_mean(mean(v[2020-02])))"
    run(tmp_path, *(word for formula in formulas for word in ("--expression", formula)))
    median = np.nanmedian(cube, 0)
    valid = np.isfinite(median)
    high = median > np.percentile(median[median > threshold_otsu(median[valid])], 30)
    assert np.sum(read(tmp_path / "high.tif")[valid] != high[valid]) <= 2
    assert read(tmp_path / "n.tif")[0, 0] == np.nansum(read(tmp_path / "high.tif"))
    expected = (cube > np.nanmean(cube[2])).sum(0)
    np.testing.assert_array_equal(read(tmp_path / "often.tif")[valid], expected[valid])


def test_a_layer_counts_where_the_scenes_have_gaps(cube, tmp_path):
    layer = write_raster(tmp_path / "dem.tif", np.indices(cube[0].shape)[1].astype("float32"))
    formulas = "--expression", "n = area_count(dem)", "--expression", "a = max(v > area_mean(dem))"
    numbers = run(tmp_path / "out", "--layer", f"dem={layer}", *formulas)
    assert numbers["area_count(dem)", None]["value"] == cube[0].size
    assert numbers["area_mean(dem)", None]["value"] == pytest.approx(549.5)


def test_the_colours_span_the_whole_area(tmp_path):
    scene = write_raster(tmp_path / "v.tif", np.indices((20, 2000))[1].astype("float32"))
    run(tmp_path / "out", "--expression", "d = v - area_mean(v)", scenes=scene)
    title = json.loads((tmp_path / "out/mosaic.json").read_text())["assets"]["d-png"]["title"]
    assert 700 < float(title.split()[-1]) <= 1000


def test_a_model_cannot_take_one_statistic_for_several_periods(cube, tmp_path):
    words = "--each", "month", "--expression", "d = v - area_mean(v)"
    run(tmp_path, *words, "--fields", "field.geojson", "--bbox", BOX, "--pixels")
    features = pandas.read_csv(next(tmp_path.glob("*.csv")))[["d_2020-01", "d_2020-02"]].dropna()
    model = DecisionTreeRegressor().fit(features, features["d_2020-02"])
    with pytest.raises(ab.ArbutusError, match="in a job of its own"):
        ab.run(SCENES, model={"m": model}, expression=[words[3], "p = m()"], out=tmp_path / "refused")


def test_a_period_without_valid_pixels_gives_nodata(cube, tmp_path):
    numbers = run(tmp_path, "--each", "month", "--expression", "d = v - area_count(v where month == 1)")
    assert [number["value"] for number in numbers.values()] == [np.isfinite(cube[:2]).any(0).sum(), None]
    assert [path.name for path in tmp_path.glob("*.tif")] == ["d_2020-01.tif"]


def test_a_changed_scene_changes_the_tasks_that_do_not_read_it(tmp_path):
    write_raster(tmp_path / "in/v_2020-01-01.tif", np.full((8, 8), 1.5, "float32"))
    for level in 3.5, 5.5:
        write_raster(tmp_path / "in/v_2020-01-02.tif", np.full((8, 8), level, "float32"), column=1500)
        run(tmp_path / "out", "--expression", "d = v - area_max(v)", "--range=-9,9", scenes=tmp_path / "in")
        assert read(tmp_path / "out/d.tif")[0, 0] == 1.5 - level


def test_a_table_uses_the_whole_area_and_not_its_fields(cube, tmp_path):
    words = "--each", "date", "--expression", SCORE, "--bbox", BOX
    assert run(tmp_path / "table", *words, "--fields", "field.geojson") == run(tmp_path / "mosaic", *words)
    call("table", tmp_path / "mosaic", "--fields", "field.geojson", "--out", tmp_path / "later")
    first, second = (pandas.read_csv(tmp_path / name / "z.csv")["mean"] for name in ("table", "later"))
    np.testing.assert_allclose(first, second, atol=1e-5)


def test_explain_shows_the_numbers(cube):
    west, south, *_ = degrees(5, 5, 1, 1)
    text = call("explain", SCENES, "--each", "date", "--expression", SCORE, "--at", west, south)
    assert f"area_mean(v) in {DATES[1]} = {np.float32(np.nanmean(cube[1]))!s}" in text


@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ("--expression 'a = mean(v - area_mean(v))'", "two jobs"),
        ("--let 'z = v - area_mean(v)' --expression 'a = max(z)'", "two jobs"),
        ("--expression 'a = area_mean(v)' --select min,max", "one job for each"),
        ("--index 'a = v - area_mean(v)'", "--expression"),
        ("--index v --where 'v > area_mean(v)'", "into the expression"),
        ("--expression 'a = area_mean(v)' --fields field.geojson", "--bbox"),
        ("--expression 'a = area_mean(v, 2)'", "one argument"),
        ("--expression 'a = area_percentile(v, 101)'", "from 0 to 100"),
        ("--expression 'a = v - area_mean(2)'", "needs a band"),
        ("--expression 'a = area_mean(v[2020])'", "median(ndvi[2024])"),
    ],
)
def test_an_unsupported_use_is_refused_with_advice(cube, options, advice):
    done = attempt("run", SCENES, *shlex.split(options), "--out", "refused")
    assert done.returncode == 2 and advice in " ".join(done.stderr.split()), done.stderr


@pytest.mark.parametrize(
    "options",
    [
        f"--each date --expression '{SCORE}' --index v",
        f"--expression '{NESTED}' --expression 'd = v / area_max(v)' --clip triangle.geojson",
        f"--each date --expression '{SCORE}' --fields field.geojson --bbox {BOX}",
        "--each date --index v --expression 'level = area_mean(v)' --function methods.py:centre",
    ],
)
def test_nodes_write_the_bytes_of_run(cube, nodes, options, tmp_path):
    if (has_function := "--function" in options) and not HAS_SANDBOX:
        pytest.skip("this system allows no user namespaces")
    words = *shlex.split(options), *(PYTHON if has_function else [])
    job = nodes.submit(SCENES, *words)
    run(tmp_path / "run", *words)
    nodes.call("watch", job)
    nodes.call("fetch", job, "--out", tmp_path / "job")
    if has_function:
        # The id of the item depends on the packages that the function's process can see.
        (tmp_path / "run/mosaic.json").unlink()
    assert_same_files(tmp_path / "run", tmp_path / "job")
    assert "stage" not in nodes.call("jobs")
    if has_function:
        found = read(tmp_path / f"run/centred_{DATES[2]}.tif")
        np.testing.assert_allclose(found, cube[2] - np.nanmean(cube[2]), atol=1e-6)


def test_sheets_share_the_numbers_of_the_whole_area(nodes, tmp_path):
    job = nodes.submit(SCENES, "--expression", SCORE, "--sheets", 512)
    run(tmp_path / "run", "--expression", SCORE)
    nodes.call("watch", job)
    nodes.call("fetch", job, "--out", tmp_path / "job")
    np.testing.assert_array_equal(read(tmp_path / "job/z.vrt"), read(tmp_path / "run/z.tif"))


def test_a_failed_task_fails_the_job(cube, nodes):
    scene = write_damaged(WORK / "damaged/v.tif", np.tile(cube[0], 3).astype("float32"))
    assert attempt("run", scene, "--index", "v", "--out", "gaps").returncode == 3
    assert attempt("run", scene, "--expression", SCORE, "--out", "failed").returncode == 1
    job = nodes.submit(scene, "--expression", SCORE)
    until("the job fails", lambda: nodes.status(job)["state"] == "failed")
    assert "need every pixel" in nodes.status(job)["message"]


def test_more_jobs_than_a_node_admits_do_not_block_their_stages(nodes):
    request = {"scenes": [str(SCENES)], "bbox": list(degrees(0, 0, 9, 9))}
    client = ab.Client(nodes.address(0))
    jobs = [client.submit(**request, expression=f"a = v - area_mean(v + {n})") for n in range(12)]
    until("all are complete", lambda: all(job.status["state"] == "complete" for job in jobs))


def test_the_bytes_are_the_same_after_a_cancel_and_a_kill_in_a_stage(cube, tmp_path):
    (hold := tmp_path / "hold").write_text("1")
    words = "--each", "date", "--expression", NESTED
    with Nodes(tmp_path, 3, SCENES, {n: {"ARBUTUS_HOLD": str(hold)} for n in range(3)}) as nodes:
        job = nodes.submit(SCENES, *words)
        until("some tasks have ended", lambda: nodes.status(job).get("cause", {}).get("count"))
        nodes.call("cancel", job)
        nodes.call("resume", job)
        assert "stage 1 of 2" in nodes.wait_for_cause(job, "measuringArea", 1)
        nodes.kill(0)
        hold.unlink()
        call("watch", job, "--node", nodes.address(1))
        call("fetch", job, "--out", tmp_path / "job", "--node", nodes.address(1))
    run(tmp_path / "run", *words)
    assert_same_files(tmp_path / "run", tmp_path / "job")


def test_processes_that_work_together_write_the_bytes_of_run(cube, tmp_path):
    words = "--each", "date", "--expression", NESTED
    shared = "--out", tmp_path / "together", "--together", tmp_path / "meeting", "--listen", "127.0.0.1"
    processes = [subprocess.Popen([PROGRAM, "run", SCENES, *words, *shared]) for _ in range(2)]
    assert [process.wait() for process in processes] == [0, 0]
    run(tmp_path / "run", *words)
    assert_same_files(tmp_path / "run", tmp_path / "together")
