#!/usr/bin/env bash
# What a test restore and a scrub add to the 99th percentile of commit latency, and whether they cause a failover. pgbench
# runs at a fixed rate, in turns without background work and with each kind, all at their default rates. The primary scrubs in
# odd turns, and the standby in even ones. The test restore has one turn, which lasts from its start to its end.
#
#     BENCH_DISKS='machine slow'   this machine's disk (PGMESH_LIVE_TMP), and the ladder's at 25 MB/s and 300 operations a second
#     BENCH_N=2                    turns without background work, and with a scrub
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
set_scrub() { # interval
    local agent
    agent=$(agent_of "$scrubber")
    sed -i "s/^scrub_every = .*/scrub_every = $1/" "$work/mesh/$scrubber/node.conf"
    "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$scrubber")" && await 30 has_other_agent "$scrubber" "$agent" && await 30 whole 1
}
is_scrubbing() { [ "$(field "$scrubber" .server.scrub)" = running ]; }
# A scrub bypasses the cache, so the kernel counts what it reads. Asking pgmesh would disturb the measurement.
has_read_more() {
    local key value before=$bytes_read
    while read -r key value; do [ "$key" != read_bytes: ] || bytes_read=$value; done <"/proc/$scrubbing_agent/io"
    [ "$bytes_read" -gt "$before" ]
}
begin_none() { :; }
is_busy_none() { :; }
end_none() { :; }
begin_test_restore() { schedule --test-every 7d && await 30 has_copy; }
is_busy_test_restore() { has_copy; }
end_test_restore() { not has_copy; }
begin_scrub() { set_scrub 1s && await 30 is_scrubbing && scrubbing_agent=$(agent_of "$scrubber") bytes_read=0 && has_read_more; }
is_busy_scrub() { has_read_more; }
end_scrub() { set_scrub 0ms; }

# Prints each second, as pgbench logs it, in which the work was going on.
list_busy_seconds() { # kind
    while [ -e "$work/log/measuring" ] && sleep 0.5; do ! "is_busy_$1" || echo "$EPOCHSECONDS"; done
}
take_turn() { # kind, number
    local before watcher until=$((SECONDS + 180)) scrubber=db$((2 - $2 % 2))
    before=$(term)
    "begin_$1" || return 1
    touch "$work/log/measuring"
    list_busy_seconds "$1" >>"$work/log/busy.$1" &
    watcher=$!
    # The logged latency includes the time for which a transaction was behind its schedule.
    while :; do
        logged pgbench.txt run_pgbench -n -N -c 8 -R "$rate" -T "${BENCH_SECONDS:-8}" -l --log-prefix="$work/log/latency.$1.$2" || sleep 1
        if ! has_copy || [ "$SECONDS" -ge "$until" ]; then break; fi
    done
    rm "$work/log/measuring"
    wait "$watcher"
    failovers[$1]=$((failovers[$1] + $(term) - before))
    primary_is db1 || begin_with_db1 1
    "end_$1"
}
# A test restore or a scrub may end before its turn does, and later commits would flatter it.
list_busy_latencies() { awk 'NR == FNR { busy[$1]; next } $5 in busy { print $3 }' <(echo 0; cat "$work/log/busy.$1") "$work/log/latency.$1".*; } # kind
was_mostly_busy() { [ $((2 * $(list_busy_latencies "$1" | wc -l))) -gt "$(cat "$work/log/latency.$1".* | wc -l)" ]; }                              # kind
report() { # kind
    list_busy_latencies "$1" | jq -cs --arg disks "$disks" --arg background "$1" --argjson rate "$rate" \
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
must 'pgbench makes its tables' make_tables 0.1
must 'a backup is taken' eval 'schedule --now && await 120 eval "[ -n \"\$(field db1 .backup.last_success)\" ]"'
sql db2 CHECKPOINT
sync -f "$work/db2"
[ "$disks" != slow ] || throttle_disks 25 db1 db2 wit1
for run in $(seq "$runs"); do
    for kind in none scrub; do must "turn $run with background work: $kind" take_turn "$kind" "$run"; done
    [ "$run" != 1 ] || must 'a turn with a whole test restore' take_turn test_restore 1
done
expect 'the test restore has succeeded' await 10 grep -q restore_test_succeeded "$work/log/db2.log"
for kind in none test_restore scrub; do
    must "most commits were timed with background work: $kind" was_mostly_busy "$kind"
    report "$kind"
    expect "no failover with background work: $kind" [ "${failovers[$kind]}" = 0 ]
done
exit "$failed"
