"""Converts keyword arguments into the request that the program and the nodes read."""

from __future__ import annotations

import glob
import json
import os
from collections.abc import Iterable, Mapping, Set
from datetime import datetime, time, timedelta, timezone
from typing import Any

from ._errors import ArbutusError
from ._functions import function_fields
from ._items import scenes_in
from ._job_inputs import JobInput, located
from ._models import model_of
from ._options import Names, Path
from ._shapes import outlines

Scenes = Any  # paths, addresses and STAC items: one, or any iterable


def fields(scenes: Scenes, options: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the request in the form of `arbutus run --print-request-schema`. Its receiver validates it.

    STAC items remain in the list of scenes as dictionaries.
    """
    request = {name: value for name, value in located(options).items() if value is not None}
    searched = _searched(scenes, request)
    given = scenes_in(() if searched else scenes)
    request["scenes"] = [
        one for scene in given for one in (_found(scene) if isinstance(scene, str) else [scene])
    ]
    if "index" in request:
        request["indices"] = [part for name in _list(request.pop("index")) for part in _indices(name)]
    if "expression" in request:
        request["expressions"] = _expressions(request.pop("expression"))
    if "let" in request:
        request["lets"] = _expressions(request.pop("let"))
    if "rgb" in request:
        request["rgb"] = [part for text in _list(request["rgb"]) for part in _indices(text)]
    if "model" in request:
        if not isinstance(request["model"], (Mapping, str, list, tuple)):
            raise ArbutusError('the model has no name for formulas to use; write model={"crop": estimator}')
        models = _expressions(request.pop("model"))
        request["models"] = {one["name"]: model_of(one.get("formula", "")) for one in models}
    if "layer" in request:
        layers = _expressions(request.pop("layer"))
        request["layers"] = {one["name"]: _layer(one.get("formula", "")) for one in layers}
    function_fields(request)
    if isinstance(request.get("like"), (str, os.PathLike)):
        request["like"] = os.path.expanduser(request["like"])
    for name in ("keep", "field_place", "columns", "statistics"):
        if isinstance(request.get(name), str):
            request[name] = request[name].split(",")
    if "select" in request:
        request["select"] = ",".join(_list(request["select"]))
    if "collection" in request:
        request["collections"] = _list(request.pop("collection"))
    wanted = ("stac", "collections", "limit")
    search: dict[str, Any] = {name: request.pop(name) for name in wanted if name in request}
    if search:
        if "stac" in search:  # the later ones fill what the first one lacks
            search["stac"], *others = _list(search["stac"])
            search |= {"also": others} if others else {}
        request["search"] = search
    readers = {
        "bbox": _numbers,
        "datetime": _dates,
        "crs": _system,
        "field_crs": _system,
        "product": _product,
        "type": _type,
    }
    for name, read in readers.items():
        if name in request:
            request[name] = read(request[name])
    for name in {"clip", "fields"} & set(request):
        request[name] = outlines(request[name], name, is_placed=name == "fields" and "field_crs" in request)
    return searched | request


def view_fields(
    view: str | Iterable[float] | None, size: int | tuple[int, int], output: str | None, period: str | None
) -> dict[str, Any]:
    """Returns the view of a preview in the form of the HTTP API."""
    width, height = size if isinstance(size, Iterable) else (size, size)
    names = {key: str(name) for key, name in (("output", output), ("period", period)) if name is not None}
    return {"width": width, "height": height, **names, **({} if view is None else {"bbox": _numbers(view)})}


def _searched(scenes: Any, request: dict[str, Any]) -> dict[str, Any]:
    """Returns request fields that keep search results tied to their catalogue, which signs their URLs."""
    if "item" not in getattr(scenes, "columns", ()) or "request" not in scenes.attrs:
        return {}
    if scenes.empty:
        raise ArbutusError("the DataFrame of scenes is empty")
    search = json.loads(scenes.attrs["request"])
    found = {(scene["collection"], scene["id"]): scene for scene in search["found"]}
    rows = [(item.get("collection"), item["id"]) for item in scenes["item"]]
    if not found.keys() >= set(rows):
        return {}
    area = [] if request.keys() & {"bbox", "clip", "fields", "like"} else ["bbox", "clip"]
    kept = {name: search[name] for name in ["search", "datetime", "product", *area] if name in search}
    return kept | {"found": [found[row] for row in rows]}


def _layer(layer: Any) -> Any:
    if isinstance(layer, JobInput):
        return layer.location
    if isinstance(layer, (str, os.PathLike)):
        return os.path.expanduser(layer)
    if not hasattr(layer, "isel"):
        raise ArbutusError(f"a layer must be a path or an xarray DataArray, not {type(layer).__name__}")
    if len(getattr(layer, "data_vars", ())) > 1 or sum(n > 1 for n in layer.sizes.values()) > 2:
        raise ArbutusError(
            "a layer must have one band and one date; select them first, for example with isel"
        )
    return layer


def dumps(value: Any) -> str:
    """Serialises a value as JSON, including numpy numbers and any iterable."""

    def plain(other: Any) -> Any:
        if hasattr(other, "tolist"):
            return other.tolist()
        if isinstance(other, Mapping):
            return dict(other)
        return (
            sorted(other)
            if isinstance(other, Set)
            else list(other)
            if isinstance(other, Iterable)
            else str(other)
        )

    return json.dumps(value, default=plain)


def _dates(value: Any) -> str:
    """Formats a year, a date, a period, or a (start, end) pair in which one side may be None."""
    if isinstance(value, Iterable) and not isinstance(value, str):
        ends = list(value)
        if len(ends) != 2:
            raise ArbutusError(
                f"datetime has {len(ends)} values; pass one date or period, or a (start, end) pair"
            )
        return "/".join(".." if end is None else _dates(end) for end in ends)
    if hasattr(value, "start_time"):  # a period of pandas, which may be a quarter or a week
        return f"{value.start_time:%Y-%m-%d}/{value.end_time:%Y-%m-%d}"
    if hasattr(value, "astype") and "T" in str(value):  # a moment of numpy
        value = value.astype("datetime64[s]").item()
    if not isinstance(value, datetime):
        return str(value)
    moment = value.astimezone(timezone.utc) if value.tzinfo else value
    is_day = value.tzinfo is None and moment.time() == time()
    return moment.strftime("%Y-%m-%d" if is_day else "%Y-%m-%dT%H:%M:%SZ")


def _type(value: Any) -> str:
    """Formats a data type, which may be one of numpy."""
    return str(getattr(value, "__name__", None) or getattr(value, "name", value))


def interval(every: str | timedelta) -> str:
    """Formats the interval of a schedule in its largest whole unit."""
    if not isinstance(every, timedelta):
        return every
    for unit, seconds in {"d": 86400, "h": 3600, "m": 60}.items():
        if every.total_seconds() % seconds == 0:
            return f"{every.total_seconds() / seconds:.0f}{unit}"
    return f"{every.total_seconds():g}s"


def _product(product: Path) -> str:
    """Returns a product's name, or the text of a profile file so that the nodes do not need the file."""
    text = os.fspath(product)
    if not text.lower().endswith((".yaml", ".yml")) or "\n" in text:
        return text
    try:
        with open(os.path.expanduser(text), encoding="utf-8-sig") as file:
            return file.read()
    except (OSError, UnicodeError) as error:
        raise ArbutusError(f"cannot read the profile {text}: {error}") from None


def _system(crs: Any) -> str:
    """Formats a CRS that is given as an EPSG code or as a pyproj, rasterio or odc-geo object."""
    if hasattr(crs, "to_epsg"):
        crs = crs.to_epsg() or crs.to_wkt()
    return f"EPSG:{crs}" if str(crs).isdigit() else str(crs)


def _list(value: Any) -> list[Any]:
    return [value] if isinstance(value, (str, os.PathLike)) else list(value)


def _numbers(value: Any) -> list[float]:
    return [float(part) for part in (value.split(",") if isinstance(value, str) else value)]


def _found(path: str) -> list[str]:
    """Expands a glob pattern such as `scenes/*.SAFE`."""
    path = os.path.expanduser(path)
    if not glob.has_magic(path) or "://" in path or os.path.exists(path):
        return [path]
    found = sorted(glob.glob(path))
    if not found:
        raise ArbutusError(f"no scene matches {path}; check the path")
    return found


def _indices(text: str) -> list[str]:
    """Splits a list at its commas, except for commas inside the parentheses of a formula."""
    parts: list[str] = []
    for part in text.split(","):
        is_open = parts and parts[-1].count("(") > parts[-1].count(")")
        parts.append(f"{parts.pop()},{part}" if is_open else part)
    return [part.strip() for part in parts]


def _expressions(value: Names | Mapping[str, str]) -> list[dict[str, str]]:
    """Parses one `"NAME=FORMULA"` string, a list of them, or a mapping from names to formulas."""
    if isinstance(value, Mapping):
        return [{"name": name, "formula": formula} for name, formula in value.items()]
    return [dict(zip(("name", "formula"), map(str.strip, text.split("=", 1)))) for text in _list(value)]
