"""Displays jobs and schedules as tables in a notebook."""

from __future__ import annotations

import copy
from html import escape
from typing import Any, ClassVar

from ._connection import Connection
from ._errors import ArbutusError
from ._wording import in_python

_MAX_ROWS = 30


class _Listing(list[dict[str, Any]]):
    """A list of documents of the HTTP API."""

    # The heading of each key that is shown.
    _columns: ClassVar[dict[str, str]]

    def _repr_html_(self) -> str:
        rows = self[:_MAX_ROWS]
        keys = [key for key in self._columns if not rows or any(key in row for row in rows)]
        head = "".join(f"<th>{self._columns[key]}</th>" for key in keys)
        body = "".join(f"<tr>{''.join(f'<td>{_cell(row, key)}</td>' for key in keys)}</tr>" for row in rows)
        rest = f"<p>The table shows {len(rows)} of {len(self)} rows.</p>" if len(self) > len(rows) else ""
        return f"<table><tr>{head}</tr>{body}</table>{rest}"


class JobList(_Listing):
    _columns: ClassVar = {
        "jobID": "job",
        "title": "title",
        "owner": "owner",
        "state": "state",
        "progress": "progress",
        "created": "created",
        "finished": "finished",
        "size": "size",
        "message": "message",
    }


class ScheduleList(_Listing):
    _columns: ClassVar = {
        "name": "name",
        "state": "state",
        "every": "every",
        "succeeded": "last update",
        "next": "next check",
        "jobID": "job",
        "warning": "warning",
        "error": "error",
    }


def _cell(row: dict[str, Any], key: str) -> str:
    if key not in row:
        return ""
    if key in ("created", "finished", "succeeded", "next"):
        return escape(f"{row[key][:16].replace('T', ' ')} UTC")
    if key == "size":
        return f"{row[key] / 1e6:,.1f} MB"
    return escape(in_python(f"{row[key]} %" if key == "progress" else str(row[key])))


def status_table(client: Connection, route: str, kind: type[_Listing]) -> str:
    """Returns the current state of one job or schedule. A display does not wait for a lost cluster."""
    impatient = copy.copy(client)
    impatient.patience = 0
    try:
        return kind([impatient.ask(route)])._repr_html_()
    except ArbutusError as error:
        return f"<p>The state of {escape(route.rpartition('/')[2])} is unknown: {escape(str(error))}</p>"
