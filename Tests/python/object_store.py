"""Object storage for tests, on loopback: `object_store.py s3 FOLDER`, `object_store.py azure FOLDER`.

Prints its port, and ends with its standard input. FOLDER/requests lists what was asked. As long as the file
FOLDER/refused exists, requests whose first line holds its text are refused.
"""

import os
import sys
import threading
from urllib.parse import unquote

kind, folder = sys.argv[1:3]


def is_refused(line):
    with open(f"{folder}/requests", "a") as log:
        log.write(line + "\n")
    try:
        with open(f"{folder}/refused") as file:
            return file.read() in line
    except FileNotFoundError:
        return False


def s3():
    """moto takes any key: here the one called `wrong` is, and it is refused in Amazon's words."""
    from moto.server import DomainDispatcherApplication, create_backend_app
    from werkzeug.serving import make_server

    moto = DomainDispatcherApplication(create_backend_app)

    def refuse(start, status, code):
        start(status, [("Content-Type", "application/xml")])
        return [f"<?xml version='1.0'?><Error><Code>{code}</Code><Message>no</Message></Error>".encode()]

    def application(environment, start):
        query = environment.get("QUERY_STRING", "")
        line = f"{environment['REQUEST_METHOD']} {unquote(environment['PATH_INFO'])}?{query}"
        if is_refused(line):
            environment["wsgi.input"].read(int(environment.get("CONTENT_LENGTH") or 0))
            # Not RequestTimeout: GDAL 3.13 repeats what is answered so for ever.
            return refuse(start, "400 Bad Request", "InvalidArgument")
        if "Credential=wrong/" in environment.get("HTTP_AUTHORIZATION", unquote(query)):
            return refuse(start, "403 Forbidden", "InvalidAccessKeyId")
        return moto(environment, start)

    return make_server("127.0.0.1", 0, application, threaded=True)


def azure():
    from http.server import ThreadingHTTPServer

    import azure_server

    class Handler(azure_server.Handler):
        def is_refused(self):
            return is_refused(f"{self.command} {unquote(self.path)}")

    return ThreadingHTTPServer(("127.0.0.1", 0), Handler)


def end_with_input():
    sys.stdin.read()
    os._exit(0)


server = s3() if kind == "s3" else azure()
threading.Thread(target=end_with_input, daemon=True).start()
print(server.server_port, flush=True)
server.serve_forever()
