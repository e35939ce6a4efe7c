"""Files at servers on loopback: logins, certificates, odd answers, and what is kept of them."""

import base64
import gzip
import itertools
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import threading
import unittest
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote, urlsplit

import arbutus_eo as ab
import numpy as np
import rasterio
from cluster import Cluster, until
from harness import PROGRAM, ROOT, WORK
from numpy.testing import assert_allclose
from rasterio.transform import from_origin

NUMBERS = itertools.count()
BASIC = "Basic " + base64.b64encode(b"me:word").decode()
KEYS = {"LAB_ACCESS_KEY_ID": "key", "LAB_SECRET_ACCESS_KEY": "secret"}


def fresh():
    (folder := WORK / f"f{next(NUMBERS)}x").mkdir()
    return folder


class Ask(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def say(self, status, body=b"", **fields):
        self.send_response(status)
        for name, value in ({"Content_Length": len(body)} | fields).items():
            if value is not None:
                self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def file(self, most=1 << 40, total=None, shift=0, change=bytes, **fields):
        path = self.server.folder / unquote(urlsplit(self.path).path)[1:]
        if not path.is_file():
            return self.say(404)
        data = path.read_bytes()
        fields = {"Last_Modified": formatdate(path.stat().st_mtime, usegmt=True)} | fields
        if not (asked := re.match(r"bytes=(\d+)-(\d+)", self.headers["Range"] or "")):
            return self.say(200, data, **fields)
        first = int(asked[1]) + shift
        part = data[first : int(asked[2]) + 1][:most]
        self.server.sent.append(len(part))
        told = f"bytes {first}-{first + len(part) - 1}/{total or len(data)}"
        self.say(206, change(part) if first else part, **{"Content_Range": told} | fields)

    def answer(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        if self.path.startswith("/search"):
            return self.say(
                200, json.dumps({"type": "FeatureCollection", "features": self.server.items}).encode()
            )
        self.server.asked.append((self.command, self.headers))
        self.server.answer(self)

    do_GET = do_HEAD = do_POST = do_CONNECT = answer


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, folder, answer=Ask.file, certificate=None, host="127.0.0.1"):
        super().__init__(("127.0.0.1", 0), Ask)
        self.folder, self.answer, self.asked, self.sent, self.items, self.connections = (
            folder,
            answer,
            [],
            [],
            [],
            0,
        )
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.name = f"{host}:{self.server_port}"
        self.url = f"http{'s' * bool(certificate)}://{self.name}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def verify_request(self, *_):
        self.connections += 1
        return True

    def handle_error(self, *_):
        pass

    def bytes(self):
        sent, self.sent = self.sent, []
        return sum(sent)

    def seen(self, field):
        return {fields[field] for _, fields in self.asked} - {None}


def certificate():
    path = fresh() / "own.pem"
    words = "req -x509 -newkey ed25519 -nodes -days 2 -addext subjectAltName=IP:127.0.0.1 -keyout - -subj"
    path.write_bytes(
        subprocess.run(
            ["openssl", *words.split(), f"/CN={path.parent.name}"], capture_output=True, check=True
        ).stdout
    )
    return str(path)


class Case(unittest.TestCase):
    def setUp(self):
        self.home = fresh()
        (self.home / "files").mkdir()
        self.draw(2)

    def draw(self, dates, size=256, overviews=(), **options):
        self.values = np.random.default_rng(next(NUMBERS)).integers(1, 9000, (dates, size, size), "uint16")
        self.names = [f"files/rain_2024-07-{day + 1:02}.tif" for day in range(dates)]
        options = {"tiled": True, "compress": "deflate", "blockxsize": 128, "blockysize": 128} | options
        place = "EPSG:32633", from_origin(500000, 5200000, 10, 10)
        for name, plane in zip(self.names, self.values):
            with rasterio.open(
                self.home / name, "w", "GTiff", size, size, 1, *place, "uint16", **options
            ) as file:
                file.write(plane, 1)
                if overviews:
                    file.build_overviews(overviews)

    def at(self, base, query=""):
        return [f"{base}/{name}{query}" for name in self.names]

    def catalogue(self, base, **settings):
        server, ring = Server(self.home), [[14.9, 46.7], [15.4, 46.7], [15.4, 47], [14.9, 47], [14.9, 46.7]]
        for href in self.at(base):
            item = {
                "type": "Feature",
                "id": href[-14:-4],
                "collection": "c",
                "assets": {"rain": {"href": href}},
            }
            item["geometry"] = {"type": "Polygon", "coordinates": [ring]}
            server.items.append(item | {"properties": {"datetime": href[-14:-4] + "T10:00:00Z"}})
        (folder := self.home / ".config/arbutus").mkdir(parents=True, exist_ok=True)
        (folder / "config.yaml").write_text(
            json.dumps({"sources": {"lab": {"url": server.url, "collections": ["c"]} | settings}})
        )
        return ["--stac", "lab", "--like", self.home / self.names[0], "--datetime", "2024-07"]

    def call(self, *words, program=PROGRAM, **variables):
        own = os.environ | {"HOME": str(self.home), "XDG_CACHE_HOME": str(self.home / ".cache")} | variables
        return subprocess.run([program, *words], env=own, capture_output=True, text=True)

    def attempt(self, *words, **variables):
        """Each question is a new one, so that no finished task answers it."""
        self.out, self.term = fresh(), next(NUMBERS)
        question = ["--expression", f"m = mean(rain) + {self.term}", "--no-png"]
        return self.call("run", *words, *question, "--out", self.out, **variables)

    def right(self, *words, **variables):
        done = self.attempt(*words, **variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        with rasterio.open(self.out / "m.tif") as file:
            assert_allclose(file.read(1), self.values.mean(0) + self.term, rtol=1e-6)

    def refused(self, reason, *words, **variables):
        done = self.attempt(*words, **variables)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, reason)

    def pieces(self):
        return sorted(self.home.glob(".cache/**/downloads/*/*"))


class Kept(Case):
    def test_the_next_question_fetches_little(self):
        server = Server(self.home)
        self.right(*self.at(server.url, "?sig=1"))
        first = server.bytes()
        self.assertEqual(first, sum((self.home / name).stat().st_size for name in self.names))
        self.right(*self.at(server.url, "?sig=2"))
        self.assertLess(server.bytes(), first / 100)
        self.assertEqual({method for method, _ in server.asked}, {"GET"})
        for piece in self.pieces():
            self.assertEqual((piece.stat().st_mode | piece.parent.stat().st_mode) & 0o077, 0)
        server.answer = lambda ask: ask.say(403)
        self.refused("403", *self.at(server.url, "?sig=3"))
        self.assertGreater(json.loads(self.call("store", "gc", "--all", "--json").stdout)["freed"], first)
        self.assertEqual(self.pieces(), [])

    def test_damage_is_fetched_again(self):
        server = Server(self.home, lambda ask: ask.file(change=lambda part: part[::-1]))
        self.refused("cannot be read", *self.at(server.url))
        server.answer = Ask.file
        self.right(*self.at(server.url))
        self.draw(2, compress=None)
        self.right(*self.at(server.url))
        for number, piece in enumerate(self.pieces()):
            data = piece.read_bytes()
            piece.write_bytes(
                [data[:9000] + b"ruin" + data[9004:], data[:5000], bytes(len(data))][number % 3]
            )
        self.right(*self.at(server.url))

    def test_a_changed_file_is_noticed(self):
        for fields in lambda: {"Last_Modified": None}, lambda: {"ETag": f'"{self.values.sum()}"'}:
            server = Server(self.home, lambda ask, fields=fields: ask.file(**fields()))
            for _ in range(2):
                self.draw(1, compress=None)
                self.right(*self.at(server.url))

    def test_buckets(self):
        server = Server(self.home)
        keys = {"AWS_ENDPOINT_URL": server.url, "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}
        self.draw(1, 512)
        self.right(*self.at("s3:/"), **keys)
        first = server.bytes()
        self.right(*self.at("s3:/"), **keys)
        self.assertLess(server.bytes(), first / 20)
        self.refused("/vsis3/files/none.tif", "s3://files/none.tif", **keys)


class Logins(Case):
    def test_earthdata(self):
        def at_gate(ask):
            if ask.path.startswith("/back"):
                ask.say(302, Location=ask.path[5:], Set_Cookie="known=1; Path=/")
            elif ask.headers["Authorization"] == "Bearer word" or ask.headers["Cookie"] == "known=1":
                ask.say(303, Location=f"{store.url}{ask.path}?Signature={next(NUMBERS)}")
            else:
                ask.say(302, Location=login.url + ask.path)

        def at_login(ask):
            ask.say(
                302 if ask.headers["Authorization"] == BASIC else 401, Location=f"{gate.url}/back{ask.path}"
            )

        def at_store(ask):
            """A signature ends after its first use."""
            used.append(ask.path)
            ask.say(403) if used.count(ask.path) > 1 else ask.file()

        self.draw(12)
        gate, store, used = Server(self.home, at_gate), Server(self.home, at_store), []
        login = Server(self.home, at_login, host="localhost")
        self.refused("localhost.* wants a login .*netrc", *self.at(gate.url))
        self.assertLess(len(login.asked), 12)
        (self.home / "token").write_text("word")
        self.right(*self.catalogue(gate.url, token_file=f"{self.home}/token", token_hosts=[gate.name]))
        self.assertEqual(login.seen("Authorization"), set())
        (self.home / ".netrc").write_text("machine localhost login me password word\n")
        self.right(*self.at(gate.url))
        self.assertEqual(store.seen("Authorization"), set())

    def test_a_token_stays_with_its_host(self):
        other = Server(self.home)
        own = Server(self.home, lambda ask: ask.say(307, Location=other.url + ask.path))
        (self.home / "token").write_text("word")
        words = self.catalogue(
            own.url, token_file=f"{self.home}/token", token_hosts=[own.name], token_as="X-Key"
        )
        self.right(*words)
        self.assertEqual((own.seen("X-Key"), other.seen("X-Key")), ({"word"}, set()))

    def test_certificates_and_proxies(self):
        self.draw(12, 128)
        own, other = certificate(), certificate()
        server = Server(self.home, certificate=own)
        self.refused("certificate.*CURL_CA_BUNDLE", *self.at(server.url))
        self.assertLess(server.connections, 12)
        self.right(*self.at(server.url), CURL_CA_BUNDLE=other, SSL_CERT_FILE=own)
        proxy = Server(self.home, lambda ask: ask.say(407))
        self.refused("proxy wants a login", *self.at(server.url), https_proxy=proxy.url)
        self.assertLess(proxy.connections, 12)


class Elsewhere(Case):
    def test_the_variables_of_gdal(self):
        (self.home / "fields").write_text("X-Key: word\n")
        (self.home / "jar").write_text("127.0.0.1\tFALSE\t/\tFALSE\t0\tc\td\n")
        for name, value, field, sent in [
            ("USERPWD", "me:word", "Authorization", BASIC),
            ("HEADERS", 'A: b,"X-Key: c,d"', "X-Key", "c,d"),
            ("HEADER_FILE", f"{self.home}/fields", "X-Key", "word"),
            ("COOKIE", "a=b", "Cookie", "a=b"),
            ("COOKIEFILE", f"{self.home}/jar", "Cookie", "c=d"),
            ("USERAGENT", "lab", "User-Agent", "lab"),
        ]:
            server = Server(self.home)
            self.right(*self.at(server.url), **{f"GDAL_HTTP_{name}": value})
            self.assertEqual(server.seen(field), {sent})
        proxy = Server(self.home)
        self.right(*self.at(server.url), GDAL_HTTP_PROXY=proxy.name, GDAL_HTTP_PROXYUSERPWD="me:word")
        self.assertEqual(proxy.seen("Proxy-Authorization"), {BASIC})
        secure = Server(self.home, certificate=(own := certificate()))
        self.right(*self.at(secure.url), GDAL_HTTP_UNSAFESSL="YES")
        self.right(*self.at(secure.url), GDAL_CURL_CA_BUNDLE=own)

    def test_addresses(self):
        server = Server(self.home)
        shutil.make_archive(self.home / "all", "zip", self.home, "files")
        shutil.copytree(self.home / "files", self.home / "a ü+/files")
        for base in "/vsicurl?max_retry=1&url={}", "/vsizip//vsicurl/{}/all.zip", "{}/a%20%C3%BC+":
            self.right(*self.at(base.format(server.url)))
        self.right(*self.at(f"http://me:word@{server.name}"))
        self.assertEqual(server.seen("Authorization"), {BASIC})

    def test_odd_answers(self):
        def whole(ask):
            del ask.headers["Range"]
            ask.file()

        def packing(ask):
            ask.file(change=gzip.compress, Content_Encoding="gzip") if ask.headers[
                "Accept-Encoding"
            ] else ask.file()

        odd = [{"most": 10_000}, {"total": "*"}, {"Content_Range": None}, {"Connection": "close"}]
        for answer in whole, packing, *[lambda ask, own=own: ask.file(**own) for own in odd]:
            self.right(*self.at(Server(self.home, answer).url))
        self.draw(1, 512)
        for reason, answer in [
            ("partial downloads", whole),
            ("other bytes", lambda ask: ask.file(shift=7)),
            ("redirects", lambda ask: ask.say(302, Location=ask.path)),
            ("redirects", lambda ask: ask.say(302, Location=f"file://{self.home}{ask.path}")),
            ("login", lambda ask: ask.say(200, b"<html>Sign in</html>")),
            ("cannot read", lambda ask: ask.say(416)),
        ]:
            self.refused(reason, *self.at(Server(self.home, answer).url))

    def test_one_node_has_the_keys(self):
        # The node that plans also samples pixels, which the node of the task then downloads again. Overviews
        # and a given colour range keep that sample small, so that the bound below measures the tasks.
        self.draw(17, 2048, overviews=[16], blockxsize=1024, blockysize=1024, zlevel=1)
        store = Server(
            self.home,
            lambda ask: ask.file() if "=key/" in (ask.headers["Authorization"] or "") else ask.say(403),
        )
        words = [*self.catalogue("s3:/", storage=store.url), "--range", "0,9000"]
        self.right(*words, **KEYS)
        alone = store.bytes()
        settings = ["--config", self.home / ".config/arbutus/config.yaml"]
        with Cluster(fresh(), 3, self.home, {0: KEYS}, settings) as cluster:
            node = ["--node", cluster.address(1)]
            until(
                "the nodes have met",
                lambda: all(f"vm{n}" in self.call("members", *node).stdout for n in range(3)),
            )
            done = self.call(
                "submit",
                *words,
                "--expression",
                f"m = mean(rain) + {self.term}",
                "--no-png",
                "--watch",
                *node,
            )
            self.assertEqual(done.returncode, 0, done.stderr)
            job = done.stdout.split()[0]
            self.call("fetch", job, "--out", out := fresh(), *node)
            tasks = len(ab.Client(cluster.address(1)).ask(f"/jobs/{job}/tasks")["tasks"])
            copies = cluster.metric("arbutus_tasks_started_total") - tasks
        self.assertEqual((out / "m.tif").read_bytes(), (self.out / "m.tif").read_bytes())
        # The tasks are equally large, and each speculative copy may download its task's part once more.
        self.assertTrue(tasks >= 4 and copies >= 0, f"{copies} copies of {tasks} tasks")
        self.assertLess(
            store.bytes() - copies * alone / tasks, 1.1 * alone, f"{copies} copies of {tasks} tasks"
        )

    def test_the_rows_of_a_search_keep_their_login(self):
        server = Server(self.home, lambda ask: ask.file() if ask.headers["Authorization"] else ask.say(403))
        self.catalogue("s3:/", storage=server.url)
        script = f"""import arbutus_eo as ab
found = ab.search(stac="lab", bbox=(14.9, 46.7, 15.4, 47), datetime=2024, index="rain")
made = ab.run(found[found.date < "2024-07-02"], index="rain", select="max", out="{fresh()}", progress=False)
print(int(made.to_xarray().rain.astype(float).sum()))"""
        done = self.call("-c", script, program=sys.executable, **KEYS)
        self.assertEqual(done.stdout.strip(), str(self.values[0].sum()), done.stderr)

    def test_the_check_of_catalogues(self):
        server = Server(self.home)
        self.catalogue(server.url)
        script = ROOT / "scripts/check-catalogues"
        words = ["--arbutus", PROGRAM, "--index", "rain", "lab"]
        done = self.call(*words, program=script)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        server.answer = lambda ask: ask.say(401)
        done = self.call(*words, program=script)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, "lab: FAILED to open.*\n.*login")
