"""Other programs accept what Arbutus writes and serves: the OpenAPI and STAC validators, and GDAL."""

import json
import re
import subprocess
import urllib.request
from pathlib import Path

import numpy as np
import openapi_spec_validator
import pystac
import pystac.validation
import pytest
from harness import WORK
from rain_jobs import Nodes
from small_jobs import granule, run, write

# No package has the schemas of these extensions. Each of them demands one of its fields.
UNPUBLISHED = re.compile(r"/(eo/v2|raster/v2|processing|alternate-assets)")
PREFIXES = {"projection": "proj", "alternate-assets": "alternate"}
PLOTS = "name,lat,lon,code,count,height,crop\n007,46.952,15.002,01,3,1.5,rye\n8,46.951,15.001,02,4,2,oats\n"


def validate(document):
    """Checks a STAC document against the schemas that come with pystac, and reads no others."""
    validator = pystac.validation.JsonSchemaSTACValidator(allow_list=["none"])
    for path in Path(pystac.validation.__file__).parents[1].glob("extensions/json-schema/*/*.json"):
        url = f"https://stac-extensions.github.io/{path.parent.name}/{path.stem}/schema.json"
        validator.schema_cache[url] = json.loads(path.read_text())
    # The schema of PROJJSON is needed only for a field that we do not write.
    validator.schema_cache["https://proj.org/schemas/v0.7/projjson.schema.json"] = {
        "$schema": "http://json-schema.org/draft-07/schema#"
    }
    extensions = document.get("stac_extensions", [])
    for url in extensions:
        name = url.split("/")[3]
        assert re.search(f'"{PREFIXES.get(name, name)}[:"]', json.dumps(document)), f"{url} is not used"
    # pystac has only the core schemas of STAC 1.1, which accept every document of 1.0 that we write.
    known = [url for url in extensions if not UNPUBLISHED.search(url)]
    current = document | {"stac_version": "1.1.0", "stac_extensions": known}
    pystac.validation.validate_dict(current, validator=validator)


@pytest.fixture(scope="module")
def node(work_folder):
    values = np.full((64, 64), 2000)
    for day, cloud in ("20240705", 4), ("20240815", 9):
        classes = np.where(np.eye(32), cloud, 4)
        granule(day, classes, B02=values, B03=values, B04=values, B08=values * 2)
    write("scenes/heat/heat_2024-07-01.tif", np.full((2, 1100), 290, "float32"), unit="K")
    write(
        "scenes/fiji/heat_2024-07-01.tif", values.astype("float32"), 1000, (790000, 8100000), crs="EPSG:32760"
    )
    Path("scenes/plots.csv").write_text(PLOTS)
    with Nodes(WORK, 1, WORK / "scenes") as nodes:
        yield nodes


def finished(node, *words):
    job = node.submit(*words)
    node.call("watch", job)
    return job


def get(node, path):
    return json.loads(node.read(path))


def test_the_api_is_valid_openapi(node):
    openapi_spec_validator.validate(get(node, "/api"))


def test_all_stac_documents_are_valid(node):
    scenes = sorted(WORK.glob("scenes/S2A*"))
    for line in (
        "--index ndvi --each date --expression green_land=ndvi>0.2",
        "--index truecolor,ndvi --each month --type int16",
        f"--index ndvi --fields {WORK}/scenes/plots.csv",
    ):
        finished(node, *scenes, *line.split())
    finished(node, WORK / "scenes/fiji", "--index", "heat")
    validate(get(node, "/stac"))
    collections = get(node, "/stac/collections")["collections"]
    assert len(collections) >= 4
    for collection in collections:
        validate(collection)
        items = get(node, f"/stac/search?collections={collection['id']}")["features"]
        for item in items:
            validate(item)
        if collection["id"] == "mosaics":
            assert any(item["bbox"][0] > item["bbox"][2] for item in items)
            assert collection["extent"]["spatial"]["bbox"][0][::2] == [-180, 180]
            for item in items:
                validate(get(node, f"/artifacts/{item['id']}/mosaic.json"))
    whole = get(node, "/stac/search?collections=mosaics")["features"][0]
    del whole["links"]
    assert get(node, "/stac/search?collections=mosaics&fields=-links")["features"][0] == whole


def test_the_files_that_join_sheets_have_ranges_and_units(node):
    grid = "--crs", "EPSG:4326", "--resolution", 0.0001, "--sheets", 512
    job = finished(node, WORK / "scenes/heat", "--index", "heat", *grid, "--name", "heat")
    item = get(node, f"/artifacts/{job}/sheets.json")
    validate(item)
    assert item["assets"]["heat"]["bands"][0]["raster:spatial_resolution"] == pytest.approx(11.13, abs=0.01)
    for word in job, "heat":
        whole = node.read(f"/artifacts/{word}/heat.vrt")
        assert "<UnitType>K</UnitType>" in whole
        request = urllib.request.Request(f"{node.address(0)}/artifacts/{word}/heat.vrt")
        request.add_header("Range", "bytes=100-199")
        with urllib.request.urlopen(request) as part:
            assert (part.status, part.read().decode()) == (206, whole[100:200]) and part.headers["ETag"]


def column_types(path):
    """Returns the types that GDAL, and therefore QGIS, gives the columns of a table."""
    text = subprocess.run(["ogrinfo", "-so", "-al", path], capture_output=True, text=True, check=True).stdout
    return dict(re.findall(r"^([\w-]+): (\w+) \(", text, re.M))


def test_tables_have_numeric_columns(node):
    scenes = " ".join(map(str, WORK.glob("scenes/S2A*")))
    line = f"{scenes} --fields scenes/plots.csv --field-id name --keep code,count,height,crop --index ndvi"
    kept = {"field": "String", "code": "String", "count": "Integer64", "height": "Real", "crop": "String"}

    def assert_types(name, others):
        types = column_types(f"out/{name}.csv")
        assert len(types) == Path(f"out/{name}.csvt").read_text().count(",") + 1
        assert {title: kind for title, kind in types.items() if kind != "Real"} | {
            "height": "Real"
        } == kept | others

    run(f"{line} --expression 'lush = ndvi > 0.2' --by lush --columns area --statistics mean")
    assert_types("ndvi", {"from": "Date", "to": "Date", "scenes": "Integer", "lush": "Integer"})
    run(f"{line} --index nir --each month --pixels")
    assert_types("pixels", {"crs": "String"})
    assert not Path("out/ndvi.csvt").exists()
