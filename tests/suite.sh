#!/usr/bin/env bash
# The live tests beside another PostgreSQL than this system's.
#
#   tests/suite.sh RELEASE [COMMAND...]   a release of Debian (trixie, forky) with its own libraries and PostgreSQL
#   tests/suite.sh RELEASE --short        there, only the build, the demo, the HTTP server, and one backup with a rebuild
#   tests/suite.sh RELEASE --build        there, only the build
#   tests/suite.sh VERSION [COMMAND...]   a PostgreSQL of that major version (16) on this system (tests/postgresql.sh)
#
# Without a command: builds where there is something to build, then runs the demo and the core live tests. With one, only
# that, e.g. `tests/suite.sh trixie tests/live/run.sh switchover`.
#
# The root of a release is made once, below build/suites/; the command sees this tree as /usr/src/pgmesh and builds into
# build/RELEASE/. It runs in a mount namespace of its own, with the kernel, the processes and the cgroups of this machine.
# What cannot be made here is skipped, and the reason is printed; the same version from conda-forge then takes its place.
set -euo pipefail
cd "$(dirname "$0")/.."

declare -A POSTGRESQL=([trixie]=17 [forky]=18)
. packaging/root.sh
builddir=${BUILDDIR:-build}
suite=${1:-}
case $suite in '' | -* | *[!a-z0-9]*) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;; esac
shift
failed=0 part=all
case $* in --short | --build) part=${1#--} && shift ;; esac
export LIVE_REPEAT="tests/suite.sh $suite"

skip() { # why
    printf 'ok suite %s # SKIP %s\n' "$suite" "$1"
}
step() { # name, command...
    if inside "${@:2}"; then
        printf 'ok suite %s: %s\n' "$suite" "$1"
    else
        printf 'not ok suite %s: %s\n' "$suite" "$1"
        failed=1
        return 1
    fi
}

# ---- a release of Debian -------------------------------------------------------------------------------------------

# Those that `make packages-check` has built on this system must serve on the next one, too.
packages_serve() {
    # shellcheck disable=SC2016
    inside env DEBIAN_FRONTEND=noninteractive sh -ec 'apt-get -qq install --yes --reinstall --no-install-recommends "$@" >/dev/null; PGMESH_BUILD=/usr/bin exec tests/cli/run.sh http' \
        sh "${packages[@]}"
}

release_suite() { # [command...]
    local said
    mkdir -p "$builddir/suites"
    root=$(cd "$builddir/suites" && pwd)/$suite
    if ! command -v mmdebstrap >/dev/null; then
        skip 'mmdebstrap is not installed (packaging/install-deps.sh package)'
        return 1
    fi
    if ! make_root "$root" "$suite" --include=ca-certificates; then
        skip "no root can be made: $(why_no_root "$root")"
        return 1
    fi
    if [ "$suite" = trixie ] && ! said=$(packaging/gcc.sh "$root/opt/gcc-16" 2>&1); then
        skip "its own compiler is too old, and $(sed -n 's/^gcc: ERROR: *//p' <<<"$said")"
        return 1
    fi
    inside() { in_root "$root" LIVE_REPEAT="$LIVE_REPEAT" BUILDDIR="build/$suite" PGMESH_BUILD="build/$suite/default" "$@"; }
    [ $# -eq 0 ] || { inside "$@"; exit; }

    local tests=(--core)
    [ "$part" = all ] || tests=(test_restore_listed.sh)
    step 'what it needs is installed' packaging/install-deps.sh live &&
        step 'it builds without a warning' make -j"$(getconf _NPROCESSORS_ONLN)" all live-build &&
        [ "$part" != build ] && step 'make demo' make demo &&
        { inside LIVE_RETRY="${LIVE_RETRY:-0}" tests/live/run.sh "${tests[@]}" || failed=1; } &&
        { inside tests/cli/run.sh http || failed=1; }

    [ "$suite" = trixie ] && [ "$part" = all ] || return 0
    step 'Barman and OpenSSH are installed' env DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes --no-install-recommends barman barman-cli openssh-server &&
        { inside tests/live/run.sh test_restore_{listed,recipes}.sh test_copy_pgbackrest.sh || failed=1; }
    step "Debian 12's PostgreSQL 15 is upgraded to 17" tests/live/upgrade/from_debian_12.sh || :
    mapfile -t packages < <(find "$builddir/packages/deb" -name 'pgmesh*.deb' ! -name '*-dbgsym_*' -printf './%p\n' 2>/dev/null)
    if [ "${#packages[@]}" -eq 0 ] || [ -n "$(find policy mesh node witness -name '*.[ch]' -newer "${packages[0]}" -print -quit)" ]; then
        skip 'there are no packages of these sources (make packages-check)'
    else
        packages_serve || failed=1
    fi
}

# ---- a version of PostgreSQL ---------------------------------------------------------------------------------------

version_suite() { # major version, [command...]
    local version=$1 found
    shift
    found=$(tests/postgresql.sh "$version") || { skip "$found"; return; }
    inside() { LIVE_REPEAT="tests/suite.sh $version" PG_BIN=$found "$@"; }
    [ $# -eq 0 ] || { inside "$@"; return; }
    step "the demo beside PostgreSQL $version" tests/live/demo.sh
    inside tests/live/run.sh --core || failed=1
}

if [ "$(id -u)" -ne 0 ]; then
    skip 'it needs root'
elif [[ $suite = [0-9]* ]]; then
    version_suite "$suite" "$@"
elif ! release_suite "$@"; then
    [ $# -eq 0 ] && [ "$part" = all ] && [ -n "${POSTGRESQL[$suite]:-}" ] || exit "$failed"
    version_suite "${POSTGRESQL[$suite]}"
fi
exit "$failed"
