"""Users' Python functions on one machine: their rule, their outputs, and their mistakes."""

import functools
import json
import random
import re
import runpy
import signal
import subprocess
import sys
import warnings
from pathlib import Path

import arbutus_eo as ab
import geopandas
import numpy as np
import pandas
import pytest
import scipy.ndimage
import shapely
import xarray as xr
from function_jobs import INTERPRETER, PYTHON, attempt, install_python, write_scenes
from harness import PROGRAM, ROOT, WORK
from onnx import TensorProto, helper, numpy_helper
from rain_jobs import assert_same_files, call

DAYS = "--index", "rain", "--each", "date"


@pytest.fixture(scope="module", autouse=True)
def interpreter(work_folder):
    install_python()


@pytest.fixture(scope="module")
def scenes():
    return write_scenes(WORK / "rain")


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Each thread has a worker of its own, so jobs have one thread unless they ask for more."""
    monkeypatch.setattr(sys, "executable", str(INTERPRETER))
    folders = (tmp_path / f"out{number}" for number in range(100))
    usual = {"index": "rain", "png": False, "threads": 1}
    return lambda *scenes, **options: ab.run(
        *scenes, out=next(folders), store=tmp_path / "store", progress=False, **usual | options
    )


def reaching(margin):
    """Returns a function that depends on the time axis, the coordinates, and pixels as far as the margin."""

    def function(ds):
        highest = np.pad(ds.rain.fillna(-1).values, [(0, 0), (margin, margin), (margin, margin)], "edge")
        for axis in 1, 2:
            highest = np.lib.stride_tricks.sliding_window_view(highest, ds.rain.shape[axis], axis).max(axis)
            highest = np.moveaxis(highest, -1, axis)
        near = ds.rain.copy(data=highest)
        y, x = ds.rain.dims[1:]
        place = (ds[x] * 0.37 - ds[y] * 0.11) % 1000 * ds.rain.notnull().any("time")
        return xr.Dataset(
            {"near": (near.cumsum("time") + ds.time.dt.dayofyear).transpose(x, "time", y), "place": place}
        )

    return function


def box(left, top, right, bottom):
    return shapely.box(500000 + 10 * left, 5200000 - 10 * bottom, 500000 + 10 * right, 5200000 - 10 * top)


def shapes(*geometries):
    return geopandas.GeoDataFrame(
        {"name": list("abcdef")[: len(geometries)]}, geometry=list(geometries), crs=32633
    )


OPTIONS = [
    {"each": "date", "threads": 2},
    {
        "each": "month",
        "select": "median",
        "clip": shapes(box(20, 10, 690, 630).difference(box(300, 0, 520, 515))),
    },
    {"each": "10-days", "select": "mean", "fill": "linear:40"},
    {"select": "max", "crs": 4326},
    {"each": "month-of-year", "expression": "wet = mean(rain > 2000)", "resolution": 12},
]


@pytest.mark.parametrize("seed", range(len(OPTIONS)))
def test_chunks_give_what_the_whole_cube_gives(seed, run, tmp_path):
    draw = random.Random(seed)
    size, margin = (draw.randint(515, 700), draw.randint(515, 640)), draw.choice([0, 1, 4, 19])
    folder = write_scenes(tmp_path / "rain", seed, draw.randint(3, 5), size, draw.randint(0, 60))
    cube = run(folder, **OPTIONS[seed]).to_xarray().load()
    expected = reaching(margin)(cube)
    with warnings.catch_warnings():
        warnings.filterwarnings("error", "the function")
        actual = run(
            folder, function=reaching(margin), margin=margin, chunk=[200, None][seed % 2], **OPTIONS[seed]
        ).to_xarray()
    assert list(actual.data_vars) == ["near", "place"] and actual.place.ndim == 2
    assert actual.odc.geobox == cube.odc.geobox and actual.indexes["time"].equals(cube.indexes["time"])
    seen = cube.rain.notnull().any("time")
    assert seen.mean() > 0.5
    for name, values in expected.items():
        # Warping rounds its float32 weights differently in another window.
        expected_values, rounding = (
            values.where(seen).transpose(*actual[name].dims),
            3e-5 * float(values.max()),
        )
        xr.testing.assert_allclose(actual[name].where(seen), expected_values, atol=rounding)


@pytest.mark.parametrize("options", [{"each": "month"}, {"crs": 4326}])
def test_a_chunk_is_a_part_of_to_xarray(options, scenes, run):
    cube = run(scenes, **options).to_xarray().load()
    chunk = ab.chunk(scenes, index="rain", margin=3, at=(15.002, 46.951), **options)
    part = cube.isel({axis: slice(0, 515) for axis in cube.rain.dims[1:]})
    xr.testing.assert_allclose(chunk, part, rtol=1e-12)
    assert chunk.odc.crs == part.odc.crs and chunk.rain.long_name == part.rain.long_name
    assert {name: array.dtype for name, array in chunk.variables.items()} == {
        name: array.dtype for name, array in part.variables.items()
    }


def test_tables_equal_those_of_the_rasters(scenes, run):
    def classify(ds):
        wet = (reaching(2)(ds).near > 7000).astype("uint8")
        return xr.Dataset(
            {"wet": wet.assign_attrs(flag_values=[0, 1], flag_meanings="dry wet"), "rain": ds.rain}
        )

    fields = shapes(box(500, 500, 530, 525), box(100, 40, 104, 44))
    columns = ["field", "from", "to", "mean", "p50", "valid"]
    for function, by in (reaching(2), None), (classify, "wet"):
        options = {"each": "month", "function": function, "margin": 2}
        rasters = run(scenes, **options).table(fields, by=by)
        direct = run(scenes, fields=fields, by=by, **options).table()
        name, keys = ("near", ["field", "from"]) if by is None else ("rain", ["field", "from", "wet"])
        rows = [
            table[table["index"] == name].sort_values(keys)[columns].reset_index(drop=True)
            for table in (rasters, direct)
        ]
        assert len(rows[0]) >= 6
        pandas.testing.assert_frame_equal(*rows)
    pixels = run(scenes, fields=fields, pixels=True, each="month", function=reaching(2), margin=2).table()
    assert (
        list(pixels)[-4:] == ["place", "near_2020-01", "near_2020-02", "near_2020-03"] and len(pixels) == 766
    )


def test_arguments_files_and_code_decide_what_is_reused(scenes, tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    source = "def scale(ds, factor, label, table):\n    print(label)\n"
    source += "    return ds * factor + float(open(table).read())\n"

    def mean(factor=2, added="1", code=source):
        (tmp_path / "scale.py").write_text(code)
        (tmp_path / "table").write_text(added)
        done = attempt(
            "run", scenes, "--index", "rain", "--function", f"{tmp_path}/scale.py:scale", *PYTHON, "--json",
            "--function-arg", f"factor={factor}", "--function-arg", "label=two words", "--no-png",
            "--function-file", f"table={tmp_path}/table", "--out", tmp_path / "out",
            "--store", tmp_path / "store", "--threads", 1,
        )  # fmt: skip
        assert "function: two words" in done.stderr
        assert not list(tmp_path.rglob("function-*")), "the code is left in a temporary folder"
        summary = json.loads(done.stdout)
        return summary["products"][0]["mean"], summary["tasksReused"]

    first = mean()[0]
    assert mean() == (first, 4)
    assert mean(factor=4) == (pytest.approx(2 * first - 1), 0)
    assert mean(added="2") == (pytest.approx(first + 1), 0)
    assert mean(code=source.replace(" + ", " - ")) == (pytest.approx(first - 2), 0)
    kept = "".join(path.read_text() for path in (tmp_path / "out").glob("*.json"))
    assert "base64" not in kept and "float(open" not in kept


def test_bytes_do_not_depend_on_threads_or_processes(scenes, tmp_path):
    job = "run", scenes, *DAYS, "--function", "methods.py:blur", "--margin", 2, *PYTHON
    call(*job, "--threads", 1, "--memory", "700MB", "--out", tmp_path / "one", "--store", tmp_path / "store")
    words = [PROGRAM, *map(str, job), "--out", tmp_path / "two", "--together", tmp_path / "meeting"]
    processes = [subprocess.Popen([*words, "--threads", "1", "--listen", "127.0.0.1"]) for _ in range(2)]
    assert [process.wait() for process in processes] == [0, 0]
    assert_same_files(tmp_path / "one", tmp_path / "two")


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("import a_missing_package", "No module named 'a_missing_package'; install it"),
        ("return ds.rain.values", "returned ndarray; return a Dataset"),
        ("return ds.isel(x=slice(1, None))", "values along x, and the input has"),
        ("return ds.isel(time=[1, 0])", "time axis must ascend"),
        ("return ds.mean('x')", "has the dimensions (time, y)"),
        ("return ds.sortby('y')", "other coordinates along y"),
        ("return ds.rename(rain='../rain')", "cannot name a file"),
        ("return ds.rain.fillna(0).idxmax('time')", "return numbers"),
        ("return (", "SyntaxError"),
    ],
)
def test_mistakes_are_found_before_the_job_starts(body, message, scenes, tmp_path):
    (tmp_path / "bad.py").write_text(f"def f(ds):\n    {body}\n")
    done = attempt(
        "run", scenes, *DAYS, "--function", f"{tmp_path}/bad.py:f", *PYTHON, "--out", tmp_path / "out"
    )
    assert done.returncode == 1 and message in done.stderr, done.stderr
    assert not (tmp_path / "out").exists()


@pytest.mark.parametrize(
    "function",
    [
        lambda ds: ds.rain.copy(data=scipy.ndimage.maximum_filter(ds.rain.fillna(-1), (1, 7, 7))),
        lambda ds: ds - ds.mean(),
    ],
    ids=["filter", "mean"],
)
def test_seams_are_announced(function, scenes, monkeypatch):
    monkeypatch.setattr(sys, "executable", str(INTERPRETER))
    with pytest.warns(UserWarning, match="seams.*margin"):
        ab.plan(scenes, index="rain", each="month", function=function, margin=2)


@pytest.mark.parametrize(
    ("how", "message"),
    [
        ("raise", 'File "methods.py", line 19, in unlucky\n    return 1 / 0'),
        ("crash", "signal 11"),
        ("loop", "look for an endless loop"),
        ("memory", "raise --memory"),
        ("rename", "returned other (time) here, but rain (time) before"),
    ],
)
def test_a_later_failure_names_its_chunk(how, message, scenes, tmp_path):
    job = scenes, *DAYS, "--function", "methods.py:unlucky", "--function-arg", f"how={how}", *PYTHON
    limit = ("--function-timeout", 20) if how == "loop" else ("--memory", "1GB")
    done = attempt(
        "run", *job, *limit, "--threads", 1, "--out", tmp_path / "out", "--store", tmp_path / "store"
    )
    assert done.returncode == 1 and message in done.stderr, done.stderr
    assert not list(tmp_path.glob("out/*.tif"))
    point = re.search(r"in the chunk [\d.,]+: .* arbutus chunk --at (\S+),", done.stderr)[1]
    if how == "raise":
        assert message in attempt("chunk", *job, "--at", point).stderr


def test_a_chunk_is_repeated_after_a_signal_from_outside(scenes, run, tmp_path):
    def stopped_once(ds):
        if ds.sizes["x"] > 100 and not (tmp_path / "stopped").exists():
            (tmp_path / "stopped").touch()
            signal.raise_signal(signal.SIGTERM)
        return ds

    xr.testing.assert_equal(run(scenes, function=stopped_once).to_xarray(), run(scenes).to_xarray())
    assert (tmp_path / "stopped").exists()


def test_opening_a_request_or_a_result_runs_no_code(scenes, tmp_path):
    def touch(ds, mark):
        Path(mark).touch()
        return ds

    mark = tmp_path / "mark"
    out = tmp_path / "out"
    function = functools.partial(touch, mark=str(mark))
    ab.run(scenes, index="rain", function=function, out=out, threads=1, progress=False)
    mark.unlink()
    (tmp_path / "touch.py").write_text(f"open({str(mark)!r}, 'w')\nf = lambda ds: ds\n")
    request = {"scenes": [str(scenes)], "indices": ["rain"], "function": f"{tmp_path}/touch.py:f"}
    (tmp_path / "request.json").write_text(json.dumps(request))
    file = "--request", tmp_path / "request.json", *PYTHON
    for command in "run", "plan", "chunk":
        assert "--allow-function" in attempt(command, *file, "--out", tmp_path / "other").stderr
    call("explain", *file, "--at", "15.002,46.951")
    call("inspect", *file)
    call("table", out, "--columns", "area", "--out", tmp_path / "table")
    assert not mark.exists()
    call("plan", *file, "--allow-function")
    assert mark.exists()


def write_network(path):
    """Saves a network for 256 x 256 pixels that adds both bands over 3 x 3 pixels."""
    ends = [
        [helper.make_tensor_value_info(name, TensorProto.FLOAT, [1, depth, 256, 256])]
        for name, depth in (("image", 2), ("score", 1))
    ]
    weights = numpy_helper.from_array(np.ones((1, 2, 3, 3), "float32"), "weights")
    layer = helper.make_node("Conv", ["image", "weights"], ["score"], pads=[1] * 4)
    graph = helper.make_graph([layer], "network", *ends, [weights])
    path.write_bytes(
        helper.make_model(
            graph, ir_version=8, opset_imports=[helper.make_opsetid("", 13)]
        ).SerializeToString()
    )


def box_sum(cube):
    total = (cube.red + cube.nir).isel(time=0)
    return total * 0 + scipy.ndimage.convolve(total.fillna(0), np.ones((3, 3)), mode="constant")


def test_the_examples_of_the_manual_run(tmp_path):
    page = (ROOT / "docs/how-to/Functions.md").read_text()
    (tmp_path / "methods.py").write_text("\n\n".join(re.findall(r"```python\n(.*?)```", page, re.S)))
    methods = runpy.run_path(tmp_path / "methods.py")
    call("sample", "--out", tmp_path / "scenes", "--size", 120, "--granules", 12)
    table = pandas.DataFrame(
        {"red": [0.2, 0.25, 0.03, 0.04], "nir": [0.25, 0.2, 0.4, 0.5], "label": [1, 1, 2, 2]}
    )
    methods["train"](table, tmp_path / "svm.joblib")
    page = re.sub(r"forest.nc --offset 0 --datetime \S+", "scenes/*", page.replace("\\\n    ", ""))
    commands = re.findall(r"arbutus (run .* --function .*) --out (\w+)$", page, re.M)
    arguments = {"smooth": {"window": 7}, "classify": {"model": tmp_path / "svm.joblib"}}
    write_network(tmp_path / "network.onnx")
    assert len(commands) == 6
    for command, out in commands:
        inputs, name = re.match(r"(.*) --function methods.py:(\w+)", command).groups()
        python = sys.executable if name in ("classify", "segment") else INTERPRETER
        for words in f"{command} --out {out} --python {python}", f"{inputs} --out input":
            done = subprocess.run(
                f"{PROGRAM} {words}", shell=True, cwd=tmp_path, capture_output=True, text=True
            )
            assert done.returncode == 0 and "warning: the function" not in done.stderr, done.stderr
        cube = ab.Mosaic(tmp_path / "input").to_xarray().load()
        expected = methods[name](cube, **arguments.get(name, {})) if name != "segment" else box_sum(cube)
        for variable, actual in ab.Mosaic(tmp_path / out).to_xarray().items():
            wanted = expected if isinstance(expected, xr.DataArray) else expected[variable]
            assert actual.notnull().mean() > 0.2
            np.testing.assert_allclose(actual, wanted, rtol=1e-4, atol=1e-5)
