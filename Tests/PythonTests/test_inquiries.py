"""Reading outside tasks ends with its owner, says what it waits for, and delays nobody else."""

import contextlib
import http.client
import json
import os
import select
import signal
import socket
import subprocess
import sys
import threading

import arbutus_eo as ab
import pytest
from cluster import PATIENCE, until
from harness import PROGRAM
from previews import shown
from rain_jobs import Nodes, write_rain


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    folder = tmp_path_factory.mktemp("inquiries")
    with Nodes(folder, 2, write_rain(folder / "scenes", 1, 64)) as nodes:
        nodes.local = {"scenes": [str(folder / "scenes")], "indices": ["rain"]}
        yield nodes


class SilentServer:
    """Accepts connections and never answers. While `refuses` is set, it answers with 404."""

    def __init__(self):
        self.listener, self.held, self.refuses = socket.create_server(("127.0.0.1", 0)), [], False
        self.host = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError):
            while client := self.listener.accept()[0]:
                client.recv(1 << 16)
                if self.refuses:
                    client.sendall(b"HTTP/1.1 404 No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
                else:
                    self.held.append(client)

    def open_requests(self):
        ready = select.select(self.held, [], [], 0)[0]
        return sum(client not in ready or bool(client.recv(1 << 16)) for client in list(self.held))

    def search(self, collection="rain"):
        search = {"stac": f"http://{self.host}/v1", "collections": [collection], "datetime": "P30D/now"}
        return {"bbox": [15, 47, 15.1, 47.1], "search": search}


@pytest.fixture
def server():
    server = SilentServer()
    with server.listener:
        yield server


def begin(nodes, path, inputs, label):
    link = http.client.HTTPConnection("127.0.0.1", nodes.web[0], timeout=PATIENCE)
    headers = {"Content-Type": "application/json", "X-Arbutus-Request": label}
    link.request("POST", path, json.dumps({"inputs": inputs}), headers)
    return link


def test_requests_name_their_server_and_end_with_their_connections(nodes, server):
    file = {"scenes": [f"http://{server.host}/rain_2024-07-01.tif"], "indices": ["rain"]}
    routes = [f"/processes/mosaic/{route}" for route in ("preview", "estimate")] + ["/search"]
    requests = [(route, server.search(f"c{n}")) for route in routes for n in range(3)]
    requests += [(routes[0], file), (routes[0], file), (routes[1], file)]
    links = [begin(nodes, *request, f"r{n}") for n, request in enumerate(requests)]
    for n in range(len(links)):
        until("it names the server", lambda n=n: server.host in nodes.read(f"/waits/r{n}"))
    shown(ab.Client(nodes.address(0)), nodes.local)
    assert server.open_requests() >= 10
    for link in links:
        link.close()
    # Requests that outlived their connections would last for a minute.
    until("the node has hung up", lambda: server.open_requests() == 0, timeout=40)
    assert json.loads(nodes.read("/waits/r0")) == {"wait": None}


def test_silent_checks_are_named_delay_no_other_and_end_with_their_schedules(nodes, server):
    client, names = ab.Client(nodes.address(0)), [f"far{n}" for n in range(10)]
    server.refuses = True
    for name in names:
        client.ask(f"/names/{name}", {"every": "1d", "inputs": server.search(name)})
    client.ask("/names/near", {"every": "1d", "inputs": nodes.local})
    until("the first jobs end", lambda: all(name["state"] != "updating" for name in client.schedules()))
    server.refuses = False
    for name in names[1:]:
        client.ask(f"/names/{name}/run", method="POST")
    command = [PROGRAM, "schedule", "run", names[0], "--node", nodes.address(0)]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as run:
        assert any(f"waiting for {server.host}" in line for line in run.stderr)
        run.kill()
    for number in range(2):
        until("each node knows", lambda number=number: nodes.read("/names", number).count(server.host) >= 10)
    assert client.schedule("near").run().status["state"] == "complete"
    for name in names:
        client.ask(f"/names/{name}", method="DELETE")
    until("the nodes have hung up", lambda: server.open_requests() == 0)


def test_submit_and_python_name_the_server_and_an_interrupt_ends_the_search(nodes, server):
    search = ["--stac", f"http://{server.host}/v1", "--collection", "rain", "--bbox", "15,47,15.1,47.1"]
    submit = [PROGRAM, "submit", *search, "--name", "late", "--every", "1d", "--node", nodes.address(0)]
    body = {"inputs": server.search()}
    code = f"import arbutus_eo as ab; ab.Client({nodes.address(0)!r}).ask('/search', {body})"
    jobs = nodes.read("/jobs")
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    clients = [
        subprocess.Popen(command, stderr=subprocess.PIPE, text=True, env=environment)
        for command in (submit, [sys.executable, "-c", code])
    ]
    for client in clients:
        with client:
            assert any(f"waiting for {server.host}" in line for line in client.stderr)
            client.send_signal(signal.SIGINT)
            client.communicate()
    until("the node has hung up", lambda: server.open_requests() == 0, timeout=40)
    assert json.loads(nodes.read("/jobs"))["numberMatched"] == json.loads(jobs)["numberMatched"]


def test_a_search_on_the_node_with_the_settings_ends_with_its_client(tmp_path, server):
    settings = tmp_path / "settings.yaml"
    settings.write_text(json.dumps({"sources": {"lab": {"url": f"http://{server.host}/v1"}}}))
    inputs = server.search()
    inputs["search"]["stac"] = "lab"
    with Nodes(tmp_path, 2, tmp_path, options={1: ["--config", settings]}) as nodes:
        link = begin(nodes, "/search", inputs, "far")
        until("it names the catalogue", lambda: "the catalogue lab through node" in nodes.read("/waits/far"))
        until("the other node searches", server.open_requests)
        link.close()
        until("the other node has hung up", lambda: server.open_requests() == 0, timeout=40)


def test_python_waits_for_a_search_until_its_node_falls_silent(nodes, server, monkeypatch):
    monkeypatch.setattr("arbutus_eo._waits._INTERVAL", 0.05)
    monkeypatch.setattr("arbutus_eo._waits._SILENCE", 0)
    client = ab.Client(nodes.address(0), patience=0)
    client.nodes, send = client.nodes[:1], client._open

    def silent_after_the_search_began(request, timeout):
        if "/waits/" in request.full_url and server.open_requests():
            raise TimeoutError
        return send(request, timeout=timeout)

    client._open = silent_after_the_search_began
    with pytest.raises(ab.ArbutusError, match="does not answer"):
        client._preview(server.search() | {"scenes": []}, {})
    until("the node has hung up", lambda: server.open_requests() == 0, timeout=40)
