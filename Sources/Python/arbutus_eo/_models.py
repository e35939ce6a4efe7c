"""Converts trained estimators to the ONNX files that the program reads."""

from __future__ import annotations

import json
import os
from base64 import b64encode
from collections.abc import Iterable
from copy import deepcopy
from importlib import import_module
from pathlib import Path
from typing import Any

from ._errors import ArbutusError
from ._model_check import verify
from ._training import read_samples, recipe_of


def save_model(
    estimator: Any, path: str | os.PathLike[str], features: Iterable[str] | None = None, samples: Any = None
) -> None:
    """Saves a fitted scikit-learn, LightGBM or XGBoost estimator as an ONNX file.

    You can pass the file to `--model` on the command line, or to `model=` in Python. Before it writes the
    file, this function checks that Arbutus reproduces the estimator's predictions. Requires
    `pip install 'arbutus_eo[models]'`.

    Args:
        features: The names of the model's features (default: the column names of the DataFrame that it was
            fitted on). If a formula calls the model without arguments, as in `crop()`, Arbutus looks up the
            features by these names.
        samples: The training table, as a DataFrame, an array, or the path of `pixels.csv` or of its folder.
            Its rows are used for the check, and the formulas and options that produced it are stored in the
            model file. Without `samples`, the check uses synthetic inputs around the model's thresholds,
            and the formulas come from an earlier `Mosaic.table()` result that has the model's features.

    Raises:
        ArbutusError: Arbutus cannot run the model, or its predictions differ. No file is written.
    """
    Path(path).expanduser().write_bytes(_onnx(estimator, features, read_samples(samples)))


def model_of(model: Any) -> str | bytes:
    """Returns the path of a model file, or the ONNX bytes of an estimator."""
    if isinstance(model, (str, os.PathLike)):
        return str(os.path.expanduser(model))
    return model if isinstance(model, bytes) else _onnx(model, None)


def for_nodes(model: str | bytes) -> str:
    """Returns a model for a cluster request. Estimators and small files are embedded in the request."""
    if isinstance(model, str):
        if not os.path.isfile(model) or os.path.getsize(model) > 8 << 20:
            return model if "://" in model else os.path.abspath(model)
        model = Path(model).read_bytes()
    if len(model) >= 32 << 20:
        raise ArbutusError(
            f"the model takes {len(model) >> 20} MiB, but a model in a request must be under 32 MiB; "
            "write it to a scene root of a node with save_model(), and pass its path"
        )
    return "data:;base64," + b64encode(model).decode()


def _onnx(estimator: Any, features: Iterable[str] | None, samples: Any = None) -> bytes:
    estimator = getattr(estimator, "best_estimator_", estimator)
    known = getattr(estimator, "feature_names_in_", None)
    if hasattr(estimator, "feature_name"):  # the boosters have words of their own
        known = estimator.feature_name()
    known = getattr(estimator, "feature_names", known) if features is None else features
    names = [] if known is None else [str(name) for name in known]
    try:
        model = deepcopy(estimator) if hasattr(estimator, "SerializeToString") else _converted(estimator)
    except ImportError as error:
        raise ImportError(
            f"the package {error.name} is missing; run pip install 'arbutus_eo[models]'"
        ) from None
    except (RuntimeError, ValueError, TypeError, AttributeError, LookupError, AssertionError) as error:
        reason = str(error).partition("\n")[0]
        raise ArbutusError(f"cannot convert this {type(estimator).__name__} to ONNX: {reason}") from error
    model.graph.name = "model"  # a random one would make the same job a new one
    model.opset_import.sort(key=lambda own: own.domain)
    names = [] if names[:1] == ["Column_0"] else names
    entries = {entry.key: entry for entry in model.metadata_props}
    for key, value in {"feature_names": names, "arbutus_training": recipe_of(names, samples)}.items():
        if value:
            (entries.get(key) or model.metadata_props.add(key=key)).value = json.dumps(value)
    verify(estimator, model, names, samples)
    return bytes(model.SerializeToString())


def _converted(estimator: Any) -> Any:
    library = type(estimator).__module__.partition(".")[0]
    counter = getattr(estimator, "num_feature", None) or getattr(estimator, "num_features", None)
    count = counter() if counter else getattr(estimator, "n_features_in_", None)
    if not count:
        raise ValueError("it is not a fitted estimator; call fit() first, or pass the path of an ONNX file")
    if library not in ("lightgbm", "xgboost"):
        row = import_module("skl2onnx.common.data_types").FloatTensorType
        inputs = [("X", row([None, count]))]
        if hasattr(getattr(estimator, "steps", [(0, 0)])[0][1], "transformers"):  # it picks columns by name
            inputs = [
                (name, row([None, 1])) for name in getattr(estimator, "feature_names_in_", ())
            ] or inputs
        return import_module("skl2onnx").convert_sklearn(estimator, initial_types=inputs)
    if library == "xgboost":  # its converter knows features only by their numbers
        estimator = deepcopy(estimator)
        (estimator if counter else estimator.get_booster()).feature_names = None
    elif getattr(estimator, "boosting_type", "") == "rf":
        raise ValueError(
            "LightGBM's random forests are not converted correctly; use scikit-learn's random forest"
        )
    row = import_module("onnxmltools.convert.common.data_types").FloatTensorType
    convert = getattr(import_module("onnxmltools"), f"convert_{library}")
    return convert(estimator, initial_types=[("X", row([None, count]))])
