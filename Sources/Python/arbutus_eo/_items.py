"""Handles STAC items that are passed as scenes."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import urljoin

from ._errors import ArbutusError
from ._job_inputs import JobInput


def scenes_in(value: Any) -> Iterator[Any]:
    """Yields paths, xarray objects, and STAC items as dictionaries whose assets have absolute URLs."""
    if isinstance(value, (str, os.PathLike)):
        yield os.fspath(value)
    elif isinstance(value, JobInput):
        yield value.location
    elif hasattr(value, "isel"):
        yield value
    elif hasattr(value, "iloc") and (value.ndim > 1 or "item" in value):  # the frame of a search, or a row
        if "item" not in value:
            raise ArbutusError("the DataFrame of scenes has no column 'item'; use the result of search()")
        yield from scenes_in(value["item"])
    elif hasattr(value, "items_as_dicts"):  # a search of pystac-client
        yield from scenes_in(value.items_as_dicts())
    elif hasattr(value, "get_items"):  # a catalogue or collection of pystac
        yield from scenes_in(value.get_items(recursive=True))
    elif hasattr(value, "assets"):
        yield from scenes_in(value.to_dict(transform_hrefs=False))
    elif isinstance(value, Mapping) and "assets" in value:
        own = next((link["href"] for link in value.get("links", ()) if link["rel"] == "self"), "")
        base = own if "://" in own else os.path.abspath(own or "item.json")
        assets = {
            key: {**asset, "href": _whole(asset["href"], base)} for key, asset in value["assets"].items()
        }
        yield {**value, "assets": assets}
    elif isinstance(value, Mapping) and "features" in value:
        yield from scenes_in(value["features"])
    elif hasattr(value, "__iter__") and not isinstance(value, (Mapping, bytes)):
        for part in value:
            yield from scenes_in(part)
    else:
        raise ArbutusError(f"scenes must be paths, URLs or STAC items, not {type(value).__name__}")


def _whole(href: str, base: str) -> str:
    if "://" in href or (href.startswith("/") and "://" not in base):
        return href
    if base.startswith(("http://", "https://")):
        return urljoin(base, href)
    return f"{base.rpartition('/')[0]}/{href.removeprefix('./')}"
