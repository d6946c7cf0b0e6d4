#!/usr/bin/env bash
# How long writes are away when the site of the primary is lost, in the layouts of docs/deploy/planning.md, each commit being on two sites.
#
#     BENCH_LAYOUTS='fra:1+ams:1 fra:2+ams:2 ...'   databases by site; a witness is in a site of its own, two where two sites have an uneven number
#     BENCH_N=5                                     runs of each
#
# One line of JSON for each run goes to BENCH_OUT (build/bench/layouts.jsonl). After each run the primary is moved back, unmeasured.
. "$(dirname "$0")/../live/lib.sh"
out=${BENCH_OUT:-$LIVE_BIN/../bench/layouts.jsonl}
mkdir -p "$(dirname "$out")"
out=$(cd "$(dirname "$out")" && pwd)/$(basename "$out")

site_loss() { # layout, run: the site of db1, which is the largest
    local at ms
    primary_is db1 || pgmesh_as "$(primary)" switchover --to db1 >/dev/null || return 1
    await 60 all_settled || return 1
    at=$(clock)
    cut_site fra
    await 30 elsewhere && await 30 acks_after "${WRITER_LOGS[0]}" "$(clock)" || return 1
    read -r ms _ < <(outage "$at" "$(clock)")
    uncut_site fra
    jq -cn --arg layout "$1" --argjson run "$2" --argjson outage_ms "$ms" '{fault: "site_loss", $layout, $run, $outage_ms}' | tee -a "$out" | sed 's/^/# /'
    last_start_us=$(clock)
    await 90 all_settled
}
elsewhere() { local now; now=$(primary) && [ -n "$now" ] && [ "${SITE[$now]}" != fra ]; }
all_settled() { settled $((databases - 1)) && [ "$(field app .commit_sites.now)" = 2 ]; }

series() ( # layout: a cluster of its own
    local part site n databases=0
    live_begin layout
    for part in ${1//+/ }; do
        site=${part%:*} n=${part#*:}
        while [ "$n" -gt 0 ]; do member "db$((databases += 1))" database "$site"; n=$((n - 1)); done
    done
    member wit1 witness lux
    [ $((databases % 2)) = 0 ] || member wit2 witness lux
    member app observer -
    live_cluster --sites 2
    writer_start
    for run in $(seq "${BENCH_N:-5}"); do must "$1, run $run" site_loss "$1" "$run"; done
    prove
    exit "$failed"
)
for layout in ${BENCH_LAYOUTS:-fra:1+ams:1 fra:2+ams:1 fra:2+ams:2 fra:3+ams:2 fra:2+ams:1+par:1}; do series "$layout" || failed=1; done
exit "$failed"
