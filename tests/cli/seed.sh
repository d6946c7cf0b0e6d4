# shellcheck shell=bash disable=SC2154
# The appliance's seed and its file "network", taken by the appliance's own scripts and shell, without a virtual machine.
not() { ! "$@"; }
has() { grep -qF -- "$1" <<<"$out"; }

# Runs functions of the appliance, with ./disk as the disk of its votes.
appliance() { # commands
    out=$(PATH=$build:$PATH busybox sh -c "votes=$PWD/disk settings=$PWD/settings resolv_conf=$PWD/resolv.conf
        . '$here/../../packaging/appliance/seed.sh'; . '$here/../../packaging/appliance/network.sh'
        notice() { echo \"\$*\"; }; as_witness() { \"\$@\"; }; give_to_witness() { :; }
        $1" 2>&1)
}
make_seed() { # directories and files
    rm -rf seed
    mkdir seed
    cp -r "$@" seed
}
boot() { appliance 'import_seed seed'; }
describe_disk() { find "$1" -type f ! -name 'journal*' ! -name disk_test -exec cksum {} + | sort -k 3; }

mkdir -p disk/members old
cluster_made orders
cp -r orders/wit1 old/
sign=(--root-key orders/root.key --config orders/operator/pgmesh.conf --control orders/wit2/state/control.sock)

# A mistake is named, and a corrected seed is taken.
make_seed old/wit1
echo 'lisen = 0.0.0.0:7400' >>seed/wit1/node.conf
boot
verdict 'a mistake in node.conf is named' has 'unknown option "lisen"'
verdict 'and nothing is installed' [ -z "$(ls disk/members)" ]
make_seed old/wit1
echo 'state_dir = .' >>seed/wit1/node.conf
boot
verdict 'the votes cannot be moved elsewhere' has 'does not support the option "state_dir"'

make_seed old/wit1
mv seed/wit1/node.conf seed/wit1/NODE.CONF
mv seed/wit1 'seed/my witness'
touch seed/netwrok
boot
verdict 'a directory is installed whatever its name' has 'installed member "wit1"'
verdict 'an unknown file is reported' has 'NOT TAKEN from the seed: "netwrok"'
verdict "the seed's vote file is left behind" test -e 'seed/my witness/state/store' -a ! -e disk/members/wit1/state/store

# The witness runs, and its roster becomes newer than the seed's.
start wit1 "$witness" --config disk/members/wit1/node.conf
wit1=$!
start wit2 "$witness" --config orders/wit2/node.conf
verdict 'the witness runs' await "$pgmesh" members --config disk/members/wit1/node.conf
verdict 'so does the other one' await "$pgmesh" members --config orders/wit2/node.conf
expect 'a certificate is renewed' 0 '' member renew wit2 --days 900 "${sign[@]}"
verdict 'and the witness learns of it' await grep -q ' wit2 ' disk/members/wit1/state/roster
kill "$wit1"
wait "$wit1"

before=$(describe_disk disk)
make_seed old/wit1
boot
verdict 'an old seed has nothing new' has 'has nothing new'
verdict 'and changes no vote, key or roster' [ "$(describe_disk disk)" = "$before" ]

# A witness that 0.5 installed with a mistake keeps its votes through the correction.
votes=$(cksum <disk/members/wit1/state/store)
echo 'lisen = 0.0.0.0:7400' >>disk/members/wit1/node.conf
boot
verdict 'node.conf is corrected' cmp -s old/wit1/node.conf disk/members/wit1/node.conf

printf '\xef\xbb\xbf256MB\r\n' >keep_wal
make_seed keep_wal
boot
verdict 'the file keep_wal sets the option' grep -qx 'keep_wal = 256MB' disk/members/wit1/node.conf
make_seed old/wit1
boot
verdict 'a node.conf without it removes it' not grep -q '^keep_wal' disk/members/wit1/node.conf
verdict 'with a warning' has 'NO LONGER KEEPS WAL'
echo 0 >seed/keep_wal
boot
make_seed old/wit1
cp -r old/wit1 seed/wit1/
boot
verdict 'but not for a log that was off' not has 'NO LONGER KEEPS WAL'
verdict 'a directory that was copied into its older self is reported' has 'NOT TAKEN from the seed: "wit1/wit1"'
make_seed old/wit1
printf '%s\n' 'keep_wal = 256MB' 'wal_dir = /srv/wal' >>seed/wit1/node.conf
boot
verdict 'a log cannot be kept in memory' has 'does not support the option "wal_dir"'
make_seed old/wit1

expect "the witness's certificate is renewed while it is down" 0 '' member renew wit1 --days 900 "${sign[@]}"
cp orders/wit2/state/roster seed/wit1/state/
boot
verdict "another member's roster brings the certificate" grep -q ' wit1 ' disk/members/wit1/state/roster
verdict 'none of this touched the votes' [ "$(cksum <disk/members/wit1/state/store)" = "$votes" ]

# Not even root can read a link that leads to itself.
make_unreadable() { # files
    local file
    for file; do rm -f "$file" && ln -s "${file##*/}" "$file"; done
}
before=$(describe_disk disk)
make_seed old/wit1
for damage in 'truncate -s 40' rm make_unreadable; do
    $damage disk/members/wit1/cluster
    boot
    verdict "$damage: the cluster file is repaired" has 'Cluster "orders": took cluster'
    verdict "$damage: the member is installed once, with its votes and its roster" [ "$(describe_disk disk)" = "$before" ]
done

make_unreadable disk/members/wit1/{cluster,member.key}
boot
verdict 'a member that cannot be identified is reported' has "could not read \"$PWD/disk/members/wit1/cluster\""
verdict 'and is not installed again' [ "$(ls disk/members)" = wit1 ]
cp --remove-destination -p old/wit1/{cluster,member.key} disk/members/wit1/

for file in wit1/state/roster keep_wal remove network; do
    make_seed old/wit1
    echo '# edited' >>seed/wit1/node.conf
    make_unreadable "seed/$file"
    boot
    verdict "an unreadable $file on the seed is reported" has "\"${file%%/*}\" could not be copied"
    verdict 'and nothing is taken' [ "$(describe_disk disk)" = "$before" ]
done

echo 'mtu = 1400' >network
make_seed network
boot
verdict 'a readable file "network" is taken' cmp -s network disk/network

# Another cluster has a witness of the same name.
make_cluster() { # name, directory, port
    "$pgmesh" init --open-root-key --cluster "$1" --out "$2" --member "db1,database,fra,$net.1:$3" \
        --member "wit1,witness,lux,$net.2:$3" --member "wit2,witness,ams,$net.3:$3" >/dev/null 2>&1
}
before=$(describe_disk disk/members/wit1)
make_cluster orders again 7400
make_seed again/wit1
boot
verdict 'a cluster cannot take the port of another, even under its name' has 'port 7400 is used by the installed cluster "orders"'
id=$(sed -n 's/.*(ID \([0-9a-f]*\)).*/\1/p' <<<"$out")
make_unreadable disk/members/wit1/node.conf
boot
verdict 'nor while the port of the other cannot be read' [ "$(ls disk/members)" = wit1 ]
cp --remove-destination -p old/wit1/node.conf disk/members/wit1/

# Version 0.5 installed any directory with a node.conf. One that can never start is no obstacle.
mkdir disk/members/incomplete
cp old/wit1/node.conf disk/members/incomplete/
make_cluster stock stock 7401
make_seed stock/wit1
boot
verdict 'with its own port it is installed' has 'Cluster "stock": installed member "wit1"'
verdict 'and the first cluster is untouched' [ "$(describe_disk disk/members/wit1)" = "$before" ]

# A witness is replaced. Without a primary, only one that has no vote can be revoked.
stock=$(describe_disk disk/members/wit1.2)
expect 'a witness is added' 0 '' member add "wit3,witness,lux,$net.2:7402" --out wit3 "${sign[@]}"
make_seed wit3
boot
verdict "it is installed beside its cluster's other witness" test -e disk/members/wit3/node.conf -a -e disk/members/wit1/state/store
expect 'it is revoked' 0 '' member remove wit3 "${sign[@]}"
expect 'and gets a successor at its address' 0 '' member add "wit4,witness,lux,$net.2:7402" --out wit4 "${sign[@]}"
make_seed wit4
boot
verdict 'the successor takes its place' test -e disk/members/wit4/node.conf -a ! -e disk/members/wit3

before=$(describe_disk disk)
make_seed wit3
boot
verdict "the predecessor's seed is refused" has 'is no longer a member'
verdict 'and changes nothing' [ "$(describe_disk disk)" = "$before" ]

# The cluster is created again.
make_seed again/wit1
printf '%s\n' orders "# not $id" >seed/remove
boot
verdict 'neither a name nor a comment removes a cluster' test -e disk/members/wit4/node.conf
verdict 'but shows the IDs' has "The ID of cluster \"orders\" is $id."
printf ' %s # lost\r\n' "${id^^}" >seed/remove
boot
verdict 'its ID does, and the new cluster is installed' cmp -s again/wit1/cluster disk/members/wit1/cluster
verdict 'the second cluster was never touched' [ "$(describe_disk disk/members/wit1.2)" = "$stock" ]
start stock "$witness" --config stock/wit2/node.conf
await "$pgmesh" members --config stock/wit2/node.conf
"$pgmesh" status --config stock/wit2/node.conf --output json | jq -r .cluster_id >seed/remove
boot
verdict 'the ID can also be given in full' has 'Removed the witness of cluster "stock"'

# ---- the network -----------------------------------------------------------------------------------------------------

ip link add eth0 type veth peer name eth1 2>/dev/null || { ok 'the network # SKIP no interface can be created'; return; }
ip link set eth0 up
ip link set eth1 up
apply_file() {
    ip addr flush dev eth0
    ip addr flush dev eth1
    appliance "read_network_file network eth0 eth1; for card in eth0 eth1; do apply_network \$card '' '' '' ''; done"
}
goes_via() { ip route get "$1" | grep -q "via $2 dev $3"; } # address, gateway, card

printf '%s\n' '# the first card' 'Address = 10.0.3.5/32' 'gateway="10.0.3.1"  # not in the subnet' '' 'mtu = 1460' \
    'dns = 10.0.3.2, 10.0.3.3' 'eth1.address=10.1.3.5/24' 'eth1.route = 10.8.0.0/16 via 10.1.3.2' >plain
for saved_by in cat "sed s/$/\r/" "tr \n \r" "sed 1s/^/\xef\xbb\xbf/" 'iconv -t UTF-16'; do
    $saved_by <plain >network
    apply_file
    verdict "$saved_by: every line is understood" [ -z "$out" ]
    verdict "$saved_by: a /32 reaches its gateway" goes_via 192.0.2.1 10.0.3.1 eth0
    verdict "$saved_by: a route is added" goes_via 10.8.0.1 10.1.3.2 eth1
done
verdict 'the MTU is set' grep -q 'mtu 1460' <<<"$(ip link show eth0)"
verdict 'and the name servers' [ "$(cat resolv.conf)" = $'nameserver 10.0.3.2\nnameserver 10.0.3.3' ]
appliance "read_network_file network eth0 eth1; apply_network eth1 '' '' '' ''"
verdict 'which outlast the return of another card' grep -q 10.0.3.2 resolv.conf

printf '%s\n' 'address=10.0.3.5/24' 'netmask=255.255.255.0' 'eth7.mtu=1400' 'gateway 10.0.3.1' 'dns=ns1.example' \
    'address=10.0.3.6/24' 'eth1.address=10.1.3.500/24' >network
apply_file
for line in 2 3 4 5 6; do verdict "mistake in line $line is reported" has "Line $line of the file \"network\" was ignored"; done
verdict 'and so is what the kernel refuses' has 'Could not run "ip addr replace 10.1.3.500/24'
verdict 'the good line is applied' grep -q 10.0.3.5/24 <<<"$(ip addr show eth0)"

printf '%s\n' 'eth1.address=10.1.3.5/24' 'gateway=10.1.3.1' 'address=10.0.3.5' >network
apply_file
verdict 'an address needs its prefix' has 'Line 3 of the file'
verdict 'a setting of a card without an address is reported' has 'The setting gateway of eth0 was ignored'

appliance 'read_network_file disk eth0'
verdict 'a file that cannot be read is reported' has 'Could not read the file "network"'

: >network
apply_file
appliance "apply_network eth0 10.0.3.5/32 '10.0.3.1/32 0.0.0.0 0.0.0.0/0 10.0.3.1' 1400 10.0.3.9"
verdict "a cloud's lease gives a route" goes_via 192.0.2.1 10.0.3.1 eth0
verdict 'and a name server' [ "$(cat resolv.conf)" = 'nameserver 10.0.3.9' ]

ip addr flush dev eth0
appliance "set -- renew; interface=eth0 ip=10.0.3.5 router=10.0.3.7 staticroutes='10.8.0.0/16 10.0.3.2' domain=example.org
    $(grep -v '^\. ' "$here/../../packaging/appliance/udhcpc.sh")"
verdict "a lease's routes do not displace its router" eval 'goes_via 192.0.2.1 10.0.3.7 eth0 && goes_via 10.8.0.1 10.0.3.2 eth0'
verdict 'and its domain is searched' grep -qx 'search example.org' resolv.conf
ip link delete eth0
