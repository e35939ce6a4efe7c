"""After a change of any one input of a request, its name equals a new job."""

import copy
import json
import random
from pathlib import Path

import arbutus_eo as ab
import geopandas
import numpy as np
import pytest
import shapely
from harness import WORK
from rain_jobs import Nodes, call, read
from small_jobs import LEFT, TOP, write
from tile_catalogue import SIDE, TileCatalogue, degrees

pytestmark = pytest.mark.filterwarnings("ignore")

SEARCH = {"collection": "weather", "bbox": degrees(20, 20, 40, 40), "datetime": "2020/now"}
OPTIONS = {"range": (0, 1000), "png": False}


@pytest.fixture(scope="module")
def server(work_folder):
    with TileCatalogue(WORK / "served") as server:
        server.has_etags = True
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def lab(server):
    with Nodes(WORK / "nodes", 1, WORK) as nodes:
        yield ab.Client(nodes.address(0))


@pytest.fixture
def catalogue(server):
    server.items, server.reads = {}, []
    server.before_read = server.reads.append
    for day in 1, 2:
        server.add(f"day{day}", (0, 0), f"2020-01-0{day}", np.full((SIDE, SIDE), day, "uint16"))
    return server


def plane(path, value, size=64):
    write(path, np.broadcast_to(value, (size, size)).astype("uint16"))
    return str(path)


def box(path, pixels):
    shape = shapely.box(LEFT, TOP - 10 * pixels, LEFT + 10 * pixels, TOP)
    geopandas.GeoDataFrame({"crop": [f"size {pixels}"]}, geometry=[shape], crs=32633).to_file(path)
    return str(path)


def scale(path, factor):
    text = f'<PAMDataset><PAMRasterBand band="1"><Scale>{factor}</Scale></PAMRasterBand></PAMDataset>'
    Path(f"{path}.aux.xml").write_text(text)


def files(lab, job):
    lab.job(job).wait(progress=False)
    assets = lab.ask(f"/artifacts/{job}/mosaic.json")["assets"].values()
    names = [Path(asset["href"]).name for asset in assets]
    return {name: lab.read(f"/artifacts/{job}/{name}") for name in names if name.endswith((".tif", ".csv"))}


def check_changes(lab, name, inputs, changes, seed):
    """Sends the request as JSON, because the module would copy clips and fields into it."""
    first = lab.ask(f"/names/{name}", {"inputs": inputs, "every": "1d"}, "POST")["jobID"]
    before = files(lab, first)
    assert lab.schedule(name).run().id == first
    for kind in random.Random(seed).sample(sorted(changes), len(changes)):
        changes[kind]()
        after = files(lab, lab.schedule(name).run().id)
        new = files(lab, lab.ask("/processes/mosaic/execution", {"inputs": inputs}, "POST")["jobID"])
        assert after == new != before, kind
        before = after


def request(**options):
    words = [f"--{key.replace('_', '-')}={value}" for key, value in options.items() if key != "scenes"]
    printed = json.loads(call("submit", *options.get("scenes", []), *words, "--no-png", "--print-request"))
    return printed.get("inputs", printed)


@pytest.mark.parametrize(
    "seed", [0, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(1, 9))]
)
def test_files_of_every_kind(lab, server, seed):
    home = WORK / f"files{seed}"
    scenes = [plane(home / f"scenes/rain_2020-01-0{day}.tif", day) for day in (1, 2)]
    served = server.folder / f"{seed}/rain_2020-01-05.tif"
    masks = [plane(home / f"masks/rain_2020-01-0{day}.tif", 0) for day in (1, 2, 3, 5)]
    plane(served, 5)
    inputs = request(
        scenes=[home / "scenes", f"{server.url}/files/{seed}/{served.name}"],
        expression="total = sum(rain) * factor",
        layer=f"factor={plane(home / 'factor.tif', 2)}",
        like=plane(home / "grid.tif", 0, 60),
        mask_file=f"{home}/masks/{{scene}}.tif",
    ) | {"clip": box(home / "clip.shp", 50)}
    changes = {
        "a new scene": lambda: plane(home / "scenes/rain_2020-01-03.tif", 3),
        "a scene": lambda: plane(scenes[0], 11),
        "a side-car file": lambda: scale(scenes[1], 4),
        "a file on a server": lambda: plane(served, 9),
        "a mask": lambda: plane(masks[0], np.arange(64) < 9),
        "a layer": lambda: plane(home / "factor.tif", 3),
        "the grid": lambda: plane(home / "grid.tif", 0, 40),
        "the clip": lambda: box(home / "clip.shp", 30),
    }
    check_changes(lab, f"files{seed}", inputs, changes, seed)


def test_items_and_fields(lab, catalogue):
    area = ",".join(map(str, SEARCH["bbox"]))
    inputs = request(**SEARCH | {"bbox": area}, stac=catalogue.url, index="rain", select="sum")
    inputs |= {"fields": box(WORK / "fields.shp", 50), "keep": ["crop"]}
    asset = catalogue.items["day1"]["assets"]["rain"]

    def rename_crop():
        table = WORK / "fields.dbf"
        table.write_bytes(table.read_bytes().replace(b"size", b"kind"))

    changes = {
        "a new item": lambda: catalogue.add("day3", (0, 0), "2020-01-03", np.full((SIDE, SIDE), 3, "uint16")),
        "a scale": lambda: asset.update({"raster:bands": [{"scale": 7}]}),
        "an attribute": rename_crop,
    }
    check_changes(lab, "fields", inputs, changes, 0)
    catalogue.reads.clear()
    current = lab.job("fields").id
    assert lab.schedule("fields").run().id == current and not catalogue.reads


def test_a_new_signature_makes_no_version(lab, catalogue):
    plain = copy.deepcopy(catalogue.items)

    def sign(number):
        for name, item in catalogue.items.items():
            href = plain[name]["assets"]["rain"]["href"]
            item["assets"]["rain"]["href"] = f"{href}?se=2030-01-0{number}&sig={number}"

    sign(1)
    first = lab.submit(stac=catalogue.url, **SEARCH, **OPTIONS, index="rain", name="signed", every="1d")
    first.wait(progress=False)
    sign(2)
    assert lab.schedule("signed").run().id == first.id


def test_an_update_keeps_the_scenes_of_the_current_version(lab, catalogue):
    def total(job):
        return np.nanmax(read(job.wait(progress=False).files["rain"]))

    options = {"index": "rain", "select": "sum", "name": "whole", "every": "1d"}
    assert total(lab.submit(stac=catalogue.url, **SEARCH, **OPTIONS, **options)) == 3
    schedule = lab.schedule("whole")

    short = catalogue.items.pop("day1")
    with pytest.raises(ab.ArbutusError, match=r"held back.* day1"):
        schedule.run()
    catalogue.add("reprocessed", (0, 0), "2020-01-01", np.full((SIDE, SIDE), 4, "uint16"))
    assert total(schedule.run()) == 6 and "warning" not in schedule.status

    catalogue.items["late"] = short | {"id": "late", "properties": {"datetime": "2020-01-09T10:00:00Z"}}
    hidden = (catalogue.folder / "day1.tif").rename(WORK / "hidden.tif")
    with pytest.raises(ab.ArbutusError, match=r"current version stays.* late"):
        total(schedule.run())
    hidden.rename(catalogue.folder / "day1.tif")
    catalogue.searches.clear()
    assert total(schedule.run()) == 7 and len(catalogue.searches) == 1
