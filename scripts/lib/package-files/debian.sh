# Part of scripts/package: a Debian package and an archive that take their libraries from the system.
name=arbutus-$version-linux-$(uname -m)
build

# The Debian packages of the libraries that the program names itself; each brings what it needs.
packages=(ca-certificates libjs-leaflet libjs-marked gmt-gshhg-low libtimezonemap-data)
while read -r library; do
    file=$(ldd "$binary" | awk -v l="$library" '$1 == l && $3 ~ /^\// {print $3}')
    case $library in
        ld-linux*) continue ;;
    esac
    [ -n "$file" ] || fail "the program needs $library, which is not installed; run scripts/setup"
    # Debian 12 has / and /usr merged, and its packages know either path.
    owner=$(dpkg-query -S "$(readlink -f "$file")" "$file" "/usr$file" 2>/dev/null \
        | head -n 1 | cut -d: -f1 || true)
    [ -n "$owner" ] || fail "$file does not belong to a Debian package, so other machines cannot install it"
    packages+=("$owner")
done < <(objdump -p "$binary" | awk '$1 == "NEEDED" {print $2}')
mapfile -t packages < <(printf '%s\n' "${packages[@]}" | sort -u)
say "required Debian packages: ${packages[*]}"

stage=dist/$name
rm -rf "$stage" "$stage.tar.gz"
mkdir -p "$stage"
install -m 755 "$binary" "$stage/arbutus"
strip "$stage/arbutus"
# install.sh puts them where the program looks for them.
web_files "$stage/web"
python3 Sources/Python/man_pages.py "$stage/arbutus" "$stage/share"
licenses "$stage/licenses"
# Its package would bring Qt to servers.
borders "$stage" "$stage/licenses"
printf '%s\n' "${packages[@]}" >"$stage/debian-packages"
install -m 755 scripts/lib/package-files/install.sh "$stage/install.sh"
install -m 644 scripts/lib/package-files/README.md LICENSE "$stage/"

archive "$stage"
scripts/lib/package-files/debian/make-deb "$stage" "$version"
say "on the other machine, install the Debian package, or run tar xzf on the archive, then ./install.sh"
