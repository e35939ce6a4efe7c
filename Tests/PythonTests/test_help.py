"""Reads the help, the man pages and the completions of all commands, and the answers to mistyped ones."""

import functools
import json
import os
import re
import runpy
import shlex
import subprocess

import pytest
from harness import PROGRAM, ROOT


@functools.cache
def arbutus(line, columns=80):
    environment = os.environ | {"COLUMNS": str(columns)}
    return subprocess.run([PROGRAM, *shlex.split(line)], capture_output=True, text=True, env=environment)


@functools.cache
def commands():
    """Maps each command, such as `key new`, to the long options that it accepts."""
    pending = [("", json.loads(arbutus("--experimental-dump-help").stdout)["command"])]
    found = {}
    for path, command in pending:
        names = [
            name for one in command["arguments"] if one["shouldDisplay"] for name in one.get("names", [])
        ]
        found[path] = {name["name"] for name in names if name["kind"] == "long"} - {"help", "version"}
        for inner in command.get("subcommands", []):
            if inner["shouldDisplay"] and inner["commandName"] != "help":
                pending.append((f"{path} {inner['commandName']}".strip(), inner))
    return found


def options(text):
    """Returns the long options that a help lists, in its order."""
    labels = re.findall(r"(?m)^  (-.*?)(?:  |$)", text)
    return [name for name in re.findall(r"--([a-z-]+)", " ".join(labels)) if name not in ("help", "version")]


def examples(text):
    return re.findall(r"(?m)^  arbutus (.*)", re.sub(r"\\\n +", "", text.split("\nEXAMPLES:")[1]))


def test_each_short_help_fits_on_a_screen():
    for path in commands():
        text = arbutus(f"{path} -h").stdout
        assert len(text.splitlines()) <= 40, path
        assert max(map(len, text.splitlines())) <= 80, path
        assert len(examples(text)) == 2, path
        assert len(options(text)) <= 13, path
    assert options(arbutus("run -h").stdout)[0] == "out"
    assert arbutus("").stdout == arbutus("-h").stdout
    assert arbutus("run scenes --index nbr -h").stdout == arbutus("run -h").stdout


def test_the_long_help_has_all_options_that_matter_and_the_common_ones_first():
    unlisted = {}
    for path, accepted in commands().items():
        text = arbutus(f"{path} --help").stdout
        listed, common = options(text), options(arbutus(f"{path} -h").stdout)
        assert max(map(len, text.splitlines())) <= 80, path
        assert len(set(listed)) == len(listed), path
        assert set(listed[: len(common)]) == set(common), path
        if missing := accepted - set(listed):
            unlisted[path] = missing
    assert set(unlisted) == {"run", "plan", "explain", "chunk", "table", "inspect", "search"}
    assert unlisted["run"] == {"sheets"}
    assert {"function", "colormap", "mask"} < unlisted["search"]
    assert arbutus("help run").stdout == arbutus("run --help").stdout
    assert re.search(r"(?s)\n  run .*\n  version .*\nExit codes", arbutus("--help").stdout)


def test_a_narrow_terminal_gets_help_and_errors():
    assert arbutus("run -h", 20).stdout == arbutus("run -h", 40).stdout != ""
    assert arbutus("run --zzz", 20).returncode == 2


def test_options_that_are_not_listed_are_still_accepted():
    request = json.loads(arbutus("explain a --colormap blues --out x --print-request").stdout)
    assert request["colormap"] == "blues"


def test_each_example_of_a_job_is_a_valid_request():
    """The Swift test `eachCommandHasAnExampleThatParses` parses the examples of all commands."""
    # `search` would send its query before it prints the request.
    for line in {line for path in commands() for line in examples(arbutus(f"{path} --help").stdout)}:
        if line.split()[0] in ("run", "plan", "explain", "chunk", "submit"):
            assert arbutus(f"{line.split(' > ')[0]} --print-request").returncode == 0, line


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("run a --every 1d", "use 'arbutus submit --name NAME --every 1d'"),
        ("run a --every month", "did you mean --each month?"),
        ("plan a --name ndvi", "use 'arbutus submit --name NAME'"),
        ("run a --watch", "an option of 'arbutus submit'"),
        ("run a --at 1,2", "an option of 'arbutus explain'"),
        ("submit a --threads 2", "an option of 'arbutus run'"),
        ("submit a -o x", "'arbutus fetch ID --out DIR'"),
        ("run a -t_srs EPSG:3035", "Use --crs"),
        ("run a -tr 10 10", "'-tr'. Use --resolution 10"),
        ("run a --dtype int16", "Use --type int16"),
        ("run a -bbox 1,2,3,4", "Did you mean '--bbox'?"),
        ("status", "did you mean 'jobs'?"),
        ("token ls", "did you mean 'list'?"),
        ("help rnu", "did you mean 'run'?"),
    ],
)
def test_a_slip_gets_its_remedy(line, advice):
    assert arbutus(line).returncode == 2
    assert advice in arbutus(line).stderr


@pytest.fixture(scope="module")
def share(tmp_path_factory):
    folder = tmp_path_factory.mktemp("share")
    runpy.run_path(str(ROOT / "Sources/Python/man_pages.py"))["write"](PROGRAM, folder)
    return folder


def test_each_command_has_a_man_page_with_its_options(share):
    assert len(list(share.glob("man/man1/*"))) == len(commands())
    for path in commands():
        page = (share / "man/man1" / ("-".join(["arbutus", *path.split()]) + ".1")).read_text()
        labels = "\n".join(re.findall(r'(?m)^\.B "(.*)"$', page)).replace(r"\-", "-")
        assert options(re.sub("(?m)^", "  ", labels)) == options(arbutus(f"{path} --help").stdout), path
        # groff would print these as typographic characters, or take the line for a request.
        assert not re.search(r"(?<!\\)-|['`^~]", page), path


def test_bash_completes_commands_options_and_values(share):
    script = share / "bash-completion/completions/arbutus"
    for line, wanted in ("ru", "run"), ("run a --sel", "--select"), ("run --select geo", "geomedian"):
        words = ["arbutus", *line.split()]
        call = f"COMP_WORDS=({' '.join(words)}) COMP_CWORD={len(words) - 1}"
        call += f"; _arbutus arbutus {words[-1]} {words[-2]}"
        done = subprocess.run(
            ["bash", "-c", f'. {script}; {call}; echo "${{COMPREPLY[@]}}"'], capture_output=True, text=True
        )
        assert done.stdout.split() == [wanted]
    assert "N-days" not in script.read_text()
    assert (share / "zsh/site-functions/_arbutus").read_text().startswith("#compdef arbutus")
    assert "complete -c 'arbutus'" in (share / "fish/vendor_completions.d/arbutus.fish").read_text()
