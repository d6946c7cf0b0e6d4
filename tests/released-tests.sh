#!/usr/bin/env bash
# Runs the last release's own command-line and core live tests against the programs of this tree. They stand for the
# scripts that users have written. A check may fail only if tests/released-changes.txt lists it.
#
#   tests/released-tests.sh [cli|live]
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tests/lib/jobs.sh

tree=$(tests/released.sh) && own=$(realpath "${PGMESH_BUILD:-build/default}") || exit 1

# The clients and checkers stay those of the release, because its tests are written for them.
export PGMESH_BUILD=${own%/*}/for-${tree##*/}
mkdir -p "$PGMESH_BUILD" && cp -rpu "$own"/pgmesh* "$tree/build/default/live" "$PGMESH_BUILD" || exit 1

judge_output() { # part; its output on standard input
    awk -v again="tests/released-tests.sh $1" '
        NR == FNR { if (/^[^#]/) changed["not ok " $0]; next }
        /^not ok / { for (check in changed) if (index($0, check) == 1) { $0 = "# changed on purpose: " substr($0, 8); excused++ } }
        /^runner exited with / { if ($4 != 1 || !excused) failed++ }
        /^# took / { sub(/: .*/, ": " again) }
        /^ok / { passed++ }
        /^not ok / { failed++ }
        { print; fflush() }
        END { exit failed || !passed }' tests/released-changes.txt -
}

run_part() { # cli or live
    case $1 in
        cli) "$tree/tests/cli/run.sh" || echo "runner exited with $?" ;;
        live) LIVE_RETRY=1 "$tree/tests/live/run.sh" --core || echo "runner exited with $?" ;;
        *) echo "not ok released-tests: no part is called \"$1\"" ;;
    esac 2>&1 | judge_output "$1"
}

[ $# -gt 0 ] || set -- cli live
run_jobs 1 run_part "$@"
