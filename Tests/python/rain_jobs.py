"""Small jobs over rasters of rain, and nodes that take them."""

import contextlib
import datetime
import http.server
import json
import re
import subprocess
import threading
import urllib.request

import catalogue
import numpy as np
import rasterio
from cluster import PATIENCE, Cluster, until
from harness import PROGRAM

RAIN = ["--index", "rain", "--range", "0,4000"]


def call(*words):
    done = subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True, timeout=10 * PATIENCE)
    assert done.returncode == 0, done.stderr
    return done.stdout


def write_rain(folder, days, size, places=1, cell=1):
    """Writes noise whose values are equal within squares of `cell` pixels. Large squares compress quickly."""
    folder.mkdir()
    for day in range(days):
        date = datetime.date(2020, 1, 1) + datetime.timedelta(days=day)
        with rasterio.open(
            folder / f"rain_{date}.tif", "w", driver="COG", count=1, height=size, width=size, dtype="uint16",
            crs="EPSG:32633",
            transform=rasterio.Affine(10, 0, 500000 + day % places * 11000, 0, -10, 5200000),
            compress="deflate", blocksize=128,
        ) as file:  # fmt: skip
            values = np.random.default_rng(day).integers(1, 4000, (size // cell,) * 2).astype("uint16")
            file.write(values.repeat(cell, 0).repeat(cell, 1), 1)
    return folder


def write_raster(path, values, column=0):
    """Writes one band with NaN as nodata, which begins at this column of the grid of `write_rain`."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with rasterio.open(
        path, "w", driver="COG", count=1, height=values.shape[0], width=values.shape[1], dtype=values.dtype,
        crs="EPSG:32633", transform=rasterio.Affine(10, 0, 500000 + 10 * column, 0, -10, 5200000),
        compress="deflate", blocksize=128, nodata=np.nan,
    ) as file:  # fmt: skip
        file.write(values, 1)
    return path


def write_damaged(path, values):
    """Writes a raster whose block at column 2560 cannot be decoded."""
    with rasterio.open(write_raster(path, values)) as file:
        offset = int(file.get_tag_item("BLOCK_OFFSET_20_0", "TIFF", 1))
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(bytes(200))
    return path


def read(path):
    with rasterio.open(path) as file:
        return file.read(1).astype(float)


class Nodes(Cluster):
    """Nodes of which the first takes the jobs."""

    def read(self, path, number=0):
        with urllib.request.urlopen(self.address(number) + path) as answer:
            return answer.read().decode()

    def call(self, *words):
        return call(*words, "--node", self.address(0))

    def submit(self, *words):
        until("all have joined", lambda: self.read("/members").count('"alive"') == len(self.web))
        return self.call("submit", *words).strip()

    def status(self, job, number=0):
        return json.loads(self.read(f"/jobs/{job}", number))

    def wait_for_cause(self, job, code, number=0):
        """Returns the job's message as soon as it has this code."""

        def message():
            status = self.status(job, number)
            return status.get("cause", {}).get("code") == code and status["message"]

        return until(f"the job says {code}", message)

    def usage(self, job):
        """Waits for the end of a job, and returns where its time went. All views name one bottleneck."""
        self.call("watch", job)
        summary = json.loads(self.read(f"/jobs/{job}/summary"))
        text = summary["bottleneck"]["text"]
        assert text.startswith("Limited by ")
        assert text in " ".join(self.call("job", job).split())
        assert text in self.read(f"/jobs/{job}/report")
        return summary["usage"]


def empty(folder):
    (folder / "empty").mkdir(exist_ok=True)
    return folder / "empty"


def assert_same_files(expected, folder):
    for path in expected.iterdir():
        assert path.name == "provenance.json" or path.read_bytes() == (folder / path.name).read_bytes()


@contextlib.contextmanager
def silent_server(folder):
    """Serves what planning reads. For pixels it sets `waits`, and is silent until `answers` is set."""

    class Silent(catalogue.Handler):
        def send_file(self, path):
            # Planning reads only the header and the smallest overview, which come first.
            if int(re.split("[=-]", self.headers["Range"])[1]) > 100_000:
                server.waits.set()
                server.answers.wait()
            super().send_file(path)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Silent) as server:
        server.folder, server.host = folder, f"127.0.0.1:{server.server_port}"
        server.waits, server.answers = threading.Event(), threading.Event()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
