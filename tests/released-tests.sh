#!/usr/bin/env bash
# Runs the last release's own command-line and core live tests against the programs of this tree. They stand for the
# scripts that users have written. The command-line tests of 0.5 run too, because they use forms that later tests do not.
# A check may fail only if tests/released-changes.txt lists it.
#
#   tests/released-tests.sh [cli|cli-0.5|live]
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tests/lib/jobs.sh

own=$(realpath "${PGMESH_BUILD:-build/default}") || exit 1

# The clients and checkers stay those of the release, because its tests are written for them.
run_released() { # commit or '' for the last release, script in its tree, arguments...
    local tree
    tree=$(tests/released.sh "$1") || return 2
    export PGMESH_BUILD=${own%/*}/for-${tree##*/}
    mkdir -p "$PGMESH_BUILD" && cp -rpu "$own"/pgmesh* "$tree/build/default/live" "$PGMESH_BUILD" || return 2
    "$tree/$2" "${@:3}"
}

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

run_part() { # part
    case $1 in
        cli) run_released '' tests/cli/run.sh || echo "runner exited with $?" ;;
        cli-0.5) run_released 4661e2d5 tests/cli/run.sh || echo "runner exited with $?" ;;
        live) LIVE_RETRY=1 run_released '' tests/live/run.sh --core || echo "runner exited with $?" ;;
        *) echo "not ok released-tests: no part is called \"$1\"" ;;
    esac 2>&1 | judge_output "$1"
}

[ $# -gt 0 ] || set -- cli cli-0.5 live
run_jobs 1 run_part "$@"
