"""Stores the formulas and options of a pixel table in the models that are trained on it."""

from __future__ import annotations

import json
import os
from collections import deque
from pathlib import Path
from typing import Any

from ._errors import warn

Recipe = dict[str, Any]

# An estimator keeps only the names of its columns, so the latest tables are remembered by these.
_tables: deque[tuple[frozenset[str], Recipe]] = deque(maxlen=100)


def note_table(table: Any, provenance: bytes) -> None:
    """Records how a table of pixels was made, in its `attrs` and for `recipe_of`."""
    request = json.loads(provenance)["request"]
    recipe = {
        key: request[key] for key in ("select", "each", "step", "fill", "months", "where") if key in request
    }
    named = [*request.get("lets", ()), *request.get("expressions", ())]
    recipe["formulas"] = {one["name"]: one["formula"] for one in named}
    custom = (text.split("=", 1) for text in request.get("indices", ()) if "=" in text)
    recipe["indices"] = {name.strip(): formula.strip() for name, formula in custom}
    table.attrs["training"] = recipe
    _tables.append((frozenset(table.columns), recipe))


def read_samples(samples: Any) -> Any:
    """Reads `pixels.csv` if `samples` is its path or its folder, and returns anything else as it is."""
    if not isinstance(samples, (str, os.PathLike)):
        return samples
    import pandas

    path = Path(samples).expanduser()
    path = path / "pixels.csv" if path.is_dir() else path
    table = pandas.read_csv(path)
    if path.with_name("provenance.json").exists():
        note_table(table, path.with_name("provenance.json").read_bytes())
    return table


def recipe_of(features: list[str], samples: Any) -> Recipe | None:
    """Returns the formulas and options of the samples, or else of a recent table with all the features."""
    if "training" in getattr(samples, "attrs", ()):
        return dict(samples.attrs["training"])
    found = [recipe for columns, recipe in _tables if features and columns.issuperset(features)]
    if any(recipe != found[0] for recipe in found):
        warn(
            "the formulas of the features are not stored in the model, because several tables have these "
            "features with different formulas or options; pass the training table, as in "
            "save_model(…, samples=table)"
        )
        return None
    return found[0] if found else None
