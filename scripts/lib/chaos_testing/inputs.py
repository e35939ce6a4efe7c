"""Writes the scenes, the fields, the model and the function that the jobs use."""

import json
from pathlib import Path

import numpy as np
import rasterio  # type: ignore[import-untyped]
from onnx import TensorProto, helper

FUNCTION = """
def spread(ds):
    return (ds.ndvi.max("time") - ds.ndvi.min("time")).rename("spread")
"""


def _write_scene(path: Path, side: int, noise: np.random.Generator) -> str:
    path.parent.mkdir(parents=True, exist_ok=True)
    values = noise.integers(300, 5000, (2, side // 32, side // 32)).astype("uint16")
    grid = {"crs": "EPSG:32633", "transform": rasterio.Affine(10, 0, 500000, 0, -10, 5200000)}
    layout = {"count": 2, "width": side, "height": side, "dtype": "uint16", "tiled": True}
    with rasterio.open(path, "w", driver="GTiff", compress="zstd", **grid, **layout) as file:
        file.write(values.repeat(32, 1).repeat(32, 2))
        file.descriptions, file.scales = ("red", "nir"), (1e-4, 1e-4)
    return str(path)


def _write_series(folder: Path, count: int, side: int, noise: np.random.Generator) -> list[str]:
    first = np.datetime64("2024-01-01")
    return [_write_scene(folder / f"scene_{first + day}.tif", side, noise) for day in range(count)]


def _write_fields(path: Path) -> None:
    corners = [(500200 + 900 * x, 5199000 - 900 * y) for x in range(10) for y in range(10)]
    rings = [[[x, y], [x + 500, y], [x + 500, y + 500], [x, y + 500], [x, y]] for x, y in corners]
    features = [
        {
            "type": "Feature",
            "properties": {"name": f"field {number}"},
            "geometry": {"type": "Polygon", "coordinates": [ring]},
        }
        for number, ring in enumerate(rings)
    ]
    crs = {"type": "name", "properties": {"name": "EPSG:32633"}}
    path.write_text(json.dumps({"type": "FeatureCollection", "crs": crs, "features": features}))


def _write_model(path: Path) -> None:
    line = helper.make_node(
        "LinearRegressor", ["X"], ["y"], domain="ai.onnx.ml", coefficients=[-2.0, 3.0], intercepts=[0.5]
    )
    bands = helper.make_tensor_value_info("X", TensorProto.FLOAT, [None, 2])
    value = helper.make_tensor_value_info("y", TensorProto.FLOAT, [None, 1])
    graph = helper.make_graph([line], "line", [bands], [value])
    operators = [helper.make_opsetid("ai.onnx.ml", 1), helper.make_opsetid("", 15)]
    path.write_bytes(helper.make_model(graph, opset_imports=operators).SerializeToString())


def write_inputs(folder: Path) -> dict[str, list[str]]:
    """Writes all inputs, and returns the arguments of each kind of job."""
    noise = np.random.default_rng(1)
    land = _write_scene(folder / "land.tif", 2048, noise)
    dates = _write_series(folder / "dates", 14, 1024, noise)
    many = _write_series(folder / "many", 200, 64, noise)
    _write_fields(folder / "fields.geojson")
    _write_model(folder / "line.onnx")
    (folder / "methods.py").write_text(FUNCTION)
    outputs = [word for n in range(4) for word in ("--expression", f"e{n} = nir - {n} * red")]
    model = ["--model", f"line={folder}/line.onnx", "--expression", "v = line(red, nir)"]
    return {
        "mosaic": [dates[0], "--index", "ndvi"],
        "large": [land, *outputs, "--range", "-1,1"],
        "series": [*dates, "--each", "date", "--no-png"],
        "sheets": [dates[2], "--index", "savi", "--no-png", "--sheets", "512"],
        "table": [*dates[:6], "--fields", f"{folder}/fields.geojson"],
        "model": [dates[1], *model, "--no-png"],
        "function": [*dates[:3], "--each", "date", "--function", f"{folder}/methods.py:spread", "--no-png"],
        "many": [*many, "--select", "median"],
    }
