#!/usr/bin/env bash
# The command line as people and scripts meet it: what it prints, what it refuses, how it exits.
#
#   tests/cli/run.sh [NAME...]        all of tests/cli/*.sh, or those named
#
# Each file is read into a shell of its own with the helpers below, in an empty folder of its own; CLI_JOBS (3) at a time.
# Prints `ok cli/NAME: WHAT` or `not ok cli/NAME: WHAT: why`, and fails if anything failed.
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../isolate.sh"
isolate_network "$@" || { echo "ok cli # SKIP $NO_ISOLATION"; exit 0; }
build=$(cd "${PGMESH_BUILD:-$here/../../build/default}" 2>/dev/null && pwd)
. "$here/../lib/jq.sh"
. "$here/../lib/jobs.sh"
export LC_ALL=C.UTF-8 COLUMNS=100
export SHELL=$BASH # script(1) gives its command to this shell, and the commands are quoted for bash
unset PGMESH_CONFIG NO_COLOR

pgmesh=$build/pgmesh
witness=$build/pgmesh-witness
http=$build/pgmesh-http
hosts=$build/pgmesh-hosts
for program in "$pgmesh" "$witness" "$http" "$hosts"; do
    [ -x "$program" ] || { echo "not ok cli: there is no $program"; exit 1; }
done

failed=0
ok() { echo "ok cli/$name: $1"; }
not_ok() {
    echo "not ok cli/$name: $1: ${2:-}"
    failed=1
}
verdict() { # what, command...
    local what=$1
    shift
    if "$@"; then ok "$what"; else not_ok "$what" "$*"; fi
}

# Runs pgmesh; leaves $out, $err and $code.
run() {
    out=$("$pgmesh" "$@" 2>err.txt)
    code=$?
    err=$(cat err.txt)
}
# What, the exit code wanted, a piece of the complaint ("" none), then the arguments.
expect() {
    local what=$1 wanted=$2 piece=$3
    shift 3
    run "$@"
    if [ "$code" != "$wanted" ]; then
        not_ok "$what" "exit code $code, not $wanted: ${err//$'\n'/ / }"
    elif [ -n "$piece" ] && [[ $err != *"$piece"* ]]; then
        not_ok "$what" "it says: ${err//$'\n'/ / }"
    else
        ok "$what"
    fi
}
# What, a jq expression that must be true of $out.
holds() {
    if jq -e "$2" >/dev/null 2>&1 <<<"$out"; then ok "$1"; else not_ok "$1" "$2"; fi
}
# What to type, the command: at a terminal of its own, where each question for a secret is answered; leaves $out and $code.
typed() {
    local secret=$1 pid keys asked answered=0
    shift
    rm -f keys.fifo code.txt shown.txt # of the one before: its questions are not ours
    mkfifo keys.fifo
    script -qfc "$(printf '%q ' "$@"); echo \$? >code.txt" shown.txt <keys.fifo >/dev/null 2>&1 &
    pid=$!
    exec {keys}>keys.fifo
    while kill -0 "$pid" 2>/dev/null; do
        asked=$(grep -aoE '(passphrase for [^:]*|Passphrase of [^:]*|Enter it again|Token): ' shown.txt 2>/dev/null | wc -l)
        if [ "$asked" -gt "$answered" ]; then
            printf '%s\n' "$secret" >&"$keys"
            answered=$asked
        else
            sleep 0.05
        fi
    done
    exec {keys}>&-
    wait "$pid" || :
    code=$(cat code.txt)
    out=$(tr -d '\r' <shown.txt)
}
# From here on, passphrases are hashed at a small fraction of their real cost.
hash_cheaply() {
    [[ ! -r $build/live/cheap_hash.so || $build = *[\ :]* ]] || export LD_PRELOAD=$build/live/cheap_hash.so
}
# Width, arguments: prints the length of the longest line that pgmesh writes to a terminal of that width.
longest_at() {
    NO_COLOR=1 COLUMNS=$1 script -qc "COLUMNS=$1 $(printf '%q ' "$pgmesh" "${@:2}") 2>/dev/null" /dev/null </dev/null | tr -d '\r' | wc -L
}
# A condition, asked again until it holds, for ten seconds of an idle machine.
await() {
    local began=$SECONDS slowness=100
    until "$@" >/dev/null 2>&1; do
        if [ $((SECONDS - began)) -ge $((slowness / 10)) ]; then
            slowness=$("$here/../lib/patience.sh")
            [ $((SECONDS - began)) -lt $((slowness / 10)) ] || return 1
        fi
        sleep 0.05
    done
}
# What is real here: a cluster "orders" of two witnesses on loopback addresses of the file's own ($net.2 and $net.3), and
# of a database that nobody starts.
cluster_made() { # folder
    "$pgmesh" init --open-root-key --cluster orders --out "$1" --member "db1,database,fra,$net.1:7400" \
        --member "wit1,witness,lux,$net.2:7400" --member "wit2,witness,ams,$net.3:7400" --set realtime=off >/dev/null 2>&1
}
# In the background until the file's end; its output goes on at the end of NAME.log, its process id is $!.
start() { # name, command...
    "${@:2}" >>"$1.log" 2>&1 &
    started+=($!)
}
witnesses_started() {
    start wit1 "$witness" --config orders/wit1/node.conf
    start wit2 "$witness" --config orders/wit2/node.conf
    verdict 'two witnesses hear each other' await hears 2
}
hears() { # how many members, itself included, the first witness hears
    "$pgmesh" members --config orders/wit1/node.conf --output json | jq -e "[.members[] | select(.state == \"up\")] | length == $1"
}

files=("$@")
[ $# -gt 0 ] || mapfile -t files < <(cd "$here" && ls ./*.sh | sed 's,^\./,,; s,\.sh$,,' | grep -vx run)
read_file() { # name
    name=$1
    [ -r "$here/$name.sh" ] || { echo "not ok cli/$name: there is no such test"; exit 1; }
    work=$(mktemp -d)
    started=()
    net=127.$((RANDOM % 200 + 20)).$((RANDOM % 250 + 1))
    finish() {
        [ "${#started[@]}" = 0 ] || kill "${started[@]}" 2>/dev/null
        wait
        rm -rf "$work"
    }
    trap finish EXIT
    cd "$work" || exit 1
    # shellcheck source=/dev/null
    source "$here/$name.sh"
    exit "$failed"
}
run_file() { # name
    local _began=${EPOCHREALTIME/[.,]/} _status=0
    run_interruptibly read_file "$1" || _status=$?
    [ "$_status" -le 1 ] || echo "not ok cli/$1: exit status $_status"
    print_duration "$_began" "${PGMESH_BUILD:+PGMESH_BUILD=$PGMESH_BUILD }tests/cli/run.sh $1"
    return "$_status"
}
run_jobs "${CLI_JOBS:-3}" run_file "${files[@]}"
