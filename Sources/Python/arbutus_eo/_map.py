"""Puts a request or a result on a notebook map. Importing this module requires ipyleaflet."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext
from typing import TYPE_CHECKING, Any

from ._cluster_job import _JobMosaic
from ._errors import ArbutusError
from ._folder_viewer import FolderViewer
from ._map_request import RequestSource
from ._map_source import MapSource

try:
    import ipyleaflet

    from ._map_layer import MapLayer, fitted
    from ._map_result import ResultSource
except ImportError as error:
    raise ImportError(
        f"the package {error.name} is missing; run pip install 'arbutus_eo[map]', and reload the page"
    ) from None

if TYPE_CHECKING:
    from ._client import Client
    from ._mosaic import Mosaic


def request_map(
    connect: Callable[[], Client],
    request: dict[str, Any],
    map: Any,
    name: str | None,
    output: str | None,
    period: str | None,
    files: object = None,
) -> Any:
    """Returns a map with a layer that previews a request. `files` keeps the request's temporary files."""
    _check(map)
    # A function is tried on a sample, which a search without an area takes from the middle of the map.
    middle = None if map is None else [at + side for side in (-0.01, 0.01) for at in map.center[::-1]]
    source = RequestSource(connect, connect()._inputs(request, middle), files)
    return _with_layer(source, map, name or request.get("title") or "Preview", output, period)


def result_map(mosaic: Mosaic, map: Any, name: str | None, output: str | None, period: str | None) -> Any:
    """Returns a map with a layer that shows a finished result."""
    _check(map)
    if not mosaic._files("image"):
        raise ArbutusError(
            "the result has no rasters to show: either no pixel is valid, "
            "or the job made tables, which table() returns"
        )
    if isinstance(mosaic, _JobMosaic):
        source = ResultSource(lambda: nullcontext(mosaic.job))
    else:
        source = ResultSource(FolderViewer(mosaic._kept).opened, styles=mosaic._kept.folder)
    return _with_layer(
        source, map, name or mosaic.item["properties"].get("title") or "Result", output, period
    )


def _check(map: Any) -> None:
    if map is not None and not isinstance(map, ipyleaflet.Map):
        kind = f"{type(map).__module__}.{type(map).__name__}"
        raise ArbutusError(f"map must be an ipyleaflet.Map or a leafmap.leafmap.Map, not {kind}")
    if map is not None and map.crs["name"] != "EPSG3857":
        raise ArbutusError(f"the map has the CRS {map.crs['name']}; use a map in Web Mercator, the default")


def _with_layer(source: MapSource, map: Any, name: str, output: str | None, period: str | None) -> Any:
    if map is None:
        center, zoom = fitted(area) if (area := source.area()) else ([20, 0], 2)
        map = ipyleaflet.Map(center=center, zoom=zoom, scroll_wheel_zoom=True)
        map.add(ipyleaflet.ScaleControl(position="bottomleft", imperial=False))
    map.add(MapLayer(source, map, name=name, output=output, period=None if period is None else str(period)))
    return map
