"""The C kernels give the same bits on ARM, and the decoders survive damaged files."""

import os
import platform
import subprocess
from pathlib import Path

import pytest
from harness import PROGRAM, ROOT


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the comparison needs an x86-64 machine")
def test_arm_gives_the_same_bits():
    # An installed program has no object files beside it, so the script then compiles its own.
    objects = Path(PROGRAM).parent.glob("CKernels.build")
    assert "have the same bits" in subprocess.check_output([ROOT / "scripts/check-arm", *objects], text=True)


@pytest.mark.nightly
@pytest.mark.timeout(0)
def test_fuzzing_finds_no_fault_in_the_decoders():
    """With ARBUTUS_DECODER_SECONDS, the fuzzer runs for that time on fresh inputs."""
    seconds = os.environ.get("ARBUTUS_DECODER_SECONDS")
    words = [seconds] if seconds else ["10", "--seed", "1"]
    assert subprocess.check_output([ROOT / "scripts/fuzz-decoders", *words], text=True).count("no fault") == 2
