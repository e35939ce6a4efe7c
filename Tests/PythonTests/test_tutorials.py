"""Follows the tutorial and the README as a reader would."""

import re
import subprocess

import catalogue
import examples
import pytest
from harness import PROGRAM, ROOT, WORK


@pytest.mark.nightly
def test_the_tutorial_prints_what_it_shows(pytestconfig):
    page = ROOT / "docs/tutorials/FirstMosaic.md"
    assert len(list(examples.steps(page.read_text(encoding="utf-8")))) > 5, "the page has too few steps"
    examples.follow(page, WORK / page.stem, pytestconfig.getoption("update_manual"))


@pytest.mark.nightly
def test_the_readme_runs_in_order(monkeypatch):
    subprocess.run([PROGRAM, "sample", "--size", "128", "--out", "archive"], check=True)
    monkeypatch.setenv("ARBUTUS_SOURCES_EARTH_SEARCH_URL", catalogue.serve(WORK / "archive"))
    page = (ROOT / "README.md").read_text(encoding="utf-8")
    page = page[page.index("## Make a map") : page.index("## Performance")]
    # The sample covers a corner of the area, and test_forest.py looks at the viewer.
    page = re.sub(r"--bbox \S+", "--bbox 15,46.94,15.01,46.95", page)
    page = page.replace("arbutus view change", "arbutus view change --help")
    blocks = re.findall(r"(?:^    .*\n)+|^```python\n(?s:.*?)^```", page, re.M)
    forest, search, _installation, python, nodes, kill, schedule = blocks
    url = re.search(r"http://\S+\.tif", page)[0]
    with examples.Reader(WORK / "readme").session() as reader:

        def run(commands, *shown):
            reader.check(examples.Step("console", f"set -e\n{commands}", list(shown)))

        run(forest, "change … -0.03623 …")
        run(search, "arbutus: warning: earth-search lacks passes…", "files in july:")
        reader.check(*examples.steps(python))
        run(nodes)
        run(kill, "complete", "mosaic/ndvi.tif")
        reader.check(examples.Step("console", "arbutus members", ["vm2 … dead …"]))
        run(schedule, "ndvi current … 1d …")
        run(f"curl -sfL {url} | cmp - mosaic/ndvi.tif")
        run(re.search(r"`(kill .*?)`", page)[1])
