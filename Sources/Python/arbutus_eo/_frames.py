"""Returns search results and plans as pandas DataFrames."""

from __future__ import annotations

import json
import os
from typing import TYPE_CHECKING

from ._errors import warn
from ._job_inputs import access
from ._keywords import takes_options
from ._local import allowing, configured, written
from ._options import Names, Options
from ._program import answer
from ._request import Scenes

if TYPE_CHECKING:
    import pandas
    from typing_extensions import Unpack


@takes_options
def search(
    *, index: Names | None = None, config: str | os.PathLike[str] | None = None, **options: Unpack[Options]
) -> pandas.DataFrame:
    """Searches a STAC catalogue and returns a DataFrame with one row per scene, newest first.

    The options are the same as for `run`, for example `stac`, `bbox`, `datetime` and `max_cloud`. The column
    `item` holds the STAC item of each scene. You can pass the DataFrame, or a selection of its rows, as the
    scenes of `run` or `Client.submit`. Requires pandas.

    Raises:
        ArbutusError: The search failed.
    """
    import pandas

    with written((), {"index": index, **options}) as request:
        settled = json.dumps(
            answer("search", "--request", "-", "--print-request", *configured(config), text=request)
        )
    items = answer("search", "--request", "-", *configured(config), text=settled)["features"]
    facts = pandas.DataFrame([item["properties"] for item in items])
    facts = facts.reindex(columns=["datetime", "grid:code", "eo:cloud_cover"])
    frame = pandas.DataFrame(
        {
            "scene": [item["id"] for item in items],
            "date": pandas.to_datetime(facts["datetime"], format="ISO8601", utc=True).dt.tz_convert(None),
            "tile": facts["grid:code"].astype("string").str.removeprefix("MGRS-"),
            "cloud_cover": facts["eo:cloud_cover"],
            "collection": [item["collection"] for item in items],
            "item": items,
        }
    )
    frame.attrs["request"] = settled  # as text, because pandas copies attrs at each step
    return frame


@takes_options
def plan(
    scenes: Scenes = (),
    *,
    index: Names | None = None,
    config: str | os.PathLike[str] | None = None,
    **options: Unpack[Options],
) -> pandas.DataFrame:
    """Plans a job without running it, and returns a DataFrame with one row per scene that it would read.

    The arguments are the same as for `run`. The DataFrame's `attrs` hold the other fields of
    `arbutus plan --json`, such as `grid`, `periods`, `tasks` and `estimate`. Requires pandas.

    Raises:
        ArbutusError: The scenes or the options are invalid.
    """
    import pandas

    with written(scenes, {"index": index, **options}) as request:
        report = answer(
            "plan",
            "--request",
            "-",
            *configured(config),
            *allowing(options),
            text=request,
            variables=access(scenes, options),
        )
    for warning in report["warnings"]:
        warn(warning)
    names = {"id": "scene", "acquired": "date", "cloudCover": "cloud_cover"}
    frame = pandas.DataFrame(report.pop("scenes")).rename(columns=names)
    frame = frame.reindex(columns=["scene", "date", "tile", "cloud_cover", "sensor", "level"])
    frame["date"] = pandas.to_datetime(frame["date"], unit="s")
    frame.attrs = {name: value for name, value in report.items() if name != "extents"}
    return frame
