# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh.
# results.sh: prints results, and waits for conditions. It is part of lib.sh.

ok() { printf 'ok %s: %s\n' "$live_name" "$1"; }
not_ok() {
    printf 'not ok %s: %s\n' "$live_name" "$1"
    failed=1
    [ ! -d "$work/mesh" ] || at_that_time || :
}
say() { printf '# %s\n' "$*"; }
# What the first member says that answers, and the last event of each: whoever reads a failure may not have the logs.
at_that_time() {
    local name
    for name in "${MEMBERS[@]}"; do
        { timeout 5 "$LIVE_BIN/pgmesh" status --control "$work/mesh/$name/state/control.sock" 2>/dev/null || :; } |
            grep . | cut -c1-200 | sed -n "1,2s/^/# $name says: /p" | grep . && break
    done
    for name in "${MEMBERS[@]}"; do
        [ ! -s "$work/log/$name.log" ] || printf '# %s\n' "$(tail -n 1 "$work/log/$name.log" | cut -c1-200)"
    done
    # An unexpected failover is the usual reason for a failure that cannot be repeated.
    cat "$work"/log/*.log 2>/dev/null | grep -aE ' (\+takeover|guard_late) ' | sort | tail -n 2 | cut -c1-200 | sed 's/^/# /'
}

# expect NAME COMMAND...: a result; the test goes on. must: as expect, but what follows would be meaningless.
expect() {
    local name=$1
    shift
    if "$@"; then ok "$name"; else not_ok "$name"; fi
}
must() {
    local name=$1
    shift
    if "$@"; then ok "$name"; return; fi
    not_ok "$name"
    exit 1
}
# What a command prints goes into a file of the test's logs. (With `must ... >FILE` the result itself would go there.)
logged() { # file, command...
    "${@:2}" >"$work/log/$1" 2>&1
}

# The pause between two questions: LIVE_POLL seconds at first, then a tenth of the time waited so far up to 0.4 s, and never less
# than the question took. Many tests that wait must not keep the processors from what they wait for.
LIVE_POLL=0.05
pause_polling() { # when the waiting began, when the last question was asked (microseconds)
    local now=${EPOCHREALTIME/./} pause
    pause=$(((now - $1) / 10))
    pause=$((pause > 400000 ? 400000 : pause))
    pause=$((now - $2 > pause ? now - $2 : pause))
    printf -v pause '%d.%06d' $((pause / 1000000)) $((pause % 1000000))
    if [[ $pause < $LIVE_POLL ]]; then sleep "$LIVE_POLL"; else sleep "$pause"; fi
}
# await SECONDS COMMAND...: until it succeeds; false when it did not in time. When the time is over, the machine is asked how
# slow it is, and gets as much more: SECONDS is patience, and proves no bound.
await() { # its names have a line in front, for the command sees them
    local _began=$SECONDS _limit=$(($1 + 1)) _slowness=100 _first=${EPOCHREALTIME/./} _asked
    shift
    while _asked=${EPOCHREALTIME/./} && ! "$@"; do
        if [ $((SECONDS - _began)) -ge $((_limit * _slowness / 100)) ]; then
            _slowness=$("$LIVE_ROOT/tests/lib/patience.sh")
            [ $((SECONDS - _began)) -lt $((_limit * _slowness / 100)) ] || { say "not within its time: $*"; return 1; }
        fi
        pause_polling "$_first" "$_asked"
    done
}
# within SECONDS COMMAND...: as await, but a bound, which no load stretches. It must be generous, and still too short for
# what the test rules out.
within() {
    local _first=${EPOCHREALTIME/./} _limit=$(($1 * 1000000)) _asked
    shift
    while _asked=${EPOCHREALTIME/./} && ! "$@"; do
        [ $((_asked - _first)) -lt "$_limit" ] || { say "not within its bound: $*"; return 1; }
        pause_polling "$_first" "$_asked"
    done
}
# never SECONDS COMMAND...: it must not succeed for so long.
never() {
    local _until=$((${EPOCHREALTIME/./} + $1 * 1000000)) _asked
    shift
    while _asked=${EPOCHREALTIME/./} && [ "$_asked" -lt "$_until" ]; do
        if "$@"; then say "came true: $*"; return 1; fi
        pause_polling "$_asked" "$_asked"
    done
}
not() { ! "$@"; }
