"""Converts a node's preview into an array. Import this module only when it is needed: it requires xarray."""

from __future__ import annotations

from base64 import b64decode
from html import escape
from typing import Any

from ._errors import missing_package
from ._legend import legend_html

try:
    import numpy
    import odc.geo.geobox
    import odc.geo.xr
    import rasterio
    import xarray
except ImportError as error:
    raise missing_package(error) from None


class Preview(xarray.DataArray):  # type: ignore[no-untyped-call]
    """A DataArray that displays as the node's image. Arrays that are derived from it display as usual."""

    __slots__ = ("_figure", "_png")
    _figure: str
    _png: bytes

    def __repr__(self) -> str:
        reasons = [f"Approximate: {reason}" for reason in self.attrs.get("approximate", ())]
        return "\n".join([super().__repr__(), *reasons])

    def _repr_png_(self) -> bytes | None:
        return getattr(self, "_png", None)

    def _repr_html_(self) -> str:
        return str(getattr(self, "_figure", None) or super()._repr_html_())  # type: ignore[no-untyped-call]


def preview_array(answer: dict[str, Any]) -> Preview:
    """Returns the values of a response. They are read-only, so the image always shows them."""
    legend, shape = answer["legend"], (answer["rows"], answer["columns"])
    grid = odc.geo.geobox.GeoBox(shape, rasterio.Affine(*answer["transform"]), answer["crs"])
    coordinates, dimensions = odc.geo.xr.xr_coords(grid), list(grid.dimensions)
    values = numpy.frombuffer(b64decode(answer["values"]), "<f4").reshape(answer["bands"], *shape)
    if len(values) == 1:
        values = values[0]
    else:
        dimensions.insert(0, "band")
        coordinates["band"] = xarray.DataArray(["red", "green", "blue"], dims="band")
    if answer.get("period"):
        coordinates["period"] = xarray.DataArray(answer["period"])
    attributes = {name: answer[name] for name in ("approximate", "dates", "outputs", "periods")}
    attributes |= {"coarsening": answer["scale"], "long_name": legend["title"], "nodata": float("nan")}
    attributes |= {"units": legend["unit"]} if legend.get("unit") else {}
    array = Preview(values, coordinates, dimensions, answer["output"], attributes)
    array.encoding["grid_mapping"] = "spatial_ref"
    array._png, array._figure = b64decode(answer["image"]), _figure(answer)
    return array


def _figure(answer: dict[str, Any]) -> str:
    name, count = escape(answer["legend"]["name"]), len(answer["dates"])
    size = f"{answer['columns']} × {answer['rows']} pixels"
    size += f" from {count} date{'s' * (count > 1)}" if count else ""
    reasons = escape(" ".join(answer["approximate"]))
    verdict = f"<b>Approximate.</b> {reasons}" if reasons else "The values equal those of the job."
    return (
        f'<figure style="margin:0;max-width:512px"><img alt="Preview of {name}" '
        f'src="data:image/png;base64,{answer["image"]}" '
        'style="width:100%;max-height:512px;object-fit:contain;image-rendering:pixelated">'
        f"{legend_html(answer['legend'])}<figcaption><b>{name}</b>, {size}<br>{verdict}</figcaption></figure>"
    )
