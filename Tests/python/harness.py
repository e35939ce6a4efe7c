"""The paths and options that all Python tests use. Tests/conftest.py prepares the paths."""

import os
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = str(Path(os.environ.get("ARBUTUS_TEST_PROGRAM", ROOT / ".build/debug/arbutus")).resolve())
# scripts/check-package is testing the wheel, whose program has its own libraries.
IS_WHEEL = os.environ.get("ARBUTUS_TEST_PACKAGE", "").endswith(".whl")
TEMPORARY = Path(tempfile.mkdtemp(prefix="arbutus-python.")).resolve()
# The module arbutus_eo is installed here.
SITE = TEMPORARY / "site"
# Each test file finds this folder empty, and runs in it.
WORK = TEMPORARY / "work"
# ARBUTUS_TEST_SEEDS shortens the nightly sweeps to this many seeds. None means all seeds.
SWEEP_SEEDS = int(os.environ.get("ARBUTUS_TEST_SEEDS", 0)) or None
