"""The base class of tests that compare the results of expressions with numpy."""

import shlex
import subprocess
import unittest
import warnings

import numpy as np
from harness import PROGRAM, WORK
from series import read


class ExpressionCase(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")
        self.out = WORK / self.id()

    def call(self, *words, code=0):
        done = subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True, cwd=WORK)
        self.assertEqual(done.returncode != 0, code != 0, done.stderr)
        return done.stdout + done.stderr

    def make(self, scenes, line, *more, code=0):
        places = ["--out", self.out, "--store", WORK / "store"]
        return self.call("run", *scenes, *shlex.split(line), *more, *places, code=code)

    def ask(self, scenes, line="", **formulas):
        return self.make(scenes, line, *(f"--expression={name}={text}" for name, text in formulas.items()))

    def expect(self, name, wanted, within=1e-5):
        found = read(self.out / f"{name}.tif")
        self.assertTrue(np.isfinite(wanted).any(), name)
        np.testing.assert_array_equal(np.isnan(found), np.isnan(wanted), name)
        self.assertLessEqual(np.nanmax(abs(found - wanted) / np.maximum(1, abs(wanted))), within, name)
