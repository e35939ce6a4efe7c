"""Checks that the program reproduces an estimator's predictions from its converted model.

The ONNX converters silently drop link functions and categories, so every converted model is checked.
"""

from __future__ import annotations

import re
import warnings
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from ._errors import ArbutusError, warn
from ._model_inputs import categories, draw_inputs
from ._program import answer, program

_MAX_SAMPLES = 5000
# A sample that lies on a threshold may take the other branch in float32.
_TOLERATED_FRACTION = 0.002
_CATEGORY_REMEDY = "encode categorical columns as plain numbers before training"


def verify(estimator: Any, model: Any, features: list[str], samples: Any) -> None:
    """Repairs `model` where it lacks a link function or has wrong probabilities.

    Raises:
        ArbutusError: The program cannot run the model, or computes something else than the estimator.
    """
    import numpy

    try:
        program()
    except ArbutusError:
        warn("the model was not verified, because the program arbutus is not installed")
        return
    if hasattr(estimator, "SerializeToString"):
        _evaluate(model, numpy.zeros((0, 1)))
        return
    kind = type(estimator).__name__
    booster = estimator.get_booster() if hasattr(estimator, "get_booster") else estimator
    if "c" in (getattr(booster, "feature_types", None) or ()):
        raise ArbutusError(f"the ONNX file of this {kind} would lose its categories; {_CATEGORY_REMEDY}")
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            rows = draw_inputs(estimator, model) if samples is None else _rows(samples, features)
            wanted, probabilities = _predict(estimator, rows)
    except (ValueError, TypeError, KeyError) as error:
        raise ArbutusError(
            f"cannot verify this {kind}: {error}; "
            "pass the training table with save_model(…, samples=table), "
            f"and {_CATEGORY_REMEDY}"
        ) from error
    classes, found = _evaluate(model, rows)
    if classes:
        fraction = _compare_classes(model, classes, found, wanted, probabilities)
    else:
        wanted = wanted.reshape(len(rows), -1)
        if _differing(found, wanted) > _TOLERATED_FRACTION and _add_link(model, found, wanted):
            found = _evaluate(model, rows)[1]
        fraction = _differing(found, wanted)
    if fraction > _TOLERATED_FRACTION:
        has_categories = categories(estimator) or numpy.any(getattr(estimator, "is_categorical_", False))
        other = (
            "train it without special options, or use another estimator such as scikit-learn's random forest"
        )
        raise ArbutusError(
            f"the ONNX file of this {kind} differs from its predict() "
            f"on {fraction:.1%} of {len(rows)} samples, "
            f"because the conversion changed the model; {_CATEGORY_REMEDY if has_categories else other}"
        )


def _rows(samples: Any, features: list[str]) -> Any:
    import numpy

    rows = numpy.array(samples[features] if features and hasattr(samples, "columns") else samples, "float32")
    rows = rows[numpy.isfinite(rows).all(1)]
    if not len(rows):
        raise ValueError("no sample has values for all features")
    return rows[:: 1 + len(rows) // _MAX_SAMPLES]


def _predict(estimator: Any, rows: Any) -> tuple[Any, Any]:
    """Returns the estimator's results, and its probabilities or None."""
    import numpy

    given, coded = rows.astype(float), categories(estimator)
    final = getattr(estimator, "steps", [("", estimator)])[-1][1]
    if hasattr(final, "cluster_centers_"):  # K-means accepts only the type that it was fitted on.
        given = rows.astype(final.cluster_centers_.dtype)
    if coded or hasattr(estimator, "feature_names_in_"):
        import pandas

        given = pandas.DataFrame(given, columns=getattr(estimator, "feature_names_in_", None))
        for column, values in coded.items():
            given.isetitem(column, pandas.Categorical(rows[:, column].tolist(), values))
    if hasattr(estimator, "inplace_predict"):
        return estimator.inplace_predict(rows, validate_features=False), None
    results = estimator.predict(given) if hasattr(estimator, "predict") else estimator.transform(given)
    return numpy.asarray(results), estimator.predict_proba(given) if hasattr(
        estimator, "predict_proba"
    ) else None


def _evaluate(model: Any, rows: Any) -> tuple[list[dict[str, Any]] | None, Any]:
    """Returns the model's classes, and a row of the program's results for each sample."""
    import numpy

    with TemporaryDirectory(prefix="arbutus-") as folder:
        Path(folder, "model").write_bytes(model.SerializeToString())
        rows.T.astype("float32").tofile(Path(folder, "samples"))
        try:
            found = answer("evaluate-model", f"{folder}/model", f"{folder}/samples")
        except ArbutusError as error:
            raise ArbutusError(
                re.sub(r"cannot use model file \(.*?\)", "Arbutus cannot run this model", str(error))
            ) from None
    return found.get("classes"), numpy.array(found["results"], float).T


def _differing(found: Any, wanted: Any) -> float:
    """Returns the fraction of the rows that differ by more than rounding explains."""
    import numpy

    if found.shape != wanted.shape:
        return 1
    tolerance = 1e-3 * numpy.median(abs(wanted - wanted.mean(0))) + 1e-6
    return float(1 - numpy.isclose(found, wanted, rtol=1e-4, atol=tolerance).all(1).mean())


def _compare_classes(
    model: Any, classes: list[dict[str, Any]], found: Any, labels: Any, probabilities: Any
) -> float:
    """Returns the fraction of the samples with another class, and removes wrong probabilities."""
    import numpy

    if probabilities is None and labels.dtype.kind == "f" and (labels % 1).any():  # Boosters predict these.
        probabilities = labels if labels.ndim == 2 else numpy.c_[1 - labels, labels]
        labels = probabilities.argmax(1)
    if labels.size != len(found):
        return 1
    values = {one.get("name", str(one["value"])): one["value"] for one in classes}
    texts = (label if isinstance(label, str) else str(int(label)) for label in labels.ravel())
    differs = found[:, 0] != [values.get(text, numpy.nan) for text in texts]
    if probabilities is not None and probabilities.shape[1] > 1:
        # Rounding decides a tie.
        differs &= numpy.diff(numpy.sort(probabilities)[:, -2:]).ravel() > 1e-5
        if (
            differs.mean() <= _TOLERATED_FRACTION < _differing(found[:, 1:], probabilities)
            and found.shape[1] > 1
        ):
            del model.graph.output[1:]
            warn(
                "the model was saved without probabilities, because the converted model does not "
                "reproduce predict_proba()"
            )
    return float(differs.mean())


def _add_link(model: Any, found: Any, wanted: Any) -> bool:
    """Appends the link function that turns the model's results into the estimator's, if there is one."""
    import numpy

    node, raw = import_module("onnx.helper").make_node, model.graph.output[0].name
    with numpy.errstate(all="ignore"):
        links = [
            (numpy.exp(found), [node("Exp", [raw], ["linked"])]),
            (1 / (1 + numpy.exp(-found)), [node("Sigmoid", [raw], ["linked"])]),
            (found * abs(found), [node("Abs", [raw], ["size"]), node("Mul", [raw, "size"], ["linked"])]),
        ]
    for values, nodes in links:
        if _differing(values, wanted) <= _TOLERATED_FRACTION:
            model.graph.node.extend(nodes)
            model.graph.output[0].name = "linked"
            if all(one.domain for one in model.opset_import):
                model.opset_import.add(domain="", version=13)
            return True
    return False
