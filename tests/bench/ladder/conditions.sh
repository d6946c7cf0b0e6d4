# shellcheck shell=bash disable=SC2154 # The variables belong to series.sh and lib.sh.
# conditions.sh: the conditions of the ladder. It is part of series.sh. For the rung KIND:ARGUMENT:
#
#     impose_KIND ARGUMENT     returns when the condition is over, and may put an object of JSON into $details
#     prepare_KIND             if it exists, runs before the measurement
#     restore_KIND             if it exists, runs once writes have resumed
#
# $leader is the primary, and $others are the other members. ladder.jq has the words for each kind.

SPELL_S=10    # how long lost packets and slow flushes last
CROWD_S=15    # how long clients crowd a server that has half a processor
JOB_LIMIT_S=100

# ---- hosts and links ----

impose_pause() { pause_for "$1" "$leader"; }
impose_pause_others() { pause_for "$1" "${others[@]}"; }
impose_pause_all() { pause_for "$1" "${MEMBERS[@]}"; }
impose_blackout() { black_out_for "$1"; }
impose_loss() { # percent of the packets between members
    local name
    for name in "${MEMBERS[@]}"; do
        in_net "$name" iptables -A INPUT -i eth0 ! -s "${ADDRESS[app]}" -m statistic --mode random \
            --probability "$(printf '0.%02d' "$1")" -j DROP || return 1
    done
    sleep "$SPELL_S"
    heal "${MEMBERS[@]}"
}
# A real failure shows what the tolerance costs. The cable returns early once another server takes writes.
has_moved() { [ "$(last_ack server)" != "$leader" ]; }
impose_cut() { # seconds
    unplug "$leader" || return 1
    sleep 1 # Our questions would take the processors from the failover.
    within $(($1 - 1)) has_moved >/dev/null
    plug "$leader"
}
# This is what the kernel does when memory runs out. PostgreSQL itself then ends all sessions.
impose_oom() {
    local pid
    pid=$(query "$leader" "SELECT pid FROM pg_stat_activity WHERE application_name = 'open_session'") && kill -KILL "$pid" && sleep 1
}

# ---- disks ----

impose_disk() { stall_for "$1" "$leader"; }
impose_disk_all() { stall_for "$1" "${MEMBERS[@]}"; }
impose_disk_others() { stall_for "$1" "${others[@]}"; }
# Of three servers, the second standby takes the witness's part.
impose_disk_witness() { stall_for "$1" "$leader" "${others[1]}"; }

prepare_disk_alone() { "${tool}_stop_standby" "${others[0]}" && within 60 writes_since "$(clock)"; }
impose_disk_alone() { stall_for "$1" "$leader"; }
restore_disk_alone() { "${tool}_start_standby" "${others[0]}"; }

delay_flushes() { slow_flushes "$@" && sleep "$SPELL_S" && mend_disks "${@:2}"; } # milliseconds, host...
impose_flush() { delay_flushes "$1" "$leader"; }
impose_flush_all() { delay_flushes "$1" "${MEMBERS[@]}"; }
impose_flush_cut() { slow_flushes "$1" "${MEMBERS[@]}" && sleep 3 && impose_cut 70 && mend_disks "${MEMBERS[@]}"; }

# ---- jobs on throttled disks ----

ROWS='SELECT g, lpad(md5(g::text), 480, md5((-g)::text)) AS t FROM generate_series(1, 400000) g'

print_conninfo() { # application name
    local name hosts=
    for name in "${servers[@]}"; do hosts+=${hosts:+,}${ADDRESS[$name]}; done
    echo "host=$hosts user=app dbname=app target_session_attrs=read-write application_name=$1"
}
# The server would go on with a client's statement during the next rung.
end_sessions() { # application name
    query "$(last_ack server)" "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '$1'" >/dev/null || :
}
# A job that is broken off is repeated on whichever server is the primary then.
run_job() { # MB/s, statement
    local began=$SECONDS tries=0 is_done=false
    throttle_disks "$1" "${servers[@]}"
    while ! "$is_done" && [ $((SECONDS - began)) -lt "$JOB_LIMIT_S" ]; do
        writes_flow 2000 || { sleep 0.3; continue; }
        tries=$((tries + 1))
        if in_net app timeout $((JOB_LIMIT_S + 1 + began - SECONDS)) "$PG_BIN/psql" -Xq "$(print_conninfo job)" -c "$2" \
            2>>"$work/log/job.txt"; then is_done=true; else sleep 1; fi
    done
    details="{\"job_done\": $is_done, \"job_s\": $((SECONDS - began)), \"job_tries\": $tries}"
    sleep 2 # The job's last writes are still on their way to the disks.
    mend_disks "${servers[@]}"
    end_sessions job
}

as_owner() { query "$leader" "SET ROLE app; $1" app 120; } # statements
make_table() { as_owner "CREATE TABLE IF NOT EXISTS big WITH (autovacuum_enabled = off) AS $ROWS"; }
has_replayed() { [ "$(query "$leader" "SELECT bool_and(replay_lsn >= '$1') FROM pg_stat_replication")" = t ]; } # position
await_replay() { within 120 has_replayed "$(query "$leader" 'SELECT pg_current_wal_lsn()')"; }
# A job must not pay for what was written before it. Trimming returns the memory behind deleted files.
clean_disks() {
    local name
    await_replay && query "$leader" CHECKPOINT app 120 || return 1
    for name in "${servers[@]}"; do sync -f "$work/$name" && fstrim "$work/$name" || return 1; done
}

prepare_bulk() { as_owner 'DROP TABLE IF EXISTS big' && clean_disks; }
impose_bulk() { run_job "$1" "CREATE TABLE IF NOT EXISTS big WITH (autovacuum_enabled = off) AS $ROWS"; }
prepare_index() { make_table && as_owner 'DROP INDEX IF EXISTS big_t' && clean_disks; }
impose_index() { run_job "$1" 'CREATE INDEX IF NOT EXISTS big_t ON big (t)'; }
prepare_vacuum() { make_table && as_owner 'DROP INDEX IF EXISTS big_t; DELETE FROM big WHERE g % 10 = 0' && clean_disks; }
impose_vacuum() { run_job "$1" 'VACUUM big'; }
# The update changes every page of the table.
prepare_checkpoint() {
    query "$leader" 'GRANT pg_checkpoint TO app' && make_table && clean_disks &&
        as_owner 'UPDATE big SET g = g WHERE g % 10 = 1' && await_replay
}
impose_checkpoint() { run_job "$1" CHECKPOINT; }

# Reads are not replicated, so the standby's equal disk looks idle. No cache may hold the table.
READ_PAGES=50000 READ_S=70
prepare_reads() {
    local file
    as_owner "CREATE TABLE IF NOT EXISTS cold WITH (fillfactor = 10, autovacuum_enabled = off) AS
        SELECT g::text::char(500) AS t FROM generate_series(1, $READ_PAGES) g" &&
        query "$leader" 'VACUUM FREEZE cold' app 120 && clean_disks &&
        file=$(query "$leader" "SELECT current_setting('data_directory') || '/' || pg_relation_filepath('cold')" app) &&
        dd if="$file" iflag=nocache count=0 status=none
}
impose_reads() { # operations a second
    printf '%s\n' "\\set page random(0, $READ_PAGES - 1)" \
        "SELECT length(t) FROM cold WHERE ctid = format('(%s,1)', :page)::tid" >"$work/read.sql"
    set_disk_limits "0 $1 25 0" "${servers[@]}"
    in_net app timeout $((READ_S + 20)) "$PG_BIN/pgbench" -n -c 80 -T "$READ_S" -f "$work/read.sql" "$(print_conninfo job)" \
        >>"$work/log/job.txt" 2>&1 || :
    mend_disks "${servers[@]}"
    end_sessions job
}

# ---- crowds of clients ----

run_clients() { # how many, statement, seconds
    local served
    served=$(in_net app timeout -s KILL $(($3 + 20)) /usr/bin/python3 "$LIVE_ROOT/tests/bench/ladder/clients.py" "$(print_conninfo crowd)" "$@")
    end_sessions crowd
    [ -n "$served" ] && details="{\"requests\": $served}"
}
impose_full() { run_clients 110 "SELECT pg_sleep($1)" "$1"; }
prepare_locks() { as_owner 'CREATE TABLE IF NOT EXISTS hot (n int)'; }
impose_locks() { run_clients 80 'BEGIN; LOCK hot; SELECT pg_sleep(0.2); COMMIT' "$1"; }

# Where the processor controller belongs to cgroup v1, each server gets a second cgroup there, below this script's own.
CPU_V1=$(findmnt -n -f -t cgroup -O cpu -o TARGET || :)
CPU_V1=${CPU_V1:+$CPU_V1$(sed -nE 's/^[0-9]+:([^:]*,)?cpu(,[^:]*)?://p' /proc/self/cgroup)}

limit_processor() { # server
    local group=$CPU_V1/$prefix-$1 pid
    if [ -z "$CPU_V1" ]; then
        echo +cpu >"$cgroup/cgroup.subtree_control" && echo '50000 100000' >"$cgroup/$1/cpu.max"
        return
    fi
    mkdir "$group" && echo 50000 >"$group/cpu.cfs_quota_us" || return 1
    # The agent has a real-time priority, and can enter the group only if that has a budget for it.
    [ ! -e "$group/cpu.rt_runtime_us" ] || echo 100000 >"$group/cpu.rt_runtime_us"
    for pid in $(pids_of "$1"); do echo "$pid" >"$group/cgroup.procs" || :; done 2>/dev/null
}
remove_cpu_group() { # directory
    local pid pids
    mapfile -t pids <"$1/cgroup.procs"
    for pid in "${pids[@]}"; do echo "$pid" >"$CPU_V1/cgroup.procs"; done
    # The kernel frees a removed group's budget only later, and the next rung needs it.
    [ ! -e "$1/cpu.rt_runtime_us" ] || echo 0 >"$1/cpu.rt_runtime_us"
    rmdir "$1"
} 2>/dev/null
release_processors() {
    local name
    for name in "${servers[@]}"; do
        [ ! -e "$cgroup/$name/cpu.max" ] || echo max >"$cgroup/$name/cpu.max"
        [ ! -d "$CPU_V1/$prefix-$name" ] || within 10 remove_cpu_group "$CPU_V1/$prefix-$name"
    done
}
crowd_half_processor() { # clients, statement
    local name status=0
    for name in "${servers[@]}"; do limit_processor "$name" || status=1; done
    [ "$status" != 0 ] || run_clients "$1" "$2" "$CROWD_S" || status=1
    release_processors
    return "$status"
}
impose_busy() { crowd_half_processor "$1" 'SELECT count(*) FROM (SELECT generate_series(1, 1000000)) g'; }
impose_storm() { crowd_half_processor "$1" 'SELECT count(*) FROM pg_class'; }
