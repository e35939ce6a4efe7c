"""Builds the wheels of `arbutus_eo` for pip, with the standard library alone.

Where Swift and the libraries are there, `pip install` builds the program, and the wheel carries it.
Elsewhere, and with the variable `ARBUTUS_MODULE_ONLY=1`, the wheel has the module alone.

With `--config-settings program=FOLDER`, what lies in FOLDER comes beside the module: `bin/arbutus`, its
libraries, and the files that it looks for in `share/arbutus`. The rest of `share`, which has the man pages
and completions, is installed below the environment's prefix. `--config-settings
platform=manylinux_2_34_x86_64` then says where that runs.
"""

from __future__ import annotations

import base64
import hashlib
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import zipfile
from pathlib import Path
from tempfile import TemporaryDirectory

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
LIBRARIES = (
    "gdal", "libisal", "libsodium", "openssl", "libpq", "libcurl", "sqlite3", "libpng", "expat", "zlib",
)  # fmt: skip
MODULE = "arbutus_eo"
METADATA = """\
Metadata-Version: 2.1
Name: arbutus_eo
Version: {version}
Summary: Mosaics of NDVI, NDSI and other indices from satellite scenes, on this machine or on a cluster
License: Apache-2.0
Requires-Python: >=3.9
Provides-Extra: map
Requires-Dist: ipyleaflet >=0.19 ; extra == "map"
Requires-Dist: pillow ; extra == "map"
Requires-Dist: pyyaml ; extra == "map"
Provides-Extra: models
Requires-Dist: skl2onnx ; extra == "models"
Requires-Dist: onnxmltools ; extra == "models"
Provides-Extra: xarray
Requires-Dist: odc-stac >=0.4 ; extra == "xarray"
Requires-Dist: pystac >=1.12 ; extra == "xarray"
Requires-Dist: rioxarray ; extra == "xarray"
Requires-Dist: pandas ; extra == "xarray"
Requires-Dist: pyyaml ; extra == "xarray"
Requires-Dist: cloudpickle >=3 ; extra == "xarray"
Description-Content-Type: text/markdown

{readme}"""


def build_wheel(
    wheel_directory: str, config_settings: dict[str, str] | None = None, metadata_directory: str | None = None
) -> str:
    settings = config_settings or {}
    if "program" not in settings and os.environ.get("ARBUTUS_MODULE_ONLY", "") in ("", "0"):
        if lack := _lack():
            print(f"arbutus_eo: installing the module without the program, because {lack}", file=sys.stderr)
        else:
            with TemporaryDirectory(prefix="arbutus-") as stage:
                _build_program(Path(stage))
                return build_wheel(wheel_directory, settings | {"program": stage})
    program = settings.get("program")
    platform = settings.get("platform") or re.sub(r"\W", "_", sysconfig.get_platform())
    own = sorted(path for path in (HERE / MODULE).iterdir() if path.suffix in (".py", ".typed"))
    files = {f"{MODULE}/{path.name}": path.read_bytes() for path in own}
    modes = dict.fromkeys(files, 0o644)
    entries = ""
    if program:
        folder = Path(program)
        for path in sorted(path for path in folder.rglob("*") if path.is_file()):
            inner = path.relative_to(folder)
            is_for_prefix = inner.parts[0] == "share" and inner.parts[1] != "arbutus"
            name = (f"{_stem()}.data/data/" if is_for_prefix else f"{MODULE}/") + inner.as_posix()
            files[name], modes[name] = path.read_bytes(), path.stat().st_mode & 0o777
        entries = f"[console_scripts]\narbutus = {MODULE}._local:main\n"
    return _write(Path(wheel_directory), f"py3-none-{platform if program else 'any'}", files, modes, entries)


def _lack() -> str:
    """Why the program cannot be built here; empty when it can."""
    if sys.platform != "linux":
        return "the program runs on Linux only"
    for tool in ("swift", "git", "pkg-config"):
        if not shutil.which(tool):
            return f"{tool} is not on the PATH"
    said = subprocess.run(["swift", "--version"], capture_output=True, text=True).stdout
    version = re.search(r"Swift version (\d+)\.(\d+)", said)
    if not version or (int(version[1]), int(version[2])) < (6, 2):
        return "the program needs Swift 6.2 or later"
    missing = [name for name in LIBRARIES if subprocess.run(["pkg-config", "--exists", name]).returncode]
    return f"pkg-config does not find {', '.join(missing)}" if missing else ""


def _build_program(stage: Path) -> None:
    """Lays the program and its web pages into a folder. Swift's libraries are linked in, the system's not."""
    command = ["bash", "scripts/build", "--static-swift-stdlib", "--scratch-path", ".build-package"]
    print("arbutus_eo: building the program, which takes 10 to 30 minutes on two cores", file=sys.stderr)
    if subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL).returncode:
        raise SystemExit("cannot build the program arbutus; for the module alone, set ARBUTUS_MODULE_ONLY=1")
    (stage / "bin").mkdir()
    shutil.copy(ROOT / ".build-package/release/arbutus", stage / "bin")
    for pages in ("Node/Web", "Share/ShareWeb"):
        shutil.copytree(
            ROOT / "Sources" / pages / "Resources", stage / "share/arbutus/web", dirs_exist_ok=True
        )
    shutil.copytree(ROOT / "docs", stage / "share/arbutus/web/manual")
    subprocess.run(
        [sys.executable, HERE / "man_pages.py", stage / "bin/arbutus", stage / "share"], check=True
    )


def _version() -> str:
    program = (HERE.parent / "Support/Basics/Version.swift").read_text(encoding="utf-8")
    return str(re.findall(r'let string = "(.+)"', program)[0])


def _stem() -> str:
    # A hyphen separates the parts of a wheel's name, so the version there is in its normal form (PEP 440).
    return f"{MODULE}-{_version().replace('-dev', '.dev0')}"


def _write(target: Path, tag: str, files: dict[str, bytes], modes: dict[str, int], entries: str) -> str:
    version, stem = _version(), _stem()
    info = f"{stem}.dist-info"
    pure = str(tag.endswith("any")).lower()
    texts = {
        "METADATA": METADATA.format(version=version, readme=(HERE / "README.md").read_text(encoding="utf-8")),
        "WHEEL": f"Wheel-Version: 1.0\nGenerator: arbutus\nRoot-Is-Purelib: {pure}\nTag: {tag}\n",
        "entry_points.txt": entries,
        "LICENSE": (ROOT / "LICENSE").read_text(encoding="utf-8"),
    }
    files = files | {f"{info}/{name}": text.encode() for name, text in texts.items() if text}
    record = "".join(f"{name},sha256={_digest(data)},{len(data)}\n" for name, data in files.items())
    files[f"{info}/RECORD"] = (record + f"{info}/RECORD,,\n").encode()
    wheel = f"{stem}-{tag}.whl"
    with zipfile.ZipFile(target / wheel, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in files.items():
            # A fixed time: equal files give equal wheels.
            entry = zipfile.ZipInfo(name, (2020, 1, 1, 0, 0, 0))
            entry.external_attr = (0o100000 | modes.get(name, 0o644)) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return wheel


def _digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
