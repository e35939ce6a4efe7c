"""A STAC API on loopback that searches by area and date, with random overlapping scenes."""

import datetime
import http.server
import json
import threading

import catalogue
import numpy as np
import stac_search
from rasterio.warp import transform_bounds
from small_jobs import LEFT, TOP, write

SIDE = 300
# These corners are in pixels. The area has 3 x 2 sheets of 512 pixels, and no scene touches the last.
CORNERS = [(-40, -30), (215, -50), (470, 10), (850, -20), (-30, 330), (380, 350), (512, 420)]
AREA = 1100, 600
PAGE = 10


def degrees(x, y, width, height):
    box = LEFT + 10 * x, TOP - 10 * (y + height), LEFT + 10 * (x + width), TOP - 10 * y
    return transform_bounds("EPSG:32633", "EPSG:4326", *box)


def ring(west, south, east, north):
    return [[west, south], [east, south], [east, north], [west, north], [west, south]]


class Handler(catalogue.Handler):
    def do_GET(self):
        if self.path.partition("?")[0] == "/collections":
            return self.say({"collections": [{"id": "weather"}]})
        self.server.before_read(self.path)
        super().do_GET()

    def end_headers(self):
        file = self.server.folder / self.path.partition("?")[0].removeprefix("/files/")
        if self.server.has_etags and file.is_file():
            self.send_header("ETag", f'"{hash(file.read_bytes())}"')
        super().end_headers()

    def do_POST(self):
        query = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.before_search(query)
        if "token" not in query:
            self.server.searches.append(query)
        status, page = stac_search.answer(list(self.server.items.values()), query, self.server.url, PAGE)
        if not self.server.counts:
            page.pop("numberMatched", None)
        self.say(page, status=status)


class TileCatalogue(http.server.ThreadingHTTPServer):
    request_queue_size = 128
    has_etags = False

    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), Handler)
        self.folder, self.url = folder, f"http://127.0.0.1:{self.server_port}"
        self.items, self.searches, self.before_read, self.counts = {}, [], lambda path: None, True
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def before_search(self, query):
        """Is called for each page of a search. Tests replace it."""

    def fill(self, seed):
        """Replaces all scenes. Each place has its own dates, none has March, and only one has June."""
        self.items, self.searches, self.before_read = {}, [], lambda path: None
        # Some catalogues do not say how many items match.
        self.counts = seed % 2 == 0
        random = np.random.default_rng(seed)
        for place, corner in enumerate(CORNERS):
            for month in [*random.choice([1, 2, 4, 5], 3, replace=False), *[6] * (place == 0)]:
                values = random.integers(1, 4000, (SIDE // 3,) * 2).astype("uint16")
                values[random.random(values.shape) < 0.2] = 0
                date = datetime.date(2020, month, random.integers(1, 28))
                self.add(f"s{seed}p{place}_{date}", corner, date, values.repeat(3, 0).repeat(3, 1))

    def add(self, name, corner, date, values, **asset):
        x, y = corner
        write(self.folder / f"{name}.tif", values, at=(LEFT + 10 * x, TOP - 10 * y), nodata=0)
        # As in real catalogues, the footprint leaves out some pixels with data.
        box = degrees(x + 12, y + 12, SIDE - 24, SIDE - 24)
        asset |= {"href": f"{self.url}/files/{name}.tif", "type": "image/tiff", "roles": ["data"]}
        self.items[name] = {
            "type": "Feature",
            "stac_version": "1.0.0",
            "id": name,
            "collection": "weather",
            "bbox": box,
            "geometry": {"type": "Polygon", "coordinates": [ring(*box)]},
            "properties": {"datetime": f"{date}T10:00:00Z"},
            "assets": {"rain": asset},
            "links": [],
        }
