#!/usr/bin/env bash
# Installs Arbutus on the release of Debian that the archive was made on: its libraries by apt-get, the program into PREFIX/bin (default /usr/local).
set -euo pipefail
cd "$(dirname "$0")"
prefix=${PREFIX:-/usr/local}

fail() { printf 'install: %s\n' "$*" >&2; exit 1; }

command -v apt-get >/dev/null || fail "this system has no apt-get; this archive is made for Debian"
as_root() {
    if [ "$(id -u)" -eq 0 ]; then "$@"; return; fi
    command -v sudo >/dev/null || fail "'$1' needs root here; run as root, or install sudo"
    sudo "$@"
}
# Who installs into a folder of their own must own what lies there: nodes keep their data beside it.
parent=$prefix
until [ -e "$parent" ]; do parent=$(dirname "$parent"); done
place() { if [ -w "$parent" ]; then "$@"; else as_root "$@"; fi; }

mapfile -t packages <debian-packages
missing=()
for package in "${packages[@]}"; do
    status=$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null || true)
    if [ "$status" != installed ]; then missing+=("$package"); fi
done
if [ ${#missing[@]} -gt 0 ]; then
    printf 'install: from Debian: %s\n' "${missing[*]}"
    as_root env DEBIAN_FRONTEND=noninteractive apt-get update -q </dev/null
    as_root env DEBIAN_FRONTEND=noninteractive \
        apt-get install -y -q --no-install-recommends "${missing[@]}" </dev/null
fi
place install -D -m 755 arbutus "$prefix/bin/arbutus"
place mkdir -p "$prefix/share/arbutus/web"
place cp -r web/. "$prefix/share/arbutus/web/"
place cp -r share/. "$prefix/share/"
place cp world_map.gpkg "$prefix/share/arbutus/"
"$prefix/bin/arbutus" --help >/dev/null || fail "$prefix/bin/arbutus does not start; was this archive made on another release of Debian?"
printf 'install: %s/bin/arbutus is ready\n' "$prefix"
