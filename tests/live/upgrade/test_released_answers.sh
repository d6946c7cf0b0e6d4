#!/usr/bin/env bash
# The same commands, in the same situations, give the exit statuses and documented JSON values of the last release.
# DEEP
# RELEASE: last
# LIMIT: 600
. "$(dirname "$0")/../lib.sh"
here=$(dirname "$0")
live_begin released_answers
tree=$("$LIVE_ROOT/tests/released.sh")
old=$work/log/old.jsonl new=$work/log/new.jsonl

list_differences() { # file with the new answers
    jq -rn --slurpfile old "$old" --slurpfile new "$1" --rawfile manual "$tree/docs/reference/json.md" -f "$here/answers.jq"
}
agrees() { # file with the new answers
    list_differences "$1" >"$work/log/differences.txt" || return 1
    ! grep -vFf <(grep '^[^#]' "$LIVE_ROOT/tests/released-changes.txt") "$work/log/differences.txt" | sed 's/^/# /' | grep .
}
notices() { # text, jq filter that changes an answer
    jq -c "$2" "$old" >"$work/planted.jsonl" && [[ $(list_differences "$work/planted.jsonl") = *"$1"* ]]
}

must 'the last release goes through the story' env PGMESH_BUILD="$tree/build/default" "$here/answers.sh" "$old"
must 'so does this version' "$here/answers.sh" "$new"
expect "all $(wc -l <"$old") commands answer as before" agrees "$new"

expect 'another exit status would be noticed' notices 'exit was 1, and is 0' '.exit = 0'
expect 'so would another kind in the history' notices 'kind was "restore"' 'walk(if . == "restore" then "upgrade" else . end)'
expect 'and a lost measurement' notices 'uptime_ms was' 'del(.output.uptime_ms)'
