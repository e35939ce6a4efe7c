from __future__ import annotations

import json
import os
import sys
import threading
import urllib.error
import urllib.parse
import urllib.request
import uuid
from collections.abc import Iterable
from contextlib import suppress
from datetime import timedelta
from typing import TYPE_CHECKING, Any

from ._cluster_job import Job
from ._connection import Connection
from ._display import JobList, ScheduleList
from ._errors import ArbutusError, warn
from ._functions import embed, probed
from ._job_inputs import as_inputs, located
from ._keywords import takes_options
from ._models import for_nodes
from ._names import name_route, warn_about
from ._options import Names, Options
from ._prints import Prints
from ._request import Scenes, dumps, fields, interval, view_fields
from ._schedules import Schedule
from ._shapes import packed

if TYPE_CHECKING:
    import ipyleaflet
    import xarray
    from typing_extensions import Unpack


class Client(Connection):
    """A connection to a cluster.

    One URL is enough. The client learns the other nodes from it, and switches to them if that node fails.

    Args:
        nodes: The URLs of nodes, such as `"http://vm1:8480"` (default: `$ARBUTUS_NODES`, or else the node on
            this machine).
        token: The web token, if the cluster requires one (default: `$ARBUTUS_TOKEN`).
        patience: How many seconds to keep retrying while no node responds.
    """

    @takes_options
    def submit(
        self,
        scenes: Scenes = (),
        *,
        index: Names | None = None,
        name: str | None = None,
        every: str | timedelta | None = None,
        **options: Unpack[Options],
    ) -> Job:
        """Submits a job to the cluster and returns a `Job` without waiting for it to finish.

        The options are the same as for `run`. Use `stac="nodes"` to search the scenes that are stored on the
        nodes. Local files that you pass as `fields` or `clip` are uploaded, so the nodes do not need a copy.

        Args:
            name: A name for the result, which then stands for the newest complete job of that name.
            every: The interval at which the cluster looks for changed inputs and updates the named result,
                such as `"6h"`, `"2w"`, `"1mo"`, `"1d at 06:30 Europe/Vienna"` or a `timedelta`. Dates such as
                `datetime="P30D/now"` move with each update.

        Raises:
            ArbutusError: The request is invalid, or no node accepted the job.
        """
        if every is not None and name is None:
            raise ArbutusError('every needs a name for the result; add one such as name="styria-ndvi"')
        request = fields(scenes, {"index": index, **options})
        if every is not None and "found" in request:
            raise ArbutusError(
                "a schedule repeats its search, so it cannot use the scenes of an earlier one; "
                'pass the options of the search instead, such as stac, bbox and datetime="P30D/now"'
            )
        route = "/processes/mosaic/execution" if name is None else name_route(name)
        # The client chooses the id, so that a request that is repeated is the same job.
        job = uuid.uuid4().hex
        body = {"inputs": self._inputs(request), "jobID": job} | (
            {} if every is None else {"every": interval(every)}
        )
        # The node runs a schedule's search before it responds.
        warn_about(json.loads(self.read(route, body, timeout=30 if every is None else 60)))
        submitted = Job(self, job)
        submitted._prints = Prints(lambda: self.ask(f"/jobs/{job}/log")) if "function" in request else None
        return submitted

    @takes_options
    def preview(
        self,
        scenes: Scenes = (),
        *,
        index: Names | None = None,
        view: str | Iterable[float] | None = None,
        size: int | tuple[int, int] = 1024,
        output: str | None = None,
        period: str | None = None,
        **options: Unpack[Options],
    ) -> xarray.DataArray:
        """Computes one output of a request at screen resolution on a node, without creating a job.

        The scenes and options are the same as for `submit`. The other arguments and the result are the same
        as for the function `preview`.

        Raises:
            ArbutusError: The request is invalid, a scene cannot be read, or the view is empty or too large.
        """
        from ._preview_array import preview_array

        request = fields(scenes, {"index": index, **options})
        return preview_array(self._preview(request, view_fields(view, size, output, period)))

    @takes_options
    def explore(
        self,
        scenes: Scenes = (),
        *,
        index: Names | None = None,
        map: ipyleaflet.Map | None = None,
        name: str | None = None,
        output: str | None = None,
        period: str | None = None,
        **options: Unpack[Options],
    ) -> ipyleaflet.Map:
        """Shows a request on an interactive map in a notebook, with previews that a node computes.

        The scenes and options are the same as for `submit`. The other arguments and the result are the same
        as for the function `explore`.
        """
        from ._map import request_map

        if isinstance(scenes, Job) and index is None and not options:
            return scenes.explore(map=map, name=name, output=output, period=period)
        request = fields(scenes, {"index": index, **options})
        return request_map(lambda: self, request, map, name, output, period)

    def _preview(self, request: dict[str, Any], view: dict[str, Any]) -> dict[str, Any]:
        """Returns a node's response with the values of a preview."""
        # A thread's next preview cancels one that was interrupted, but not those of other threads.
        session = f"{self._session}-{os.getpid():x}-{threading.get_ident():x}"
        inputs = self._inputs(request, view.get("bbox"))
        body = {"inputs": inputs, "view": view | {"values": True, "session": session}}
        content = self._send("/processes/mosaic/preview", body, None, None, refusals=(400, 404, 500, 502))
        answer = dict(json.loads(content))
        for text in answer["warnings"]:
            warn(text)
        return answer

    def _inputs(self, request: dict[str, Any], view: list[float] | None = None) -> dict[str, Any]:
        """Prepares a request for the nodes, which cannot read the files and objects of this process."""
        if any(hasattr(one, "isel") for one in [*request["scenes"], *request.get("layers", {}).values()]):
            raise ArbutusError(
                "cannot submit in-memory arrays to a cluster; "
                "save them as files in a scene root of a node, and pass their paths"
            )
        if items := [dumps(scene) for scene in request["scenes"] if not isinstance(scene, str)]:
            request["items"] = items
        request["scenes"] = [_on_nodes(path) for path in request["scenes"] if isinstance(path, str)]
        if "like" in request:
            request |= located({"like": as_inputs(request["like"], "like")})
            if not isinstance(request["like"], str):
                raise ArbutusError(
                    "on a cluster, like must be the path of a raster; "
                    "save the raster in a scene root of a node, and pass its path"
                )
            request["like"] = _on_nodes(request["like"])
        if "layers" in request:
            request["layers"] = {name: _on_nodes(os.fspath(path)) for name, path in request["layers"].items()}
        if "models" in request:
            request["models"] = {name: for_nodes(model) for name, model in request["models"].items()}
        for name in ("clip", "fields"):
            path = request.get(name)
            if isinstance(path, str) and os.path.isfile(path):
                request |= self._shapes(name, path, request)
        if "function" in request:
            file_names = embed(request)
            inputs = {name: value for name, value in request.items() if not name.startswith("function")}
            if view and "search" in inputs and not inputs.keys() & {"bbox", "clip", "like"}:
                inputs["bbox"] = view
            sample = self._send(
                "/processes/mosaic/sample", {"inputs": inputs}, None, None, refusals=(400, 404)
            )
            request["function_probe"] = probed(request, file_names, sample)
        return request

    def _shapes(self, name: str, path: str, request: dict[str, Any]) -> dict[str, str]:
        """Returns the request fields that replace a local vector file. A node converts it to GeoJSON."""
        if os.path.getsize(path) > 48 << 20:  # more than a request carries
            return {name: os.path.abspath(path)}
        content = packed(path)
        with suppress(ValueError):
            if isinstance(json.loads(text := content.decode("utf-8-sig").strip()), dict):
                return {name: text}
        choices = ["field_layer", "field_place", "field_crs"] if name == "fields" else []
        given = {key: request[key] for key in [*choices, "field_id", "radius"] if key in request}
        if "field_place" in given:
            given["field_place"] = ",".join(given["field_place"])
        query = urllib.parse.urlencode(given, quote_via=urllib.parse.quote)
        try:
            answer = self.ask(f"/processes/mosaic/{name}?{query}".rstrip("?"), content)
        except ArbutusError as error:
            if str(error).startswith("cannot read the file"):
                raise ArbutusError(str(error).replace("the file", path, 1)) from None
            return {name: os.path.abspath(path)}  # the nodes may find the file on their own disks
        for warning in answer["warnings"]:
            warn(warning)
        if "notes" in answer:  # only an answer about fields has notes
            print(*answer["notes"], sep="\n", file=sys.stderr)
            for key in choices:
                request.pop(key, None)
        return {name: answer["geojson"]}

    def job(self, id: str) -> Job:
        """Returns the `Job` with this id or name. The web UI and `arbutus jobs` show the existing jobs.

        A name gives its newest complete job, or its newest job if none is complete. The `Job` stays with that
        version when the name moves on.
        """
        return Job(self, id)

    def jobs(self) -> list[dict[str, Any]]:
        """Returns the cluster's jobs as a list of dictionaries, as the HTTP route `/jobs` reports them.

        A notebook displays the list as a table, and `pandas.DataFrame(jobs)` converts it.
        """
        return JobList(self.ask("/jobs")["jobs"])

    def schedule(self, name: str) -> Schedule:
        """Returns the `Schedule` of a named result."""
        return Schedule(self, name)

    def schedules(self) -> list[dict[str, Any]]:
        """Returns all names, with or without a schedule, as the HTTP route `/names` reports them."""
        return ScheduleList(self.ask("/names")["names"])


def _on_nodes(path: str) -> str:
    """Makes a relative path absolute. Absolute paths and URLs refer to the nodes, and stay unchanged."""
    return path if path.startswith(("/", "job:")) or "://" in path else os.path.abspath(path)
