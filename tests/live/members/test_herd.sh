#!/usr/bin/env bash
# One witness process votes for many clusters: each of their primaries gets its lease from it and keeps it, whatever the others do. Real cores in one
# process (tests/bench/herd.c), no PostgreSQL.
. "$(dirname "$0")/../lib.sh"
live_begin herd
cd "$LIVE_ROOT"
clusters=24
must 'the herd is built (make bench-build)' [ -x "$LIVE_BIN/bench/herd" ]
PGMESH_BUILD=$LIVE_BIN WITNESS_SECONDS=3 WITNESS_SETTLE=1 tests/bench/witness.sh "$clusters" >"$work/log/herd.json" 2>"$work/log/herd.log" || :
counted() { jq -es ".[0] | $1" "$work/log/herd.json" >/dev/null 2>&1; }
expect "$clusters primaries serve by its vote" counted ".serving == $clusters"
expect 'and are answered all the time' counted ".grant_us.n > 10 * $clusters"

# A site is lost, so that all clusters vote at once; the first one cannot, for its store never gets written.
# The lease is long: one process plays all 48 databases, and on a busy machine their primaries would move before the loss.
member lux witness lux
live_network
configs=()
for ((i = 1; i <= clusters; i++)); do
    "$LIVE_BIN/pgmesh" init --open-root-key --cluster "c$i" --set lease=3s --out "$work/c$i" --member "db1,database,a,127.0.0.1:$((20000 + i))" \
        --member "db2,database,b,127.0.0.2:$((20000 + i)),data=/nowhere" --member "wit1,witness,c,127.0.0.3:$((20000 + i))" >>"$work/log/init.txt" 2>&1
    configs+=(--config "$work/c$i/wit1/node.conf")
done
on_host lux "$LIVE_BIN/pgmesh-witness" "${configs[@]}" </dev/null >"$work/log/lux.log" 2>&1 &
WRITER_PIDS+=($!)
disown
view_of() { "$LIVE_BIN/pgmesh" members --timeout 2 --output json --control "$work/c$1/wit1/state/control.sock" 2>/dev/null; } # number of a cluster
answers() { view_of "$1" | jq -e '.members | length == 3' >/dev/null; }
must 'the witness has started' await 60 answers "$clusters"
mkfifo "$work/c1/wit1/state/store.tmp" # to open it is to wait for a reader
on_host lux "$LIVE_BIN/bench/herd" "$work" "$clusters" 600 2 lose </dev/null >"$work/log/lose.txt" 2>&1 &
WRITER_PIDS+=($!)
disown
took_over() { # in every other cluster but the first
    local i
    for ((i = 3; i <= clusters; i += 2)); do
        "$LIVE_BIN/pgmesh" status --output json --control "$work/c$i/wit1/state/control.sock" 2>/dev/null | jq -e '.primary == "db2"' >/dev/null || return 1
    done
}
expect "one cluster's disk hangs: the others take over by the witness's votes" await 60 took_over
expect 'that one still answers meanwhile' await 10 answers 1
timeout 20 cat "$work/c1/wit1/state/store.tmp" >/dev/null # a pipe cannot be flushed
expect 'its vote fails, which is told' await 20 grep -q 'store-failed' "$work/log/lux.log"
expect 'and it starts anew' await 30 answers 1
