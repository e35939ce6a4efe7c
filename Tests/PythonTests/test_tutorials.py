"""Follows a tutorial as a reader would: tutorials.py ARBUTUS WORK-FOLDER PAGE.

All commands of its `console` blocks run in one shell, in an empty folder. The lines below a command have to
be among what it prints, in their order; `…` stands for any text. A `python` block has to print what its
comments show.
"""

import os
import re
import signal
import socket
import subprocess
import sys
from pathlib import Path

from cluster import install

ROOT = Path(__file__).resolve().parents[2]
MARK = "--- next step ---"


def steps(page):
    """Pairs of a command and the lines that it must print."""
    found = []
    for kind, block in re.findall(r"```(console|python)\n(.*?)```", page, re.S):
        if kind == "python":
            found.append((f"{sys.executable} - <<'END'\n{block}END", re.findall(r"  # → (.*)", block)))
            continue
        for step in re.split(r"^\$ ", block, flags=re.M)[1:]:
            command, printed = re.match(r"((?:.*\\\n)*.*)\n((?s:.*))", step).groups()
            found.append((command, printed.splitlines()))
    return found


def free_ports():
    """The first digits of three free ports that end with 1, 2 and 3."""
    while True:
        with socket.create_server(("127.0.0.1", 0)) as server:
            start = server.getsockname()[1] // 10
        try:
            for last in (1, 2, 3):
                socket.create_server(("127.0.0.1", start * 10 + last)).close()
        except OSError:
            continue
        return str(start)


def follow(program, work, page):
    ports = {"748": free_ports(), "848": free_ports()}
    found = steps(re.sub(r"(?<=127\.0\.0\.1:)[78]48", lambda port: ports[port[0]], page))
    assert len(found) > 5, "the page has too few steps"
    work.mkdir(parents=True, exist_ok=True)
    (work / "scripts").symlink_to(ROOT / "scripts")
    script = "set -e\n" + f"\necho '{MARK}'\n".join(command for command, _ in found)
    if "```python" in page:
        install(work / "site")
    environment = os.environ | {
        "PATH": f"{program.parent}:{os.environ['PATH']}",
        "PYTHONDONTWRITEBYTECODE": "1",
        "XDG_CACHE_HOME": str(work / "cache"),
    }
    with (work / "printed").open("w") as log:
        shell = subprocess.Popen(
            ["bash", "-c", script], cwd=work, env=environment, stdout=log, stderr=log, start_new_session=True
        )
        try:
            code = shell.wait(timeout=280)
        finally:
            # Nodes that a failed step has left.
            subprocess.run(
                ["bash", "-c", f"kill -{signal.SIGKILL.value} -- -{shell.pid} 2>/dev/null"], check=False
            )
    outputs = (work / "printed").read_text().split(MARK)
    assert code == 0, f"{found[len(outputs) - 1][0]}\nended with {code}:{outputs[-1]}"
    for (command, wanted), output in zip(found, outputs, strict=True):
        lines = iter(" ".join(line.split()) for line in output.splitlines())
        for line in (line for line in wanted if line != "…"):
            pattern = ".*".join(re.escape(part) for part in " ".join(line.split()).split("…"))
            assert any(re.fullmatch(pattern, one) for one in lines), f"{command}\nlacks {line!r}:{output}"


if __name__ == "__main__":
    text = (ROOT / "docs/tutorials" / sys.argv[3]).read_text(encoding="utf-8")
    follow(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), text)
