# shellcheck shell=bash disable=SC2154 # $work: lib.sh
# load.sh: pgbench for the jobs that replace a cluster's data. To be sourced after live_begin. The primary is always db1.
#
#     BENCH_RATE=1000      the most transactions a second

run_pgbench() { in_net app "$PG_BIN/pgbench" -h "${ADDRESS[db1]}" -U app "$@" app; } # options
make_tables() { logged pgbench.txt run_pgbench -i -q -s "$(jq -n "$1 * 68 | ceil")"; } # gigabytes

# pgbench ends when the server does, so it is started again. Short runs also let stop_load return soon.
start_load() {
    touch "$work/loaded"
    while [ -e "$work/loaded" ]; do
        run_pgbench -n -N -c 8 -T 2 -R "${BENCH_RATE:-1000}" >>"$work/log/load.txt" 2>&1 || sleep 0.2
    done &
    loader=$!
}
stop_load() { rm "$work/loaded" && wait "$loader"; }
