"""Follows a job on a cluster, and opens its result."""

from __future__ import annotations

import http.client
import json
import os
import time
import urllib.error
import urllib.parse
import urllib.request
from contextlib import suppress
from html import escape
from typing import TYPE_CHECKING, Any

from ._arrays import period_times, points
from ._connection import Connection, authority_file
from ._display import JobList, status_table
from ._errors import ArbutusError, WaitTimeout, warn
from ._job_inputs import JobInput, access
from ._mosaic import Mosaic
from ._names import job_id, warn_about
from ._prints import Prints
from ._program import answer as program_answer
from ._progress import Progress

if TYPE_CHECKING:
    import ipyleaflet
    import pandas


class Job(JobInput):
    """A job on a cluster. It keeps running if your Python process exits or if a node fails."""

    _prints: Prints | None = None

    def __init__(self, client: Connection, id: str) -> None:
        self.client, self.id = client, job_id(client, id)
        super().__init__(client, f"job:{self.id}")

    def __repr__(self) -> str:
        return f"<Job {self.id}>"

    def _repr_html_(self) -> str:
        page = escape(f"{self.client.nodes[0]}/#/job/{self.id}")
        link = f'<a href="{page}" target="_blank">Open it in the web UI</a>'
        return status_table(self.client, f"/jobs/{self.id}", JobList) + link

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
            warn(f"node {name} did not answer; its log is missing")
        return "".join(f"{node['name']}:\n{node['text']}" for node in log["nodes"])

    def wait(self, progress: bool = True, timeout: float | None = None) -> Mosaic:
        """Waits until the job has finished, and returns its result as a `Mosaic`.

        Raises:
            ArbutusError: The job failed or was cancelled.
            TimeoutError: The job has not finished within `timeout` seconds. It keeps running.
        """
        bar, start = Progress(progress), time.monotonic()
        try:
            while (status := self.status)["status"] in ("accepted", "running"):
                if timeout is not None and time.monotonic() - start >= timeout:
                    raise WaitTimeout(
                        f"job {self.id} has not finished within {timeout:g} s; it keeps running"
                    )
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
            warn(text)
        if status["state"] == "partial":
            warn(f"job {self.id} has gaps: {status.get('message')}")
        mosaic = _JobMosaic(self)
        if progress:
            mosaic._say_notes()
        return mosaic

    def explore(
        self,
        *,
        map: ipyleaflet.Map | None = None,
        name: str | None = None,
        output: str | None = None,
        period: str | None = None,
    ) -> ipyleaflet.Map:
        """Waits until the job has finished, and shows its result on a map like `Mosaic.explore`."""
        return self.wait().explore(map=map, name=name, output=output, period=period)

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
        warn_about(self.client.ask(f"/jobs/{self.id}", method="DELETE"))

    def series(self, lon: Any, lat: Any) -> pandas.DataFrame:
        """Returns the time series of pixels as a DataFrame with one row per point, date and index.

        If the job made a single mosaic, the rows hold the values of the source scenes. If it made several
        mosaics, the rows are those of `Mosaic.series`. The column `reason` explains each missing value.
        `lon` and `lat` are coordinates in degrees, or lists of coordinates. Requires pandas.

        Raises:
            ArbutusError: A point is outside the mosaic.
        """
        import pandas

        rows: list[dict[str, Any]] = [
            row | {"point": number}
            for number, place in enumerate(zip(*points(lon, lat)))
            for row in self._pixel(*place)
        ]
        if any("period" in row for row in rows) and self.status["status"] == "successful":
            times = period_times(json.loads(self.client.read(f"/artifacts/{self.id}/mosaic.json")))
            rows = [row | {"date": times.get(row.get("period", ""), row["date"])} for row in rows]
        periods = ["period"] if any("period" in row for row in rows) else []
        frame = pandas.DataFrame(rows).reindex(
            columns=["date", "index", "value", "reason", "scene", "point", *periods]
        )
        frame["date"] = pandas.to_datetime(frame["date"], format="ISO8601", utc=True).dt.tz_convert(None)
        return frame.set_index("date")

    def _pixel(self, lon: float, lat: float) -> list[dict[str, Any]]:
        answer = self.client.ask(f"/jobs/{self.id}/pixel?lon={lon}&lat={lat}")
        if answer.get("doubt"):
            warn(answer["doubt"])
        scenes = [value | scene for scene in answer["scenes"] for value in scene["values"]]
        for value in answer["mosaics"]:  # ndvi_2024-07, which has no scene there if there is a gap
            value["index"] = value["index"].removesuffix(f"_{value.get('period')}")
            first = value.get("period", "").partition("_")[0]
            value.setdefault("date", first if first[:1].isdigit() else None)  # month-07 has none
        return scenes or list(answer["mosaics"])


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
            warn(
                f"cannot open the sheets of job {self.job.id}, so only its low-resolution overview "
                f"is available: {error}"
            )
            return
        if joined["properties"]["proj:shape"] != self.item["properties"]["proj:shape"]:
            self.item = joined

    @property
    def _place(self) -> str:  # type: ignore[override]
        return self.job.client.nodes[0] + self._folder.rstrip("/")

    def _as_input(self, option: str, output: str | None = None) -> JobInput:
        return self.job if output is None else self.job.output(output)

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
        if authority := authority_file():
            retries |= dict.fromkeys(["GDAL_CURL_CA_BUNDLE", "CURL_CA_BUNDLE"], authority)
        return super()._options() | retries | ({"GDAL_HTTP_HEADERS": lines} if lines else {})
