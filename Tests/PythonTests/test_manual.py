"""Runs the commands of the how-to pages.

A command in a `console` or `pycon` block must print what the page shows. An indented command must only run.
It gets sample scenes, fields, and a catalogue and a node on loopback. If it needs the reader's own data or
machines, only the request or the options are checked.
"""

import re
import subprocess
from pathlib import Path

import catalogue
import examples
import geopandas
import pandas
import pytest
import shapely
from cluster import free_port, until
from harness import PROGRAM, ROOT, WORK

RUNNABLE = [
    "run",
    "plan",
    "explain",
    "search",
    "table",
    "submit",
    "scenes",
    "jobs",
    "job",
    "watch",
    "fetch",
    "members",
    "token",
    "certificates",
]
OWN_DATA = (
    r"…|--function |rain|order/|totals/|LC08|(?<!forest)\.nc|\.onnx|\.SAFE|modis|2024-04|2024-09|2024-07-03"
    r"|s3://|--at |rededge|run (cover|flood)\.tif"
)


HOW_TO = sorted((ROOT / "docs/how-to").glob("*.md"))


@pytest.mark.parametrize(
    "page",
    [
        pytest.param(page, marks=[] if page.stem in ("Change", "Results") else pytest.mark.nightly)
        for page in HOW_TO
        if re.search("^```(console|pycon)", page.read_text(encoding="utf-8"), re.M)
    ],
    ids=lambda page: page.stem,
)
def test_a_page_shows_what_its_commands_print(page, pytestconfig):
    script = Path(__file__).with_name("manual") / f"{page.stem}.sh"
    preparation = script.read_text() if script.exists() else ""
    examples.follow(page, WORK / page.stem, pytestconfig.getoption("update_manual"), preparation)


def test_a_stale_output_fails_until_it_is_renewed(tmp_path):
    page = tmp_path / "Page.md"
    text = "```console\n$ echo mean 0.5; echo 3 s\nmean {}\n0.1 s\n```\n```pycon\n>>> 6 * 7\n{}\n```\n"
    page.write_text(text.format("0.4", "?"))
    with pytest.raises(AssertionError, match=r"but not: mean 0\.4"):
        examples.follow(page, tmp_path / "stale")
    examples.follow(page, tmp_path / "renewed", renew=True)
    assert page.read_text() == text.format("0.5", "42")


def commands():
    for page in HOW_TO:
        text = re.sub(r"(?ms)^```.*?^```", "", page.read_text(encoding="utf-8")).replace("\\\n", " ")
        for line in re.findall(r"^    (arbutus .*?)(?: +#.*)?$", text, re.M):
            yield from line.split("; ")


def shell(command):
    return subprocess.run(["bash", "-c", command], capture_output=True, text=True, check=False)


def fault(command, job):
    """What is wrong with a command; empty when nothing is."""
    name = command.split()[1]
    if name in RUNNABLE and not re.search(f"{OWN_DATA}|--node ", command):
        done = shell(re.sub(r"\bID\b", job, command).replace(" NAME", " soil-lab"))
    elif name in ("run", "submit", "explain"):
        done = shell(command + " --print-request")
    else:
        done = shell(" ".join(command.split()[: 3 if name in ("key", "share") else 2]) + " --help")
        done.stderr += " ".join(flag for flag in re.findall(r"--[a-z-]+", command) if flag not in done.stdout)
        done.returncode = done.returncode or bool(done.stderr)
    return f"{command}\n{done.stderr}\n" if done.returncode else ""


@pytest.mark.nightly
def test_every_command_of_the_manual_runs(monkeypatch, subtests):
    web = f"127.0.0.1:{free_port()}"
    monkeypatch.setenv("PATH", str(Path(PROGRAM).parent), prepend=":")
    monkeypatch.setenv("ARBUTUS_NODES", f"http://{web}")
    shell("arbutus sample --size 128 --out scenes").check_returncode()
    shell(f"{ROOT}/scripts/fetch-forest forest.nc").check_returncode()
    shell("umask 077; arbutus key new > token").check_returncode()
    monkeypatch.setenv("ARBUTUS_TOKEN", Path("token").read_text().strip())
    url = catalogue.serve(WORK / "scenes")
    for name in ["EARTH_SEARCH", "PLANETARY_COMPUTER", "CDSE", "EARTHDAILY"]:
        monkeypatch.setenv(f"ARBUTUS_SOURCES_{name}_URL", url)
    field = shapely.box(15.002, 46.945, 15.006, 46.949)
    for name in ["parcels", "labels", "austria"]:
        geopandas.GeoDataFrame({"id": ["A17"], "class": [1]}, geometry=[field], crs=4326).to_file(
            f"{name}.gpkg"
        )
    pandas.DataFrame({"id": ["a"], "lon": [15.004], "lat": [46.947]}).to_csv("plots.xlsx", index=False)
    words = f"node --data node --listen 127.0.0.1:0 --web {web} --web-token-file token --scene-root {WORK}"
    with subprocess.Popen([PROGRAM, *words.split()], stderr=subprocess.DEVNULL) as node:
        try:
            until("the node lists the scenes", lambda: "S2" in shell("arbutus scenes").stdout)
            job = shell("arbutus submit scenes --watch").stdout.split()[0]
            # The sample covers a corner of the areas.
            found = [
                re.sub(
                    r"--bbox \S+",
                    "--bbox 15,46.94,15.01,46.95",
                    one.replace("NORTH", "NORTH --datetime 2024"),
                )
                for one in commands()
            ]
            assert len(found) > 20, "the manual has too few commands"
            for command in dict.fromkeys(found):
                with subtests.test(command):
                    assert fault(command, job) == ""
        finally:
            node.kill()
