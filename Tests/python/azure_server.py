"""Azure Blob Storage and Data Lake in memory, as far as GDAL uses them. It checks the signatures of both."""

import base64
import hashlib
import hmac
import threading
import uuid
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler
from typing import NamedTuple
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.etree import ElementTree
from xml.sax.saxutils import escape

ACCOUNT = "devstoreaccount1"
KEY = b"k" * 64
XML = '<?xml version="1.0" encoding="utf-8"?>'
SIGNED_HEADERS = [
    *["Content-Encoding", "Content-Language", "Content-Length", "Content-MD5", "Content-Type", "Date"],
    *["If-Modified-Since", "If-Match", "If-None-Match", "If-Unmodified-Since", "Range"],
]


class Blob(NamedTuple):
    content: bytes
    headers: dict


containers, blobs, blocks, drafts, lock = set(), {}, {}, {}, threading.Lock()


def signature(lines):
    return base64.b64encode(hmac.digest(KEY, "\n".join(lines).encode(), "sha256")).decode()


def keep(place, content):
    blobs[place] = Blob(content, {"ETag": f'"{uuid.uuid4().hex}"', "Last-Modified": formatdate(usegmt=True)})
    return blobs[place].headers


def listing(container, prefix, delimiter):
    entries = {}
    for (own, name), blob in sorted(blobs.items()):
        if own != container or not name.startswith(prefix):
            continue
        rest = name[len(prefix) :]
        if delimiter and delimiter in rest:
            folder = prefix + rest.split(delimiter)[0] + delimiter
            entries[folder] = f"<BlobPrefix><Name>{escape(folder)}</Name></BlobPrefix>"
        else:
            entries[name] = (
                f"<Blob><Name>{escape(name)}</Name><Properties>"
                f"<Last-Modified>{blob.headers['Last-Modified']}</Last-Modified>"
                f"<Etag>{blob.headers['ETag']}</Etag><Content-Length>{len(blob.content)}</Content-Length>"
                "<BlobType>BlockBlob</BlobType></Properties></Blob>"
            )
    return (
        f'{XML}<EnumerationResults ContainerName="{container}"><Prefix>{escape(prefix)}</Prefix>'
        f"<Blobs>{''.join(entries.values())}</Blobs><NextMarker/></EnumerationResults>"
    ).encode()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def is_refused(self):
        """For a subclass that plays a failure."""
        return False

    def log_message(self, *_):
        pass

    def answer(self, status, body=b"", headers=None):
        self.send_response(status)
        for name, value in {
            "x-ms-version": "2021-08-06",
            "Content-Length": len(body),
            **(headers or {}),
        }.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def fail(self, status, code):
        body = f"{XML}<Error><Code>{code}</Code><Message>{code}</Message></Error>"
        self.answer(status, body.encode(), {"x-ms-error-code": code, "Content-Type": "application/xml"})

    def read_body(self):
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length") or 0))
        body = b""
        while length := int(self.rfile.readline().split(b";")[0], 16):
            body += self.rfile.read(length + 2)[:-2]
        self.rfile.readline()
        return body

    def has_shared_key(self, path, query):
        given = {name.lower(): " ".join(value.split()) for name, value in self.headers.items()}
        if given.get("content-length") == "0":
            del given["content-length"]
        if "x-ms-date" in given:
            given.pop("date", None)
        lines = [self.command, *(given.get(name.lower(), "") for name in SIGNED_HEADERS)]
        lines += [f"{name}:{value}" for name, value in sorted(given.items()) if name.startswith("x-ms-")]
        lines += [f"/{ACCOUNT}{path}", *(f"{name.lower()}:{value}" for name, value in sorted(query.items()))]
        return given.get("authorization") == f"SharedKey {ACCOUNT}:{signature(lines)}"

    def serve(self):
        body, url = self.read_body(), urlsplit(self.path)
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        account, container, name = [*unquote(url.path).strip("/").split("/", 2), "", ""][:3]
        place = (container, name)
        if self.is_refused():
            return self.fail(400, "OperationTimedOut")
        if former := self.headers.get("x-ms-rename-source"):
            blobs[place] = blobs.pop(tuple(unquote(former.split("?")[0]).strip("/").split("/", 1)))
            return self.answer(201)
        if "sig" in query:
            # A link for one file: a service SAS of version 2012-02-12.
            lines = [query["sp"], query["st"], query["se"], f"/{ACCOUNT}/{container}/{name}", "", query["sv"]]
            is_signed = query["sr"] == "b" and query["sig"] == signature(lines)
            return self.answer(200, blobs[place].content) if is_signed else self.fail(403, "No")
        if query.get("action") != "append" and not self.has_shared_key(url.path, query):
            return self.fail(403, "AuthenticationFailed")
        if account != ACCOUNT:
            return self.fail(400, "InvalidUri")
        if not name:
            return self.serve_container(container, query)
        return self.write(place, query, body) if self.command in ("PUT", "PATCH") else self.read(place)

    do_GET = do_PUT = do_HEAD = do_DELETE = do_PATCH = serve

    def serve_container(self, container, query):
        if self.command == "PUT" and (
            query.get("restype") == "container" or query.get("resource") == "filesystem"
        ):
            if container in containers:
                return self.fail(409, "ContainerAlreadyExists")
            containers.add(container)
            return self.answer(201, headers={"ETag": '"1"', "Last-Modified": formatdate(usegmt=True)})
        if query.get("comp") == "list" and container:
            return self.answer(200, listing(container, query.get("prefix", ""), query.get("delimiter")))
        if query.get("restype") == "container" and "comp" not in query:
            return self.answer(200) if container in containers else self.fail(404, "ContainerNotFound")
        return self.fail(400, "UnsupportedOp")

    def write(self, place, query, body):
        if query.get("resource") == "file":
            return self.answer(201, headers=keep(place, b""))
        if query.get("action") == "append":
            # Parts come in any order.
            start = int(query["position"])
            with lock:
                draft = drafts.setdefault(place, bytearray())
                draft.extend(bytes(max(0, start + len(body) - len(draft))))
                draft[start : start + len(body)] = body
            return self.answer(202)
        if query.get("action") == "flush":
            content = bytes(drafts.pop(place, b""))
            assert len(content) == int(query["position"])
            return self.answer(200, headers=keep(place, content))
        if query.get("comp") == "block":
            blocks[place, query["blockid"]] = body
            return self.answer(201)
        if place[0] not in containers:
            return self.fail(404, "ContainerNotFound")
        if self.headers.get("If-None-Match") == "*" and place in blobs:
            return self.fail(409, "BlobAlreadyExists")
        if query.get("comp") == "blocklist":
            body = b"".join(blocks.pop((place, block.text)) for block in ElementTree.fromstring(body))
        checksum = base64.b64encode(hashlib.md5(body).digest()).decode()
        return self.answer(201, headers={**keep(place, body), "Content-MD5": checksum})

    def read(self, place):
        if place not in blobs:
            return self.fail(404, "BlobNotFound")
        if self.command == "DELETE":
            del blobs[place]
            return self.answer(202)
        content = blobs[place].content
        headers = {**blobs[place].headers, "Accept-Ranges": "bytes", "x-ms-blob-type": "BlockBlob"}
        wanted = self.headers.get("x-ms-range") or self.headers.get("Range")
        if not wanted or self.command == "HEAD":
            return self.answer(200, content, headers)
        first, last = wanted.split("=")[1].split("-")
        first, last = int(first), min(int(last or len(content)), len(content) - 1)
        if first >= len(content):
            return self.fail(416, "InvalidRange")
        headers["Content-Range"] = f"bytes {first}-{last}/{len(content)}"
        return self.answer(206, content[first : last + 1], headers)
