"""Resolves the names of results, and reports the warnings about changes."""

from __future__ import annotations

import urllib.parse
from typing import Any

from ._connection import Connection
from ._errors import ArbutusError, warn


def name_route(name: str) -> str:
    """Returns the path of a name in the HTTP API. The node checks all other rules for names."""
    if not name:
        raise ArbutusError('the name is empty; use one such as "styria-ndvi"')
    return f"/names/{urllib.parse.quote(name, safe='')}"


def job_id(client: Connection, text: str) -> str:
    """Returns the id that a name stands for, and warns if that job is out of date. An id stays unchanged."""
    if set(text.lower()) <= set("0123456789abcdef"):
        return text
    status = client.ask(name_route(text))
    if "jobID" in status:
        if "error" in status:
            warn(f"{text} is not up to date: {status['error']}")
        if "warning" in status:
            warn(f"{text}: {status['warning']}")
        return str(status["jobID"])
    if not status["versions"]:
        raise ArbutusError(f"all jobs with the name {text} were deleted")
    return str(status["versions"][0]["jobID"])


def warn_about(answer: dict[str, Any]) -> None:
    """Issues the warnings in the response to a change, and one for each node that has not confirmed it."""
    unconfirmed = [node["message"] for node in answer.get("unconfirmed", [])]
    for text in [*answer.get("warnings", []), *answer.get("consequences", []), *unconfirmed]:
        warn(text)
