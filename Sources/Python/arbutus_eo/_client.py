from __future__ import annotations

import http.client
import json
import os
import ssl
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
import warnings
from collections.abc import Iterable
from contextlib import AbstractContextManager, nullcontext, suppress
from importlib.metadata import version
from typing import TYPE_CHECKING, Any

from ._errors import ArbutusError
from ._functions import embed, probed
from ._job_inputs import JobInput, access
from ._models import for_nodes
from ._mosaic import Mosaic
from ._options import Names, Options
from ._prints import Prints
from ._program import answer as program_answer
from ._progress import Progress
from ._request import Scenes, dumps, fields, view_fields
from ._schedules import Schedule, job_id, name_route, warn_about
from ._shapes import packed
from ._waits import reporting_waits

if TYPE_CHECKING:
    import pandas
    import xarray
    from typing_extensions import Unpack


def _authority() -> str | None:
    """Returns the CA bundle that the usual environment variables specify, if any."""
    names = "SSL_CERT_FILE", "CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE"
    return next(filter(os.path.isfile, (os.environ.get(name, "") for name in names)), None)


class Client:
    """A connection to a cluster.

    One URL is enough. The client learns the other nodes from it, and switches to them if that node fails.

    Args:
        nodes: The URLs of nodes, such as `"http://vm1:8480"` (default: `$ARBUTUS_NODES`, or else the node on
            this machine).
        token: The web token, if the cluster requires one (default: `$ARBUTUS_TOKEN`).
        patience: How many seconds to keep retrying while no node responds.
    """

    def __init__(self, *nodes: str, token: str | None = None, patience: float = 60) -> None:
        named = nodes or os.environ.get("ARBUTUS_NODES", "").replace(",", " ").split() or ["127.0.0.1:8480"]
        self.nodes = [(node if "://" in node else f"http://{node}").rstrip("/") for node in named]
        self.token = token or os.environ.get("ARBUTUS_TOKEN") or None
        self.patience = patience
        self._session = uuid.uuid4().hex
        trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=_authority()))
        # Nodes are asked directly, as the program does it: a proxy leads to the internet.
        self._open = urllib.request.build_opener(urllib.request.ProxyHandler({}), trust).open
        # A token that was sent encrypted stays so.
        scheme = "https:" if self.nodes[0].startswith("https:") else "http"
        self._versions: dict[str, str] = {}
        self._urls: dict[str, str] = {}
        self._unreachable: set[str] = set()
        for member in self.ask("/members")["members"]:
            facts = member.get("facts") or {}
            if "version" in facts:
                self._versions[member.get("name") or member["node"]] = facts["version"]
            page = str(facts.get("pages") or "").rstrip("/")
            if page.startswith(scheme) and page not in self.nodes:
                self.nodes.append(page)
            if member.get("isSelf") or page.startswith(scheme):
                self._urls[member["node"]] = self.nodes[0] if member.get("isSelf") else page

    def __repr__(self) -> str:
        return f"<Client {', '.join(self.nodes)}>"

    def ask(self, path: str, body: object = None, method: str | None = None) -> Any:
        """Sends a request to a path of the HTTP API and returns the parsed JSON response."""
        return json.loads(self.read(path, body, method))

    def _holder(self, holders: list[str]) -> str | None:
        """Returns the URL of the first of these nodes that answers this program directly."""
        for url in filter(None, map(self._urls.get, holders)):
            if url in self._unreachable:
                continue
            try:
                self._open(urllib.request.Request(f"{url}/healthz"), timeout=3).close()
            except OSError:
                self._unreachable.add(url)
            else:
                return url
        return None

    def read(self, path: str, body: object = None, method: str | None = None, timeout: float = 30) -> bytes:
        """Sends a request to a path of the HTTP API and returns the response as bytes.

        If a node fails, the request is sent to the next node, and the failed node is tried last in future.
        """
        return self._send(path, body, method, timeout, refusals=(400, 404))

    def _send(
        self, path: str, body: object, method: str | None, timeout: float, refusals: tuple[int, ...]
    ) -> bytes:
        """Sends a request. After a status in `refusals`, the remaining nodes are tried only once."""
        end, pause, reasons = time.monotonic() + self.patience, 0.1, dict[str, str]()
        data = body if body is None or isinstance(body, bytes) else dumps(body).encode()
        kind = "octet-stream" if isinstance(body, bytes) else "json"
        headers = {"Content-Type": f"application/{kind}"} | self.headers
        refusal = ""
        while True:
            for node in list(self.nodes):
                question = urllib.request.Request(node + path, data, headers, method=method)
                try:
                    with self._following(question, node), self._open(question, timeout=timeout) as answer:
                        return bytes(answer.read())
                except urllib.error.HTTPError as error:
                    reasons[node] = _reason(error)
                    # Another node may know a job that is new to this one, or a request that is.
                    if error.code == 507 or (error.code < 500 and error.code not in refusals):
                        raise ArbutusError(reasons[node]) from None
                    if error.code in refusals and not refusal:
                        may_be_new = error.code == 400 or path.startswith("/names")
                        refusal = reasons[node] + (self._other_versions() if may_be_new else "")
                except (OSError, http.client.HTTPException) as error:
                    reasons[node] = f"{node} does not answer: {getattr(error, 'reason', error)}"
                    # The request may have crashed that node, so the next reads its inputs in a child process.
                    if isinstance(getattr(error, "reason", error), ConnectionResetError):
                        headers["X-Arbutus-Lost-Node"] = "1"
                    if isinstance(getattr(error, "reason", None), ssl.SSLCertVerificationError):
                        remedy = "set SSL_CERT_FILE to the CA certificate of the cluster (ca.pem)"
                        refusal = refusal or f"{reasons[node]}; {remedy}"
                self.nodes.append(self.nodes.pop(self.nodes.index(node)))
            if refusal:
                raise ArbutusError(refusal)
            if time.monotonic() > end:
                raise ArbutusError("; ".join(reasons.values()))
            time.sleep(pause)
            pause = min(pause * 2, 2)

    def _following(self, question: urllib.request.Request, node: str) -> AbstractContextManager[None]:
        """Returns a context that prints what the node waits for, if the request has inputs."""
        if question.data is None:
            return nullcontext()
        question.add_header("X-Arbutus-Request", label := uuid.uuid4().hex)
        request = urllib.request.Request(f"{node}/waits/{label}", headers=self.headers)

        def ask() -> str | None:
            with self._open(request, timeout=30) as answer:
                return dict[str, str](json.load(answer)).get("wait")

        return reporting_waits(ask)

    def _other_versions(self) -> str:
        """Returns a hint for error messages if some nodes run a different version than this module."""
        own = version("arbutus_eo")
        others = ", ".join(f"{name} runs {other}" for name, other in self._versions.items() if other != own)
        remedy = "if the request uses a newer feature, upgrade the nodes"
        return f". This module is version {own}, and {others}; {remedy}" if others else ""

    @property
    def headers(self) -> dict[str, str]:
        return {"Authorization": f"Bearer {self.token}"} if self.token else {}

    def submit(
        self,
        scenes: Scenes = (),
        *,
        index: Names | None = None,
        name: str | None = None,
        every: str | None = None,
        **options: Unpack[Options],
    ) -> Job:
        """Submits a job to the cluster and returns a `Job` without waiting for it to finish.

        The options are the same as for `run`. Use `stac="nodes"` to search the scenes that are stored on the
        nodes. Local files that you pass as `fields` or `clip` are uploaded, so the nodes do not need a copy.

        Args:
            name: A name for the result, which then stands for the newest complete job of that name.
            every: The interval at which the cluster looks for changed inputs and updates the named result,
                such as `"6h"`, `"2w"`, `"1mo"` or `"1d at 06:30 Europe/Vienna"`. Dates such as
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
        body = {"inputs": self._inputs(request), "jobID": job} | ({} if every is None else {"every": every})
        # The node runs a schedule's search before it responds.
        warn_about(json.loads(self.read(route, body, timeout=30 if every is None else 60)), stacklevel=2)
        submitted = Job(self, job)
        submitted._prints = Prints(lambda: self.ask(f"/jobs/{job}/log")) if "function" in request else None
        return submitted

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

    def _preview(self, request: dict[str, Any], view: dict[str, Any]) -> dict[str, Any]:
        """Returns a node's response with the values of a preview."""
        # A thread's next preview cancels one that was interrupted, but not those of other threads.
        session = f"{self._session}-{os.getpid():x}-{threading.get_ident():x}"
        inputs = self._inputs(request, view.get("bbox"))
        body = {"inputs": inputs, "view": view | {"values": True, "session": session}}
        content = self._send("/processes/mosaic/preview", body, None, 900, refusals=(400, 404, 500, 502))
        answer = dict(json.loads(content))
        for text in answer["warnings"]:
            warnings.warn(text, stacklevel=3)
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
            sample = self.read("/processes/mosaic/sample", {"inputs": inputs}, timeout=900)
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
            warnings.warn(warning, stacklevel=4)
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
        """Returns the cluster's jobs as a list of dictionaries, as the HTTP route `/jobs` reports them."""
        return list(self.ask("/jobs")["jobs"])

    def schedule(self, name: str) -> Schedule:
        """Returns the `Schedule` of a named result."""
        return Schedule(self, name)

    def schedules(self) -> list[dict[str, Any]]:
        """Returns all names, with or without a schedule, as the HTTP route `/names` reports them."""
        return list(self.ask("/names")["names"])


class Job(JobInput):
    """A job on a cluster. It keeps running if your Python process exits or if a node fails."""

    _prints: Prints | None = None

    def __init__(self, client: Client, id: str) -> None:
        self.client, self.id = client, job_id(client, id)
        super().__init__(client, f"job:{self.id}")

    def __repr__(self) -> str:
        return f"<Job {self.id}>"

    def output(self, name: str) -> JobInput:
        """Returns one output, such as `"ndvi"` or `"ndvi_2024-07"`, as an input for another job."""
        return JobInput(self.client, f"{self.location}/{name}")

    @property
    def status(self) -> dict[str, Any]:
        """The job's state, times and progress, as the HTTP route `/jobs/ID` reports them."""
        return dict(self.client.ask(f"/jobs/{self.id}"))

    @property
    def summary(self) -> dict[str, Any]:
        """The counters, statistics and warnings of the finished job, as `arbutus run --json` prints them."""
        return dict(self.client.ask(f"/jobs/{self.id}/summary"))

    def log(self) -> str:
        """Returns the text that the job's Python function has printed on the nodes, including tracebacks."""
        log = self.client.ask(f"/jobs/{self.id}/log")
        for name in log.get("unanswered", []):
            warnings.warn(f"node {name} did not answer; its log is missing", stacklevel=2)
        return "".join(f"{node['name']}:\n{node['text']}" for node in log["nodes"])

    def wait(self, progress: bool = True) -> Mosaic:
        """Waits until the job has finished, and returns its result as a `Mosaic`.

        Raises:
            ArbutusError: The job failed or was cancelled.
        """
        bar = Progress(progress)
        try:
            while (status := self.status)["status"] in ("accepted", "running"):
                percent = status.get("progress")  # of the tasks; the files are written after them
                share = f"{percent} %" if status["phase"] == "running" and percent is not None else None
                bar.show(percent, ", ".join(filter(None, [status["phase"], share, status.get("message")])))
                if self._prints:
                    self._prints.show(after_seconds=2)
                time.sleep(0.5)
        finally:
            bar.finish()
        if self._prints and status["status"] == "successful":
            self._prints.show(after_seconds=0)
        if status["status"] != "successful":
            reason = status.get("message") or "no reason was reported"
            with suppress(ArbutusError):  # only a job with a function has a log, and only for its owner
                reason += f"\n{self.log()}".rstrip()
            raise ArbutusError(f"job {self.id} is {status['state']}: {reason}")
        try:
            texts = [warning["text"] for warning in self.client.ask(f"/jobs/{self.id}/warnings")["warnings"]]
        except ArbutusError as error:
            texts = [f"cannot read the warnings of job {self.id}: {error}"]
        for text in texts:
            warnings.warn(text, stacklevel=2)
        if status["state"] == "partial":
            warnings.warn(f"job {self.id} has gaps: {status.get('message')}", stacklevel=2)
        mosaic = _JobMosaic(self)
        if progress:
            mosaic._say_notes()
        return mosaic

    def fetch(self, folder: str | os.PathLike[str]) -> Mosaic:
        """Downloads the files of the finished job to a folder, verifies them, and returns a `Mosaic`.

        Call it again to resume an interrupted download. Requires the `arbutus` program on this machine.

        Raises:
            ArbutusError: The job has no output files, or they cannot be downloaded.
        """
        program_answer("fetch", self.id, f"--out={os.path.expanduser(folder)}", variables=access(self))
        return Mosaic(folder)

    def cancel(self) -> None:
        """Cancels the job. You can resume it later with `arbutus resume`."""
        warn_about(self.client.ask(f"/jobs/{self.id}", method="DELETE"), stacklevel=2)

    def series(self, lon: float, lat: float) -> pandas.DataFrame:
        """Returns the time series of one pixel as a DataFrame with one row per date and index.

        If the job made a single mosaic, the rows hold the values of the source scenes. If it made several
        mosaics, the rows hold the values of those mosaics. The column `reason` explains each missing value.
        Requires pandas.
        """
        import pandas

        answer = self.client.ask(f"/jobs/{self.id}/pixel?lon={lon}&lat={lat}")
        if answer.get("doubt"):
            warnings.warn(answer["doubt"], stacklevel=2)
        scenes = [value | scene for scene in answer["scenes"] for value in scene["values"]]
        for value in answer["mosaics"]:  # ndvi_2024-07, which has no scene there if there is a gap
            value["index"] = value["index"].removesuffix(f"_{value.get('period')}")
            first = value.get("period", "").partition("_")[0]
            value.setdefault("date", first if first[:1].isdigit() else None)  # month-07 has none
        columns = ["date", "index", "value", "reason", "scene"]
        frame = pandas.DataFrame(scenes or answer["mosaics"]).reindex(columns=columns)
        frame["date"] = pandas.to_datetime(frame["date"], format="ISO8601", utc=True).dt.tz_convert(None)
        return frame.set_index("date")


class _JobMosaic(Mosaic):
    """The mosaic of a cluster job, whose files are stored on the nodes."""

    def __init__(self, job: Job) -> None:
        self.job, self._folder = job, f"/artifacts/{job.id}/"
        self._results = job.client.ask(f"/jobs/{job.id}/results")
        self.item = json.loads(self._read("mosaic.json"))
        if job.client.ask(f"/jobs/{job.id}/sheets")["sheets"]:
            self._join_sheets()

    def _join_sheets(self) -> None:
        """Switches to the item of the joined sheets, if the job's own rasters are only an overview."""
        try:
            joined = json.loads(self._read("sheets.json"))
        except ArbutusError as error:
            warnings.warn(
                f"cannot open the sheets of job {self.job.id}, so only its low-resolution overview "
                f"is available: {error}",
                stacklevel=4,
            )
            return
        if joined["properties"]["proj:shape"] != self.item["properties"]["proj:shape"]:
            self.item = joined

    @property
    def _place(self) -> str:  # type: ignore[override]
        return self.job.client.nodes[0] + self._folder.rstrip("/")

    def _holder(self, name: str) -> str | None:
        return self.job.client._holder(self._results.get(name, {}).get("holders", []))

    def _path(self, name: str) -> str:
        return f"{self._holder(name) or self.job.client.nodes[0]}{self._folder}{name}"

    _lasting_path = _path

    def _read(self, name: str) -> bytes:
        client, path = self.job.client, self._folder + urllib.parse.quote(name)
        if holder := self._holder(name):
            request = urllib.request.Request(holder + path, headers=client.headers)
            # If the holder fails, any other node passes the file on.
            with suppress(OSError, http.client.HTTPException), client._open(request, timeout=30) as answer:
                return bytes(answer.read())
        return client.read(path)

    def _small(self, name: str, side: int) -> bytes:
        return self.job.client.read(f"{self._folder}{urllib.parse.quote(name)}?side={side}")

    def _options(self) -> dict[str, str]:
        self.job.client.read("/healthz")  # so that the first node of the list is one that answers
        lines = "\r\n".join(f"{name}: {value}" for name, value in self.job.client.headers.items())
        retries = {"GDAL_HTTP_MAX_RETRY": "5", "GDAL_HTTP_RETRY_DELAY": "0.5", "GDAL_HTTP_PROXY": ""}
        if authority := _authority():
            retries |= dict.fromkeys(["GDAL_CURL_CA_BUNDLE", "CURL_CA_BUNDLE"], authority)
        return super()._options() | retries | ({"GDAL_HTTP_HEADERS": lines} if lines else {})


def _reason(error: urllib.error.HTTPError) -> str:
    try:
        return str(json.load(error)["detail"])
    except (ValueError, KeyError, TypeError):
        return f"{error.url} responded with HTTP {error.code} {error.reason}"


def _on_nodes(path: str) -> str:
    """Makes a relative path absolute. Absolute paths and URLs refer to the nodes, and stay unchanged."""
    return path if path.startswith(("/", "job:")) or "://" in path else os.path.abspath(path)
