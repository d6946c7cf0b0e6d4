#!/usr/bin/env bash
# Runs unit test binaries and prints one line per check: `ok BINARY/TEST` or `not ok BINARY/TEST: why`.
#
#   tests/run/unit.sh BINARY...
#
# UNIT_JOBS run at a time (default: one more than there are processors).
# EMULATOR is what runs them, where they are built for another processor.
# The checks are read from libcheck's TAP log. A binary that is missing, dies, prints fewer checks than it
# planned, or plans none, is a failure of its own: silence is never a pass.
# A line `TESTS # SKIP why` that a binary prints is counted as a skipped check.
set -euo pipefail

[ $# -gt 0 ] || { echo 'not ok no unit test binary was named'; exit 1; }

. "$(dirname "$0")/../isolate.sh"
isolate_network "$@" || { echo "ok unit # SKIP $NO_ISOLATION"; exit 0; }
. "$(dirname "$0")/../lib/jobs.sh"
patience=$(dirname "$0")/../lib/patience.sh
all=$(mktemp -d)
trap 'rm -rf "$all"' EXIT
# libcheck counts a check's seconds by the clock on the wall. The multiplier also reaches a limit that a test sets itself.
each=${CK_DEFAULT_TIMEOUT:-60}
export CK_TIMEOUT_MULTIPLIER=${CK_TIMEOUT_MULTIPLIER:-$((($("$patience") + 99) / 100))}

run_binary() { # binary
    local binary=$1 name=${1##*/} began=${EPOCHREALTIME/[.,]/} tmp status=0 failed=0
    tmp=$(mktemp -d -p "$all")
    if [ ! -x "$binary" ]; then
        echo "not ok $name: not built"
        print_duration "$began" "make $binary"
        return 1
    fi
    # shellcheck disable=SC2086
    CK_TAP_LOG_FILE_NAME=$tmp/tap CK_VERBOSITY=${CK_VERBOSITY:-normal} CK_DEFAULT_TIMEOUT=$each \
        run_interruptibly "$patience" "${UNIT_SECONDS:-180}" ${EMULATOR:-} "$binary" >"$tmp/out" 2>&1 </dev/null || status=$?
    touch "$tmp/tap"

    # Check writes: ok 3 - tests/unit/test_x.c:case:test_name: Passed
    if ! awk -v name="$name" -v status="$status" '
        /^1\.\.[0-9]+/ { planned = substr($0, 4) + 0 }
        /^(not )?ok /  { lines++
                         good = ($1 == "ok")
                         text = $0; sub(/^(not )?ok [0-9]+ - /, "", text); sub(/^[^:]*:/, "", text)
                         split(text, part, ":")
                         test = part[2] != "" ? part[2] : part[1]
                         if (good) print "ok " name "/" test
                         else { bad++; print "not ok " name "/" test ": " substr(text, length(part[1] ":" part[2] ": ") + 1) } }
        END { if (lines != planned) { bad++; printf "not ok %s: planned %d checks, reported %d\n", name, planned, lines }
              else if (!lines)      { bad++; printf "not ok %s: no checks, exit status %d\n", name, status }
              else if (status && !bad) { bad++; printf "not ok %s: exit status %d\n", name, status }
              exit bad > 0 }' "$tmp/tap"
    then
        failed=1
        sed 's/^/    /' "$tmp/out" | tail -n 60
    fi
    sed -n "/ # SKIP /s|^|ok $name/|p" "$tmp/out"
    print_duration "$began" "tests/run/unit.sh $binary"
    return "$failed"
}

run_jobs "${UNIT_JOBS:-$(($(nproc) + 1))}" run_binary "$@"
