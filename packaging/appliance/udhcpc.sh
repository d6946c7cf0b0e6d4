#!/bin/sh
# What udhcpc found out, applied.
. /etc/say.sh
. /etc/network.sh
case $1 in
    deconfig) ip addr flush dev "$interface" ;;
    bound | renew)
        # A server that sends routes should include the default route among them (RFC 3442). If it does, that replaces the router's.
        apply_network "$interface" "$ip/${mask:-24}" "${router:+0.0.0.0/0 ${router%% *}} $staticroutes" "$mtu" "$dns" "${search:-$domain}"
        [ "$1" = renew ] || say "$interface has the address $ip."
        ;;
esac
