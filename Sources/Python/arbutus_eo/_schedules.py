"""Controls the names of results and their schedules."""

from __future__ import annotations

import time
from datetime import timedelta
from typing import Any

from ._cluster_job import Job
from ._connection import Connection
from ._display import ScheduleList, status_table
from ._errors import ArbutusError
from ._names import name_route, warn_about
from ._request import interval
from ._waits import WaitPrinter


class Schedule:
    """A named result on a cluster, and the schedule that keeps it up to date.

    Create one with `Client.submit(…, name=…, every=…)`, and get it with `Client.schedule`. Only its owner or
    an admin can change it. A name that was submitted without `every` supports only `status`, `versions` and
    `remove`.
    """

    def __init__(self, client: Connection, name: str) -> None:
        self.client, self.name, self._route = client, name, name_route(name)

    def __repr__(self) -> str:
        return f"<Schedule {self.name}>"

    def _repr_html_(self) -> str:
        return status_table(self.client, self._route, ScheduleList)

    @property
    def status(self) -> dict[str, Any]:
        """The state, error, age and next check, as the HTTP route `/names/NAME` reports them."""
        return dict(self.client.ask(self._route))

    @property
    def request(self) -> dict[str, Any]:
        """The request that is repeated, with its relative dates and without secrets."""
        return dict(self.client.ask(f"{self._route}/request")["inputs"])

    def versions(self) -> list[Job]:
        """Returns the jobs of this name, newest first, including running and failed ones."""
        return [Job(self.client, version["jobID"]) for version in self.status["versions"]]

    def run(self) -> Job:
        """Looks for changed inputs now, and returns the new `Job` without waiting for it to finish.

        If nothing has changed, it returns the current version. A paused schedule stays paused.

        Raises:
            ArbutusError: The update failed, or an earlier one is still running.
        """
        status = self._send("POST", "/run")
        printer = WaitPrinter()
        while status["state"] == "checking":
            printer.show(status.get("wait"))
            time.sleep(0.3)
            status = self.status
        if status["state"] == "updating":
            return Job(self.client, status["versions"][0]["jobID"])
        if "error" in status or "jobID" not in status:
            raise ArbutusError(f"cannot update {self.name}: {status.get('error', 'its job was deleted')}")
        return Job(self.client, status["jobID"])

    def pause(self) -> None:
        """Starts no further updates. The name keeps working."""
        self._send("POST", "/pause")

    def resume(self) -> None:
        """Resumes a paused schedule."""
        self._send("POST", "/resume")

    def change(self, *, every: str | timedelta) -> None:
        """Changes the interval. To change the request, submit it again with `name` and `every`."""
        self._send("POST", "/interval", {"every": interval(every)})

    def remove(self) -> None:
        """Removes the name and its schedule. Its versions stay as ordinary jobs."""
        self._send("DELETE")

    def _send(self, method: str, action: str = "", body: object = None) -> dict[str, Any]:
        answer = dict(self.client.ask(self._route + action, body, method))
        warn_about(answer)
        return answer
