# shellcheck shell=bash disable=SC2154 # $work, $out: lib.sh, common.sh
# work.sh: what an ordinary server has to do while something fails. To be sourced after common.sh.
#
#     BENCH_WORK=idle       nothing but the writer; busy: two thirds of what the machine bears; full: all of it;
#                           held: little, but all that an orderly stop would wait for (tests/live/lib/held.sh);
#                           beside: nothing, with a fourth database that confirms no commits; hanging: whose PostgreSQL hangs
#     BENCH_WORK_GB=3       size of pgbench's tables
#     BENCH_WORK_CLIENTS=8  clients of pgbench
#
# The database has several gigabytes, every segment goes to an archive, and pgbench writes all the time, so that there is WAL to
# replay. pgbench tries all servers and is started again when a fault has ended its connections.

. "$LIVE_ROOT/tests/live/lib/held.sh"
load=${BENCH_WORK:-idle}
work_gb=${BENCH_WORK_GB:-3}
work_clients=${BENCH_WORK_CLIENTS:-8}
work_scale=$((work_gb * 68)) # pgbench's tables and indexes take 15 MB for each
case $load in
    idle) ;;
    busy | full | held | beside | hanging) system=$system-$load ;;
    *) not_ok "BENCH_WORK is idle, busy, full, held, beside or hanging, not \"$load\""; exit 1 ;;
esac
work_members() { case $load in beside | hanging) member db4 database ams confirms=off ;; esac; }
signal_fourth() { # signal: its PostgreSQL, and not the agent
    local pid
    for pid in $(pids_of db4); do case $(readlink "/proc/$pid/exe") in */postgres) kill "-$1" "$pid" ;; esac; done 2>/dev/null
}

work_options() { # options of pgmesh init
    case $load in idle | beside | hanging) return ;; held) held_options; return ;; esac
    printf '%s\n' --set "pg.archive_mode=on" --set "pg.archive_command=cp %p $work/archive/%f" --set pg.max_wal_size=4GB \
        --set pg.shared_buffers=512MB
}

work_servers() { # a connection string that finds the primary
    local name hosts=''
    for name in db1 db2 db3; do hosts=$hosts,${ADDRESS[$name]}; done
    echo "host=${hosts#,} user=app dbname=app target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=1000 keepalives_idle=1 keepalives_interval=1 keepalives_count=2"
}

work_tps() { # seconds: at full speed
    in_net app "$PG_BIN/pgbench" -n -c "$work_clients" -j 2 -T "$1" "$(work_servers)" 2>>"$work/log/pgbench.txt" |
        sed -n 's/^tps = \([0-9]*\).*/\1/p'
}

work_forever() { # pgbench's pace; ends with the archive
    while [ -d "$work/archive" ]; do
        in_net app "$PG_BIN/pgbench" -n -c "$work_clients" -j 2 -T 3600 "$@" "$(work_servers)" >>"$work/log/pgbench.txt" 2>&1 &
        echo $! >"$work/log/pgbench.pid"
        wait $! || :
        sleep 0.2 # a server that refuses everybody is not asked without a pause
    done
}

work_prepare() {
    case $load in
        idle) return ;;
        held) held_prepare "$(serving)"; return ;;
        beside | hanging) await 60 is_standby db4; return ;;
    esac
    local tps
    install -d -o postgres "$work/archive"
    say "pgbench makes tables of $work_gb GB"
    # A disk that is full of work takes nothing in for longer than a client would wait.
    in_net app "$PG_BIN/pgbench" -i -q -s "$work_scale" "$(work_servers | sed 's/tcp_user_timeout=[0-9]*//')" >>"$work/log/pgbench.txt" 2>&1 || return 1
    await 300 settled 2 || return 1
    tps=$(work_tps 20)
    [ "${tps:-0}" -gt 0 ] || return 1
    say "the machine bears $tps transactions a second"
    jq -cn --arg system "$system" --argjson tps "$tps" --argjson gb "$work_gb" --argjson clients "$work_clients" \
        '{$system, work: {full_tps: $tps, $gb, $clients}}' >>"$out"
    if [ "$load" = full ]; then work_forever & else work_forever -R $((tps * 2 / 3)) & fi
    disown
    # Archived segments are of no use here, and a disk is finite.
    (while [ -d "$work/archive" ]; do find "$work/archive" -type f -mmin +1 -delete 2>/dev/null; sleep 10; done) &
    disown
}

# On the server that is harmed next.
before_run() { # server
    case $load in
        hanging) signal_fourth CONT; await 60 is_standby db4 && signal_fourth STOP; return ;;
        held) ;;
        *) return 0 ;;
    esac
    let_go
    hold_subscriber "$1" && hold_session "$1" && hold_dump "$1" && hold_archive "$1"
}

work_stop() {
    case $load in
        idle | beside) return ;;
        hanging) signal_fourth CONT; return ;;
        held) let_go; return ;;
    esac
    rm -rf "$work/archive"
    kill "$(cat "$work/log/pgbench.pid")" 2>/dev/null || :
}
