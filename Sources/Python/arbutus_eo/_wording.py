"""Writes the options in the program's messages as Python keywords that can be pasted.

A message marks an option with backticks, as in `clip` or `offset=-1000` (OptionMarkup.swift).
"""

from __future__ import annotations

import json
import re

from ._options import HELP, KEYS, Options

_KEYWORDS = {name: name for name in [*HELP, "out", "store", "memory", "threads", "config"]} | KEYS
_MARKED = re.compile(r"`([a-z_]+)(?:=([^`]*))?`( (?=`[a-z_]+=))?")
_FLAG = re.compile(r"arbutus [^;\n]*|(?<![\w-])--([a-z-]+)")
_NUMBER = r"-?\d+(\.\d*)?(e[-+]?\d+)?"


def in_python(text: str) -> str:
    def keyword(found: re.Match[str]) -> str:
        key, value, gap = found.groups()
        if key not in _KEYWORDS:
            return found[0]
        name = _KEYWORDS[key]
        if value is None:
            return f"`{name}`{gap or ''}"
        return f"{name}={_literal(name, value)}{', ' if gap else ''}"

    return _MARKED.sub(keyword, text)


def marked(text: str) -> str:
    """Marks the flags that a message of the command line names, except within a command to run."""

    def key(found: re.Match[str]) -> str:
        name = (found[1] or "").replace("-", "_")
        return f"`{name}`" if name in _KEYWORDS else found[0]

    return _FLAG.sub(key, text)


def _literal(name: str, value: str) -> str:
    """Converts the value of a flag, which may be quoted for a shell."""
    if len(value) > 1 and value[0] == value[-1] == "'":
        value = value[1:-1].replace("'\\''", "'")
    kind, parts = annotation(name), value.split(",")
    if kind == "bool":
        return value.capitalize()
    if kind in ("int", "float"):
        return value
    if "Iterable[float]" in kind and (
        kind == "Iterable[float]" or all(re.fullmatch(_NUMBER, one) for one in parts)
    ):
        return value if len(parts) == 1 else f"({', '.join(parts)})"
    if kind == "Mapping[str, int]":
        pairs = (part.partition("=") for part in parts)
        return "{" + ", ".join(f"{json.dumps(band)}: {number}" for band, _, number in pairs) + "}"
    return json.dumps(value, ensure_ascii=False)


def annotation(name: str) -> str:
    """Returns the type of an option as source text."""
    kind = Options.__annotations__.get(name, "str")
    return str(getattr(kind, "__forward_arg__", kind))
