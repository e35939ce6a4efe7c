"""Builds the wheels of `arbutus_eo` for pip, with the standard library alone.

`pip install Sources/Python` gives the module without the program. With `--config-settings program=FOLDER`,
what lies in FOLDER comes beside the module: `bin/arbutus`, its libraries, and the files that it looks for in
`share/arbutus`. `--config-settings platform=manylinux_2_34_x86_64` then says where that runs.
"""

from __future__ import annotations

import base64
import hashlib
import re
import sysconfig
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
MODULE = "arbutus_eo"
METADATA = """\
Metadata-Version: 2.1
Name: arbutus_eo
Version: {version}
Summary: Mosaics of NDVI, NDSI and other indices from satellite scenes, on this machine or on a cluster
License: Apache-2.0
Requires-Python: >=3.9
Provides-Extra: xarray
Requires-Dist: odc-stac >=0.4 ; extra == "xarray"
Requires-Dist: pystac >=1.12 ; extra == "xarray"
Requires-Dist: rioxarray ; extra == "xarray"
Requires-Dist: pandas ; extra == "xarray"
Description-Content-Type: text/markdown

{readme}"""


def build_wheel(
    wheel_directory: str, config_settings: dict[str, str] | None = None, metadata_directory: str | None = None
) -> str:
    settings = config_settings or {}
    program = settings.get("program")
    platform = settings.get("platform") or re.sub(r"\W", "_", sysconfig.get_platform())
    own = sorted(path for path in (HERE / MODULE).iterdir() if path.suffix in (".py", ".typed"))
    files = {f"{MODULE}/{path.name}": path.read_bytes() for path in own}
    modes = dict.fromkeys(files, 0o644)
    entries = ""
    if program:
        folder = Path(program)
        for path in sorted(path for path in folder.rglob("*") if path.is_file()):
            name = f"{MODULE}/{path.relative_to(folder).as_posix()}"
            files[name], modes[name] = path.read_bytes(), path.stat().st_mode & 0o777
        entries = f"[console_scripts]\narbutus = {MODULE}._local:main\n"
    return _write(Path(wheel_directory), f"py3-none-{platform if program else 'any'}", files, modes, entries)


def _write(target: Path, tag: str, files: dict[str, bytes], modes: dict[str, int], entries: str) -> str:
    program = (HERE.parent / "Pixels/Mosaic/Version.swift").read_text(encoding="utf-8")
    version = re.findall(r'let string = "(.+)"', program)[0]
    info = f"{MODULE}-{version}.dist-info"
    pure = str(tag.endswith("any")).lower()
    texts = {
        "METADATA": METADATA.format(version=version, readme=(HERE / "README.md").read_text(encoding="utf-8")),
        "WHEEL": f"Wheel-Version: 1.0\nGenerator: arbutus\nRoot-Is-Purelib: {pure}\nTag: {tag}\n",
        "entry_points.txt": entries,
        "LICENSE": (HERE.parent.parent / "LICENSE").read_text(encoding="utf-8"),
    }
    files = files | {f"{info}/{name}": text.encode() for name, text in texts.items() if text}
    record = "".join(f"{name},sha256={_digest(data)},{len(data)}\n" for name, data in files.items())
    files[f"{info}/RECORD"] = (record + f"{info}/RECORD,,\n").encode()
    wheel = f"{MODULE}-{version}-{tag}.whl"
    with zipfile.ZipFile(target / wheel, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in files.items():
            # A fixed time: equal files give equal wheels.
            entry = zipfile.ZipInfo(name, (2020, 1, 1, 0, 0, 0))
            entry.external_attr = (0o100000 | modes.get(name, 0o644)) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return wheel


def _digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
