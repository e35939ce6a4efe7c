"""A STAC API on loopback with the granules of `arbutus sample`: searches, items, quick looks, and files by range."""
import http.server
import json
import re
import threading
import urllib.parse
import zlib

import stac_search


def picture(red, green, blue, size=64):
    """A PNG of one colour."""
    def chunk(kind, body):
        return len(body).to_bytes(4, "big") + kind + body + zlib.crc32(kind + body).to_bytes(4, "big")

    head = size.to_bytes(4, "big") * 2 + bytes([8, 2, 0, 0, 0])
    rows = (b"\0" + bytes([red, green, blue]) * size) * size
    return (b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", head) + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b""))


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def say(self, body, kind="application/geo+json", status=200, headers=()):
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for name, value in [("Content-Type", kind), ("Content-Length", len(body)), *headers]:
            self.send_header(name, str(value))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_POST(self):
        query = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        url = f"http://{self.headers['Host']}"
        status, page = stac_search.answer(self.server.items.values(), query, url)
        self.say(page, status=status)

    def do_GET(self):
        parts = urllib.parse.urlparse(self.path).path.strip("/").split("/")
        if parts == ["collections"]:
            names = sorted({item["collection"] for item in self.server.items.values()})
            self.say({"collections": [{"id": name} for name in names]})
        elif parts[0] == "collections" and parts[-1] in self.server.items:
            self.say(self.server.items[parts[-1]])
        elif parts[0] == "pictures":
            self.say(picture(70, 110, 60), "image/png")
        elif parts[0] == "files" and (self.server.folder / "/".join(parts[1:])).is_file():
            self.send_file(self.server.folder / "/".join(parts[1:]))
        else:
            self.say({"code": "NotFound"}, status=404)

    do_HEAD = do_GET

    def send_file(self, path):
        whole = path.read_bytes()
        wish = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))
        if not wish:
            self.say(whole, "image/tiff", headers=[("Accept-Ranges", "bytes")])
            return
        start, end = int(wish[1]), min(int(wish[2] or len(whole)), len(whole) - 1)
        self.say(whole[start:end + 1], "image/tiff", 206, [("Content-Range", f"bytes {start}-{end}/{len(whole)}")])


def serve(folder):
    """Serves a sample's folder; the address."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    address = f"http://127.0.0.1:{server.server_port}"
    server.folder, server.items = folder, {}
    for path in sorted(folder.glob("*/S2*.json")):
        item = json.loads(path.read_text())
        item["collection"] = "sentinel-2-l2a"
        for asset in item["assets"].values():
            asset["href"] = f"{address}/files/{path.parent.name}/{asset['href']}"
        item["assets"]["thumbnail"] = {
            "href": f"{address}/pictures/{item['id']}.png", "type": "image/png", "roles": ["thumbnail"]}
        server.items[item["id"]] = item
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return address
