"""A table with --statistics has the numbers of the full table, although it is computed in another way."""

import arbutus_eo as ab
import geopandas
import numpy as np
import pandas as pd
import pytest
import shapely
from pandas.testing import assert_frame_equal
from small_jobs import LEFT, TOP, granule, refusal, run


@pytest.fixture(autouse=True)
def inputs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    chance = np.random.default_rng(0)
    for day in "20240701", "20240706":
        red, nir = chance.integers(1100, 6000, (2, 600, 700))
        red[chance.random(red.shape) < 0.1] = 0
        classes = chance.choice([4, 4, 9], (300, 350))
        classes[100:200, 100:300] = 9
        granule(day, classes, B04=red, B08=nir)
    centres = shapely.points(LEFT + chance.uniform(-99, 7099, 99), TOP - chance.uniform(-99, 6099, 99))
    for name, radius in ("fields", 10 ** chance.uniform(0, 3, 99)), ("overlapping", 2000):
        shapes = shapely.buffer(centres, radius, quad_segs=2)
        geopandas.GeoDataFrame(geometry=shapes, crs=32633).to_file(f"{name}.gpkg")


@pytest.mark.parametrize(
    ("names", "options"),
    [
        ("mean,std,min,max", "fields.gpkg"),
        ("max,p25", "fields.gpkg"),
        ("mean", "overlapping.gpkg"),
        ("std", "fields.gpkg --expression 'high = ndvi > 0' --by high --columns sum"),
    ],
)
def test_chosen_columns_equal_those_of_the_full_table(names, options):
    line = f"scenes --index ndvi --each date --fields {options}"
    run(line, "all")
    run(f"{line} --statistics {names}")
    whole = pd.read_csv("all/ndvi.csv")
    others = set(whole.loc[:, "mean":"p90"]) - set(names.split(","))
    assert_frame_equal(pd.read_csv("out/ndvi.csv"), whole.drop(columns=others), atol=2e-7, rtol=1e-6)


def test_python_and_mistakes():
    direct = ab.run("scenes", fields="fields.gpkg", statistics=["max"], out="table").table()
    later = ab.run("scenes", out="mosaic").table("fields.gpkg", statistics="max")
    assert "mean" not in [*direct, *later]
    assert_frame_equal(direct[["valid", "max"]], later[["valid", "max"]])
    assert "did you mean std?" in refusal("scenes --fields fields.gpkg --statistics stdev")
    assert "add --fields" in refusal("scenes --statistics mean")
