"""A bucket works like a disk, on our mock store and on a real one, with each kind of login."""

import json
import os
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import botocore.config
import botocore.session
import numpy as np
import pytest
import servers
from cluster import until
from function_jobs import attempt
from harness import WORK
from rain_jobs import Nodes, call, empty, write_raster
from small_jobs import read, refusal, run, write

KEYS = {"AWS_ACCESS_KEY_ID": servers.KEY, "AWS_SECRET_ACCESS_KEY": servers.SECRET}
SUM = "--expression 'total = sum(ndvi)' --no-png"
# The three scenes have an NDVI of 0.2, 0.5 and 0.8, so each choice of them has another sum.
SCENES = {"2024-07-10": 1500, "2024-07-15": 3000, "a b+c é 2024-07-20": 9000}


def band(path, number):
    write(path, np.full((32, 32), number, "uint16"), nodata=0)


@pytest.fixture(scope="module")
def disk(work_folder):
    """Writes the folder `lab`, which has the same content as the buckets."""
    for name, nir in SCENES.items():
        band(f"lab/scenes/{name}/red.tif", 1000)
        band(f"lab/scenes/{name}/nir.tif", nir)
        write(f"lab/scenes/{name}/cloud.tif", np.full((32, 32), nir == 9000, "uint8"))
    Path("lab/scenes/README.md").write_text("Three scenes.\n")
    shutil.copytree("lab/scenes/2024-07-10", "lab/odd/[1] 2024-07-10")
    band("lab/long/rain_2024-07-01.tif", 5)
    Path("plots.csv").write_text("name,lat,lon\na,46.952,15.002\n")
    run("lab/scenes --select median --index ndvi --no-png", "lab/result")


@pytest.fixture(scope="module", params=servers.STORES)
def store(request, disk):
    """Yields a client of a server with the private buckets `lab` and `long`, and the public one `open`."""
    with servers.object_store(request.param) as url:
        config = botocore.config.Config(request_checksum_calculation="when_required")
        client = botocore.session.get_session().create_client(
            "s3", "us-east-1", endpoint_url=url, config=config, **{k.lower(): v for k, v in KEYS.items()}
        )
        files = [path for path in Path("lab").rglob("*") if path.is_file()]
        for bucket in "lab", "long", "open":
            client.create_bucket(Bucket=bucket)
            # A console writes such a marker for each folder that a user creates.
            client.put_object(Bucket=bucket, Key="scenes/empty/")

        def put(bucket, path):
            client.put_object(Bucket=bucket, Key=str(path.relative_to("lab")), Body=path.read_bytes())

        # The mock reads all keys of a bucket for each listing, so the long folder has its own bucket.
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda path: put("long" if path.parts[1] == "long" else "lab", path), files))
            list(pool.map(lambda path: put("open", path), [p for p in files if p.parts[1] != "long"]))
        # These names fill the first page of the listing.
        for number in range(servers.KEYS_IN_A_PAGE[request.param]):
            client.put_object(Bucket="long", Key=f"long/0{number}.txt")
        rule = {"Effect": "Allow", "Principal": "*", "Action": ["s3:GetObject", "s3:ListBucket"]}
        rule["Resource"] = ["arn:aws:s3:::open", "arn:aws:s3:::open/*"]
        client.put_bucket_policy(
            Bucket="open", Policy=json.dumps({"Version": "2012-10-17", "Statement": [rule]})
        )
        with mock.patch.dict(os.environ, AWS_ENDPOINT_URL=url):
            yield client


def log_in(how, monkeypatch, home, key=servers.KEY):
    """Returns the URL of a bucket that this login may read."""
    monkeypatch.setenv("HOME", str(home))
    shutil.rmtree("store", ignore_errors=True)
    if how == "variables":
        for name, value in (KEYS | {"AWS_ACCESS_KEY_ID": key}).items():
            monkeypatch.setenv(name, value)
    elif how == "profile":
        (home / ".aws").mkdir()
        keys = f"aws_access_key_id = {key}\naws_secret_access_key = {servers.SECRET}\n"
        (home / ".aws/credentials").write_text(f"[default]\n{keys}")
    return "s3://open" if how == "none" else "s3://lab"


@pytest.fixture(params=["variables", "profile", "none"])
def bucket(request, store, monkeypatch, tmp_path):
    return log_in(request.param, monkeypatch, tmp_path)


def total(line):
    run(f"{line} {SUM}")
    return pytest.approx(float(np.nanmean(read("total"))))


def test_folders_hold_scenes(bucket):
    assert total(f"{bucket}/scenes/2024-07-15") == 0.5
    assert total(f"{bucket}/scenes") == 1.5
    assert total(f"{bucket}/scenes/ --mask-file cloud.tif --mask 1") == 0.7
    assert "no such" in refusal(f"{bucket}/sceens")


def test_patterns_are_expanded(bucket):
    assert "README.md" in run(f"{bucket}/scenes/* {SUM}")
    assert np.nanmean(read("total")) == pytest.approx(1.5)
    assert total(f"{bucket}/sc*/2024-07-1?/") == 0.7
    assert total(f"'{bucket}/odd/[1] 2024-07-10'") == 0.2
    assert f"no scene matches {bucket}/scenes/2023-??*" in refusal(f"{bucket}/scenes/2023-??*")
    assert "are the same" in refusal(f"{bucket}/scenes/2024* {bucket}/scenes/2024-07-10")


def test_a_result_is_an_input(bucket):
    call("table", f"{bucket}/result/", "--fields", "plots.csv", "--out", "table")
    call("table", "lab/result", "--fields", "plots.csv", "--out", "expected")
    assert Path("table/ndvi.csv").read_text() == Path("expected/ndvi.csv").read_text()
    assert total(f"{bucket}/result") == 0.5
    run(f"{bucket}/scenes/2024-07-10 --layer usual={bucket}/result --expression 'd = usual - ndvi' --no-png")
    assert np.nanmean(read("d")) == pytest.approx(0.3)


@pytest.mark.parametrize("how", ["variables", "profile"])
def test_a_listing_has_several_pages(store, how, monkeypatch, tmp_path):
    assert store.list_objects_v2(Bucket="long", Prefix="long/")["Contents"][-1]["Key"].endswith(".txt")
    log_in(how, monkeypatch, tmp_path)
    run("s3://long/long --index rain --no-png")
    assert np.nanmean(read("rain")) == 5


@pytest.mark.parametrize("how", ["variables", "profile"])
def test_wrong_keys_are_named(store, how, monkeypatch, tmp_path):
    assert "check the AWS keys" in refusal(f"{log_in(how, monkeypatch, tmp_path, 'wrong')}/scenes")


def test_a_public_bucket_is_read_whatever_the_length_of_its_url(store, monkeypatch, tmp_path):
    """Each size class of the allocator reuses a freed string in another way."""
    names = [f"lengths/rain{'x' * count}_2024-07-01.tif" for count in range(0, 48, 4)]
    for name in names:
        store.put_object(Bucket="open", Key=name, Body=Path("lab/long/rain_2024-07-01.tif").read_bytes())
        assert "32 × 32" in call("inspect", f"{log_in('none', monkeypatch, tmp_path)}/{name}")


def copy_of(job, store):
    """Waits until a node has copied a job's files to the bucket, and returns their folder."""

    def items():
        listed = store.list_objects(Bucket="lab", Prefix=f"copies/{job}").get("Contents", [])
        return [one["Key"] for one in listed if one["Key"].endswith("/mosaic.json")]

    return "s3://lab/" + until("the result is copied", items)[0].removesuffix("mosaic.json")


def test_a_name_has_a_fixed_path_and_its_old_versions_go(store, monkeypatch, tmp_path):
    def keys():
        return [
            one["Key"] for one in store.list_objects_v2(Bucket="lab", Prefix="named/").get("Contents", [])
        ]

    def target():
        try:
            link = json.load(store.get_object(Bucket="lab", Key="named/names/rain.json")["Body"])
        except store.exceptions.NoSuchKey:
            return ""
        return os.path.normpath("named/names/" + link["links"][0]["href"])

    log_in("variables", monkeypatch, tmp_path)
    scene, options = tmp_path / "scenes/rain.tif", ["--outputs", "s3://lab/named"]
    with Nodes(tmp_path, 1, tmp_path, {0: {"ARBUTUS_OUTPUTS_OLD_VERSIONS": "delete"}}, options) as nodes:
        write_raster(scene, np.ones((8, 8), "float32"))
        first = nodes.submit(scene, "--index", "rain", "--no-png", "--name", "rain", "--every", "1d")
        until("the name leads to the first version", lambda: first in target())
        write_raster(scene, np.zeros((8, 8), "float32"))
        second = nodes.call("schedule", "run", "rain").strip()
        until("the name has moved", lambda: second in target())
        assert target() in keys() and first in str(keys())
        nodes.call("rm", first)
        until("the old copy is gone", lambda: first not in str(keys()))
        nodes.call("schedule", "rm", "rain")
        until("the link is gone", lambda: not target())
        assert second in str(keys())


def test_a_node_with_a_profile_sees_new_scenes_and_reads_its_own_copies(store, monkeypatch, tmp_path):
    log_in("profile", monkeypatch, tmp_path)
    options = "--outputs", "s3://lab/copies"
    with Nodes(tmp_path, 1, empty(WORK), {0: {"HOME": str(tmp_path)}}, options) as nodes:
        for name, expected in zip(SCENES, (0.2, 0.7)):
            for file in "red.tif", "nir.tif":
                body = Path(f"lab/scenes/{name}/{file}").read_bytes()
                store.put_object(Bucket="lab", Key=f"growing/{name}/{file}", Body=body)
            job = nodes.submit("s3://lab/growing", "--expression", "total = sum(ndvi)", "--no-png")
            nodes.call("watch", job)
            nodes.call("fetch", job, "--out", "out")
            assert np.nanmean(read("total")) == pytest.approx(expected)
        folder = copy_of(job, store)
    run(f"{folder} --index total --no-png")
    assert np.nanmean(read("total")) == pytest.approx(0.7)


def test_the_copy_of_a_mosaic_in_sheets_is_not_taken_for_the_mosaic(store, monkeypatch, tmp_path):
    log_in("variables", monkeypatch, tmp_path)
    write(tmp_path / "scenes/rain_2024-07-01.tif", np.full((2, 5000), 5, "uint16"))
    with Nodes(tmp_path, 1, tmp_path / "scenes", options=("--outputs", "s3://lab/copies")) as nodes:
        job = nodes.submit(tmp_path / "scenes", "--index", "rain", "--sheets", 2048, "--no-png")
        folder = copy_of(job, store)
    assert "only the overview" in refusal(f"{folder} --index rain")
    table = attempt("table", folder, "--fields", "plots.csv", "--out", "table")
    assert table.returncode == 1 and "only the overview" in table.stderr
