#!/usr/bin/env bash
# The primary loses power, and its successor acknowledges commits. Then only the former primary returns. It cannot know of the
# failover, so "pgmesh recover" needs consent to the loss. A primary that has seen the others fail needs none.
# DURABILITY chooses the mode.
. "$(dirname "$0")/../lib.sh"
live_begin recover_superseded
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --primary db1 --durability "${DURABILITY:-sync}"
begin_with_db1 1

recover() { pgmesh_as "$1" recover --root-key "$work/mesh/root.key" "${@:2}" </dev/null; } # member, options
judges() { # member, jq condition
    recover "$1" --dry-run --output json 2>/dev/null | jq -en "input | .majority == false and $2" >/dev/null
}

crash db1
must 'db2 takes over' await 40 primary_is db2
sql db2 'SET synchronous_commit = local; INSERT INTO ledger SELECT generate_series(1, 100)' app
crash wit1
expect 'a primary that has seen the others fail has every commit' await 30 judges db2 '.complete'

crash db2
start db1
must 'the former primary finds the end of its WAL' await 40 judges db1 'all(.members[]; .lsn_unknown | not)'
expect 'its data are not called complete' judges db1 '(.complete | not)'
expect 'the loss is unknown' says 'Loss: unknown' recover db1 --dry-run
must 'the recovery is refused' refuses 'may have gone on' recover db1 --confirm live --fenced db2,wit1
expect 'unless the loss is accepted' logged recover.txt recover db1 --confirm live --fenced db2,wit1 --allow-data-loss
