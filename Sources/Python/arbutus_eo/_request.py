"""A mosaic's request, from the words of the command line to the fields that program and nodes read."""

from __future__ import annotations

import glob
import json
import os
from collections.abc import Iterable, Mapping
from typing import Any, TypedDict, Union

from ._errors import ArbutusError

Path = Union[str, "os.PathLike[str]"]
Scenes = Union[Path, Iterable[Path]]
Names = Union[str, Iterable[str]]


class Options(TypedDict, total=False):
    """What a request may say beside its scenes and indices, for editors; the program checks the values."""

    title: str
    expression: Names | Mapping[str, str]
    bands: Mapping[str, int]
    stac: Names
    collection: Names
    limit: int
    datetime: str
    max_cloud: float
    bbox: str | Iterable[float]
    clip: Any
    fields: Any
    field_id: str
    crs: str
    resolution: float
    select: str
    each: str
    mask: str | Iterable[int]
    mask_file: str
    mask_kind: str
    mask_buffer: float
    offset: float
    clamp: str
    resampling: str
    averaging: str
    colormap: str
    range: Iterable[float]
    png: bool
    overlay: bool
    provenance: bool
    on_error: str
    sheets: int


def fields(scenes: Scenes, options: Mapping[str, Any]) -> dict[str, Any]:
    """The request as `arbutus run --print-request-schema` describes it. Who reads it, checks it."""
    request = {name: value for name, value in options.items() if value is not None}
    request["scenes"] = [path for scene in _list(scenes) for path in _found(os.fspath(scene))]
    if "index" in request:
        request["indices"] = [part for name in _list(request.pop("index")) for part in name.split(",")]
    if "expression" in request:
        request["expressions"] = _expressions(request.pop("expression"))
    if "collection" in request:
        request["collections"] = _list(request.pop("collection"))
    wanted = ("stac", "collections", "limit")
    search: dict[str, Any] = {name: request.pop(name) for name in wanted if name in request}
    if search:
        if "stac" in search:  # the later ones fill what the first one lacks
            search["stac"], *others = _list(search["stac"])
            search |= {"also": others} if others else {}
        request["search"] = search
    for name, read in {"clip": _area, "fields": outlines, "bbox": _numbers}.items():
        if name in request:
            request[name] = read(request[name])
    return request


def dumps(value: Any) -> str:
    """JSON, also of numpy's numbers and a frame's dates."""
    return json.dumps(value, default=lambda other: other.item() if hasattr(other, "item") else str(other))


def outlines(fields: Any) -> str:
    """The path of a file of fields, or their GeoJSON as text."""
    is_frame = hasattr(fields, "iterfeatures")
    shape = _area(fields.reset_index() if is_frame and fields.index.name not in [None, *fields] else fields)
    for feature in shape["features"] if is_frame else ():  # a row's number is a name if no column has any
        feature["properties"].setdefault("index", feature.pop("id"))
        del feature["bbox"]  # a quarter of the text
    return shape.strip() if isinstance(shape, str) else dumps(shape)


def _list(value: Any) -> list[Any]:
    return [value] if isinstance(value, (str, os.PathLike)) else list(value)


def _numbers(value: Any) -> list[float]:
    return [float(part) for part in (value.split(",") if isinstance(value, str) else value)]


def _found(path: str) -> list[str]:
    """The scenes of a pattern such as `scenes/*.SAFE`, which no shell has resolved here."""
    path = os.path.expanduser(path)
    if not glob.has_magic(path) or "://" in path or os.path.exists(path):
        return [path]
    found = sorted(glob.glob(path))
    if not found:
        raise ArbutusError(f"no scene matches {path}; check the path")
    return found


def _expressions(value: Names | Mapping[str, str]) -> list[dict[str, str]]:
    """`"osavi=1.16*(nir-red)/(nir+red+0.16)"`, several of these, or names with their formulas."""
    pairs = value.items() if isinstance(value, Mapping) else (text.split("=", 1) for text in _list(value))
    return [dict(zip(("name", "formula"), pair)) for pair in pairs]


def _area(clip: Any) -> Any:
    """The path of a file, or the GeoJSON of a dictionary or an object of shapely or geopandas."""
    if hasattr(clip, "to_crs") and clip.crs is not None:  # geopandas: GeoJSON is in degrees
        clip = clip.to_crs(4326)
    shape = getattr(clip, "__geo_interface__", clip)
    return os.path.expanduser(os.fspath(shape)) if isinstance(shape, (str, os.PathLike)) else shape
