"""Named tokens and TLS on real nodes."""

import contextlib
import http.client
import os
import ssl
import subprocess
import unittest
import urllib.request
from pathlib import Path
from unittest import mock

import arbutus_eo as ab
import pandas
import pytest
import series
from cluster import Cluster, until
from harness import PROGRAM, WORK
from numpy.testing import assert_allclose

PRIVATE = ["--web-token-file", "web.token", "--web-private"]


@pytest.fixture(autouse=True, scope="module")
def token_file():
    Path("web.token").touch(0o600)
    Path("web.token").write_text("the nodes' own")


def call(*words, token="the nodes' own"):
    done = subprocess.run(
        [PROGRAM, *words], capture_output=True, text=True, env=os.environ | {"ARBUTUS_TOKEN": token}
    )
    return done.stderr if done.returncode else done.stdout.strip()


class Case(unittest.TestCase):
    def setUp(self):
        self.cube = series.land(WORK / "land", pandas.to_datetime(["2024-07-01"]))


class Named(Case):
    def test_owners_and_a_node_that_was_away(self):
        with Cluster(WORK / "named", 2, WORK, options=PRIVATE) as nodes:
            first, second = (f"--node={nodes.address(number)}" for number in (0, 1))
            soil, snow = (call("token", "new", name, "--role", "submit", first) for name in ("soil", "snow"))
            until("the other node has them", lambda: "snow" in call("token", "list", second))
            job = ab.Client(nodes.address(0), token=soil).submit(self.cube.scenes)
            job.wait(progress=False)
            until("the other node names the owner", lambda: "soil" in call("jobs", second, token=snow))
            self.assertIn("by soil", str(job.client.ask(f"/jobs/{job.id}/history")))
            self.assertRegex((WORK / "named/vm0/log").read_text(), "submitted.*soil")
            for command in "cancel", "resume", "rm":
                self.assertIn("belongs to soil", call(command, job.id, second, token=snow))
            asked = urllib.request.Request(nodes.address(0) + "/session", b"", job.client.headers)
            cookie = {"Cookie": urllib.request.urlopen(asked).headers["Set-Cookie"].partition(";")[0]}
            events = urllib.request.Request(nodes.address(0) + "/events", headers=cookie)
            with urllib.request.urlopen(events, timeout=60) as stream:
                nodes.kill(1)
                call("token", "revoke", "soil", first)
                with contextlib.suppress(http.client.IncompleteRead):
                    until("the stream ends", lambda: not stream.read1())
            self.assertRaisesRegex(OSError, "401", urllib.request.urlopen, events)
            nodes.processes[1] = subprocess.Popen(nodes.processes[1].args, stderr=subprocess.DEVNULL)
            until("it learns of the revocation", lambda: "revoked" in call("jobs", second, token=soil))
            self.assertIn("revoked", call("jobs", first, token=soil))
            nodes.kill(0)
            self.assertIn("coordinator", call("jobs", second, token=snow))
            again = call("token", "new", "soil", second)
            until("it knows the job", lambda: "soil" in call("jobs", second))
            call("rm", job.id, "--force", second, token=again)
            self.assertNotIn(job.id, call("jobs", second))
        stored = b"".join(file.read_bytes() for file in (WORK / "named").rglob("*") if file.is_file())
        self.assertFalse(soil.encode() in stored or cookie["Cookie"][-64:].encode() in stored)


class Encrypted(Case):
    def test_commands_module_and_renewal(self):
        call("certificates", "vm1,10.0.0.7", "vm2")
        files = ["--tls-certificate-file", "tls/vm1.pem", "--tls-key-file", "tls/vm1.key"]
        check = ["node", "--check", "--data=checked", "--listen=127.0.0.1:0", "--web=127.0.0.1:0", *files[:3]]
        for key, said in {
            "vm1.key": "can start",
            "vm2.key": "not belong",
            "ca.pem": "no private key",
            "x": "cannot read",
        }.items():
            self.assertIn(said, call(*check, f"tls/{key}"))
        self.enterContext(mock.patch.dict(os.environ, SSL_CERT_FILE=str(WORK / "tls/ca.pem")))
        # The opener keeps the certificates that it has loaded.
        self.addCleanup(urllib.request.install_opener, None)
        urllib.request.install_opener(urllib.request.build_opener())
        Path("node.yaml").write_text(
            "web:\n  tls: { certificate_file: tls/vm1.pem, key_file: tls/vm1.key }\n"
        )
        options = [*PRIVATE, "--config", "node.yaml"]
        with Cluster(WORK / "encrypted", 2, WORK, options=options, scheme="https") as nodes:
            self.assertIn("use https://", call("jobs", f"--node=127.0.0.1:{nodes.web[0]}"))
            token = call("token", "new", "soil", f"--node={nodes.address(0)}")
            until(
                "nodes tell their addresses",
                lambda: nodes.address(1) in ab.Client(nodes.address(0), token=token).nodes,
            )
            job = ab.Client(nodes.address(0), token=token).submit(self.cube.scenes)
            for mosaic in job.wait(progress=False), job.fetch("fetched"):
                assert_allclose(mosaic.to_xarray().ndvi, self.cube.index("nir", "red"))
            self.assertTrue(job.client.ask("/stac")["links"][0]["href"].startswith("https:"))
            before = Path("tls/vm1.pem").read_text()
            Path("tls/vm1.pem").write_text("half written")
            self.assertEqual(ssl.get_server_certificate(("127.0.0.1", nodes.web[0])), before)
            call("certificates", "vm1")
            self.assertEqual(
                ssl.get_server_certificate(("127.0.0.1", nodes.web[0])), Path("tls/vm1.pem").read_text()
            )
            self.assertEqual(job.status["owner"], "soil")
            # The wheel sets this variable to the system's certificates. The advice must work there too.
            os.environ["SSL_CERT_FILE"] = "/etc/ssl/certs/ca-certificates.crt"
            self.assertIn("CURL_CA_BUNDLE=FILE", call("jobs", f"--node={nodes.address(0)}"))
            with mock.patch.dict(os.environ, CURL_CA_BUNDLE=str(WORK / "tls/ca.pem")):
                self.assertIn(job.id, call("jobs", f"--node={nodes.address(0)}"))
            del os.environ["SSL_CERT_FILE"]
            self.assertIn("CURL_CA_BUNDLE", call("jobs", f"--node={nodes.address(0)}"))
            self.assertRaisesRegex(ab.ArbutusError, "SSL_CERT_FILE", ab.Client, nodes.address(0))
