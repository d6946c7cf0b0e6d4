#!/usr/bin/env bash
# Prints the path of SeaweedFS's program, which is an S3 server: an installed one, or else conda-forge's, which is downloaded
# once into PGMESH_TEST_CACHE (/var/cache/pgmesh-tests). Where there is none, it prints the reason and fails.
set -euo pipefail
. "$(dirname "$0")/isolate.sh"
cache=${PGMESH_TEST_CACHE:-/var/cache/pgmesh-tests}
prefix=$cache/seaweedfs

fail() { # reason
    echo "SeaweedFS is not installed, and $1"
    exit 1
}

! command -v weed || exit 0
if [ ! -e "$prefix.complete" ] || [ ! -x "$prefix/bin/weed" ]; then
    command -v micromamba >/dev/null || fail 'neither is micromamba, which would get it from conda-forge'
    umask 022
    { mkdir -p "$cache" && [ -w "$cache" ]; } 2>/dev/null || fail "$cache cannot be written (PGMESH_TEST_CACHE names another folder)"
    exec 9>"$prefix.lock"
    flock 9
    if [ ! -e "$prefix.complete" ] || [ ! -x "$prefix/bin/weed" ]; then
        rm -rf "$prefix" "$prefix.complete"
        said=$(with_network micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge seaweedfs 2>&1) ||
            fail "conda-forge did not deliver it: $(grep -iwm 1 error <<<"$said")"
        touch "$prefix.complete"
    fi
fi
echo "$prefix/bin/weed"
