# shellcheck shell=sh
# On every console, with the seconds since the kernel started. Scroll Lock, or a serial line that nobody reads, blocks a console.
say() {
    read -r up _ </proc/uptime
    printf '%s\n' "$*" >>/run/witness.log
    for tty in /dev/tty0 /dev/ttyS0; do [ ! -w "$tty" ] || timeout 1 printf '[%6s] %s\r\n' "$up" "$*" >"$tty" 2>/dev/null; done
}
# The same for what the console goes on showing, because only a corrected seed changes it.
notice() {
    grep -qsxF -- "$*" /run/notices || printf '%s\n' "$*" >>/run/notices
    say "$*"
}
