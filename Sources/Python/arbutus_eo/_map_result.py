"""Joins the map tiles of a finished result into the images of a notebook map."""

from __future__ import annotations

import io
import itertools
import math
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import urlencode

from PIL import Image

from ._errors import ArbutusError
from ._map_source import Box, Frame, View, latitude_at, mercator_y

if TYPE_CHECKING:
    from ._cluster_job import Job

_TILE_SIDE, _MAX_ZOOM = 256, 22


class ResultSource:
    """The rasters of a job.

    Args:
        opened: Returns a context in which a node serves the job.
        styles: The folder with the result's QGIS styles. A node that shows a folder without its scenes does
            not know the job's colour ranges.
    """

    def __init__(self, opened: Callable[[], AbstractContextManager[Job]], styles: Path | None = None) -> None:
        self._opened = opened
        with opened() as job:
            grid = job.client.ask(f"/jobs/{job.id}/tasks")
        if not grid.get("bbox"):
            raise ArbutusError("cannot show the result on a map, because its CRS has no place on the globe")
        self._area = Box.of(grid["bbox"])
        self._legends: dict[str, dict[str | None, dict[str, Any]]] = {}
        for legend in grid["indices"]:
            legend |= _colour_range(styles / f"{legend['name']}.qml") if styles else {}
            period = legend.get("period")
            output = legend["name"].removesuffix(f"_{period}") if period else legend["name"]
            self._legends.setdefault(output, {})[period] = legend

    def area(self) -> Box:
        return self._area

    def frames(self, view: View, is_wanted: Callable[[], bool]) -> Iterator[Frame]:
        output, legend = self._choice(view)
        count, columns, rows = _tiles(view, self._area.near(view.box))
        image = Image.new("RGBA", (len(columns) * _TILE_SIDE, len(rows) * _TILE_SIDE))
        query = {"index": legend["name"]} | ({"range": legend["range"]} if "range" in legend else {})
        with self._opened() as job:
            for column, row in itertools.product(columns, rows):
                if not is_wanted():
                    return
                name = f"{count.bit_length() - 1}/{column % count}/{row}.png?{urlencode(query)}"
                tile = Image.open(io.BytesIO(job.client.read(f"/jobs/{job.id}/tiles/{name}")))
                corner = (column - columns.start) * _TILE_SIDE, (row - rows.start) * _TILE_SIDE
                image.paste(tile.convert("RGBA"), corner)
        image.save(png := io.BytesIO(), "PNG")
        west, east = (360 * column / count - 180 for column in (columns.start, columns.stop))
        box = Box(west, latitude_at(rows.stop / count), east, latitude_at(rows.start / count))
        periods = [period for period in self._legends[output] if period]
        yield Frame(png.getvalue(), box, legend, list(self._legends), output, periods)

    def pixel(self, view: View, lon: float, lat: float) -> tuple[dict[str, Any], Sequence[str]]:
        name = self._choice(view)[1]["name"]
        with self._opened() as job:
            values = job.client.ask(f"/jobs/{job.id}/point/{lon},{lat}")["values"]
        return {value["index"]: value for value in values}[name], ()

    def _choice(self, view: View) -> tuple[str, dict[str, Any]]:
        """Returns the name of the chosen output, and the legend of its chosen period."""
        output = view.output or next(iter(self._legends))
        _check(output, "output", list(self._legends))
        legends = self._legends[output]
        _check(view.period, "period", [period for period in legends if period])
        return output, legends[view.period or list(legends)[-1]]


def _colour_range(style: Path) -> dict[str, Any]:
    """Returns the ends of a style's colour bar as fields of a legend. Classes and true colour have none."""
    text = style.read_text(encoding="utf-8") if style.exists() else ""
    ends = re.search(r'classificationMin="(\S+)" classificationMax="(\S+)"', text)
    return {"low": float(ends[1]), "high": float(ends[2]), "range": f"{ends[1]},{ends[2]}"} if ends else {}


def _check(name: str | None, kind: str, names: list[str]) -> None:
    if name and name not in names:
        known = names if len(names) <= 12 else [*names[:6], "…", *names[-5:]]
        remedy = f"use one of {', '.join(known)}" if names else "leave it out"
        raise ArbutusError(f'the result has no {kind} "{name}"; {remedy}')


def _tiles(view: View, area: Box) -> tuple[int, range, range]:
    """Returns the width of the world in tiles, and the columns and rows that show an area in a view."""
    # A view across the antimeridian may show both ends of a global raster.
    spans = [(max(view.box.west, area.west + x), min(view.box.east, area.east + x)) for x in (-360, 0, 360)]
    spans = [(west, east) for west, east in spans if west < east]
    south, north = max(view.box.south, area.south), min(view.box.north, area.north)
    if not spans or south >= north:
        raise ArbutusError("the view is outside the result's area; move it there")
    west, east = spans[0][0], spans[-1][1]
    zoom = round(math.log2(360 / (view.box.east - view.box.west) * view.width / _TILE_SIDE))
    count = 1 << max(0, min(_MAX_ZOOM, zoom))
    columns = range(math.floor((west + 180) / 360 * count), math.ceil((east + 180) / 360 * count))
    return count, columns, range(int(mercator_y(north) * count), int(mercator_y(south) * count) + 1)
