#!/usr/bin/env bash
# The ladder: what a failover tool adds to an ordinary bad day. Each rung is a condition, such as a stall or a heavy job. It is
# put to PostgreSQL without a tool, under Patroni and under pgmesh, all with default settings. Patroni also runs with its lowest timeouts.
#
#     tests/bench/ladder.sh                 measures everything
#     tests/bench/ladder.sh --plan          prints the plan of that
#     tests/bench/ladder.sh --published     measures what BENCH_OUT still lacks of the manual's table, so it resumes a run
#     tests/bench/ladder.sh PLAN            follows a plan in a file; "-" is the standard input
#
# A line of a plan is a series on a cluster of its own: the arguments of ladder/series.sh, such as "pgmesh 2 sync disk:5 cut:40".
# An empty line waits for all series above it, so that heavy rungs do not disturb those that depend on timing.
#
# The manual's table is measured in passes. The first has every cell, and the later ones repeat those that differ from "no tool"
# by more than 20 %, each time beside "no tool".
#
#     LADDER_RUNS=5        runs of such a cell
#     LADDER_RUNGS         the rows of that table that are measured; by default all
#     LADDER_JOBS=1        clusters at a time
#     LADDER_HEAVY_JOBS    the same for the heavy rungs, where each needs up to 6 GB of memory; by default LADDER_JOBS
#     LADDER_MINUTES       no rung begins after this time; by default there is no limit
#     LADDER_SETUPS        which are measured, as in the default below
#     KEEP_WAL             a size, such as 1GB: the witness of pgmesh keeps WAL; the results then go to build/bench/keep_wal
#     BENCH_OUT            gets a line of JSON as each rung ends (build/bench/ladder.jsonl); the logs go to ladder-logs beside it
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib/jobs.sh"
. "$here/describe.sh"

# The slowest come first, so that the clusters of a stage end at about the same time.
setups='none:2:sync pgmesh:2:strict pgmesh:3:sites2 pgmesh:3:strict pgmesh:3:sync pgmesh:2:sync pgmesh:2:async'
[ -z "${BENCH_PEERS-default}" ] || setups="patroni:2:sync patroni-fastest:2:sync $setups"
setups=${LADDER_SETUPS:-$setups}
out=${BENCH_OUT:-$here/../../build/bench/${KEEP_WAL:+keep_wal/}ladder.jsonl}
# The most important come first.
STAGES=(
    'blackout:1.5 pause_others:1.5 disk:20 disk_witness:5 disk:5 disk_others:5 disk_all:5 blackout:8 disk_all:20 pause:3 disk_alone:5 cut:40'
    'bulk:25 index:25 vacuum:25 checkpoint:25 bulk:125 reads:120 busy:80 storm:100 storm:300 full:10 locks:10'
    'blackout:0.2 blackout:0.4 blackout:0.8 blackout:3 pause_others:0.6 pause_others:3 pause_all:3 disk:1 disk:2 disk:3 flush:300
     disk_others:1 disk_all:1 disk_all:2 flush_all:100 flush_all:300 loss:1 loss:5 loss:10 pause:0.3 pause:0.6 pause:1 pause:10 oom:1
     flush_cut:300')

print_plan() {
    local stage setup
    for stage in "${STAGES[@]}"; do
        for setup in $setups; do echo "${setup//:/ } $(xargs <<<"$stage")"; done
        echo
    done
}

# The two light stages share their clusters, because each new one takes time.
print_next_pass() {
    local stage
    for stage in "${STAGES[0]} ${STAGES[2]}" "${STAGES[1]}"; do
        jq -L "$here" -rs --arg setups "$setups" --arg stage "$stage" --arg only "${LADDER_RUNGS:-}" --argjson runs "$runs" 'include "ladder";
            def words: [scan("\\S+")];
            ($setups | words | map(gsub(":"; " "))) as $setups
            | [lacking_cells($setups; $stage | words | map(select(is_published and ($only == "" or IN($only | words[])))); $runs)]
            | ($setups + (["none 2 sync"] - $setups))[] as $setup | map(select(startswith($setup + " ")) | words[3])
            | select(. != []) | "\($setup) \(join(" "))"' "$out" || return 1
        echo
    done
}

has_time() { [ -z "${LADDER_DEADLINE:-}" ] || [ "$EPOCHSECONDS" -lt "$LADDER_DEADLINE" ]; }

# A series ends when its cluster does not recover from a rung. The remaining rungs then get a new cluster.
run_series() { # line of the plan
    local words rungs begun count status=0
    read -ra words <<<"$1"
    rungs=("${words[@]:3}")
    begun=$(mktemp) || return 1
    while [ ${#rungs[@]} -gt 0 ] && has_time; do
        : >"$begun"
        LADDER_BEGUN=$begun run_interruptibly "$here/ladder/series.sh" "${words[@]:0:3}" "${rungs[@]}" || status=1
        count=$(wc -l <"$begun")
        [ "$count" -gt 0 ] || break
        rungs=("${rungs[@]:count}")
    done
    rm "$begun"
    [ ${#rungs[@]} -eq 0 ] || { echo "not ok ladder: ${words[*]:0:3}: not measured: ${rungs[*]}"; status=1; }
    return "$status"
}

is_heavy() { grep -qwFf <(tr ' ' '\n' <<<"${STAGES[1]}") <<<"$*"; } # lines of a plan

follow_plan() { # its text
    local line plan jobs stage=() status=0
    mapfile -t plan <<<"$1"
    for line in "${plan[@]}" ''; do
        [ -z "$line" ] || { stage+=("$line"); continue; }
        jobs=${LADDER_JOBS:-1}
        ! is_heavy "${stage[@]}" || jobs=${LADDER_HEAVY_JOBS:-$jobs}
        run_jobs "$jobs" run_series "${stage[@]}" || status=1
        stage=()
    done
    return "$status"
}

# A cell may begin to differ only when the median of "no tool" has settled, so there can be more passes than runs.
complete_published() {
    local pass plan runs=${LADDER_RUNS:-5} status=0
    [[ $runs =~ ^[1-9][0-9]*$ ]] || { echo 'ladder: LADDER_RUNS must be a positive number' >&2; return 2; }
    mkdir -p "$(dirname "$out")" && touch "$out" || return 2
    if [ "$(jq -s --arg commit "$BENCH_COMMIT" 'all(.[] | select(.rung); .measured.commit == $commit)' "$out")" != true ]; then
        echo "ladder: $out has results that are not from commit $BENCH_COMMIT; move it away, or set BENCH_OUT" >&2
        return 2
    fi

    for ((pass = 1; ; pass++)); do
        plan=$(print_next_pass) || return 2
        [ -n "$plan" ] || return "$status"
        if [ "$pass" -gt $((2 * runs)) ] || ! has_time; then break; fi

        echo "# pass $pass, after $((SECONDS / 60)) minutes: $(grep -o : <<<"$plan" | wc -l) cells"
        BENCH_OUT=$out follow_plan "$plan" || status=1
    done
    echo 'not ok ladder: the table is not complete; the same command continues it'
    return 1
}

[ -z "${LADDER_MINUTES:-}" ] || export LADDER_DEADLINE=$((EPOCHSECONDS + LADDER_MINUTES * 60))
# A commit that is made meanwhile does not change the programs that are measured.
export BENCH_COMMIT=${BENCH_COMMIT:-$(describe_commit "$here/../..")}
case ${1:-} in
    --plan) print_plan ;;
    --published) complete_published ;;
    '') follow_plan "$(print_plan)" ;;
    *) lines=$(cat -- "$1") || exit 2; follow_plan "$lines" ;;
esac
