# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh and arena.sh.
# Faults of faults.txt: vote files that are damaged or restored from a copy. faults.sh explains the functions and sources this file.

store_of() { echo "$(state_of "$1")/store"; }
spoil() { # name, command on its store: the host crashes, and comes back with that
    crash "$1" || return 1
    "$2" "$(store_of "$1")"
    start "$1"
}
flip() { printf '\377' | dd of="$1" bs=1 seek=$(($(stat -c %s "$1") / 2)) conv=notrunc 2>/dev/null; }
halve() { truncate -s $(($(stat -c %s "$1") / 2)) "$1"; }
empty() { : >"$1"; }
put_older_store() { cp "$work/older" "$1"; }
readmitted() { # name: votes again
    pgmesh_as "$(primary)" readmit "$1" >/dev/null 2>&1 || :
    status "$(primary)" | jq -e --arg n "$1" '.members[] | select(.name == $n) | .vote' >/dev/null 2>&1
}
does_not_vote() { status "$(primary)" | jq -e --arg n "$1" '.members[] | select(.name == $n) | .vote == false' >/dev/null 2>&1; }
begin_vote() { # command
    spoil wit1 "$1" && await 10 does_not_vote wit1
}
end_vote() { await 20 readmitted wit1; }
begin_vote_flipped() { begin_vote flip; }
end_vote_flipped() { end_vote; }
begin_vote_cut() { begin_vote halve; }
end_vote_cut() { end_vote; }
begin_vote_empty() { begin_vote empty; }
end_vote_empty() { end_vote; }
begin_vote_missing() { begin_vote rm; }
end_vote_missing() { end_vote; }
begin_vote_older() { # what it remembered before a change of the primary
    cp "$(store_of wit1)" "$work/older"
    pgmesh_as "$1" pause --reason 'so that something is remembered' >/dev/null
    pgmesh_as "$1" resume >/dev/null
    await 10 not cmp -s "$work/older" "$(store_of wit1)" || return 1 # a majority without wit1 may have decided
    begin_vote put_older_store
}
end_vote_older() { end_vote; }
begin_standby_rolled_back() { # an image, taken while the host was down; then it lived on
    crash "$2" || return 1
    rm -rf "$work/$2/image"
    mkdir "$work/$2/image"
    cp -a "$work/$2/data" "$(state_of "$2")" "$work/$2/image/"
    start "$2"
    await 30 is_standby "$2" || return 1
    pgmesh_as "$1" pause --reason 'so that something is remembered' >/dev/null
    pgmesh_as "$1" resume >/dev/null
    await 10 whole 2 || return 1
    crash "$2" || return 1
    rm -rf "$work/$2/data"
    mv "$work/$2/image/data" "$work/$2/data"
    find "$(state_of "$2")" -mindepth 1 -delete
    cp -a "$work/$2/image/state/." "$(state_of "$2")/"
    rm -rf "$work/$2/image"
    start "$2"
    await 10 does_not_vote "$2"
}
end_standby_rolled_back() { await 30 readmitted "$2"; }
