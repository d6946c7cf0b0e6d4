#!/usr/bin/env bash
# What pgmesh's listing of a large pgBackRest repository costs on an S3 server, and whether a listing that hangs delays a commit
# or a failover. SeaweedFS counts the requests. The segments before the backup are objects of one byte with the names of real ones.
#
#     BENCH_SEGMENTS=100000     in the repository
#     BENCH_SEGMENT_MB=4        their size, which decides how many share a directory
#     BENCH_REST=120            seconds for which the requests of the idle cluster are counted
#     BENCH_N=3                 failovers with a server that answers, and as many with one that hangs
#     BENCH_LEASE=600ms         longer on a busy machine
#     BENCH_OUT=FILE            where a line of JSON for each figure is added
. "$(dirname "$0")/../live/lib.sh"
live_begin listing_bench
BENCH_N=${BENCH_N:-3} BENCH_OUT=${BENCH_OUT:-$LIVE_BIN/../bench/listing.jsonl}
. "$(dirname "$0")/common.sh"
. "$(dirname "$0")/../live/pgbackrest.sh"
weed=$("$LIVE_ROOT/tests/seaweedfs.sh") || { echo "not ok $live_name: $weed"; exit 1; }
segments=${BENCH_SEGMENTS:-100000} segment_mb=${BENCH_SEGMENT_MB:-4} rest=${BENCH_REST:-120}
per_directory=$((4096 / segment_mb)) calls=$work/calls

record() { jq -cn --argjson segments "$segments" --argjson segment_mb "$segment_mb" "{\$segments, \$segment_mb, $1}" | tee -a "$out" | sed 's/^/# /'; } # fields

# ---- the S3 server -----------------------------------------------------------------------------------------------------

start_s3() {
    mkdir -p "$work/s3/data"
    logged openssl.txt openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj "/CN=$s3" \
        -keyout "$work/s3/key.pem" -out "$work/s3/cert.pem"
    echo '{"identities": [{"name": "tester", "credentials": [{"accessKey": "tester", "secretKey": "s3-secret"}],
        "actions": ["Admin", "Read", "Write", "List"]}]}' >"$work/s3/users.json"
    (cd "$work/s3" && on_host store "$weed" -logtostderr server -dir=data -ip="$s3" -metricsPort=9327 -master.telemetry=false \
        -master.electionTimeout=1s -master.volumeSizeLimitMB=200 -volume.max=30 -filer.localSocket=filer.sock -filer.saveToFilerLimit=16 \
        -s3 -s3.localSocket=s3.sock -s3.port.iceberg=0 -s3.config=users.json -s3.cert.file=cert.pem -s3.key.file=key.pem) \
        </dev/null >"$work/log/s3.txt" 2>&1 &
    disown
    await 60 logged bucket.txt in_net store curl -fsS --noproxy '*' -m 5 -X POST "http://$s3:8888/buckets/backups/"
}
signal_s3() { pids_of store | xargs kill "-$1"; } # signal
count_requests() { in_net store "$work/bin/count-requests"; }
fill_archive() {
    in_net store python3 - "$s3" "/buckets/backups/pg/archive/orders/$(major_of "$PG_BIN")-1" "$segments" "$per_directory" <<'PYTHON'
import http.client, sys
host, path, segments, per_directory = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
filer = http.client.HTTPConnection(host, 8888)
for n in range(1, segments + 1):
    name = "%08X%08X%08X" % (1, *divmod(n, per_directory))
    filer.request("PUT", "%s/%s/%s-%040x.lz4" % (path, name[:16], name, n), b"x")
    reply = filer.getresponse()
    reply.read()
    assert reply.status == 201, reply.status
PYTHON
}

# ---- the cluster -------------------------------------------------------------------------------------------------------

# The servers find a pgbackrest that notes the requests and the milliseconds of each "info" and "repo-ls", while $calls exists.
wrap_pgbackrest() {
    mkdir -p "$work/bin"
    cat >"$work/bin/count-requests" <<END
#!/bin/sh
curl -fsS --noproxy '*' -m 20 http://$s3:9327/metrics | awk '/^SeaweedFS_s3_request_total/ { n += \$NF } END { print n + 0 }'
END
    cat >"$work/bin/pgbackrest" <<END
#!/bin/bash
[[ -e $calls && " \$* " == *" "@(info|repo-ls)" "* ]] || exec $(command -v pgbackrest) "\$@"
before=\$($work/bin/count-requests) began=\${EPOCHREALTIME/./}
$(command -v pgbackrest) "\$@"
status=\$? ms=\$(((\${EPOCHREALTIME/./} - began) / 1000))
echo "\${PGBACKREST_CONFIG#$work/} \$((\$($work/bin/count-requests) - before)) \$ms \$*" >>$calls
exit \$status
END
    chmod 755 "$work/bin"/{count-requests,pgbackrest}
}
# The cluster's WAL begins where the small objects end.
wrap_initdb() {
    local first=$((segments + 1))
    mkdir "$work/bin/pg" && ln -s "$PG_BIN"/* "$work/bin/pg/" && rm "$work/bin/pg/initdb" || return 1
    cat >"$work/bin/pg/initdb" <<END
#!/bin/bash
$PG_BIN/initdb "\$@" || exit
for word in "\$@"; do
    [ ! -e "\${word#--pgdata=}/PG_VERSION" ] ||
        exec $PG_BIN/pg_resetwal -l $(printf %08X 1 $((first / per_directory)) $((first % per_directory))) "\${word#--pgdata=}"
done
END
    chmod 755 "$work/bin/pg/initdb"
    BIN_DIR[db1]=$work/bin/pg
}
configure_s3() {
    local name
    pgbackrest_configure db1 db2
    for name in db1 db2; do
        sed -i "s|^repo1-path=.*|repo1-path=/pg\ncompress-type=lz4\nrepo1-bundle=y\nrepo1-type=s3\nrepo1-s3-bucket=backups\nrepo1-s3-endpoint=$s3\\
repo1-s3-region=us-east-1\nrepo1-s3-uri-style=path\nrepo1-storage-port=8333\nrepo1-storage-ca-file=$work/s3/cert.pem\\
repo1-s3-key=tester\nrepo1-s3-key-secret=s3-secret|" "$work/$name/pgbackrest.conf"
        HOST_ENV[$name]+=" PATH=$work/bin:$PATH"
    done
}
create_stanza() {
    logged backrest.txt in_net db1 setpriv --reuid=postgres --regid=postgres --init-groups env -C / \
        "PGBACKREST_CONFIG=$work/db1/pgbackrest.conf" pgbackrest --stanza=orders stanza-create
}
runs_command() { pids_of "$1" | paste -sd, | xargs -r ps -o args= -p | grep -E "$2" >/dev/null; } # host, pattern
is_listing() { runs_command "$1" '^[^ ]*pgbackrest .*(--output=json info|repo-ls --recurse)'; } # host
has_good_backup() { [ -n "$(field "$(primary)" .backup.last_success.finished_at)" ]; }

# ---- the figures -------------------------------------------------------------------------------------------------------

# A backup starts a listing, which is over when the primary has made no call for a while.
measure_listing() {
    logged schedule.txt pgmesh_as db1 backup schedule full --cron '0 2 29 2 *' --command 'pgbackrest --stanza=orders --type=full backup' &&
        await 600 never 5 is_listing db1 >/dev/null && logged schedule.txt pgmesh_as db1 backup run full &&
        await 60 runs_command db1 '^[^ ]*pgbackrest .*type=full backup' && install -m 666 /dev/null "$calls" &&
        await 200 grep -q '^db1.*--recurse' "$calls" && await 600 never 5 is_listing db1 >/dev/null || return 1
    sed 's/^/# /; s|/pgbackrest.conf||' "$calls"
    record "$(awk '/^db1/ { n += $2; ms += $3 } END { print "listing_requests: " n ", listing_ms: " ms }' "$calls")"
    rm "$calls"
}
measure_rest() {
    local before
    before=$(count_requests)
    sleep "$rest"
    record "rest_s: $rest, rest_requests: $(($(count_requests) - before))"
}
# A change of primary starts a listing. If the server hangs, the primary is lost in the middle of that.
measure_failover() { # answers or hangs
    local was since commit_ms failover_ms
    await 90 settled 1 && was=$(other_than "$(primary)") && await 600 never 5 is_listing "$(primary)" >/dev/null || return 1
    [ "$1" = answers ] || signal_s3 STOP
    logged switchover.txt pgmesh_as "$(primary)" switchover --to "$was" && await 60 whole 1 && await 30 writes_flow || return 1
    [ "$1" = answers ] || await 120 is_listing "$was" || return 1

    since=$(clock)
    sleep 10
    read -r commit_ms _ < <(outage "$since" "$(clock)")
    [ "$1" = answers ] || is_listing "$was" || return 1

    since=$(clock)
    crash "$was"
    await 60 primary_is_not "$was" && await 60 acks_after "${WRITER_LOGS[0]}" "$(clock)" || return 1
    read -r failover_ms _ < <(outage "$since" "$(clock)")
    record "s3: \"$1\", longest_commit_ms: $commit_ms, failover_ms: $failover_ms"
    signal_s3 CONT
    start "$was"
}

member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
member store guest lux
live_network
unset 'MEMBERS[-1]'
s3=${ADDRESS[store]}
must 'the S3 server has a bucket' start_s3
wrap_pgbackrest
wrap_initdb
configure_s3
live_init "${with_pgbackrest[@]}" --set "initdb_options=--wal-segsize=$segment_mb" --set "lease=${BENCH_LEASE:-600ms}"
start_all
must 'a cluster comes up' await 90 whole 1
begin_with_db1 1
must 'the stanza is created' create_stanza
must "the archive gets $segments segments" fill_archive
begin_with_db1 1
must 'the application makes its table' make_ledger db1

must 'a listing is counted' measure_listing
must 'it finds the backup good' await 60 has_good_backup
measure_rest
writer_start
for run in $(seq "$runs"); do
    for s3_state in answers hangs; do must "a failover while the S3 server $s3_state, run $run" measure_failover "$s3_state"; done
done
expect 'the backup is still good' await 120 has_good_backup
exit "$failed"
