# shellcheck shell=bash
# Runs tests side by side, and prints what each one says in one piece. To be sourced by the runners.

# The line that ends a test's output. From it tests/tally.sh learns the test's duration and the command that repeats it.
# Processor time is that of this shell and of the processes that it has waited for; a test's daemons are not in it.
print_duration() { # when it began (microseconds), command
    local tenths=$(((${EPOCHREALTIME/[.,]/} - $1) / 100000)) stat used
    read -ra stat <"/proc/$BASHPID/stat"
    used=$(((stat[13] + stat[14] + stat[15] + stat[16]) / 10))
    printf '# took %d.%d s (%d.%d s of processor time): %s\n' $((tenths / 10)) $((tenths % 10)) $((used / 10)) $((used % 10)) "$2"
}

# PGMESH_PASSED names a directory with the output of what has passed, so that an interrupted run can be resumed. Whatever
# was skipped or needed a second attempt has not passed.
keep_passed() { # name, file with its output
    [ -n "${PGMESH_PASSED:-}" ] && ! grep -qE '^ok .*# SKIP|^FLAKY ' "$2" || return 0
    mkdir -p "$PGMESH_PASSED" && cp "$2" "$PGMESH_PASSED/$1.part" && mv "$PGMESH_PASSED/$1".{part,txt}
}
print_passed() { # name; false if it must be run
    [ -n "${PGMESH_PASSED:-}" ] && [ -e "$PGMESH_PASSED/$1.txt" ] || return 1
    echo "# $1 passed before this run was resumed"
    cat "$PGMESH_PASSED/$1.txt"
}

# Passes on every tenth line if LIVE_SHARE is set, and otherwise all of them.
take_share() { awk -v share="${LIVE_SHARE:-}" 'share == "" || NR % 10 == share % 10'; }

# A background process ignores INT, so every signal is passed on as TERM. Each test then removes what it made.
stop_jobs() {
    trap '' INT TERM HUP
    # shellcheck disable=SC2046
    kill -TERM $(jobs -p) 2>/dev/null
    wait
    exit 130
}

# Runs a command so that a signal reaches it at once; bash handles no trap while it waits for a foreground command.
run_interruptibly() { # command...
    trap stop_jobs INT TERM HUP
    "$@" &
    wait "$!"
}

run_buffered() { # command...
    local output status=0
    output=$(mktemp) || return 1
    # shellcheck disable=SC2064
    trap "flock '${BASH_SOURCE[0]}' cat '$output'; rm -f '$output'" EXIT
    run_interruptibly "$@" >"$output" 2>&1 || status=$?
    exit "$status"
}

# Calls the function for each item, in their order. False if one call failed. One at a time, output is not held back.
run_jobs() { # how many at a time, function, item...
    local _most=$1 _function=$2 _item _running=0 _status=0
    shift 2
    trap stop_jobs INT TERM HUP
    for _item in "$@"; do
        if [ "$_running" -ge "$_most" ]; then
            wait -n || _status=1
            _running=$((_running - 1))
        fi
        if [ "$_most" -eq 1 ] || [ $# -eq 1 ]; then
            "$_function" "$_item" &
        else
            run_buffered "$_function" "$_item" &
        fi
        _running=$((_running + 1))
    done
    for (( ; _running > 0; _running--)); do wait -n || _status=1; done
    return "$_status"
}
