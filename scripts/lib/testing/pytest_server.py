"""Imports the libraries of a folder of tests once, and forks a pytest for each request.

The imports take seconds, and a fork takes milliseconds. A request arrives on the standard input, a socket, as
two descriptors: a connection and a log file. The connection brings pytest's arguments as a line of JSON, and
gets a line with the process id and then one with the exit code. The server ends with its standard input.
"""

import ast
import contextlib
import gc
import importlib
import json
import os
import signal
import socket
import sys
from pathlib import Path


def import_libraries(folder: Path) -> None:
    """Our own modules are not on the path yet, so each pytest imports them afresh."""
    # Tests/conftest.py says why.
    sys.modules["boto3"] = None  # type: ignore[assignment]
    names = ["pytest"]
    # Errors are ignored here, because the pytest that lists the tests meets them again and reports them.
    for path in sorted(folder.glob("*.py")):
        with contextlib.suppress(SyntaxError):
            for statement in ast.parse(path.read_bytes()).body:
                if isinstance(statement, ast.Import):
                    names += [alias.name for alias in statement.names]
                elif isinstance(statement, ast.ImportFrom) and statement.module:
                    names.append(statement.module)
    if "arbutus_eo" in names:
        # Our module imports this library when it first opens a result.
        names.append("odc.stac")
    gc.disable()
    for name in dict.fromkeys(names):
        with contextlib.suppress(Exception):
            importlib.import_module(name)
    # The garbage collector of each fork would otherwise copy the pages of all these objects.
    gc.freeze()
    gc.enable()


def run_pytest(connection: socket.socket, log: int) -> int:
    """Runs pytest in a session of its own, without input."""
    os.setsid()
    connection.sendall(b"%d\n" % os.getpid())
    with connection, connection.makefile() as request:
        words = json.loads(request.readline())
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    for stream in 1, 2:
        os.dup2(log, stream)
    return int(importlib.import_module("pytest").main(words))


def answer(connection: socket.socket, log: int) -> int:
    """Returns in two processes: pytest, and its parent, which reports how pytest has ended."""
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    if not (child := os.fork()):
        return run_pytest(connection, log)
    connection.sendall(b"%d\n" % os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
    return 0


def main() -> None:
    import_libraries(Path(sys.argv[1]))
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    requests = socket.socket(fileno=os.dup(0))
    while descriptors := socket.recv_fds(requests, 1, 2)[1]:
        if not os.fork():
            requests.close()
            code = answer(socket.socket(fileno=descriptors[0]), descriptors[1])
            sys.stdout.flush()
            # An orderly exit would free the objects of all libraries.
            os._exit(code)
        for descriptor in descriptors:
            os.close(descriptor)


if __name__ == "__main__":
    main()
