"""The layer of a notebook map. Import this module only when it is needed: it requires ipyleaflet."""

from __future__ import annotations

import math
import threading
from base64 import b64encode
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import ipyleaflet
import traitlets

from ._errors import ArbutusError
from ._map_panel import Panel, message
from ._map_source import MAX_LATITUDE, Box, Frame, MapSource, View, latitude_at, mercator_y

_MAX_SIDE = 2048
_NO_IMAGE = "data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg'/%3E"


class MapLayer(ipyleaflet.ImageOverlay):  # type: ignore[misc]
    """An image that follows the view of a map. It travels to the browser as the state of the widget."""

    output = traitlets.Unicode(None, allow_none=True)
    period = traitlets.Unicode(None, allow_none=True)
    # This class of ipyleaflet keeps the browser from blurring the pixels.
    class_name = traitlets.Unicode("crisp-image").tag(sync=True, o=True)

    def __init__(self, source: MapSource, map: Any, **traits: Any) -> None:
        self._source, self._map = source, map
        self._lock = threading.RLock()
        # Only the newest task of each kind may change what the map shows.
        self._tasks: dict[str, threading.Thread] = {}
        self._view: View | None = None
        self._frame: Frame | None = None
        self._point: tuple[float, float] | None = None
        self._panel = Panel(self.set_trait, self._zoom_to_area)
        self._marker = ipyleaflet.CircleMarker(radius=5, weight=2, color="black", fill=False, opacity=0)
        control = ipyleaflet.WidgetControl(widget=self._panel.widget, position="topright")
        super().__init__(url=_NO_IMAGE, subitems=(control, self._marker), **traits)
        self._panel.show_name(self.name)
        self.observe(lambda change: self._panel.show_name(change.new), "name")
        self.observe(self._follow, ["output", "period", "visible"])
        map.observe(self._follow, ["bounds", "layers"])
        map.on_interaction(self._interact)

    def __repr__(self) -> str:
        return f"<Layer {self.name}>"

    def _follow(self, _: object) -> None:
        """Loads the image of the current view, unless it is already shown or being loaded."""
        with self._lock:
            self._panel.widget.layout.display = None if self.visible else "none"
            former, view = self._view, self._current_view()
            if view == former:
                return
            self._view = view
            if not (view and former) or (view.output, view.period) != (former.output, former.period):
                self._tasks.pop("pixel", None)
                self._frame, self._panel.value.value, self._marker.opacity = None, "", 0
            if view:
                self._start("image", self._panel.status, lambda: self._load(view))
            else:
                self._tasks.pop("image", None)

    def _current_view(self) -> View | None:
        """Returns None if the layer is hidden, or if no browser has reported the size of the map."""
        m = self._map
        south, north = max(m.south, -MAX_LATITUDE), min(m.north, MAX_LATITUDE)
        if not self.visible or self not in m.layers or south >= north or m.west >= m.east:
            return None
        # A map that shows the world more than once gets the layer on the copy in its middle.
        excess = max(0, m.east - m.west - 360) / 2
        box = Box(m.west + excess, south, m.east - excess, north)
        fractions = (box.east - box.west) / 360, mercator_y(south) - mercator_y(north)
        world = min(256 * 2**m.zoom, _MAX_SIDE / max(fractions))
        width, height = (max(1, round(world * fraction)) for fraction in fractions)
        return View(box, width, height, self.output, self.period)

    def _start(self, kind: str, report: Any, work: Callable[[], None]) -> None:
        """Runs work in the background, and shows its progress and its error in the widget `report`."""

        def run() -> None:
            try:
                work()
                problem = ""
            except Exception as error:  # A notebook would not show the traceback of a thread.
                problem = message(str(error) if isinstance(error, ArbutusError) else repr(error))
            with self._lock:
                if not self._is_newest(kind):
                    return
                if problem and kind == "image":
                    self.url, self._panel.legend.value, self._frame = _NO_IMAGE, "", None
                if problem or report.value == loading:
                    report.value = problem

        with self._lock:
            report.value = loading = message("Loading…")
            self._tasks[kind] = threading.Thread(target=run, name="arbutus-map", daemon=True)
            self._tasks[kind].start()

    def _is_newest(self, kind: str) -> bool:
        return self._tasks.get(kind) is threading.current_thread()

    def _load(self, view: View) -> None:
        for frame in self._source.frames(view, lambda: self._is_newest("image")):
            url = f"data:image/png;base64,{b64encode(frame.png).decode()}"
            with self._lock:
                if not self._is_newest("image"):
                    return
                with self.hold_sync():
                    west, south, east, north = frame.box
                    self.url, self.bounds = url, [[south, west], [north, east]]
                former, self._frame = self._frame, frame
                self._panel.show_frame(frame, view.period)
                if self._point and not (former and former.legend["name"] == frame.legend["name"]):
                    self._read_pixel(*self._point)

    def _interact(self, **event: Any) -> None:
        if event["type"] == "click" and self._view:
            self._read_pixel(*event["coordinates"])

    def _read_pixel(self, lat: float, lon: float) -> None:
        """Shows the value of the image at a point. Without an image, this waits for the next one."""

        def read(view: View, legend: dict[str, Any]) -> None:
            pixel, reasons = self._source.pixel(view, math.remainder(lon, 360), lat)
            with self._lock:
                if self._is_newest("pixel"):
                    self._panel.show_pixel(pixel, legend, reasons)

        with self._lock:
            self._point = lat, lon
            self._marker.location, self._marker.opacity = self._point, 1
            self._tasks.pop("pixel", None)
            self._panel.value.value = ""
            if self._view and self._frame:
                legend = self._frame.legend
                view = replace(self._view, output=self._frame.output, period=legend.get("period"))
                self._start("pixel", self._panel.value, lambda: read(view, legend))

    def _zoom_to_area(self) -> None:
        def move() -> None:
            if not (area := self._source.area()):
                raise ArbutusError("the search has no area of its own; move the map to any place")
            center, zoom = fitted(area)
            with self._map.hold_sync():
                self._map.center, self._map.zoom = center, zoom

        self._start("area", self._panel.value, move)


def fitted(area: Box) -> tuple[list[float], int]:
    """Returns the centre and the zoom at which an area fits into a map of the usual height."""
    top, bottom = mercator_y(area.north), mercator_y(area.south)
    side = 256 * max((area.east - area.west) / 360, bottom - top, 1e-9)
    zoom = max(1, min(18, math.floor(math.log2(400 / side))))
    return [latitude_at((top + bottom) / 2), (area.west + area.east) / 2], zoom
