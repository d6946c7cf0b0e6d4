#!/usr/bin/env bash
# The stages of the test commands. Every stage runs, whatever failed before it.
#
#   tests/run/check.sh area AREA    make check-area: lint of the changed files, and the tests of one area
#   tests/run/check.sh              make check: the quick tests of everything
#   tests/run/check.sh more         make check-more: lint, mutants, Debian packages, all other live tests, sanitizers, PostgreSQL 18,
#                                   Debian 13, and the share of the deep tests that the number of commits selects
#   tests/run/check.sh deep         make check-deep: long searches, portable packages, and the last release as a test
#   tests/run/check.sh long         make check-long: those searches, and the longest live tests
#   tests/run/check.sh platforms    make check-platforms: other systems, booted hosts, and other people's tools
#
# A stage's limit, in seconds of an idle machine (tests/lib/patience.sh), only ends one that hangs, and that is a failure.
# What only computes runs beside the live tests at idle priority, so it takes no processor that they want.
# With RESUME=1, what has passed with the same sources is not repeated.
# tests/tally.sh counts the results and prints the closing lines.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
. tests/lib/jobs.sh

set=${1:-main} area=${2:-}
case $set in area | main | more | deep | long | platforms) ;; *) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;; esac
make=${MAKE:-make}
export BUILDDIR=${BUILDDIR:-build}
export PGMESH_RESULTS=$BUILDDIR/results-$set.txt
export PGMESH_PASSED=$BUILDDIR/passed-$set
export PGMESH_BUILD=$BUILDDIR/default
sim=$PGMESH_BUILD/sim
san=$BUILDDIR/san-address-undefined
# -O1 compiles in half the time. Warnings are the plain build's business: under the sanitizers gcc gives false ones.
sanitized=("SAN=address,undefined" 'CFLAGS=-O1 -g1' WERROR=0)
export PATH=$PATH:/usr/sbin:/sbin # haproxy and pgbouncer, for a user who is not root

# The makes below are commands of this script, not branches of the one that called it.
unset MAKEFLAGS MFLAGS MAKELEVEL MAKEOVERRIDES SAN LIVE_RETRY
parallel=(-k -j"$(nproc)")
priority=()

stage() { # name, limit in seconds, command...
    run_interruptibly tests/tally.sh run "${priority[@]}" "$@" || :
}
# Later stages need the files that these make, so a resumed run repeats them.
build_stage() { # name, limit in seconds, arguments of make...
    PGMESH_PASSED='' stage "$1" "$2" "$make" "${parallel[@]}" "${@:3}"
}
skip() { tests/tally.sh skip "$@"; } # name, why
await_stage() { # stage of the other lane
    until tests/tally.sh has "$1" || [ -z "$(jobs -pr)" ]; do sleep 1; done
}
root_stage() { # as stage
    if [ "$(id -u)" -eq 0 ]; then stage "$@"; else skip "$1" 'it needs root'; fi
}
# True if the programs are there; otherwise the stage is counted as skipped.
needs() { # stage, program...
    local program
    for program in "${@:2}"; do
        command -v "$program" >/dev/null || { skip "$1" "$program is not installed (packaging/install-deps.sh test)"; return 1; }
    done
}
install_dependencies() { # group
    local said
    if [ "$(id -u)" -eq 0 ] || sudo -n true 2>/dev/null; then
        PGMESH_PASSED='' stage "dependencies-$1" 900 packaging/install-deps.sh "$1"
    elif ! said=$(packaging/install-deps.sh "$1" 2>&1 </dev/null); then
        skip "dependencies-$1" "installing them needs root. $(sed -n 's/^DETAIL: *//p' <<<"$said")"
    fi
}
build_next() { build_stage next 600 CFLAGS=-O0 HARDEN= next next-test; }
# Runs a function's stages in the background; `wait` waits for them. Only one of the two lanes may build at a time.
in_idle_time() { # function
    (
        priority=(--idle)
        "$1"
    ) &
}

# Without Git, the sources cannot be told from generated files, and no run can be resumed.
identify_sources() {
    if git rev-parse HEAD 2>/dev/null; then
        git diff --binary HEAD
        git ls-files -oz --exclude-standard | xargs -0r sha256sum
    else
        echo "$EPOCHREALTIME"
    fi
    echo "${PG_BIN:-} ${CC:-} ${CFLAGS:-} $area"
}

# ---- make check-area -----------------------------------------------------------------------------------------------

require_area() {
    local areas
    areas=$(printf '%s\n' tests/live/*/test_*.sh | cut -d / -f 3 | uniq)
    ! grep -qxF -- "$area" <<<"$areas" || return 0
    printf 'check-area: ERROR:  unknown area "%s"\nHINT:  Set AREA to one of: %s.\n' "$area" "${areas//$'\n'/, }" >&2
    exit 2
}

lint_changes() { needs lint clang-format-22 clang-tidy-22 shellcheck && stage lint 1500 "$make" lint FILES=--changed; }

check_area() {
    local units
    mapfile -t units < <(tests/static/areas.sh "$area" | sed "s|^|$PGMESH_BUILD/unit/|")

    install_dependencies test
    build_stage build 900 all live-build bench-build "${units[@]}"
    [ "$area" != upgrade ] || build_next

    in_idle_time lint_changes
    stage unit 900 tests/run/unit.sh "${units[@]}"
    LIVE_RETRY=1 stage live 3600 tests/live/run.sh --area "$area"
    wait
}

# ---- make check ----------------------------------------------------------------------------------------------------

compute_main() {
    build_stage build-tests 900 sim-build herd-build
    if pkg-config --exists check; then build_stage build-unit 900 unit-build; fi
    stage layers 120 tests/layers.sh
    stage manual 60 tests/manual.sh
    stage events 60 tests/events.sh
    stage areas 60 tests/static/areas.sh
    stage sentences 60 tests/static/sentences.sh
    needs ansible-plan python3 && stage ansible-plan 60 tests/packages/test-ansible-plan.py
    stage sim-scenarios 180 "$sim" --scenarios tests/sim/scenarios
    stage sim-replay 60 "$sim" --self-test
    stage sim-seeds 300 "$sim" --seeds 8000 --jobs 0
    stage herd 120 "$PGMESH_BUILD/herd" --hosts 2000 --relays 2
    stage herd-rules 120 "$PGMESH_BUILD/herd" --rules
    needs model-small spin && stage model-small 300 tests/model/run.sh --small
}

check_main() {
    install_dependencies test
    build_stage build 900 all live-build
    in_idle_time compute_main
    LIVE_RETRY=1 stage live-core 1200 tests/live/run.sh --core
    stage cli 600 tests/cli/run.sh
    await_unit_tests
    wait
}

# The unit tests measure time here and there, so they run at normal priority, as soon as the other lane has built them.
await_unit_tests() {
    pkg-config --exists check || { skip unit 'the library check is not installed (packaging/install-deps.sh test)'; return; }
    await_stage build-unit
    stage unit 900 "$make" unit-run
}

# ---- make check-more -----------------------------------------------------------------------------------------------

# A download would take processor time and the disk from the tests that run beside the one that asks for it.
# If it fails here, that test tries again and reports the reason.
fetch_postgresql() {
    local version
    for version in 16 17 18; do
        run_interruptibly tests/lib/patience.sh 120 tests/postgresql.sh "$version" >/dev/null </dev/null || :
    done
}

# The installations write much, so they come after the longest live tests, some of which keep their files on the disk.
compute_more() {
    build_stage san-build 1500 "${sanitized[@]}" unit-build fuzz-build "$san"/pgmesh{,-witness,-http,-hosts}
    stage fuzz-corpus 300 "$make" "${sanitized[@]}" fuzz-corpus
    build_stage races-build 900 "${sanitized[@]}" SAN=thread "$BUILDDIR/san-thread/pgmesh-node"
    if needs lint clang-format-22 clang-tidy-22 shellcheck; then
        stage lint 1500 "$make" lint
        stage lint-self-test 120 tests/static/lint.sh --self-test
    fi

    PGMESH_PASSED='' stage debian-13-build 1800 tests/suite.sh trixie --build
    root_stage packages 1200 "$make" packages-check

    stage mutants 600 tests/sim/mutants.sh "$sim"
    stage layers-self-test 120 tests/layers.sh --self-test
    stage manual-self-test 60 tests/manual.sh --self-test
    stage publish-test 300 tests/bench/publish-test.sh
}

check_more() {
    install_dependencies test
    install_dependencies repo
    build_stage build 900 all live-build bench-build sim-build

    in_idle_time build_next
    stage runners-self-test 120 tests/runners-test.sh
    fetch_postgresql
    wait

    in_idle_time compute_more
    LIVE_RETRY=1 stage live 7200 tests/live/run.sh --rest --share "$(git rev-list --count HEAD || echo 0)"
    LIVE_RETRY=1 stage postgresql-18 900 tests/suite.sh 18
    await_stage fuzz-corpus
    stage san-unit 900 "$make" "${sanitized[@]}" unit-run

    # Each of these has one cluster.
    await_stage debian-13-build
    LIVE_RETRY=1 stage races 700 tests/live/run.sh test_races.sh &
    stage san-http 300 env PGMESH_BUILD="$san" tests/cli/run.sh http &
    LIVE_RETRY=1 stage debian-13-short 1200 tests/suite.sh trixie --short
    wait
}

# ---- make check-deep and make check-long ---------------------------------------------------------------------------

search_further() {
    stage sim-seeds 900 "$sim" --first 8000 --seeds 40000 --jobs 0
    stage mutants 1800 env CLEAN=400 tests/sim/mutants.sh "$sim"
    stage drift 120 tests/sim/drift.sh "$sim"
    build_stage san-sim-build 600 "${sanitized[@]}" sim-build
    stage san-sim-scenarios 300 "$san/sim" --scenarios tests/sim/scenarios
    stage san-sim-seeds 300 "$san/sim" --seeds 2000 --jobs 0
    needs model spin && stage model 1200 tests/model/run.sh --rest
}

check_deep() {
    install_dependencies test
    install_dependencies repo
    build_stage build 900 all live-build bench-build sim-build

    in_idle_time search_further
    root_stage released-tests 2400 tests/released-tests.sh
    LIVE_RETRY=1 stage live-deep 14400 tests/live/run.sh --deep
    wait

    needs portable rpmbuild patchelf && stage portable 1200 tests/packages/test-portable.sh
}

check_long() {
    install_dependencies test
    build_stage build 900 all live-build bench-build sim-build
    in_idle_time search_further
    LIVE_RETRY=1 stage live-long 2400 tests/live/run.sh --long
    wait
}

# ---- make check-platforms ------------------------------------------------------------------------------------------

check_platforms() {
    local target
    install_dependencies test
    build_stage build 900 all live-build
    needs lint clang-tidy-22 && LINT_DEEP=1 stage lint-deep 2400 "$make" lint
    root_stage packages 1200 "$make" packages-check # Debian 13 installs what this builds
    root_stage glibc-2.34 2400 tests/packages/test-portable.sh live
    stage debian-13 2400 tests/suite.sh trixie
    stage debian-next 2400 tests/suite.sh forky
    stage postgresql-16 900 tests/suite.sh 16
    for target in release-test packages-test story-test container-test kube-test ansible-test appliance-test migrate-test arm64-test page-test runbooks; do
        root_stage "$target" 7200 "$make" "$target"
    done
}

[ "$set" != area ] || require_area
tests/tally.sh start "$(identify_sources | sha256sum)"
"check_$set"
tests/tally.sh close
