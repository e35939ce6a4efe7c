"""The same searches against our mock catalogue and against real servers."""

import datetime
import json
import subprocess
import urllib.request
from pathlib import Path

import numpy as np
import pytest
import servers
from harness import PROGRAM, WORK
from small_jobs import read, run, write
from tile_catalogue import degrees, ring

HERE, FIJI = degrees(0, 0, 64, 64), (179.5, -17, 180, -16.5)
BOX = ",".join(map(str, HERE))
# These are the properties of Digital Earth Africa. The pixels of a bright scene do not reveal their offset.
DESERT = {
    "platform": "sentinel-2a",
    "sentinel:boa_offset_applied": False,
    "sentinel:processing_baseline": "05.10",
    "sentinel:product_id": "S2A_MSIL2A_20240710T100031_N0510_R122_T33TWM_20240710T160000",
}


def item(name, collection, day, box=HERE, files="", **properties):
    bands = ("blue", "green", "red", "nir")
    return {
        "type": "Feature",
        "stac_version": "1.0.0",
        "id": name,
        "collection": collection,
        "bbox": list(box),
        "geometry": {"type": "Polygon", "coordinates": [ring(*box)]},
        "properties": {"datetime": day and f"{day}T10:00:00Z"} | properties,
        "assets": {band: {"href": f"{files}/files/{band}.tif", "roles": ["data"]} for band in bands},
        "links": [],
    }


@pytest.fixture(scope="module")
def items(work_folder):
    for band, number in {"blue": 2600, "green": 3300, "red": 4200, "nir": 5000}.items():
        write(f"files/{band}.tif", np.full((64, 64), number, "uint16"), nodata=0)
    with servers.mock_catalogue(WORK / "files", []) as files:
        days = [datetime.date(2020, 1, 1) + datetime.timedelta(n) for n in range(1100)]
        year = {"start_datetime": "2021-01-01T00:00:00Z", "end_datetime": "2021-12-31T23:59:59Z"}
        yield [
            *(
                item(f"day{n}", "daily", day, files=files, **{"eo:cloud_cover": n % 100, "lab:lane": n % 3})
                for n, day in enumerate(days)
            ),
            item("drone", "other", "2020-01-02", files=files),
            item("east", "daily", "2020-01-02", FIJI, files),
            item("west", "daily", "2020-01-03", (-180, -17, -179.5, -16.5), files),
            item("2021", "yearly", None, files=files, **year),
            item("2e1080f1-59ab", "desert", "2024-07-10", files=files, **DESERT),
        ]


@pytest.fixture(scope="module", params=servers.CATALOGUES)
def api(request, items):
    with servers.stac_api(request.param, items) as url:
        yield url


def search(api, line):
    return subprocess.run([PROGRAM, "search", "--stac", api, *line.split()], capture_output=True, text=True)


def days(numbers):
    return {f"day{n}" for n in numbers}


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (f"--collection daily --bbox {BOX} --datetime 2020/2023", days(range(1100))),
        (f"--collection daily --bbox {BOX} --datetime 2020-01", days(range(31))),
        (f"--collection daily --bbox {BOX} --datetime ../2020-01-03", days(range(3))),
        (f"--collection daily --bbox {BOX} --datetime 2020 --max-cloud 0", days(range(0, 366, 100))),
        (f"--collection daily --bbox {BOX} --datetime 2020-01 --filter lab:lane=1", days(range(1, 31, 3))),
        ("--collection daily --bbox=179,-18,-179,-16 --datetime 2020", {"east", "west"}),
        (f"--collection other --bbox {BOX} --datetime 2020", {"drone"}),
        (f"--collection yearly --bbox {BOX} --datetime 2021-06", {"2021"}),
    ],
    ids=["pages", "month", "open", "clouds", "filter", "antimeridian", "collection", "period"],
)
def test_a_search_finds_its_scenes(api, line, expected):
    done = search(api, line + " --json")
    assert done.returncode == 0, done.stderr
    assert {feature["id"] for feature in json.loads(done.stdout)["features"]} == expected


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("--collection daily --bbox 46.9,15,47,15.1", "has no scene of daily in the area"),
        ("--collection daily --bbox 46.9,15,47,15.1 --datetime P30D/now", "has no scene of daily"),
        (f"--collection daily --bbox {BOX} --datetime 2019-12", "the nearest dates are 2020-01-01"),
        (f"--collection dayly --bbox {BOX} --datetime 2020", "daily"),
    ],
    ids=["undated", "recent", "early", "misspelt"],
)
def test_an_empty_search_is_explained(api, line, message):
    done = search(api, line)
    assert done.returncode != 0 and message in done.stderr, done.stderr


def test_a_search_gives_the_values_of_the_item_as_a_file(api, items):
    Path("items").mkdir(exist_ok=True)
    Path("items/desert.json").write_text(json.dumps(items[-1]))
    run(f"items/desert.json --bbox {BOX} --index ndvi --no-png", "direct")
    run(f"--stac {api} --collection desert --bbox {BOX} --datetime 2024-07 --index ndvi --no-png")
    assert np.nanmedian(read("ndvi")) == pytest.approx(800 / 7200)
    np.testing.assert_array_equal(read("ndvi"), read("ndvi", "direct"))


def test_the_server_pages_and_filters_as_the_mock_does(api):
    """Our own checks of the items would hide a mock that ignores a parameter."""
    query = {"collections": ["daily"], "bbox": HERE, "limit": 2}
    body, pages = query | {"datetime": "2020-01-01T00:00:00Z/2020-01-05T23:00:00Z"}, []
    while body:
        request = urllib.request.Request(f"{api}/search", json.dumps(body).encode())
        request.add_header("Content-Type", "application/json")
        with urllib.request.urlopen(request) as response:
            page = json.load(response)
        pages.append([feature["id"] for feature in page["features"]])
        body = next((link["body"] for link in page["links"] if link["rel"] == "next"), None)
    assert list(map(len, pages)) == [2, 2, 1]
    assert {name for page in pages for name in page} == days(range(5))
