"""Runs three nodes with schedules and a stream of tiny jobs, and records what grows.

    .build-python/bin/python Tests/soak/soak.py --arbutus PROGRAM --work FOLDER --minutes 50

The Python needs numpy, rasterio and xarray, and the machine needs bubblewrap. Only loopback is used.

A catalogue gains two scenes every 30 s. Seven schedules follow it, and each of their versions is compared
with numpy. One-off jobs arrive as fast as --cores allows. At first only the newest 40 of them are kept. In
the last minutes (--keeping) none is deleted, which gives the cost of a kept job. vm3 is restarted every five
minutes, while vm1 and vm2 run throughout.

FOLDER/minutes.csv has a row for each node and minute, and FOLDER/events.log has the faults. The exit code is
1 if there was a fault. The summary is a straight line through the rows. It is an upper bound, because the
archive grows during the run, and with it the plans, the downloads and the memory that planning needs.
"""

import argparse
import collections
import csv
import datetime as dt
import http.server
import io
import json
import os
import random
import re
import resource
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
import warnings
from pathlib import Path

import numpy as np
import rasterio
from rasterio.warp import transform, transform_bounds

warnings.filterwarnings("ignore")
SIDE, LEFT, TOP, CRS = 64, 500000, 5200640, "EPSG:32633"
BOX = list(transform_bounds(CRS, "EPSG:4326", LEFT, TOP - 10 * SIDE, LEFT + 10 * SIDE, TOP))
FIELDS = {
    "a": (4, 4, 20, 20),
    "b": (30, 8, 60, 28),
    "c": (10, 40, 50, 60),
}  # Columns and rows of two corners.
YEAR = dt.date.today().year - 2
KEPT = 40
FUNCTION = "def peak(ds):\n    return ds.ndvi.max('time').rename('peak')\n"


def geotiff(values):
    grid = dict(crs=CRS, transform=rasterio.Affine(10, 0, LEFT, 0, -10, TOP), width=SIDE, height=SIDE)
    with rasterio.MemoryFile() as memory:
        with memory.open(driver="GTiff", count=1, dtype=values.dtype, nodata=0, **grid) as file:
            file.write(values, 1)
        return memory.read()


def on_scene_grid(data):
    """Returns the first band of a mosaic, on the grid of the scenes."""
    with rasterio.MemoryFile(data) as memory, memory.open() as file:
        column, row = (round(v) for v in ~file.transform * (LEFT, TOP))
        return file.read(
            1, window=((row, row + SIDE), (column, column + SIDE)), boundless=True, fill_value=np.nan
        )


class Catalogue(http.server.ThreadingHTTPServer):
    """A STAC API with an archive that fills up, and recent scenes that age by three days at each step."""

    daemon_threads, request_queue_size = True, 128

    def __init__(self, port):
        super().__init__(("127.0.0.1", port), CatalogueHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.files, self.ndvi, self.published, self.items, self.steps = {}, {}, {}, [], 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass

    def step(self):
        for number, kind in enumerate(("archive", "recent")):
            name, chance = f"{kind}-{self.steps:03}", np.random.default_rng([self.steps, number])
            red, nir = (chance.integers(low, low + 1500, (SIDE, SIDE), "uint16") for low in (300, 2000))
            clouds = chance.random((8, 8)).repeat(8, 0).repeat(8, 1) < 0.2
            for band, values in dict(red=red, nir=nir, scl=np.where(clouds, 9, 4).astype("uint8")).items():
                self.files[f"/files/{name}/{band}.tif"] = geotiff(values)
            self.ndvi[name] = np.where(clouds, np.nan, (nir - red.astype(float)) / (nir + red))
        self.steps += 1
        days = {f"archive-{n:03}": dt.date(YEAR, 1, 1) + dt.timedelta(2 * n) for n in range(self.steps)}
        days |= {
            f"recent-{n:03}": dt.date.today() - dt.timedelta(3 * (self.steps - n) + 1)
            for n in range(self.steps)
        }
        self.items = [self.item(name, day) for name, day in days.items()]
        self.published = {name: self.published.get(name, time.time()) for name in days}

    def item(self, name, day):
        w, s, e, n = BOX
        assets = {
            band: {"href": f"{self.url}/files/{name}/{band}.tif", "type": "image/tiff"}
            for band in ("red", "nir", "scl")
        }
        for band in "red", "nir":
            assets[band]["raster:bands"] = [{"scale": 0.0001, "offset": 0}]
        return {
            "type": "Feature",
            "stac_version": "1.0.0",
            "id": name,
            "collection": "sentinel-2-l2a",
            "bbox": BOX,
            "links": [],
            "geometry": {"type": "Polygon", "coordinates": [[[w, s], [e, s], [e, n], [w, n], [w, s]]]},
            "properties": {"datetime": f"{day}T10:00:00Z", "constellation": "sentinel-2"},
            "assets": assets,
        }


class CatalogueHandler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def answer(self, status, body, **headers):
        self.send_response(status)
        for name, value in (headers | {"Content-Length": len(body)}).items():
            self.send_header(name.replace("_", "-"), str(value))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_GET(self):
        if (data := self.server.files.get(self.path)) is None:
            return self.answer(404, b"")
        if not (part := re.match(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))):
            return self.answer(200, data, ETag='"1"', Accept_Ranges="bytes")
        first, last = int(part[1]), min(int(part[2] or len(data)), len(data) - 1)
        self.answer(
            206, data[first : last + 1], ETag='"1"', Content_Range=f"bytes {first}-{last}/{len(data)}"
        )

    do_HEAD = do_GET

    def do_POST(self):
        query = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        first, last = query.get("datetime", "0/9").replace("/..", "/9").split("/")
        found = [item for item in self.server.items if first <= item["properties"]["datetime"] <= last]
        start, size, links = query.get("token", 0), min(query.get("limit", 100), 100), []
        if start + size < len(found):
            links = [
                {
                    "rel": "next",
                    "method": "POST",
                    "href": f"{self.server.url}/search",
                    "body": query | {"token": start + size},
                }
            ]
        page = {"type": "FeatureCollection", "features": found[start : start + size], "links": links}
        self.answer(200, json.dumps(page).encode(), Content_Type="application/geo+json")


class Node:
    def __init__(self, soak, number):
        self.soak, self.number, self.name = soak, number, f"vm{number}"
        self.data, self.log = soak.work / self.name, soak.work / f"{self.name}.log"
        self.url, self.process = f"http://127.0.0.1:{soak.port + 10 + number}", None

    def start(self):
        """Returns the seconds and the CPU seconds until the node is ready."""
        soak, began = self.soak, time.monotonic()
        words = ["node", "--config", "node.yaml", "--name", self.name, "--data", self.data, "--slots", 1]
        words += [
            "--listen",
            f"127.0.0.1:{soak.port + self.number}",
            "--web",
            self.url[7:],
            "--python",
            sys.executable,
        ]
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                [soak.program, *map(str, words)], cwd=soak.work, env=soak.variables, stdout=log, stderr=log
            )
        while self.process.poll() is None:
            try:
                self.ask("/readyz")
                return time.monotonic() - began, self.cpu()
            except OSError:
                time.sleep(0.1)
        sys.exit(f"{self.name} did not start; see {self.log}")

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            self.process.wait(120)

    def ask(self, path, body=None):
        headers = {"Authorization": f"Bearer {self.soak.token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        with urllib.request.urlopen(
            urllib.request.Request(self.url + path, data, headers), timeout=90
        ) as answer:
            content = answer.read()
            return json.loads(content) if "json" in answer.headers.get("Content-Type", "") else content

    def cpu(self):
        """Returns the CPU seconds of the process, without its children."""
        return time.clock_gettime((~self.process.pid << 3) | 2)

    def children_cpu(self):
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")

    def sizes(self):
        status = dict(re.findall(r"(\w+):\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text()))
        row = dict(rss_kb=status["VmRSS"], anon_kb=status["RssAnon"], threads=status["Threads"])
        row["descriptors"] = len(os.listdir(f"/proc/{self.process.pid}/fd"))
        row["journal_kb"] = (self.data / "journal.sqlite").stat().st_size // 1024
        row["log_kb"] = self.log.stat().st_size // 1024
        for column, folder in dict(cache="store", mosaics="mosaics").items():
            found = subprocess.run(
                ["find", self.data / folder, "-printf", "%k\n"], capture_output=True
            ).stdout.split()
            row |= {f"{column}_kb": sum(map(int, found)), f"{column}_files": len(found)}
        return row


class Soak:
    def __init__(self, options):
        self.options, self.port, self.program = options, options.port, str(Path(options.arbutus).resolve())
        self.work = Path(options.work).resolve()
        self.work.mkdir(parents=True, exist_ok=True)
        path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        self.variables = os.environ | {"HOME": str(self.work), "OPENBLAS_NUM_THREADS": "1", "PATH": path}
        self.nodes = [Node(self, number) for number in (1, 2, 3)]
        self.catalogue = Catalogue(self.port)
        self.counts, self.one_offs, self.expected, self.seen = (
            collections.Counter(),
            collections.deque(),
            {},
            set(),
        )
        self.errors, self.token = {}, ""

    def note(self, text, is_fault=True):
        self.counts["faults"] += is_fault
        with open(self.work / "events.log", "a") as file:
            print(time.strftime("%H:%M:%S"), "FAULT" if is_fault else "note", text, file=file)

    def command(self, *words, node=None):
        variables = self.variables | {
            "ARBUTUS_TOKEN": self.token,
            "ARBUTUS_NODES": (node or self.nodes[0]).url,
        }
        done = subprocess.run(
            [self.program, *map(str, words)], cwd=self.work, env=variables, capture_output=True, text=True
        )
        if done.returncode:
            self.note(f"{' '.join(map(str, words))}: {done.stderr[-400:]}")
        return done.stdout.strip()

    def prepare(self):
        os.umask(0o077)
        for secret in self.work / "key", self.work / "token":
            if not secret.exists():
                secret.write_text(self.command("key", "new") + "\n")
        self.token = (self.work / "token").read_text().strip()
        settings = {
            "cluster": {"key_file": "key", "seeds": [f"127.0.0.1:{self.port + n}" for n in (1, 2)]},
            "web": {"token_file": "token"},
            "sources": {"lab": {"url": self.catalogue.url, "collections": ["sentinel-2-l2a"]}},
        }
        (self.work / "node.yaml").write_text(json.dumps(settings))
        (self.work / "methods.py").write_text(FUNCTION)
        features = []
        for name, (a, b, c, d) in FIELDS.items():
            corners = transform(
                CRS,
                "EPSG:4326",
                [LEFT + 10 * x for x in (a, c, c, a, a)],
                [TOP - 10 * y for y in (b, b, d, d, b)],
            )
            shape = {"type": "Polygon", "coordinates": [list(zip(*corners))]}
            features.append({"type": "Feature", "properties": {"name": name}, "geometry": shape})
        (self.work / "fields.geojson").write_text(
            json.dumps({"type": "FeatureCollection", "features": features})
        )
        for _ in range(10):
            self.catalogue.step()
        for node in self.nodes:
            node.start()

    def schedule(self):
        search = ["--stac", "lab", "--bbox", ",".join(map(str, BOX))]
        archive, recent = [*search, "--datetime", YEAR], [*search, "--datetime", "P30D/now"]
        median, fields = ["--index", "ndvi", "--select", "median"], ["--fields", "fields.geojson"]
        requests = {
            "window": [*recent, *median],
            "months": [*archive, *median, "--each", "month"],
            "parcels": [*archive, *median, "--each", "month", *fields],
            "peak": [*archive, *median, "--each", "month", "--function", "methods.py:peak"],
            "base": [*archive, *median],
            "anomaly": [*recent, "--layer", "base=job:base", "--expression", "anomaly = median(ndvi) - base"],
            "report": ["job:anomaly", "--index", "anomaly", *fields],
        }
        self.token = self.command(
            "token", "new", f"soak-{int(time.time())}", "--role", "admin", "--functions"
        )
        for name, words in requests.items():
            # The function starts Python on each node, which would use up the CPU budget.
            self.command(
                "submit", *words, "--name", name, "--every", "6m" if name == "peak" else "1m", "--watch"
            )
        self.names = list(requests)
        self.one_off = [
            *search,
            "--datetime",
            f"{YEAR}-01-01/{YEAR}-01-08",
            "--index",
            "ndvi",
            "--select",
            "median",
        ]
        self.template = self.command("submit", *self.one_off, "--range", "0,0.875", "--print-request")

    # The comparison with numpy

    def median(self, names):
        return np.nanmedian([self.catalogue.ndvi[name] for name in names], axis=0)

    def compute(self, name, job):
        """Returns the scenes of a version and what it must contain, by file and period."""
        if job not in self.expected:
            ask = self.nodes[0].ask
            scenes = ask(f"/jobs/{job}/scenes")["scenes"]
            names = [scene["id"] for scene in scenes]
            if name == "report":
                names, values = self.compute("anomaly", ask(f"/jobs/{job}")["inputs"][0])
            elif name == "anomaly":
                base = self.compute("base", ask(f"/jobs/{job}")["inputs"][0])
                names, values = names + base[0], {"anomaly": self.median(names) - base[1]["ndvi"]}
            elif name in ("months", "parcels", "peak"):
                months = {scene["date"][:7] for scene in scenes}
                values = {
                    f"ndvi_{m}": self.median(s["id"] for s in scenes if s["date"][:7] == m) for m in months
                }
                values = {"peak": np.nanmax(list(values.values()), axis=0)} if name == "peak" else values
            else:
                values = {"ndvi": self.median(names)}
            self.expected[job] = names, values
        return self.expected[job]

    def verify(self, name, job, due=None):
        node = random.choice(self.nodes)
        scenes, values = self.compute(name, job)
        if name in ("parcels", "report"):
            table = node.ask(f"/artifacts/{job}/{'ndvi' if name == 'parcels' else 'anomaly'}.csv").decode()
            rows = list(csv.DictReader(io.StringIO(table)))
            is_right = len(rows) == len(FIELDS) * len(values)
            for row in rows:
                a, b, c, d = FIELDS[row["field"]]
                mean = np.nanmean(
                    values[f"ndvi_{row['from'][:7]}" if name == "parcels" else "anomaly"][b:d, a:c]
                )
                is_right &= np.isclose(float(row["mean"] or "nan"), mean, atol=2e-4, equal_nan=True)
        else:
            found = {key: on_scene_grid(node.ask(f"/artifacts/{job}/{key}.tif")) for key in values}
            is_right = all(np.allclose(found[key], values[key], atol=1e-5, equal_nan=True) for key in values)
        self.counts["compared"] += 1
        if not is_right:
            self.note(f"{name} {job} differs from numpy")
        if due and name != "window":
            # A chain may lag by the time between the due times of its links.
            limit = due - (0 if name in ("months", "parcels", "peak", "base") else 120)
            lacking = [
                s
                for s, at in self.catalogue.published.items()
                if s[0] == "a" and at < limit and s not in scenes
            ]
            if lacking:
                self.note(f"{name} {job} lacks {lacking}")

    def watch_names(self):
        for report in self.nodes[0].ask("/names")["names"]:
            name = report["name"]
            if name not in self.names:
                continue
            if report.get("error") and report["error"] != self.errors.get(name):
                self.note(f"{name}: {report['error']}", is_fault="still running" not in report["error"])
            self.errors[name] = report.get("error")
            for version in reversed(report["versions"]):
                if version["state"] == "complete" and version["jobID"] not in self.seen:
                    self.seen.add(version["jobID"])
                    self.counts["updates"] += 1
                    due = dt.datetime.fromisoformat(version["time"].replace("Z", "+00:00")).timestamp()
                    self.verify(name, version["jobID"], due)

    # The stream of one-off jobs

    def running(self):
        return len(self.nodes[0].ask("/jobs?state=running")["jobs"])

    def submit_one(self, is_keeping):
        # A different range of colours makes each result a new one.
        request = json.loads(self.template.replace("0.875", f"{random.uniform(0.9, 1):.6f}"))
        node = random.choice(self.nodes)
        first = dt.date(YEAR, 1, 1) + dt.timedelta(random.randrange(2 * self.catalogue.steps - 6))
        request["search"]["datetime"] = f"{first}/{first + dt.timedelta(random.randint(2, 5))}"
        self.one_offs.append(node.ask("/processes/mosaic/execution", {"inputs": request})["jobID"])
        self.counts["one_offs"] += 1
        if self.counts["one_offs"] % 8 == 0:
            node.ask(
                "/processes/mosaic/preview",
                {"inputs": request, "view": {"bbox": BOX, "width": 128, "height": 128}},
            )
            self.counts["previews"] += 1
        while len(self.one_offs) > KEPT:
            job = self.one_offs.popleft()
            if (state := node.ask(f"/jobs/{job}")["state"]) != "complete":
                self.note(f"job {job} is {state}")
            elif random.random() < 0.1:
                self.verify("one-off", job)
            if not is_keeping:
                node.ask(f"/jobs/{job}/delete", {})

    def cpu(self):
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)
        return (
            time.process_time()
            + ended.ru_utime
            + ended.ru_stime
            + sum(n.cpu() + n.children_cpu() for n in self.nodes)
        )

    # The measurements

    def measure(self, minute, is_keeping):
        for _ in range(10):
            if not self.running():
                break
            time.sleep(1)
        # The quietest of five seconds counts as idle, because a schedule may become due meanwhile.
        readings = [[node.cpu() for node in self.nodes]]
        for _ in range(5):
            time.sleep(1)
            readings.append([node.cpu() for node in self.nodes])
        kept = self.nodes[0].ask("/jobs?limit=1")["numberMatched"]
        rows = []
        for node, idle in zip(self.nodes, np.diff(readings, axis=0).min(axis=0)):
            row = dict(minute=minute, node=node.name, keeping=int(is_keeping), kept=kept)
            row |= dict(made=self.counts["one_offs"] + self.counts["updates"], **node.sizes())
            row |= dict(cpu_s=round(node.cpu(), 2), idle_cpu_ms=round(1000 * idle, 2))
            for column, words in dict(jobs=["jobs"], submit=["submit", *self.one_off]).items():
                began, cpu = time.monotonic(), node.cpu()
                output = self.command(*words, node=node)
                row |= {
                    f"{column}_ms": round(1000 * (time.monotonic() - began)),
                    f"{column}_cpu_ms": round(1000 * (node.cpu() - cpu)),
                }
            self.one_offs.extend(output.split())
            self.counts["one_offs"] += 1
            rows.append(row | dict(restart_ms="", restart_cpu_ms=""))
        if minute % 5 == 0:
            self.nodes[2].stop()
            rows[2]["restart_ms"], rows[2]["restart_cpu_ms"] = (
                round(1000 * s) for s in self.nodes[2].start()
            )
        with open(self.work / "minutes.csv", "a") as file:
            writer = csv.DictWriter(file, rows[0])
            if file.tell() == 0:
                writer.writeheader()
            writer.writerows(rows)
        print(
            minute,
            dict(self.counts),
            f"kept={kept} cpu={self.cpu():.0f}s load={os.getloadavg()[0]:.1f}",
            flush=True,
        )

    def run(self):
        began, cpu, minutes = time.monotonic(), self.cpu(), self.options.minutes
        due = dict(step=0, names=0, measure=0, job=0)
        while (now := time.monotonic() - began) < 60 * minutes + 1 and not (self.work / "stop").exists():
            is_keeping = now > 60 * (minutes - self.options.keeping)
            try:
                if now >= due["step"]:
                    due["step"] += 30
                    self.catalogue.step()
                elif now >= due["measure"]:
                    due["measure"] = 60 * (now // 60 + 1)
                    self.measure(int(now // 60), is_keeping)
                elif now >= due["names"]:
                    due["names"] = now + 15
                    self.watch_names()
                elif now >= due["job"] and self.cpu() - cpu < self.options.cores * now and self.running() < 6:
                    due["job"] = now + 1.2
                    self.submit_one(is_keeping)
                else:
                    time.sleep(0.3)
            except Exception as error:
                self.note(
                    f"{error!r} {error.url} {error.read()[:300]}"
                    if isinstance(error, urllib.error.HTTPError)
                    else repr(error)
                )
                if any(node.process.poll() is not None for node in self.nodes):
                    return self.note("a node has ended")
                time.sleep(1)


def summarise(work):
    """Prints the growth per deleted and per kept job, and for a year of 20 updates and 50 jobs a day."""
    lines = (Path(work) / "minutes.csv").read_text().splitlines()
    rows = [row for row in csv.DictReader(lines) if int(row["minute"]) >= 8]
    titles = "first", "last", "per deleted", "per kept", "year, deleted", "year, kept"
    print(f"{'quantity':16}" + "".join(f"{title:>15}" for title in titles))
    for column in list(rows[0])[5:]:
        own = [row for row in rows if row[column] and (row["node"] == "vm3") == column.startswith("restart")]
        # Wall times depend more on the machine's load than on the jobs.
        if len(own) < 4 or column in ("cpu_s", "jobs_ms", "submit_ms", "restart_ms"):
            continue
        values = [float(row[column]) for row in own]
        terms = [[1, int(row["made"]) - int(row["kept"]), int(row["kept"])] for row in own]
        _, deleted, kept = np.linalg.lstsq(terms, values, rcond=None)[0]
        year = 365 * 70 * deleted, 365 * (20 * deleted + 50 * kept)
        figures = np.mean(values[:2]), np.mean(values[-2:]), deleted, kept, *year
        print(f"{column:16}" + "".join(f"{figure:15.2f}" for figure in figures))


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--arbutus", default=os.environ.get("ARBUTUS"), help="the program")
    parser.add_argument("--work", required=True, help="the folder for the nodes and the measurements")
    parser.add_argument("--minutes", type=int, default=50)
    parser.add_argument(
        "--keeping", type=int, default=18, help="the last minutes, in which no one-off job is deleted"
    )
    parser.add_argument(
        "--cores", type=float, default=0.5, help="one-off jobs pause above this average CPU use"
    )
    parser.add_argument("--port", type=int, default=31300, help="the first of 14 ports")
    parser.add_argument("--summary", action="store_true", help="only summarise an earlier run")
    options = parser.parse_args()
    if options.summary:
        return summarise(options.work)
    soak = Soak(options)
    try:
        soak.prepare()
        soak.schedule()
        soak.run()
    finally:
        for node in soak.nodes:
            node.stop()
    if options.minutes > 10:
        summarise(options.work)
    return 1 if soak.counts["faults"] else 0


if __name__ == "__main__":
    sys.exit(main())
