"""Controls the names of results and their schedules."""

from __future__ import annotations

import time
import urllib.parse
import warnings
from typing import TYPE_CHECKING, Any

from ._errors import ArbutusError
from ._waits import WaitPrinter

if TYPE_CHECKING:
    from ._client import Client, Job


class Schedule:
    """A named result on a cluster, and the schedule that keeps it up to date.

    Create one with `Client.submit(…, name=…, every=…)`, and get it with `Client.schedule`. Only its owner or
    an admin can change it. A name that was submitted without `every` supports only `status`, `versions` and
    `remove`.
    """

    def __init__(self, client: Client, name: str) -> None:
        self.client, self.name, self._route = client, name, name_route(name)

    def __repr__(self) -> str:
        return f"<Schedule {self.name}>"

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
        return [self.client.job(version["jobID"]) for version in self.status["versions"]]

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
            return self.client.job(status["versions"][0]["jobID"])
        if "error" in status or "jobID" not in status:
            raise ArbutusError(f"cannot update {self.name}: {status.get('error', 'its job was deleted')}")
        return self.client.job(status["jobID"])

    def pause(self) -> None:
        """Starts no further updates. The name keeps working."""
        self._send("POST", "/pause")

    def resume(self) -> None:
        """Resumes a paused schedule."""
        self._send("POST", "/resume")

    def change(self, *, every: str) -> None:
        """Changes the interval. To change the request, submit it again with `name` and `every`."""
        self._send("POST", "/interval", {"every": every})

    def remove(self) -> None:
        """Removes the name and its schedule. Its versions stay as ordinary jobs."""
        self._send("DELETE")

    def _send(self, method: str, action: str = "", body: object = None) -> dict[str, Any]:
        answer = dict(self.client.ask(self._route + action, body, method))
        warn_about(answer, stacklevel=3)
        return answer


def name_route(name: str) -> str:
    """Returns the path of a name in the HTTP API. The node checks all other rules for names."""
    if not name:
        raise ArbutusError('the name is empty; use one such as "styria-ndvi"')
    return f"/names/{urllib.parse.quote(name, safe='')}"


def job_id(client: Client, text: str) -> str:
    """Returns the id that a name stands for, and warns if that job is out of date. An id stays unchanged."""
    if set(text.lower()) <= set("0123456789abcdef"):
        return text
    status = Schedule(client, text).status
    if "jobID" in status:
        if "error" in status:
            warnings.warn(f"{text} is not up to date: {status['error']}", stacklevel=4)
        if "warning" in status:
            warnings.warn(f"{text}: {status['warning']}", stacklevel=4)
        return str(status["jobID"])
    if not status["versions"]:
        raise ArbutusError(f"all jobs with the name {text} were deleted")
    return str(status["versions"][0]["jobID"])


def warn_about(answer: dict[str, Any], stacklevel: int) -> None:
    """Issues the warnings in the response to a change, and one for each node that has not confirmed it."""
    unconfirmed = [node["message"] for node in answer.get("unconfirmed", [])]
    for text in [*answer.get("warnings", []), *answer.get("consequences", []), *unconfirmed]:
        warnings.warn(text, stacklevel=stacklevel + 1)
