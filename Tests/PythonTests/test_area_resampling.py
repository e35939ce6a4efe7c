"""Compares the resampling methods sum and mode with GDAL's warper, and with exact areas."""

import itertools
import json
from pathlib import Path

import arbutus_eo as ab
import numpy as np
import pandas as pd
import pytest
import rasterio
from numpy.testing import assert_allclose, assert_array_equal
from rasterio.warp import Resampling, reproject, transform
from small_jobs import LEFT, TOP, read, refusal, run, write


@pytest.fixture(autouse=True)
def chance(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return np.random.default_rng(0)


def warped(path, name, method):
    with rasterio.open(path) as source, rasterio.open(f"out/{name}.tif") as like:
        values = np.full(like.shape, np.nan, "float32")
        grid = {"dst_transform": like.transform, "dst_crs": like.crs, "dst_nodata": np.nan}
        return reproject(rasterio.band(source, 1), values, resampling=method, **grid)[0]


@pytest.mark.parametrize(
    "grid",
    ["--resolution 70", "--resolution 23", "--resolution 1.7", "--crs 3035 --resolution 45", "--crs 4326"],
)
def test_sums_equal_those_of_gdal_however_the_raster_is_tiled(chance, grid):
    people = chance.integers(0, 50, (96, 96)).astype("int16")
    people[20:40, 30:60] = -1
    write("people.tif", people, nodata=-1)
    assert not run(f"people.tif --index people --resampling sum {grid}")
    whole = read("people")
    assert_allclose(np.nansum(whole, dtype=float), people[people > 0].sum(), rtol=1e-6)
    assert_allclose(
        np.nan_to_num(whole),
        np.nan_to_num(warped("people.tif", "people", Resampling.sum)),
        atol=2e-3 * np.nanmax(whole),
    )
    for name, (x, y) in zip("abcd", [(0, 0), (48, 0), (0, 48), (48, 48)], strict=True):
        write(
            f"tiles/people_{name}.tif",
            people[y : y + 48, x : x + 48],
            at=(LEFT + 10 * x, TOP - 10 * y),
            nodata=-1,
        )
    run("tiles --index people --resampling people=sum --like out/people.tif", "tiled")
    assert_allclose(read("people", "tiled"), whole, rtol=1e-5, atol=1e-3)


@pytest.mark.parametrize("is_cropped", [True, False])
@pytest.mark.parametrize("grid", ["--resolution 70", "--crs 3035 --resolution 90"])
def test_countries_give_what_one_file_would(chance, grid, is_cropped):
    people = chance.integers(1, 50, (48, 60)).astype("int16")
    rows, columns = np.indices(people.shape)
    countries = np.where(columns < 20 + rows // 4, 0, np.where(rows < 10 + columns // 3, 1, 2))
    # A strait cuts off an island.
    countries[:, 54:56], countries[:, 56:] = -1, 3
    write("people.tif", np.where(countries < 0, -1, people), nodata=-1)
    for number, name in enumerate("abcd"):
        y, x = np.nonzero((countries == number) | (not is_cropped))
        values = np.where(countries == number, people, -1)[y.min() : y.max() + 1, x.min() : x.max() + 1]
        write(
            f"parts/{name}_people_2020.tif", values, at=(LEFT + 10 * x.min(), TOP - 10 * y.min()), nodata=-1
        )
    run(f"people.tif --index people --resampling sum {grid}")
    assert_allclose(np.nansum(read("people"), dtype=float), people[countries >= 0].sum(), rtol=1e-6)
    for select in "first", "sum", "mean":
        line = f"parts --index people --resampling sum --select {select} --like out/people.tif"
        assert "border" not in run(line, select)
        assert_allclose(read("people", select), read("people"), rtol=1e-5, atol=1e-2)


def test_a_mode_counts_the_classes_of_both_countries():
    west = np.broadcast_to(np.arange(10) < 3, (10, 10))
    write("parts/a_class.tif", west.astype("uint8"), nodata=0)
    write("parts/b_class.tif", (2 * ~west).astype("uint8"), nodata=0)
    run("parts --index class --resampling mode --resolution 100")
    assert_array_equal(read("class"), [[2]])


@pytest.mark.parametrize("crs", ["+proj=sinu +lon_0=-45", "+proj=stere +lat_0=90 +lon_0=-30"])
def test_a_slanted_mode_uses_the_outline(crs):
    (x,), (y,) = transform("EPSG:32633", crs, [LEFT], [TOP])
    stripes = np.resize(np.uint8([2, 1, 1, 1, 1]), (150, 150))
    write("class.tif", stripes, at=(x - 750, y + 750), crs=crs)
    write("grid.tif", np.ones((6, 6), "uint8"), 80, (LEFT - 240, TOP + 240))
    run("class.tif --index class --resampling mode --like grid.tif")
    assert_array_equal(read("class"), np.ones((6, 6)))


def test_a_sum_crosses_the_seam_of_a_global_raster():
    write("people.tif", np.ones((180, 360), "float32"), 1, (-180, 90), crs="EPSG:4326")
    write("grid.tif", np.ones((4, 9), "uint8"), 111319.49, (2.9e6, 2e5), crs="EPSG:3832")
    run("people.tif --index people --resampling sum --like grid.tif")
    assert_allclose(read("people"), 1.006, atol=0.002)


def test_a_large_sum_includes_the_offset_of_each_sample():
    write("n.tif", np.ones((2000, 2000), "uint8"))
    run("n.tif --index n --scale 2 --offset 3 --resampling sum --resolution 10000")
    assert_array_equal(read("n"), np.full((2, 2), 8e6))


def test_the_mode_is_the_class_with_the_largest_area(chance):
    classes = chance.integers(-1, 4, (100, 100)).astype("int16")
    write("class.tif", classes + 1, nodata=0)
    assert not run("class.tif --index class --resampling mode --resolution 40")
    assert_array_equal(read("class"), warped("class.tif", "class", Resampling.mode))
    # GDAL before 3.11 counts a partly covered sample as a whole one.
    write("class.tif", classes)
    run("class.tif --index class --resampling mode --resolution 25")
    cells = classes.repeat(2, 0).repeat(2, 1).reshape(40, 5, 40, 5)
    largest = np.max([(cells == code).sum((1, 3)) for code in range(-1, 4)], 0)
    assert_array_equal((cells == read("class")[:, None, :, None]).sum((1, 3)), largest)


def test_a_reprojected_mode_uses_the_rectangle_of_gdalwarp(chance):
    classes = chance.integers(1, 5, (60, 60)).astype("uint8")
    write("class.tif", classes)
    run("class.tif --index class --resampling mode --crs 3035 --resolution 45")
    found, edges = read("class"), np.arange(61)
    with rasterio.open("out/class.tif") as file:
        for row, column in itertools.product(range(2, 12), repeat=2):
            corners = file.xy([row, row + 1], [column, column + 1], offset="ul")
            x, y = np.array(transform(file.crs, "EPSG:32633", *corners))
            weights = np.outer(np.diff(edges.clip(*(TOP - y) / 10)), np.diff(edges.clip(*(x - LEFT) / 10)))
            votes = np.bincount(classes.ravel(), weights.ravel())
            assert votes[int(found[row, column])] > votes.max() - 0.01


def test_each_layer_has_its_method_and_a_stated_count_needs_none(chance):
    people = chance.uniform(10, 30, (6, 6)).astype("float32")
    write("flood.tif", np.repeat(np.uint8([1, 0]), 1800).reshape(60, 60))
    write("census.tif", people, 100, unit="people per pixel")
    write("cover.tif", np.tile(np.uint8([[7, 7, 7], [7, 1, 7], [7, 7, 7]]), (60, 60)), 10 / 3)
    line = "flood.tif --layer n=census.tif --layer c=cover.tif --expression 'x = n * flood where c == 7'"
    assert not run(f"{line} --columns sum --resampling c=mode")
    assert_allclose(pd.read_csv("out/x.csv")["sum"], people[:3].sum(), rtol=1e-5)
    assert "did you mean flood?" in refusal(f"{line} --resampling flod=sum")
    result = ab.run(
        "census.tif", indices=["census"], resolution=200, resampling="nearest,census=sum", out="python"
    )
    assert_allclose(result.to_xarray().census.sum(), people.sum(), rtol=1e-5)
    with rasterio.open("python/census.tif") as file:
        assert file.units == ("people per pixel",)
    assert (
        json.loads(Path("python/mosaic.json").read_text())["assets"]["census"]["bands"][0]["unit"]
        == "people per pixel"
    )
