"""Functions as notebooks have them: their libraries and files, and the shapes of their chunks and results."""

import contextlib
import functools
import io
import json
import os
import signal
import sys
import warnings

import arbutus_eo as ab
import catalogue
import geopandas
import numpy as np
import pytest
import shapely
import xarray as xr
from function_jobs import INTERPRETER, install_python, write_scenes
from harness import WORK
from rain_jobs import call, read, write_raster


@pytest.fixture(scope="module")
def scenes(work_folder):
    install_python()
    return write_scenes(WORK / "rain", days=3, size=(600, 40), shift=0)


@pytest.fixture
def run(scenes, tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "executable", str(INTERPRETER))
    folders = (tmp_path / f"out{number}" for number in range(100))
    usual = {"index": "rain", "each": "date", "png": False, "threads": 1, "progress": False}
    return lambda given=scenes, **options: ab.run(
        given, out=next(folders), store=tmp_path / "store", **usual | options
    )


@pytest.mark.parametrize("has_like", [False, True])
def test_a_chunk_aligns_with_an_earlier_result_in_degrees(has_like, run):
    options = {"crs": 4326, "resolution": 0.0001}
    if has_like:
        axes = {"latitude": np.linspace(46.953, 46.951, 21), "longitude": np.linspace(15.001, 15.061, 601)}
        options = {"like": xr.DataArray(np.zeros((21, 601)), axes)}
    earlier = run(**options).to_xarray().rain.load()
    plain = xr.DataArray(earlier.values, {axis: earlier[axis].values for axis in earlier.dims})
    result = run(function=lambda ds: ds + plain.reindex_like(ds), **options).to_xarray()
    np.testing.assert_allclose(result.rain, 2 * earlier, atol=0.2)


def test_declared_nodata_is_masked_and_other_integers_get_a_warning(run, tmp_path):
    values = np.ones((40, 400), "float32")
    values[:, :10] = np.nan

    def function(ds):
        code = xr.where(ds.rain.isnull(), -(1 << 31), 1).astype("int32")
        declared = {
            f"v{n}": code.assign_attrs({key: -(1 << 31)}) for n, key in enumerate(["nodata", "_FillValue"])
        }
        return xr.Dataset({"wet": ds.rain > 0, **declared})

    with pytest.warns(UserWarning, match="gives wet a value where all its inputs are nodata"):
        result = run(write_raster(tmp_path / "rain_2020-01-01.tif", values), function=function, each=None)
    for name in "v0", "v1":
        np.testing.assert_array_equal(read(result.files[name]), values)


def test_a_file_is_a_module_beside_its_files(run, tmp_path):
    (tmp_path / "lab_gains.py").write_text("GAIN = 3")
    (tmp_path / "other").mkdir()
    (tmp_path / "other/lab_gains.py").write_text("4")
    (tmp_path / "lab.py").write_text(
        "import pathlib, lab_gains\n"
        "def f(ds, a, b):\n"
        "    assert __name__ == 'lab' and str(pathlib.Path(__file__).with_name('lab_gains.py')) == a\n"
        "    return ds * 0 + lab_gains.GAIN * int(open(b).read())\n"
    )
    files = {"a": tmp_path / "lab_gains.py", "b": tmp_path / "other/lab_gains.py"}
    assert run(function=f"{tmp_path}/lab.py:f", function_file=files).to_xarray().rain.max() == 12


@functools.cache
def factorial(number):
    return number * factorial(number - 1) if number else 1


def test_caches_accessors_and_variables_are_those_of_the_notebook(run, monkeypatch):
    @xr.register_dataset_accessor("lab")
    class Lab:
        def __init__(self, ds):
            self.zero = ds * 0

    def function(ds):
        return ds.lab.zero + factorial(3) + os.environ["GDAL_DRIVER_PATH"].endswith("/plugins")

    monkeypatch.setenv("GDAL_DRIVER_PATH", f"{sys.prefix}/plugins")
    assert run(function=function).to_xarray().rain.max() == 7


def test_prints_arrive_during_the_job_and_tracebacks_have_source_lines(run, tmp_path):
    class Screen(io.StringIO):
        def write(self, text):
            if "hello" in text:
                (tmp_path / "seen").write_text("")

    def function(ds):
        print("hello")
        (tmp_path / "seen").read_text()
        return ds["snow"]  # a remark

    os.mkfifo(tmp_path / "seen")
    with contextlib.redirect_stderr(Screen()), pytest.raises(ab.ArbutusError, match="# a remark"):
        run(function=function, pad=True)


def test_the_advised_padding_gives_every_chunk_its_size(run, scenes):
    def network(ds):
        return ds.rain.copy(data=np.roll(ds.rain.values.reshape(3, 128, 128), 14, 2))

    # The margin is wider than a chunk.
    options = {"function": network, "chunk": 40, "margin": 44}
    with pytest.raises(ab.ArbutusError, match=r"works on 128 × 128 pixels.*pad"):
        run(**options)
    with warnings.catch_warnings():
        warnings.filterwarnings("error", ".*seams")
        actual = run(pad=True, **options).to_xarray().rain
    np.testing.assert_array_equal(actual, run().to_xarray().rain.shift(x=14))
    assert ab.chunk(scenes, index="rain", pad=True, **options).rain.shape == (1, 128, 128)
    with pytest.raises(ab.ArbutusError, match="applies only to a Python function"):
        run(chunk=64)


def test_free_memory_is_used_unless_there_is_a_limit(run):
    def hungry(ds):
        if ds.sizes["x"] < 70:
            return ds
        # The process receives this signal when it has been given more memory.
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCONT])
        hoard = np.ones(60 << 20)
        signal.sigwait([signal.SIGCONT])
        return ds * hoard[0]

    # The two threads have to take turns.
    assert run(function=hungry, memory="1100MB", threads=2).to_xarray().rain.max() > 0
    with pytest.raises(ab.ArbutusError, match=r"raise `function_memory`"):
        run(function=hungry, function_memory=200, margin=1)


def test_a_result_has_its_own_times_and_another_dimension(run):
    days = np.array(["2019-12-30", "2020-01-18", "2020-06-01T12"], "datetime64[s]")

    def function(ds):
        filled = ds.rain.fillna(0).drop_vars("period")
        return xr.Dataset(
            {"near": filled.reindex(time=days, method="nearest"), "q": filled.quantile([0.1, 0.9], "time")}
        )

    result, expected = run(function=function), function(run().to_xarray().load())
    assert {"near_2020-06-01", "q_0p1"} <= set(result.files)
    xr.testing.assert_allclose(result.to_xarray().reset_coords(drop=True), expected.reset_coords(drop=True))
    zone = geopandas.GeoSeries([shapely.box(500000, 5199900, 500100, 5200000)], crs=32633)
    for table in result.table(zone), run(function=function, fields=zone).table():
        rows = table[table["index"] == "near"]
        assert list(rows["from"].astype(str)) == ["2019-12-30", "2020-01-18", "2020-06-01"]
        np.testing.assert_allclose(rows["mean"], expected.near[:, :10, :10].mean(("y", "x")), rtol=1e-5)
    with pytest.raises(ab.ArbutusError, match="other times here"):
        run(function=lambda ds: ds.isel(time=[int(ds.sizes["x"] > 70)]))


@pytest.mark.parametrize("is_search", [False, True])
def test_a_function_sees_the_properties_of_items(is_search, run, tmp_path):
    call("sample", "--out", tmp_path / "sample", "--size", 64, "--granules", 1)
    path = next((tmp_path / "sample").glob("*/S2*.json"))
    item = json.loads(path.read_text())

    def function(ds, properties):
        return ds * 0 + properties["view:sun_elevation"] * (properties.constellation == "sentinel-2")

    for elevation in 20.5, 31:
        item["properties"]["view:sun_elevation"] = elevation
        path.write_text(json.dumps(item))
        source = {"given": path}
        if is_search:
            source = {
                "given": (),
                "stac": catalogue.serve(tmp_path / "sample"),
                "bbox": item["bbox"],
                "datetime": "2024",
            }
        assert run(index="ndvi", function=function, **source).to_xarray().ndvi.max() == elevation
