"""Nodes send their logins only to the servers that the settings or admins have named."""

import contextlib
import http.server
import json
import sqlite3
import threading

import arbutus_eo as ab
import pytest
from administration import attempt, succeed, token_options, wait_for_members, write_scene
from cluster import Cluster, until

LOGINS = {
    "bearer": {"GDAL_HTTP_AUTH": "BEARER", "GDAL_HTTP_BEARER": "secret"},
    "password": {"GDAL_HTTP_USERPWD": "lab:secret"},
    "headers": {"GDAL_HTTP_HEADERS": "X-Api-Key: secret"},
    "cookie": {"GDAL_HTTP_COOKIE": "key=secret"},
}
LOGIN_FILES = {
    "GDAL_HTTP_HEADER_FILE": "X-Api-Key: secret\n",
    "GDAL_HTTP_NETRC_FILE": "default login lab password secret\n",
    "GDAL_CONFIG_FILE": "[configoptions]\nGDAL_HTTP_HEADERS=X-Api-Key: secret\n",
}


class Archive(http.server.BaseHTTPRequestHandler):
    """Serves one scene to anybody who shows any login, and records whether each request had one."""

    def do_GET(self):
        has_login = any(name in self.headers for name in ("Authorization", "Cookie", "X-Api-Key"))
        self.server.logins.append(has_login)
        body = self.server.scene if has_login and self.path.endswith(".tif") else b""
        if self.path.startswith("/to/"):
            self.send_response(302)
            self.send_header("Location", "http://127.0.0.1:" + self.path.removeprefix("/to/"))
        else:
            self.send_response(200 if body else 404 if has_login else 401)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("ETag", '"1"')
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    def do_HEAD(self):
        self.do_GET()

    def log_message(self, *_):
        pass


@pytest.fixture
def servers(tmp_path):
    started = [http.server.ThreadingHTTPServer(("127.0.0.1", 0), Archive) for _ in range(2)]
    for server in started:
        server.scene, server.logins = write_scene(tmp_path / "scene.tif").read_bytes(), []
        server.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
    yield started
    for server in started:
        server.shutdown()
        server.server_close()


def write_vrt(path, source):
    bands = "".join(
        f'<VRTRasterBand dataType="Float32" band="{number}"><Description>{name}</Description>'
        f"<SimpleSource><SourceFilename>{source}</SourceFilename></SimpleSource></VRTRasterBand>"
        for number, name in enumerate(("red", "nir"), 1)
    )
    grid = "<SRS>EPSG:32633</SRS><GeoTransform>500000,10,0,5200000,0,-10</GeoTransform>"
    path.write_text(f'<VRTDataset rasterXSize="64" rasterYSize="64">{grid}{bands}</VRTDataset>')
    return path


def ending(client, scene):
    """Returns the status of a job over one scene, once it has ended."""
    job = client.job(client.ask("/processes/mosaic/execution", {"inputs": {"scenes": [str(scene)]}})["jobID"])
    until("the job ends", lambda: job.status["state"] != "running")
    return job.status


@pytest.mark.parametrize("kind", [*LOGINS, *LOGIN_FILES])
def test_no_route_leads_a_login_to_a_server_of_a_user(tmp_path, servers, kind):
    archive, other = servers
    (tmp_path / "login").write_text(LOGIN_FILES.get(kind, ""))
    variables = LOGINS.get(kind, {kind: str(tmp_path / "login")}) | {
        "ARBUTUS_WORK_CREDENTIAL_HOSTS": archive.url
    }
    with Cluster(tmp_path, 1, tmp_path, {0: variables}, token_options(tmp_path / "token")) as nodes:
        assert archive.url in nodes.log(0)
        user = ab.Client(nodes.address(0), token=succeed("token", "new", "ann", node=nodes.address(0)))
        assert ending(user, f"{archive.url}/a.tif")["state"] == "complete"
        assert f"add {other.url} to work.credential_hosts" in ending(user, f"{other.url}/a.tif")["message"]
        for scene in (
            f"{archive.url}/to/{other.server_port}/b.tif",
            f"/vsicurl?url={archive.url}/to/{other.server_port}/c.tif",
            f"/vsicurl?useragent=x&url={other.url}/d.tif",
            f"/vsicurl?proxy={other.url}&url={archive.url}/e.tif",
            f"{other.url}/f.zip",
            write_vrt(tmp_path / "plain.vrt", f"{other.url}/g.tif"),
        ):
            assert ending(user, scene)["state"] == "failed", scene
        assert len(other.logins) >= 4 and not any(other.logins)


def test_the_job_of_an_admin_names_a_host_for_all_nodes(tmp_path, servers):
    archive, assets = servers
    variables = dict.fromkeys((0, 1), LOGINS["bearer"])
    with Cluster(tmp_path, 2, tmp_path, variables, token_options(tmp_path / "token")) as nodes:
        wait_for_members(nodes)
        first, second = nodes.address(0), nodes.address(1)
        ann, root = (
            succeed("token", "new", role + "1", "--role", role, node=first) for role in ("submit", "admin")
        )
        succeed("submit", f"{archive.url}/a.tif", "--watch", node=first, token=root)
        item = {"type": "Feature", "stac_version": "1.0.0", "id": "one", "geometry": None}
        item["properties"] = {"datetime": "2024-07-01T00:00:00Z"}
        item["assets"] = {name: {"href": f"{assets.url}/{name}.tif"} for name in ("red", "nir")}
        (tmp_path / "item.json").write_text(json.dumps(item))
        assert attempt("submit", tmp_path / "item.json", "--watch", node=first, token=ann).returncode
        assert assets.logins and not any(assets.logins)
        succeed("submit", tmp_path / "item.json", "--watch", node=first)
        nodes.kill(0)
        nodes.restart(1)
        succeed("submit", f"{archive.url}/b.tif", "--watch", node=second, token=ann)
        listed = succeed("credential-hosts", "--remove", archive.url, "--json", node=second)
        assert json.loads(listed) == {"settings": [], "jobs": [assets.url]}
        assert attempt("submit", f"{archive.url}/c.tif", "--watch", node=second, token=ann).returncode


def test_stored_jobs_name_their_hosts_at_the_upgrade_only(tmp_path, servers):
    with Cluster(tmp_path, 1, tmp_path, {0: LOGINS["bearer"]}, token_options(tmp_path / "token")) as nodes:
        user = {"node": nodes.address(0), "token": succeed("token", "new", "ann", node=nodes.address(0))}

        def reads(server):
            return attempt("submit", f"{server.url}/a.tif", "--watch", **user).returncode == 0

        assert not reads(servers[0])
        nodes.kill(0)
        # The journals of earlier releases lack this value.
        with contextlib.closing(sqlite3.connect(tmp_path / "vm0/data/journal.sqlite")) as journal, journal:
            assert journal.execute("DELETE FROM value WHERE name = 'inherited hosts'").rowcount == 1
        for _ in range(2):
            nodes.restart(0)
            assert [reads(server) for server in servers] == [True, False]


def test_run_sends_the_login_of_its_user(tmp_path, servers, monkeypatch):
    monkeypatch.setenv("GDAL_HTTP_USERPWD", "lab:secret")
    succeed("run", f"{servers[0].url}/a.tif", "--out", tmp_path / "out")
    assert all(servers[0].logins)
