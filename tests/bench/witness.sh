#!/usr/bin/env bash
# What a witness costs that serves many clusters, and how late its grants come. Needs root, for a network of its own; no PostgreSQL.
#
#     tests/bench/witness.sh [CLUSTERS...]       1 50 100 200
#
#   WITNESS_SECONDS=60     counted
#   WITNESS_SETTLE=10      after the clusters have served for so many seconds
#   WITNESS_DOWN=1         each cluster has a third database, whose host is down
#   WITNESS_LOSE=1         a site is lost when the counting begins: half of the clusters lose their primary, the others their standby
#   WITNESS_FOR=500        for so many clusters the last line is computed, not measured
#
# A real pgmesh-witness, one process, one --config for each cluster. Two databases of each cluster live in another process
# (herd.c): real cores, real links to the witness. Both run with real-time priority, as a witness does.
# One line of JSON for each number of clusters; `grant_us` is from the moment at which a primary sent its heartbeat until the
# witness's grant for it is there, `herd_late_us` how late the herd itself was woken. Both ends share the machine, so it bears fewer clusters
# than a witness alone. What WITNESS_FOR clusters take is computed from all that were measured, by the straight line that fits them best; a
# number at which a lease was lost or not all served is left out, for there the machine was at its end.
set -euo pipefail
cd "$(dirname "$0")/../.."
build=${PGMESH_BUILD:-build/default} seconds=${WITNESS_SECONDS:-60}
[ "$(id -u)" -eq 0 ] || { echo 'witness.sh: it needs root, for a network of its own' >&2; exit 1; }
[ -x "$build/bench/herd" ] || { echo "witness.sh: there is no $build/bench/herd (make bench-build)" >&2; exit 1; }
. tests/isolate.sh
require_isolation "$@"
durability=async
[ -z "${WITNESS_LOSE:-}" ] || durability=sync # so that a lost standby takes a vote, too
[ $# -gt 0 ] || set -- 1 50 100 200
most=$(printf '%s\n' "$@" | sort -n | tail -n 1)
work=$(mktemp -d /tmp/pgmesh-witness.XXXXXX)
witness='' herd='' realtime=(env)
! chrt -r 1 true 2>/dev/null || realtime=(chrt -r 1)
end() {
    local status=$? pid
    [ "$status" = 0 ] || tail -n 20 "$work"/*.log >&2 || :
    for pid in $herd $witness; do kill "$pid" 2>/dev/null || :; done
    wait
    rm -rf "$work"
}
trap end EXIT
trap 'exit 130' INT TERM

for ((i = 1; i <= most; i++)); do
    "$build/pgmesh" init --open-root-key --cluster "c$i" --out "$work/c$i" --durability "$durability" \
        --member "db1,database,a,127.0.0.1:$((20000 + i))" --member "db2,database,b,127.0.0.2:$((20000 + i)),data=/nowhere" \
        ${WITNESS_DOWN:+--member "db3,database,b,127.0.0.4:$((20000 + i)),data=/nowhere"} \
        --member "wit1,witness,c,127.0.0.3:$((20000 + i))" >"$work/init.txt" 2>&1 || { cat "$work/init.txt"; exit 1; }
done

ticks() { awk '{ print $14 + $15 }' "/proc/$1/stat"; } # pid: hundredths of a second of CPU
counting() { grep -q '^herd: counting' "$work/herd.log"; }
ended() { ! kill -0 "$herd" 2>/dev/null; }

measure() { # clusters
    local options=() i before after
    for ((i = 1; i <= $1; i++)); do options+=(--config "$work/c$i/wit1/node.conf"); done
    for ((i = 1; i <= $1; i++)); do
        rm -f "$work/c$i"/*/state/store.1
        for member in db1 db2 wit1; do # as it was made: each number of clusters begins anew
            [ -f "$work/c$i/$member/first" ] || cp "$work/c$i/$member/state/store" "$work/c$i/$member/first"
            cp "$work/c$i/$member/first" "$work/c$i/$member/state/store"
        done
    done
    "$build/pgmesh-witness" "${options[@]}" >"$work/witness.log" 2>&1 &
    witness=$!
    "${realtime[@]}" "$build/bench/herd" "$work" "$1" "$seconds" "${WITNESS_SETTLE:-10}" ${WITNESS_LOSE:+lose} >"$work/herd.json" 2>"$work/herd.log" &
    herd=$!
    until counting || ended; do sleep 0.1; done
    before=$(ticks "$witness")
    sleep "$((seconds - 1))"
    after=$(ticks "$witness")
    local memory descriptors late=false
    memory=$(awk '/^Pss:/ { print $2 }' "/proc/$witness/smaps_rollup")
    descriptors=$(find "/proc/$witness/fd" -mindepth 1 | wc -l)
    # A sample that was taken after the herd's end does not show the witness under its load.
    ! ended || late=true
    wait "$herd" || { cat "$work/herd.log" >&2; tail -n 20 "$work/witness.log" >&2; }
    herd=
    kill "$witness"
    wait "$witness" || :
    witness=
    jq -c --argjson late "$late" --argjson cpu "$((after - before))" --argjson s "$((seconds - 1))" \
        --argjson pss "$memory" --argjson fds "$descriptors" --argjson busy "$(awk '{ print $1 }' /proc/loadavg)" \
        'if $late then . + {sampled_late: true} else . + {cpu_percent: ($cpu / $s), cpu_percent_per_cluster: ($cpu / $s / .clusters),
              pss_kb: $pss, descriptors: $fds, load: $busy} end' "$work/herd.json"
}
# A pipeline would run measure in a subshell, and the exit trap would not know which processes to stop.
for n in "$@"; do
    measure "$n" >>"$work/results"
    tail -n 1 "$work/results"
done
jq -cs --argjson n "${WITNESS_FOR:-500}" '
    map(select(.serving == .clusters and .leases_lost == 0 and (.sampled_late | not))) as $good
    | ($good | length) as $k
    | def line(f): ($good | map(.clusters) | add / $k) as $x | ($good | map(f) | add / $k) as $y
        | ($good | map((.clusters - $x) * (.clusters - $x)) | add) as $square
        | (if $square == 0 then $y / $x else ($good | map((.clusters - $x) * (f - $y)) | add / $square) end) as $rise
        | $y + $rise * ($n - $x);
    if $k == 0 then {computed_for: $n, from: []}
    else {computed_for: $n, from: ($good | map(.clusters)), cpu_percent: (line(.cpu_percent) | round),
          pss_kb: (line(.pss_kb) | round), descriptors: (line(.descriptors) | round)} end' "$work/results"
