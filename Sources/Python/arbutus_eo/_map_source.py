"""Defines what a layer of a notebook map needs from a request or a result."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol

# Web Mercator ends at about this latitude.
MAX_LATITUDE = 85.05


class Box(NamedTuple):
    """A bounding box in degrees. East exceeds west, and both may lie beyond 180°, as on a web map."""

    west: float
    south: float
    east: float
    north: float

    @staticmethod
    def of(bbox: Sequence[float]) -> Box:
        """Converts a bounding box whose west may exceed its east, because it crosses the antimeridian."""
        west, south, east, north = bbox
        return Box(west, south, east + 360 * (east < west), north)

    def near(self, other: Box) -> Box:
        """Moves the box to the copy of the world that is nearest to another box."""
        shift = 360 * round((other.west + other.east - self.west - self.east) / 720)
        return self._replace(west=self.west + shift, east=self.east + shift)


@dataclass(frozen=True)
class View:
    """The visible part of a map, its size on the screen, and the raster that the user has chosen."""

    box: Box
    width: int
    height: int
    output: str | None
    period: str | None


@dataclass(frozen=True)
class Frame:
    """A PNG in Web Mercator with its description. `legend` and `numbers` are those of the HTTP API."""

    png: bytes
    box: Box
    legend: dict[str, Any]
    outputs: list[str]
    output: str
    periods: list[str]
    numbers: dict[str, Any] | None = None
    approximate: Sequence[str] = ()
    warnings: Sequence[str] = ()


class MapSource(Protocol):
    """A request or a result. The methods may block, and several threads call them at once."""

    def area(self) -> Box | None:
        """Returns the whole area, or None for a search that follows the view."""

    def frames(self, view: View, is_wanted: Callable[[], bool]) -> Iterator[Frame]:
        """Yields ever better images of a view, and gives up when they are no longer wanted."""

    def pixel(self, view: View, lon: float, lat: float) -> tuple[dict[str, Any], Sequence[str]]:
        """Returns a value as the HTTP API describes it, and the reasons why it is approximate."""


def mercator_y(latitude: float) -> float:
    """Returns the distance from the top of a web map of the world, as a fraction of its height."""
    latitude = max(-MAX_LATITUDE, min(MAX_LATITUDE, latitude))
    return 0.5 - math.asinh(math.tan(math.radians(latitude))) / math.tau


def latitude_at(y: float) -> float:
    """Inverts `mercator_y`."""
    return math.degrees(math.atan(math.sinh((0.5 - y) * math.tau)))
