"""Gives the tests the same process state, whatever the shell that started them has set."""

import os
import re
import signal
import time
from pathlib import Path

# Only these variables reach the tests: the paths of tools, and the options of the tests themselves.
# Proxies, credentials, certificates and the settings of Arbutus and GDAL do not.
INHERITED = re.compile(
    r"PATH|LD_LIBRARY_PATH|TMPDIR|USER|LOGNAME|CI|OPENBLAS_\w+|SWIFT_\w+|PYTEST_\w+|[AT]SAN_OPTIONS"
    r"|ARBUTUS_(TEST_\w+|FUZZ_\w+|KILL_\w+|DECODER_SECONDS|MEASURE|SCREENSHOTS)"
)
# Python ignores these two signals itself, and restores them in the processes that it starts.
IGNORED_BY_PYTHON = {signal.SIGPIPE, signal.SIGXFSZ}


def folder_in_memory() -> str | None:
    """Returns a large folder in memory for the tests' files, which spares them the syncs of a disk."""
    path = "/dev/shm"
    if "TMPDIR" in os.environ or not os.access(path, os.W_OK):
        return None
    found = os.statvfs(path)
    is_usable = found.f_bavail * found.f_frsize >= 6 << 30 and not found.f_flag & os.ST_NOEXEC
    return path if is_usable else None


def isolate(home: Path) -> None:
    """Resets the variables, home folder, locale, time zone, umask and signals that children inherit."""
    for name in [name for name in os.environ if not INHERITED.fullmatch(name)]:
        del os.environ[name]
    os.umask(0o022)
    home.mkdir(parents=True, exist_ok=True)
    os.environ.update(HOME=str(home), LANG="C.UTF-8", TZ="UTC")
    time.tzset()
    # The threads of numerical libraries would spin on the cores that other tests need.
    os.environ.update(OMP_NUM_THREADS="1", OPENBLAS_NUM_THREADS="1")
    # The allocator overwrites freed memory, so that a later use of it shows.
    os.environ["MALLOC_PERTURB_"] = "165"
    # One heap of huge pages spares a short run of the program most page faults, a seventh of its CPU time.
    tunables = "hugetlb=1", f"top_pad={64 << 20}", "arena_max=1"
    os.environ["GLIBC_TUNABLES"] = ":".join(f"glibc.malloc.{one}" for one in tunables)
    # GDAL asks the cloud's metadata service when it has no keys for s3://. No test may leave the machine.
    os.environ["CPL_AWS_EC2_API_ROOT_URL"] = "http://127.0.0.1:9"
    # Tests of servers that stay away would otherwise wait for minutes.
    os.environ["ARBUTUS_WORK_RETRY_SECONDS"] = "5"
    for number in signal.valid_signals() - IGNORED_BY_PYTHON:
        if signal.getsignal(number) == signal.SIG_IGN:
            # A child inherits an ignored signal, but not a handler. With an empty handler, this process still
            # survives what nohup protects it from.
            signal.signal(number, lambda *_: None)
    signal.pthread_sigmask(signal.SIG_SETMASK, [])
