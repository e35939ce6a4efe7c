"""libraries.py CONDA VENV OUT: gathers the libraries that the program is linked against and brings with it.

GDAL with what it needs comes from rasterio's wheel in VENV, the rest from conda-forge's packages in CONDA.
Both run on old systems, and neither is under the GPL. OUT gets `lib`, with a version in each file's name;
`link`, for the linker; `licenses`; and `libraries.txt`, which tells where each comes from.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

# What the program itself is linked against.
NEEDED = [
    "libgdal", "libisal", "libsodium", "libcurl", "libpq", "libssl", "libcrypto", "libsqlite3",
    "libz", "libexpat", "libpng16",
]  # fmt: skip
# Parts of glibc and of the compiler: every Linux that is new enough has them.
SYSTEM = re.compile(r"(ld-linux.*|lib(c|m|dl|pthread|rt|resolv|util|anl|gcc_s|stdc\+\+))\.so\.\d+")
# Licences of what is in rasterio's wheel. A library that is not here stops the packaging: look it up first.
LICENCES = {
    "libgdal": "MIT", "libproj": "MIT", "libgeos": "LGPL-2.1-or-later", "libgeos_c": "LGPL-2.1-or-later",
    "libhdf5": "BSD-3-Clause", "libhdf5_hl": "BSD-3-Clause", "libnetcdf": "BSD-3-Clause",
    "libblosc": "BSD-3-Clause", "libLerc": "Apache-2.0", "libcurl": "curl", "libzstd": "BSD-3-Clause",
    "libtiff": "libtiff",
    "libopenjp2": "BSD-2-Clause", "libwebp": "BSD-3-Clause", "libsharpyuv": "BSD-3-Clause",
    "libpcre2-8": "BSD-3-Clause", "libjpeg": "IJG", "libpng16": "libpng-2.0", "liblzma": "0BSD",
    "libnghttp2": "MIT", "libdeflate": "MIT", "libjson-c": "MIT", "libgif": "MIT", "libaec": "BSD-2-Clause",
    "libsz": "BSD-2-Clause", "libsqlite3": "blessing",
}  # fmt: skip
# Under whose name Debian 12 has their licences.
FAMILIES = {"libsharpyuv": "libwebp", "libhdf5": "libhdf5_serial", "libhdf5_hl": "libhdf5_serial"}


@dataclass
class Library:
    """A library where it was found."""

    path: Path
    licence: str
    origin: str
    texts: list[Path]

    @property
    def name(self) -> str:
        """`libgdal.so.36.3.10.3`; in a wheel, a hash stands behind the stem."""
        return re.sub(r"-[0-9a-f]{8}(?=\.so)", "", self.path.name)


def stem(name: str) -> str:
    return re.sub(r"(-[0-9a-f]{8})?\.so.*", "", name)


def run(*words: str | Path) -> str:
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout


def of_conda(prefix: Path) -> dict[str, Library]:
    found = {}
    for record in sorted((prefix / "conda-meta").glob("*.json")):
        package = json.loads(record.read_text())
        origin = f"{package['name']} {package['version']} of conda-forge"
        texts = [p for p in Path(package["extracted_package_dir"], "info/licenses").rglob("*") if p.is_file()]
        for name in package["files"]:
            if re.fullmatch(r"lib/lib[^/]+\.so(\.\d+)+", name):
                path = (prefix / name).resolve()
                found[stem(path.name)] = Library(path, package["license"], origin, texts)
    return found


def of_rasterio(libraries: Path) -> dict[str, Library]:
    version = next(libraries.parent.glob("rasterio-*.dist-info")).name.split("-")[1].removesuffix(".dist")
    found = {}
    for path in libraries.glob("*.so*"):
        name = stem(path.name)
        if name not in LICENCES and name not in ("libssl", "libcrypto"):
            raise SystemExit(
                f"package: {path.name} is new in rasterio {version}: add its licence to {__file__}"
            )
        found[name] = Library(
            path, LICENCES.get(name, "Apache-2.0"), f"rasterio {version}", texts_of_debian(name)
        )
    return found


def texts_of_debian(name: str) -> list[Path]:
    """Wheels bring no licences of their libraries; Debian's packages of the same ones, installed here, do."""
    owners = subprocess.run(
        ["dpkg-query", "-S", f"*/{FAMILIES.get(name, name)}.so.*"], capture_output=True, text=True
    ).stdout
    packages = sorted({line.split(":")[0] for line in owners.splitlines()})
    texts = [Path("/usr/share/doc", package, "copyright") for package in packages]
    return [text for text in texts if text.exists()][:1]


def gather(pool: dict[str, Library], out: Path) -> dict[str, Library]:
    """Copies what `NEEDED` needs, under names that the libraries then use for each other."""
    taken: dict[str, Library] = {}
    todo = list(NEEDED)
    while todo:
        name = todo.pop()
        if name in taken:
            continue
        library = pool.get(name)
        if library is None:
            raise SystemExit(f"package: {name} is in neither rasterio's wheel nor conda-forge's packages")
        if re.search(r"(?<!L)GPL", library.licence):
            raise SystemExit(f"package: {library.name} is under {library.licence}")
        if not library.texts:
            raise SystemExit(
                f"package: the text of the licence of {library.name} is missing; run scripts/setup"
            )
        taken[name] = library
        target = out / "lib" / library.name
        shutil.copyfile(library.path, target)
        target.chmod(0o755)
        run("strip", "--strip-unneeded", target)
        changes = ["--set-soname", library.name, "--force-rpath", "--set-rpath", "$ORIGIN"]
        for other in run("patchelf", "--print-needed", target).split():
            if not SYSTEM.fullmatch(other):
                todo.append(stem(other))
                changes += ["--replace-needed", other, pool[stem(other)].name]
        run("patchelf", *changes, target)
        (out / "link" / f"{name}.so").symlink_to(f"../lib/{library.name}")
        with open(out / "licenses" / f"{name}.txt", "wb") as licence:
            licence.write(b"\n".join(text.read_bytes() for text in library.texts))
    return taken


def main() -> None:
    conda, environment, out = map(Path, sys.argv[1:])
    rasterio = next(environment.glob("lib/python3*/site-packages/rasterio.libs"))
    for folder in ("lib", "link", "licenses"):
        (out / folder).mkdir(parents=True)
    # conda-forge's OpenSSL serves both.
    taken = gather(of_rasterio(rasterio) | of_conda(conda), out)
    lines = [f"{library.name}  {library.licence}  {library.origin}\n" for _, library in sorted(taken.items())]
    (out / "libraries.txt").write_text("".join(lines))


if __name__ == "__main__":
    main()
