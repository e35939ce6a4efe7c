"""The memory limit holds for all jobs of a node together, and for `run`."""

import functools
import json
import random
import re
import subprocess
import sys
from pathlib import Path

import catalogue
import numpy as np
import onnx
import pytest
import rasterio
from harness import PROGRAM, WORK
from rain_jobs import RAIN, Nodes, call, empty, write_rain

INPUTS = WORK / "in"

pytestmark = pytest.mark.usefixtures("default_heap")


def write_forest(path, megabytes, seed=0):
    """Writes a forest of full trees, each of which takes about a megabyte in the file."""
    ids = np.arange(2**15 - 1)
    inner, trees = ids < len(ids) // 2, np.arange(int(megabytes))
    leaves, dice = ids[~inner], np.random.default_rng(seed)
    node = onnx.helper.make_node("TreeEnsembleRegressor", ["X"], ["y"], domain="ai.onnx.ml", n_targets=1)
    for name, values in {
        "nodes_nodeids": ids,
        "nodes_featureids": ids * 0,
        "nodes_modes": np.where(inner, b"BRANCH_LEQ", b"LEAF"),
        "nodes_values": dice.random(len(ids)) * 4000,
        "nodes_truenodeids": (2 * ids + 1) * inner,
        "nodes_falsenodeids": (2 * ids + 2) * inner,
        "target_nodeids": leaves,
        "target_ids": leaves * 0,
        "target_weights": dice.random(len(leaves)),
    }.items():
        tree, forest = onnx.helper.make_attribute(name, values.tolist()), node.attribute.add()
        for _ in trees:
            forest.MergeFrom(tree)
    for name, count in (("nodes_treeids", len(ids)), ("target_treeids", len(leaves))):
        node.attribute.add(name=name, type=onnx.AttributeProto.INTS, ints=trees.repeat(count).tolist())
    ends = [[onnx.helper.make_tensor_value_info(name, onnx.TensorProto.FLOAT, [None, 1])] for name in "Xy"]
    onnx.save(onnx.helper.make_model(onnx.helper.make_graph([node], "forest", *ends)), path)
    return ["--model", f"m={path}", "--expression", "v = m(rain)", "--range", "0,100"]


def write_circles(path, count, corners):
    """Writes polygons within the first 500 pixels of the rasters."""
    angles = np.linspace(0, 2 * np.pi, corners) % (2 * np.pi)
    circle = np.stack([np.cos(angles), np.sin(angles)], 1) * 0.0005
    centres = (15.005, 46.915) + np.random.default_rng(0).random((count, 2)) * 0.03
    shapes = [{"type": "Polygon", "coordinates": [(centre + circle).round(9).tolist()]} for centre in centres]
    features = [{"type": "Feature", "properties": {}, "geometry": shape} for shape in shapes]
    path.write_text(json.dumps({"type": "FeatureCollection", "features": features}))
    return path


def write_plain(folder, days, size, tile=256):
    """Writes rasters that take much memory and little time to decode."""
    folder.mkdir()
    for day in range(days):
        with rasterio.open(
            folder / f"rain_{np.datetime64('2020-01-01') + day}.tif", "w", count=1, height=size, width=size,
            dtype="uint16", crs="EPSG:32633", transform=rasterio.Affine(10, 0, 500000, 0, -10, 5200000),
            tiled=True, blockxsize=tile, blockysize=tile, compress="deflate", zlevel=1,
        ) as file:  # fmt: skip
            file.write(np.full((size, size), 1 + day, "uint16"), 1)
    return folder


@functools.cache
def all_kinds_of_jobs(limit):
    """Returns jobs by name that each fit into so many MB. The medians and the models need most of that."""
    (folder := INPUTS / str(limit)).mkdir(parents=True)
    deep, wide = write_plain(folder / "deep", limit // 6, 1024), write_plain(folder / "wide", 1, 2048)
    small = write_rain(folder / "small", 2, 64)
    url = f"{catalogue.serve(wide)}/files/{next(wide.iterdir()).name}"
    return {
        "median": [deep, *RAIN, "--select", "median"],
        "warped median": [deep, *RAIN, "--select", "median", "--resolution", 12, "--resampling", "nearest"],
        "series": [deep, *RAIN, "--select", "max", "--each", "month"],
        "model": [small, *write_forest(folder / "a.onnx", (limit - 170) / 3.3)],
        "second model": [small, *write_forest(folder / "b.onnx", (limit - 170) / 3.3, seed=1)],
        "many scenes": [write_rain(folder / "many", limit, 16), *RAIN, "--select", "mean"],
        "clip": [wide, *RAIN, "--clip", write_circles(folder / "clip.geojson", limit, 200)],
        "table": [wide, *RAIN, "--fields", write_circles(folder / "fields.geojson", 4 * limit, 20)],
        "large tiles": [write_plain(folder / "tiles", 2, 2048, tile=4096), *RAIN, "--select", "max"],
        "server": [url, *RAIN],
        "sheets": [wide, *RAIN, "--sheets", 1024],
    }


def peak_megabytes(process):
    """Returns the kernel's record of the peak of a process that still runs."""
    found = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())
    return int(found[1]) * 1024 / 1e6


def peak_megabytes_of_run(*words):
    """Returns the kernel's record of the peak of `arbutus run`, which includes its last moment."""
    # A process inherits the peak of its parent, so a small one starts the program.
    launcher = (
        "import resource, subprocess, sys;"
        "subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL);"
        "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)"
    )
    command = [sys.executable, "-S", "-c", launcher, PROGRAM, "run", *map(str, words)]
    return int(subprocess.check_output(command)) * 1024 / 1e6


LIMITS = [256, pytest.param(1000, marks=pytest.mark.nightly)]


@pytest.mark.parametrize("limit", LIMITS)
@pytest.mark.parametrize(("seed", "count"), [(1, 1), pytest.param(2, 2, marks=pytest.mark.nightly)])
def test_jobs_that_need_three_times_the_limit_share_it(tmp_path, limit, seed, count):
    jobs = list(all_kinds_of_jobs(limit).values())
    random.Random(seed).shuffle(jobs)
    roots = [empty(tmp_path), INPUTS / str(limit)][-count:]
    with Nodes(tmp_path, count, roots, options=["--memory", f"{limit}MB", "--slots", "4"]) as nodes:
        for job in [nodes.submit(*words) for words in jobs]:
            nodes.call("watch", job)
        peak = max(map(peak_megabytes, nodes.processes))
        print(f"peak of {count} nodes: {peak:.0f} of {limit} MB")
        assert peak <= 1.15 * limit
        assert nodes.metric(re.escape('arbutus_tasks_total{outcome="failed"}')) == 0


@pytest.mark.parametrize("limit", LIMITS)
def test_run_keeps_the_limit(tmp_path, limit):
    jobs = all_kinds_of_jobs(limit)
    for name in ["warped median", "large tiles", "model", "clip", "table", "server"]:
        words = [*jobs[name], "--memory", f"{limit}MB", "--threads", 4, "--out", tmp_path / name]
        peak = peak_megabytes_of_run(*words)
        print(f"peak of {name}: {peak:.0f} of {limit} MB")
        assert peak <= 1.15 * limit, name


def test_large_jobs_go_to_the_large_node_or_name_the_memory(tmp_path):
    scenes = write_rain(tmp_path / "scenes", 2, 64, places=2)
    model = write_forest(tmp_path / "forest.onnx", 40)
    refusal = r"loading model m needs about [23]\d\d MB of memory, and the limit is 192 MB"
    with pytest.raises(AssertionError, match=refusal):
        call("run", scenes, *model, "--memory", "192MB", "--out", tmp_path / "out")
    with Nodes(tmp_path, 2, tmp_path, options={0: ["--memory", "192MB"]}) as nodes:
        nodes.call("watch", nodes.submit(scenes, *model))
        assert nodes.metric(re.escape('arbutus_tasks_total{outcome="failed"}')) == 0
        assert peak_megabytes(nodes.processes[0]) <= 1.15 * 192
    with Nodes(tmp_path / "alone", 1, tmp_path, options=["--memory", "192MB"]) as nodes:
        assert re.match(refusal, nodes.wait_for_cause(nodes.submit(scenes, *model), "noMemory"))
        outputs = [word for n in range(10) for word in ("--expression", f"v{n} = rain + {n}")]
        assert "the largest has 192 MB" in nodes.wait_for_cause(nodes.submit(scenes, *outputs), "noMemory")
