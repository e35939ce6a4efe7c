"""Sends requests to the preview route of a node, and compares previews with jobs."""

import base64
import io
import json
import urllib.error
import urllib.request

import numpy as np
import rasterio
from cluster import PATIENCE
from PIL import Image


def post(client, inputs, **view):
    """Returns the status and the document of a preview."""
    body = json.dumps({"inputs": inputs, "view": view}, default=str).encode()
    request = urllib.request.Request(f"{client.nodes[0]}/processes/mosaic/preview", body, client.headers)
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)


def shown(client, inputs, **view):
    """Returns the document of a preview that must succeed."""
    status, answer = post(client, inputs, **view)
    assert status == 200, answer
    return answer


def pixels(answer):
    """Returns the image of a preview as RGBA."""
    return np.array(Image.open(io.BytesIO(base64.b64decode(answer["image"]))).convert("RGBA"))


def assert_part_of(preview, raster):
    """Checks that a preview is on the pixel grid of an open raster, and has the same bits."""
    grid = preview.odc.geobox
    assert rasterio.CRS.from_wkt(grid.crs.wkt) == raster.crs
    place = np.array((~raster.transform * grid.transform)[:6])
    column, row = round(place[2]), round(place[5])
    np.testing.assert_allclose(place, [1, 0, column, 0, 1, row], atol=1e-6)
    stored = raster.read(window=((row, row + grid.height), (column, column + grid.width)), masked=True)
    wanted, found = stored.astype("float32").filled(np.nan), np.array(preview, ndmin=3)
    assert np.isfinite(wanted).any()
    if raster.scales[0] != 1:
        # A job stores the reflectance of a colour image, and outputs with a `type`, as scaled integers.
        found = np.round((found - raster.offsets[0]) / raster.scales[0])
    np.testing.assert_array_equal(found, wanted)
    assert found[~np.isnan(found)].tobytes() == wanted[~np.isnan(wanted)].tobytes()
