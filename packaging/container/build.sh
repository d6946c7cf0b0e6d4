#!/usr/bin/env bash
# `make container`: what the image for databases and witnesses is built from, with podman or docker.
#
#     packaging/container/build.sh [FOLDER [PACKAGES]]          default: build/container build/deb
#
#     root.tar         Debian 12 with its PostgreSQL and our packages
#     Containerfile    makes it an image
#     compose.yaml     a cluster of three
#
# No key and no password is in it.
set -euo pipefail
cd "$(dirname "$0")/../.."
out=${1:-build/container} packages=${2:-build/deb} here=packaging/container
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || echo 0)} LC_ALL=C TZ=UTC
mkdir -p "$out"
out=$(cd "$out" && pwd)

fail() { printf 'container: ERROR:  %s\nDETAIL:  %s\nHINT:  %s\n' "$@" >&2; exit 1; }
ls "$packages"/pgmesh-node_*.deb >/dev/null 2>&1 || fail 'the packages are not built' "There is no $packages/pgmesh-node_*.deb." 'Run make deb first.'

repository=$(mktemp -d)
trap 'rm -rf "$repository"' EXIT
chmod 755 "$repository"
cp "$packages"/pgmesh*.deb "$repository/"
rm -f "$repository"/*-dbgsym_*
(cd "$repository" && dpkg-scanpackages -m . 2>/dev/null >Packages)

sources=()
for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
    [ ! -s "$file" ] || sources+=("$file")
done

# The users' numbers are fixed, for the files in a volume are theirs also under a later image. Debian makes a key for TLS when ssl-cert is
# installed: everybody who has the image would have it.
# shellcheck disable=SC2016
mmdebstrap --format=tar --variant=minbase \
    --include=systemd-standalone-sysusers,systemd-standalone-tmpfiles,postgresql,pgmesh-node,pgmesh-witness,pgmesh-http,pgmesh-hosts,pgmesh \
    --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
    --dpkgopt='path-include=/usr/share/doc/*/copyright' \
    --essential-hook='printf "postgres:x:999:999:PostgreSQL administrator:/var/lib/postgresql:/bin/bash\npgmesh:x:900:900:pgmesh member:/var/lib/pgmesh:/usr/sbin/nologin\n" >>"$1/etc/passwd"' \
    --essential-hook='printf "postgres:x:999:\npgmesh:x:900:\n" >>"$1/etc/group"' \
    --customize-hook="copy-in $here/pgmesh-container /usr/bin" \
    --customize-hook='chmod 755 "$1/usr/bin/pgmesh-container"; chown 0:0 "$1/usr/bin/pgmesh-container"' \
    --customize-hook='rmdir "$1/etc/pgmesh" && ln -s /var/lib/pgmesh/.etc "$1/etc/pgmesh"' \
    --customize-hook='rm -f "$1"/etc/hostname "$1"/etc/resolv.conf "$1"/etc/ssl/private/* "$1"/etc/ssl/certs/ssl-cert-snakeoil.pem "$1"/var/cache/ldconfig/aux-cache "$1"/etc/apt/sources.list.d/*' \
    --customize-hook='printf "deb http://deb.debian.org/debian%s main\n" " bookworm" "-security bookworm-security" >"$1/etc/apt/sources.list"' \
    bookworm "$out/root.tar.new" "${sources[@]}" "deb [trusted=yes] copy:$repository ./" >"$out/build.log" 2>&1 ||
    { tail -n 10 "$out/build.log" >&2; rm -f "$out/root.tar.new"; fail "could not build the root file system from Debian's packages" 'mmdebstrap failed, see above.' "Check that apt's sources are reachable."; }
mv "$out/root.tar.new" "$out/root.tar"
cp "$here/Containerfile" "$here/compose.yaml" "$out/"
printf 'root.tar %d MiB. Next: podman build -t pgmesh %s\n' $(($(stat -c %s "$out/root.tar") >> 20)) "${out#"$PWD/"}"
