#!/bin/sh
# What udhcpc found out, applied.
. /etc/say.sh
. /etc/network.sh
case $1 in
    deconfig) ip addr flush dev "$interface" ;;
    bound | renew)
        # A server that sends routes includes the default route among them (RFC 3442).
        apply_network "$interface" "$ip/${mask:-24}" "${staticroutes:-${router:+0.0.0.0/0 ${router%% *}}}" "$mtu" "$dns"
        [ "$1" = renew ] || say "$interface has the address $ip."
        ;;
esac
