#!/usr/bin/env bash
# Each host name resolves to the host's cluster address and to a management address, which sorts first and which the other hosts cannot
# reach. The members must announce the cluster address, or the standby could not be cloned.
# The script has its own /etc/hosts.
if [ -z "${PGMESH_NAMES_APART:-}" ] && [ "$(id -u)" -eq 0 ]; then
    PGMESH_NAMES_APART=1 exec unshare --mount --propagation slave bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
live_begin two_addresses
member db1 database fra
member db2 database ams
member wit1 witness lux
live_network
echo '127.0.0.1 localhost' >"$work/etc-hosts"
echo 'multi on' >"$work/etc-host.conf"
specs=()
for name in "${MEMBERS[@]}"; do
    management=10.1.0.$((${#specs[@]} + 1))
    in_net "$name" ip addr add "$management/32" dev lo
    printf '%s %s.mesh.test\n' "$management" "$name" "${ADDRESS[$name]}" "$name" >>"$work/etc-hosts"
    spec=$(spec_of "$name")
    specs+=(--member "${spec/"${ADDRESS[$name]}:7400"/$name.mesh.test}")
    install -d -o postgres "$work/$name"
done
for file in hosts host.conf; do mount --bind "$work/etc-$file" "/etc/$file"; done
expect 'a name has two addresses' [ "$(in_net db1 getent ahostsv4 db2.mesh.test | grep -c STREAM)" = 2 ]
must 'a cluster is created' logged init.txt in_net db1 "$LIVE_BIN/pgmesh" init --open-root-key --cluster live "${specs[@]}" --out "$work/mesh"
start_all
must 'it comes up with a standby' await 90 whole 1
first=$(primary)
expect 'which streams from the cluster address' grep -qF " host='${ADDRESS[$first]}' " <(sql "$(other_than "$first")" 'SHOW primary_conninfo')
exit "$failed"
