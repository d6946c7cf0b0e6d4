#!/usr/bin/env bash
# Prints the folder with the programs of a major version of PostgreSQL: an installed one, or else conda-forge's, which is
# downloaded once into PGMESH_TEST_CACHE (/var/cache/pgmesh-tests; user postgres must be able to run programs there).
# Where there is none, it prints the reason and fails.
#
#   tests/postgresql.sh VERSION
set -euo pipefail
. "$(dirname "$0")/isolate.sh"
version=${1:-}
[[ $version =~ ^[0-9]+$ ]] || { echo 'usage: tests/postgresql.sh VERSION'; exit 2; }
cache=${PGMESH_TEST_CACHE:-/var/cache/pgmesh-tests}
prefix=$cache/postgresql-$version

fail() { # reason
    echo "PostgreSQL $version is not installed, and $1"
    exit 1
}

if [ -x "/usr/lib/postgresql/$version/bin/postgres" ]; then
    echo "/usr/lib/postgresql/$version/bin"
    exit
fi
if [ ! -e "$prefix.complete" ] || [ ! -x "$prefix/bin/postgres" ]; then
    command -v micromamba >/dev/null || fail 'neither is micromamba, which would get it from conda-forge'
    umask 022
    { mkdir -p "$cache" && [ -w "$cache" ]; } 2>/dev/null || fail "$cache cannot be written (PGMESH_TEST_CACHE names another folder)"
    # Tests that run side by side ask at the same time. One downloads, and the others wait for it.
    exec 9>"$prefix.lock"
    flock 9
    if [ ! -e "$prefix.complete" ] || [ ! -x "$prefix/bin/postgres" ]; then
        rm -rf "$prefix" "$prefix.complete"
        said=$(with_network micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge "postgresql=$version" 2>&1) ||
            fail "conda-forge did not deliver it: $(grep -iwm 1 error <<<"$said")"
        touch "$prefix.complete"
    fi
fi
echo "$prefix/bin"
