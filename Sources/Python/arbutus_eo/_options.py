"""The options of a request as Python keywords. scripts/generate-options writes this file."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from typing import Any, Literal, TypedDict, Union

Path = Union[str, "os.PathLike[str]"]
Names = Union[str, Iterable[str]]


# fmt: off
class Options(TypedDict, total=False):
    """What a request may say beside its scenes and indices; the program checks the values."""

    title: str
    expression: Names | Mapping[str, str]
    let: Names | Mapping[str, str]
    model: Names | Mapping[str, Any]
    rgb: Names
    bands: Mapping[str, int]
    product: Path
    filter: str
    stac: Names
    collection: Names
    limit: int
    datetime: Any
    max_cloud: float
    bbox: str | Iterable[float]
    clip: Any
    crs: Any
    resolution: float
    like: Any
    fields: Any
    field_id: str
    field_layer: str
    field_place: Names
    field_crs: Any
    inset: float
    radius: float
    pixels: bool
    keep: Names
    statistics: Names
    columns: Names
    by: str
    select: Literal["first", "last", "newest", "least-cloud", "mean", "median", "quartile", "medoid", "min",
        "max", "count", "sum", "std", "earliest", "latest", "slope", "sen", "kendall", "geomedian",
        "mode"] | Names
    each: Literal["date", "10-days", "16-days", "month", "season", "year", "month-of-year"] | str
    mask: Literal["auto", "none"] | str | Iterable[int]
    mask_file: Any
    mask_kind: Literal["flags", "omnicloudmask", "s2cloudless", "cloudscore", "scl", "fmask", "udm2", "qa60",
        "qa_pixel", "pixel_qa"]
    mask_buffer: float
    offset: float
    scale: float
    nodata: str | float | Iterable[float]
    valid: Iterable[float]
    clamp: Literal["zero", "keep"]
    resampling: Literal["nearest", "bilinear", "cubic", "mode", "sum"] | str
    averaging: Literal["samples", "wavelet", "overviews"]
    on_error: Literal["partial", "fail"]
    months: str | int | Iterable[int]
    where: str
    step: Literal["date", "10-days", "16-days", "month", "season", "year"] | str
    fill: str
    layer: Names | Mapping[str, Any]
    function: Any
    margin: int
    chunk: int
    pad: bool
    function_arg: Mapping[str, Any]
    function_file: Mapping[str, Path]
    function_memory: float
    function_timeout: float
    type: Any
    colormap: Literal["rdylgn", "grey", "viridis", "blues", "water", "diverging"]
    range: Iterable[float]
    png: bool
    overlay: bool
    provenance: bool
    sheets: int


HELP = {
    "title":
        "Title of the mosaic.",
    "expression":
        "Compute a custom output from bands, indices, + - * / ^, conditions and statistics over "
        "time, such as 'wet = mean(ndwi > 0)' or 'd = median(nbr[2023-08]) - median(nbr[2024-08])'."
        " See 'arbutus help expressions'.",
    "let":
        "Define a variable for use in other formulas. The variable is not written as an output, "
        "except as a table column with `pixels`.",
    "model":
        "Load a trained ONNX model. Formulas call the model by this name, as in 'class = crop()'. "
        "The value can also be the contents of the file, prefixed with data:;base64,",
    "rgb":
        "Combine three bands, indices or expressions into the colour image rgb.tif, such as "
        "nir,red,green.",
    "bands":
        "Assign names to the band numbers of a multi-band raster, such as red=1,nir=2.",
    "product":
        "Product type of the scenes, if it cannot be recognised from their names: a name from "
        "arbutus products, or a custom profile. In a JSON or YAML request, give the text of the "
        "profile instead of its path.",
    "filter":
        "Use only the STAC items whose properties match this CQL2 filter, such as sat:orbit_state ="
        " 'ascending'.",
    "stac":
        "Search for scenes within `bbox` or `clip`, either on the cluster's nodes (nodes) or in a "
        "catalogue (earth-search, planetary-computer, cdse, earthdaily, or the URL of a STAC API). "
        "Repeat the option to add catalogues; each supplies only the acquisitions that the earlier "
        "ones lack.",
    "collection":
        "Collection to search; repeat the option to list several in order of preference (default "
        "for jobs: Sentinel-2 L2A).",
    "limit":
        "Maximum number of acquisitions per tile. Keeps the newest, or the clearest with `select` "
        "least-cloud.",
    "datetime":
        "Use only the scenes of these dates. P30D/now means the last 30 days.",
    "max_cloud":
        "Exclude scenes whose cloud cover is above this percentage.",
    "bbox":
        "Bounding box [west, south, east, north] in degrees. If west > east, the box crosses the "
        "180\u00b0 meridian.",
    "clip":
        "Crop and mask the mosaic to the polygons in this file (GeoJSON, GeoPackage, Shapefile, "
        "KML, CSV with WKT). The value can also be GeoJSON, as an object or a string.",
    "crs":
        "CRS of the output, such as 32633, EPSG:32633 or WKT (default: the CRS of the scenes). In a"
        " JSON or YAML request, an EPSG code needs its prefix, as in EPSG:32633.",
    "resolution":
        "Pixel size in CRS units. A projected CRS also takes metres, such as 10m (default: the "
        "resolution of the finest band). In a JSON or YAML request, the value must be a number.",
    "like":
        "Use the CRS, pixel grid and extent of this raster.",
    "fields":
        "Write zonal statistics instead of a mosaic: a table with one row for each polygon or point"
        " (field) in this file and each date or period. Accepts the same formats as `clip`. The "
        "value can also be GeoJSON as a string.",
    "field_id":
        "Column that identifies the fields (default: the first column whose values are unique and "
        "not fractional).",
    "field_layer":
        "Layer or worksheet that contains the fields (default: the one with polygons, or with "
        "points if `radius` is set).",
    "field_place":
        "Coordinate columns (X,Y) or a geometry column of the fields (default: detected from the "
        "column names).",
    "field_crs":
        "CRS of the fields, such as EPSG:32633 (default: the file's CRS, or else longitude and "
        "latitude).",
    "inset":
        "Shrink each polygon by this many metres before computing its statistics.",
    "radius":
        "Buffer each point to a circle with this radius in metres (default: use the pixel under the"
        " point).",
    "pixels":
        "Write pixels.csv: one row for each pixel of the fields, one column for each output and "
        "period.",
    "keep":
        "Copy these columns of the fields into the tables.",
    "statistics":
        "Compute only these of the columns mean, std, min, max, p10, p25, p50, p75 and p90 "
        "(default: all). Tables without percentiles are faster.",
    "columns":
        "Additional columns: area (square metres of valid pixels), total (sum of value times area),"
        " sum, pixels, mode.",
    "by":
        "Group the pixels by the integer values of this output or layer, and write one row per "
        "class, with its area.",
    "select":
        "Compositing method for overlapping scenes (default: first), or several separated by "
        "commas, such as p10,median,p90,std. quartile: the first quartile of the scenes' values; "
        "medoid: the scene closest to all others in the bands of the index; max:ndvi: all outputs "
        "come from the scene with the highest NDVI.",
    "each":
        "Create one mosaic for each period (UTC) that has scenes, such as ndvi_2024-07.tif. 10-days"
        " periods start on the 1st, 11th and 21st of each month. Other N-days periods are counted "
        "from 1 January. Seasons are three months long and start on 1 December, March, June and "
        "September. month-of-year and N-days-of-year combine the same period of all years.",
    "mask":
        "Scene classes (SCL) to mask, or auto, or none (default: 0,1,3,8,9,10). Landsat's QA_PIXEL "
        "and HLS's Fmask are mapped to these classes: fill 0, shadow 3, water 6, near cloud 8, "
        "cloud 9, cirrus 10, snow 11.",
    "mask_file":
        "Cloud mask to use instead of the scene classification: one file for all scenes, or a "
        "pattern such as '{scene}_mask.tif' for a file next to each scene. With this option, `mask`"
        " lists the values to mask.",
    "mask_kind":
        "Tool or product that created `mask_file`, if it cannot be recognised from the file's name "
        "or values.",
    "mask_buffer":
        "Grow masked areas by this many metres.",
    "offset":
        "Radiometric offset in digital numbers for all scenes; overrides metadata (often -1000).",
    "scale":
        "Scale factor for bands that declare none, such as 0.0001.",
    "nodata":
        "Stored values to treat as nodata, such as -999,255, or none (default: the band's declared "
        "nodata value, or else -9999 and the extremes of its data type).",
    "valid":
        "Range of valid stored values, before scaling (default: the range that the band declares).",
    "clamp":
        "How to treat negative reflectance (default: zero).",
    "resampling":
        "Resampling method for rasters on a different pixel grid: nearest, bilinear, cubic, mode "
        "for classes, or sum for counts (default: bilinear). NAME=METHOD applies to one band or "
        "layer, as in cubic,people=sum.",
    "averaging":
        "How to downsample when output pixels are at least twice as large as input pixels. samples "
        "(default) averages all input pixels. wavelet reads the reduced resolutions of JPEG 2000 "
        "files, and overviews also reads GeoTIFF overviews; both are faster but give slightly "
        "different values.",
    "on_error":
        "When a task fails: finish without it (partial, the default) or stop (fail).",
    "months":
        "Use only these months of each year, such as 6-8, jun-aug or 1,7. A range across New Year, "
        "such as 11-3, belongs to the year in which it ends.",
    "where":
        "Keep only the observations that meet this condition, such as 'ndvi < 0.25'. The others are"
        " masked like clouds.",
    "step":
        "Resample the time series to one value per period before computing statistics. `select` "
        "sets the compositing method (default here: median).",
    "fill":
        "Interpolate gaps of up to DAYS days (linear:60), or smooth with a Gaussian whose standard "
        "deviation is DAYS days (gauss:16). Applies to the periods of `step`, or else to those of "
        "`each`.",
    "layer":
        "Add a static raster, such as land cover, for use in expressions and `where`.",
    "function":
        "Run this Python function on each chunk of the outputs, such as methods.py:smooth. The "
        "function receives an xarray Dataset, and its result is written instead of the outputs.",
    "margin":
        "Number of extra pixels that the function receives on each side of a chunk (default: 0).",
    "chunk":
        "Width and height of the function's chunks without their margin (default: 512).",
    "pad":
        "Pad every chunk with NaN to its full size and margin, as neural networks need.",
    "function_arg":
        "Pass a keyword argument to the function. The value is read as a Python literal, such as 7 "
        "or [1, 2], or otherwise as a string.",
    "function_file":
        "Pass a file to the function. The keyword argument NAME receives the path of a read-only "
        "copy with the same file name.",
    "function_memory":
        "Limit of the function's memory in addition to its chunk, in MB (default: what is free).",
    "function_timeout":
        "Time limit of the function for one chunk, in seconds (default: 1800).",
    "type":
        "Store rasters as int16, uint16 or uint8 (default: float32). Indices get the scale 0.0001 "
        "and classes none; for other outputs, add a scale, as in int16:0.01.",
    "colormap":
        "Colour map of the PNG (default: depends on the output, such as rdylgn for ndvi).",
    "range":
        "Value range of the colour map (default: -1,1 for indices, otherwise depends on the "
        "output).",
    "png":
        "Write an 8-bit image next to the GeoTIFF (default: `png=true`).",
    "overlay":
        "Also write an image in Web Mercator, for web maps.",
    "provenance":
        "Also write a raster with the source scene, date and status of each pixel.",
    "sheets":
        "Split the mosaic into square files (sheets) with this many pixels per side, such as 16384."
        " Different nodes create and store the sheets (submit only).",
}

# These keys of a JSON request are accepted too, in place of their keywords.
KEYS = {
    "indices": "index",
    "expressions": "expression",
    "lets": "let",
    "models": "model",
    "scenes": "scenes",
    "items": "items",
    "search": "search",
    "found": "found",
    "layers": "layer",
    "function_args": "function_arg",
    "function_files": "function_file",
    "function_code": "function_code",
    "function_probe": "function_probe",
    "sheet": "sheet",
    "collections": "collection",
}
