#!/usr/bin/env bash
# Loads pgbench's tables into three servers that share this machine's disk, with default settings. It fails if that causes a
# failover or ends a session.
#
#     BENCH_GB=10      size of the tables
#     BENCH_OUT=FILE   where a line of JSON is added (build/bench/bulk_load.txt)
#
# The files are in PGMESH_LIVE_TMP (/tmp), which should be on a disk. They need up to six times the size.
. "$(dirname "$0")/../live/lib.sh"
. "$(dirname "$0")/../live/lib/stalls.sh"
out=${BENCH_OUT:-$LIVE_BIN/../bench/bulk_load.txt} gb=${BENCH_GB:-10}
mkdir -p "$(dirname "$out")"
live_begin bulk_load
. "$(dirname "$0")/load.sh"
member db1 database fra
member db2 database ams
member db3 database lux
member app observer -
live_cluster
writer_start app --every-ms 20 --connect-ms 10000 --answer-ms 120000
begin_with_db1 2
must 'a transaction is open' open_session db1

before=$(term) began=$(clock)
expect "pgbench makes tables of $gb GB" make_tables "$gb"
load_s=$((($(clock) - began) / 1000000))
expect 'the standbys catch up' await 900 whole 2
expect 'the open transaction survives' commit_session
terms=$(($(term) - before))
expect 'there was no failover' [ "$terms" = 0 ]
read -r gap_ms _ < <(outage "$began" "$(clock)")
jq -cn --argjson gb "$gb" --argjson load_s "$load_s" --argjson gap_ms "$gap_ms" --argjson new_terms "$terms" \
    '{$gb, $load_s, $gap_ms, $new_terms}' | tee -a "$out" | sed 's/^/# /'
must 'the writer ends' writers_stop
expect 'every acknowledged row is there' nothing_lost "$(primary)"
