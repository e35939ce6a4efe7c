"""Follows the tutorial and the README's cluster as a reader would."""

import re

import examples
import pytest
from harness import ROOT, WORK


@pytest.mark.nightly
def test_the_tutorial_prints_what_it_shows(pytestconfig):
    page = ROOT / "docs/tutorials/FirstMosaic.md"
    assert len(list(examples.steps(page.read_text(encoding="utf-8")))) > 5, "the page has too few steps"
    examples.follow(page, WORK / page.stem, pytestconfig.getoption("update_manual"))


@pytest.mark.nightly
def test_the_cluster_of_the_readme_survives_a_kill():
    section = (
        (ROOT / "README.md").read_text(encoding="utf-8").split("## Start a cluster")[1].split("\n## ")[0]
    )
    commands = "\n".join(["set -e", *re.findall(r"^    (.*)", section, re.M)])
    with examples.Reader(WORK / "readme").session() as reader:
        reader.check(examples.Step("console", commands, ["Can I lose a node now? …", "vm1 … alive …"]))
    assert (WORK / "readme/mosaic/ndvi.tif").stat().st_size > 0
