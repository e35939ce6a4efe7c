"""A result records what it holds and which days it covers, so that a chain of jobs equals one job."""

import csv
import json
import random
import shlex
import shutil
import xml.etree.ElementTree as xml
from pathlib import Path

import numpy as np
import pytest
import rasterio
from harness import SWEEP_SEEDS
from numpy.testing import assert_allclose
from rain_jobs import Nodes, call
from small_jobs import attempt, read, refusal, run, write

DAYS = "20190605", "20190620", "20190710", "20200603", "20200712", "20200725"
COLOURS = {10: (0, 100, 0), 20: (255, 187, 34), 50: (250, 0, 0)}
SEEDS = range(SWEEP_SEEDS or 6)


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_scenes(folder):
    """Writes a temperature, classes with a colour table, and people for each day."""
    generator = np.random.default_rng(0)
    for day in DAYS:
        heat = generator.uniform(280, 300, (12, 12)).astype("float32")
        write(f"{folder}/{day}/heat_{day}.tif", heat, unit="K", names=["heat"])
        people = generator.uniform(0, 9, (12, 12)).astype("float32")
        write(f"{folder}/{day}/folk_{day}.tif", people, unit="people", names=["folk"])
        land = generator.choice(list(COLOURS), (12, 12)).astype("uint8")
        with rasterio.open(
            write(f"{folder}/{day}/land_{day}.tif", land, names=["land"], nodata=0), "r+"
        ) as file:
            file.write_colormap(1, COLOURS)
    return folder


def tags(path):
    with rasterio.open(path) as file:
        return file.tags()


def description(path):
    found = tags(path)
    kind = found.get("KIND") if found.get("KIND") in ("classes", "total", "condition") else "measurement"
    return kind, *map(found.get, ("UNIT", "CLASSES", "CLASS_COLORS", "START_DATETIME", "END_DATETIME"))


def rows(path):
    return list(csv.DictReader(Path(path).read_text().splitlines()))


# Each formula of one date has the statistics that suit it.
AMOUNTS = "min", "max", "mean", "sum", "median", "std", "count", "latest"
CODES = "min", "max", "mode", "latest", "count"
OF_ONE_DATE = {
    "heat": AMOUNTS,
    "heat - 273.15": AMOUNTS,
    "folk": AMOUNTS,
    "folk * (heat > 290)": AMOUNTS,
    "heat > 290": ("min", "max", "mean", "sum", "mode"),
    "land": CODES,
    "where(heat > 295, 99, land)": CODES,
    "where(heat < 285, 1, where(heat < 295, 2, 7))": (*CODES, "mean"),
    "(heat > 285) + (heat > 295)": CODES,
    "doy where heat > 285": ("min", "max", "mean"),
}
LAST_STEPS = "{}", "{}", "{} > 5", "2 * {}", "{0} + {0}", "{0} where {0} > 1", "where({} > 5, 3, 4)"


def cut(seed):
    """Returns the options of one job, and of the two jobs into which it is cut."""
    choose = random.Random(seed).choice
    formula = list(OF_ONE_DATE)[seed * 3 % len(OF_ONE_DATE)]
    statistic, last = choose(OF_ONE_DATE[formula]), choose(LAST_STEPS)
    each = choose(["", "", "--each month", "--each year", "--each month-of-year"])
    reduced = f"{statistic}({formula})"
    if choose([True, False]):
        first, second = f"'a = {formula}' --each date", last.format(f"{statistic}(a)")
    else:
        first, second = f"'a = {reduced}' {each}", last.format("a")
    whole = last.format(f"({reduced})")
    return [
        shlex.split(f"--no-png --expression {line}")
        for line in (f"'x = {whole}' {each}", first, f"'x = {second}' {each}")
    ]


def assert_same_result(expected, found):
    names = sorted(path.name for path in Path(expected).glob("x*.tif"))
    assert names == sorted(path.name for path in Path(found).glob("x*.tif"))
    for name in names:
        assert description(f"{found}/{name}") == description(f"{expected}/{name}")
        assert_allclose(read(name[:-4], found), read(name[:-4], expected), rtol=1e-6)
    if not names:
        for ours, theirs in zip(rows(f"{found}/x.csv"), rows(f"{expected}/x.csv"), strict=True):
            assert (ours["from"], ours["to"]) == (theirs["from"], theirs["to"])
            assert float(ours["mean"] or 0) == pytest.approx(float(theirs["mean"] or 0), rel=1e-6)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_chain_through_a_folder_equals_one_job(seed):
    write_scenes("scenes")
    whole, first, second = map(shlex.join, cut(seed))
    run(f"scenes {first}", "first")
    # Half of the seeds have only the GeoTIFFs of the first job.
    source = "first" if seed % 2 else " ".join(map(str, Path("first").glob("*.tif")))
    for out, table in ("raster", ""), ("table", "--columns area"):
        run(f"scenes {whole} {table}", f"one-{out}")
        run(f"{source} {second} {table}", f"two-{out}")
        assert_same_result(f"one-{out}", f"two-{out}")


def test_a_chain_on_nodes_equals_one_job(tmp_path):
    scenes = write_scenes(tmp_path / "scenes")
    with Nodes(tmp_path / "nodes", 1, tmp_path) as nodes:
        for seed in range(100, 100 + len(SEEDS) // 2):
            whole, first, second = cut(seed)
            table = ["--columns", "area"] * (seed % 2)
            job = nodes.submit(f"job:{nodes.submit(scenes, *first)}", *second, *table)
            run(shlex.join([str(scenes), *whole, *table]), f"one-{seed}")
            nodes.call("watch", job)
            nodes.call("fetch", job, "--out", f"two-{seed}")
            assert_same_result(f"one-{seed}", f"two-{seed}")


def patches(side, size):
    codes = np.random.default_rng(1).choice(list(COLOURS), (side // size, side // size))
    return np.kron(codes, np.ones((size, size))).astype("uint8")


@pytest.mark.parametrize(
    "line",
    [
        "--index x --select mode --type uint8",
        "--index x --resampling mode --crs 32633 --resolution 9",
        "--expression 'y = where(x < 15, 10, where(x < 30, 20, 50))'",
    ],
)
def test_classes_stay_classes_in_overviews_and_on_other_grids(line):
    write("x_20200701.tif", patches(600, 3))
    run(f"x_20200701.tif --no-png {line}", "first")
    (path,) = Path("first").glob("*.tif")
    with rasterio.open(path, overview_level=0) as file:
        assert set(np.unique(file.read(1, masked=True).compressed())) == set(COLOURS)
    run(f"{path} --index {path.stem} --no-png --resolution 17")
    values = read(path.stem)
    assert set(np.unique(values[np.isfinite(values)])) == set(COLOURS)


def test_only_declared_classes_refuse_a_mean():
    write_scenes("scenes")
    run("scenes --each date --index land --expression 'hot = where(heat > 290, 100, 0)'", "first")
    assert "would mix the classes" in refusal("first --index land --select mean")
    assert "would mix the classes" in run("first --index hot --select mean")


def test_a_guess_about_a_result_ignores_its_overviews():
    write("x.tif", patches(600, 3))
    write("rain.tif", np.ones((30, 30), "float32"), pixel=40)
    run("x.tif --index x --no-png --type uint8:1", "first")
    assert "KIND" not in tags("first/x.tif")
    assert "3 distinct integer values" in run("first --index x --no-png --resolution 17")
    assert "classes" in run("rain.tif --layer x=first --expression 'y = x where rain > 0'")
    assert set(np.unique(read("y"))) == set(COLOURS)


def test_counts_keep_their_total_through_a_chain():
    tonnes = np.random.default_rng(0).uniform(10, 30, (30, 30)).astype("float32")
    write("gas.tif", tonnes, pixel=100)
    run("gas.tif --expression 'x = gas / 1000' --resolution 200 --resampling sum", "first")
    shutil.copy("first/x.tif", "copy.tif")
    for source in "first", "copy.tif":
        assert not run(f"{source} --index x --resolution 1000")
        assert np.nansum(read("x")) == pytest.approx(tonnes.sum() / 1000, rel=1e-5)
    run("first --index x --resolution 1000 --resampling x=bilinear")
    assert "KIND" not in tags("out/x.tif")
    assert "--columns sum" in attempt("first --index x --columns total").stdout


def test_a_condition_is_not_interpolated_but_has_a_share():
    cover = patches(60, 3)
    write("x.tif", cover)
    run("x.tif --expression 'y = x > 15'", "first")
    run("first --index y --resolution 7")
    assert set(np.unique(np.nan_to_num(read("y")))) == {0, 1}
    assert tags("out/y.tif")["KIND"] == "condition"
    run("first --index y --resolution 100")
    assert read("y").mean() == pytest.approx((cover > 15).mean(), abs=0.02)
    assert "UNIT" not in tags("out/y.tif")


@pytest.mark.parametrize("listed", [(10, 20, 50), (50,)])
def test_classes_keep_their_names_and_colours(listed):
    write("scene/map.tif", patches(12, 1))
    classes = [{"value": v, "name": f"kind {v}", "color_hint": f"00{v:02X}00"} for v in listed]
    asset = {"href": "map.tif", "roles": ["data"], "classification:classes": classes}
    item = {"type": "Feature", "stac_version": "1.0.0", "id": "a", "geometry": None, "assets": {"map": asset}}
    Path("scene/item.json").write_text(
        json.dumps(item | {"properties": {"datetime": "2020-07-01T00:00:00Z"}})
    )
    run("scene/item.json --index map", "first")
    run("first/map.tif --index map")
    legend = [(e.get("label"), e.get("color")) for e in xml.parse("out/map.qml").iter("paletteEntry")]
    # A list that lacks some values would hide their pixels.
    assert legend == ([(f"{v} kind {v}", f"#00{v:02x}00") for v in listed] if len(listed) > 1 else [])
    assert "--by map" in attempt("first --index map --columns area").stdout


@pytest.mark.parametrize("each", ["", "--each month-of-year", "--each year --months 7"])
def test_the_table_of_a_result_has_the_days_of_the_scenes(each):
    write_scenes("scenes")
    run(f"scenes --index heat --select mean {each}", "first")
    run(f"scenes --index heat --select mean --columns area {each}")
    call("table", "first", "--columns", "area", "--out", "table", "--store", "store")
    expected, found = (
        [(row["from"], row["to"]) for row in rows(f"{out}/heat.csv")] for out in ("out", "table")
    )
    assert found == expected
    assert found[-1][1] == "2020-07-25"
