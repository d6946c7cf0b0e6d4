#!/usr/bin/env bash
# A pg_hba rule can be removed however full the roster is: by one admin, by two while a few entries still fit, and by the root key.
. "$(dirname "$0")/../lib.sh"
live_begin hba_full
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
sql db1 'CREATE ROLE guest LOGIN'

run() { logged last.txt pgmesh_as wit1 "$@"; }
said() { grep -q -- "$1" "$work/log/last.txt"; }
approved() { ! run "$@" && run approve "$(sed -n 's/.*pgmesh approve //p' "$work/log/last.txt")" --key "$work/anna.key"; }
has_rules() { pgmesh_as wit1 hba --output json | jq -e --argjson n "$1" '(.rules | length) == $n and all(.hosts[]; .state == "in force")' >/dev/null; }
admits() { in_net wit1 psql -XAtwq "host=${ADDRESS[db1]} user=guest dbname=postgres connect_timeout=5" -c '' 2>/dev/null; }
filler=0
fill() { # length of a value: sets parameters that must stay in the roster until no more fit
    while run set "pgmesh.filler$((++filler))=$(printf "%0$1d" 0)"; do :; done
    said 'too many cluster-wide parameters'
}
root=(--root-key "$work/mesh/root.key")

guest='host all guest 10.77.0.0/16 trust'
{
    for i in $(seq 39); do echo "hostssl orders svc_user_$i 10.20.$i.0/24 scram-sha-256"; done
    echo "$guest"
} >"$work/rules"
must '40 rules are set' run hba set "$work/rules"
expect 'a dry run of the same rules in another order' run hba set - --dry-run < <(tac "$work/rules")
expect 'shows that order' said "^  1  $guest"
must 'parameters take half of the space' run set pgmesh.a{1..8}="$(printf %0380d 0)"
must 'a second admin is added' run operator add anna --role admin --out "$work/anna.key" --no-passphrase "${root[@]}"
expect 'two admins remove a rule, although the list does not fit twice' approved hba remove 20
expect 'on every server' has_rules 39

must 'the rest of the space is filled' eval 'fill 400 && fill 1'
expect 'then a removal cannot wait for approval' not run hba remove "$guest"
expect 'and the hint names the root key' said 'Repeat the command with --root-key'
expect 'the role is still admitted' admits
expect 'the root key removes the rule' run hba remove "$guest" "${root[@]}"
expect 'the role is rejected' not admits

must 'approval is turned off' run operator two-persons off "${root[@]}"
must 'the space is filled again' fill 1
expect 'one admin removes a rule' run hba remove 1
expect 'every server has the rest' has_rules 37
exit "$failed"
