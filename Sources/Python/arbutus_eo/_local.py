"""Runs jobs on this machine."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

from ._cubes import write_cube
from ._function_chunks import Chunk, receive
from ._functions import axes_of
from ._grids import empty_raster, frame_of
from ._job_inputs import access
from ._keywords import takes_options
from ._mosaic import Mosaic
from ._options import Names, Options
from ._program import answer, call, program
from ._request import Scenes, dumps, fields

if TYPE_CHECKING:
    import xarray
    from typing_extensions import Unpack


def main() -> None:
    """Runs the bundled program. This is the entry point of the wheel's `arbutus` command."""
    path = program()
    os.execv(path, [path, *sys.argv[1:]])


@takes_options
def run(
    scenes: Scenes = (),
    *,
    index: Names | None = None,
    out: str | os.PathLike[str] = "mosaic",
    progress: bool = True,
    threads: int | None = None,
    memory: str | None = None,
    store: str | os.PathLike[str] | None = None,
    config: str | os.PathLike[str] | None = None,
    verify_inputs: bool = False,
    **options: Unpack[Options],
) -> Mosaic:
    """Runs a job on this machine and returns the result as a `Mosaic`.

    If the job is interrupted, call `run` again with the same arguments to resume it.

    Args:
        scenes: The input scenes. These can be paths of SAFE products, band folders or rasters; a glob pattern
            such as `"scenes/*"`; STAC items as pystac objects or dictionaries; a STAC collection or search;
            the DataFrame that `search` returns; or xarray DataArrays and Datasets.
        index: One index or a list of indices (default: `"ndvi"`). Write a custom index as `"NAME = FORMULA"`.
        out: The output folder. A later run replaces the files in it, but a `Mosaic` object from an earlier
            run still returns its original data.
        progress: Whether to show a progress bar.
        threads: The number of threads (default: all cores).
        memory: The memory limit, such as `"8GB"` or `"60%"`.
        store: The cache folder for finished tasks and downloads.
        config: The path of a settings file that defines additional catalogues.
        verify_inputs: Whether to verify the checksums of SAFE products before the job starts.
        options: The options of `arbutus run`, with underscores instead of hyphens. Examples are
            `stac="earth-search"`, `bbox=(west, south, east, north)`, `datetime="2024-07"`, `max_cloud=20`,
            `each="month"`, `select="median"` and `expression="sr=nir/red"`.

    Some options also accept Python objects:

    - `clip` takes the path of a vector file, GeoJSON, a shapely geometry or a GeoDataFrame.
    - `fields` takes the same types as `clip`. The job then computes zonal statistics instead of rasters, and
      `Mosaic.table()` returns them.
    - `scenes`, `layer`, `like` and `mask_file` take an earlier `Mosaic` or `Job`, or its `output(name)`.
    - `model` maps names to models, as in `model={"crop": estimator}`. A model is the path of an ONNX file, or
      any estimator that `save_model` accepts.
    - `function` takes a Python function that receives an xarray Dataset and returns one. It is called for
      each chunk of the mosaic, with `margin` extra pixels on every side. Use `chunk` to get a sample input.

    Raises:
        ArbutusError: The job failed, or its options are invalid.
    """
    given = {"out": os.fspath(out), "threads": threads, "memory": memory, "store": store, "config": config}
    words = [
        f"--{name}={os.path.expanduser(str(value))}" for name, value in given.items() if value is not None
    ]
    words += ["--verify-inputs"] if verify_inputs else []
    with written(scenes, {"index": index, **options}) as request:
        words += allowing(options)
        call(
            "run",
            "--request",
            "-",
            *words,
            text=request,
            progress=progress,
            variables=access(scenes, options),
        )
    mosaic = Mosaic(out)
    mosaic._like = frame_of(options.get("like"))
    if progress:
        mosaic._say_notes()
    return mosaic


@takes_options
def chunk(
    scenes: Scenes = (),
    *,
    index: Names | None = None,
    at: tuple[float, float] | None = None,
    config: str | os.PathLike[str] | None = None,
    **options: Unpack[Options],
) -> xarray.Dataset:
    """Returns one chunk of a job as an xarray Dataset, exactly as the job's function would receive it.

    Use the result to develop or debug a function for `run(function=…)`. Its `encoding["properties"]` is
    what a function receives as `properties`.

    Args:
        at: The longitude and latitude of a point in the chunk (default: a chunk that has valid data).
        options: The same options as for `run`. If they include a function, it is not called.
    """
    inputs = {name: value for name, value in options.items() if not name.startswith("function")}
    words = configured(config) + ([f"--at={at[0]},{at[1]}"] if at else [])
    with TemporaryDirectory(prefix="arbutus-") as folder, written(scenes, {"index": index, **inputs}) as text:
        words += ["--save", f"{folder}/chunk"]
        answer("chunk", "--request", "-", *words, text=text, variables=access(scenes, options))
        with open(f"{folder}/chunk", "rb") as file:
            found = Chunk(file, receive(file) or {}, axes_of(options.get("like")))
    return found.dataset(found.inner)


def configured(config: str | os.PathLike[str] | None) -> list[str]:
    return [f"--config={os.path.expanduser(config)}"] if config else []


def allowing(options: Mapping[str, Any]) -> list[str]:
    """Returns the flags that allow the request's function to run with this process's interpreter."""
    return [] if options.get("function") is None else ["--allow-function", f"--python={sys.executable}"]


@contextmanager
def written(scenes: Scenes, options: Mapping[str, Any]) -> Iterator[str]:
    """Yields a request as JSON. STAC items, arrays, models and grids are written to temporary files."""
    request = fields(scenes, options)
    with TemporaryDirectory(prefix="arbutus-") as folder:
        write_arrays(request, folder)
        for number, scene in enumerate(request["scenes"]):
            if not isinstance(scene, str):
                request["scenes"][number] = f"{folder}/item-{number}.json"
                Path(request["scenes"][number]).write_text(dumps(scene), encoding="utf-8")
        for number, (name, model) in enumerate(request.get("models", {}).items()):
            if isinstance(model, bytes):
                request["models"][name] = f"{folder}/model{number}.onnx"
                Path(request["models"][name]).write_bytes(model)
        yield dumps(request)


def write_arrays(request: dict[str, Any], folder: str) -> None:
    """Replaces the arrays and the grid object of a request with files in a folder."""
    for number, scene in enumerate(request["scenes"]):
        if hasattr(scene, "isel"):
            request["scenes"][number] = write_cube(scene, Path(folder, f"array{number}.zarr"))
    for number, (name, layer) in enumerate(request.get("layers", {}).items()):
        if not isinstance(layer, str):
            request["layers"][name] = write_cube(layer, Path(folder, f"layer{number}.zarr"))
    if not isinstance(request.get("like", ""), str):
        Path(folder, "like.vrt").write_text(empty_raster(request["like"]), encoding="utf-8")
        request["like"] = f"{folder}/like.vrt"
