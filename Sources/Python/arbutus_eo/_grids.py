"""The grid of an array, an open raster or a geobox, as a raster that the program reads."""

from __future__ import annotations

from typing import Any
from xml.sax.saxutils import escape

from ._errors import ArbutusError


def empty_raster(like: Any) -> str:
    """The text of a VRT with that grid and no pixels."""
    if hasattr(like, "to_xarray") and hasattr(like, "item"):  # a mosaic
        like = like.to_xarray()
    if hasattr(like, "isel"):  # of xarray
        import odc.geo.xr  # noqa: F401  # gives arrays their geobox

        like = like.odc.geobox
    if not all(getattr(like, name, None) for name in ("crs", "transform", "width", "height")):
        raise ArbutusError(
            "like has no grid with a coordinate system; give the path of a raster, an open raster of "
            "rasterio, a mosaic, an array of xarray that has one, or a geobox"
        )
    numbers = ", ".join(repr(float(number)) for number in like.transform.to_gdal())
    return (
        f'<VRTDataset rasterXSize="{like.width}" rasterYSize="{like.height}">'
        f"<SRS>{escape(like.crs.to_wkt())}</SRS><GeoTransform>{numbers}</GeoTransform>"
        '<VRTRasterBand dataType="Byte" band="1"/></VRTDataset>'
    )
