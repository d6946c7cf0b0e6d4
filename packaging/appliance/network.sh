# shellcheck shell=sh
# network.sh: reads the file "network", and applies the settings of a network card. Part of init and of udhcpc.sh.
# The file's settings are kept in $settings, one file for each, such as eth0.mtu. They take precedence over DHCP's.
settings=${settings:-/run/network}
resolv_conf=${resolv_conf:-/etc/resolv.conf}

# Prints a file of settings as plain ASCII, whether it was saved in UTF-8 or UTF-16, and with any kind of line end.
read_text() { # file
    text=$(LC_ALL=C tr -d '\000\357\273\277\376\377' <"$1") || return
    printf '%s\n' "$text" | awk '{ sub(/\r$/, ""); gsub(/\r/, "\n") } 1'
}

# Prints "CARD KEY VALUE" for each setting, or "? REASON" for a line that is not one.
parse_settings() { # cards, separated by blanks
    awk -v cards="$1" '
        BEGIN {
            split(cards, names, " ")
            ip = "([0-9]+[.][0-9]+[.][0-9]+[.][0-9]+|[0-9a-f]*:[0-9a-f:.]*)"
            form["address"] = ip "/[0-9]+";                 example["address"] = "10.0.3.5/24"
            form["gateway"] = ip;                           example["gateway"] = "10.0.3.1"
            form["route"] = ip "(/[0-9]+)? via " ip;        example["route"] = "10.8.0.0/16 via 10.0.3.2"
            form["mtu"] = "[0-9]+";                         example["mtu"] = "1500"
            form["dns"] = ip "( " ip ")*";                  example["dns"] = "10.0.3.1"
        }
        function refuse(why) { print "? Line " NR " of the file \"network\" was ignored: " why "." }
        {
            line = tolower($0)
            sub(/[#;].*/, "", line)
            gsub(/[ \t,"\047]+/, " ", line)
            gsub(/^ | $/, "", line)
            if (line == "")
                next
            if (!match(line, / ?= ?/)) {
                refuse("it must have the form NAME = VALUE")
                next
            }

            card = names[1]
            key = substr(line, 1, RSTART - 1)
            value = substr(line, RSTART + RLENGTH)
            if (split(key, parts, ".") == 2) {
                card = parts[1]
                key = parts[2]
            }

            if (!(key in form))
                refuse("the settings are address, gateway, route, mtu and dns")
            else if (card == "" || !index(" " cards " ", " " card " "))
                refuse("there is no such network card")
            else if (value !~ "^" form[key] "$")
                refuse("a value of \"" key "\" looks like " example[key])
            else if (seen[card, key]++ && key != "route" && key != "dns")
                refuse("\"" key "\" is set already")
            else
                print card, key, value

            if (key == "gateway" && ++gateways == 2)
                print "? The file \"network\" has several gateways. Only that of the last card is used."
        }'
}

read_network_file() { # file, cards...
    # The name servers stay, because a card that is not plugged in again is not set up again.
    mkdir -p "$settings"
    rm -f "$settings"/eth*
    file=$1
    shift
    [ -e "$file" ] || return 0
    lines=$(read_text "$file") || notice 'Could not read the file "network" from the disk, so all cards use DHCP.'

    printf '%s\n' "$lines" | parse_settings "$*" | while read -r card key value; do
        case $card in
            '?') notice "$key $value" ;;
            *) echo "$value" >>"$settings/$card.$key" ;;
        esac
    done
}

get_setting() { cat "$settings/$1.$2" 2>/dev/null || echo "${3:-}"; } # card, key, default

# If the file gives any card an address, none uses DHCP.
has_static_addresses() {
    for path in "$settings"/*.address; do [ -f "$path" ] && return; done
    return 1
}

run_ip() { # arguments of ip
    said=$(ip "$@" 2>&1) || notice "Could not run \"ip $*\": $said"
}

add_route() { # card, metric, destination, gateway
    if [ "$4" = 0.0.0.0 ]; then
        run_ip route replace "$3" dev "$1" metric "$2"
    elif ! ip route replace "$3" via "$4" dev "$1" metric "$2" 2>/dev/null; then
        # The gateway is outside the card's subnet, as it is for every /32.
        [ "${address##*/}" = 32 ] || notice "The gateway $4 is not in the subnet of $1, and is assumed to be on its link."
        run_ip route replace "$4" dev "$1"
        run_ip route replace "$3" via "$4" dev "$1" metric "$2"
    fi
}

# The arguments after the card are what DHCP offers. Routes are pairs of a destination and a gateway.
apply_network() { # card, address, routes, MTU, name servers, [domains to search]
    card=$1 offered_routes=$3
    address=$(get_setting "$card" address "$2")
    mtu=$(get_setting "$card" mtu "$4")
    if [ -z "$address" ]; then
        for path in "$settings/$card".*; do
            [ ! -f "$path" ] || notice "The setting ${path##*.} of $card was ignored, because that card has no address."
        done
        return
    fi

    [ -z "$mtu" ] || run_ip link set "$card" mtu "$mtu"
    run_ip addr replace "$address" dev "$card"

    get_setting "$card" dns "$5" | awk '{ for (i = 1; i <= NF; i++) print "nameserver " $i }' >"$settings/resolv.$card"
    [ -z "${6:-}" ] || echo "search $6" >>"$settings/resolv.$card"
    cat "$settings"/resolv.* >"$resolv_conf"

    # Of several cards with DHCP, the first one's routes are preferred.
    metric=$((${card##*[!0-9]} + 1))
    # shellcheck disable=SC2086
    set -- $offered_routes
    while [ $# -ge 2 ]; do
        add_route "$card" "$metric" "$1" "$2"
        shift 2
    done

    gateway=$(get_setting "$card" gateway)
    [ -z "$gateway" ] || add_route "$card" 0 default "$gateway"
    get_setting "$card" route | while read -r destination _ gateway; do
        [ -z "$destination" ] || add_route "$card" 0 "$destination" "$gateway"
    done
}
