"""Servers on loopback, and a test case that runs jobs over their files."""

import base64
import itertools
import json
import os
import re
import ssl
import subprocess
import threading
import unittest
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote, urlsplit

import numpy as np
import rasterio
from harness import PROGRAM, WORK
from numpy.testing import assert_allclose
from rasterio.transform import from_origin

NUMBERS = itertools.count()
BASIC = "Basic " + base64.b64encode(b"me:word").decode()
KEYS = {"LAB_ACCESS_KEY_ID": "key", "LAB_SECRET_ACCESS_KEY": "secret"}


def fresh():
    (folder := WORK / f"s{next(NUMBERS)}x").mkdir()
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
        fields = {"Last_Modified": formatdate(path.stat().st_mtime, usegmt=True)} | fields
        if not (asked := re.match(r"bytes=(\d+)-(\d+)", self.headers["Range"] or "")):
            return self.say(200, path.read_bytes(), **fields)
        first = int(asked[1]) + shift
        size = path.stat().st_size
        with path.open("rb") as file:
            file.seek(first)
            part = file.read(max(0, min(int(asked[2]) + 1, size, first + most) - first))
        self.server.sent.append(len(part))
        told = f"bytes {first}-{first + len(part) - 1}/{total or size}"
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
        self.search_server = server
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
