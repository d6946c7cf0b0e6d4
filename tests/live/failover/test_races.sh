#!/usr/bin/env bash
# The agent's threads have no data race during a clone, a change of settings, a failover, a rejoin and a stop.
# It needs the agent of `make SAN=thread`, which `make check-more` builds.
# ONLY WHEN NAMED
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"

agent=${LIVE_BIN%/*}/san-thread/pgmesh-node
[ -x "$agent" ] || { echo "not ok races: there is no $agent (make SAN=thread)"; exit 1; }
# ThreadSanitizer needs a fixed range of addresses, which a kernel that randomizes many bits may have used.
fixed=(setarch "$(uname -m)" -R)
"${fixed[@]}" true 2>/dev/null || fixed=()
for _ in 1 2 3 4 5; do
    said=$("${fixed[@]}" "$agent" --version 2>&1) ||
        { echo "ok races # SKIP ThreadSanitizer cannot run on this kernel: ${said%%$'\n'*}"; exit 0; }
done

live_begin races
member db1 database fra
member db2 database ams
member wit1 witness lux

mkdir "$work/sanitized"
cp "$agent" "$LIVE_BIN/pgmesh-guard" "$work/sanitized"
# ZeroMQ is not instrumented, so ThreadSanitizer cannot see how its thread hands over what libsodium has decrypted.
# Nor does it see ZeroMQ close a descriptor that poll_change() has watched, so it takes the number's next use for a race.
printf '%s\n' race:libzmq.so 'race:^poll_change$' called_from_lib:lib{zmq,sodium}.so >"$work/suppressions"
for name in db1 db2; do
    PROGRAMS[$name]=$work/sanitized
    HOST_ENV[$name]="TSAN_OPTIONS=suppressions=$work/suppressions:log_path=$work/log/races:exitcode=0:report_thread_leaks=0 ${fixed[*]}"
done
is_silent() { ! cat "$work"/log/races.* 2>/dev/null | sed 's/^/# /' | grep .; }

# A sanitized agent on a busy machine would let a lease of the default length expire.
live_cluster --set lease=2s
expect 'the agent runs under ThreadSanitizer' grep -qa __tsan_init "/proc/$(agent_of db1)/exe"
must 'a parameter is set' await 60 logged set.txt pgmesh_as wit1 set work_mem=8MB
must 'the standby is synchronous' await 60 settled 1
was=$(primary)
crash "$was"
must 'the standby takes over' await 90 primary_is_not "$was"
start "$was"
must 'the former primary rejoins' await 120 whole 1
must 'both stop' stop db1 db2
expect 'ThreadSanitizer reports nothing' is_silent
exit "$failed"
