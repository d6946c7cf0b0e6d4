#!/usr/bin/env bash
# In sync mode, a primary goes on alone once the witness log is full or cut off. A forced failover then keeps what the log has, but
# does not wait for a log that it cannot read.
# DEEP
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin forced_full
keeping_members 8MB
live_cluster --durability sync --set lease=2s

lose_primary_after_full_log() { # name of a table that only the log gets
    must 'a whole cluster lists the witness' await 60 is_protected
    crash "$standby"
    must 'the witness stands in' await 20 witness_is_alone "$leader"
    sql "$leader" "CREATE TABLE $1 ()"
    sql "$leader" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 1000000)) FROM generate_series(1, 10)" >/dev/null
    must 'the full log is no longer listed' await 20 witness_has_left "$leader"
    crash "$leader"
}
force_failover() {
    logged failover.txt pgmesh_as "$standby" failover --to "$standby" --allow-data-loss --cluster live \
        --term "$(field "$standby" .term)" || primary_is "$standby"
}

lose_primary_after_full_log saved
start "$standby"
must 'a failover is forced' await 40 force_failover
expect 'it keeps the commit that the witness has acknowledged' sql "$standby" 'TABLE saved'

start "$leader"
must 'the witness is listed again' await 60 is_protected
crash "$standby"
must 'and stands in' await 20 witness_is_alone "$leader"
sql "$leader" 'CREATE TABLE before_cut ()'
in_net wit1 iptables -A INPUT -s "${ADDRESS[$leader]}" -p tcp --dport 17400 -j DROP
sql "$leader" 'CREATE TABLE after_cut ()'
crash "$leader"
heal wit1
start "$standby"
must 'a failover is forced after the log was cut off' await 40 force_failover
expect 'it keeps what that log has, too' sql "$standby" 'TABLE before_cut'

start "$leader"
lose_primary_after_full_log lost
in_net wit1 iptables -A INPUT -p tcp --syn ! --dport 7400 -j DROP
start "$standby"
expect 'a log that cannot be read does not prevent a forced failover' await 60 force_failover
