"""Computes the images of a notebook map from a request, with the preview route of a node."""

from __future__ import annotations

import json
import uuid
from base64 import b64decode
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any

from ._errors import ArbutusError
from ._map_source import Box, Frame, View

if TYPE_CHECKING:
    from ._connection import Connection

# A search that follows the view covers at most this many square degrees, as in the web UI.
_MAX_SEARCH_AREA = 16
_FRAME_KEYS = "legend", "outputs", "output", "periods", "approximate", "warnings"
_NOTHING_IN_VIEW, _CANCELLED, _TOO_COSTLY = 404, 409, 413


class RequestSource:
    """A request that is previewed for each view.

    Args:
        connect: Returns the connection to a node, and starts the node if necessary.
        inputs: The request, prepared for the nodes.
        files: An object that keeps the temporary files of the request for as long as it lives.
    """

    def __init__(self, connect: Callable[[], Connection], inputs: dict[str, Any], files: object) -> None:
        self._connect, self._inputs, self._files = connect, inputs, files
        self._session = uuid.uuid4().hex
        has_area = inputs.keys() & {"bbox", "clip", "like", "fields", "found"}
        self._follows_view = "search" in inputs and not has_area

    def area(self) -> Box | None:
        if self._follows_view:
            return None
        if "bbox" in self._inputs:
            return Box.of(self._inputs["bbox"])
        view = {"width": 64, "height": 64, "coarse": True, "numbers": "fields" in self._inputs}
        try:
            return Box.of(self._preview(view)["bbox"])
        except ArbutusError as error:
            if _status(error) != _TOO_COSTLY:
                raise
        return Box.of(self._post(self._connect(), "estimate", {})["bbox"])

    def frames(self, view: View, is_wanted: Callable[[], bool]) -> Iterator[Frame]:
        for is_coarse in True, False:
            fields = self._fields(view) | {"coarse": is_coarse, "numbers": True, "session": self._session}
            try:
                answer = self._preview(fields, is_wanted)
            except ArbutusError as error:
                # The few dates of a coarse image may miss a view that other dates cover.
                if is_coarse and _status(error) == _NOTHING_IN_VIEW and is_wanted():
                    continue
                raise
            # Even an exact coarse image has only half the screen's resolution, so a sharp one always follows.
            yield Frame(
                b64decode(answer["image"]),
                Box.of(answer["bbox"]).near(view.box),
                numbers=answer.get("numbers"),
                **{key: answer[key] for key in _FRAME_KEYS},
            )

    def pixel(self, view: View, lon: float, lat: float) -> tuple[dict[str, Any], Sequence[str]]:
        fields = {"point": [lon, lat], "numbers": "fields" in self._inputs}
        answer = self._preview(self._fields(view) | fields | {"session": f"{self._session}-point"})
        values = {value["index"]: value for value in answer["point"]["mosaics"]}
        return values[answer["legend"]["name"]], answer["approximate"]

    def _fields(self, view: View) -> dict[str, Any]:
        west, south, east, north = view.box
        if self._follows_view and (east - west) * (north - south) > _MAX_SEARCH_AREA:
            raise ArbutusError("the view is too large to search for scenes; zoom in")
        names = {key: name for key, name in (("output", view.output), ("period", view.period)) if name}
        return {"bbox": list(view.box), "width": view.width, "height": view.height, **names}

    def _preview(self, view: dict[str, Any], is_wanted: Callable[[], bool] = lambda: False) -> dict[str, Any]:
        retries = 2
        while True:
            node = self._connect()
            try:
                return self._post(node, "preview", {"view": view})
            except ArbutusError as error:
                # An older request that arrives late cancels this one, and new settings replace a local node.
                if not (
                    retries and is_wanted() and (_status(error) == _CANCELLED or self._connect() != node)
                ):
                    raise
                retries -= 1

    def _post(self, node: Connection, route: str, fields: dict[str, Any]) -> dict[str, Any]:
        body = {"inputs": self._inputs, **fields}
        return dict(
            json.loads(node._send(f"/processes/mosaic/{route}", body, None, None, refusals=(500, 502)))
        )


def _status(error: ArbutusError) -> int | None:
    """Returns the status of the HTTP response that caused an error."""
    return getattr(error.__context__, "code", None)
