"""A web server on loopback that gives the files of a folder, or parts of them, each answer after a delay."""
import asyncio
import email.utils
import json
import os
import pathlib
import re
import ssl
import subprocess
import sys
import urllib.parse
import urllib.request


class Server:
    """Answers GET and HEAD over kept connections, and counts."""

    def __init__(self, folder, delay):
        self.folder, self.delay = pathlib.Path(folder).resolve(), delay
        self.forget()

    def forget(self):
        self.counts = {"requests": 0, "bytes": 0, "most at once": 0, "connections": 0}
        self.at_once = 0

    async def serve(self, reader, writer):
        self.counts["connections"] += 1
        try:
            while head := await reader.readuntil(b"\r\n\r\n"):
                await self.answer(head.decode("latin-1"), writer)
        except (asyncio.IncompleteReadError, ConnectionError):
            pass  # the client has closed the connection
        finally:
            writer.close()

    async def answer(self, head, writer):
        method, target, _ = head.split(" ", 2)
        if target == "/counts":
            body = json.dumps(self.counts).encode()
            self.forget()
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
            return
        self.counts["requests"] += 1
        self.at_once += 1
        self.counts["most at once"] = max(self.counts["most at once"], self.at_once)
        try:
            await asyncio.sleep(self.delay)
            await self.give(method, target, head, writer)
        finally:
            self.at_once -= 1

    async def give(self, method, target, head, writer):
        path = (self.folder / urllib.parse.unquote(target.split("?")[0]).lstrip("/")).resolve()
        if self.folder not in path.parents or not path.is_file():
            writer.write(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n")
            return
        state = path.stat()
        first, last, status = 0, state.st_size - 1, "200 OK"
        lines = ["Accept-Ranges: bytes", f'ETag: "{state.st_mtime_ns:x}-{state.st_size:x}"',
                 f"Last-Modified: {email.utils.formatdate(state.st_mtime, usegmt=True)}"]
        if part := re.search(r"\r\nrange: *bytes=(\d+)-(\d*)", head, re.IGNORECASE):
            first, last = int(part[1]), min(last, int(part[2] or last))
            status = "206 Partial Content"
            lines.append(f"Content-Range: bytes {first}-{last}/{state.st_size}")
        count = max(0, last - first + 1)
        lines = [f"HTTP/1.1 {status}", f"Content-Length: {count}", *lines]
        writer.write(("\r\n".join(lines) + "\r\n\r\n").encode())
        if method != "HEAD" and count > 0:
            await writer.drain()
            with open(path, "rb") as file:
                try:
                    if writer.get_extra_info("ssl_object"):
                        file.seek(first)
                        writer.write(file.read(count))
                    else:
                        await asyncio.get_running_loop().sendfile(writer.transport, file, first, count)
                finally:
                    self.counts["bytes"] += file.tell() - first


def certificates(folder):
    """Writes a certificate for `FileServer` and a bundle that trusts it, and returns both paths."""
    own, trusted = folder / "own.pem", folder / "trusted.pem"
    order = "openssl req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=bench"
    order += " -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
    own.write_bytes(subprocess.run(order.split(), capture_output=True, check=True).stdout)
    # Clients pay for the system's authorities, as with a real server.
    trusted.write_text(pathlib.Path(ssl.get_default_verify_paths().cafile).read_text() + own.read_text())
    return own, trusted


class FileServer:
    """The same in a process of its own, as long as the `with` lasts."""

    def __init__(self, folder, delay, certificate=None):
        """`certificate` is a file with a certificate and its key, for HTTPS."""
        self.command = [sys.executable, __file__, str(folder), str(delay)] + (["0", certificate] if certificate else [])
        self.context = certificate and ssl.create_default_context(cafile=certificate)

    def __enter__(self):
        self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE, text=True)
        self.address = self.process.stdout.readline().strip()
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait()

    def counts(self):
        """What was asked since the last question."""
        with urllib.request.urlopen(f"{self.address}/counts", context=self.context) as answer:
            return json.load(answer)


async def main():
    server = Server(sys.argv[1], float(sys.argv[2]))
    port = int(sys.argv[3]) if len(sys.argv) > 3 else 0
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER) if sys.argv[4:] else None
    if context:
        context.load_cert_chain(sys.argv[4])
    listener = await asyncio.start_server(server.serve, "127.0.0.1", port, ssl=context)
    print(f"{'https' if context else 'http'}://127.0.0.1:{listener.sockets[0].getsockname()[1]}", flush=True)
    async with listener:
        await listener.serve_forever()


if __name__ == "__main__":
    try:
        asyncio.run(main())
    except KeyboardInterrupt:
        os._exit(0)
