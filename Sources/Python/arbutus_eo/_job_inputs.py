"""The results of cluster jobs as the inputs of other jobs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, ValuesView
from typing import Any, Protocol


class _Cluster(Protocol):
    nodes: list[str]
    token: str | None


class JobInput:
    """The result of a job, or one of its outputs. Use it as scenes, a layer, `like` or `mask_file`."""

    def __init__(self, cluster: _Cluster, location: str) -> None:
        self._cluster, self.location = cluster, location

    def __repr__(self) -> str:
        return f"<{self.location}>"


class MosaicOutput:
    """One output of a `Mosaic`. Its files are looked up when a job needs them, because they may move."""

    def __init__(self, mosaic: Any, name: str) -> None:
        self._mosaic, self._name = mosaic, name

    def __repr__(self) -> str:
        return f"<Output {self._name} of {self._mosaic._place}>"

    def _as_input(self, option: str) -> Any:
        return self._mosaic._as_input(option, self._name)


def as_inputs(value: Any, option: str = "scenes") -> Any:
    """Replaces each `Mosaic` in the value of an option by its files or its job."""
    if isinstance(value, dict) and "assets" not in value:
        return {name: as_inputs(part, option) for name, part in value.items()}
    if type(value) in (list, tuple) or isinstance(value, (Iterator, ValuesView)):
        return [as_inputs(part, option) for part in value]
    return value._as_input(option) if hasattr(type(value), "_as_input") else value


def access(*values: Any) -> dict[str, str]:
    """Returns the environment with which the program reaches the cluster of the jobs among some values."""
    for value in values:
        if isinstance(value, JobInput):
            cluster = value._cluster
            return {"ARBUTUS_NODES": ",".join(cluster.nodes), "ARBUTUS_TOKEN": cluster.token or ""}
        parts = list(value.values()) if isinstance(value, dict) else value
        if isinstance(parts, (list, tuple)) and (found := access(*parts)):
            return found
    return {}


def located(options: Mapping[str, Any]) -> dict[str, Any]:
    """Replaces the jobs among some options by their locations."""
    return {name: value.location if isinstance(value, JobInput) else value for name, value in options.items()}
