#!/usr/bin/env bash
# Further faults while a witness keeps WAL. CASES selects some of the functions case_*, as in CASES='full sick'.
# DEEP
# LIMIT: 900
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../witness.sh"
. "$(dirname "$0")/../lib/wal_damage.sh"
live_begin stand_in_faults
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }

# The votes stay off these disks, so that the log's disk can be sick alone.
keeping_members 64MB
must 'each voter gets a disk' make_disks db1 db2 wit1
live_cluster --durability strict
writer_start app --every-ms 20

lose_standby() { cut_power "$standby" && await 20 witness_is_alone "$leader" && writes_go_on; }
writes_stop() { await 20 not writes_flow 2000 && never 3 writes_flow 2000; }
fail_over() {
    must 'the primary loses power' cut_power "$leader"
    start "$standby"
    must 'the standby takes over' await 60 primary_is "$standby"
    must 'it has every acknowledged row' has_every_row "$standby"
    start "$leader"
}

case_restarts() {
    must 'the witness stands in' lose_standby
    kill_agent "$leader"
    must 'writes go on after a crash of the agent' writes_go_on
    kill_postmaster "$leader"
    must 'and of PostgreSQL' writes_go_on 60
    cut_power wit1 && start wit1
    must 'and after the witness has lost power' writes_go_on 60
    cut_power "$leader" wit1 && start "$leader" wit1
    must 'and after both have' writes_go_on 60
    stop "$leader" && start "$leader"
    must 'and after a restart of the service' writes_go_on 60
    fail_over
}

case_lost_wal() {
    local segment offset file size
    must 'the witness stands in' lose_standby
    sql "$leader" CHECKPOINT
    read -r segment offset < <(locate_wal "$leader" 'pg_current_wal_flush_lsn()')
    must 'it acknowledges further rows' writes_go_on
    crash "$leader"
    file=$work/$leader/data/pg_wal/$segment size=$(stat -c %s "$file")
    truncate -s "$offset" "$file" && truncate -s "$size" "$file"

    start "$leader"
    expect 'a primary that has lost them acknowledges nothing' never 15 acks_after "${WRITER_LOGS[0]}" "$last_start_us"
    start "$standby"
    must 'writes return with the standby' writes_go_on 90
    must 'every acknowledged row is there' has_every_row "$(primary)"
}

case_other_wal() {
    local segment offset file rule=(INPUT -p tcp --dport 17400 -j REJECT --reject-with tcp-reset)
    must 'the witness stands in' lose_standby
    in_net wit1 iptables -I "${rule[@]}"
    must 'writes stop while its port is closed' writes_stop
    read -r segment offset < <(locate_wal "$leader" "'$(field wit1 .witness_log.to.lsn)'::pg_lsn - 8")

    # PostgreSQL must not write that page again, or send it from memory.
    sql "$leader" "SET synchronous_commit = local;
        SELECT pg_logical_emit_message(true, 'test', repeat('x', 17000000)); CHECKPOINT" >/dev/null
    file=$work/$leader/data/pg_wal/$segment
    cp "$file" "$work/intact"
    damage_wal "$leader" "$segment" "$offset"
    in_net wit1 iptables -D "${rule[@]}"
    expect "the sender notices that the log's last bytes differ" await 20 eval \
        '[[ $(field "$leader" .witness_log.error) == *"WAL that this server lacks"* ]]'
    expect '... and acknowledges nothing' never 3 writes_flow 2000

    dd if="$work/intact" of="$file" conv=notrunc status=none
    start "$standby"
}

case_switchover() {
    must 'the witness stands in' lose_standby
    start "$standby"
    must 'the standby returns' await 60 is_protected
    must 'a switchover does not wait for the sender' logged switchover.txt pgmesh_as app switchover --to "$standby"
}

case_full() {
    must 'the witness stands in' lose_standby
    sql "$leader" "SET synchronous_commit = local;
        SELECT pg_logical_emit_message(true, 'test', repeat('x', 1000000)) FROM generate_series(1, 70)" >/dev/null
    must 'the log fills' await 30 eval '[ "$(field "$leader" .witness_log.obstacle)" = full ]'
    expect 'with a full log, strict mode waits' writes_stop
    fail_over
}

case_sync() {
    must 'the durability becomes sync' logged durability.txt pgmesh_as app durability sync
    must 'the witness stands in' lose_standby
    stall_disks wit1
    must 'a witness with a hung disk leaves the set' await 30 witness_has_left "$leader"
    must 'the primary goes on alone' writes_go_on
    sql "$leader" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 20000000))" >/dev/null
    slow_flushes 30 wit1
    expect 'a long catch-up is reported' await 40 has_logged "$leader" witness_catching_up
    mend_disks wit1
    must 'the repaired witness stands in again' await 60 witness_is_alone "$leader"
    start "$standby"
    must 'the standby returns' await 60 is_protected
    must 'the durability becomes strict' logged durability.txt pgmesh_as app durability strict
}

case_sick() {
    stall_disks wit1
    must 'an idle witness with a hung disk leaves the set' await 30 eval 'witness_has_left "$leader" && [ -z "$(field "$leader" .joint)" ]'
    crash "$leader"
    must 'a failover does not wait for its log' await 30 primary_is "$standby"
    mend_disks wit1
    start "$leader"
}

case_rollback() {
    cp -a "$work/wit1/wal" "$work/wit1/snapshot"
    must 'the witness stands in' lose_standby
    crash "$leader" wit1
    rm -r "$work/wit1/wal" && mv "$work/wit1/snapshot" "$work/wit1/wal"
    start wit1 "$standby"
    expect 'nobody takes over with a log that was rolled back' never 12 primary_is "$standby"
    start "$leader"
}

for name in ${CASES:-restarts switchover full sync sick rollback other_wal lost_wal}; do
    must "$name: the cluster is whole at first" await 90 is_protected
    must "$name: and accepts writes" writes_go_on
    "case_$name"
done
must 'the cluster is whole at the end' await 90 is_protected
prove
