"""Tests that the setting cluster_connections limits the requests that reach an archive."""

import json
import threading
import time

from rain_jobs import RAIN, Nodes, call, empty, write_rain
from server_case import Server


class Archive(Server):
    """Serves eight scenes with some latency, and records the most requests that it had at a time."""

    def __init__(self, folder):
        self.lock, self.running, self.most = threading.Lock(), 0, 0
        super().__init__(write_rain(folder / "served", 8, 64), self.answer_slowly)
        self.scenes = [f"{self.url}/{path.name}" for path in sorted(self.folder.iterdir())]
        self.settings = folder / "settings.yaml"
        self.limit(self)

    def limit(self, server):
        self.settings.write_text(
            json.dumps({"sources": {"lab": {"url": server.url, "cluster_connections": 1}}})
        )

    def list_in_catalogue(self):
        """Moves the limit to a catalogue on another host, and returns the options that search it."""
        catalogue = Server(self.folder)
        catalogue.items = [
            {
                "type": "Feature",
                "stac_version": "1.1.0",
                "id": f"rain-{day}",
                "collection": "rain",
                "bbox": [14.9, 46.9, 15.1, 47],
                "assets": {"rain": {"href": scene, "type": "image/tiff", "roles": ["data"]}},
                "properties": {"datetime": f"2020-01-0{day}T10:00:00Z"},
            }
            for day, scene in enumerate(self.scenes, 1)
        ]
        self.limit(catalogue)
        return [
            "--stac",
            "lab",
            "--collection",
            "rain",
            "--bbox",
            "15,46.948,15.008,46.953",
            "--datetime",
            "2020",
        ]

    def answer_slowly(self, request):
        with self.lock:
            self.running += 1
            self.most = max(self.most, self.running)
        time.sleep(0.02)
        with self.lock:
            self.running -= 1
        request.file()


def test_two_coordinators_share_the_limit_that_one_of_them_has(tmp_path):
    archive = Archive(tmp_path)
    with Nodes(tmp_path, 2, empty(tmp_path), options={0: ["--config", archive.settings]}) as nodes:
        jobs = [
            call("submit", *archive.scenes[number::2], *RAIN, "--node", nodes.address(number)).strip()
            for number in range(2)
        ]
        for number, job in enumerate(jobs):
            call("watch", job, "--node", nodes.address(number))
        assert all('kind="permits"' in nodes.read("/metrics", number) for number in range(2))
    assert archive.most == 1


def test_run_keeps_the_limit_without_a_search(tmp_path):
    archive = Archive(tmp_path)
    folders = ["--out", tmp_path / "out", "--store", tmp_path / "store"]
    call("run", *archive.scenes, *RAIN, "--config", archive.settings, *folders)
    assert archive.most == 1


def test_nodes_keep_the_limit_of_a_catalogue_whose_files_are_on_another_host(tmp_path):
    archive = Archive(tmp_path)
    search = archive.list_in_catalogue()
    with Nodes(tmp_path, 2, empty(tmp_path), options={0: ["--config", archive.settings]}) as nodes:
        nodes.call("watch", nodes.submit(*search, *RAIN, "--select", "median"))
    assert archive.most == 1


def test_run_keeps_the_limit_of_a_host_that_redirects_lead_to(tmp_path):
    archive = Archive(tmp_path)
    portal = Server(archive.folder, lambda request: request.say(302, Location=archive.url + request.path))
    scenes = [scene.replace(archive.url, portal.url) for scene in archive.scenes]
    folders = ["--out", tmp_path / "out", "--store", tmp_path / "store"]
    call("run", *scenes, *RAIN, "--config", archive.settings, *folders)
    assert archive.most == 1
