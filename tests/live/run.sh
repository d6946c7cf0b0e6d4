#!/usr/bin/env bash
# `make live`: tests with real PostgreSQL servers; each makes and removes its own hosts.
#
#     tests/live/run.sh              all regular tests, several at a time, the longest first (durations.txt)
#     tests/live/run.sh --core       only those that say `# CORE`: what every release of PostgreSQL and Debian must pass
#     tests/live/run.sh --rest       all the others; --long those of them that say `# LONG`
#     tests/live/run.sh --area AREA  those in tests/live/AREA
#     tests/live/run.sh --deep       the tests that say `# DEEP`, which like those with `# ONLY WHEN NAMED` are not regular
#     tests/live/run.sh --share N    a tenth of the deep tests; any ten consecutive numbers cover them all
#     tests/live/run.sh --rest --share N     both sets, in one queue
#     tests/live/run.sh NAME...      test_copies.sh, or every test with `copies` in its name, one after another
#
# With --released as the first argument, the tests run on the programs of the last release, or with --released=COMMIT on
# those of that commit.
#
# LIVE_JOBS        tests at a time; by default one for each processor and one more
# LIVE_TIMEOUT     seconds of an idle machine for each test; by default what its line `# LIMIT: N` says, or 150
# LIVE_RETRY=1     a test that fails is run once more alone, and is listed as FLAKY if it then passes;
#                  a failure that concerns rows or two primaries is never retried
# PGMESH_LIVE_TMP  where the files lie; by default /dev/shm if it has room, and /tmp for a test that says `# DISK`
#
# Logs of a test that failed are kept in build/default/live-logs/.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
. tests/lib/jobs.sh
export PGMESH_BUILD=${PGMESH_BUILD:-build/default}

# At the 200 rows a second of the benchmarks, the writer of each test takes a fifth of a processor.
export WRITER_EVERY_MS=${WRITER_EVERY_MS:-30}

MEMORY_PER_TEST_MB=1200
# The library prints "# UNSAFE" when the ledger is wrong. The words cover what a test checks by itself.
NEVER_RETRIED='^# UNSAFE|^not ok [^:]*: .*\b(rows?|acknowledge[ds]?|nothing (is |was )?lost|(one|second) primary|primaries)\b'

name_of() { # file
    local name=${1##*/test_}
    echo "${name%.sh}"
}
limit_of() { sed -n 's/^# LIMIT: //p' "$1" | grep . || echo 150; } # file
repeat_command() { echo "${LIVE_REPEAT:+$LIVE_REPEAT }tests/live/run.sh ${released:+$released }${1##*/}"; } # file
memory_mb() { awk '$1 == "MemAvailable:" { print int($2 / 1024) }' /proc/meminfo; }

# More clusters would starve each other of processor time, and a starved primary is rightly replaced.
default_jobs() {
    local jobs=$(($(nproc) + 1)) fit=$(($(memory_mb) / 600))
    jobs=$((jobs > 12 ? 12 : jobs))
    echo $((fit < 1 ? 1 : fit < jobs ? fit : jobs))
}

# In memory a flush costs nothing, and one test's base backup does not stall the commits of another.
fits_in_memory() { # tests at a time
    [ "$(memory_mb)" -ge $(($1 * MEMORY_PER_TEST_MB + 2000)) ] &&
        PGMESH_LIVE_TMP=/dev/shm bash -c '. tests/live/lib.sh; LIVE_ROOM_MB=$0; live_room' $(($1 * MEMORY_PER_TEST_MB)) >/dev/null
}

run_test() { # file
    local limit=${LIVE_TIMEOUT:-$(limit_of "$1")} began=${EPOCHREALTIME/[.,]/} folder=$fast_folder share=${LIVE_SHARE:-} status=0
    ! grep -q '^# DISK' "$1" || folder=${PGMESH_LIVE_TMP:-/tmp}
    grep -qx '# DIVIDED' "$1" || share=''
    run_interruptibly env PGMESH_LIVE_TMP="$folder" LIVE_SHARE="$share" tests/lib/patience.sh "$limit" "$1" || status=$?
    case $status in
        0 | 1) ;;
        124 | 137) echo "not ok $(name_of "$1"): not finished within $limit s" ;;
        *) echo "not ok $(name_of "$1"): exit status $status" ;;
    esac
    print_duration "$began" "$(repeat_command "$1")"
    return "$status"
}

# A test has passed only if it says so. Another program's output may stand before a failure in its line.
run_judged() { # file, file for its output
    local status=0
    run_test "$1" >"$2" 2>&1 || status=1
    sed -i -E "s/^([^#]+)(not ok $(name_of "$1"): )/\1\n\2/" "$2"
    grep -qE '^(not )?ok ' "$2" || sed -i "\$i not ok $(name_of "$1"): it printed no result" "$2"
    [ "$status" = 0 ] && ! grep -q '^not ok ' "$2"
}

# The output of a failure that may be retried is held back until the second run has shown how it counts.
try_first() { # file
    local output=$held/${1##*/} status=0
    ! print_passed "${1##*/}" || return 0
    run_judged "$1" "$output" || status=1
    [ "$status" = 0 ] || grep -qE "$NEVER_RETRIED" "$output" || return 0
    [ "$status" != 0 ] || keep_passed "${1##*/}" "$output"
    cat "$output"
    rm "$output"
    return "$status"
}

# Whoever reads the summary may not have the logs. The line before a failure usually has its reason.
explain_failure() { # file with the output
    awk '/^not ok / && !failures++ { printf "%s%s", substr($0, 8), before }
        failures == 1 && / (\+takeover|guard_late) / { printf " (%s)", substr($0, 3, 160) }
        { before = /^(ok |$)/ ? "" : " (" substr($0, 1, 160) ")" }' "$1"
}

try_again() { # file
    local first=$held/${1##*/} second=$held/second name logs
    name=$(name_of "$1")
    logs=${PGMESH_LIVE_LOGS:-$PGMESH_BUILD/live-logs}/$name
    rm -rf "$logs.first"
    [ ! -d "$logs" ] || mv "$logs" "$logs.first"
    sed 's/^/# first run: /' "$first"
    if ! run_judged "$1" "$second" || ! grep -qP '^ok (?!.*# SKIP)' "$second"; then
        cat "$second"
        return 1
    fi
    cat "$second"
    echo "FLAKY $(repeat_command "$1"): $(explain_failure "$first") (logs: $logs.first)"
}

sets_of() { # file
    if grep -q '^# ONLY WHEN NAMED' "$1"; then
        return
    elif grep -qE '^# DEEP\b' "$1"; then
        echo deep
    elif grep -qx '# CORE' "$1"; then
        echo all core
    elif grep -qx '# LONG' "$1"; then
        echo all rest long
    else
        echo all rest
    fi
}

# A test that has not been measured yet is assumed to take as long as it may.
duration_of() { # file
    awk -v test="${1##*/}" '$1 == test { print $2 }' tests/live/durations.txt | grep . || limit_of "$1"
}

choose_set() { # set, files...
    local test
    for test in "${@:2}"; do
        [[ " $(sets_of "$test") " != *" $1 "* ]] || echo "$test"
    done
}

sort_longest_first() { # files on stdin
    local test
    while read -r test; do echo "$(duration_of "$test") $test"; done | sort -k 1,1nr -k 2 | cut -d ' ' -f 2
}

# Each test goes to the share that is the shortest so far, so that no commit's run takes much longer than another's.
deal_share() { # files on stdin, the longest first
    local test share shortest seconds=(0 0 0 0 0 0 0 0 0 0)
    while read -r test; do
        shortest=0
        for share in "${!seconds[@]}"; do
            [ "${seconds[share]}" -ge "${seconds[shortest]}" ] || shortest=$share
        done

        seconds[shortest]=$((seconds[shortest] + $(duration_of "$test")))
        [ "$shortest" != $((LIVE_SHARE % 10)) ] || echo "$test"
    done
}

# A test that says `# DIVIDED` is too long for one share. It runs in each, and takes its own tenth with take_share.
choose_share() {
    local deep
    mapfile -t deep < <(choose_set deep tests/live/*/test_*.sh | sort_longest_first)
    grep -lx '# DIVIDED' "${deep[@]}"
    grep -Lx '# DIVIDED' "${deep[@]}" | deal_share
}

# The clients, checkers and fault injectors stay those of this tree, because the tests are written for them.
use_released_programs() { # [commit]
    local tree own mixed
    tree=$(tests/released.sh "$1") && own=$(realpath "$PGMESH_BUILD") || return 1
    mixed=${own%/*}/${tree##*/}

    mkdir -p "$mixed" && cp -pu "$tree"/build/default/pgmesh* "$mixed" && ln -sf "$own"/{live,bench} "$mixed" || return 1
    PGMESH_BUILD=$mixed
}

# A build inside a test would take the processors from the tests beside it. If it fails here, that test reports the reason.
build_releases() { # files...
    local commit
    for commit in $(sed -n 's/^# RELEASE: //p' "$@" </dev/null | sort -u); do
        run_interruptibly tests/released.sh "${commit#last}" >/dev/null || :
    done
}

released=
if [[ ${1:-} =~ ^--released(=(.+))?$ ]]; then
    released=$1
    use_released_programs "${BASH_REMATCH[2]}" || exit 1
    shift
fi

chosen=()
jobs=${LIVE_JOBS:-$(default_jobs)}
case ${1:---all} in
    --all | --core | --long | --rest | --deep | --share)
        set=${1:---all}
        [ "$set" = --share ] || set -- "${@:2}"
        if [ "${1:-}" = --share ]; then
            [[ ${2:-} =~ ^[0-9]+$ ]] || { echo 'not ok live: --share needs a number'; exit 1; }
            export LIVE_SHARE=$((10#$2))
        fi
        mapfile -t chosen < <({
            choose_set "${set#--}" tests/live/*/test_*.sh
            [ "${1:-}" != --share ] || choose_share
        } | sort_longest_first)
        ;;
    --area)
        found=("tests/live/${2:-}"/test_*.sh)
        [ -e "${found[0]}" ] || { echo "not ok live: no area is called \"${2:-}\""; exit 1; }
        mapfile -t chosen < <(choose_set all "${found[@]}" | sort_longest_first)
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
[ "${#chosen[@]}" -gt 0 ] || { echo "not ok live: ${set:-$*} selects no test"; exit 1; }

fast_folder=${PGMESH_LIVE_TMP:-/tmp}
if ! why=$(bash -c '. tests/live/lib.sh; live_possible'); then
    [ "${CI:-}" != true ] || { echo "not ok live: $why"; exit 1; }
    possible=()
    for test in "${chosen[@]}"; do
        if grep -q '^# NO CLUSTER' "$test"; then possible+=("$test"); else echo "ok $(name_of "$test") # SKIP $why"; fi
    done
    chosen=("${possible[@]}")
elif [ -z "${PGMESH_LIVE_TMP:-}" ] && fits_in_memory "$jobs"; then
    fast_folder=/dev/shm
fi

[ "$jobs" = 1 ] || build_releases "${chosen[@]}"
if [ "${LIVE_RETRY:-0}" != 1 ]; then
    run_jobs "$jobs" run_test "${chosen[@]}"
    exit
fi
failed=0
held=$(mktemp -d) || exit 1
trap 'rm -rf "$held"' EXIT
run_jobs "$jobs" try_first "${chosen[@]}" || failed=1
for test in "${chosen[@]}"; do
    [ ! -e "$held/${test##*/}" ] || try_again "$test" || failed=1
done
exit "$failed"
