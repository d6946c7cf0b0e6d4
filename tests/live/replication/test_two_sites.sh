#!/usr/bin/env bash
# Commits on two sites, two databases in each and a witness in a third: the site of the primary is cut off, and the other one takes over by
# itself, with every acknowledged row; the other site is lost, and commits go on in one, which everybody is told, until it is back.
# LIMIT: 240
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
live_begin two_sites
member db1 database fra
member db2 database fra
member db3 database ams
member db4 database ams
member wit1 witness lux
member app observer -
live_cluster --sites 2

sites_now() { field app .commit_sites.now; }
on() { [ "$(sites_now)" = "$1" ]; } # number of sites
site_of_primary() { local now; now=$(primary); [ -n "$now" ] && echo "${SITE[$now]}"; }
other_site() { [ "$1" = fra ] && echo ams || echo fra; }
hosts_of() { local name; for name in $(databases); do [ "${SITE[$name]}" != "$1" ] || echo "$name"; done; }
serves_in() { [ "$(site_of_primary)" = "$1" ]; }
tells() { { "$LIVE_BIN/pgmesh" "$1" --control "$work/mesh/wit1/state/control.sock" || :; } | grep 'primary.s site only' >/dev/null; }

must 'commits are on two sites' await 30 on 2
must 'all have settled' await 30 settled 3
writer_start
must 'writes flow' await 20 writes_flow

was=$(site_of_primary) there=$(other_site "$(site_of_primary)")
cut_site "$was"
must "without site $was, a database in $there takes over" await 60 serves_in "$there"
must 'and takes writes' await 30 writes_flow
expect 'commits are in one site now' await 20 on 1
expect 'status tells so, on the witness too' await 20 tells status
expect 'and ready' await 20 tells ready
uncut_site "$was"
must "when $was is back, its databases follow" await 120 whole 3
must 'and commits are on two sites again' await 30 on 2

lost=$(other_site "$(site_of_primary)")
mapfile -t hosts < <(hosts_of "$lost")
must 'all have settled again' await 30 settled 3
crash "${hosts[@]}"
must "without site $lost, commits go on" await 30 eval 'on 1 && writes_flow'
expect 'the event says so' await 10 grep -q 'one-site' "$work/log/$(primary).log"
start "${hosts[@]}"
must 'and are on two sites when it is back' await 120 eval 'whole 3 && on 2'
prove
