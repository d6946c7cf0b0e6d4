#!/usr/bin/env bash
# Counts what the tests said. One convention for every stage, whatever it is written in:
#
#   a line `ok NAME` or `not ok NAME` on stdout is one result; `ok NAME # SKIP why` is counted as skipped;
#   a stage that prints no such line counts as one result, by its exit status;
#   a stage that exits non-zero without a `not ok` line has failed once more;
#   a line `# took SECONDS s ...: COMMAND` ends one test of a stage, and names the command that repeats it;
#   a line `FLAKY ...` tells of a test that passed only when it was run again.
#
#   tests/tally.sh start [VERSION]                forget earlier results; with RESUME=1, keep what passed (jobs.sh)
#                                                 if the earlier run had the same VERSION of the sources
#   tests/tally.sh run [--idle] STAGE SECONDS COMMAND...
#                                                 run, show and count; exits 0 unless a result is `not ok`.
#                                                 --idle: at idle priority, and shown when it has ended
#   tests/tally.sh skip STAGE WHY                 count a stage that cannot run here
#   tests/tally.sh has STAGE                      exits 0 once that stage has ended
#   tests/tally.sh close [RESULTS...]             the summary (tests/run/summary.awk), and the closing line
#   tests/tally.sh durations                      tests/live/durations.txt, as measured by the run that was closed last
#
# SECONDS are those of an idle machine (tests/lib/patience.sh).
# Results go to $PGMESH_RESULTS (build/results.txt), each stage's output to logs/ beside it. `close` lists the seconds of
# every test and stage in logs/times.txt. With PGMESH_STRICT_CHECK=1 whatever is skipped is a failure.
set -euo pipefail

here=$(dirname "$0")
. "$here/lib/jobs.sh"
results=${PGMESH_RESULTS:-build/results.txt}
logs=$(dirname "$results")/logs
strict=${PGMESH_STRICT_CHECK:-0}

start() { # [version of the sources]
    mkdir -p "$logs"
    : >"$results"
    [ -n "${PGMESH_PASSED:-}" ] || return 0

    if [ "${RESUME:-0}" = 1 ]; then
        ! grep -qsxF "$1" "$PGMESH_PASSED/version" || return 0
        echo '== there is no earlier run of these sources to resume'
    fi
    rm -rf "$PGMESH_PASSED"
    mkdir -p "$PGMESH_PASSED"
    echo "$1" >"$PGMESH_PASSED/version"
}

# Turns a stage's output into records of four fields, separated by tabs: kind, stage, the command that repeats it, text.
record() { # stage, limit, exit status, seconds taken, command, [processor seconds]; the output on stdin
    COMMAND=$5 awk -v stage="$1" -v limit="$2" -v status="$3" -v took="$4" -v used="${6:-0}" -v strict="$strict" '
        function hold(kind, text) { kinds[++held] = kind; texts[held] = text; bad += kind == "failed" }
        function release(command,    i) {
            for (i = 1; i <= held; i++) print kinds[i] "\t" stage "\t" command "\t" texts[i]
            held = notes = 0
        }
        { sub(/\r$/, ""); gsub(/\t/, " ") }
        /^# its hosts used /  { hosts += $5 }
        /^# took [0-9.]+ s.*: / { hold("took", $3); hold("cost", $3 " " (substr($5, 2) + 0) " " (hosts + 0)); hosts = 0
                                tests++; release(substr($0, index($0, ": ") + 2)); before = ""; next }
        /^FLAKY /             { hold("flaky", $0); next }
        /^ok .*# SKIP/        { hold(strict ? "failed" : "skipped", substr($0, 4)); lines++; next }
        /^ok /                { hold("passed", substr($0, 4)); lines++; notes = 0 }
        /^not ok /            { hold("failed", substr($0, 8) before); lines++; notes = 8 }
                              { before = /^((not )?ok |$)/ ? "" : " (" substr($0, /^# / ? 3 : 1, 160) ")" }
        /^# / && notes        { hold("note", substr($0, 1, 200)); notes-- }
        !error && /error:|ERROR: |undefined reference|^seed .*invariant/ { error = $0 }
        /./ && !/^(ok |make.*\*\*\*)/ { last = $0 }
        END {
            if (error) last = error
            if (status == 124 || status == 137)
                hold("failed", "not finished within " limit " s of an idle machine, or killed")
            else if (status != 0 && !bad)
                hold("failed", "exit status " status (last ? ": " substr(last, 1, 200) : ""))
            else if (status == 0 && !lines)
                hold("passed", stage)
            if (!tests) hold("took", took)
            if (!tests) hold("cost", took " " used " " (hosts + 0))
            hold("ended", took)
            release(ENVIRON["COMMAND"])
        }'
}

append() { # records; false if one is a failure
    flock "$results" cat >>"$results" <<<"$1"
    ! grep -q '^failed' <<<"$1"
}

run() { # [--idle] stage, seconds, command...
    local idle=()
    if [ "$1" = --idle ]; then
        idle=("$1")
        shift
    fi
    local stage=$1 seconds=$2 log=$logs/$1.log status=0 pid began=$SECONDS word command='' stat
    shift 2
    mkdir -p "$logs"
    for word in "$@"; do
        [[ $word =~ ^[-A-Za-z0-9_./=,:]+$ ]] || word=${word@Q}
        command+=${command:+ }$word
    done

    if print_passed "$stage" >"$log"; then
        printf '== %s: passed before this run was resumed\n' "$stage"
        append "$(record "$stage" "$seconds" 0 0 "$command" <"$log")"
        return
    fi

    # The command writes to a file and tail shows it: a daemon left behind that still holds the descriptor
    # cannot keep us waiting, as it could at the end of a pipe.
    : >"$log"
    PGMESH_PASSED=${PGMESH_PASSED:+$PGMESH_PASSED/$stage} "$here/lib/patience.sh" "${idle[@]}" "$seconds" "$@" >"$log" 2>&1 </dev/null &
    pid=$!
    trap 'kill "$pid" 2>/dev/null || :; wait "$pid" || :
        append "$(record "$stage" 0 0 0 "$command" <<<"not ok it was interrupted")" || :; exit 130' INT TERM
    if [ "${#idle[@]}" = 0 ]; then
        printf '== %s\n' "$stage"
        tail -n +1 -s 0.1 -f --pid="$pid" "$log" 2>/dev/null &
    fi
    wait "$pid" || status=$?
    wait
    trap - INT TERM
    [ "${#idle[@]}" = 0 ] || printf '== %s\n%s\n' "$stage" "$(<"$log")"

    printf '== %s: %d s, exit status %d\n' "$stage" $((SECONDS - began)) "$status"
    read -ra stat <"/proc/$$/stat"
    append "$(record "$stage" "$seconds" "$status" $((SECONDS - began)) "$command" $(((stat[15] + stat[16]) / 100)) <"$log")" || return 1
    keep_passed "$stage" "$log"
}

skip() { # stage, why
    printf '== %s cannot run: %s\n' "$1" "$2"
    append "$(record "$1" 0 0 0 '(it cannot run here)' <<<"ok $1 # SKIP $2")" || :
}

has() { grep -q "^ended"$'\t'"$1"$'\t' "$results"; } # stage

# A test's own processor time includes those processes of its hosts that it has waited for, so the two columns overlap.
list_times() { # results...
    printf '%8s %8s %8s  %s\n' wall own hosts 'stage: command'
    awk -F '\t' '$1 == "cost" { split($4, s, " "); printf "%8.1f %8.1f %8.1f  %s: %s\n", s[1], s[2], s[3], $2, $3 }' "$@" | sort -nr
}

durations() {
    awk '$5 == "tests/live/run.sh" && NF == 6 { printf "%s %d\n", $6, $1 + 1 }' "$logs/times.txt" | LC_ALL=C sort -u -k 1,1
}

# The last line printed is the one a machine reads; nothing may follow it.
close() { # [results...]
    local file
    { list_times "${@:-$results}" >"$logs/times.txt"; } 2>/dev/null || :
    for file in "${@:-$results}"; do
        cat "$file" 2>/dev/null || printf 'failed\tresults\tmake check\tthere is no %s\n' "$file"
    done | awk -F '\t' -v logs="$logs" -f "$here/run/summary.awk"
}

case ${1:-} in
    start | run | skip | has | close | durations) "$@" ;;
    *) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;;
esac
