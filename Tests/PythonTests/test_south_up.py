"""South-up rasters give the pixels of their north-up copies, and AlphaEarth's embeddings are decoded."""

import shutil

import numpy as np
import pytest
import rasterio
from numpy.testing import assert_allclose, assert_array_equal
from small_jobs import LEFT, TOP, read, run, write


@pytest.fixture(autouse=True)
def chance(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return np.random.default_rng(0)


def write_south_up(path, values, **options):
    write(path, values[:, ::-1], **options)
    with rasterio.open(path, "r+") as file:
        file.transform = rasterio.Affine(10, 0, LEFT, 0, 10, TOP - 10 * file.height)


@pytest.mark.parametrize(
    ("kind", "names", "output", "layout"),
    [
        ("uint16", ["red", "nir"], "ndvi", {"tiled": True, "compress": "deflate", "interleave": "band"}),
        ("int8", ["a", "b"], "b", {"compress": "lzw"}),
        ("int8", ["a_20200101", "a_20200102"], "a", {"tiled": True}),
    ],
)
def test_both_directions_give_the_same_pixels(chance, kind, names, output, layout):
    values = chance.integers(*((-128, 128) if kind == "int8" else (1, 5000)), (2, 601, 300)).astype(kind)
    write("north.tif", values, names=names, **layout)
    write_south_up("south.tif", values, names=names, **layout)
    for grid in "", "--crs 3035 --resolution 35":
        for way in "north", "south":
            run(f"{way}.tif --index {output} --select min {grid}", way)
        assert np.nanmin(read(output, "south")) < 0
        assert_array_equal(read(output, "south"), read(output, "north"))


def test_embeddings_get_their_scale_and_year(chance):
    stored = chance.integers(-128, 128, (2, 64, 32, 32)).astype("int8")
    for year, values in zip((2019, 2024), stored, strict=True):
        path = f"annual/{year}/33N/x8qq2001sbgygl2ry-0000008192-0000000000.tiff"
        write_south_up(path, values, names=[f"A{n:02}" for n in range(64)], nodata=-128)
    wanted = np.where(stored == -128, np.nan, np.sign(stored) * (stored / 127.5) ** 2)[:, 63]
    assert not run("annual --expression 'x = mean(A63[2024]) - mean(A63[2019])'")
    assert_allclose(read("x"), wanted[1] - wanted[0], atol=1e-6)
    shutil.copy(path, "renamed.tif")
    assert "--product alphaearth" in run("renamed.tif --index a63")
    assert not run("renamed.tif --index a63 --product alphaearth")
    assert_allclose(read("a63"), wanted[1], atol=1e-6)
