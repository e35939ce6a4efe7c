"""The options of a request, for editors. scripts/generate-options writes this file."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from typing import Any, TypedDict, Union

Path = Union[str, "os.PathLike[str]"]
Names = Union[str, Iterable[str]]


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
    statistics: Iterable[str]
    columns: Names
    by: str
    select: Names
    each: str
    mask: str | Iterable[int]
    mask_file: str
    mask_kind: str
    mask_buffer: float
    offset: float
    scale: float
    nodata: str | float | Iterable[float]
    valid: Iterable[float]
    clamp: str
    resampling: str
    averaging: str
    on_error: str
    months: str | int | Iterable[int]
    where: str
    step: str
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
    type: str
    colormap: str
    range: Iterable[float]
    png: bool
    overlay: bool
    provenance: bool
    sheets: int
