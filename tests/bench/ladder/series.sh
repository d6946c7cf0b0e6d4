#!/usr/bin/env bash
# Measures rungs of the ladder on one cluster. ladder.sh describes the variables.
#
#     tests/bench/ladder/series.sh none|patroni|patroni-fastest|pgmesh 2|3 sync|strict RUNG...
#     tests/bench/ladder/series.sh pgmesh 2|3 async RUNG...
#     tests/bench/ladder/series.sh pgmesh 3 sites2 RUNG...      sync mode under "sites 2", with two of the servers in one site
#
# The cluster has two servers and a witness, or three servers, in three sites. A rung is KIND:ARGUMENT (conditions.sh). Its gap
# is the longest time without a commit, from the start of the condition until the cluster is whole again.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../live/lib.sh"
. "$here/../../live/lib/commit_library.sh"
. "$here/../../live/disks.sh"
. "$here/../../live/lib/stalls.sh"
. "$here/../../live/witness.sh"
. "$here/../describe.sh"
. "$here/../patroni_yml.sh"
. "$here/../peer.sh"
. "$here/conditions.sh"
. "$here/tools.sh"

if ! [[ "${*:1:3}" =~ ^((none|patroni|patroni-fastest|pgmesh)\ [23]\ (sync|strict)|pgmesh\ [23]\ async|pgmesh\ 3\ sites2)$ ]]; then
    echo 'usage: tests/bench/ladder/series.sh none|patroni|patroni-fastest|pgmesh 2|3 sync|strict|async|sites2 RUNG...' >&2
    exit 2
fi
system=$1 tool=${1%-fastest} standbys=$(($2 - 1)) durability=$3
for rung in "${@:4}"; do
    [[ $rung =~ ^[a-z_]+:[0-9]+(\.[0-9]+)?$ && $(type -t "impose_${rung%:*}") = function ]] ||
        { echo "ladder: there is no rung \"$rung\"" >&2; exit 2; }
done
out=${BENCH_OUT:-$LIVE_BIN/../bench/${KEEP_WAL:+keep_wal/}ladder.jsonl}
logs=$(dirname "$out")/ladder-logs/$1-$2-$3
RECOVERY_LIMIT_S=75
LIVE_POLL=0.1

query() { # server, statement, [database, [seconds]]
    as_postgres timeout "${4:-5}" "$PG_BIN/psql" -XAtq -h "$work/$1" -U postgres -d "${3:-postgres}" -c "$2" 2>>"$work/log/queries.txt"
}
last_ack() { # server, timeline or time
    local -A column=([server]=3 [timeline]=4 [time]=6)
    awk -v column="${column[$1]}" '$1 == "ack" && NF >= 6 { print $column; exit }' < <(tac "${WRITER_LOGS[0]}")
}
writes_since() { acks_after "${WRITER_LOGS[0]}" "$1"; } # microseconds
is_whole() { writes_flow 700 && "${tool}_is_whole"; }
await_whole() { within "$RECOVERY_LIMIT_S" is_whole; }
call_if_defined() { [ "$(type -t "$1")" != function ] || "$1"; }

choose_others() { # the standbys first
    local name
    others=()
    for name in "${MEMBERS[@]}"; do [ "$name" = "$leader" ] || others+=("$name"); done
}

declare -A LOG_BYTES=()
mark_logs() {
    local file
    for file in "$work"/log/*.log; do LOG_BYTES[$file]=$(stat -c %s "$file"); done
}
print_new_logs() {
    local file
    for file in "${!LOG_BYTES[@]}"; do tail -v -c "+$((LOG_BYTES[$file] + 1))" "$file"; done
    [ "$tool" != pgmesh ] || pgmesh_as "$leader" why 2>&1
}

# Sets $whole_ms, the time from the end of a condition until the cluster is whole. False if it does not recover.
await_recovery() { # kind, when the condition began
    local ended
    ended=$(clock)
    within "$RECOVERY_LIMIT_S" writes_since "$ended" && call_if_defined "restore_$1" && await_whole || return 1
    whole_ms=$((($(clock) - ended) / 1000))
    while [ $(($(clock) - ended)) -lt $(($("${tool}_reaction_s" "$1" $(((ended - $2) / 1000000))) * 1000000)) ]; do sleep 0.2; done
    await_whole
}

# False if the cluster is of no use for another rung.
measure_rung() { # rung
    local kind=${1%:*} details='{}' whole_ms=null lease_ms='' sessions_kept=true resumed=true status=0 began timeline gap_ms=0 silent_ms
    if ! { await_whole && choose_others && call_if_defined "prepare_$kind" && open_session "$leader"; }; then
        not_ok "$1: the cluster could not be prepared"
        return 1
    fi
    [ "$tool" != pgmesh ] || lease_ms=$(field "$leader" .lease_ms)
    mark_logs
    timeline=$(last_ack timeline) began=$(clock)
    "impose_$kind" "${1#*:}" || { not_ok "$1: the condition could not be imposed"; return 1; }
    await_recovery "$kind" "$began" || status=1
    commit_session || sessions_kept=false
    read -r gap_ms _ < <(outage "$began" "$(clock)")
    silent_ms=$((($(clock) - $(last_ack time)) / 1000))
    [ "$status" = 0 ] || writes_flow 2000 || resumed=false
    print_new_logs >"$logs/${1/:/-}-$EPOCHSECONDS.log"

    jq -cn --arg rung "$1" --arg tool "$system" --argjson servers "${#servers[@]}" --arg durability "$durability" \
        --argjson gap_ms "${gap_ms:-0}" --argjson silent_ms "$silent_ms" --argjson resumed "$resumed" \
        --argjson sessions_kept "$sessions_kept" --argjson failovers $(($(last_ack timeline) - timeline)) \
        --argjson whole_ms "$whole_ms" --argjson lease_ms "${lease_ms:-null}" --argjson load "$(cut -d ' ' -f 1 /proc/loadavg)" \
        --argjson details "$details" --argjson measured "$description" '
        {$rung, $tool, $servers, $durability, gap_ms: (if $resumed then $gap_ms else [$gap_ms, $silent_ms] | max end), $resumed,
         $sessions_kept, $failovers, $whole_ms, $lease_ms, $load} + $details + {$measured}' |
        tee -a "$out" | sed "s/,\"measured\".*/}/; s/^/# $SECONDS s: /"
    # What another tool does is a result, and not a failure of the measurement.
    [ "$status" = 0 ] || [ "$tool" != pgmesh ] || not_ok "$1: the cluster did not recover"
    return "$status"
}

# In strict mode the only copy commits nothing, and of three servers it has no quorum.
is_meaningful() { [ "${1%:*}" != disk_alone ] || [[ "$standbys $durability" = 1\ *sync ]]; } # rung

live_begin "ladder_$1_$2_$3"
disks_possible || { not_ok "$SKIP"; exit 1; }
[ -n "$cgroup" ] || { not_ok 'it needs cgroup v2, to pause hosts'; exit 1; }
mkdir -p "$logs"
case $system in
    patroni) use_peer; choose_timeouts default ;;
    patroni-fastest) use_peer; choose_timeouts fastest ;;
esac
description=$(describe)
mount -t tmpfs -o mode=755 none "$work/log" # A service logs to a pipe, and does not wait for this machine's disk.
member db1 database fra
if [ "$durability" = sites2 ]; then member db2 database fra; else member db2 database ams; fi
if [ "$standbys" = 2 ]; then member db3 database lux; else member wit1 witness lux "${KEEP_WAL:+keep_wal=$KEEP_WAL}"; fi
member app client -
live_network
unset 'MEMBERS[3]' # The application's host runs no member.
mapfile -t servers < <(databases)
must 'each host gets a disk' make_disks "${MEMBERS[@]}"
trap 'end_with release_disks release_processors' EXIT
set +e
must 'a cluster comes up from nothing' "${tool}_begin"
must 'the application makes its table' make_ledger "$leader"
# The writer is patient, so that it adds no outage of its own.
must 'the writer starts' writer_start app --every-ms 20 --connect-ms 10000 --answer-ms 120000

for rung in "${@:4}"; do
    [ -z "${LADDER_DEADLINE:-}" ] || [ "$EPOCHSECONDS" -lt "$LADDER_DEADLINE" ] || break
    if is_meaningful "$rung"; then
        { await_whole && "${tool}_forget"; } || { say "$rung needs a new cluster"; break; }
    fi
    echo "$rung" >>"${LADDER_BEGUN:-/dev/null}"
    is_meaningful "$rung" || continue
    measure_rung "$rung" || break
done
must 'the writer ends' writers_stop
if nothing_lost "$(last_ack server)"; then
    ok 'every acknowledged row is there'
elif [ "$tool" = pgmesh ] && [[ $durability != async || " ${*:4}" != *@(cut| pause| oom):* ]]; then # Async mode may lose rows with a host.
    not_ok 'every acknowledged row is there'
fi
exit "$failed"
