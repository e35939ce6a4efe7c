"""Tests classes, coarse grids, scales, and radar beside optical scenes."""

import itertools
import re
import shutil

import arbutus_eo as ab
import geopandas
import numpy as np
import pandas as pd
import pytest
import shapely
import xarray as xr
from numpy.testing import assert_allclose, assert_array_equal
from odc.geo.xr import assign_crs
from small_jobs import LEFT, TOP, granule, read, refusal, run, write


@pytest.fixture(autouse=True)
def chance(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return np.random.default_rng(0)


def test_areas_by_class_add_up_to_the_field():
    write(
        "cover_2020.tif", np.tile(np.repeat(np.uint8([1, 0, 2, 0]), [100, 100, 300, 200]), (10, 1)), nodata=0
    )
    boxes = [
        shapely.box(LEFT + west, TOP - 100, LEFT + east, TOP)
        for west, east in ((0, 9000), (0, 500), (1000, 1500))
    ]
    geopandas.GeoDataFrame({"name": list("abc")}, geometry=boxes, crs=32633).to_file("fields.gpkg")
    run("cover_2020.tif --index cover --by cover --fields fields.gpkg")
    table = pd.read_csv("out/cover.csv")
    assert list(table.field) == list("aaabc")
    assert_array_equal(table.cover, [1, 2, np.nan, 1, np.nan])
    assert_allclose(table.area / 1e4, [10, 30, 50, 5, 5], rtol=2e-3)
    assert_allclose(table.loc[2, ["valid", "no_data", "no_scene"]].tolist(), [0, 0.6, 0.4])


def test_classes_of_bands_are_neither_rounded_nor_averaged():
    for day, value in enumerate((10, 30), 1):
        write(f"series/class_2020-01-0{day}.tif", np.full((9, 9), value, "uint8"))
    assert "--select mode" in refusal("series --index class --select median")
    remedy = re.search("--index '.*'", refusal("series --expression 'x = mean(class)'"))[0]
    run(f"series {remedy} --select mean")
    assert (read("share") == 0.5).all()
    write("crops.tif", np.full((9, 9), 3301010101, "uint32"))
    for use in "--by crop", "--where 'crop == 3301010102'":
        assert "16,777,216" in refusal(f"series --index class --layer crop=crops.tif {use}")


@pytest.mark.parametrize(
    "grid", ["--resolution 100", "--resolution 175 --resampling cubic", "--crs 3035 --resolution 130"]
)
def test_coarse_pixels_do_not_depend_on_the_tiles(chance, grid):
    red, classes = chance.integers(1300, 6000, (120, 120)), chance.choice([4, 4, 9], (60, 60))
    granule("20240703", classes, B04=red)
    run(f"scenes --index red {grid}", "whole")
    shutil.rmtree("scenes")
    spans = list(itertools.pairwise([0, 17, 19, 43, 60]))
    for name, ((top, bottom), (left, right)) in zip("ABCDEFGHJKLMNPQR", itertools.product(spans, spans)):
        part = red[2 * top : 2 * bottom, 2 * left : 2 * right]
        granule(
            "20240703",
            classes[top:bottom, left:right],
            f"33TW{name}",
            (LEFT + 20 * left, TOP - 20 * top),
            B04=part,
        )
    run(f"scenes --index red --select median {grid}")
    assert_allclose(read("red"), read("red", "whole"), atol=1e-5)
    if grid.endswith("100"):
        cells = np.ma.masked_where(np.kron(classes, np.ones((2, 2))) == 9, red / 1e4 - 0.1).reshape(
            12, 10, 12, 10
        )
        assert_allclose(
            read("red"), np.where(cells.count((1, 3)) >= 50, cells.mean((1, 3)), np.nan), atol=1e-5
        )


def test_a_shifted_grid_gets_a_remedy_that_copies(chance):
    height = chance.random((20, 20), "float32")
    write("height_2020.tif", height, 30, (499785, 5200215))
    for option in "--resolution 30", "--crs 32633":
        remedy = re.search(r"--like \S+", run(f"height_2020.tif --index height {option}"))[0]
        assert not run(f"height_2020.tif --index height {remedy}")
        assert_array_equal(read("height"), height)


def test_a_fine_layer_is_averaged_unless_it_may_hold_classes(chance):
    people = chance.integers(0, 900, (20, 20), "int32")
    line = write("dust_2020.tif", np.ones((2, 2), "float32"), 100) + " --expression 'x = dust * n' --layer n="
    assert not run(line + write("many.tif", people))
    assert_allclose(read("x"), people.reshape(2, 10, 2, 10).mean((1, 3)), rtol=1e-5)
    assert "10 times finer" in run(line + write("few.tif", people % 3))


def test_nodata_does_not_speak_against_the_offset(chance):
    red, nir = chance.integers(1300, 2500, (60, 60)), chance.integers(2500, 6000, (60, 60))
    red[:, :6] = 1
    granule("20240703", B04=red, B08=nir)
    for option in "--index red,nir --nodata 0,1", "--index nir --valid 2,20000":
        run(f"scenes {option}")
        assert_allclose(read("nir")[:, 6:], nir[:, 6:] / 1e4 - 0.1, atol=1e-6)


def test_all_bands_of_a_stack_get_the_scale():
    write(
        "stack.tif",
        np.ones((3, 9, 9), "uint16") * np.uint16([[[4000]], [[1000]], [[1000]]]),
        names=["NIR", "RE", "edge"],
    )
    line = "stack.tif --expression 'x = nir / re' --expression 'y = nir / edge'"
    remedy = re.search("edge is not scaled; .* set (.*)", run(line))[1]
    assert_allclose(read("x"), 4, rtol=1e-6)
    run(f"{line} {remedy}")
    assert_allclose(read("y"), 4, rtol=1e-6)


@pytest.mark.parametrize("value", [14777.0, 14777.01, 295.54])
def test_the_scale_of_an_array_is_applied_once(value):
    array = xr.DataArray(
        np.full((2, 2), value), {"y": [15.0, 5], "x": [5.0, 15]}, attrs={"scale_factor": 0.02}
    )
    ab.run(assign_crs(array, "EPSG:32633"), index="value", out="out", progress=False)
    assert_allclose(read("value"), 295.54, rtol=1e-5)


@pytest.mark.parametrize("days", [(3, 17), (3, 13)])
def test_radar_has_its_own_dates_and_no_clouds(days):
    for day, nir, classes in (3, 2000, 9), (13, 4000, 4):
        granule(
            f"202406{day:02}", np.full((4, 4), classes), B04=np.full((8, 8), 2000), B08=np.full((8, 8), nir)
        )
    for day, value in zip(days, (0.1, 0.3)):
        write(f"radar/vv_2024-06-{day:02}.tif", np.full((4, 4), value, "float32"), 20)
    for formula in (
        "median(ndvi) + mean(vv)'",
        "median(ndvi) + max(vv - lag(vv, 1))'",
        "ndvi + vv' --step month",
    ):
        run(f"scenes radar --expression 'x = {formula}")
        assert_allclose(read("x"), 0.7, rtol=1e-6)
    run("scenes radar --index red,vv")
    assert_allclose([read("red"), read("vv")], 0.1, rtol=1e-6)
    geopandas.GeoSeries([shapely.Point(LEFT + 35, TOP - 35)], crs=32633).to_file("plot.gpkg")
    run("scenes radar --index ndvi,vv --each month --select mean --fields plot.gpkg --pixels")
    assert_allclose(pd.read_csv("out/pixels.csv").iloc[0, -2:].tolist(), [0.5, 0.2], rtol=1e-6)
