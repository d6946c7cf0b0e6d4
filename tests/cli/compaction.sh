# shellcheck shell=bash disable=SC2154
# Renewal of operators' keys, and the limits of a roster that cannot be compacted because db1's version is unknown.
hash_cheaply
unset PGMESH_OPERATOR_KEY
cluster_made orders
witnesses_started
one=(--config orders/operator/pgmesh.conf --control orders/wit1/state/control.sock)
root=(--root-key orders/root.key "${one[@]}")
add=(--role operator --no-passphrase "${root[@]}")
ends_after_days() {
    run operator list "${one[@]}" --output json
    jq -e "any(.persons[]; .name == \"anna\" and .until > now + $1 * 86400)" <<<"$out" >/dev/null
}

expect 'an operator is added' 0 '' operator add anna --out anna.key --valid 30 "${add[@]}"
expect 'add: the hint names the renewal' 1 'pgmesh operator renew anna' operator add anna --out other.key "${add[@]}"
expect 'renew: nobody' 6 'does not exist' operator renew nobody --valid 1 "${root[@]}"
expect 'renew: no period' 2 '--valid is required' operator renew anna "${one[@]}"
expect 'renew: a bad period, before the root key is read' 2 '--valid: invalid value' operator renew anna --valid soon "${one[@]}"
expect 'renew: the key is extended' 0 '' operator renew anna --valid 365 "${root[@]}"
verdict 'by a year' ends_after_days 364
expect 'member renew does the same' 0 '' member renew anna --days 730 "${root[@]}"
verdict 'by two years' ends_after_days 729

cp orders/wit1/state/roster before
expect 'compact: not while a member may be unable to read it' 1 'db1 may not support compacted rosters' root compact "${one[@]}"
expect 'renew: nor a new key' 1 'cannot give anna a new key' \
    operator renew anna --valid 365 --out anna2.key --no-passphrase "${root[@]}"
verdict 'no key file is left' [ ! -e anna2.key ]
verdict 'the roster is unchanged' cmp -s before orders/wit1/state/roster

for i in {6..32}; do run operator add "p$i" --out "p$i.key" "${add[@]}"; done
expect 'the entry that earlier versions cannot store' 1 'db1 may not support compacted rosters' operator add p33 --out p33.key "${add[@]}"
run doctor --config orders/wit1/node.conf
verdict 'doctor warns of the operators' grep -q '29 of at most 32 operators' <<<"$out"
verdict 'and names the remedy' grep -q 'compact' <<<"$out"
expect 'a key can still be revoked' 0 '' operator remove anna "${root[@]}"
expect 'renew: not a revoked key' 1 'is revoked' operator renew anna --valid 365 "${root[@]}"
