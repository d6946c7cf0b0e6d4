#!/usr/bin/env bash
# `make live`: tests with real PostgreSQL servers; each makes and removes its own hosts.
#
#     tests/live/run.sh              all but those that say `# ONLY WHEN NAMED`, several at a time, the longest first
#     tests/live/run.sh --core       only those that say `# CORE`: what every release of PostgreSQL and Debian must pass
#     tests/live/run.sh --long       only those that say `# LONG`, which take minutes of processor time
#     tests/live/run.sh --rest       all the others; --skippable those of them in skippable.txt, and --safety the remainder
#     tests/live/run.sh NAME...      test_copies.sh, or every test with `copies` in its name, one after another
#
# LIVE_JOBS        tests at a time; by default two for each processor and one more
# LIVE_TIMEOUT     seconds of an idle machine for each test; by default what its line `# LIMIT: N` says, or 150
# LIVE_RETRY=1     a test that fails is run once more alone, and is listed as FLAKY if it then passes;
#                  a failure that concerns rows or two primaries is never retried
# LIVE_DEADLINE    with LIVE_RETRY=1, a time as `date +%s` prints it; a test of skippable.txt is reported as skipped
#                  if its limit, and those of the tests that wait for their retry, would reach beyond that time
# PGMESH_LIVE_TMP  where the files lie; by default /dev/shm if it has room, and /tmp for a test that says `# DISK`
#
# Logs of a test that failed are kept in build/default/live-logs/.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
. tests/jobs.sh
export PGMESH_BUILD=${PGMESH_BUILD:-build/default}

# At the 200 rows a second of the benchmarks, the writers of five tests take a whole processor.
export WRITER_EVERY_MS=${WRITER_EVERY_MS:-30}

MEMORY_PER_TEST_MB=1200
# The library prints "# UNSAFE" when the ledger is wrong. The words cover what a test checks by itself.
NEVER_RETRIED='^# UNSAFE|^not ok [^:]*: .*\b(rows?|acknowledge[ds]?|nothing (is |was )?lost|(one|second) primary|primaries)\b'

name_of() { # file
    local name=${1##*/test_}
    echo "${name%.sh}"
}
limit_of() { sed -n 's/^# LIMIT: //p' "$1" | grep . || echo 150; } # file
repeat_command() { echo "${LIVE_REPEAT:+$LIVE_REPEAT }tests/live/run.sh ${1##*/}"; } # file
memory_mb() { awk '$1 == "MemAvailable:" { print int($2 / 1024) }' /proc/meminfo; }

default_jobs() {
    local jobs=$(($(nproc) * 2 + 1)) fit=$(($(memory_mb) / 600))
    jobs=$((jobs > 12 ? 12 : jobs))
    echo $((fit < 1 ? 1 : fit < jobs ? fit : jobs))
}

# In memory a flush costs nothing, and one test's base backup does not stall the commits of another.
fits_in_memory() { # tests at a time
    [ "$(memory_mb)" -ge $(($1 * MEMORY_PER_TEST_MB + 2000)) ] &&
        PGMESH_LIVE_TMP=/dev/shm bash -c '. tests/live/lib.sh; LIVE_ROOM_MB=$0; live_room' $(($1 * MEMORY_PER_TEST_MB)) >/dev/null
}

run_test() { # file
    local limit=${LIVE_TIMEOUT:-$(limit_of "$1")} began=${EPOCHREALTIME/[.,]/} folder=$fast_folder status=0
    ! grep -q '^# DISK' "$1" || folder=${PGMESH_LIVE_TMP:-/tmp}
    run_interruptibly env PGMESH_LIVE_TMP="$folder" tests/patience.sh "$limit" "$1" || status=$?
    case $status in
        0 | 1) ;;
        124 | 137) echo "not ok $(name_of "$1"): not finished within $limit s" ;;
        *) echo "not ok $(name_of "$1"): exit status $status" ;;
    esac
    print_duration "$began" "$(repeat_command "$1")"
    return "$status"
}

is_skippable() { grep -qsxF "${1##*/}" tests/live/skippable.txt; } # file
has_time_for() { # file
    local needed
    needed=$({ limit_of "$1"; cat "$held/retries"; } | paste -sd +)
    [ -z "${LIVE_DEADLINE:-}" ] || [ $((EPOCHSECONDS + needed)) -le "$LIVE_DEADLINE" ]
}

# The output of a failure that may be retried is held back until the second run has shown how it counts.
try_first() { # file
    local output=$held/${1##*/} status=0
    if is_skippable "$1" && ! has_time_for "$1"; then
        echo "ok $(name_of "$1") # SKIP no time was left for these live tests"
        return
    fi
    run_test "$1" >"$output" 2>&1 || status=1
    ! grep -q '^not ok ' "$output" || status=1
    if [ "$status" != 0 ] && ! grep -qE "$NEVER_RETRIED" "$output"; then
        limit_of "$1" >>"$held/retries"
        return 0
    fi
    cat "$output"
    rm "$output"
    return "$status"
}

try_again() { # file
    local first=$held/${1##*/} second=$held/second name logs
    name=$(name_of "$1")
    logs=${PGMESH_LIVE_LOGS:-$PGMESH_BUILD/live-logs}/$name
    rm -rf "$logs.first"
    [ ! -d "$logs" ] || mv "$logs" "$logs.first"
    sed 's/^/# first run: /' "$first"
    if ! run_test "$1" >"$second" 2>&1 || grep -q '^not ok ' "$second"; then
        cat "$second"
        return 1
    fi
    cat "$second"
    echo "FLAKY $(repeat_command "$1"): $(sed -n 's/^not ok //p' "$first" | head -n 1) (logs: $logs.first)"
}

sets_of() { # file
    case $(grep -m 1 -xE '# (CORE|LONG)' "$1") in
        '# CORE') echo core ;;
        '# LONG') echo long ;;
        *) if is_skippable "$1"; then echo rest skippable; else echo rest safety; fi ;;
    esac
}

# Tests with the same limit start in an order that depends on the commit, so a deadline does not always leave out the same.
choose_set() { # all, core, long, rest, safety or skippable
    local test commit
    commit=$(git rev-parse HEAD 2>/dev/null)
    for test in tests/live/*/test_*.sh; do
        ! grep -q '^# ONLY WHEN NAMED' "$test" || continue
        [[ " all $(sets_of "$test") " = *" $1 "* ]] || continue
        echo "$(limit_of "$test") $test $(md5sum <<<"$commit $test")"
    done | sort -k 1,1nr -k 3 | cut -d ' ' -f 2
}

chosen=()
case ${1:---all} in
    --all | --core | --long | --rest | --safety | --skippable)
        set=${1:---all}
        mapfile -t chosen < <(choose_set "${set#--}")
        jobs=${LIVE_JOBS:-$(default_jobs)}
        ;;
    *)
        for name in "$@"; do
            case $name in
                *.sh) found=(tests/live/*/"${name##*/}") ;;
                *) found=(tests/live/*/test_*"$name"*.sh) ;;
            esac
            [ -e "${found[0]}" ] || { echo "not ok live: no test is called $name"; exit 1; }
            chosen+=("${found[@]}")
        done
        jobs=${LIVE_JOBS:-1}
        ;;
esac

fast_folder=${PGMESH_LIVE_TMP:-/tmp}
if ! why=$(bash -c '. tests/live/lib.sh; live_possible'); then
    possible=()
    for test in "${chosen[@]}"; do
        if grep -q '^# NO CLUSTER' "$test"; then possible+=("$test"); else echo "ok $(name_of "$test") # SKIP $why"; fi
    done
    chosen=("${possible[@]}")
elif [ -z "${PGMESH_LIVE_TMP:-}" ] && fits_in_memory "$jobs"; then
    fast_folder=/dev/shm
fi

if [ "${LIVE_RETRY:-0}" != 1 ]; then
    run_jobs "$jobs" run_test "${chosen[@]}"
    exit
fi
failed=0
held=$(mktemp -d) || exit 1
trap 'rm -rf "$held"' EXIT
: >"$held/retries"
run_jobs "$jobs" try_first "${chosen[@]}" || failed=1
for test in "${chosen[@]}"; do
    [ ! -e "$held/${test##*/}" ] || try_again "$test" || failed=1
done
exit "$failed"
