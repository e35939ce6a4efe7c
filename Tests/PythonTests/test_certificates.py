"""Tests the warnings about certificates, and the manual's steps for a lost machine."""

import datetime
import os
import re
import shutil
import ssl
import subprocess
import urllib.request
from pathlib import Path

import pytest
from administration import ADMIN, attempt, succeed, token_options, wait_for_members
from cluster import Cluster, until
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from harness import PROGRAM

pytestmark = pytest.mark.short

MANUAL = Path(__file__).parents[2] / "docs/how-to/RunningACluster.md"


@pytest.fixture(autouse=True)
def authority(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    # `node --check` would report the options of the tests, such as ARBUTUS_KILL_NODES, as unknown settings.
    for name in [name for name in os.environ if name.startswith("ARBUTUS_")]:
        monkeypatch.delenv(name)
    assert "created a new authority" in attempt("certificates", "vm0").stderr
    assert "the existing authority" in attempt("certificates", "vm1", "vm2").stderr
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "tls/ca.pem"))
    # The opener keeps the certificates that it has loaded.
    urllib.request.install_opener(urllib.request.build_opener())
    yield
    urllib.request.install_opener(None)


def tls_options(number):
    return ["--tls-certificate-file", f"tls/vm{number}.pem", "--tls-key-file", f"tls/vm{number}.key"]


def reissue(name, start, end):
    """Signs a certificate again for a time given in days from now, and returns its text."""
    path, now = Path(f"tls/{name}.pem"), datetime.datetime.now(datetime.UTC)
    old = x509.load_pem_x509_certificate(path.read_bytes())
    times = [now + datetime.timedelta(days) for days in (start, end)]
    builder = x509.CertificateBuilder(
        old.issuer, old.subject, old.public_key(), x509.random_serial_number(), *times, list(old.extensions)
    )
    key = serialization.load_pem_private_key(Path("tls/ca.key").read_bytes(), None)
    path.write_bytes(builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
    return path.read_text()


def check(*options):
    return attempt(
        "node",
        "--check",
        "--data=data",
        "--listen=127.0.0.1:0",
        "--web=127.0.0.1:0",
        *tls_options(0),
        *options,
    ).stderr


def test_check_finds_what_clients_would_reject():
    reissue("vm0", -1, 31)
    assert check("--web-advertise=vm0:8480") == ""
    assert "not valid for the host name vm9" in check("--web-advertise=vm9:8480")
    for days, warning in {
        (-1, 29): "expires at",
        (1, 99): "not valid before",
        (-2, -1): "has expired",
    }.items():
        reissue("vm0", *days)
        assert warning in check()
    reissue("ca", -1, 19.5)
    assert "expire in 19 days" in attempt("certificates", "vm0").stderr
    assert "expires at" in check()
    Path("tls/vm0.key").chmod(0o644)
    assert "chmod 600 tls/vm0.key" in check()


def test_all_nodes_warn_until_a_valid_certificate_is_there(tmp_path):
    expiring = reissue("vm1", -1, 29)
    with Cluster(tmp_path, 2, tmp_path, options={n: tls_options(n) for n in (0, 1)}, scheme="https") as nodes:

        def warns():
            return "certificate of node vm1 expires" in str(attempt("members", node=nodes.address(0)))

        until("the other node warns", warns)
        assert "certificate of this node expires" in nodes.log(1)
        assert nodes.metric('arbutus_warnings{about="certificate"}') == 1
        reissue("vm1", 1, 99)
        assert ssl.get_server_certificate(("127.0.0.1", nodes.web[1])) == expiring
        renewed = reissue("vm1", 3 / 86400, 99)
        until("the warning ends", lambda: not warns())
        assert ssl.get_server_certificate(("127.0.0.1", nodes.web[1])) == renewed


def test_the_manual_locks_out_a_lost_machine(tmp_path, monkeypatch):
    section = MANUAL.read_text().partition("## A lost or stolen machine")[2].partition("\n## ")[0]
    steps = iter(re.findall(r"(?:^ {7}\S.*\n)+", section.replace("vm3", "vm0"), re.M))
    key, options = succeed("key", "new"), {}
    for number in range(3):
        Path(f"{number}.key").touch(0o600)
        Path(f"{number}.key").write_text(key)
        options[number] = [
            *tls_options(number),
            *token_options(Path(f"{number}.token")),
            f"--key-file={number}.key",
        ]
    with Cluster(tmp_path, 3, tmp_path, options=options, scheme="https") as nodes:
        wait_for_members(nodes)
        nodes.kill(0)

        def follow(token, copies):
            environment = os.environ | {"ARBUTUS_TOKEN": token, "ARBUTUS_NODES": nodes.address(1)}
            subprocess.run(
                ["bash", "-ec", next(steps).replace("arbutus ", f"{PROGRAM} ")], env=environment, check=True
            )
            for source, target in copies.items():
                for number in 1, 2:
                    shutil.copy(source.format(number), target.format(number))

        follow(ADMIN, {"new.key": "{}.key"})
        follow(ADMIN, {"new.token": "{}.token"})
        token = Path("new.token").read_text().strip()
        follow(token, {"new-tls/vm{}.pem": "tls/vm{}.pem", "new-tls/vm{}.key": "tls/vm{}.key"})
        # The thief starts the machine under a new identity, with all its secrets.
        shutil.rmtree("vm0/data")
        seed = nodes.processes[1].args[nodes.processes[1].args.index("--listen") + 1]
        with open("thief.log", "w") as log:
            nodes.processes[0] = subprocess.Popen([*nodes.processes[0].args, "--seed", seed], stderr=log)
        until("the thief has tried to join", lambda: "tried every seed" in Path("thief.log").read_text())
        until("the thief's node answers", lambda: attempt("members", node=nodes.address(0)).returncode == 0)
        assert "reachable" not in succeed("members", node=nodes.address(0))
        monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "new-tls/ca.pem"))
        follow(token, {})
        assert next(steps, None) is None
        assert "certificate" in attempt("jobs", node=nodes.address(0), token=token).stderr
        for node in nodes.address(1), nodes.address(2):
            assert "revoked" in attempt("jobs", node=node).stderr
            until(
                "only the other remaining node is reachable",
                lambda node=node: succeed("members", node=node, token=token).count("reachable") == 1,
            )
        # An old file that a backup or a deployment tool brings back opens nothing.
        Path("2.token").write_text(ADMIN)
        for former in ADMIN, token:
            assert attempt("jobs", node=nodes.address(2), token=former).returncode
