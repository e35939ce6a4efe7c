"""Samples for Tests/PythonTests/test_runner.py. Most of them fail on purpose."""

import os
import subprocess
import time
import unittest

import pytest


def test_inherits_nothing():
    status = subprocess.check_output(["cat", "/proc/self/status"], text=True)
    assert "Umask:\t0022" in status
    for field in "SigIgn", "SigBlk":
        assert f"{field}:\t0000000000000000" in status
    assert not {"https_proxy", "LC_ALL", "ARBUTUS_NODES"} & set(os.environ)
    assert time.tzname[0] == "UTC"


def test_fails():
    assert 1 + 1 == 3


@pytest.mark.skip(reason="it lacks something")
def test_is_skipped():
    pass


@pytest.mark.nightly
def test_nightly():
    pass


class Parts(unittest.TestCase):
    def test_fails_in_a_subtest(self):
        for number in 1, 2:
            with self.subTest(number):
                self.assertEqual(number, 2)


def test_crashes():
    os._exit(0)


def test_never_runs():
    pass
