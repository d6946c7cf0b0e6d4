#!/usr/bin/env bash
# Does the chart's lease cause needless failovers when the processors are overloaded? Leaves a cluster with a light writer alone.
#
#     PRESSURE_MINUTES=60
#     PRESSURE_LOOPS=N          busy processes that it starts (default: eight for each processor); 0 if the machine is busy anyway
#     PRESSURE_LEASE=600ms      instead of the chart's default
#
# It prints a line a minute. SIGTERM ends it early, with the result so far.
export KUBE_NAME=${KUBE_NAME:-pressure}
. "$(dirname "$0")/lib.sh"

kube_begin pressure
install_cluster "${PRESSURE_LEASE:+settings: {lease: $PRESSURE_LEASE\}}"
must 'an application writes' start_driver port "$cluster"
for _ in $(seq "${PRESSURE_LOOPS:-$((8 * $(nproc)))}"); do
    kube in -- setsid --fork timeout "${PRESSURE_MINUTES:-60}m" sh -c 'while :; do :; done' </dev/null &>/dev/null
done

first_term=$(term) since=$(clock) began=$SECONDS stopping=0
trap 'stopping=1' TERM INT
while [ "$stopping" = 0 ] && [ $((SECONDS - began)) -lt $((${PRESSURE_MINUTES:-60} * 60)) ]; do
    minute=$(clock)
    sleep 60 &
    wait $! || kill $! || :
    cut -d ' ' -f 1 /proc/loadavg >>"$work/log/load"
    say "minute $(((SECONDS - began) / 60)): load $(tail -n 1 "$work/log/load"), term $(term), longest wait $(longest_wait port "$minute") ms," \
        "errors so far $(grep -c '^note' "${LOG_OF[port]}")"
done

say "$(((SECONDS - began) / 60)) minutes; load $(sort -n "$work/log/load" | awk '{ v[NR] = $1 } END { print "median " v[int((NR + 1) / 2)] ", highest " v[NR] }');" \
    "longest wait $(longest_wait port "$since") ms"
pgmesh history | sed 's/^/# /'
expect 'there was no failover' [ "$(term)" = "$first_term" ]
expect 'no acknowledged row is lost' check_ledger
exit "$failed"
