"""Writes the man pages and the shells' completions of a program: man_pages.py ARBUTUS SHARE_FOLDER.

Each page is the `--help` of one command. Like wheels.py, this needs only the standard library.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

COMPLETIONS = {
    "bash": "bash-completion/completions/arbutus",
    "zsh": "zsh/site-functions/_arbutus",
    "fish": "fish/vendor_completions.d/arbutus.fish",
}
# Without these escapes, groff prints typographic characters that cannot be pasted into a shell.
ESCAPES = {"\\": r"\e", "-": r"\-", "'": r"\(aq", '"': r"\(dq", "`": r"\(ga", "^": r"\(ha", "~": r"\(ti"}


def write(program: str | Path, share: Path) -> None:
    """Writes the files to where `man` and the shells look for them below a prefix's `share`."""
    for shell, name in COMPLETIONS.items():
        (share / name).parent.mkdir(parents=True, exist_ok=True)
        (share / name).write_text(_output(program, "--generate-completion-script", shell), encoding="utf-8")
    folder = share / "man/man1"
    folder.mkdir(parents=True, exist_ok=True)
    version = _output(program, "--version").splitlines()[0]
    pending = [["arbutus"]]
    for words in pending:
        page, commands = _page(words, _output(program, *words[1:], "--help"), version)
        (folder / f"{'-'.join(words)}.1").write_text(page, encoding="ascii")
        pending += [[*words, command] for command in commands]


def _output(program: str | Path, *words: str) -> str:
    # At this width, each paragraph and each option takes one line.
    return subprocess.check_output([program, *words], env=os.environ | {"COLUMNS": "9999"}, encoding="utf-8")


def _roff(text: str) -> str:
    text = "".join(ESCAPES.get(one, one) if one.isascii() else f"\\[u{ord(one):04X}]" for one in text)
    return re.sub(r"(?m)^\.", r"\\&.", text)


def _page(words: list[str], help_text: str, version: str) -> tuple[str, list[str]]:
    """Returns a command's page, and the names of its subcommands."""
    name = "-".join(words)
    overview, *blocks = help_text.strip().split("\n\n")
    abstract = _roff(overview.removeprefix("OVERVIEW: "))
    usage, notes, sections, commands = [], [abstract], [], []
    for block in blocks:
        title, _, body = block.partition(":\n")
        if block.startswith("USAGE: "):
            usage = [_roff(line.strip()) for line in block.removeprefix("USAGE: ").splitlines()]
        elif title == "EXAMPLES":
            sections += [".SH EXAMPLES", ".nf", _roff(re.sub(r"(?m)^  ", "", body)), ".fi"]
        elif title.isupper():
            sections.append(f'.SH "{_roff(title)}"')
            for label, text in re.findall(r"(?m)^  (\S.*?)(?: {2,}|\n {3,})(.*)$", body):
                sections += [".TP", f'.B "{_roff(label)}"', _roff(text)]
                commands += [label] if title.endswith("COMMANDS") else []
        else:
            notes.append(_roff(block))
    related = [*(["-".join(words[:-1])] if words[1:] else []), *(f"{name}-{one}" for one in commands)]
    lines = [
        f'.TH "{_roff(name.upper())}" 1 "" "{_roff(version)}" "Arbutus manual"',
        # Options must not be hyphenated.
        ".nh",
        ".ad l",
        ".SH NAME",
        f"{_roff(name)} \\- {abstract}",
        ".SH SYNOPSIS",
        "\n.br\n".join(usage),
        ".SH DESCRIPTION",
        "\n.PP\n".join(notes),
        *sections,
        '.SH "SEE ALSO"',
        ",\n".join(f".BR {_roff(one)} (1)" for one in related),
    ]
    return "\n".join(lines) + "\n", commands


if __name__ == "__main__":
    write(sys.argv[1], Path(sys.argv[2]))
