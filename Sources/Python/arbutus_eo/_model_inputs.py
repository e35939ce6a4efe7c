"""Draws inputs on which a converted model is compared with its estimator."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

_COUNT = 2000


def draw_inputs(estimator: Any, model: Any) -> Any:
    """Returns rows of float32 that fall between the thresholds of the model's trees, if it has any."""
    import numpy

    random = numpy.random.default_rng(0)
    width = sum(one.type.tensor_type.shape.dim[-1].dim_value or 1 for one in model.graph.input)
    transforms = [step for _, step in getattr(estimator, "steps", [])[:-1] if hasattr(step, "transform")]

    def drawn(columns: int) -> Any:
        rows = random.normal(size=(_COUNT, columns)) * random.choice([0.3, 1, 3], (_COUNT, 1))
        for feature, values in _near_thresholds(model).items():
            if feature < columns:
                rows[:, feature] = random.choice(values, _COUNT)
        return rows

    rows = drawn(width)
    # Thresholds behind a scaler are in its units. Not every transformer has an inverse.
    with suppress(AttributeError, ValueError):
        if transforms:
            inner = drawn(estimator.steps[-1][1].n_features_in_)
            for step in reversed(transforms):
                inner = step.inverse_transform(inner)
            rows = numpy.array(inner)
    for column, values in categories(estimator).items():
        rows[:, column] = random.choice(numpy.array(values, float), _COUNT)
    return rows[numpy.isfinite(rows).all(1)].astype("float32")


def _near_thresholds(model: Any) -> dict[int, Any]:
    """Returns values on all sides of each feature's thresholds, but none that rounding could move across."""
    import numpy

    found = {}
    for node in model.graph.node:
        lists = {one.name: one for one in node.attribute}
        if "nodes_values" not in lists:
            continue
        features, limits = (
            numpy.array(lists["nodes_featureids"].ints),
            numpy.array(lists["nodes_values"].floats),
        )
        modes = numpy.array(lists["nodes_modes"].strings)
        tests = (modes != b"LEAF") & (abs(limits) < 1e30)
        for feature in numpy.unique(features[tests]):
            chosen = tests & (features == feature)
            edges = numpy.unique(limits[chosen])
            margin = 0.1 * abs(edges).max() + 1e-3
            between = (edges[1:] + edges[:-1])[numpy.diff(edges) > 1e-4 * margin] / 2
            if (modes[chosen] == b"BRANCH_EQ").any():
                found[int(feature)] = numpy.r_[edges, edges[-1] + 1]
            else:
                found[int(feature)] = numpy.r_[edges[0] - margin, between, edges[-1] + margin]
    return found


def categories(estimator: Any) -> dict[int, list[Any]]:
    """Returns the categories of the columns that LightGBM has replaced with their codes."""
    booster = getattr(estimator, "booster_", estimator)
    known = getattr(booster, "pandas_categorical", None)
    if not known:
        return {}
    columns = booster.params.get("categorical_column") or booster.params.get("categorical_feature", [])
    if len(columns) != len(known):
        raise ValueError("its categorical columns cannot be identified")
    return dict(zip(columns, known))
