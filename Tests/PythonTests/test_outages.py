"""Jobs outlast failing servers, and give up quickly where waiting cannot help."""

import itertools
import json
import re
import signal
import socket
import ssl
import subprocess
import threading

import h2.config
import h2.connection
import h2.events
from cluster import PATIENCE, until
from harness import PROGRAM
from rain_jobs import Nodes, empty
from server_case import Ask, Case, Server, certificate, fresh

PATIENT = "--retry-seconds", "3600"


def drop(ask):
    ask.connection.shutdown(socket.SHUT_RDWR)


def break_off(ask):
    ask.say(206, b"half", Content_Length=1000)
    drop(ask)


class Outages(Case):
    def result(self, *words, **variables):
        out = fresh()
        done = self.call(
            "run",
            *words,
            "--expression",
            "m = mean(rain)",
            "--no-png",
            "--out",
            out,
            "--store",
            fresh(),
            *PATIENT,
            **variables,
        )
        assert done.returncode == 0 and "warning" not in done.stderr, done.stderr
        return (out / "m.tif").read_bytes()

    def interrupt_each(self, servers, faults, *words, **variables):
        """Fails one request of the job after the other, each with every fault."""
        state = {"count": itertools.count(), "victim": None}

        class Faulty(Ask):
            def do_GET(self):
                if next(state["count"]) != state["victim"]:
                    return self.answer()
                self.rfile.read(int(self.headers["Content-Length"] or 0))
                state["fault"](self)

            do_POST = do_GET

        for server in servers:
            server.RequestHandlerClass = Faulty
        wanted = self.result(*words, **variables)
        total = next(state["count"])
        assert total >= 4
        for victim, fault in itertools.product(range(total), faults):
            state.update(count=itertools.count(), victim=victim, fault=fault)
            assert self.result(*words, **variables) == wanted, victim

    def test_each_request_of_a_search(self):
        self.draw(2, 128)
        files = Server(self.home)
        words = self.catalogue(files.url)
        self.interrupt_each([files, self.search_server], [break_off, lambda ask: ask.say(502)], *words)

    def test_each_request_to_a_bucket(self):
        self.draw(2, 128)
        server = Server(self.home)
        faults = [drop, lambda ask: ask.say(400, b"<Error><Code>RequestTimeout</Code></Error>")]
        self.interrupt_each([server], faults, *self.at("s3:/"), AWS_ENDPOINT_URL=server.url)

    def test_the_wait_is_shown_and_ends_with_the_outage(self):
        for fault in drop, lambda ask: ask.say(403):
            server = Server(
                self.home,
                lambda ask, fault=fault: (Ask.file if "=0-" in ask.headers["Range"] else fault)(ask),
            )
            words = (
                "run",
                *self.at(server.url),
                "--index",
                "rain",
                "--out",
                fresh(),
                "--store",
                fresh(),
                "--json-lines",
            )
            with subprocess.Popen([PROGRAM, *words, *PATIENT], stdout=subprocess.PIPE) as run:
                events = map(json.loads, run.stdout)
                wait = next(event["waiting"] for event in events if "waiting" in event)
                server.answer = Ask.file
                summary = list(events)[-1]
            assert re.fullmatch(f"waiting for {server.name}: .*; retrying for another 3... s", wait)
            assert (summary["state"], summary["bytesDownloaded"]) == ("done", server.bytes())

    def server_without_pixels(self):
        """Returns a server that sends the headers of files, and drops every other request."""
        return Server(self.home, lambda ask: (Ask.file if "=0-" in ask.headers["Range"] else drop)(ask))

    def test_an_interrupt_ends_the_wait(self):
        scenes = self.at(self.server_without_pixels().url)
        words = "run", *scenes, "--index", "rain", "--out", fresh(), "--store", fresh(), "--json-lines"
        with subprocess.Popen([PROGRAM, *words, *PATIENT], stdout=subprocess.PIPE) as run:
            try:
                assert any("waiting" in json.loads(line) for line in run.stdout)
                run.send_signal(signal.SIGINT)
                assert run.wait(timeout=PATIENCE) == -signal.SIGINT
            finally:
                run.kill()

    def test_a_cluster_outlasts_an_outage(self):
        server, folder = self.server_without_pixels(), fresh()
        patient = {node: {"ARBUTUS_WORK_RETRY_SECONDS": "3600"} for node in range(2)}
        with Nodes(folder, 2, empty(folder), patient) as nodes:
            job = nodes.submit(*self.at(server.url), "--expression", "m = mean(rain)", "--no-png")
            until(
                "the job names the server", lambda: f"waiting for {server.name}" in nodes.read(f"/jobs/{job}")
            )
            server.answer = Ask.file
            nodes.call("watch", job)
            nodes.call("fetch", job, "--out", folder / "out")
        assert (folder / "out/m.tif").read_bytes() == self.result(*self.at(server.url))

    def test_waiting_cannot_help(self):
        locked = Server(self.home, lambda ask: ask.say(403))
        self.refused("HTTP 403", *self.at(locked.url), *PATIENT)
        self.refused("set AWS_ACCESS_KEY_ID", *self.at("s3:/"), *PATIENT, AWS_ENDPOINT_URL=locked.url)
        self.refused("nothing listens", *self.at("http://127.0.0.1:9"), *PATIENT)
        server = Server(self.home, lambda ask: ask.say(403) if "secret" in ask.path else ask.file())
        for name, reason in ("secret", "HTTP 403"), ("absent", "HTTP 404"):
            self.refused(reason, *self.at(server.url), f"{server.url}/{name}.tif", *PATIENT)
        self.refused("--retry-seconds: use a number", *self.at(server.url), "--retry-seconds", "soon")

    def test_a_silent_http2_connection_is_left(self):
        self.draw(3, 128)
        server, own, first = Server(self.home), certificate(), threading.Lock()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(own)
        context.set_alpn_protocols(["h2"])

        def serve(plain, *_):
            link, is_silent = context.wrap_socket(plain, server_side=True), False
            session = h2.connection.H2Connection(h2.config.H2Configuration(False, "utf8"))
            session.initiate_connection()
            while data := link.recv(65536):
                for event in [] if is_silent else session.receive_data(data):
                    if isinstance(event, h2.events.RequestReceived):
                        fields = dict(event.headers)
                        whole = (self.home / fields[":path"][1:]).read_bytes()
                        start = int(re.search(r"\d+", fields["range"])[0])
                        part = whole[start : start + 16384]
                        is_silent |= start > 0 and first.acquire(blocking=False)
                        told = f"bytes {start}-{start + len(part) - 1}/{len(whole)}"
                        session.send_headers(event.stream_id, [(":status", "206"), ("content-range", told)])
                        session.send_data(event.stream_id, part, end_stream=True)
                if not is_silent:
                    link.sendall(session.data_to_send())

        server.RequestHandlerClass = serve
        self.right(
            *self.at(f"https://{server.name}"), *PATIENT, SSL_CERT_FILE=own, GDAL_HTTP_LOW_SPEED_TIME="2"
        )
        assert first.locked()
