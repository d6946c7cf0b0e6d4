#!/usr/bin/env bash
# Builds the Debian packages of this tree: packaging/deb/build.sh [OUT]        (default: build/deb)
#
# In a copy of the tree, OUT/pgmesh-VERSION, since debian/ has no place in ours. PACKAGE_VERSION=X builds the same
# sources as version X (for tests of upgrades). Two builds of one version yield the same bytes: the time of everything is
# that of the last entry of the changelog. PACKAGE_ARCH=arm64: for that processor; EMULATOR runs its programs meanwhile, which
# tell their own manual pages. PORTABLE=1: the packages for Ubuntu, from the programs of packaging/portable/stage.sh.
# FOR_PLAY=1: only what the Ansible role installs, without a source package or debug symbols, and with a report of the progress.
set -euo pipefail
cd "$(dirname "$0")/../.."

out=${1:-build/deb}
version=$(sed -n 's/^VERSION *:= *//p' Makefile)
wanted=${PACKAGE_VERSION:-$version}${PORTABLE:++portable}
STAGED=$([ -z "${PORTABLE:-}" ] || packaging/portable/stage.sh)
export STAGED

rm -rf "$out"
mkdir -p "$out"
out=$(cd "$out" && pwd)
tree=$out/pgmesh-$wanted
packaging/source.sh "$tree"

cp -R "$tree/packaging/deb" "$tree/debian"
rm "$tree/debian/build.sh" "$tree/debian/headers.sh"
cp "$tree/packaging/systemd/pgmesh.sysusers" "$tree/debian/pgmesh-common.sysusers"
cp "$tree/packaging/systemd/pgmesh.tmpfiles" "$tree/debian/pgmesh-common.tmpfiles"
sed -i "s/^VERSION *:=.*/VERSION      := $wanted/" "$tree/Makefile"
sed -i "s/@VERSION@/$wanted/" "$tree/debian/changelog"

kind=full
[ -z "$STAGED${FOR_PLAY:-}" ] || kind=binary
export PG_VERSIONS=/usr/lib/postgresql
if [ -n "${FOR_PLAY:-}" ]; then
    PG_VERSIONS=$tree/debian/postgresql
    packaging/deb/headers.sh "$PG_VERSIONS"
    export DEB_CFLAGS_STRIP=-g DEB_BUILD_OPTIONS="noautodbgsym ${DEB_BUILD_OPTIONS:-}"
fi

# The commit library gets a package for each major version whose headers are here. Those describe this processor alone.
rm "$tree/debian/control.library"
majors=$([ -n "${PACKAGE_ARCH:-}" ] || packaging/pg-configs.sh "$PG_VERSIONS"/*/bin/pg_config | cut -d ' ' -f 1)
if [ -n "$STAGED" ]; then
    majors=$(cd "$STAGED/usr" && printf '%s\n' pgsql-* | cut -d - -f 2)
    { echo; cat packaging/portable/control; } >>"$tree/debian/control"
    printf '%s\n' /usr/lib/pgmesh /usr/share/pgmesh/licenses >"$tree/debian/pgmesh-libs.install"
    { cat packaging/portable/shlibs.local
        awk -v version="$wanted" '!/^#/ { sub(/[.]so[.]/, " ", $2); print $2, "pgmesh-libs (= " version ")" }' packaging/portable/bundled
    } >"$tree/debian/shlibs.local"
fi
for major in $majors; do
    [ -n "$STAGED" ] || sed -i "/^Build-Depends:/a\\               postgresql-server-dev-$major," "$tree/debian/control"
    { echo; sed "s/@MAJOR@/$major/g" packaging/deb/control.library; } >>"$tree/debian/control"
    echo "/usr/lib/postgresql/$major/lib/pgmesh_commit.so" >"$tree/debian/pgmesh-pg$major.install"
done

# debhelper gives the build an empty home directory, where ccache would find nothing.
if command -v ccache >/dev/null; then
    CCACHE_DIR=$(ccache --get-config cache_dir)
    export CCACHE_DIR
fi

report_progress() {
    local word total count=0
    [ -n "${FOR_PLAY:-}" ] || { cat >/dev/null; return; }

    total=$(find policy mesh node witness -name '*.c' | wc -l)
    echo "deb: compiling $total files; the log is $log"
    while read -r word _; do
        case $word in
            CC) ((++count % 50)) || echo "deb: compiled $count of $total files" ;;
            dh_install) echo 'deb: packing' ;;
        esac
    done
}

# What the environment sets for our own builds must not reach these.
log=$out/build.log
if ! (cd "$tree" && env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL -u MAKEOVERRIDES -u SAN -u BUILDDIR -u PGMESH_BUILD -u CFLAGS -u LDFLAGS \
        dpkg-buildpackage -us -uc ${PACKAGE_ARCH:+-a"$PACKAGE_ARCH"} "--build=$kind" -d -j"$(getconf _NPROCESSORS_ONLN)") 2>&1 |
        tee "$log" | report_progress; then
    tail -n 40 "$log" >&2
    exit 1
fi
rm -rf "$tree"
(cd "$out" && ls ./*.deb)
