"""Converts the pixel grid of an array, an open raster or a GeoBox into a raster for `--like`."""

from __future__ import annotations

from typing import Any
from xml.sax.saxutils import escape

from ._errors import ArbutusError


def axes(data: Any) -> tuple[str, str]:
    """Returns the names of an array's y and x dimensions."""
    import odc.geo.xr  # noqa: F401  # gives arrays their geobox

    for y, x in ("y", "x"), ("latitude", "longitude"), ("lat", "lon"), data.odc.spatial_dims or ("Y", "X"):
        if all(name in data.coords and data.sizes.get(name) for name in (y, x)):
            return y, x
    raise ArbutusError("the array has no pixel grid; it needs y and x coordinates, or latitude and longitude")


def system(data: Any) -> Any:
    """Returns an array's CRS, or None."""
    import odc.geo.xr

    return data.odc.crs or (odc.geo.CRS(4326) if axes(data)[0].startswith("lat") else None)


def frame_of(like: Any) -> dict[str, Any] | None:
    """Returns the y and x coordinates of the `like` array, so that the result can get the same ones."""
    return (
        {name: like[name].values for name in axes(like)}
        if hasattr(like, "isel")
        else getattr(like, "_like", None)
    )


def aligned(data: Any, frame: dict[str, Any]) -> Any:
    """Gives a dataset exactly these coordinates, because xarray aligns only identical names and values."""
    for own, (name, axis) in zip(axes(data), frame.items()):
        if data.sizes[own] != len(axis):  # a clip has cut it
            axis = axis[abs(axis - data[own].values.mean()).argsort()[: data.sizes[own]]]
            axis = frame[name][(frame[name] >= axis.min()) & (frame[name] <= axis.max())]
        if (data[own][0] < data[own][-1]) != (axis[0] < axis[-1]):
            data = data.isel({own: slice(None, None, -1)})
        data = data.assign_coords({own: (own, axis, data[own].attrs)})
        if own != name:  # the usual name still selects
            data = data.rename({own: name}).assign_coords({own: (name, axis)}).set_xindex(own)
    return data


def empty_raster(like: Any) -> str:
    """Returns the text of an empty VRT with the pixel grid of `like`."""
    if hasattr(like, "to_xarray") and hasattr(like, "item"):  # a mosaic
        like = like.to_xarray()
    if hasattr(like, "isel"):  # of xarray
        import odc.geo.xr

        y, crs = axes(like)[0], system(like)
        like = like.isel({y: slice(None, None, -1)}) if like[y][0] < like[y][-1] else like
        like = (odc.geo.xr.assign_crs(like, crs) if crs and not like.odc.crs else like).odc.geobox
    if not all(getattr(like, name, None) for name in ("crs", "transform", "width", "height")):
        raise ArbutusError(
            "like has no grid with a CRS; pass the path of a raster, an open rasterio dataset, a Mosaic, "
            "an xarray object with a CRS, or a GeoBox"
        )
    numbers = ", ".join(repr(float(number)) for number in like.transform.to_gdal())
    return (
        f'<VRTDataset rasterXSize="{like.width}" rasterYSize="{like.height}">'
        f"<SRS>{escape(like.crs.to_wkt())}</SRS><GeoTransform>{numbers}</GeoTransform>"
        '<VRTRasterBand dataType="Byte" band="1"/></VRTDataset>'
    )
