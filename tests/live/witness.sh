# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh.
# witness.sh: two database servers and a witness that keeps WAL. To be sourced after lib.sh.
#
# The conditions ask PostgreSQL, so they do not depend on what pgmesh says of itself.

keeping_members() { # [size of the log, [the observer's options]]
    member db1 database fra
    member db2 database ams
    member wit1 witness lux "keep_wal=${1:-128MB},wal_dir=$work/wit1/wal"
    member app observer - "${2:-}"
}

list_synchronous() { sql "$1" 'SHOW synchronous_standby_names' 2>/dev/null; } # primary
count_senders() { # primary, [condition]
    sql "$1" "SELECT count(*) FROM pg_stat_replication WHERE application_name LIKE 'pgmesh_witness.%' AND ${2:-true}" 2>/dev/null
}
sender_is_idle() { [ "$(count_senders "$1")" = 0 ]; }                                       # primary
sender_counts() { [ "$(count_senders "$1" "state = 'streaming' AND sync_state = 'quorum'")" = 1 ]; } # primary
witness_is_listed() { [[ $(list_synchronous "$1") == *pgmesh_witness.* && -z $(field "$1" .joint) ]]; } # primary
witness_is_alone() { [[ $(list_synchronous "$1") != *pgmesh_db* ]] && sender_counts "$1"; } # primary
witness_has_left() { local names; names=$(list_synchronous "$1") && [[ $names != *pgmesh_witness.* ]]; } # primary

# The cluster is whole, and the witness could stand in. Sets $leader and $standby.
is_protected() {
    settled 1 && leader=$(primary) && standby=$(other_than "$leader") &&
        [[ $(list_synchronous "$leader") == *"pgmesh_${standby}_"*pgmesh_witness.* && -z $(field "$leader" .joint) ]]
}
is_at_rest() { is_protected && sender_is_idle "$leader"; }
narrow_link_to() { # member, rate
    ip netns exec "$prefix-net" tc qdisc replace dev "h-$1" root tbf rate "$2" burst 32k latency 30ms
}
writes_go_on() { await "${1:-20}" acks_after "${WRITER_LOGS[0]}" "$(clock)"; } # [seconds]
# Unlike prove, this needs no standby, and lets the writer run.
has_every_row() { nothing_lost "$1" --running; } # server
