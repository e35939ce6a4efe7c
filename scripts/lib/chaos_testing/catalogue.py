"""A STAC catalogue of rain that can fail, for the schedules and previews that run beside each round."""

from __future__ import annotations

import http.server
import json
import re
import threading
from pathlib import Path
from typing import Any

import numpy as np
import rasterio  # type: ignore[import-untyped]

from .node import WEB_SUBNET

BOX = [15.0, 46.947, 15.009, 46.954]


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Catalogue

    def log_message(self, *_: object) -> None:
        pass

    def _say(self, status: int, body: bytes, fields: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), **fields}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.server.fault == "silent":
            self.server.has_recovered.wait()
        if self.server.fault == "busy":
            return self._say(503, b"", {})
        page = {"type": "FeatureCollection", "features": self.server.items}
        return self._say(200, json.dumps(page).encode(), {})

    def do_GET(self) -> None:
        path = self.server.folder / self.path[1:]
        if not path.is_file() or not (asked := re.match(r"bytes=(\d+)-(\d+)", self.headers["Range"] or "")):
            return self._say(404, b"", {})
        whole, first = path.read_bytes(), int(asked[1])
        part = whole[first : int(asked[2]) + 1]
        told = f"bytes {first}-{first + len(part) - 1}/{len(whole)}"
        return self._say(206, part, {"Content-Range": told, "ETag": '"1"'})


class Catalogue(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, folder: Path) -> None:
        super().__init__((f"{WEB_SUBNET}.254", 8500), _Handler)
        self.url, self.folder, self.fault = f"http://{WEB_SUBNET}.254:8500", folder, "none"
        self.has_recovered = threading.Event()
        self.items: list[dict[str, Any]] = []
        # The sum of all scenes.
        self.total = np.zeros((64, 64), "float32")
        folder.mkdir()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_: object) -> None:
        """Ignores the connections that killed nodes and abandoned previews leave behind."""

    def set_fault(self, fault: str) -> None:
        self.fault = fault
        (self.has_recovered.set if fault == "none" else self.has_recovered.clear)()

    def add_scene(self) -> None:
        day = str(np.datetime64("2024-01-01") + len(self.items))
        values = np.random.default_rng(len(self.items)).integers(1, 100, (64, 64)).astype("float32")
        grid = {"crs": "EPSG:32633", "transform": rasterio.Affine(10, 0, 500000, 0, -10, 5200000)}
        name = f"rain_{day}.tif"
        with rasterio.open(self.folder / name, "w", "GTiff", 64, 64, 1, dtype="float32", **grid) as file:
            file.write(values, 1)
            file.descriptions = ("rain",)
        item: dict[str, Any] = {"type": "Feature", "stac_version": "1.0.0", "id": day, "collection": "rain"}
        item["assets"] = {"rain": {"href": f"{self.url}/{name}", "type": "image/tiff", "roles": ["data"]}}
        self.items.append(item | {"bbox": BOX, "properties": {"datetime": f"{day}T10:00:00Z"}})
        self.total += values
