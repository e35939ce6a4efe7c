"""Generates the scenes of network.py, and serves them with a delay."""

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


@functools.cache
def scene_bytes(side: int, noise_bits: int) -> bytes:
    """Returns a tiled GeoTIFF with one band and pixels of 10 m. All its blocks have the same noise."""
    block = min(side, BLOCK)
    mask = (1 << noise_bits) - 1
    dice = random.Random(1)
    pixels = [1000 + (dice.getrandbits(16) & mask) for _ in range(block * block)]
    data, count = zlib.compress(struct.pack(f"<{len(pixels)}H", *pixels), 1), (side // block) ** 2
    tags: dict[int, tuple[str, list[int]]] = {
        256: ("I", [side]), 257: ("I", [side]), 258: ("H", [16]), 259: ("H", [8]), 262: ("H", [1]),
        277: ("H", [1]), 322: ("I", [block]), 323: ("I", [block]),
        324: ("I", [HEADER_BYTES + n * len(data) for n in range(count)]), 325: ("I", [len(data)] * count),
        33550: ("d", [10, 10, 0]), 33922: ("d", [0, 0, 0, 500000, 5200000, 0]),
        34735: ("H", [1, 1, 0, 3, 1024, 0, 1, 1, 1025, 0, 1, 1, 3072, 0, 1, 32633]),
    }  # fmt: skip
    directory, values = struct.pack("<2sHIH", b"II", 42, 8, len(tags)), b""
    for tag, (kind, numbers) in tags.items():
        value = struct.pack(f"<{len(numbers)}{kind}", *numbers)
        if len(value) > 4:
            offset = 14 + 12 * len(tags) + len(values)
            values += value
            value = struct.pack("<I", offset)
        directory += struct.pack("<HHI4s", tag, {"H": 3, "I": 4, "d": 12}[kind], len(numbers), value)
    return (directory + bytes(4) + values).ljust(HEADER_BYTES, b"\0") + data * count


def new_names(count: int) -> list[str]:
    """Returns the file names of a series that no cache has seen."""
    prefix, first = "".join(random.choices("bcdfghjk", k=12)), datetime.date(2024, 1, 1)
    return [f"{prefix}_{first + datetime.timedelta(day)}.tif" for day in range(count)]


class Archive(http.server.ThreadingHTTPServer):
    """Serves one scene under every name, and delays each request for pixels."""

    request_queue_size = 256

    def __init__(self, host: str, scene: bytes, delay: float = 0) -> None:
        super().__init__((host, 0), _Handler)
        self.scene, self.delay = scene, delay
        self.url = f"http://{host}:{self.server_port}"
        # The number of bytes in each answer.
        self.answers: list[int] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def new_scenes(self, count: int) -> list[str]:
        return [f"{self.url}/{name}" for name in new_names(count)]

    def take_served_bytes(self) -> int:
        answers, self.answers = self.answers, []
        return sum(answers)

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Archive

    def do_GET(self) -> None:
        if not self.path.endswith(".tif"):
            return self.send_error(404)
        scene = self.server.scene
        first, last = (self.headers["Range"] or "bytes=0-").removeprefix("bytes=").split("-")
        start, end = int(first), min(len(scene), int(last or len(scene)) + 1)
        if start >= HEADER_BYTES:
            time.sleep(self.server.delay)
        self.server.answers.append(end - start)
        self.send_response(206)
        self.send_header("Content-Range", f"bytes {start}-{end - 1}/{len(scene)}")
        self.send_header("Content-Length", str(end - start))
        self.send_header("ETag", '"1"')
        self.end_headers()
        self.wfile.write(scene[start:end])

    def handle(self) -> None:
        # A node drops the connection when another node has finished its task.
        with contextlib.suppress(ConnectionError):
            super().handle()

    def log_message(self, format: str, *args: Any) -> None:
        pass
