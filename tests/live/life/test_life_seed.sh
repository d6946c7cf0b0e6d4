#!/usr/bin/env bash
# One short random life of a production cluster. Its steps change when their rows in steps.txt or the cluster's keys do.
# DEEP
# LIMIT: 300
exec "$(dirname "$0")/../life.sh" --seed 8 --episodes 2 --tries 0 --ignore declared --only archive-outage,wal-held,switchover,reload,pause \
    --with layout=two --with production=on --with postgres=default --with archive=pgbackrest --with repositories=2 --with filled=70
