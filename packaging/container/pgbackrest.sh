#!/usr/bin/env bash
# Builds the pgBackRest of Debian 13 for this system, and prints the package's path.
#
#     packaging/container/pgbackrest.sh FOLDER
#
# Debian 12's pgBackRest cannot archive the WAL of PostgreSQL 16 or later. A package that FOLDER already has is reused.
set -euo pipefail
cd "$(dirname "$0")/../.."
mkdir -p "$1"
out=$(cd "$1" && pwd)
log=$out/build.log

fail() { printf 'container: ERROR:  %s\nDETAIL:  %s\nHINT:  %s\n' "$@" >&2; exit 1; }

# apt checks the signatures as usual, and the sources of this system stay as they are.
get_source() {
    local apt=(apt-get -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists"
        -o "Dir::Cache=$work/cache" -o APT::Update::Error-Mode=any)
    mkdir -p "$work/lists/partial" "$work/cache"
    echo 'deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian trixie main' >"$work/sources.list"
    "${apt[@]}" update && (cd "$work" && "${apt[@]}" source pgbackrest)
}

if ! compgen -G "$out/pgbackrest_*.deb" >/dev/null; then
    echo 'container: building pgBackRest' >&2
    packaging/install-deps.sh pgbackrest >&2
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    chmod 755 "$work"
    get_source >"$log" 2>&1 ||
        fail 'could not get the source of pgBackRest' "$(grep . "$log" | tail -n 1)" 'Check that deb.debian.org is reachable.'

    # A newer GCC may come first on this system. Its warnings would stop this build, and no package owns its libraries.
    # Without -d, dpkg-buildpackage would also demand a C++ compiler.
    debian_tools=(PATH=/usr/bin:/bin LD_LIBRARY_PATH="/usr/lib/$(dpkg-architecture -qDEB_BUILD_MULTIARCH)")
    if ! (cd "$work"/pgbackrest-*/ && env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL -u CC -u CFLAGS -u LDFLAGS "${debian_tools[@]}" \
        DEB_BUILD_OPTIONS='nocheck noautodbgsym' dpkg-buildpackage -us -uc -d --build=any) >>"$log" 2>&1; then
        tail -n 20 "$log" >&2
        fail 'could not build pgBackRest' 'dpkg-buildpackage failed, see above.' \
            "Add the PostgreSQL project's apt repository, which has a recent package."
    fi
    mv "$work"/pgbackrest_*.deb "$out/"
fi
echo "$out"/pgbackrest_*.deb
