#!/usr/bin/env bash
# The primary and the quorum are lost while the witness stands in. A quorum recovery keeps the commits that only the log has, and
# refuses to go on without the log.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin recover_log
keeping_members 64MB
member wit2 witness par
member wit3 witness vie
live_cluster --durability strict
must 'a whole cluster lists the witness' await 60 is_protected
writer_start

crash "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"
must 'it acknowledges rows' writes_go_on
crash "$leader" wit2 wit3
writers_stop
start "$standby"

recover() { pgmesh_as "$standby" recover --root-key "$work/mesh/root.key" "$@"; } # options...
recover_says() { [[ $(recover "${@:2}" 2>&1 | tee -a "$work/log/recover.txt" | tr -s '\n ' ' ') == *"$1"* ]]; } # words, options...
fenced=$leader,wit2,wit3

must 'the other voters are seen to be silent' await 40 recover_says "must be down: $fenced" --dry-run
must 'with the log, nothing would be lost' await 40 recover_says 'Loss: none' --dry-run
must 'a recovery that leaves the witness out is refused' \
    recover_says 'may lack acknowledged commits' --confirm live --fenced "$fenced" --voters "$standby"
must 'with the witness, it needs no permission to lose data' await 20 logged recover.txt recover --confirm live --fenced "$fenced"
must 'the standby takes over' await 60 primary_is "$standby"
must 'it has every acknowledged row' await 20 has_every_row "$standby"
