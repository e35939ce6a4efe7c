"""The function `preview` without a cluster: its array, and the node that it starts."""

import json
import os
import signal
import socket
import subprocess
import sys
import urllib.error
import urllib.request

import arbutus_eo as ab
import numpy as np
import pandas
import pytest
import rasterio
from arbutus_eo._preview import _NODE
from cluster import free_port, until
from cube_case import cube
from function_jobs import HAS_SANDBOX, install_python
from previews import assert_part_of
from series import box, catalogue, land
from server_case import Server
from small_jobs import write

VALUES = np.random.default_rng(110).random((120, 200), "float32")


@pytest.fixture(scope="module")
def scene(work_folder):
    yield write("rain_2024-07-01.tif", VALUES, tiled=True, compress="deflate")
    _NODE.stop()


def test_the_array_is_georeferenced_and_displays_as_an_image(scene):
    preview = ab.preview(scene, index="rain")
    assert preview._repr_png_().startswith(b"\x89PNG")
    assert all(part in preview._repr_html_() for part in ("<img", "Colour bar", "equal those of the job"))
    assert "<img" not in (preview * 2)._repr_html_() and preview[:5]._repr_png_() is None
    preview.odc.write_cog("saved.tif")
    for path in scene, "saved.tif":
        with rasterio.open(path) as raster:
            assert_part_of(preview, raster)


@pytest.mark.skipif(not HAS_SANDBOX, reason="this system allows no user namespaces")
def test_arrays_and_functions_are_accepted(scene, monkeypatch):
    monkeypatch.setattr("sys.executable", str(install_python()))
    data = cube()
    preview = ab.preview(data, index="v", each="date", function=lambda ds: ds.v.max("time") + 1)
    np.testing.assert_array_equal(preview, data.v.max("time") + 1)
    np.testing.assert_array_equal(preview.latitude, data.lat)
    _NODE.stop()


def test_the_node_gets_new_credentials_keeps_its_cache_and_is_replaced(scene, monkeypatch, tmp_path):
    write(tmp_path / scene, VALUES, tiled=True, compress="deflate")
    ab.preview(scene, index="rain")
    monkeypatch.setenv("GDAL_HTTP_HEADERS", "X-Key: mine")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    server = Server(tmp_path)
    (tmp_path / "arbutus").mkdir()
    (tmp_path / "arbutus/config.yaml").write_text(f"work:\n  credential_hosts: ['{server.url}']")
    ab.preview(f"{server.url}/{scene}", index="rain")
    assert server.bytes() > 0 and server.seen("X-Key") == {"mine"}
    ab.preview(f"{server.url}/{scene}", expression="twice = 2 * rain")
    assert server.bytes() == 0
    _NODE._process.stop()
    np.testing.assert_array_equal(ab.preview(scene, index="rain"), VALUES)


def test_the_settings_of_a_cluster_do_not_apply(scene, tmp_path):
    settings = {"cluster.seeds": [f"127.0.0.1:{free_port()}"], "work.scene_roots": [str(tmp_path)]}
    (config := tmp_path / "node.yaml").write_text(json.dumps(settings | {"web.token_file": "missing"}))
    np.testing.assert_array_equal(ab.preview(scene, index="rain", config=config), VALUES)
    with pytest.raises(ab.ArbutusError, match="plenty"):
        ab.preview(scene, index="rain", memory="plenty")


def test_the_view_is_searched_in_a_catalogue_of_the_settings(scene, tmp_path):
    scenes = land(tmp_path, pandas.to_datetime(["2024-07-01", "2024-07-11"]))
    source = f"url: '{catalogue(scenes)}', collections: [sentinel-2-l2a], connections: 4"
    (config := tmp_path / "own.yaml").write_text(f"sources:\n  mine: {{{source}}}")
    preview = ab.preview(stac="mine", datetime="2024-07", select="max", view=box(16), config=config)
    assert preview.dates == ["2024-07-01", "2024-07-11"]
    assert preview.max().item() == pytest.approx(np.nanmax(scenes.index("nir", "red")))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another user")
def test_other_users_are_refused(scene, monkeypatch):
    monkeypatch.setenv("ARBUTUS_WEB_USERS", "all")
    ab.preview(scene, index="rain")
    os.seteuid(65534)
    try:
        with pytest.raises(urllib.error.HTTPError, match="403"):
            urllib.request.urlopen(f"{_NODE._client.nodes[0]}/processes/mosaic/preview", b"{}")
    finally:
        os.seteuid(0)


def test_a_killed_python_leaves_no_node_and_no_files(tmp_path):
    script = (
        "import os; from arbutus_eo._preview import _NODE; "
        "print(_NODE.client(None, None, False).nodes[0], flush=True); os.kill(os.getpid(), 9)"
    )
    variables = os.environ | {"TMPDIR": str(tmp_path)}
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, env=variables)
    assert done.returncode == -signal.SIGKILL, done.stderr
    until("the folder is deleted", lambda: not list(tmp_path.iterdir()))
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", int(done.stdout.rpartition(":")[2])))
