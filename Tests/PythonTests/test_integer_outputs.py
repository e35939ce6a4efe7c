"""Outputs that are stored as scaled integers give their physical values to every reader."""

import json
import re
import shlex
import subprocess
from urllib.request import urlopen

import arbutus_eo as ab
import geopandas
import numpy as np
import pytest
import rasterio
import shapely
from harness import PROGRAM
from numpy.testing import assert_allclose, assert_array_equal
from PIL import Image
from rain_jobs import Nodes, assert_same_files
from small_jobs import LEFT, TOP, attempt, read, refusal, run, write


@pytest.fixture(autouse=True)
def ndvi(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    values = np.random.default_rng(0).uniform(-1, 1, (40, 1600)).astype("float32")
    values[:4], values[4], values[:, 1024:1536] = np.nan, 0, np.nan
    write("ndvi_20240701.tif", values)
    return values


def physical(path, **options):
    with rasterio.open(path) as whole, rasterio.open(path, **options) as file:
        return (file.read(1, masked=True) * whole.scales[0] + whole.offsets[0]).filled(np.nan)


@pytest.mark.parametrize(("kind", "step"), [("int16", 1e-4), ("uint16", 1e-4), ("uint8:0.01", 0.01)])
def test_all_readers_see_the_physical_values(ndvi, kind, step):
    result = ab.run("ndvi_20240701.tif", type=kind, out="stored")
    values = physical("stored/ndvi.tif")
    assert read("ndvi", "stored").dtype == kind.split(":")[0]
    assert_allclose(values, ndvi, atol=0.501 * step)
    assert_allclose(result.to_xarray().ndvi.squeeze(), values, atol=1e-6)
    assert_allclose(
        physical("stored/ndvi.tif", overview_level=1),
        values.reshape(10, 4, 400, 4).mean((1, 3)),
        atol=0.51 * step,
    )
    field = geopandas.GeoDataFrame(geometry=[shapely.box(LEFT, TOP - 100, LEFT + 100, TOP)], crs=32633)
    assert_allclose(result.table(field)["mean"], np.nanmean(values[:10, :10]), atol=1e-5)
    for source in "stored", "stored/ndvi.tif":
        assert not run(f"{source} --layer old={source} --expression 'x = ndvi + old'")
        assert_allclose(read("x"), 2 * values, atol=1e-6)
    run("stored --layer old=stored --expression 'x = ndvi - old' --resolution 7")
    assert np.nanmax(abs(read("x"))) < 1e-5


def test_values_that_do_not_fit_are_counted_and_classes_get_no_scale(ndvi):
    line = "ndvi_20240701.tif --expression 'x = 400 * ndvi' --expression 'green = ndvi > 0'"
    assert "--type int16:0.1" in refusal(f"{line} --type int16")
    assert not run(f"{line} --type int16:0.1")
    beyond = abs(400 * ndvi) > 327.675
    assert f"x has {beyond.sum()} values outside" in run(f"{line} --type int16:0.01")
    assert_allclose(physical("out/x.tif"), np.where(beyond, np.nan, 400 * ndvi), atol=0.0051)
    (stored, _) = json.loads(attempt(f"{line} --type int16:0.01 --provenance --json").stdout)["products"]
    assert stored["counts"]["valid"] == np.isfinite(physical("out/x.tif")).sum()
    assert stored["counts"]["undefined"] == stored["outOfRange"] == beyond.sum()
    assert_array_equal(read("green"), np.where(np.isnan(ndvi), -32768, ndvi > 0))
    for words, reason in (
        ("int61", "did you mean int16"),
        ("int16:0", "positive"),
        ("int16:1 --columns sum", "tables"),
    ):
        assert reason in refusal(f"{line} --type {words}")


@pytest.mark.parametrize(
    ("formula", "kind", "tolerance"),
    [
        ("ndvi", "int16:10000", 1e-4),
        ("ndvi", "int16:1", 1e-4),
        ("ndvi - 0.5", "uint16", 1e-4),
        ("ndvi - 0.5", "uint16:0.0001", 1e-4),
        ("ndvi / 1e6", "int16:0.01", 1e-9),
        ("where(ndvi > 0, 300, -2)", "uint8", 0),
    ],
)
def test_a_type_that_does_not_suit_the_values_names_one_that_does(formula, kind, tolerance):
    write("small/ndvi_20240701.tif", np.linspace(-0.9, 0.9, 400, dtype="float32").reshape(20, 20))
    line = f"small --expression 'x = {formula}'"
    run(line, "floats")
    said = subprocess.run(
        [PROGRAM, "plan", *shlex.split(line), "--type", kind], capture_output=True, text=True
    )
    advised = re.search(r"--type (\S+)", said.stdout + said.stderr)[1]
    assert not run(f"{line} --type {advised}")
    assert_allclose(physical("out/x.tif"), read("x", "floats"), atol=tolerance)


def test_rounding_must_not_change_a_total():
    write("pop.tif", np.full((4, 4), 140, "float32"), pixel=100, unit="people")
    assert "total by about 29 %" in run("pop.tif --index pop --resolution 10 --type uint16:1")


def test_a_function_gets_floats_and_its_result_is_stored(ndvi):
    ab.run("ndvi_20240701.tif", function=lambda ds: (100 * ds.ndvi).rename("v"), type="int16:0.5", out="out")
    assert read("v").dtype == "int16"
    assert_allclose(physical("out/v.tif"), 100 * ndvi, atol=0.251)


def test_nodes_store_sheets_and_draw_maps(ndvi, tmp_path):
    scene = tmp_path / "ndvi_20240701.tif"
    with Nodes(tmp_path / "nodes", 2, tmp_path) as nodes:
        choices = {
            "floats": [],
            "whole": ["--type", "uint16"],
            "sheets": ["--type", "int16:2e-5", "--sheets", 512],
        }
        tiles = []
        for name, words in choices.items():
            job = nodes.submit(scene, "--each", "month", *words)
            nodes.call("watch", job)
            nodes.call("fetch", job, "--out", tmp_path / name)
            with urlopen(f"{nodes.address(0)}/jobs/{job}/tiles/12/2218/1441.png") as tile:
                tiles.append(np.array(Image.open(tile).convert("RGBA"), float))
        report = nodes.read(f"/jobs/{job}/warnings")
    assert tiles[0][..., 3].any()
    assert_allclose(tiles[1], tiles[0], atol=4)
    run(f"{scene} --each month --type uint16")
    assert_same_files(tmp_path / "out", tmp_path / "whole")
    beyond = abs(ndvi) > 32767.5 * 2e-5
    assert f"ndvi has {beyond.sum()} values outside" in report
    assert_allclose(physical("sheets/ndvi_2024-07.vrt"), np.where(beyond, np.nan, ndvi), atol=1.1e-5)
