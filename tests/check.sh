#!/usr/bin/env bash
# The stages of the four test commands. Every stage runs, whatever failed before it.
#
#   tests/check.sh              make check: what every change must pass
#   tests/check.sh more         make check-more: lint, most other live tests, sanitizers and packages
#   tests/check.sh long         make check-long: what needs the most processor time
#   tests/check.sh platforms    make check-platforms: other systems, booted hosts, and other people's tools
#
# A stage's limit, in seconds of an idle machine (tests/patience.sh), only ends one that hangs, and that is a failure.
# What only computes runs beside the live tests at idle priority, so it takes no processor that they want.
# With CHECK_DEADLINE, a time as `date +%s` prints it, check-more skips what would not end by then, but no safety test.
# tests/tally.sh counts the results and prints the closing lines.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tests/jobs.sh

set=${1:-main}
case $set in main | more | long | platforms) ;; *) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;; esac
make=${MAKE:-make}
export BUILDDIR=${BUILDDIR:-build}
export PGMESH_RESULTS=$BUILDDIR/results-$set.txt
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
skip() { tests/tally.sh skip "$@"; } # name, why
# True if there is time for a stage that may be skipped; otherwise it is counted as skipped. Few need nine minutes.
# Once it is false it stays so, and therefore a stage never runs without an earlier one that it needs.
has_time() { # stage, [minutes]
    [ -z "${CHECK_DEADLINE:-}" ] || [ $((EPOCHSECONDS + ${2:-9} * 60)) -le "$CHECK_DEADLINE" ] || { skip "$1" 'no time was left'; return 1; }
}
skippable_stage() { ! has_time "$1" || stage "$@"; } # as stage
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
        stage "dependencies-$1" 900 packaging/install-deps.sh "$1"
    elif ! said=$(packaging/install-deps.sh "$1" 2>&1 </dev/null); then
        skip "dependencies-$1" "installing them needs root. $(sed -n 's/^DETAIL: *//p' <<<"$said")"
    fi
}
# Runs a function's stages in the background; `wait` waits for them. Only one of the two lanes may build at a time.
in_idle_time() { # function
    (
        priority=(--idle)
        "$1"
    ) &
}

# ---- make check ----------------------------------------------------------------------------------------------------

compute_main() {
    stage build-tests 900 "$make" "${parallel[@]}" sim-build herd-build
    if pkg-config --exists check; then stage build-unit 900 "$make" "${parallel[@]}" unit-build; fi
    stage layers 120 tests/layers.sh
    stage manual 60 tests/manual.sh
    stage events 60 tests/events.sh
    [ ! -e tests/sentences.sh ] || stage sentences 60 tests/sentences.sh
    stage sim-scenarios 180 "$sim" --scenarios tests/sim/scenarios
    stage sim-replay 60 "$sim" --self-test
    stage sim-seeds 300 "$sim" --seeds 8000 --jobs 0
    stage mutants 600 env CLEAN=50 tests/sim/mutants.sh "$sim"
    stage herd 120 "$PGMESH_BUILD/herd" --hosts 2000 --relays 2
    stage herd-rules 120 "$PGMESH_BUILD/herd" --rules
    needs model-small spin && stage model-small 300 tests/model/run.sh --small
}

check_main() {
    install_dependencies test
    stage build 900 "$make" "${parallel[@]}" all live-build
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

compute_more() {
    skippable_stage san-build 1500 "$make" "${parallel[@]}" "${sanitized[@]}" unit-build fuzz-build \
        "$san/pgmesh" "$san/pgmesh-witness" "$san/pgmesh-http" "$san/pgmesh-hosts"
    skippable_stage races-build 900 "$make" "${parallel[@]}" "${sanitized[@]}" SAN=thread "$BUILDDIR/san-thread/pgmesh-node"
    has_time packages 15 && root_stage packages 1200 "$make" packages-check
    needs portable rpmbuild patchelf && skippable_stage portable 1200 tests/packages/test-portable.sh
}

check_more() {
    install_dependencies test
    install_dependencies repo
    stage build 900 "$make" "${parallel[@]}" all live-build bench-build
    stage next 600 "$make" "${parallel[@]}" CFLAGS=-O0 HARDEN= next next-test
    # The two large sets of live tests keep every processor busy, so nothing runs beside them.
    LIVE_RETRY=1 stage live-safety 3600 tests/live/run.sh --safety

    in_idle_time compute_more
    skippable_stage runners-self-test 120 tests/runners-test.sh
    LIVE_RETRY=1 skippable_stage postgresql-18 900 tests/suite.sh 18
    await_stage san-build
    skippable_stage san-unit 900 "$make" "${sanitized[@]}" unit-run
    skippable_stage san-http 300 env PGMESH_BUILD="$san" tests/cli/run.sh http
    await_stage races-build
    LIVE_RETRY=1 skippable_stage races 700 tests/live/run.sh test_races.sh
    # The other lane now checks packages, which mostly takes one processor.
    skippable_stage fuzz-corpus 300 "$make" "${sanitized[@]}" fuzz-corpus
    skippable_stage layers-self-test 120 tests/layers.sh --self-test
    skippable_stage manual-self-test 60 tests/manual.sh --self-test
    if needs lint clang-format clang-tidy shellcheck; then
        skippable_stage lint-self-test 120 tests/lint.sh --self-test
        skippable_stage lint 1500 "$make" lint
    fi
    wait

    LIVE_RETRY=1 LIVE_DEADLINE=${CHECK_DEADLINE:-} stage live 3600 tests/live/run.sh --skippable
}

# ---- make check-long -----------------------------------------------------------------------------------------------

compute_long() {
    stage sim-seeds 900 "$sim" --first 8000 --seeds 40000 --jobs 0
    stage mutants 900 tests/sim/mutants.sh "$sim"
    stage drift 120 tests/sim/drift.sh "$sim"
    stage san-sim-build 600 "$make" "${parallel[@]}" "${sanitized[@]}" sim-build
    stage san-sim-scenarios 300 "$san/sim" --scenarios tests/sim/scenarios
    stage san-sim-seeds 300 "$san/sim" --seeds 2000 --jobs 0
    needs model spin && stage model 1200 tests/model/run.sh --rest
}

check_long() {
    install_dependencies test
    stage build 900 "$make" "${parallel[@]}" all live-build bench-build sim-build
    in_idle_time compute_long
    LIVE_RETRY=1 stage live-long 2400 tests/live/run.sh --long
    wait
}

# ---- make check-platforms ------------------------------------------------------------------------------------------

check_platforms() {
    local target
    install_dependencies test
    stage build 900 "$make" "${parallel[@]}" all live-build
    needs lint clang-tidy && LINT_DEEP=1 stage lint-deep 2400 "$make" lint
    root_stage packages 1200 "$make" packages-check # Debian 13 installs what this builds
    root_stage glibc-2.34 2400 tests/packages/test-portable.sh live
    stage debian-13 2400 tests/suite.sh trixie
    stage debian-next 2400 tests/suite.sh forky
    stage postgresql-16 900 tests/suite.sh 16
    for target in release-test packages-test story-test container-test kube-test ansible-test appliance-test migrate-test arm64-test page-test runbooks; do
        if grep -q "^$target:" Makefile; then
            root_stage "$target" 3600 "$make" "$target"
        else
            skip "$target" 'the Makefile has no such target'
        fi
    done
}

tests/tally.sh start
"check_$set"
tests/tally.sh close
