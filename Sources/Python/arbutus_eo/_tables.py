"""The tables of a job as frames of pandas."""

from __future__ import annotations

import re
from io import BytesIO
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import pandas

_GUARD = r"^'(?='*[-=+@\t\r\n\uff1d\uff0b\uff0d\uff20])"  # of a text that spreadsheets would calculate
_NUMBER = r"-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?"  # 007 is a code


def read_table(content: bytes) -> pandas.DataFrame:
    """`field` is text. A kept column is one of numbers where all its values are written as such."""
    import pandas

    names = [str(name) for name in pandas.read_csv(BytesIO(content), nrows=0)]
    has_statistics = names[1:4] == ["from", "to", "scenes"]
    types: dict[str, Any]
    if has_statistics:
        kept = names[names.index("no_scene") + 1 :]
        types = dict.fromkeys(names[4:], "float64") | {"scenes": "int64"}
    else:  # of pixels
        first = names.index("pixel_x" if "pixel_x" in names else "x")
        kept = names[1:first]
        types = dict.fromkeys(names[first:], "float64") | dict.fromkeys(names[first + 6 :], "float32")
        types[names[first + 2]] = "str"
    rules = dict[str, Any](keep_default_na=False, na_values="")
    frame: pandas.DataFrame = pandas.read_csv(
        BytesIO(content),
        dtype=types | dict.fromkeys(["field", *kept], "str"),
        parse_dates=["from", "to"] if has_statistics else [],
        **rules,
    )
    for name in ["field", *kept]:
        texts = frame[name].dropna().unique()
        if name != "field" and all(re.fullmatch(_NUMBER, text) for text in texts):
            frame[name] = pandas.to_numeric(frame[name].astype(object))
        elif any(re.match(_GUARD, text) for text in texts):
            frame[name] = frame[name].map(lambda text: re.sub(_GUARD, "", text), na_action="ignore")
    return frame
