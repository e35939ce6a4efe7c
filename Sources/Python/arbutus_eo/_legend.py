"""Builds the colour bars and the grid description that a notebook shows with a mosaic or a preview."""

from __future__ import annotations

import re
from collections.abc import Mapping
from html import escape
from typing import Any


def colour_bar(style: str) -> str:
    """Returns the legend of a QGIS style as HTML, or an empty string for true colour."""
    if classes := re.findall(r'<paletteEntry .*label="([^"<]*)" color="(#\w+)"', style):
        return _class_list(classes)
    stops = [(float(at), colour) for at, colour in re.findall(r'value="(\S+)" .*color="(#\w+)"', style)]
    if len(stops) < 2:
        return ""
    low, high = stops[0][0], stops[-1][0]
    ramp = ",".join(f"{colour} {100 * (at - low) / (high - low):.1f}%" for at, colour in stops)
    return _gradient(ramp, low, high)


def legend_html(legend: Mapping[str, Any]) -> str:
    """Returns a legend of the HTTP API as HTML, or an empty string for true colour."""
    if classes := legend.get("classes"):
        return _class_list(
            [(escape(f"{one['value']} {one.get('name') or ''}"), escape(one["colour"])) for one in classes]
        )
    if legend.get("kind") == "condition":
        return _class_list([("no", escape(legend["colours"][0])), ("yes", escape(legend["colours"][-1]))])
    ramp = escape(",".join(legend["colours"]))
    return _gradient(ramp, legend["low"], legend["high"]) if ramp else ""


def class_names(legend: Mapping[str, Any]) -> dict[float, str | None]:
    """Returns the names of the values of a condition or a classification."""
    if legend.get("kind") == "condition":
        return {0: "no", 1: "yes"}
    return {one["value"]: one.get("name") for one in legend.get("classes") or ()}


def _class_list(classes: list[tuple[str, str]]) -> str:
    return "".join(f'<div><span style="color:{colour}">■</span> {name}</div>' for name, colour in classes)


def _gradient(ramp: str, low: float, high: float) -> str:
    values = "".join(f"<span>{value:.4g}</span>" for value in (low, (low + high) / 2, high))
    return (
        f'<div role="img" aria-label="Colour bar from {low:.4g} to {high:.4g}" '
        f'style="height:10px;margin-top:4px;background:linear-gradient(to right,{ramp})"></div>'
        f'<div style="display:flex;justify-content:space-between;font-size:smaller">{values}</div>'
    )


def grid_words(item: Mapping[str, Any]) -> str:
    """Describes the pixel grid, as in `100 × 100 pixels of 10 m, EPSG:3035`."""
    facts = item["properties"]
    (height, width), (wide, _, _, _, high, _) = facts["proj:shape"], facts["proj:transform"][:6]
    bands = [band for asset in item["assets"].values() for band in asset.get("bands", ())]
    metres = next(
        (band["raster:spatial_resolution"] for band in bands if "raster:spatial_resolution" in band), wide
    )
    unit = "°" if metres > 1000 * wide else " m" if metres == wide else " feet"
    size = f"{wide:.6g}" if wide == -high else f"{wide:.6g} × {-high:.6g}"
    system = facts.get("proj:code") or facts.get("proj:wkt2", '"an unknown CRS').split('"')[1]
    return f"{width} × {height} pixels of {size}{unit}, {escape(system)}"
