#!/usr/bin/env bash
# What a test restore and a scrub add to the 99th percentile of commit latency, and whether they cause a failover. pgbench
# runs at a fixed rate, in turns without background work and with each kind, all at their default rates.
#
#     BENCH_DISKS='machine slow'   this machine's disk (PGMESH_LIVE_TMP), and the ladder's at 25 MB/s and 300 operations a second
#     BENCH_N=2                    turns of each kind
#     BENCH_SECONDS=8              length of a turn
#     BENCH_RATE                   transactions a second: 300, and 30 on the slow disks
#     BENCH_OUT=FILE               where a line of JSON for each disk and kind is added
if [ $# = 0 ]; then
    status=0
    for disks in ${BENCH_DISKS:-machine slow}; do "$0" "$disks" || status=1; done
    exit "$status"
fi
. "$(dirname "$0")/../live/lib.sh"
. "$(dirname "$0")/../live/disks.sh"
live_begin "background_$1"
BENCH_N=${BENCH_N:-2}
. "$(dirname "$0")/common.sh"
. "$(dirname "$0")/load.sh"
. "$(dirname "$0")/../live/pgbackrest.sh"
disks=$1 rate=${BENCH_RATE:-300}
declare -A failovers=([none]=0 [test_restore]=0 [scrub]=0)

schedule() {
    logged schedule.txt pgmesh_as db1 backup schedule full --cron '0 2 29 2 *' --command 'pgbackrest --stanza=orders --type=full backup' "$@"
}
has_copy() { [ -e "$work/db2/data.pgmesh-test" ]; }
is_scrubbing() { [[ $(field db1 .server.scrub)$(field db2 .server.scrub) == *running* ]]; }
set_scrub() { # interval
    local name agent
    for name in db2 db1; do
        agent=$(agent_of "$name")
        sed -i "s/^scrub_every = .*/scrub_every = $1/" "$work/mesh/$name/node.conf"
        "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$name")" && await 30 has_other_agent "$name" "$agent" && await 30 whole 1 || return 1
    done
}
begin_none() { :; }
end_none() { :; }
begin_test_restore() { schedule --test-every 1s && await 30 has_copy; }
end_test_restore() { schedule && await 30 not has_copy; }
begin_scrub() { set_scrub 1s && await 30 is_scrubbing; }
end_scrub() { set_scrub 0ms; }

take_turn() { # kind, number
    local before
    before=$(term)
    "begin_$1" || return 1
    # The logged latency includes the time for which a transaction was behind its schedule.
    logged pgbench.txt run_pgbench -n -N -c 8 -R "$rate" -T "${BENCH_SECONDS:-8}" -l --log-prefix="$work/log/latency.$1.$2" || :
    failovers[$1]=$((failovers[$1] + $(term) - before))
    primary_is db1 || begin_with_db1 1
    "end_$1"
}
report() { # kind
    cat "$work/log/latency.$1".* | cut -d' ' -f3 | jq -cs --arg disks "$disks" --arg background "$1" --argjson rate "$rate" \
        --argjson failovers "${failovers[$1]}" 'sort | {$disks, $background, $rate, commits: length, p50_ms: (.[length / 2 | floor] / 1000),
        p99_ms: (.[length * 0.99 | floor] / 1000), $failovers}' | tee -a "$out" | sed 's/^/# /'
}

member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
mount -t tmpfs -o mode=755 none "$work/log"
if [ "$disks" = slow ]; then
    disks_possible || { not_ok "$SKIP"; exit 1; }
    must 'each host gets a disk' make_disks db1 db2 wit1
    rate=${BENCH_RATE:-30}
fi
pgbackrest_configure db1 db2
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y/' "$work"/db[12]/pgbackrest.conf
live_network
live_init "${with_pgbackrest[@]}" --set scrub_every=0ms
[ "$disks" != slow ] || move_votes_to_disks db1 db2 wit1
start_all
must 'a cluster comes up' await 90 whole 1
begin_with_db1 1
must 'the application has a database' make_ledger db1
must 'the stanza is created' backrest stanza-create
must 'pgbench makes its tables' make_tables 0.15
must 'a backup is taken' eval 'schedule --now && await 120 eval "[ -n \"\$(field db1 .backup.last_success)\" ]"'
sql db2 CHECKPOINT
sync -f "$work/db2"
[ "$disks" != slow ] || throttle_disks 25 db1 db2 wit1
for run in $(seq "$runs"); do
    for kind in none test_restore scrub; do must "turn $run with background work: $kind" take_turn "$kind" "$run"; done
done
for kind in none test_restore scrub; do
    report "$kind"
    expect "no failover with background work: $kind" [ "${failovers[$kind]}" = 0 ]
done
exit "$failed"
