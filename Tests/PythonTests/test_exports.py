"""The manual's way from a result to NetCDF and Zarr keeps the values, dates and pixel grid."""

import re

import arbutus_eo as ab
import numpy as np
import pytest
from harness import ROOT
from small_jobs import run, write
from xarray.testing import assert_allclose


@pytest.mark.parametrize("kind", ["float32", "int16"])
def test_the_exported_cubes_can_be_read_again(kind, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for month in 6, 7:
        write(f"maps/ndvi_20240{month}01.tif", np.float32([[month / 10, np.nan], [0, -0.5]]))
    run(f"maps --each month --type {kind}", "mosaic")
    page = (ROOT / "docs/how-to/OtherTools.md").read_text()
    exec(re.search("```python\n(.*?)```", page, re.S)[1], names := {})
    for cube in "mosaic.nc", "mosaic.zarr":
        run(f"{cube} --each month")
        assert_allclose(ab.Mosaic("out").to_xarray(), names["data"])
