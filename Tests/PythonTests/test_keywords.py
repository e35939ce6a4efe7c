"""The module explains itself: its keywords, its messages, and how its objects fit together."""

import ast
import inspect
import pickle
import re
import warnings
from datetime import timedelta

import arbutus_eo as ab
import numpy as np
import pandas as pd
import pytest
import rasterio
from arbutus_eo._options import HELP
from arbutus_eo._wording import in_python, marked
from cluster import Cluster
from harness import ROOT, WORK
from IPython.core.completer import IPCompleter, provisionalcompleter
from rasterio.warp import transform
from small_jobs import LEFT, TOP, granule, write

CALLS = [ab.run, ab.plan, ab.preview, ab.search, ab.chunk, ab.Client.submit, ab.Client.preview]
SHAPE = 8, 12


@pytest.fixture(scope="module")
def lab(work_folder):
    """NDVI is 0.2 on 11 June, 0.6 on 21 June and 0.8 on 5 July."""
    for day, nir in {"20240611": 2500, "20240621": 5000, "20240705": 10000}.items():
        granule(day, B04=np.full(SHAPE, 2000), B08=np.full(SHAPE, nir))
    with Cluster(WORK / "nodes", 1, WORK) as nodes:
        yield ab.Client(nodes.address(0))


def mean(mosaic, name="ndvi"):
    return pytest.approx(float(mosaic.to_xarray()[name].mean()), abs=1e-4)


@pytest.mark.parametrize("call", CALLS, ids=lambda call: call.__qualname__)
def test_each_option_is_a_typed_and_explained_keyword(call):
    parameters = inspect.signature(call).parameters
    assert len(HELP) > 60
    for name in HELP:
        assert parameters[name].kind == inspect.Parameter.KEYWORD_ONLY and f"\n    {name}: " in call.__doc__
    assert "'geomedian'" in parameters["select"].annotation
    assert not re.search(r"(?<![\w-])--[a-z]", call.__doc__.partition("Keyword Args:")[2])


def test_ipython_completes_the_keywords(lab):
    completer = IPCompleter(namespace={"ab": ab, "lab": lab})
    for line in "ab.run(mask_b", "lab.submit('scenes', mask_b":
        with provisionalcompleter():
            assert "mask_buffer=" in [one.text for one in completer.completions(line, len(line))]


@pytest.mark.parametrize(
    ("keyword", "remedy"),
    [
        ("max_clouds", "did you mean 'max_cloud'?"),
        ("dtype", "did you mean 'type'?"),
        ("thread", "did you mean 'threads'?"),
        ("chunks", "pass it to the result's to_xarray"),
        ("every", "pass it to Client.submit, which runs the job on a cluster"),
        ("zzz", "help(run) lists all of them"),
    ],
)
def test_an_unknown_keyword_gets_its_remedy(keyword, remedy):
    with pytest.raises(ab.ArbutusError) as caught:
        ab.run("scenes", **{keyword: 1})
    assert str(pickle.loads(pickle.dumps(caught.value))) == f"run() has no keyword {keyword!r}; {remedy}"
    assert isinstance(caught.value, TypeError)


def test_the_arguments_of_run_serve_the_other_calls(lab):
    request = {"scenes": "scenes", "indices": ["ndvi"], "out": "shared", "progress": False, "threads": 1}
    assert lab.preview(**request).mean().item() == mean(ab.run(**request))
    assert len(ab.plan(**request)) == 3
    with pytest.raises(TypeError, match=r"job\.fetch"):
        lab.submit(**request)


def keywords(text):
    return {one.arg: ast.literal_eval(one.value) for one in ast.parse(f"f({text})").body[0].value.keywords}


def test_every_remedy_in_the_sources_is_python():
    texts = [path.read_text() for path in (ROOT / "Sources").rglob("*.swift")]
    remedies = {found for text in texts for found in re.findall(r"`[a-z_]+=[^`\\]*`", text)}
    # Capital letters are placeholders.
    written = {in_python(one) for one in remedies if not re.search(r"=(N,|NUMBER|LO,)", one)}
    assert len([keywords(text) for text in written if "`" not in text]) > 40
    assert in_python("`bands=red=1,nir=2` `valid=0,100` or `png=false`, not `lets` `a=b`") == (
        'bands={"red": 1, "nir": 2}, valid=(0, 100) or png=False, not `let` `a=b`'
    )
    assert (
        marked("use --memory; run arbutus node --memory 1GB") == "use `memory`; run arbutus node --memory 1GB"
    )


@pytest.mark.parametrize("where", ["run", "submit", "preview"])
@pytest.mark.parametrize(
    ("mistake", "remedy", "ndvi"),
    [
        ({"offset": 1000}, "offset=-1000", 0.2),
        ({"where": "ndvi"}, 'where="ndvi > 0.5"', 0.6),
        ({"bbox": (46.952, 15, 46.953, 15.002)}, "bbox=(15, 46.952, 15.002, 46.953)", 0.2),
    ],
    ids=["offset", "where", "bbox"],
)
def test_a_remedy_can_be_pasted(lab, where, mistake, remedy, ndvi):
    def attempt(**options):
        if where == "preview":
            return pytest.approx(lab.preview("scenes", **options).mean().item(), abs=1e-4)
        if where == "run":
            return mean(ab.run("scenes", progress=False, **options))
        return mean(lab.submit("scenes", **options).wait(progress=False))

    with warnings.catch_warnings(record=True) as said:
        warnings.simplefilter("always")
        try:
            attempt(**mistake)
        except ab.ArbutusError as error:
            warnings.warn(str(error), stacklevel=1)
    assert [one.filename for one in said if remedy in str(one.message)] == [__file__], list(map(str, said))
    assert attempt(**keywords(remedy)) == ndvi


def test_a_mosaic_is_an_input_even_after_its_folder_is_reused(lab):
    early = ab.run("scenes", datetime="2024-06-11", type=np.int16, progress=False)
    ndvi = early.output("ndvi")
    with rasterio.open(early.files["ndvi"]) as file:
        assert file.dtypes == ("int16",)
    gain = {"datetime": "2024-07", "expression": "gain = median(ndvi) - before"}
    assert mean(ab.run("scenes", layer={"before": early}, progress=False, **gain), "gain") == 0.6
    assert mean(ab.run([early], expression="x = 2 * ndvi", progress=False), "x") == 0.4
    assert mean(ab.run("scenes", layer={"before": ndvi}, progress=False, **gain), "gain") == 0.6
    months = ab.run("scenes", each="month", index=["ndvi", "red"], progress=False)
    for scenes, value in (
        (ndvi, 0.2),
        (months.output("ndvi"), 0.8),
        (iter([months.output("ndvi_2024-06")]), 0.2),
    ):
        assert mean(ab.run(scenes, expression="x = max(ndvi)", progress=False), "x") == value
    clear = ab.run("scenes", datetime="2024-07", expression="cloudy = ndvi < 0", progress=False)
    assert mean(ab.run("scenes", mask_file=clear, mask_kind="flags", progress=False)) == 0.2
    with pytest.raises(ab.ArbutusError, match=r"choose it with output"):
        ab.run("scenes", mask_file=months)

    stored = lab.submit("scenes", datetime="2024-06-21").wait(progress=False)
    job = lab.submit("scenes", layer={"before": stored}, like=stored, **gain)
    assert mean(job.wait(progress=False), "gain") == 0.2
    assert mean(ab.run(stored, expression="x = 2 * ndvi", progress=False), "x") == 1.2


def test_chunks_are_those_of_xarray(lab):
    mosaic = ab.run("scenes", each="date", progress=False)
    for chunks, sizes in [
        ({}, (1, *SHAPE)),
        (np.int64(5), (1, 5, 5)),
        ({"time": -1, "x": 4}, (3, 8, 4)),
        (-1, (3, *SHAPE)),
    ]:
        assert mosaic.to_xarray(chunks=chunks).ndvi.data.chunksize == sizes
    assert isinstance(mosaic.to_xarray(chunks=None).ndvi.data, np.ndarray)
    assert mosaic.to_xarray(chunks="auto").ndvi.mean().compute() == pytest.approx(1.6 / 3)
    with pytest.raises(ab.ArbutusError, match="chunks="):
        mosaic.to_xarray(chunks={"band": 1})


def test_a_summary_has_the_values_of_area_statistics(lab):
    mosaic = ab.run("scenes", expression="d = max(ndvi) - area_mean(min(ndvi))", progress=False)
    summary = mosaic.summary
    assert (summary["rows"], summary["columns"], summary["crs"]) == (*SHAPE, "EPSG:32633")
    assert [summary["areaStatistics"][0]["value"], summary["products"][0]["mean"]] == pytest.approx(
        [0.2, 0.6]
    )
    assert re.search(r"area_mean.* = 0\.2<", mosaic._repr_html_())


def test_a_job_and_its_mosaic_give_the_same_series(lab):
    job = lab.submit("scenes", each="month", select="mean")
    places = transform(32633, 4326, [LEFT + 15, LEFT + 85], [TOP - 15, TOP - 55])
    wanted = job.wait(progress=False).series(*places)
    found = job.series(*places)[list(wanted)]
    pd.testing.assert_frame_equal(found, wanted, check_dtype=False, check_index_type=False)
    assert str(found.index[0].date()) == "2024-06-11" and list(found["point"]) == [0, 0, 1, 1]
    with pytest.raises(ab.ArbutusError, match="cannot send the request"):
        lab.ask("/jobs/a b")


def test_jobs_and_schedules_display_their_state(lab):
    job = lab.submit("scenes", title="<b>mine", name="weekly", every=timedelta(weeks=1))
    job.wait(progress=False, timeout=600)
    schedule = lab.schedule("weekly")
    assert schedule.status["intervalSeconds"] == 7 * 86400
    schedule.change(every=timedelta(hours=1.5))
    assert schedule.status["intervalSeconds"] == 5400
    for shown in job, lab.jobs():
        assert "<td>&lt;b&gt;mine</td><td>complete</td><td>100 %</td>" in shown._repr_html_()
    for shown in schedule, lab.schedules():
        assert f"<td>{job.id}</td>" in shown._repr_html_() and "<td>weekly</td>" in shown._repr_html_()
    assert "is unknown" in ab.Job(lab, "0" * 32)._repr_html_()


def test_a_wait_can_time_out(lab, monkeypatch):
    monkeypatch.setattr(ab.Job, "status", {"status": "running", "phase": "running"})
    with pytest.raises(TimeoutError, match="keeps running"):
        ab.Job(lab, "0" * 32).wait(progress=False, timeout=0)


@pytest.mark.parametrize(("shape", "chunk"), [((513, 513), None), ((17, 33), 16)])
def test_no_chunk_is_a_single_row_or_column(work_folder, shape, chunk):
    def doubled(ds):
        return 2 * ds.rain.squeeze().transpose("y", "x")

    values = np.random.default_rng(139).random(shape, "float32")
    path = write(f"rain_2024-07-{shape[0] % 28:02}.tif", values)
    mosaic = ab.run(path, index="rain", function=doubled, chunk=chunk, progress=False)
    np.testing.assert_array_equal(mosaic.to_xarray().to_array().squeeze(), 2 * values)
