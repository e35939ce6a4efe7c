"""Follows the tutorials and the page on models as a reader would.

All commands of its `console` blocks run in one shell, in an empty folder. The lines below a command have to
be among what it prints, in their order; `…` stands for any text. A `python` block has to print what its
comments show. A step must not print a warning that the page does not show.
"""

import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from cluster import free_ports
from harness import PROGRAM, ROOT, WORK

MARK = "--- next step ---"


def steps(page):
    """Pairs of a command and the lines that it must print."""
    found = []
    for kind, block in re.findall(r"```(console|python)\n(.*?)```", page, re.S):
        if kind == "python":
            found.append(
                (
                    f"{sys.executable} - <<'END'\n{block}END",
                    re.findall(r"  # → (.*)", block),
                )
            )
            continue
        for step in re.split(r"^\$ ", block, flags=re.M)[1:]:
            command, printed = re.match(r"((?:.*\\\n)*.*)\n((?s:.*))", step).groups()
            found.append((command, printed.splitlines()))
    return found


@pytest.mark.nightly
@pytest.mark.parametrize(
    "path",
    [
        ROOT / f"docs/{name}.md"
        for name in (
            "tutorials/FirstMosaic",
            "how-to/Models",
        )
    ],
    ids=lambda path: path.stem,
)
def test_a_tutorial_prints_what_it_shows(path):
    work, page = WORK / path.stem, path.read_text(encoding="utf-8")
    ports = {"748": free_ports(), "848": free_ports()}
    found = steps(re.sub(r"(?<=127\.0\.0\.1:)[78]48", lambda port: ports[port[0]], page))
    assert len(found) > 5, "the page has too few steps"
    follow(found, work)


@pytest.mark.nightly
def test_the_cluster_of_the_readme_survives_a_kill():
    section = (
        (ROOT / "README.md").read_text(encoding="utf-8").split("## Start a cluster")[1].split("\n## ")[0]
    )
    ports = {"748": free_ports(), "848": free_ports()}
    section = re.sub(r"(?<=127\.0\.0\.1:)[78]48", lambda port: ports[port[0]], section)
    commands = "\n".join(re.findall(r"^    (.*)", section, re.M))
    follow([(commands, ["Can I lose a node now? …", "vm1 … alive …"])], WORK / "readme")
    assert (WORK / "readme/mosaic/ndvi.tif").stat().st_size > 0


def follow(found, work):
    """Runs the steps in an empty folder, and checks what each of them prints."""
    work.mkdir(parents=True, exist_ok=True)
    (work / "scripts").symlink_to(ROOT / "scripts")
    script = "set -e\n" + f"\necho '{MARK}'\n".join(command for command, _ in found)
    environment = os.environ | {
        "PATH": f"{Path(PROGRAM).parent}:{os.environ['PATH']}",
        "PYTHONDONTWRITEBYTECODE": "1",
        "XDG_CACHE_HOME": str(work / "cache"),
    }
    with (work / "printed").open("w") as log:
        shell = subprocess.Popen(
            ["bash", "-c", script],
            cwd=work,
            env=environment,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
        try:
            code = shell.wait()
        finally:
            # Nodes that a failed step has left.
            subprocess.run(
                [
                    "bash",
                    "-c",
                    f"kill -{signal.SIGKILL.value} -- -{shell.pid} 2>/dev/null",
                ],
                check=False,
            )
    outputs = (work / "printed").read_text().split(MARK)
    assert code == 0, f"{found[len(outputs) - 1][0]}\nended with {code}:{outputs[-1]}"
    for (command, wanted), output in zip(found, outputs, strict=True):
        lines = iter(" ".join(line.split()) for line in output.splitlines())
        for line in (line for line in wanted if line != "…"):
            pattern = ".*".join(re.escape(part) for part in " ".join(line.split()).split("…"))
            assert any(re.fullmatch(pattern, one) for one in lines), f"{command}\nlacks {line!r}:{output}"
    for (command, wanted), output in zip(found, outputs, strict=True):
        printed, shown = (len(re.findall("[Ww]arning:", text)) for text in (output, "\n".join(wanted)))
        assert printed <= shown, f"{command}\nprints a warning that the page does not show:{output}"
