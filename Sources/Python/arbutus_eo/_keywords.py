"""Makes each option of a request a keyword that Python can list, explain and check."""

from __future__ import annotations

import difflib
import functools
import inspect
import textwrap
from collections.abc import Callable, Collection
from typing import Any, TypeVar, cast

from ._errors import KeywordError
from ._job_inputs import as_inputs
from ._options import HELP, KEYS
from ._wording import annotation, in_python

_Function = TypeVar("_Function", bound=Callable[..., Any])

# These keywords of `run` do not affect its values, so that the other calls can take the same dictionary.
_IGNORED = {"out", "progress", "threads", "memory", "store", "verify_inputs"}
# These are the words of odc-stac, stackstac, pystac-client and rasterio.
_SYNONYMS = {
    "dtype": "type",
    "groupby": "each",
    "cloud_cover": "max_cloud",
    "query": "filter",
    "assets": "index",
    "epsg": "crs",
    "res": "resolution",
    "geobox": "like",
    "method": "select",
    **dict.fromkeys(["geopolygon", "geometry", "intersects", "aoi"], "clip"),
    **dict.fromkeys(["bounds", "bounds_latlon"], "bbox"),
    **dict.fromkeys(["time", "date", "dates", "start", "end"], "datetime"),
    **dict.fromkeys(["url", "catalog", "catalogue"], "stac"),
    **dict.fromkeys(["output", "path", "folder"], "out"),
}
_ELSEWHERE = {
    "chunks": "pass it to the result's to_xarray",
    "out": "the nodes store the result, and job.fetch(folder) downloads it",
    **dict.fromkeys(["name", "every"], "pass it to Client.submit, which runs the job on a cluster"),
    **dict.fromkeys(["threads", "memory", "store", "config"], "on a cluster, that is a setting of the nodes"),
}


class _Source(str):
    """A type that a signature shows without quotes."""

    __repr__ = str.__str__


def takes_options(function: _Function) -> _Function:
    """Gives a function with `**options` a signature and a docstring that list all options."""
    signature = inspect.signature(function)
    own = {name: one for name, one in signature.parameters.items() if one.kind != one.VAR_KEYWORD}
    added = [name for name in HELP if name not in own]
    ignored = {"progress"} if function.__name__ == "submit" else _IGNORED

    @functools.wraps(function)
    def checked(*arguments: Any, **keywords: Any) -> Any:
        for name in [name for name in keywords if name not in own and name not in HELP and name not in KEYS]:
            if keywords.pop(name) is not None and name not in ignored:
                remedy = _remedy(name, [*own, *added], function.__name__)
                raise KeywordError(f"{function.__name__}() has no keyword {name!r}; {remedy}")
        inputs = {
            name: as_inputs(keywords[name], name)
            for name in ("scenes", "layer", "layers", "mask_file")
            if name in keywords
        }
        return function(*map(as_inputs, arguments), **keywords | inputs)

    parameters = [
        one if one.annotation is one.empty else one.replace(annotation=_Source(one.annotation))
        for one in own.values()
    ]
    parameters += [
        inspect.Parameter(
            name, inspect.Parameter.KEYWORD_ONLY, default=None, annotation=_Source(annotation(name))
        )
        for name in added
    ]
    vars(checked)["__signature__"] = signature.replace(
        parameters=parameters, return_annotation=_Source(signature.return_annotation)
    )
    entries = (
        textwrap.fill(
            in_python(f"{name}: {HELP[name]}"), 100, initial_indent=" " * 4, subsequent_indent=" " * 8
        )
        for name in added
    )
    checked.__doc__ = "\n".join([inspect.getdoc(function) or "", "", "Keyword Args:", *entries])
    return cast(_Function, checked)


def _remedy(name: str, known: Collection[str], call: str) -> str:
    if name in _ELSEWHERE:
        return _ELSEWHERE[name]
    words = {word: meant for word, meant in (_SYNONYMS | KEYS).items() if meant in known} | {
        word: word for word in known
    }
    close = difflib.get_close_matches(name.lower(), words, n=1, cutoff=0.7)
    return f"did you mean {words[close[0]]!r}?" if close else f"help({call}) lists all of them"
