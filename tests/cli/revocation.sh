# shellcheck shell=bash disable=SC2154
# A revocation is in force on every reachable member, or the command fails: against two real witnesses.
hash_cheaply
unset PGMESH_OPERATOR_KEY
cluster_made orders
witnesses_started
one=(--config orders/operator/pgmesh.conf --control orders/wit1/state/control.sock --root-key orders/root.key)
add=(--role operator --no-passphrase "${one[@]}")
revoked_on() { # member, person
    "$pgmesh" operator list --config "orders/$1/node.conf" --output json | jq -e "any(.persons[]; .name == \"$2\" and .revoked)" >/dev/null
}
valid_on() { ! revoked_on "$@"; }
expect 'a person is added' 0 '' operator add anna --out anna.key "${add[@]}"

mkdir orders/wit1/state/roster.tmp
expect 'the member that is asked cannot write' 1 'could not save the change' operator remove anna "${one[@]}"
verdict 'and does not list the key as revoked' valid_on wit1 anna
expect 'nor can it add a person' 1 'could not save the change' operator add bert --out bert.key "${add[@]}"
verdict 'whose key file is removed' [ ! -e bert.key ]
expect 'nor replace the root key' 1 'could not save the change' root rotate --new root2.key --no-passphrase "${one[@]}"
verdict 'whose file is removed too' [ ! -e root2.key ]
rmdir orders/wit1/state/roster.tmp
expect 'the refused name is still free' 0 '' operator add bert --out bert.key "${add[@]}"

# wit2 may still be writing that change through the same temporary file.
has_bert() { "$pgmesh" operator list --config orders/wit2/node.conf | grep -w bert; }
verdict 'the other member stores that change' await has_bert
mkdir orders/wit2/state/roster.tmp
expect 'another member cannot write' 1 'the revocation of anna is not confirmed by db1, wit2' operator remove anna "${one[@]}"
rmdir orders/wit2/state/roster.tmp
expect 'a member that is down is named' 0 'not yet in effect on these unreachable members: db1' operator remove anna "${one[@]}" --output json
holds 'in JSON too' '.revoked and .pending_on == ["db1"]'
verdict 'the others have it when the command returns' revoked_on wit2 anna
