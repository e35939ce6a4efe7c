"""Serves a STAC API with any number of tiny scenes, which it computes on demand.

Each sheet has 10 x 10 places with a scene on each of ten dates. The places keep away from the sheet's edges,
so that a search with a margin finds no scenes of a neighbour. Scenes are numbered by sheet, place and date.
"""

from __future__ import annotations

import datetime
import json
import math
import re
import struct
import zlib
from typing import Any

from network_archive import WGS_84, Archive, ArchiveHandler, geotiff

COLLECTION = "heights"
# These lengths are in pixels.
SHEET, SCENE, MARGIN, SPACING = 512, 16, 96, 32
# The size of a pixel in degrees is a power of two, so that all coordinates are exact.
PIXEL = 2.0**-13
WEST, NORTH = 10, 50
ACROSS = 10
PLACES = ACROSS**2
DATES = [f"2024-{month:02}-15T10:00:00Z" for month in range(1, 11)]
SCENES_PER_SHEET = PLACES * len(DATES)

# West, south, east and north.
Box = tuple[float, float, float, float]


def value_of(scene: int) -> int:
    """Returns the value of all pixels of a scene."""
    return 1 + scene % 2999


def _overlap(one: Box, other: Box) -> bool:
    return one[0] <= other[2] and other[0] <= one[2] and one[1] <= other[3] and other[1] <= one[3]


def _area_of(query: dict[str, Any]) -> Box:
    """Returns the area of a search. A geometry counts as its bounding box."""
    numbers = query.get("intersects", {}).get("coordinates") or query.get("bbox", [-180, -90, 180, 90])
    while isinstance(numbers[0], list):
        numbers = [inner for outer in numbers for inner in outer]
    return min(numbers[::2]), min(numbers[1::2]), max(numbers[::2]), max(numbers[1::2])


def _dates_in(interval: str) -> list[int]:
    def seconds(text: str, if_open: float = 0) -> float:
        return if_open if text in ("", "..") else datetime.datetime.fromisoformat(text).timestamp()

    ends = interval.split("/")
    first, last = seconds(ends[0], -math.inf), seconds(ends[-1], math.inf)
    return [number for number, date in enumerate(DATES) if first <= seconds(date) <= last]


class SyntheticCatalogue(Archive):
    """Serves the items and the files of a rectangle of sheets."""

    def __init__(self, host: str, sheets: int) -> None:
        super().__init__(host, b"")
        self.RequestHandlerClass = _Handler
        rows = max(rows for rows in range(1, math.isqrt(sheets) + 1) if sheets % rows == 0)
        self.sheets, self.columns = sheets, sheets // rows
        self.bbox = [WEST, NORTH - rows * SHEET * PIXEL, WEST + self.columns * SHEET * PIXEL, NORTH]
        # This has the number of items on each page that was served.
        self.pages: list[int] = []
        # A sheet is added whenever its last item is served, so a sample of a search does not count.
        self.searched_sheets: list[int] = []

    def _box(self, sheet: int, x: int = 0, y: int = 0, side: int = SHEET) -> Box:
        row, column = divmod(sheet, self.columns)
        west, north = WEST + (column * SHEET + x) * PIXEL, NORTH - (row * SHEET + y) * PIXEL
        return west, north - side * PIXEL, west + side * PIXEL, north

    def footprint(self, place: int) -> Box:
        row, column = divmod(place % PLACES, ACROSS)
        return self._box(place // PLACES, MARGIN + column * SPACING, MARGIN + row * SPACING, SCENE)

    def scene_at(self, path: str) -> bytes | None:
        if not (name := re.fullmatch(r"/scene-(\d+)\.tif", path)):
            return None
        west, _, _, north = self.footprint(int(name[1]) // len(DATES))
        data = zlib.compress(struct.pack("<H", value_of(int(name[1]))) * SCENE**2, 1)
        return geotiff(SCENE, data, (west, north), PIXEL, WGS_84, header_bytes=512)

    def _item(self, scene: int) -> dict[str, Any]:
        place, date = divmod(scene, len(DATES))
        west, south, east, north = box = self.footprint(place)
        ring = [[west, south], [east, south], [east, north], [west, north], [west, south]]
        asset = {"href": f"{self.url}/scene-{scene}.tif", "type": "image/tiff", "roles": ["data"]}
        return {
            "type": "Feature",
            "stac_version": "1.0.0",
            "id": f"scene-{scene}",
            "collection": COLLECTION,
            "bbox": box,
            "geometry": {"type": "Polygon", "coordinates": [ring]},
            "properties": {"datetime": DATES[date]},
            "assets": {"height": asset},
            "links": [],
        }

    def search(self, query: dict[str, Any]) -> dict[str, Any]:
        """Returns one page of the results of a search."""
        area, dates = _area_of(query), _dates_in(query.get("datetime", ""))
        places = [
            place
            for sheet in range(self.sheets)
            if _overlap(area, self._box(sheet))
            for place in range(sheet * PLACES, (sheet + 1) * PLACES)
            if _overlap(area, self.footprint(place))
        ]
        matched, start = len(places) * len(dates), int(query.get("token", 0))
        end = min(matched, start + query.get("limit", 10))
        scenes = [places[n // len(dates)] * len(DATES) + dates[n % len(dates)] for n in range(start, end)]
        self.pages.append(len(scenes))
        self.searched_sheets += [n // SCENES_PER_SHEET for n in scenes if (n + 1) % SCENES_PER_SHEET == 0]
        following = query | {"token": str(end)}
        link = {"rel": "next", "href": f"{self.url}/search", "method": "POST", "body": following}
        return {
            "type": "FeatureCollection",
            "numberMatched": matched,
            "numberReturned": len(scenes),
            "features": [self._item(scene) for scene in scenes],
            "links": [link] if end < matched else [],
        }


class _Handler(ArchiveHandler):
    server: SyntheticCatalogue

    def do_GET(self) -> None:
        if self.path.partition("?")[0] == "/collections":
            return self._answer_json({"collections": [{"id": COLLECTION}], "links": []})
        super().do_GET()

    def do_POST(self) -> None:
        query = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self._answer_json(self.server.search(query))

    def _answer_json(self, document: dict[str, Any]) -> None:
        self.answer(200, json.dumps(document).encode(), {"Content-Type": "application/json"})
