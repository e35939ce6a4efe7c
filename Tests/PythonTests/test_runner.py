"""scripts/run-tests hides no failure, and passes nothing of its shell on to the tests."""

import os
import subprocess
from xml.etree import ElementTree

from harness import PROGRAM, ROOT, WORK


def read_verdicts():
    return {
        case.get("name").split("::")[-1]: [detail.tag for detail in case]
        for case in ElementTree.parse("report.xml").getroot()
    }


def test_every_sample_gets_its_verdict_in_a_shell_with_other_settings():
    variables = {"https_proxy": "http://127.0.0.1:9", "LC_ALL": "C", "TZ": "XYZ-14", "ARBUTUS_NODES": "x"}
    shell = ["bash", "-c", "umask 077; trap '' HUP INT; exec \"$@\"", "bash"]
    done = subprocess.run(
        [*shell, ROOT / "scripts/run-tests", ROOT / "Tests/runner-samples", "--report", "report.xml"],
        env=os.environ | variables | {"ARBUTUS_TEST_PROGRAM": PROGRAM, "TMPDIR": str(WORK)},
        capture_output=True,
        text=True,
    )
    assert read_verdicts() == {
        "test_inherits_nothing": [],
        "test_fails": ["failure"],
        "test_is_skipped": ["skipped"],
        "test_fails_in_a_subtest": ["failure"],
        "test_crashes": ["failure"],
        "test_never_runs": ["failure"],
    }, done.stdout
    assert (done.returncode, done.stdout.splitlines()[-1]) == (1, "1 passed, 4 failed, 1 skipped")
    assert "assert (1 + 1) == 3" in done.stdout
    assert "it lacks something" in done.stdout


def test_every_javascript_sample_gets_its_verdict():
    samples = ROOT / "Tests/runner-samples/javascript"
    done = subprocess.run(
        [ROOT / "scripts/run-tests", samples, "--report", "report.xml"], capture_output=True, text=True
    )
    assert read_verdicts() == {
        "it passes (in 1.5 ways)": [],
        "it fails": ["failure"],
        "it is skipped": ["skipped"],
        "it never runs": ["failure"],
    }, done.stdout
    assert done.returncode == 1 and "2 !== 3" in done.stdout and "it lacks something" in done.stdout
