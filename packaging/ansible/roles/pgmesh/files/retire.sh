#!/bin/sh
# Stops a member for good, and moves its files to /var/lib/pgmesh-retired. PostgreSQL's data stays where it is.
#
#     retire.sh MEMBER CLUSTER CHECKSUM keep|delete
#
# CHECKSUM is the SHA-1 of the cluster file. "delete" also deletes the member's secrets. An interrupted run can be repeated.
set -eu

member=${1:?} cluster=${2:?} checksum=${3:?} secrets=${4:?}
etc=/etc/pgmesh/$member state=/var/lib/pgmesh/$member

is_ours() { [ -f "$1/cluster" ] && [ "$(sha1sum <"$1/cluster")" = "$checksum  -" ]; } # directory of a member

stop_services() {
    for kind in http relay node witness observer; do
        unit=pgmesh-$kind@$member.service
        [ "$(systemctl show -P LoadState "$unit")" = not-found ] || systemctl disable --quiet --now "$unit"
    done
}

has_other_server() {
    for other in /etc/pgmesh/*; do
        if [ "$other" != "$etc" ] && is_ours "$other" && [ "$(pgmesh-node --config "$other/node.conf" --show role 2>&1)" = database ]; then
            return 0
        fi
    done
    return 1
}

delete_secrets() {
    if data=$(pgmesh-node --config "$etc/node.conf" --show data_dir 2>/dev/null) && [ -n "$data" ]; then
        rm -f "$data/pgmesh.pass" "$data".old*/pgmesh.pass "$data/pgmesh_tls.pem" "$data".old*/pgmesh_tls.pem
    fi
    has_other_server || rm -f "/etc/pgbackrest/conf.d/pgmesh-$cluster.conf"
    rm -f "/etc/ssl/pgmesh/$cluster/$member.key" "/etc/ssl/pgmesh/$cluster/$member".key.*~ "/etc/ssl/pgmesh/$cluster/$member.http.pem"
    rm -rf "$state"/*.key "$state"/*.key.* "$state"/invite.* "$state/own"
    rm -f "$etc"/*.key "$etc"/*.pass "$etc/environment" "$etc"/node.conf*
}

set_aside() {
    install -d -m 700 /var/lib/pgmesh-retired
    aside=$(mktemp -d "/var/lib/pgmesh-retired/$member-$(date +%F).XXXX")
    if grep -qsF -e "$etc/" -e "$state/" /etc/pgmesh/pgmesh.conf; then
        mv /etc/pgmesh/pgmesh.conf "$aside/"
    fi
    [ ! -e "$state" ] || mv "$state" "$aside/state"
    mv "$etc" "$aside/etc"
    sync -f /etc/pgmesh "$aside"
}

[ -e "$etc" ] || exit 0
if ! is_ours "$etc"; then
    echo "the member \"$member\" on this host belongs to another cluster" >&2
    exit 1
fi
stop_services </dev/null
[ "$secrets" = keep ] || delete_secrets </dev/null
set_aside
