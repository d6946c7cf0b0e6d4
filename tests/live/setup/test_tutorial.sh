#!/usr/bin/env bash
# docs/start/tutorial.md, typed into one shell as it is written. Only its directory differs, and its keys have no passphrase.
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/lib/blocks.sh"
live_begin tutorial
page=$LIVE_ROOT/docs/start/tutorial.md
expect 'this test runs every block of the page' blocks_run "$page" "$0"

# The reader's machine is one host, so that the end of the test stops whatever the tutorial has started.
member tutorial observer -
live_network
mkfifo "$work/keyboard"
on_host tutorial env PATH="$LIVE_BIN:$PATH" bash <"$work/keyboard" >"$work/log/shell.txt" 2>&1 &
disown
exec {keyboard}>"$work/keyboard"
echo "cd /; trap 'result=failed' ERR" >&"$keyboard"

# True if each of the commands succeeds.
type_commands() { # name of the log, commands
    rm -f "$work/result"
    printf 'result=ok; {\n%s\n} </dev/null >%q 2>&1; echo $result >%q\n' "$2" "$work/log/$1.txt" "$work/result" >&"$keyboard"
    await 90 test -s "$work/result" && [ "$(<"$work/result")" = ok ]
}

# Numbers and times differ from run to run, and either standby can take over.
mask_differences() { sed -E 's/db[23]/standby/g; s/\b[0-9][0-9:.]*( m?s\b)?/N/g; s/ +/ /g; s/ $//'; }

# A block that begins with a prompt is one command and its output, of which the first line must appear.
type_block() { # name
    local text wanted
    text=$(block "$page" "$1" | unattended | sed "s|/tmp/tutorial|$work/tutorial|g")
    [ -n "$text" ] || return 1
    if [[ $text != '$ '* ]]; then
        type_commands "$1" "$text"
        return
    fi

    type_commands "$1" "$(sed -n '1s/^\$ //p' <<<"$text")" || return 1
    wanted=$(sed -n 2p <<<"$text" | mask_differences)
    mask_differences <"$work/log/$1.txt" | tr '\n' ' ' | tr -s ' ' | grep -F -- "$wanted" >/dev/null
}

must_work() { # block, command...
    "${@:2}" && { ok "the block $1 works"; return; }
    not_ok "the block $1 works"
    tail -n 15 "$work/log/$1.txt" "$work"/tutorial/*.log | sed 's/^/# /'
    exit 1
}
step() { must_work "$1" type_block "$1"; }                   # block
step_within() { must_work "$2" await "$1" type_block "$2"; } # seconds for which a reader would repeat it, block

is_true() { type_commands query "app -Atc \"$1\"" && [ "$(<"$work/log/query.txt")" = t ]; } # query
has_written_since() { is_true "select max(at) > to_timestamp($1) from beat"; }               # seconds since 1970

step create
step start
step ready
step_within 30 healthy
step connect
step write
must 'the client writes' await 20 has_written_since 0

step kill
step_within 30 degraded
must 'the client writes on the new primary' await 20 has_written_since "$EPOCHREALTIME"
step gap
step_within 10 why

step return
step_within 60 rejoined
step switchover
expect 'db1 is the primary again' await 20 is_true 'select inet_server_port() = 5501'

step clean
exec {keyboard}>&-
expect 'no process of the tutorial is left' await 20 is_dead tutorial
expect 'and no file' not test -e "$work/tutorial"
exit "$failed"
