"""Shows a request on a notebook map, with previews that are computed on this machine."""

from __future__ import annotations

import os
import shutil
import tempfile
import weakref
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from ._cluster_job import Job
from ._errors import ArbutusError
from ._job_inputs import access
from ._keywords import takes_options
from ._local import write_arrays
from ._mosaic import Mosaic
from ._options import Names, Options
from ._personal_node import PersonalNode
from ._preview import _NODE
from ._request import Scenes, fields

if TYPE_CHECKING:
    import ipyleaflet
    from typing_extensions import Unpack

# Layers with different settings would keep restarting a node that they shared.
_NODES: dict[tuple[str | None, str | None], PersonalNode] = {(None, None): _NODE}


@takes_options
def explore(
    scenes: Scenes = (),
    *,
    index: Names | None = None,
    map: ipyleaflet.Map | None = None,
    name: str | None = None,
    output: str | None = None,
    period: str | None = None,
    memory: str | None = None,
    config: str | os.PathLike[str] | None = None,
    **options: Unpack[Options],
) -> ipyleaflet.Map:
    """Shows a request on an interactive map in a notebook, without running a job, and returns the map.

    After each pan and zoom, this machine computes a `preview` of the view in the background. A panel shows
    the legend, the value under a click, and any error. A `Mosaic`, its folder or a `Job` is shown as it is,
    unless you add options. Requires `pip install 'arbutus_eo[map]'`.

    The new layer is `map.layers[-1]`. You can set its `output`, `period`, `opacity`, `visible` and `name`.

    Args:
        map: A map of ipyleaflet or leafmap that gets the layer (default: a new map of the request's area).
        name: The name of the layer.
        output: The output to show first (default: the first).
        period: The period of a time series to show first (default: the last).
        memory: The memory limit, such as `"8GB"` or `"60%"`.
        config: The path of a settings file that defines additional catalogues.
        options: The same options as for `run`.

    Raises:
        ArbutusError: An argument is invalid, or the area of the scenes cannot be determined.
    """
    from ._map import request_map

    if index is None and not options and (result := _result(scenes)):
        return result.explore(map=map, name=name, output=output, period=period)
    if access(scenes, options):
        raise ArbutusError("cannot preview the result of a cluster's job on this machine; use Client.explore")
    request = fields(scenes, {"index": index, **options})
    files = _Folder()
    write_arrays(request, files.path)
    path = os.path.abspath(os.path.expanduser(config)) if config else None
    node = _NODES.get((memory, path)) or _NODES.setdefault((memory, path), PersonalNode())
    connect = partial(node.client, memory, path, needs_python="function" in request)
    return request_map(connect, request, map, name, output, period, files)


def _result(scenes: Scenes) -> Mosaic | Job | None:
    """Returns the finished result that the scenes are, if any. A `Mosaic` arrives here as its folder."""
    if isinstance(scenes, (str, os.PathLike)) and Path(scenes, "mosaic.json").expanduser().exists():
        return Mosaic(scenes)
    return scenes if isinstance(scenes, Job) else None


class _Folder:
    """A temporary folder that is deleted with this object, and without a warning."""

    def __init__(self) -> None:
        self.path = tempfile.mkdtemp(prefix="arbutus-")
        weakref.finalize(self, shutil.rmtree, self.path, ignore_errors=True)
