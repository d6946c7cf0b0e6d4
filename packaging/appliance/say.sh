# shellcheck shell=sh
# On every console, with the seconds since the kernel started.
say() {
    read -r up _ </proc/uptime
    printf '%s\n' "$*" >>/run/witness.log
    for tty in /dev/tty0 /dev/ttyS0; do [ ! -w "$tty" ] || printf '[%6s] %s\r\n' "$up" "$*" >"$tty" 2>/dev/null; done
}
# The same for what the console goes on showing, because only a corrected seed changes it.
notice() {
    printf '%s\n' "$*" >>/run/notices
    say "$*"
}
