"""The results of jobs as the inputs of other jobs, at `job:ID` and in folders."""

import json
import subprocess
from pathlib import Path

import arbutus_eo as ab
import numpy as np
import pandas
import pytest
import rasterio
from cluster import until
from function_jobs import attempt
from harness import PROGRAM, WORK
from rain_jobs import Nodes, assert_same_files, call, read, write_damaged, write_raster
from skimage.filters import threshold_otsu
from sklearn.tree import DecisionTreeClassifier

SCENES = WORK / "scenes"
MONTHS = "2019-06", "2019-07", "2020-06", "2020-07"

pytestmark = pytest.mark.filterwarnings("ignore:All-NaN", "ignore:Mean of empty")


@pytest.fixture(scope="module")
def cube(work_folder):
    random = np.random.default_rng(2)
    values = random.normal(10, 3, (4, 40, 1100)).astype("float32")
    values[random.random(values.shape) < 0.1] = np.nan
    for month, plane in zip(MONTHS, values):
        write_raster(SCENES / f"v_{month}-15.tif", plane)
    return values.astype(float)


@pytest.fixture(scope="module")
def nodes(cube):
    with Nodes(WORK / "nodes", 3, WORK) as nodes:
        yield nodes


@pytest.fixture(scope="module")
def series(nodes):
    return nodes.submit(SCENES, "--index", "v", "--expression", "high = v > 10", "--each", "month")


def fetched(nodes, job, folder):
    nodes.call("watch", job)
    nodes.call("fetch", job, "--out", folder)
    return folder


def both(nodes, folder, *words):
    """Runs a job on the nodes and on this machine, and returns the folder with their equal files."""
    job = nodes.submit(*words)
    nodes.call("run", *words, "--out", folder / "run", "--store", "store")
    assert_same_files(folder / "run", fetched(nodes, job, folder / "job"))
    return folder / "job"


def refusal(nodes, *words):
    done = attempt(*words, "--node", nodes.address(0))
    assert done.returncode in (1, 2), done.stderr
    return " ".join((done.stdout + done.stderr).split())


def test_a_series_stays_a_series(cube, nodes, series, tmp_path):
    out = both(nodes, tmp_path, f"job:{series[:8]}/v", "--expression", "d = mean(v[2020]) - mean(v[2019])")
    np.testing.assert_allclose(
        read(out / "d.tif"), np.nanmean(cube[2:], 0) - np.nanmean(cube[:2], 0), atol=1e-5
    )
    links = json.loads((out / "mosaic.json").read_text())["links"]
    assert {"rel": "arbutus:input", "href": f"job:{series}"} in links


def test_sheets_are_one_mosaic(nodes, series, tmp_path):
    sheets = nodes.submit(SCENES, "--index", "v", "--each", "month", "--sheets", 512)
    found = []
    for job in sheets, series:
        words = "--layer", f"b=job:{job}/v_2019-07", "--expression", "d = max(v) - b", "--resolution", 15
        found.append(read(both(nodes, tmp_path / job, f"job:{job}", *words) / "d.tif"))
    assert np.isfinite(found[0]).mean() > 0.8
    np.testing.assert_array_equal(*found)


def test_a_result_is_a_grid_and_a_mask(cube, nodes, series, tmp_path):
    mask = "--mask-file", f"job:{series}/high_2020-07", "--mask", 1
    out = both(nodes, tmp_path, SCENES / "v_2019-06-15.tif", "--index", "v", "--like", f"job:{series}", *mask)
    np.testing.assert_array_equal(read(out / "v.tif"), np.where(cube[3] <= 10, cube[0], np.nan))


@pytest.mark.parametrize("formula", ["v - base", "mean(v) - base"])
def test_each_period_gets_its_own_month_of_a_climatology(cube, nodes, formula, tmp_path):
    base = nodes.submit(SCENES, "--index", "v", "--select", "mean", "--each", "month-of-year")
    words = SCENES, "--layer", f"base=job:{base}", "--expression", f"d = {formula}"
    out = both(nodes, tmp_path, *words, "--each", "month")
    for number, month in enumerate(MONTHS):
        expected = cube[number] - np.nanmean(cube[number % 2 :: 2], 0)
        np.testing.assert_allclose(read(out / f"d_{month}.tif"), expected, atol=1e-5)
    assert "not all in one month" in refusal(nodes, "plan", *words, "--each", "year")


def test_a_layer_is_one_output_of_a_folder(cube, nodes, tmp_path):
    call(
        "run",
        SCENES,
        "--index",
        "v",
        "--select",
        "min,max",
        "--each",
        "month-of-year",
        "--out",
        WORK / "ends",
    )
    words = "--layer", f"low={WORK}/ends/v_min", "--expression", "d = v - low", "--each", "month"
    out = both(nodes, tmp_path, SCENES, *words)
    np.testing.assert_allclose(read(out / "d_2020-07.tif"), cube[3] - np.fmin(cube[1], cube[3]), atol=1e-5)


def test_a_month_of_a_climatology_is_never_used_for_another(cube, nodes, tmp_path):
    base = nodes.submit(SCENES, "--index", "v", "--each", "month-of-year", "--months", 6)
    words = SCENES, "--layer", f"b=job:{base}", "--each", "month", "--out", tmp_path
    nodes.call("run", *words, "--expression", "d = v - b")
    assert sorted(path.stem for path in tmp_path.glob("*.tif")) == ["d_2019-06", "d_2020-06"]
    assert "--index" in refusal(nodes, "run", *words, "--expression", "d = latest(lag(v - b, 1))")
    summary = nodes.call("run", f"job:{base}", "--index", "v", "--out", tmp_path, "--json")
    assert "combines several years" in summary


def test_computed_codes_in_a_layer_are_not_interpolated(cube, tmp_path):
    scene = write_raster(tmp_path / "v.tif", cube[0, :, :100].astype("float32"))
    call("run", scene, "--expression", "k = 10 * (v > 8) + 10 * (v > 12)", "--out", tmp_path / "k")
    words = "--layer", f"k={tmp_path}/k", "--expression", "c = k + 0 * v", "--resolution", 7
    call("run", scene, *words, "--resampling", "bilinear", "--out", tmp_path / "c")
    assert set(np.nan_to_num(read(tmp_path / "c/c.tif")).flat) == {0, 10, 20}


def test_a_result_beside_its_own_bands_is_not_dropped(cube, nodes):
    for band, plane in zip(("red", "nir"), cube):
        write_raster(WORK / f"optical/2020-07-01/{band}.tif", (plane / 100).astype("float32"))
    job = nodes.submit(WORK / "optical")
    assert "give both jobs" in refusal(nodes, "plan", f"job:{job}", WORK / "optical")


def test_table_and_inspect_read_a_job(cube, nodes, series, tmp_path):
    nodes.call("table", f"job:{series}/v", "--columns", "pixels", "--out", tmp_path)
    np.testing.assert_allclose(
        pandas.read_csv(tmp_path / "v.csv")["mean"], np.nanmean(cube, (1, 2)), rtol=1e-5
    )
    assert "2019-06-01" in nodes.call("inspect", f"job:{series}")


def test_equal_results_of_two_jobs_share_their_tasks(nodes, tmp_path):
    for _ in range(2):
        job = nodes.submit(SCENES, "--index", "v", "--select", "min")
        summary = json.loads(nodes.call("run", f"job:{job}", "--index", "v", "--out", tmp_path, "--json"))
    assert summary["tasksReused"] == summary["tasks"] > 0


def test_wrong_addresses_get_advice(nodes, series):
    assert "names no job" in refusal(nodes, "submit", "job:")
    assert "there is no job" in refusal(nodes, "submit", "job:0123456789")
    assert "v_2019-06" in refusal(nodes, "plan", f"job:{series}/w")
    assert "it has: --index high,v" in refusal(nodes, "plan", f"job:{series}")
    layer = "--layer", f"b=job:{series}/v", "--expression", "d = v - b"
    assert f"choose one raster: job:{series}/NAME" in refusal(nodes, "plan", SCENES, *layer)


def test_a_failed_input_fails_the_job_and_gaps_need_consent(cube, nodes, tmp_path):
    failed = nodes.submit(WORK / "absent.tif")
    assert f"job:{failed} has failed" in refusal(nodes, "watch", nodes.submit(f"job:{failed}"))
    scene = write_damaged(WORK / "damaged/v.tif", np.tile(cube[0], 3).astype("float32"))
    partial = nodes.submit(scene, "--index", "v")
    assert f"job:{partial}+partial" in refusal(nodes, "watch", nodes.submit(f"job:{partial}", "--index", "v"))
    out = both(nodes, tmp_path, f"job:{partial}+partial", "--index", "v")
    np.testing.assert_array_equal(read(out / "v.tif")[:, :1100], cube[0])
    attempt("run", scene, "--index", "v", "--out", tmp_path / "gaps")
    assert "partial result" in attempt("run", tmp_path / "gaps", "--index", "v", "--out", out).stderr


def test_a_chain_of_three_jobs_on_a_private_cluster(cube, tmp_path):
    (hold := tmp_path / "hold").write_text("0")
    (token := tmp_path / "token").touch(0o600)
    token.write_text(call("key", "new"))
    options = "--web-token-file", token, "--web-private"
    with Nodes(tmp_path, 2, SCENES, {n: {"ARBUTUS_HOLD": str(hold)} for n in range(2)}, options) as nodes:
        one, other = (ab.Client(nodes.address(n), token=token.read_text().strip()) for n in range(2))
        base = one.submit(SCENES, index="v", select="median")
        anomaly = other.submit(SCENES, each="year", layer={"base": base}, expression="d = mean(v) - base")
        table = one.submit(anomaly.output("d"), index="d", each="year", columns="pixels")
        until("the last job waits", lambda: table.status.get("cause", {}).get("code") == "waitingForJob")
        assert table.status["inputs"] == [anomaly.id] and anomaly.id in table.status["message"]
        assert table.id in refusal(nodes, "rm", anomaly.id, "--force", "--token-file", token)
        hold.unlink()
        expected = np.nanmean(cube.reshape(2, 2, 40, -1), 1) - np.nanmedian(cube, 0)
        means = table.wait(progress=False).table()["mean"]
        np.testing.assert_allclose(means, np.nanmean(expected, (1, 2)), atol=1e-5)
        ab.run(anomaly, index="d", select="max", out=tmp_path / "local", progress=False)
        np.testing.assert_allclose(read(tmp_path / "local/d.tif"), np.nanmax(expected, 0), atol=1e-5)
        nodes.call("rm", anomaly.id, "--token-file", token)


@pytest.mark.parametrize("sheets", [None, 512])
def test_a_job_survives_the_holders_of_its_input(cube, sheets, tmp_path):
    """Two nodes store the input. One dies while a job reads it, and the next job waits for the other."""
    hold = tmp_path / "hold"
    with Nodes(
        tmp_path, 3, SCENES, {n: {"ARBUTUS_HOLD": str(hold)} for n in range(3)}, {2: ["--guest"]}
    ) as nodes:
        client = ab.Client(nodes.address(2))
        first = client.submit(SCENES, index="v", each="month", sheets=sheets)
        first.wait(progress=False)
        hold.write_text("0")
        second = client.submit(first, index="v", select="max")
        until("its tasks begin", lambda: second.status["phase"] == "running")
        nodes.kill(0)
        hold.unlink()
        second.wait(progress=False)
        np.testing.assert_array_equal(read(second.fetch(tmp_path / "max").files["v"]), np.nanmax(cube, 0))
        nodes.kill(1)
        third = client.submit(first, index="v", select="min")
        assert "offline" in nodes.wait_for_cause(third.id, "waitingForJob", 2)
        nodes.restart(1)
        third.wait(progress=False)
        np.testing.assert_array_equal(read(third.fetch(tmp_path / "min").files["v"]), np.nanmin(cube, 0))


KINDS = {
    "plain": "mean(v)",
    "wet": "max(v) > {0}",
    "share": "mean(v > {0})",
    "n": "count(v)",
    "day": "earliest(doy where v > {0})",
    "yr": "latest(year where v > {0})",
    "mon": "latest(month where v > {0})",
    "span": "latest(doy) - earliest(doy)",
    "trend": "slope(v)",
    "z": "(v - area_mean(v)) / area_std(v)",
    "crop": "tree(mean(v))",
    "sure": "probability(tree(mean(v)), 1)",
    "cover": "land where land != 9",
}


def described(folder):
    """Returns what `mosaic.json` says of each raster."""
    assets = json.loads((folder / "mosaic.json").read_text())["assets"].items()
    bands = {name: asset["bands"][0] for name, asset in assets if len(asset.get("bands", [])) == 1}
    return {
        name: (band.get("unit"), band.get("arbutus:classes") or band.get("arbutus:categorical"))
        for name, band in bands.items()
    }


@pytest.mark.parametrize(
    ("seed", "each", "sheets"), [(0, "year", None), (1, None, None), (2, "month-of-year", 512)]
)
def test_every_kind_of_output_is_read_back_as_what_it_is(nodes, seed, each, sheets, tmp_path):
    random = np.random.default_rng(seed)
    land = write_raster(WORK / f"land{seed}.tif", random.integers(1, 6, (40, 1100)).astype("float32"))
    tree = DecisionTreeClassifier().fit([[7], [10], [13]], ["bare; dry", "maize", "winter wheat"])
    formulas = {name: formula.format(random.integers(8, 12)) for name, formula in KINDS.items()}
    if each:
        # A period has too few dates for a slope.
        del formulas["trend"]
    job = ab.Client(nodes.address(0)).submit(
        SCENES, expression=formulas, model={"tree": tree}, layer={"land": land}, each=each, sheets=sheets
    )
    first = fetched(nodes, job.id, tmp_path / "first")
    expected = described(first)
    assert {name.split("_")[0] for name, (_, classes) in expected.items() if classes} == {"crop", "cover"}
    for inputs in [job], [first], list(first.glob("*.vrt" if sheets else "*.tif")):
        ab.run(inputs, index=list(formulas), each=each, out=tmp_path / "second", progress=False)
        assert described(tmp_path / "second") == expected
        for name in expected:
            original = first / f"{name}.{'vrt' if sheets else 'tif'}"
            np.testing.assert_array_equal(read(tmp_path / f"second/{name}.tif"), read(original), name)
        if each == "year":
            ab.run(inputs, expression="usual = mean(day)", out=tmp_path / "days", progress=False)
            days = [read(path) for path in first.glob("day_*.tif")]
            np.testing.assert_array_equal(read(tmp_path / "days/usual.tif"), np.nanmean(days, 0))
            with pytest.raises(ab.ArbutusError, match="would mix the classes"):
                ab.run(inputs, expression="usual = mean(cover)", out=tmp_path / "mixed", progress=False)


def test_colour_images_are_read_back_as_their_bands(nodes, tmp_path):
    call("sample", "--size", 64, "--out", WORK / "sample")
    words = "--index", "truecolor,ndvi"
    job = nodes.submit(WORK / "sample", *words)
    first = fetched(nodes, job, tmp_path / "first")
    for source in f"job:{job}", first:
        nodes.call("run", source, *words, "--out", tmp_path / "second")
        for name in "truecolor.tif", "ndvi.tif":
            with rasterio.open(first / name) as old, rasterio.open(tmp_path / "second" / name) as new:
                np.testing.assert_array_equal(new.read(), old.read())


def test_results_of_results_agree_with_numpy(nodes, monkeypatch):
    folder, random = WORK / "manual", np.random.default_rng(3)
    dates = "2018-07-10", "2021-07-12", "2024-06-20", "2024-07-03", "2024-07-18"
    green, red, nir = bands = random.uniform(0.05, 0.5, (3, len(dates), 30, 40)).astype("float32")
    for name, planes in zip(("green", "red", "nir"), bands):
        for date, plane in zip(dates, planes):
            write_raster(folder / f"scenes/{date}/{name}.tif", plane)
    monkeypatch.setenv("PATH", str(Path(PROGRAM).parent), prepend=":")
    monkeypatch.setenv("ARBUTUS_NODES", nodes.address(0))
    monkeypatch.chdir(folder)
    script = r"""
    base=$(arbutus submit scenes --datetime 2018/2023 --months 7 --index ndvi --select median)
    anomaly=$(arbutus submit scenes --datetime 2024-07 --layer base=job:$base \
        --expression 'anomaly = median(ndvi) - base')
    table=$(arbutus submit job:$anomaly --index anomaly --columns area)
    arbutus watch $table
    arbutus fetch $anomaly --out anomaly
    arbutus fetch $table --out table
    arbutus run scenes --expression 'water = median(ndwi) > area_otsu(median(ndwi))' --out water
    arbutus run scenes --each date --expression 'z = (ndvi - area_mean(ndvi)) / area_std(ndvi)' --out scores
    arbutus run scores --expression 'lowest = min(z)' --out lowest
    """
    subprocess.run(["bash", "-ec", script], check=True)
    cluster = ab.Client()
    base = cluster.submit("scenes", datetime="2018/2023", months="7", index="ndvi", select="median")
    job = cluster.submit(
        "scenes", datetime="2024-07", layer={"base": base}, expression="anomaly = median(ndvi) - base"
    )
    ndvi, ndwi = (nir - red) / (nir + red), np.median((green - nir) / (green + nir), 0)
    anomaly = np.median(ndvi[3:], 0) - np.median(ndvi[:2], 0)
    np.testing.assert_allclose(read("anomaly/anomaly.tif"), anomaly, atol=1e-6)
    np.testing.assert_allclose(job.wait().to_xarray().anomaly.squeeze(), anomaly, atol=1e-6)
    assert pandas.read_csv("table/anomaly.csv")["mean"][0] == pytest.approx(anomaly.mean(), abs=1e-5)
    np.testing.assert_array_equal(read("water/water.tif"), ndwi > threshold_otsu(ndwi))
    scores = (ndvi - ndvi.mean((1, 2), keepdims=True)) / ndvi.std((1, 2), keepdims=True)
    np.testing.assert_allclose(read(f"scores/z_{dates[2]}.tif"), scores[2], atol=1e-5)
    np.testing.assert_allclose(read("lowest/lowest.tif"), scores.min(0), atol=1e-5)
