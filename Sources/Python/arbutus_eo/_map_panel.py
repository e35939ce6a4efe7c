"""Builds the panel of a notebook map: the choice of a raster, its legend, its numbers and the messages."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from html import escape
from typing import Any

import ipywidgets

from ._legend import class_names, legend_html
from ._map_source import Frame
from ._wording import in_python

_REASONS = {
    "outside": "nodata (outside all scenes)",
    "masked": "nodata (masked)",
    "undefined": "nodata (undefined)",
    "readFailed": "nodata (a scene could not be read)",
}


class Panel:
    """The widgets of one layer. `choose` receives `"output"` or `"period"`, and the name that was chosen."""

    def __init__(self, choose: Callable[[str, str | None], None], zoom: Callable[[], None]) -> None:
        self._choose, self._is_updating = choose, False
        self.title, self.legend, self.value, self.status = (_text() for _ in range(4))
        self.outputs, self.periods = self._menu("output"), self._menu("period")
        self.zoom = ipywidgets.Button(icon="expand", tooltip="Zoom to the layer")
        self.zoom.layout = {"width": "28px", "height": "24px", "padding": "0", "flex": "none"}
        self.zoom.on_click(lambda _: zoom())
        head = ipywidgets.HBox([self.title, self.zoom], layout={"justify_content": "space-between"})
        parts = [head, self.outputs, self.periods, self.legend, self.value, self.status]
        for part in parts:
            part.layout.flex = "none"
        layout = {"width": "230px", "max_height": "330px", "padding": "4px", "overflow": "hidden auto"}
        self.widget = ipywidgets.VBox(parts, layout=layout)

    def show_name(self, name: str) -> None:
        self.title.value = _block(f"<b>{escape(name)}</b>")

    def show_frame(self, frame: Frame, period: str | None) -> None:
        self._is_updating = True
        self.outputs.options, self.outputs.value = frame.outputs, frame.output
        self.periods.options = [("last period", ""), *((name, name) for name in frame.periods)]
        self.periods.value = period or ""
        self._is_updating = False
        self.outputs.layout.display = None if len(frame.outputs) > 1 else "none"
        self.periods.layout.display = None if frame.periods else "none"
        legend = frame.legend
        title = legend.get("caption") or legend["title"]
        title += f" ({legend['unit']})" if legend.get("unit") else ""
        notes = _notes("Approximate", frame.approximate) + _notes("Warnings", frame.warnings)
        self.legend.value = _block(escape(title) + legend_html(legend) + _numbers(frame) + notes)

    def show_pixel(self, pixel: dict[str, Any], legend: dict[str, Any], reasons: Sequence[str]) -> None:
        if (value := pixel.get("value")) is not None:
            name = class_names(legend).get(value)
            words = f"{value:.7g}" + (f" ({name})" if name else "")
        else:
            words = pixel.get("colour") or _REASONS.get(pixel["reason"], "nodata")
        date = f", on {escape(pixel['date'][:10])}" if pixel.get("date") else ""
        self.value.value = _block(f"Value: <b>{escape(words)}</b>{date}{_notes('Approximate', reasons)}")

    def _menu(self, kind: str) -> Any:
        menu = ipywidgets.Dropdown(tooltip=f"The {kind} to show", layout={"width": "auto", "display": "none"})
        menu.observe(lambda change: self._is_updating or self._choose(kind, change.new or None), "value")
        return menu


def message(text: str) -> str:
    """Returns a progress message or an error message as HTML."""
    return _block(f'<i role="status">{escape(text)}</i>')


def _text() -> Any:
    return ipywidgets.HTML(layout={"margin": "0 2px"})


def _block(html: str) -> str:
    return f'<div style="line-height:1.4;margin:2px 0;overflow-wrap:anywhere">{html}</div>'


def _notes(title: str, notes: Sequence[str]) -> str:
    lines = "".join(f"<div>{escape(in_python(note))}</div>" for note in notes)
    return f"<details><summary>{title}</summary>{lines}</details>" if notes else ""


def _numbers(frame: Frame) -> str:
    """Returns the area of each class in view, or else the mean."""
    if not frame.numbers:
        return ""
    row, names = frame.numbers["view"], class_names(frame.legend)
    if row.get("mean") is None:
        return "<div>All pixels in view are nodata.</div>"
    about = "about " if frame.approximate else ""

    def area(hectares: float) -> str:
        rounded = float(f"{hectares:.3g}") if frame.approximate else hectares
        return f"{rounded:,.{0 if rounded >= 1000 else 2}f} ha"

    parts = [
        f"{names.get(one['value']) or format(one['value'], 'g')} {about}{area(one['hectares'])}"
        for one in row.get("classes") or ()
    ] or [f"mean {about}{row['mean']:.4g} on {area(row['hectares'])}"]
    return f"<div>In view: {escape(', '.join(parts))}</div>"
