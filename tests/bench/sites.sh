#!/usr/bin/env bash
# What it costs a client to have each commit on two sites: the time of a commit, in turn on one site and on two.
#
#     BENCH_BETWEEN='1 10 50'   milliseconds from one site to the other; a commit on two waits for the way there and back
#     BENCH_SECONDS=20          seconds of each
#     BENCH_OUT=FILE            where a line of JSON for each is added
#
# Two databases are in the primary's site and one in another. One client inserts a row after the other.
. "$(dirname "$0")/../live/lib.sh"
live_begin sites
. "$(dirname "$0")/common.sh"
use_commit_library
. "$LIVE_ROOT/tests/live/lib/faults.sh"

on_sites() { # number: it is in force
    status db1 | jq -e --argjson n "$1" '.joint == null and .commit_sites.wanted == $n and .commit_sites.now == $n' >/dev/null
}
order_sites() { on_sites "$1" || { pgmesh_as app durability sites "$1" >"$work/log/durability.txt" 2>&1 && await 30 on_sites "$1"; }; }

both_follow() { is_standby db2 && is_standby db3; } # one may be all that confirms

measure() { # sites, milliseconds between them
    rm -f "$work"/log/commit.*
    in_net app "$PG_BIN/pgbench" -h "${ADDRESS[db1]}" -U app -n -c 1 -T "${BENCH_SECONDS:-20}" -f "$work/insert.sql" -l --log-prefix="$work/log/commit" app \
        >"$work/log/pgbench.txt" 2>&1 || { tail -n 5 "$work/log/pgbench.txt"; return 1; }
    awk '{ print $3 }' "$work"/log/commit.* | jq -cs --argjson sites "$1" --argjson between "$2" --arg durability "$durability" '
        sort | def rank($p): .[((length * $p / 100) | ceil) - 1] / 1000;
        {system: "pgmesh", $durability, commits_on: $sites, between_ms: $between, n: length, median_ms: rank(50), p95_ms: rank(95), max_ms: rank(100)}' >>"$out"
    tail -n 1 "$out" | sed 's/^/# /'
}

member db1 database fra
member db2 database fra
member db3 database ams
member wit1 witness lux
member wit2 witness lux
member app observer -
live_cluster --durability "$durability"
begin_with_db1 2
echo "INSERT INTO ledger VALUES (0, 'bench', '');" >"$work/insert.sql"
for between in ${BENCH_BETWEEN:-1 10 50}; do
    must "$between ms lie between the sites" bad_cable db3 --delay-ms "$between"
    must 'both standbys follow' await 60 both_follow
    for sites in 1 2; do
        must "each commit is on $sites" order_sites "$sites"
        must "$between ms, commits on $sites" measure "$sites" "$between"
    done
    good_cable db3
done
exit "$failed"
