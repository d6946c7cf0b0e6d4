#!/usr/bin/env bash
# From all *.jsonl in a folder: summary.txt for the terminal; figures.md, headline.md and two pictures for publish.sh.
#
#     tests/bench/page.sh FOLDER [TO]       TO: where the page goes (FOLDER)
set -euo pipefail
dir=$1 to=${2:-$1}
compgen -G "$dir/*.jsonl" >/dev/null || { echo "page: there is no $dir/*.jsonl" >&2; exit 1; }
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$to"

query() { cat "$dir"/*.jsonl | jq -L "$here" -rs "include \"page\"; include \"ladder\"; include \"pooled\"; include \"lead\"; $1"; }
columns() { # lines of tab-separated fields, aligned
    awk -F '\t' '{ for (i = 1; i <= NF; i++) { cell[NR, i] = $i; if (length($i) > width[i]) width[i] = length($i) } if (NF > n) n = NF }
                  END { for (r = 1; r <= NR; r++) { line = ""; for (i = 1; i <= n; i++) line = line sprintf("%-*s  ", width[i], cell[r, i]); sub(/ +$/, "", line); print line } }'
}
markdown() { # columns of words: the same as a table
    awk -F '\t' -v words="$1" 'function row(   i, line) { line = "|"; for (i = 1; i <= NF; i++) line = line " " $i " |"; print line }
                  { row() } NR == 1 { line = "|"; for (i = 1; i <= NF; i++) line = line (i <= words ? "---|" : "--:|"); print line }'
}

{
    query outages | columns
    printf '\nmilliseconds without an acknowledged write; a percentile only where the runs are enough for it\n\n'
    query phases | columns
    printf '\nmilliseconds, medians\n\n'
    query footprints | columns
    printf '\n'
    query price | columns
    printf '\n'
    query commits | columns
    printf '\n'
    for table in flushes good_day drivers driver_delays pooled pooled_price hops idle_port regions region_losses region_traffic kubernetes cutover rejoins ladder; do query "$table" | columns && printf '\n'; done
    query 'proofs, pooled_proof'
} >"$to/summary.txt"

query outage_svg >"$to/outage.svg"
query phases_svg >"$to/phases.svg"

section() { # title, query, columns of words, caption: left out if nothing was measured for it
    local rows
    rows=$(query "$2")
    [ "$(wc -l <<<"$rows")" -gt 1 ] || return 0
    printf '## %s\n\n%s\n\n%s\n\n' "$1" "$4" "$(markdown "$3" <<<"$rows")"
}

{
    if [ "$(query drivers_glance | wc -l)" -gt 1 ]; then
        query drivers_glance | markdown 1
        printf '\n%s\n' 'The drivers have default settings, and each figure is that of the slowest.'
    else
        query glance | markdown 1
    fi
    printf '\n%s\n' "$(query machine)"
} >"$to/headline.md"

{
    section 'Five figures' lead 1 'Each question links to the table that has its runs and its spread. Patroni has its fastest timeouts.'
    printf '%s\n\n' "$(query machine)"
    printf '## Write outage\n\n%s\n\n' 'The client tries all servers at once.'
    printf '![The outage of each run, on a logarithmic scale](../images/outage.svg)\n\n'
    section 'Phases of a failover' phases 1 'Median milliseconds, as the new primary saw them.'
    printf '![Median phases of a failover](../images/phases.svg)\n\n'
    section 'Failover on slow disks' 'flushes | without_release' 1 "Time without writes after the primary's cable is pulled, as median (maximum). The cluster has two servers and a witness, unless a row says otherwise."
    section 'A bad day' ladder_excerpt 1 "The longest time without a commit, in seconds. Open sessions survive unless a cell says otherwise, or there is a failover. $(query ladder_origin)"
    section 'Rejoining at real size' rejoins 3 'Seconds until the server is a synchronous standby again, and milliseconds without writes, under pgbench.'
    section 'Ordinary drivers' drivers_side_by_side 2 'Milliseconds that the slowest insert took, with its retries, as median (maximum), and the most errors of any pool of four connections.'
    section 'Delay of the drivers' driver_delays 1 "Milliseconds from our own client's first commit to that of a pool's first and last connection, as medians of the same runs."
    section 'Pooled connections' pooled 2 "Three drivers send 30 requests a second over 150 connections to PgBouncer, and never retry. Counts are for one fault, as mean (maximum). A *later* request began over 50 ms after the fault. $(query pooled_origin)"
    section "Cost of PgBouncer's test" pooled_price 1 'Medians for one client, through PgBouncer and the local port, in the same run. On a real network, the test costs one round trip to the primary.'
    section 'Cost of the local port' hops 1 'Medians for one client without TLS. The CPU time is that of the proxy alone.'
    section 'Idle connections' idle_port 0 'The forwarder of a local port.'
    section 'Resources at rest' footprints 2 'The most demanding member of each role, without PostgreSQL.'
    section 'Idle servers, short requests and the cache' 'good_day | without_release' 1 'One run of each, with two servers and a witness. Processor time includes PostgreSQL.'
    section 'Throughput' price 1 'pgbench with pgmesh running and with it suspended, and the CPU time that pgmesh uses under that load.'
    section 'Commit latency across sites' commits 1 'Milliseconds for one commit of a single client, by the one-way delay between the sites.'
    section 'Switchover to another region' regions 1 'Milliseconds, with the synchronous standby near the primary.'
    section 'Loss of a region' region_losses 1 "Milliseconds after the primary's region is cut off, with commits on two sites."
    section 'Traffic into a region' region_traffic 0 'The region has two standbys.'
    section 'Kubernetes' kubernetes 1 "Milliseconds for which psycopg cannot write through the chart's host name when the primary's node dies, with the guide's three zones and the driver's defaults. $(query kubernetes_origin)"
    section 'Cutover from Patroni' cutover 0 'Milliseconds without writes when a new cluster takes over from Patroni on other hosts.'
    printf '## Data integrity\n\n'
    query 'proofs, pooled_proof'
} >"$to/figures.md"
