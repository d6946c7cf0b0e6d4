#!/usr/bin/env bash
# Renders the chart without a Kubernetes. HELM names another helm than that of kube.sh.
. "$(dirname "$0")/lib.sh"
live_name=chart
[ -n "${HELM:-}" ] || with_network "$LIVE_ROOT/tests/kube/kube.sh" tools
helm=${HELM:-${KUBE_TOOLS:-${work%/*}/tools}/bin/helm}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/log"

create() { # options of init...
    rm -rf "$work/orders"
    quietly "$LIVE_BIN/pgmesh" init --kubernetes --no-start --open-root-key --cluster orders --out "$work/orders" \
        --member db1,database,a --member db2,database,b --member wit1,witness,c "$@"
}
render() { "$helm" template orders "$LIVE_ROOT/packaging/kubernetes" -f "$work/orders/values.yaml" --kube-version 1.34.0 --set image=pgmesh "$@"; }
sum_token() { render "$@" | grep token-checksum; }

create
expect 'the default volume holds a log' says "keep_wal = '768MB'" render --set witness.settings.keep_wal=768MB
expect "the witness's Service has its port" said 'port: 17400'
for size in 1GB '1 GB' 1024 1048576kB; do
    expect "a log of $size does not fit" refuses 'raise the size to 2Gi' render --set "members.wit1.settings.keep_wal=$size"
done
for place in settings database.settings members.db2.settings; do
    expect "keep_wal is refused in $place" refuses 'cannot be set for database server' render --set "$place.keep_wal=64MB"
done
expect 'the log must be on the volume' refuses 'not on its volume' render --set witness.settings.keep_wal=64MB,witness.settings.wal_dir=/tmp
expect 'a witness cannot change its ports' refuses 'cannot be set' render --set witness.settings.listen=0.0.0.0:1
for setting in 'pg_listen=*' 'pg_listen=0.0.0.0\,::' socket_dir=/var/run/postgresql socket_dir=/run/postgresql; do
    expect "$setting is harmless" quietly render --set "database.settings.$setting"
done
for setting in pg_listen=localhost pg_listen=10.0.0.0 socket_dir=/tmp; do
    expect "$setting would cut the pod off" refuses 'cannot be set' render --set "database.settings.$setting"
    expect "... also for one server" refuses 'cannot be set' render --set "members.db2.settings.$setting"
    expect "... but not a witness" quietly render --set "members.wit1.settings.$setting"
done
expect 'the values of an older chart lack witness.settings' quietly render --set witness.settings=null
expect 'one of three pods may be evicted' says 'minAvailable: 2' render
expect 'Kubernetes 1.30 gets no field that it lacks' eval 'says podAntiAffinity render --kube-version 1.30.0 && ! said pod-index'

token=$(cat "$work/orders/hosts.token")
expect 'other relays in the token keep the proxy pods' [ "$(sum_token)" = "$(sum_token --set "hostsToken=${token:0:150}")" ]
expect 'another key replaces them' [ "$(sum_token)" != "$(sum_token --set "hostsToken=${token:0:90}otherkey${token:98}")" ]

create --set keep_wal=8GB
expect "the size from init is checked too" refuses 'raise the size to 9Gi' render
expect 'and fits on such a volume' quietly render --set witness.storage.size=9Gi
expect 'the values can turn the log off' quietly render --set witness.settings.keep_wal=0
expect 'the public values need no files' quietly "$helm" template orders "$LIVE_ROOT/packaging/kubernetes" \
    -f "$work/orders/public-values.yaml" --kube-version 1.34.0 --set image=pgmesh
exit "$failed"
