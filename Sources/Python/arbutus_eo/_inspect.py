"""Describes scenes or a STAC collection without running a job."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, Any

from ._job_inputs import access
from ._local import written
from ._options import Options, Path
from ._program import answer
from ._request import Scenes

if TYPE_CHECKING:
    from typing_extensions import Unpack


class Description(dict[str, Any]):
    """A dictionary with the fields of `arbutus inspect --json`. It prints as a readable report."""

    def __repr__(self) -> str:
        return str(self["text"])


def inspect(scenes: Scenes = (), *, config: Path | None = None, **options: Unpack[Options]) -> Description:
    """Describes the bands, dates, pixel grids and properties of scenes or of a STAC collection.

    The arguments are the same as for `run`. To inspect a collection, pass `stac=` and `collection=`; you
    do not need to give an area or dates. The result has keys such as `bands`, `dates`, `grids` and
    `properties`.

    Raises:
        ArbutusError: None of the scenes can be read.
    """
    words = [] if config is None else ["--config", os.path.expanduser(config)]
    with written(scenes, options) as request:
        return Description(
            answer("inspect", "--request", "-", *words, text=request, variables=access(scenes, options))
        )
