#!/usr/bin/env bash
# What a test restore and a scrub add to the 99th percentile of commit latency, and whether they cause a failover. Both run at
# their default rates. The machine's speed drifts, so one pgbench run is divided into short phases. The primary scrubs again and
# again, and between its scrubs a test restore is suspended and resumed every few seconds. After that, the standby scrubs too.
#
#     BENCH_DISKS='machine slow'   this machine's disk (PGMESH_LIVE_TMP), and the ladder's at 25 MB/s and 300 operations a second
#     BENCH_SECONDS=330            length of the run
#     BENCH_WAIT=600               how long the test restore may take after that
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
. "$(dirname "$0")/common.sh"
. "$(dirname "$0")/load.sh"
. "$(dirname "$0")/../live/pgbackrest.sh"
disks=$1 rate=${BENCH_RATE:-300} phase_s=3 bytes_read=0

schedule() {
    logged schedule.txt pgmesh_as db1 backup schedule full --cron '0 2 29 2 *' --command 'pgbackrest --stanza=orders --type=full backup' "$@"
}
# A server in use recycles its WAL segments. A new one creates them, and the few stalls that this causes would decide the result.
add_segments() { # server
    local name file i bytes
    bytes=$(sql db1 "SELECT pg_size_bytes(current_setting('wal_segment_size'))")
    name=$(sql db1 'SELECT pg_walfile_name(pg_current_wal_insert_lsn())')
    for i in $(seq $(((112 << 20) / bytes))); do
        printf -v file '%s/pg_wal/%s%08X' "$work/$1/data" "${name:0:16}" $((16#${name:16} + i))
        [ -e "$file" ] || as_postgres dd if=/dev/zero of="$file" bs="$bytes" count=1 conv=fsync status=none || return 1
    done
}

# The functions below start no process, because that would disturb the measurement.
nap() { read -rt "$1" <>"$work/log/nap" || :; } # seconds
# A scrub bypasses the cache, so the kernel counts what it reads.
is_scrubbing() {
    local agent key value before=$bytes_read
    bytes_read=0
    for agent in "${agents[@]}"; do
        while read -r key value; do [ "$key" != read_bytes: ] || bytes_read=$((bytes_read + value)); done <"/proc/$agent/io"
    done
    [ "$bytes_read" -gt "$before" ]
}
has_stopped_children() { # pid
    local children=() child state
    read -ra children <"/proc/$1/task/$1/children" || :
    for child in "${children[@]}"; do
        read -r _ _ state _ <"/proc/$child/stat" && [ "$state" = T ] || return 1
    done
    [ ${#children[@]} -gt 0 ]
} 2>/dev/null
# The test restore stops its programs in order to limit their rate. If it is suspended at such a moment, they stay stopped.
suspend_test() {
    kill -STOP "$tester" 2>/dev/null || return 0
    has_stopped_children "$tester" || { kill -CONT "$tester"; return 1; }
}
# Prints the end of each tick, in microseconds, and what ran during it.
list_phases() {
    local kind is_suspended=0
    while [ -e "$work/log/measuring" ]; do
        nap 0.2
        kind=none
        [ "$is_suspended" = 1 ] || [ ! -e "/proc/$tester" ] || kind=test_restore
        if is_scrubbing; then [ "$kind" = none ] && kind=scrub || kind=both; fi
        echo "${EPOCHREALTIME/./} $kind"
        if [ "$kind" = scrub ] || [ "$kind" = both ] || [ $((EPOCHSECONDS / phase_s % 2)) = 0 ]; then
            [ "$is_suspended" = 1 ] || ! suspend_test || is_suspended=1
        else
            kill -CONT "$tester" 2>/dev/null || :
            is_suspended=0
        fi
    done
    kill -CONT "$tester" 2>/dev/null || :
}
# A transaction belongs to the tick in which it was due. Its latency includes the time for which it was behind its schedule.
list_latencies() { # kind
    awk '{ printf "%.0f %d\n", $5 * 1e6 + $6 - $3, $3 }' "$work"/log/latency.* | sort -rn - "$work/log/phases" |
        awk -v wanted="$1" '$2 ~ /[a-z]/ { kind = $2; next } kind == wanted { print $1, $2 }'
}
# The percentiles of odd and of even phases show how much of a difference is chance.
report() { # kind
    list_latencies "$1" | jq -Rcn --arg disks "$disks" --arg background "$1" --argjson rate "$rate" --argjson phase "$phase_s" '
        def at($share): map(.[1]) | sort | (.[length * $share | floor] // 0) / 1000;
        [inputs | split(" ") | map(tonumber)] | {$disks, $background, $rate, commits: length, p50_ms: at(0.5), p99_ms: at(0.99),
            halves_p99_ms: (group_by((.[0] / 2e6 / $phase | floor) % 2) | map(at(0.99)))}' | tee -a "$out" | sed 's/^/# /'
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
live_init "${with_pgbackrest[@]}" --set scrub_every=30s
[ "$disks" != slow ] || move_votes_to_disks db1 db2 wit1
start_all
must 'a cluster comes up' await 90 whole 1
begin_with_db1 1
must 'the application has a database' make_ledger db1
must 'the stanza is created' backrest stanza-create
must 'pgbench makes its tables' make_tables 0.025
must 'a backup is taken' eval 'schedule --now && await 120 eval "[ -n \"\$(field db1 .backup.last_success)\" ]"'
must 'WAL segments are ready for use' eval 'add_segments db1 && add_segments db2'
sql db2 CHECKPOINT
sync -f "$work/db1" "$work/db2"
[ "$disks" != slow ] || throttle_disks 25 db1 db2 wit1
before=$(term) agents=("$(agent_of db1)" "$(agent_of db2)")
must 'a test restore begins' eval 'schedule --test-every 7d && await 30 test -e "$work/db2/data.pgmesh-test"'
tester=$(pgrep -f "^[^ ]*pgmesh-node --config $work/mesh/db2/node.conf --upgrade")
mkfifo "$work/log/nap"
touch "$work/log/measuring"
list_phases >"$work/log/phases" &
watcher=$!
expect 'pgbench runs' logged pgbench.txt run_pgbench -n -N -c 8 -R "$rate" -T "${BENCH_SECONDS:-330}" -l --log-prefix="$work/log/latency"
rm "$work/log/measuring"
wait "$watcher"
for kind in none scrub test_restore; do
    report "$kind"
    expect "at least 1,000 commits were timed with background work: $kind" [ "$(list_latencies "$kind" | wc -l)" -ge 1000 ]
done
expect 'the machine kept up with the rate' awk '$3 < 1e5 { n++ } END { exit 2 * n < NR }' "$work"/log/latency.*
expect 'there was no failover' [ "$(term)" = "$before" ]
expect 'the test restore has succeeded' await "${BENCH_WAIT:-600}" grep -q restore_test_succeeded "$work/log/db2.log"
exit "$failed"
