"""Follows a page of the manual as a reader would, and checks or renews the outputs and images that it shows.

docs/CONTRIBUTING.md describes the blocks of a page, under "Examples in the manual".
"""

import contextlib
import difflib
import io
import os
import re
import signal
import subprocess
import sys
import warnings
from dataclasses import dataclass, field
from pathlib import Path
from unittest import mock

import figures
from cluster import PATIENCE, free_ports, until
from harness import PROGRAM, ROOT

BLOCK = re.compile(
    r"^```(?P<kind>\w+)\n(?P<text>.*?)^```|^!\[[^\]]*\]\((?P<image>\S+)\)\n\n(?P<caption>\*`.*?\*)$",
    re.S | re.M,
)
COMMAND = {
    "console": re.compile(r"^\$ (?P<command>(?:.*\\\n)*.*)\n(?P<shown>(?:(?!\$ ).*\n)*)", re.M),
    "pycon": re.compile(r"^>>> (?P<command>.*(?:\n\.\.\.(?: .*)?$)*)\n(?P<shown>(?:(?!>>> ).*\n)*)", re.M),
}
ID = r"\b(?:[0-9a-f]{32}|[0-9a-f]{16}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\b"
# Ids, times of day, durations and versions differ from run to run.
VARIABLE = re.compile(
    rf"{ID}|(?:\d{{4}}-\d\d-\d\d[T ])?\b\d\d:\d\d(?::[\d.]+)?Z?|\b[\d.]+ (?:ms|s|min)\b"
    r"|(?<![\d.])0\.\d+\.\d+(?:-dev)?(?![\d.])"
)
# These commands change nothing, so they are repeated until a cluster has reached the state that a page shows.
QUERY = re.compile(r"arbutus (members|jobs|job|scenes|schedules|search --stac nodes)\b|curl (?!.* -[Xd])")


@dataclass
class Step:
    """A command with the lines that it must print, a file to write, or an image with its panels."""

    kind: str
    command: str
    shown: list[str] = field(default_factory=list)
    # Where the shown lines are in the page.
    span: tuple[int, int] | None = None


def steps(page):
    for block in BLOCK.finditer(page):
        kind, text = block["kind"], block["text"]
        if block["image"]:
            if panels := re.findall(r"`(\S+\.png)`", block["caption"]):
                yield Step("image", block["image"], panels)
        elif kind in COMMAND:
            for found in COMMAND[kind].finditer(text):
                span = tuple(block.start("text") + end for end in found.span("shown"))
                yield Step(kind, found["command"], found["shown"].splitlines(), span)
        elif name := re.match(r"# ([\w/-]+\.\w+)\b", text):
            yield Step("file", name[1], [text])
        elif kind == "python" and "  # → " in text:
            yield Step("console", f"{sys.executable} - <<'END'\n{text}END", re.findall(r"  # → (.*)", text))


def matches(shown, printed):
    shown, printed = (VARIABLE.sub("~", " ".join(line.split())) for line in (shown, printed))
    return re.fullmatch(".*".join(map(re.escape, shown.split("…"))), printed) is not None


def pairs(shown, printed):
    """Yields each shown line with the printed line that matches it, or with None."""
    start = 0
    for line in shown:
        if line.strip() == "…":
            yield line, line
            continue
        at = next((at for at in range(start, len(printed)) if matches(line, printed[at])), None)
        start = start if at is None else at + 1
        yield line, None if at is None else printed[at]


def renewed(shown, printed):
    """Replaces each line that was not printed with the most similar one that was, and `?` with all."""
    if shown == ["?"]:
        return printed
    return [
        line if match is not None else next(iter(difflib.get_close_matches(line, printed, 1, 0.5)), line)
        for line, match in pairs(shown, printed)
    ]


class Reader:
    """One shell and one Python session in an empty folder, with free ports in place of 748x and 848x."""

    def __init__(self, work):
        self.work, self.names, self.ids, self.count = work, {}, {}, 0
        self.ports = {"748": free_ports(), "848": free_ports()}

    @contextlib.contextmanager
    def session(self):
        self.work.mkdir(parents=True)
        for name in "scripts", "cluster-configs":
            (self.work / name).symlink_to(ROOT / name)
        variables = {
            "PATH": f"{Path(PROGRAM).parent}:{Path(sys.executable).parent}:{os.environ['PATH']}",
            "PYTHONDONTWRITEBYTECODE": "1",
            "XDG_CACHE_HOME": str(self.work / "cache"),
            "ARBUTUS_NODES": self.actual("http://127.0.0.1:8481"),
        }
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        with (
            contextlib.chdir(self.work),
            mock.patch.dict(os.environ, variables),
            subprocess.Popen(["bash"], start_new_session=True, **pipes) as self.shell,
        ):
            try:
                yield self
            finally:
                # Also ends the nodes that the page has started.
                os.killpg(self.shell.pid, signal.SIGKILL)

    def actual(self, text):
        """Puts this run's ports and ids into a text of the page. An id may be cut to four digits or more."""

        def actual_id(found):
            ids = (real for shown, real in self.ids.items() if shown.startswith(found[0]))
            return next(ids, found[0])[: len(found[0])]

        text = re.sub(r"(?<=127\.0\.0\.1:)[78]48(?=\d\b|\$)", lambda port: self.ports[port[0]], text)
        return re.sub(r"\b(?=\d*[a-f])[0-9a-f]{4,32}\b", actual_id, text)

    def console(self, command):
        self.count += 1
        log = self.work.parent / f"{self.work.name}.{self.count}.log"
        print(f"{{ {command}\n}} </dev/null >{log} 2>&1; echo $?", file=self.shell.stdin, flush=True)
        return int(self.shell.stdout.readline() or 1), log.read_text()

    def pycon(self, command):
        source = re.sub(r"^\.\.\. ?", "", command, flags=re.M) + "\n"
        with (
            contextlib.redirect_stdout(output := io.StringIO()),
            contextlib.redirect_stderr(output),
            warnings.catch_warnings(action="ignore"),
        ):
            warnings.simplefilter("always", UserWarning)
            warnings.showwarning = lambda message, kind, *_: print(f"{kind.__name__}: {message}")
            try:
                exec(compile(source, "<page>", "single"), self.names)
            except Exception as error:
                return 1, f"{output.getvalue()}{type(error).__name__}: {error}"
        return 0, output.getvalue()

    def run(self, step):
        """Returns the exit code and the printed lines, with the page's ports."""
        code, output = getattr(self, step.kind)(self.actual(step.command))
        for shown, real in self.ports.items():
            output = re.sub(rf"(?<=[: =]){real}(?=\d\b)", shown, output)
        output = output.replace(str(self.work), "/home/ada")
        return code, [line.rstrip() for line in output.splitlines()]

    def check(self, step, renew=False):
        """Runs a command, and returns the lines that the page should show below it."""
        code, printed = 1, []

        def is_shown():
            nonlocal code, printed
            code, printed = self.run(step)
            return not code and all(match is not None for _, match in pairs(step.shown, printed))

        # The assertions below say what is missing.
        with contextlib.suppress(AssertionError):
            if not is_shown() and QUERY.match(step.command):
                until(step.command, is_shown, 5 if renew else PATIENCE)
        shown = renewed(step.shown, printed) if renew and step.span else step.shown
        report = f"{step.command}\nended with {code}, and printed:\n" + "\n".join(printed)
        for line, match in pairs(shown, printed):
            assert match is not None, f"{report}\nbut not: {line}"
            self.ids |= zip(re.findall(ID, line), re.findall(ID, match))
        # A command may fail only if the page shows the error message.
        is_error = any(re.match(r"arbutus: (?!warning)|\w*Error: ", line) for line in shown)
        assert code == 0 or is_error, report
        counts = [sum("warning:" in line.lower() for line in lines) for lines in (printed, shown)]
        assert counts[0] <= counts[1], f"{report}\nThe page does not show this warning."
        return shown


def follow(path, work, renew=False, preparation=""):
    """Runs the steps of a page. `preparation` is shell code for what the page asks its reader to have."""
    page, edits = path.read_text(encoding="utf-8"), []
    with Reader(work).session() as reader:
        reader.check(Step("console", preparation or ":"))
        for step in steps(page):
            if step.kind == "image":
                figures.check(path.parent / step.command, step.shown, renew)
            elif step.kind == "file":
                with open(step.command, "a") as file:
                    print(reader.actual(step.shown[0]), file=file)
            elif (shown := reader.check(step, renew)) != step.shown:
                edits.append((*step.span, "".join(f"{line}\n" for line in shown)))
    for start, end, text in reversed(edits):
        page = page[:start] + text + page[end:]
    if edits:
        path.write_text(page, encoding="utf-8")
