"""Computes previews on this machine."""

from __future__ import annotations

import os
from collections.abc import Iterable
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

from ._errors import ArbutusError
from ._job_inputs import access
from ._keywords import takes_options
from ._local import write_arrays
from ._options import Names, Options
from ._personal_node import PersonalNode
from ._request import Scenes, fields, view_fields

if TYPE_CHECKING:
    import xarray
    from typing_extensions import Unpack

_NODE = PersonalNode()


@takes_options
def preview(
    scenes: Scenes = (),
    *,
    index: Names | None = None,
    view: str | Iterable[float] | None = None,
    size: int | tuple[int, int] = 1024,
    output: str | None = None,
    period: str | None = None,
    memory: str | None = None,
    config: str | os.PathLike[str] | None = None,
    **options: Unpack[Options],
) -> xarray.DataArray:
    """Computes one output of a request at screen resolution on this machine, without running a job.

    The result is a read-only DataArray with a CRS, which a notebook displays as an image. Nodata is NaN, and
    a colour image has the additional dimension `band`. Requires `pip install 'arbutus_eo[xarray]'`.

    `attrs["approximate"]` lists the reasons why the values may differ from those of the job. If the list is
    empty, they are equal. `attrs["coarsening"]` is the width of a pixel in pixels of the job, and
    `attrs["dates"]` lists the dates that were used.

    Args:
        view: The bounding box to show, as (west, south, east, north) in degrees (default: the whole area).
            Unlike `bbox`, it does not change the job's area or pixel grid.
        size: The size of the screen in pixels, as one number or as (width, height), up to 2048. The job's
            pixel grid is coarsened by a power of two, so the array has only roughly this size.
        output: The output to show (default: the first). `attrs["outputs"]` lists the names.
        period: The period of a time series to show (default: the last). `attrs["periods"]` lists the names.
        memory: The memory limit, such as `"8GB"` or `"60%"`.
        config: The path of a settings file that defines additional catalogues.
        options: The same options as for `run`, except those for zonal statistics.

    Raises:
        ArbutusError: The request is invalid, a scene cannot be read, or the view is empty or too large.
    """
    # Importing rasterio sets environment variables, which would restart the node if it came later.
    from ._preview_array import preview_array

    if access(scenes, options):
        raise ArbutusError("cannot preview the result of a cluster's job on this machine; use Client.preview")
    request, shown = fields(scenes, {"index": index, **options}), view_fields(view, size, output, period)
    with TemporaryDirectory(prefix="arbutus-") as folder:
        write_arrays(request, folder)
        client = _NODE.client(memory, config, needs_python="function" in request)
        return preview_array(client._preview(request, shown))
