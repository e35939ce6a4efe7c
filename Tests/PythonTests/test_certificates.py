"""Tests the warnings about certificates, and the manual's steps for a lost machine."""

import datetime
import os
import re
import shutil
import socket
import ssl
import subprocess
import urllib.request
from pathlib import Path

import pytest
from administration import ADMIN, attempt, succeed, token_options, wait_for_members
from cluster import PATIENCE, Cluster, until
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from harness import PROGRAM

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


def test_check_refuses_unusable_files():
    chain, key = Path("tls/vm0.pem"), Path("tls/vm0.key")
    whole, secret = chain.read_text() + Path("tls/ca.pem").read_text(), key.read_bytes()
    chain.write_text(whole[:-100])
    assert "has no certificate in PEM format" in check()
    # A file may hold the key and the chain, with the line ends of Windows.
    chain.write_bytes((secret + whole.encode()).replace(b"\n", b"\r\n"))
    assert check("--web-advertise=vm0:8480") == ""
    locked = serialization.load_pem_private_key(secret, None).private_bytes(
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.BestAvailableEncryption(b"x"),
    )
    key.write_bytes(locked)
    assert "without a passphrase" in check()


@pytest.mark.filterwarnings("ignore:ssl.TLSVersion")
def test_connections_carry_everything_and_refuse_damage(tmp_path):
    with Cluster(tmp_path, 1, tmp_path, options=tls_options(0), scheme="https") as nodes:

        def connect(version=ssl.TLSVersion.TLSv1_3):
            context = ssl.create_default_context()
            context.set_ciphers("DEFAULT:@SECLEVEL=0")
            context.minimum_version = context.maximum_version = version
            plain = socket.create_connection(("127.0.0.1", nodes.web[0]), PATIENCE)
            return context.wrap_socket(plain, server_hostname="vm0", suppress_ragged_eofs=False)

        with pytest.raises(ssl.SSLError, match="PROTOCOL_VERSION"):
            connect(ssl.TLSVersion.TLSv1_1)
        script = Path("/usr/share/javascript/leaflet/leaflet.min.js").read_bytes()
        request = b"GET /leaflet/leaflet.js HTTP/1.1\r\nHost: 127.0.0.1\r\n"
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            with connect(version) as link:
                for byte in request + b"\r\n":
                    link.sendall(bytes([byte]))
                # The answers fill the buffers of the sockets. The last one ends with a closing record.
                link.sendall((request + b"\r\n") * 58 + request + b"Connection: close\r\n\r\n")
                assert link.makefile("rb").read().count(script) == 60
        with connect() as link:
            os.write(link.fileno(), b"\x17\x03\x03\x00\x20" + bytes(32))
            with pytest.raises(ssl.SSLError, match="BAD_RECORD_MAC"):
                link.recv(1)
        with connect() as link:
            # This returns when the node has answered the end of the input with its own.
            link.unwrap()
        until("the node has closed all connections", lambda: open_sockets(nodes) == 0)


def open_sockets(nodes):
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    established_or_half_closed = ("01", "08")
    return sum(
        row[1].endswith(f":{nodes.web[0]:04X}") and row[3] in established_or_half_closed for row in rows
    )
