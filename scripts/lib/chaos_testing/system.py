"""Commands, waits, and the namespaces that keep the test apart from its machine."""

from __future__ import annotations

import contextlib
import importlib.util
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NoReturn, TypeVar

ROOT = Path(__file__).resolve().parents[3]
Value = TypeVar("Value")


def sh(*command: object, stdin: str = "") -> str:
    """Runs a command that must succeed, and returns its output."""
    words = [str(word) for word in command]
    done = subprocess.run(words, input=stdin, capture_output=True, text=True)
    if done.returncode:
        raise RuntimeError(f"{' '.join(words)[:200]} exits with {done.returncode}: {done.stderr[-500:]}")
    return done.stdout


def wait_for(condition: Callable[[], Value], seconds: float, period: float = 0.25) -> Value:
    """Returns the first true value of the condition, or its last value."""
    end = time.monotonic() + seconds
    while not (value := condition()) and time.monotonic() < end:
        time.sleep(period)
    return value


def mount_memory(folder: Path, size: str = "50%") -> None:
    """Mounts an empty disk in memory, which hides what the folder contains."""
    sh("mount", "-t", "tmpfs", "-o", f"size={size},mode=700", "none", folder)


def unmount(folder: Path) -> None:
    sh("umount", "--lazy", folder)


def _give_up(reason: str) -> NoReturn:
    print(f"chaos: cannot test: {reason}", file=sys.stderr)
    sys.exit(2)


def enter_namespaces() -> None:
    """Starts the script again as the first process of new namespaces, so that nothing outlives it."""
    if os.getpid() == 1 and os.environ.get("CHAOS_IS_ISOLATED"):
        packages = ["numpy", "rasterio", "onnx", "xarray"]
        if missing := [name for name in packages if not importlib.util.find_spec(name)]:
            _give_up(f"{sys.executable} lacks {', '.join(missing)}; run scripts/setup --test")
        return
    # Debian keeps nft in a folder that only root has in its path.
    os.environ.update(PATH=f"{os.environ['PATH']}:/usr/sbin", CHAOS_IS_ISOLATED="1")
    tools = ["unshare", "nsenter", "mount", "ip", "tc", "nft", "clang", "bwrap"]
    if missing := [tool for tool in tools if not shutil.which(tool)]:
        _give_up(f"{', '.join(missing)} not found; run scripts/setup --test")
    unshare = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() != 0:
        unshare.append("--map-root-user")
    if subprocess.run([*unshare, "true"]).returncode:
        _give_up("namespaces cannot be created; run the script as root")
    python = ROOT / ".build-python/bin/python"
    os.execvp("unshare", [*unshare, str(python) if python.exists() else sys.executable, "-u", *sys.argv])


@contextlib.contextmanager
def scratch_folder(keep: Path | None) -> Iterator[Path]:
    """Provides a folder in memory, and finally copies its logs to `keep`."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name).resolve()
        mount_memory(folder)
        try:
            yield folder
        finally:
            if keep:
                keep.mkdir(parents=True, exist_ok=True)
                for log in folder.glob("*.log"):
                    shutil.copy(log, keep)
            unmount(folder)
