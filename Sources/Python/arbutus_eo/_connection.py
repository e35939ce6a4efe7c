"""Sends requests to the nodes of a cluster, and fails over between them."""

from __future__ import annotations

import http.client
import json
import os
import socket
import ssl
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from contextlib import AbstractContextManager, nullcontext, suppress
from importlib.metadata import version
from typing import Any

from ._errors import ArbutusError
from ._request import dumps
from ._waits import reporting_waits


def authority_file() -> str | None:
    """Returns the CA bundle that the usual environment variables specify, if any."""
    names = "SSL_CERT_FILE", "CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE"
    return next(filter(os.path.isfile, (os.environ.get(name, "") for name in names)), None)


class _Request(urllib.request.Request):
    """A request that another thread can abort."""

    connection: http.client.HTTPConnection | None = None

    def abort(self) -> None:
        with suppress(OSError):
            if self.connection and (link := self.connection.sock):
                link.shutdown(socket.SHUT_RDWR)


class _Handler(urllib.request.HTTPSHandler, urllib.request.HTTPHandler):
    """Gives each `_Request` its connection."""

    def do_open(self, http_class: Any, req: urllib.request.Request, **options: Any) -> Any:
        def connect(*arguments: Any, **named: Any) -> Any:
            connection = http_class(*arguments, **named)
            if isinstance(req, _Request):
                req.connection = connection
            return connection

        return super().do_open(connect, req, **options)


class Connection:
    """The part of `Client` that talks to the nodes. Jobs and schedules need only this."""

    def __init__(self, *nodes: str, token: str | None = None, patience: float = 60) -> None:
        named = nodes or os.environ.get("ARBUTUS_NODES", "").replace(",", " ").split() or ["127.0.0.1:8480"]
        self.nodes = [(node if "://" in node else f"http://{node}").rstrip("/") for node in named]
        self.token = token or os.environ.get("ARBUTUS_TOKEN") or None
        self.patience = patience
        self._session = uuid.uuid4().hex
        trust = _Handler(context=ssl.create_default_context(cafile=authority_file()))
        # Nodes are asked directly, as the program does it: a proxy leads to the internet.
        self._open = urllib.request.build_opener(urllib.request.ProxyHandler({}), trust).open
        # A token that was sent encrypted stays so.
        scheme = "https:" if self.nodes[0].startswith("https:") else "http"
        self._versions: dict[str, str] = {}
        self._urls: dict[str, str] = {}
        self._unreachable: set[str] = set()
        for member in self.ask("/members")["members"]:
            facts = member.get("facts") or {}
            if "version" in facts:
                self._versions[member.get("name") or member["node"]] = facts["version"]
            page = str(facts.get("pages") or "").rstrip("/")
            if page.startswith(scheme) and page not in self.nodes:
                self.nodes.append(page)
            if member.get("isSelf") or page.startswith(scheme):
                self._urls[member["node"]] = self.nodes[0] if member.get("isSelf") else page

    def __repr__(self) -> str:
        return f"<Client {', '.join(self.nodes)}>"

    def ask(self, path: str, body: object = None, method: str | None = None) -> Any:
        """Sends a request to a path of the HTTP API and returns the parsed JSON response."""
        return json.loads(self.read(path, body, method))

    def _holder(self, holders: list[str]) -> str | None:
        """Returns the URL of the first of these nodes that answers this program directly."""
        for url in filter(None, map(self._urls.get, holders)):
            if url in self._unreachable:
                continue
            try:
                self._open(urllib.request.Request(f"{url}/healthz"), timeout=3).close()
            except OSError:
                self._unreachable.add(url)
            else:
                return url
        return None

    def read(self, path: str, body: object = None, method: str | None = None, timeout: float = 30) -> bytes:
        """Sends a request to a path of the HTTP API and returns the response as bytes.

        If a node fails, the request is sent to the next node, and the failed node is tried last in future.
        """
        return self._send(path, body, method, timeout, refusals=(400, 404))

    def _send(
        self, path: str, body: object, method: str | None, timeout: float | None, refusals: tuple[int, ...]
    ) -> bytes:
        """Sends a request. After a status in `refusals`, the remaining nodes are tried only once.

        Without a `timeout`, the request may take as long as the node says that it is working on it.
        """
        end, pause, reasons = time.monotonic() + self.patience, 0.1, dict[str, str]()
        data = body if body is None or isinstance(body, bytes) else dumps(body).encode()
        kind = "octet-stream" if isinstance(body, bytes) else "json"
        headers = {"Content-Type": f"application/{kind}"} | self.headers
        refusal = ""
        while True:
            for node in list(self.nodes):
                question = _Request(node + path, data, headers, method=method)
                try:
                    with self._following(question, node), self._open(question, timeout=timeout) as answer:
                        return bytes(answer.read())
                except urllib.error.HTTPError as error:
                    reasons[node] = _reason(error)
                    # Another node may know a job that is new to this one, or a request that is.
                    if error.code == 507 or (error.code < 500 and error.code not in refusals):
                        raise ArbutusError(reasons[node]) from None
                    if error.code in refusals and not refusal:
                        may_be_new = error.code == 400 or path.startswith("/names")
                        refusal = reasons[node] + (self._other_versions() if may_be_new else "")
                except http.client.InvalidURL as error:
                    raise ArbutusError(f"cannot send the request: {error}") from None
                except (OSError, http.client.HTTPException) as error:
                    reasons[node] = f"{node} does not answer: {getattr(error, 'reason', error)}"
                    # The request may have crashed that node, so the next reads its inputs in a child process.
                    if isinstance(getattr(error, "reason", error), ConnectionResetError):
                        headers["X-Arbutus-Lost-Node"] = "1"
                    if isinstance(getattr(error, "reason", None), ssl.SSLCertVerificationError):
                        remedy = "set SSL_CERT_FILE to the CA certificate of the cluster (ca.pem)"
                        refusal = refusal or f"{reasons[node]}; {remedy}"
                self.nodes.append(self.nodes.pop(self.nodes.index(node)))
            if refusal:
                raise ArbutusError(refusal)
            if time.monotonic() >= end:
                raise ArbutusError("; ".join(reasons.values()))
            time.sleep(pause)
            pause = min(pause * 2, 2)

    def _following(self, question: _Request, node: str) -> AbstractContextManager[None]:
        """Returns a context that prints what the node waits for, if the request has inputs."""
        if question.data is None:
            return nullcontext()
        question.add_header("X-Arbutus-Request", label := uuid.uuid4().hex)
        request = urllib.request.Request(f"{node}/waits/{label}", headers=self.headers)

        def ask() -> str | None:
            with self._open(request, timeout=30) as answer:
                return dict[str, str](json.load(answer)).get("wait")

        return reporting_waits(ask, question.abort)

    def _other_versions(self) -> str:
        """Returns a hint for error messages if some nodes run a different version than this module."""
        own = version("arbutus_eo")
        others = ", ".join(f"{name} runs {other}" for name, other in self._versions.items() if other != own)
        remedy = "if the request uses a newer feature, upgrade the nodes"
        return f". This module is version {own}, and {others}; {remedy}" if others else ""

    @property
    def headers(self) -> dict[str, str]:
        return {"Authorization": f"Bearer {self.token}"} if self.token else {}


def _reason(error: urllib.error.HTTPError) -> str:
    try:
        return str(json.load(error)["detail"])
    except (ValueError, KeyError, TypeError):
        return f"{error.url} responded with HTTP {error.code} {error.reason}"
