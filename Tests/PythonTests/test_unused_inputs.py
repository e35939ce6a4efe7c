"""Each given file, band and date is either used or reported."""

import json
import shlex
import subprocess

import numpy as np
import pytest
from harness import PROGRAM
from small_jobs import LEFT, TOP, attempt, granule, read, run, write


@pytest.fixture(autouse=True)
def chance(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return np.random.default_rng(0)


def flat(value):
    return np.full((8, 8), value, "float32")


def inspect(line):
    return json.loads(subprocess.check_output([PROGRAM, "inspect", *shlex.split(line), "--json"]))


def summary(line):
    done = attempt(f"{line} --json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def unused(report, kind):
    return sorted(
        name for entry in report.get("unused", []) if entry["kind"] == kind for name in entry["names"]
    )


@pytest.mark.parametrize("seed", range(12))
def test_each_file_is_in_the_sum_or_in_the_report(seed):
    chance = np.random.default_rng(seed)
    patterns = [
        "rain_{}",
        "RAIN-{}",
        "{}_rain",
        "S2A_rain_{}",
        "rain_final_{}",
        "rain_error_{}",
        "heat_{}",
        "{}",
        "old/rain_{}",
    ]
    paths = ["a/rain_20240701.tif"] + [
        f"{chance.choice(['a', 'b'])}/{chance.choice(patterns).format(20240700 + day)}"
        + chance.choice([".tif", ".tif", ".TIFF", " (1).tif", ".tif.part"])
        for day in range(2, 20)
    ]
    paths.append("b/rain_20240720.tif")
    # Each file sets one bit of the sum.
    for bit, path in enumerate(paths):
        write(path, flat(2**bit))
    given = [["a", "b"], paths, ["a", *(path for path in paths if path[0] == "b")]][seed % 3]
    line = shlex.join(chance.permutation(given)) + f" --datetime 2024-07-01/2024-07-{chance.integers(12, 25)}"

    def reported(report):
        return [sum(f"{path}/".startswith(f"{name}/") for name in unused(report, "file")) for path in paths]

    counts = reported(summary(f"{line} --expression 'x = sum(rain)'"))
    assert counts == [1 - (int(read("x")[0, 0]) >> bit & 1) for bit in range(len(paths))], paths
    described = inspect(line)
    assert sum(band["scenes"] for band in described["bands"]) + sum(reported(described)) == len(paths)


@pytest.mark.parametrize("seed", range(3))
def test_each_band_and_date_of_a_stack_is_in_the_sum_or_in_the_report(seed):
    chance = np.random.default_rng(seed)
    fields = chance.permutation(
        [(name, f"2024-07-0{day}") for name in ("rain", "heat") for day in range(1, 9)]
    )
    write("stack.tif", [flat(2**bit) for bit in range(16)], names=["_".join(field) for field in fields])
    report = summary(f"stack.tif --expression 'x = sum(rain)' --datetime 2024-07-0{seed + 2}/2024-07-07")
    for bit, (name, day) in enumerate(fields):
        assert int(read("x")[0, 0]) >> bit & 1 != (
            name in unused(report, "band") or day in unused(report, "date")
        )


def test_other_bands_of_a_product_are_listed_without_a_warning():
    granule("20240701", B02=flat(1500), B04=flat(1500), B08=flat(4000))
    report = summary("scenes")
    assert (unused(report, "band"), len(unused(report, "file")), report["warnings"]) == (["blue"], 1, [])
    done = attempt("scenes")
    assert "1 band (not in any formula): blue" in done.stdout + done.stderr


def test_tiles_and_satellites_do_not_split_a_series():
    for row in 0, 1:
        write(f"tiles/DSM_N4{row}_W003.tif", flat(5), at=(LEFT, TOP + 80 * row))
    assert not run(f"tiles --index {inspect('tiles')['index']}")
    assert read("dsm").shape == (16, 8)
    assert "another date or area): tiles/DSM_N41" in run("tiles --index dsm_n40")
    names = ["20220503_SEN2A", "20220508_SEN2B", "20220511_LND08", "20220513_SEN2A"]
    write("tss.tif", [flat(2**bit) for bit in range(4)], names=names)
    assert not run(f"tss.tif --expression 'x = sum({inspect('tss.tif')['index']})'")
    assert (read("x") == 15).all()
    assert "2 of 4 dates are not used" in run("tss.tif --expression 'x = sum(sen2a)'")
    assert (read("x") == 9).all()


def test_all_names_of_a_band_form_one_series(tmp_path):
    (tmp_path / "p.yaml").write_text("name: mine\nbands: {v: [terra, aqua, SEN2A, LND08]}")
    for names, formula in [
        (["20220503_terra", "20220508_aqua", "20220508_terra", "20220513_aqua"], "sum(v)"),
        (["20220503_SEN2A", "20220508_LND08", "20220511_terra", "20220513_aqua"], "sum(aqua)"),
    ]:
        write("two.tif", [flat(2**bit) for bit in range(4)], names=names)
        assert not run(f"two.tif --product p.yaml --expression 'x = {formula}'")
        assert (read("x") == 15).all()
    write("undated.tif", [flat(1), flat(2)], names=["terra", "aqua"])
    assert "ignoring aqua" in run("undated.tif --product p.yaml --index v")
    names = ["20220503_B8", "20220508_B08", "20220513_B8", "20220513_B08"]
    write("sentinel2.tif", [flat(value) for value in (0.125, 0.25, 0.5, 0.5)], names=names)
    run("sentinel2.tif --expression 'x = sum(nir)'")
    assert (read("x") == 0.875).all()


def test_listed_names_read_their_own_maps_and_join_without_a_date():
    for name, value in ("treecover2000", 80), ("lossyear", 7):
        write(f"forest/GFC-2023-v1.11_{name}_20N_080W.tif", flat(value))
    loss, cover = sorted(band["names"][0] for band in inspect("forest")["bands"])
    for formula in f"{cover} - {loss}", "treecover2000 - lossyear":
        run(f"forest --expression 'x = {formula}'")
        assert (read("x") == 73).all()
    assert "gfc is ambiguous" in run("forest --index gfc")


@pytest.mark.parametrize("metadata", [{"unit": "m"}, {"names": ["elevation"]}])
def test_the_file_overrides_a_colour_in_its_name(metadata):
    write("red_sea.tif", flat(-900).astype("int16"), **metadata)
    assert not run("red_sea.tif --expression 'x = red'")
    assert (read("x") == -900).all()


def test_a_skipped_file_that_cannot_be_opened_is_called_unreadable(tmp_path):
    write("maps/rain_20240701.tif", flat(1))
    (tmp_path / "maps/wind_20240701.tif").write_text("<html>Not found</html>")
    assert "not a readable raster" in run("maps --index rain")
