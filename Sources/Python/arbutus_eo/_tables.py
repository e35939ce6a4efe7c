"""Reads the tables of a job as pandas DataFrames."""

from __future__ import annotations

import re
from io import BytesIO
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import pandas

_GUARD = r"^'(?='*[-=+@\t\r\n\uff1d\uff0b\uff0d\uff20])"  # of a text that spreadsheets would calculate
_NUMBER = r"-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?"  # 007 is a code


def read_table(content: bytes, kinds: list[str]) -> pandas.DataFrame:
    """Parses a CSV table. `field` is always text, and `kinds` gives the types of the kept columns."""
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
    told = dict(zip(reversed(kept), reversed(kinds))) | {"field": "text"}
    for name in ["field", *kept]:
        is_added = name not in told and name in ("area", "total", "sum", "pixels", "mode") and has_statistics
        frame[name] = _column(frame[name], told.get(name))
        if is_added and (frame[name].dtype.kind == "i" or frame[name].isna().all()):
            frame[name] = frame[name].astype("float64")
    return frame


def _column(cells: Any, kind: str | None) -> Any:
    import pandas

    if any(re.match(_GUARD, text) for text in cells.dropna().unique()):
        cells = cells.map(lambda text: re.sub(_GUARD, "", text), na_action="ignore")
    texts = cells.dropna().unique()
    if kind == "boolean":
        flags = cells.map({text: text.lower() == "true" for text in texts})
        return flags.astype("boolean" if cells.hasnans else bool)
    if kind == "datetime":
        has_zone = any(re.search(r"[-+]\d\d:\d\d$", text) for text in texts)
        return pandas.to_datetime(cells, format="ISO8601", utc=has_zone)
    if kind == "text" or (kind != "number" and not all(re.fullmatch(_NUMBER, text) for text in texts)):
        return cells
    numbers = {text: int(text) if text.lstrip("-").isdigit() else float(text) for text in texts}
    if not kind and len(set(numbers.values())) < len(texts):  # 1.1 and 1.10 are codes
        return cells
    if cells.hasnans and any(isinstance(number, int) and abs(number) > 2**53 for number in numbers.values()):
        return pandas.array([numbers.get(text) for text in cells])
    return cells.astype(object).map(numbers)
