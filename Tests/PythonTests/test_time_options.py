"""Drawn combinations of the options of time equal the reference, or are refused with a remedy that works."""

import random
import re
import shutil
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
import xarray as xr
from harness import SWEEP_SEEDS
from numpy.testing import assert_allclose
from small_jobs import attempt, granule, read, run, write
from time_reference import Term, results

CHOICES = {
    "each": [None, "month", "season", "year", "month-of-year"],
    "step": [None, None, None, "10-days", "month", "season", "year"],
    "months": [None, None, "6-8", "12-2", "10-1", "3-4"],
    "fill": [None, None, None, "linear:70"],
    "select": ["median", "mean", "max", "sum"],
}
BRACKETS = [None, None, None, "2019", "2018/2019", "2018-12/2020-02", "2018-03/2019-08"]
WINDOWS = [None, None, None, ("moving", 3), ("lag", 1), ("lag", -2)]
STATISTICS = ["mean", "median", "max", "sum", "std"]
# The other seeds are nightly.
QUICK_SEEDS = 0, 1


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def rain():
    chance = np.random.default_rng(1)
    times = pd.Timestamp("2017-10-01") + pd.to_timedelta(chance.integers(6, 34, 48).cumsum(), "D")
    values = chance.uniform(1, 99, (len(times), 8)).astype("float32")
    values[:, 1:][chance.random((len(times), 7)) < 0.25] = np.nan
    for time, row in zip(times, values):
        write(f"rain/rain_{time:%F}.tif", row)
    return xr.DataArray(values, {"time": times}, ["time", "x"])


def check(rain, terms, options, remedies=3):
    """Compares a job with the reference, after following the first remedy of each refusal."""
    output = f"--expression 'x = {' - '.join(map(str, terms))}'" if terms else "--index 'x = rain'"
    line = f"rain --no-png --range 0,99 {output} " + " ".join(
        f"--{key} {value}" for key, value in options.items() if value
    )
    shutil.rmtree("out", ignore_errors=True)
    done = attempt(line)
    if done.returncode:
        remedy = re.search(r"; (?:(?:use|add) --(\w+) ([\w-]+)|leave out --(\w+))", done.stderr)
        assert remedy and remedies, f"{line}: {done.stderr}"
        return check(rain, terms, options | {remedy[1] or remedy[3]: remedy[2]}, remedies - 1)
    wanted = results(rain, terms, **options)
    found = {path.stem[1:]: read(path.stem)[0] for path in Path("out").glob("x*.tif")}
    if len(found) == 1 and terms and all(term.bracket for term in terms):
        # The job reads only the scenes within its brackets, and these lie in a single period.
        wanted = {name: wanted[name] for name in found}
    for name in found.keys() | wanted.keys():
        assert_allclose(found.get(name, np.nan), wanted[name], atol=2e-3, err_msg=f"{line}: {name}")


def combinations(seed):
    draw = random.Random(seed).choice
    for _ in range(15):
        terms = [
            Term(draw(STATISTICS), draw(WINDOWS), draw(BRACKETS), draw([True, False]))
            for _ in range(draw([0, 1, 1, 2, 2]))
        ]
        yield terms, {key: draw(values) for key, values in CHOICES.items()}


@pytest.mark.parametrize(
    "seed", [*QUICK_SEEDS, *(pytest.param(n, marks=pytest.mark.nightly) for n in range(2, 40)[:SWEEP_SEEDS])]
)
def test_drawn_combinations(rain, seed):
    for terms, options in combinations(seed):
        check(rain, terms, options)


def test_the_quick_seeds_draw_every_choice():
    drawn = [combination for seed in QUICK_SEEDS for combination in combinations(seed)]
    for key, values in CHOICES.items():
        assert {options[key] for _, options in drawn} == set(values), key
    assert {len(terms) for terms, _ in drawn} == {0, 1, 2}
    terms = [term for own, _ in drawn for term in own]
    for field, values in {"statistic": STATISTICS, "window": WINDOWS, "bracket": BRACKETS}.items():
        assert {getattr(term, field) for term in terms} == set(values), field
    assert {term.is_bracket_inside for term in terms if term.window and term.bracket} == {True, False}


@pytest.mark.parametrize(
    ("terms", "options"),
    [
        ([Term("mean", bracket="2019"), Term("mean", bracket="2017/2018")], {"each": "month-of-year"}),
        ([Term("mean", bracket="2017-12/2019-02")], {"months": "12-2", "step": "year"}),
        ([Term("mean", ("moving", 3))], {"each": "date"}),
        ([Term("mean"), Term("mean", ("lag", 1))], {"each": "year", "step": "year", "months": "6-8"}),
    ],
)
def test_common_questions_are_answered_at_once(rain, terms, options):
    check(rain, terms, options | {"select": "median"}, remedies=0)


def test_a_window_finds_the_earlier_dates_of_its_own_tile():
    for month in range(1, 13):
        write(f"west/rain_2020-{month:02}-01.tif", np.full((2, 2), month, "float32"))
    for month in 1, 12:
        write(f"east/rain_2020-{month:02}-02.tif", np.full((2, 2), month, "float32"), at=(500020, 5200000))
    run("west east --each month --expression 'x = mean(lag(rain, 1))'")
    assert read("x_2020-12")[0].tolist() == [11, 11, 1, 1]


@pytest.mark.parametrize("outputs", ["red,nir", "ndvi"])
def test_the_day_of_a_medoid_is_that_of_its_values(outputs):
    red, nir = np.random.default_rng(2).integers(1300, 6000, (2, 5, 8, 8))
    for day in range(5):
        granule(f"2024010{day + 1}", B04=red[day], B08=nir[day])
    run(f"scenes --index {outputs} --expression 'day = doy' --select medoid")
    name, values = (
        ("ndvi", (nir - red) / (nir + red - 2000)) if outputs == "ndvi" else ("red", red / 1e4 - 0.1)
    )
    assert_allclose(read(name), np.choose(read("day").astype(int) - 1, values), atol=1e-6)
