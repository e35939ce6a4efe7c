"""A STAC API on loopback over the items beside sample granules, and the files that they name."""
import datetime
import http.server
import json
import pathlib
import re
import sys
import threading


class Catalogue:
    def __init__(self, scenes):
        """`scenes`: folders of bands, each with its item."""
        root = pathlib.Path(scenes[0]).parent
        handler = type("Answers", (Answers,), {"root": root, "scenes": scenes})
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self.address = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def end(self):
        self.server.shutdown()
        self.server.server_close()


class Answers(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, body, kind="application/json", more=()):
        self.send_response(status)
        for name, value in (("Content-Type", kind), ("Content-Length", str(len(body))), *more):
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        features = []
        for scene in self.scenes:
            item = json.loads((scene / f"{scene.name}.json").read_text())
            item["collection"] = "sentinel-2-l2a"
            # Without dates, those of the last year are looked for.
            item["properties"]["datetime"] = f"{datetime.date.today() - datetime.timedelta(days=3)}T10:00:00Z"
            for asset in item["assets"].values():
                name = asset["href"].rsplit("/", 1)[-1]
                asset["href"] = f"http://{self.headers['Host']}/{scene.name}/{name}"
            features.append(item)
        page = {"type": "FeatureCollection", "features": features, "numberMatched": len(features), "links": []}
        self.answer(200, json.dumps(page).encode(), "application/geo+json")

    def do_GET(self):
        if self.path.startswith("/collections"):
            return self.answer(200, b'{"collections": [{"id": "sentinel-2-l2a"}]}')
        path = (self.root / self.path.lstrip("/")).resolve()
        if self.root.resolve() not in path.parents or not path.is_file():
            return self.answer(404, b"{}")
        content = path.read_bytes()
        part = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))
        if not part:
            return self.answer(200, content, "image/tiff", [("Accept-Ranges", "bytes")])
        first = int(part[1])
        last = min(int(part[2] or len(content)), len(content) - 1)
        if first > last:
            return self.answer(416, b"", more=[("Content-Range", f"bytes */{len(content)}")])
        self.answer(206, content[first:last + 1], "image/tiff",
                    [("Content-Range", f"bytes {first}-{last}/{len(content)}")])

    do_HEAD = do_GET


if __name__ == "__main__":  # catalogue.py SCENE…: says where it is, and ends with its stdin
    catalogue = Catalogue([pathlib.Path(path) for path in sys.argv[1:]])
    print(catalogue.address, flush=True)
    sys.stdin.read()
