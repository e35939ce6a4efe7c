"""Converts clips and zones from geopandas, shapely and odc-geo objects to GeoJSON in their own CRS."""

from __future__ import annotations

import json
import math
import os
from collections.abc import Iterable, Iterator, Mapping
from io import BytesIO
from numbers import Real
from pathlib import Path
from typing import Any
from zipfile import ZIP_DEFLATED, ZipFile

from ._errors import ArbutusError

_KINDS = dict.fromkeys(["integer", "floating", "mixed-integer-float", "decimal"], "number")
_KINDS |= {"boolean": "boolean", "datetime": "datetime"}


def outlines(value: Any, option: str = "fields", is_placed: bool = False) -> str:
    """Returns a path or GeoJSON text. Coordinates are not reprojected, so straight edges stay straight."""
    if isinstance(value, (str, os.PathLike)):
        path: str = os.path.expanduser(os.fspath(value).strip())
        if not path.lower().endswith((".parquet", ".geoparquet", ".pq")):
            return path
        value = _parquet(path)
    if not hasattr(value, "__geo_interface__") and hasattr(value, "geometry"):  # a row of a frame
        value = value.geometry
    if hasattr(value, "to_csv") and hasattr(value, "columns") and not hasattr(value, "to_crs"):
        raise ArbutusError(
            f"{option} is a DataFrame without geometries; convert it, as in geopandas.GeoDataFrame(frame, "
            "geometry=geopandas.points_from_xy(frame.longitude, frame.latitude), crs=4326)"
        )
    shape = (
        _frame(value, option)
        if hasattr(value, "to_crs") and hasattr(value, "index")
        else _plain(value, option)
    )
    crs = getattr(value, "crs", None)
    if crs is not None and (code := crs.to_epsg()) != 4326:
        name = f"urn:ogc:def:crs:EPSG::{code}" if code else crs.to_wkt()
        shape = {**shape, "crs": {"type": "name", "properties": {"name": name}}}
    elif (
        "crs" not in shape
        and not is_placed
        and any(abs(x) > 540 or abs(y) > 90.001 for x, y in _first_corners(shape))
    ):
        raise ArbutusError(
            f"{option} has no CRS, and its coordinates are not longitude and latitude; set the CRS, as in "
            "geopandas.GeoSeries(shapes, crs=32633)"
        )
    return json.dumps(shape, default=lambda other: other.tolist() if hasattr(other, "tolist") else str(other))


def _parquet(path: str) -> Any:
    try:
        import geopandas

        return geopandas.read_parquet(path)
    except ImportError:
        raise ArbutusError(
            f"cannot read {path} without geopandas and pyarrow; run pip install geopandas pyarrow"
        ) from None
    except (OSError, ValueError) as error:
        raise ArbutusError(f"cannot read {path} as GeoParquet: {error}") from None


def packed(path: str) -> bytes:
    """Returns the bytes of a file. For a Shapefile, it returns a zip archive with all its parts."""
    file = Path(path)
    if file.suffix.lower() != ".shp":
        return file.read_bytes()
    names = [f"{file.stem}.{ending}".lower() for ending in ("shp", "shx", "dbf", "prj", "cpg")]
    content = BytesIO()
    with ZipFile(content, "w", ZIP_DEFLATED, strict_timestamps=False) as archive:
        for part in file.parent.iterdir():
            if part.name.lower() in names:
                archive.write(part, part.name)
    return content.getvalue()


def _collection(features: list[dict[str, Any]]) -> dict[str, Any]:
    return {"type": "FeatureCollection", "features": features}


def _feature(geometry: Any, properties: dict[str, Any]) -> dict[str, Any]:
    shape = None if getattr(geometry, "is_empty", False) else getattr(geometry, "__geo_interface__", geometry)
    return {"type": "Feature", "properties": properties, "geometry": shape}


def _plain(value: Any, option: str) -> dict[str, Any]:
    shape = getattr(value, "__geo_interface__", value)
    if isinstance(shape, Mapping):
        return dict(shape)
    parts: list[Any] = (
        [getattr(part, "__geo_interface__", part) for part in shape] if isinstance(shape, Iterable) else []
    )
    if not parts or not all(isinstance(part, Mapping) for part in parts):
        remedy = "; for a rectangle, use bbox" if option == "clip" else ""
        raise ArbutusError(
            f"{option} must be a path, GeoJSON, a shapely geometry or a GeoDataFrame, not "
            f"{type(value).__name__}{remedy}"
        )
    return _collection([dict(part) if "geometry" in part else _feature(part, {}) for part in parts])


def _frame(frame: Any, option: str) -> dict[str, Any]:
    """Converts a GeoDataFrame to GeoJSON. Only scalar columns are kept, formatted by `astype(str)`.

    Non-integer numbers stay numeric, so that the program does not choose them to identify the zones.
    """
    import pandas

    names: dict[str, list[Any]] = {}
    kinds: dict[str, str] = {}
    if option == "fields":
        columns = list(frame.items()) if hasattr(frame, "columns") else []
        for level, name in reversed(list(enumerate(frame.index.names))):
            if name not in [None, *(name for name, _ in columns)]:  # several levels come last as names
                place = 0 if frame.index.nlevels == 1 else len(columns)
                columns.insert(place, (name, frame.index.get_level_values(level).to_series()))
        for name, column in columns:
            if column.dtype.name != "geometry" and column.map(pandas.api.types.is_scalar).astype(bool).all():
                kinds[str(name)] = _KINDS.get(
                    pandas.api.types.infer_dtype(column.dropna().astype(object)), "text"
                )
                pairs = zip(column.astype(str), column.isna())
                spell: Any = _fraction if pandas.api.types.is_float_dtype(column) else str
                names[str(name)] = [None if is_missing else spell(text) for text, is_missing in pairs]
        names.setdefault("index", [str(number) for number in frame.index])  # where no column tells them apart
    rows = enumerate(frame.geometry)
    features = [_feature(shape, {name: names[name][row] for name in names}) for row, shape in rows]
    return _collection(features) | ({"arbutus:kinds": kinds} if names else {})


def _fraction(text: str) -> Any:
    return float(text) if math.isfinite(float(text)) and not float(text).is_integer() else text


def _first_corners(shape: Any) -> Iterator[tuple[float, float]]:
    """Yields the first vertex of each geometry. Invalid geometries are left for the program to report."""
    if not isinstance(shape, Mapping):
        return
    for part in [shape.get("geometry"), *(shape.get("features") or ()), *(shape.get("geometries") or ())]:
        yield from _first_corners(part)
    corner = shape.get("coordinates")
    while isinstance(corner, (list, tuple)) and corner and isinstance(corner[0], (list, tuple)):
        corner = corner[0]
    if isinstance(corner, (list, tuple)) and len(corner) > 1 and all(isinstance(n, Real) for n in corner):
        yield corner[0], corner[1]
