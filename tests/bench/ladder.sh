#!/usr/bin/env bash
# The ladder: what a failover tool adds to an ordinary bad day. Each rung is a condition, such as a stall or a heavy job. It is
# put to PostgreSQL without a tool, under Patroni and under pgmesh, all with default settings.
#
#     tests/bench/ladder.sh                 measures everything
#     tests/bench/ladder.sh --plan          prints the plan of that
#     tests/bench/ladder.sh --published     measures only the rungs that the manual shows
#     tests/bench/ladder.sh PLAN            follows a plan in a file; "-" is the standard input
#
# A line of a plan is a series on a cluster of its own: the arguments of ladder/series.sh, such as "pgmesh 2 sync disk:5 cut:40".
# An empty line waits for all series above it, so that heavy rungs do not disturb those that depend on timing.
#
#     LADDER_JOBS=1        clusters at a time; each needs up to 6 GB of memory for the heavy rungs
#     LADDER_MINUTES       no rung begins after this time; by default there is no limit
#     LADDER_SETUPS        which are measured, as in the default below
#     KEEP_WAL             a size, such as 1GB: the witness of pgmesh keeps WAL; the results then go to build/bench/keep_wal
#     BENCH_OUT            gets a line of JSON as each rung ends (build/bench/ladder.jsonl); the logs go to ladder-logs beside it
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib/jobs.sh"
. "$here/describe.sh"

setups='pgmesh:2:sync patroni:2:sync none:2:sync pgmesh:3:sync pgmesh:2:strict pgmesh:3:strict pgmesh:2:async pgmesh:3:sites2'
[ -n "${BENCH_PEERS-default}" ] || setups=${setups/patroni:2:sync /}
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
        for setup in ${LADDER_SETUPS:-$setups}; do echo "${setup//:/ } $(xargs <<<"$stage")"; done
        echo
    done
}

select_published() { # filters a plan
    jq -L "$here" -Rr 'include "ladder"; split(" ") | .[:3] + (.[3:] | map(select(is_published))) | join(" ")'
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

case ${1:-} in
    --plan) print_plan; exit ;;
    --published) mapfile -t plan < <(print_plan | select_published) ;;
    '') mapfile -t plan < <(print_plan) ;;
    *) lines=$(cat -- "$1") || exit 2; mapfile -t plan <<<"$lines" ;;
esac
[ -z "${LADDER_MINUTES:-}" ] || export LADDER_DEADLINE=$((EPOCHSECONDS + LADDER_MINUTES * 60))
# A commit that is made meanwhile does not change the programs that are measured.
export BENCH_COMMIT=${BENCH_COMMIT:-$(describe_commit "$here/../..")}
failed=0 stage=()
for line in "${plan[@]}" ''; do
    [ -z "$line" ] || { stage+=("$line"); continue; }
    run_jobs "${LADDER_JOBS:-1}" run_series "${stage[@]}" || failed=1
    stage=()
done
exit "$failed"
