# shellcheck shell=bash disable=SC2154 # $work: lib.sh
# numbers.sh: compares a number of pgmesh with an independent source. Source it after lib.sh.

# Prints the value of a series from the Prometheus text on standard input.
series() { awk -v name="$1{" -v label="${2:-{}" 'index($0, name) == 1 && index($0, label) { print $NF }'; } # name, [part of the labels]

# The number must be above zero, and lie between two readings of the source, so that a slow machine does not falsify the
# comparison. A source that knows only bounds prints both.
agrees() { # tolerance, command that asks the source, command that asks pgmesh
    local before said after
    before=$(eval "$2") && said=$(eval "$3") && after=$(eval "$2") || return 1
    echo "$3: ${said:-absent}, and by the source $before, then $after" >>"$work/log/numbers.txt"
    [ -n "$before" ] && [ -n "$said" ] && [ -n "$after" ] || return 1
    awk -v readings="$before $after" -v n="$said" -v t="$1" 'BEGIN {
        for (i = split(readings, r, " "); i > 0; i--) { above += n >= r[i] - t; below += n <= r[i] + t }
        exit !(n > 0 && above && below) }'
}
