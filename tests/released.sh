#!/usr/bin/env bash
# Prints the directory of a built source tree of the last release, or of another commit. Its programs are in build/default
# there. The tree is taken from the repository's history and built once, in PGMESH_TEST_CACHE (/var/cache/pgmesh-tests).
#
#   tests/released.sh [COMMIT]
set -euo pipefail
cd "$(dirname "$0")/.."

LAST_RELEASE=8eeaaf00
cache=${PGMESH_TEST_CACHE:-/var/cache/pgmesh-tests}

fail() { # fact, hint
    printf 'released.sh: ERROR:  %s\nHINT:  %s\n' "$1" "$2" >&2
    exit 1
}

commit=$(git rev-parse --quiet --verify "${1:-$LAST_RELEASE}^{commit}") ||
    fail "could not find commit \"${1:-$LAST_RELEASE}\"" 'Use a Git clone with its whole history.'
tree=$cache/release-${commit:0:8}

# Tests that run side by side ask at the same time. One builds, and the others wait for it.
umask 022
{ mkdir -p "$cache" && [ -w "$cache" ]; } 2>/dev/null ||
    fail "could not write to \"$cache\"" 'Set PGMESH_TEST_CACHE to another directory.'
exec 9>"$tree.lock"
flock 9

if [ ! -e "$tree/complete" ]; then
    echo "# building ${commit:0:8} in $tree" >&2
    rm -rf "$tree"
    mkdir "$tree"
    git archive "$commit" | tar -x -C "$tree"
    # Releases were written for compilers that had fewer warnings, and whose initializers cleared a whole union.
    env -u MAKEFLAGS -u BUILDDIR -u SAN -u CFLAGS make -C "$tree" -j "$(nproc)" WERROR=0 CFLAGS=-O2 \
        CPPFLAGS=-fzero-init-padding-bits=unions all live-build >"$tree.log" 2>&1 ||
        fail "could not build ${commit:0:8}" "See \"$tree.log\"."
    touch "$tree/complete"
fi
echo "$tree"
