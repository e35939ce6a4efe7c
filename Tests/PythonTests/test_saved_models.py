"""A saved model computes what its estimator predicts, from the values on which it was trained."""

import json
from pathlib import Path

import arbutus_eo as ab
import numpy as np
import pandas as pd
import pytest
from cluster import Cluster
from lightgbm import LGBMClassifier, LGBMRegressor
from numpy.testing import assert_allclose
from sklearn import ensemble, linear_model, pipeline, preprocessing, svm
from small_jobs import LEFT, TOP, granule, read, refusal, run, write
from xgboost import XGBClassifier, XGBRegressor, XGBRFClassifier

APPLY = "--model m=m.onnx --expression 'x = m()'"
FEW = {"n_estimators": 9, "n_jobs": 1}
LIGHT = FEW | {"verbose": -1}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    ab._training._tables.clear()


@pytest.fixture
def table():
    chance = np.random.default_rng(0)
    columns = {
        "wet": chance.random(400),
        "tall_max": 900 + 99 * chance.random(400),
        "soil": chance.choice([10, 20, 40], 400),
    }
    table = pd.DataFrame(columns).astype("float32")
    write("stack.tif", table.values.T.reshape(3, 20, 20), names=list(table))
    return table


def fitted(estimator, table):
    amount = (table.wet + (table.tall_max - 900) / 99 + (table.soil == 20)) / 3
    return estimator.fit(table, np.digitize(amount, [0.3, 0.5]) if "Classifier" in str(estimator) else amount)


def test_link_functions_are_repaired_and_sound_models_accepted(table):
    estimators = (
        ensemble.HistGradientBoostingRegressor(loss="poisson", max_iter=9),
        ensemble.HistGradientBoostingRegressor(loss="gamma", max_iter=9),
        XGBRegressor(objective="count:poisson", **FEW),
        LGBMRegressor(reg_sqrt=True, **LIGHT),
        LGBMClassifier(objective="multiclassova", **LIGHT),
        pipeline.make_pipeline(
            preprocessing.StandardScaler(), ensemble.RandomForestClassifier(**FEW, random_state=0)
        ),
    )
    line = "stack.tif"
    for n, estimator in enumerate(estimators):
        fitted(estimator, table)
        for samples in table, None:
            ab.save_model(estimator, f"m{n}.onnx", samples=samples)
        line += f" --model m{n}=m{n}.onnx --expression 'x{n} = m{n}()'"
    assert not run(line)
    for n, estimator in enumerate(estimators):
        assert_allclose(read(f"x{n}").ravel(), estimator.predict(table), atol=1e-4, err_msg=str(estimator))


def test_other_models_are_refused(table):
    coded = table.assign(soil=table.soil.astype(int).astype("category"))
    for estimator, given, reason in (
        (XGBRFClassifier(**FEW), table, "differs from its predict"),
        (LGBMRegressor(linear_tree=True, **LIGHT), table, "differs from its predict"),
        (LGBMClassifier(**LIGHT), coded, "differs.*categorical"),
        (XGBClassifier(enable_categorical=True, **FEW), coded, "categories|cannot convert"),
        (ensemble.HistGradientBoostingClassifier(max_iter=9), coded, "categorical"),
        (svm.SVR(), table, "cannot run this model.*SVMRegressor"),
    ):
        with pytest.raises(ab.ArbutusError, match=reason):
            ab.save_model(fitted(estimator, given), "m.onnx")
    assert not Path("m.onnx").exists()


def test_long_class_codes_can_be_compared_and_are_published(table):
    forest = ensemble.RandomForestClassifier(**FEW, random_state=0)
    forest.fit(table, np.where(table.wet > table.wet.median(), 3301090400, 3301090401))
    ab.save_model(forest, "m.onnx")
    said = run(f"stack.tif {APPLY} --expression 'y = m() == 3301090401' --expression 'z = x == 7'")
    assert "7 is no class of model m" in said
    assert np.nansum(read("y")) == (read("x") == 2).sum() > 0
    classes = json.loads(Path("out/mosaic.json").read_text())["assets"]["x"]["classification:classes"]
    assert [(one["value"], one["name"]) for one in classes] == [(1, "3301090400"), (2, "3301090401")]
    assert b"<F>2</F><F>3301090401</F>" in Path("out/x.tif").read_bytes()


def test_another_scale_gets_a_warning(table):
    ab.save_model(fitted(LGBMClassifier(**LIGHT), table), "m.onnx")
    for output in "", "--by x":
        assert "gets wet values from" in run(
            f"stack.tif --model m=m.onnx --expression 'x = m(wet * 99 + 200, tall_max, soil)' {output}"
        )


@pytest.fixture
def scenes():
    chance = np.random.default_rng(1)
    for day in pd.date_range("2023-11-03", "2024-02-28", freq="9D"):
        red, nir = chance.integers(1300, 6000, (2, 8, 8))
        granule(f"{day:%Y%m%d}", chance.choice([4, 4, 4, 9], (4, 4)), B04=red, B08=nir)
    points = (f"{LEFT + 5 + 10 * x},{TOP - 5 - 10 * y}" for y in range(8) for x in range(8))
    Path("plots.csv").write_text("x,y\n" + "\n".join(points))


def train(table, **options):
    """Saves a model in which every column counts, and returns its prediction for each pixel."""
    features = table.loc[:, "share":].iloc[:, 1:]
    model = linear_model.Ridge().fit(features.fillna(0), np.zeros(64))
    model.coef_ = np.arange(1.0, 1 + features.shape[1])
    ab.save_model(model, "m.onnx", **options)
    return (features.to_numpy() @ model.coef_).reshape(8, 8)


@pytest.mark.parametrize(
    ("formulas", "options"),
    [
        ("--index ndvi,red", "--each month --select median"),
        ("--index ndvi", "--each year --select newest"),
        ("--index ndvi", "--each 10-days --select max --fill linear:60"),
        ("--index red,nir", "--each season --select medoid"),
        ("--index ndvi --expression 'my-ratio = nir / red'", "--each month-of-year --select p10,quartile"),
        ("--index 'ratio = nir / red' --let 'top = max(ratio)'", "--step month --months 12-2"),
        (
            "--let 'level = 0.1' --let 'curve = moving(ndvi, 2)' --let 'n = sum(curve > level)'",
            "--each month",
        ),
        ("--index red", "--each 60-days-of-year --select max:ndvi --where 'nir > 0.05'"),
    ],
)
def test_any_table_of_pixels_trains_a_model_that_needs_no_formulas(scenes, formulas, options):
    run(
        f"scenes {formulas} {options} --fields plots.csv --field-place x,y --field-crs EPSG:32633 --pixels",
        "samples",
    )
    wanted = train(pd.read_csv("samples/pixels.csv"), samples="samples")
    for repeated in "", options:
        assert "trained" not in run(f"scenes {APPLY} {repeated}")
        assert_allclose(read("x"), wanted, atol=1e-4)


def test_python_remembers_the_table_and_a_node_applies_its_model(scenes, tmp_path):
    place = {
        "fields": "plots.csv",
        "field_place": "x,y",
        "field_crs": 32633,
        "pixels": True,
        "progress": False,
    }
    wanted = train(ab.run("scenes", let={"top": "max(ndvi)"}, step="10-days", each="month", **place).table())
    with Cluster(tmp_path, 1, tmp_path) as nodes:
        job = ab.Client(nodes.address(0)).submit(
            tmp_path / "scenes", model={"m": "m.onnx"}, expression="x = m()", each="month"
        )
        job.wait(progress=False)
        nodes.restart(0)
        assert job.client.ask(f"/jobs/{job.id}/tasks")["indices"][0]["name"] == "x"
        job.fetch("out")
    assert_allclose(read("x"), wanted, atol=1e-4)
    assert "use --step 10-days" in refusal(f"scenes {APPLY} --index ndvi")
    assert "an input from 2023-11" in refusal(f"scenes {APPLY} --datetime 2024")


def test_classes_have_a_mode_and_no_median():
    tall = pd.DataFrame({"tall": np.linspace(0, 1, 90)})
    ab.save_model(LGBMClassifier(**LIGHT).fit(tall, np.repeat([1, 2, 3], 30)), "m.onnx")
    for day, values in enumerate([(0.1, 0.1), (0.9, 0.9), (0.9, np.nan), (0.5, np.nan)], 1):
        write(f"tall/tall_2024-07-0{day}.tif", np.float32(values))
    for formula in "median(m())'", "max(moving(m(), 2))'", "m(tall)' --select mean":
        assert "mode" in refusal(f"tall --model m=m.onnx --expression 'x = {formula}")
    for formula in "mode(m())'", "m(tall)' --select mode":
        run(f"tall --model m=m.onnx --expression 'x = {formula}")
        assert read("x").tolist() == [[3, 1]]
