"""Generates the scenes of network.py and many_nodes.py, and serves them with a delay."""

from __future__ import annotations

import contextlib
import datetime
import functools
import http.server
import random
import struct
import threading
import time
import zlib
from typing import Any

BLOCK = 512
# The pixels begin behind the bytes that a reader fetches with the header.
HEADER_BYTES = 1 << 14
# These are the GeoTIFF key directories of two CRSs.
UTM_33: list[float] = [1, 1, 0, 3, 1024, 0, 1, 1, 1025, 0, 1, 1, 3072, 0, 1, 32633]
WGS_84: list[float] = [1, 1, 0, 3, 1024, 0, 1, 2, 1025, 0, 1, 1, 2048, 0, 1, 4326]


@functools.cache
def _noise(side: int, bits: int) -> bytes:
    mask = (1 << bits) - 1
    dice = random.Random(1)
    pixels = [1000 + (dice.getrandbits(16) & mask) for _ in range(side * side)]
    return zlib.compress(struct.pack(f"<{len(pixels)}H", *pixels), 1)


def scene_bytes(side: int, noise_bits: int, corner: tuple[float, float] = (500000, 5200000)) -> bytes:
    """Returns a scene with pixels of 10 m. All its blocks have the same noise."""
    return geotiff(side, _noise(min(side, BLOCK), noise_bits), corner, 10, UTM_33, HEADER_BYTES)


def geotiff(
    side: int, data: bytes, corner: tuple[float, float], pixel: float, crs: list[float], header_bytes: int
) -> bytes:
    """Returns a tiled GeoTIFF with one band, in which every block is the deflated `data`."""
    block = min(side, BLOCK)
    count = (side // block) ** 2
    tags: dict[int, tuple[str, list[float]]] = {
        256: ("I", [side]), 257: ("I", [side]), 258: ("H", [16]), 259: ("H", [8]), 262: ("H", [1]),
        277: ("H", [1]), 322: ("I", [block]), 323: ("I", [block]),
        324: ("I", [header_bytes + n * len(data) for n in range(count)]), 325: ("I", [len(data)] * count),
        33550: ("d", [pixel, pixel, 0]), 33922: ("d", [0, 0, 0, *corner, 0]), 34735: ("H", crs),
    }  # fmt: skip
    directory, values = struct.pack("<2sHIH", b"II", 42, 8, len(tags)), b""
    for tag, (kind, numbers) in tags.items():
        value = struct.pack(f"<{len(numbers)}{kind}", *numbers)
        if len(value) > 4:
            offset = 14 + 12 * len(tags) + len(values)
            values += value
            value = struct.pack("<I", offset)
        directory += struct.pack("<HHI4s", tag, {"H": 3, "I": 4, "d": 12}[kind], len(numbers), value)
    return (directory + bytes(4) + values).ljust(header_bytes, b"\0") + data * count


def new_names(count: int) -> list[str]:
    """Returns the file names of a series that no cache has seen."""
    prefix, first = "".join(random.choices("bcdfghjk", k=12)), datetime.date(2024, 1, 1)
    return [f"{prefix}_{first + datetime.timedelta(day)}.tif" for day in range(count)]


class Archive(http.server.ThreadingHTTPServer):
    """Serves one scene under every name, and delays each request for pixels."""

    request_queue_size = 4096

    def __init__(self, host: str, scene: bytes, delay: float = 0) -> None:
        super().__init__((host, 0), ArchiveHandler)
        self.scene, self.delay = scene, delay
        self.url = f"http://{host}:{self.server_port}"
        # The number of bytes in each answer.
        self.answers: list[int] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def scene_at(self, path: str) -> bytes | None:
        return self.scene if path.endswith(".tif") else None

    def wait(self, is_for_pixels: bool) -> None:
        if is_for_pixels:
            time.sleep(self.delay)

    def new_scenes(self, count: int) -> list[str]:
        return [f"{self.url}/{name}" for name in new_names(count)]

    def take_served_bytes(self) -> int:
        answers, self.answers = self.answers, []
        return sum(answers)

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()


class ArchiveHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Archive

    def do_GET(self) -> None:
        if (scene := self.server.scene_at(self.path)) is None:
            return self.answer(404, b"", {})
        first, last = (self.headers["Range"] or "bytes=0-").removeprefix("bytes=").split("-")
        start, end = int(first), min(len(scene), int(last or len(scene)) + 1)
        self.server.wait(is_for_pixels=start >= HEADER_BYTES)
        self.server.answers.append(end - start)
        fields = {"Content-Range": f"bytes {start}-{end - 1}/{len(scene)}", "ETag": '"1"'}
        self.answer(206, scene[start:end], fields)

    def answer(self, status: int, body: bytes, fields: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in {**fields, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def handle(self) -> None:
        # A node drops the connection when another node has finished its task.
        with contextlib.suppress(ConnectionError):
            super().handle()

    def log_message(self, format: str, *args: Any) -> None:
        pass
