# shellcheck shell=bash
# describe.sh: prints the machine, the commit and the day of a measurement as JSON. To be sourced after tests/live/lib.sh.

describe() {
    jq -cn --arg cpus "$(getconf _NPROCESSORS_ONLN)" --arg kernel "$(uname -r)" --arg model "$(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -n 1)" \
        --arg memory "$(awk '$1 == "MemTotal:" { print int($2 / 1048576 + 0.5) }' /proc/meminfo)" \
        --arg postgres "$("$PG_BIN/postgres" --version)" --arg commit "${BENCH_COMMIT:-$(git -C "$LIVE_ROOT" rev-parse --short HEAD 2>/dev/null)}" \
        --arg patroni "$(patroni --version 2>/dev/null)" --arg etcd "$(etcd --version 2>/dev/null | sed -n '1s/.*: /etcd /p')" --arg day "$(date -I)" \
        '{machine: {cpus: ($cpus | tonumber), $model, memory_gib: ($memory | tonumber), $kernel, $postgres, $patroni, $etcd}, $commit, $day}'
}
