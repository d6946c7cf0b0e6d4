#!/usr/bin/env bash
# timeout(1) with a clock that goes as slowly as the machine does: a test on a slow or busy machine gets more time.
#
#   tests/lib/patience.sh [--idle] SECONDS COMMAND...          ends the command after so many seconds of an idle machine
#   tests/lib/patience.sh                                      prints how slow the machine is now, in percent of that
#
# The exit status is that of the command; 124 when its time ran out. With --idle the command gets a processor only when nothing
# else wants it. PGMESH_SLOWNESS (percent) stands in for what is measured. CHECK_END, a time as `date +%s` prints it,
# ends the command however slow the machine is.
set -uo pipefail

# What this loop takes on an idle machine of 2 GHz or more, in microseconds.
REFERENCE_US=48000
# Beyond ten times slower nothing is waited for.
SLOWEST=1000
STEP=15 # seconds between two looks at the speed

measure_slowness() { # sets slowness
    local i began=${EPOCHREALTIME/[.,]/}
    slowness=${PGMESH_SLOWNESS:-}
    if [ -z "$slowness" ]; then
        for ((i = 0; i < 40000; i++)); do :; done
        slowness=$(((${EPOCHREALTIME/[.,]/} - began) * 100 / REFERENCE_US))
    fi
    slowness=$((slowness < 100 ? 100 : slowness > SLOWEST ? SLOWEST : slowness))
}

if [ $# -eq 0 ]; then
    measure_slowness
    echo "$slowness"
    exit
fi
# Where the kernel groups processes by session, a priority counts only inside of one: the session's own must be lowered, too.
if [ "$1" = --idle ]; then
    shift
    exec setsid --wait sh -c '{ echo 19 >/proc/self/autogroup; chrt --idle --pid 0 $$; } 2>/dev/null; exec nice -n 19 "$@"' sh "$0" "$@"
fi
left=$(($1 * 100)) # in hundredths, so that a division by the slowness loses little
shift

has_run_out() {
    [ -n "${CHECK_END:-}" ] && [ "$EPOCHSECONDS" -ge "$CHECK_END" ] && echo 'not ok the time for the whole run is over (CHECK_END)'
}
! has_run_out || exit 124

# timeout makes a process group of the command's and hands on to it what we send; its own limit is never reached.
timeout -k 20 30d "$@" <&0 &
command=$!
nap=
trap 'kill -TERM "$command" 2>/dev/null' INT TERM HUP
trap '[ -z "$nap" ] || kill "$nap" 2>/dev/null' EXIT

stop() { # exit status
    kill -TERM "$command" 2>/dev/null
    while kill -0 "$command" 2>/dev/null; do wait "$command"; done
    exit "$1"
}

while :; do
    step=$(((left + 99) / 100))
    step=$((step > STEP ? STEP : step))
    sleep "$step" &
    nap=$!
    wait -n "$command" "$nap"
    if ! kill -0 "$command" 2>/dev/null; then
        wait "$command"
        exit
    fi
    kill -0 "$nap" 2>/dev/null && continue # a signal woke us, and the command has been told
    nap=
    ! has_run_out || stop 124
    measure_slowness
    left=$((left - step * 10000 / slowness))
    [ "$left" -gt 0 ] || stop 124
done
