# shellcheck shell=bash
# describe.sh: prints the machine, the commit and the day of a measurement as JSON. To be sourced; describe needs tests/live/lib.sh.

# Edited sources are those of no commit, so publish.sh refuses their figures. The files that it writes itself do not count.
describe_commit() { # source directory
    local commit
    commit=$(git -C "$1" rev-parse --short HEAD 2>/dev/null) || return 0
    git -C "$1" diff --quiet HEAD -- . ':!docs' ':!README.md' ':!tests/bench/results.jsonl' || commit+=-edited
    echo "$commit"
}

# Patroni and etcd are named only by a series that runs them (peer.sh).
describe() {
    local patroni='' etcd=''
    [ -z "${peer_bin:-}" ] || patroni=$("$peer_bin/patroni" --version) etcd=$("$peer_bin/etcd" --version | sed -n '1s/.*: /etcd /p')

    jq -cn --arg cpus "$(getconf _NPROCESSORS_ONLN)" --arg kernel "$(uname -r)" --arg model "$(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -n 1)" \
        --arg memory "$(awk '$1 == "MemTotal:" { print int($2 / 1048576 + 0.5) }' /proc/meminfo)" \
        --arg postgres "$("$PG_BIN/postgres" --version)" --arg commit "${BENCH_COMMIT:-$(describe_commit "$LIVE_ROOT")}" \
        --arg patroni "$patroni" --arg etcd "$etcd" --arg day "$(date -I)" \
        '{machine: {cpus: ($cpus | tonumber), $model, memory_gib: ($memory | tonumber), $kernel, $postgres, $patroni, $etcd}, $commit, $day}'
}
