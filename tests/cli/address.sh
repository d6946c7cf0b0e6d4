# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# pgmesh member address: what is refused. tests/live/members/test_networks.sh moves a member.
cluster_made orders
witnesses_started
asked=(--config orders/operator/pgmesh.conf --control orders/wit1/state/control.sock)
root=(--root-key orders/root.key)
address() { expect "$1" "$2" "$3" member address "${@:4}" "${root[@]}" "${asked[@]}"; }

expect 'no root key' 2 'the root key is required' member address wit2 "$net.4" "${asked[@]}"
expect 'no address' 2 'invalid arguments' member address wit2 "${root[@]}" "${asked[@]}"
address 'nobody of that name' 6 'has no member "db9"' db9 "$net.4"
address 'a malformed name' 2 'invalid address' wit2 wit2/example
address 'a name, while a member might not understand it' 1 'db1 may not support host names' wit2 wit2.invalid
address 'a number that is none' 2 ': invalid PostgreSQL address "10.1.0.300"' db1 "$net.1,pg=10.1.0.300"
address 'an option' 2 'invalid address' db1 "$net.1,priority=3"
address 'PostgreSQL of a witness' 2 'but is not a database server' wit2 "$net.3,pg=$net.3"
address "another's" 1 'wit1 already uses that address' wit2 "$net.2"
address 'three networks for replication' 2 'more than 2 PostgreSQL addresses' db1 "$net.1,pg=$net.1,$net.5,$net.6"

address 'two addresses for applications' 2 'second address' db1 "$net.1,app=$net.5,$net.6"
address 'two networks, while a member might not know what that is' 1 'db1 may not support multiple or changed addresses' db1 "$net.1,pg=$net.4,$net.5"

offline() { expect "$1" "$2" "$3" member address --offline "${@:4}"; }
offline 'offline: whose roster?' 2 'requires the configuration file' wit2 "$net.4" "${root[@]}"
offline 'offline: a name without an address' 2 'works only with' wit2 "$net.4" wit1 "${root[@]}" --config orders/wit1/node.conf
offline 'offline: a member that runs' 1 'is in use' wit2 "$net.4" "${root[@]}" --config orders/wit1/node.conf
offline 'offline: one address for two members' 1 'wit2 already uses that address' wit2 "$net.4" wit1 "$net.4" "${root[@]}" --config orders/wit1/node.conf
offline 'offline: another key' 5 'is not the root key' wit2 "$net.4" --root-key orders/operator/operator.key --config orders/wit1/node.conf
verdict 'none of these has stored anything' [ ! -e orders/wit1/state/roster ]
