#!/usr/bin/env bash
# `make soak`: simulated clusters by the million, then live faults by the hour.
#
#     SOAK_SEEDS=1000000    simulated clusters; 0: none
#     SOAK_FIRST=1          the first seed
#     SOAK_JOBS=            processes, default: one for each processor
#     SOAK_SECONDS=7200     of random steps on real clusters (tests/live/life.sh)
#     SOAK_EPISODES=60      in the life of each cluster
#     SOAK_SEED=1           of the first of these; each cluster takes the next
#     SOAK_LONG=300         seconds of each link that is bad for long: one that flaps, 1 to 30 % of loss; 0: none
#     SOAK_CALM=60          minutes of noise that must change nothing (tests/live/calm.sh); 0: none
#
# Memory and descriptors of every program are recorded; growth is a failure.
set -euo pipefail
cd "$(dirname "$0")/../.."

build=${PGMESH_BUILD:-build/default}
export PGMESH_BUILD=$build
failed=0

if [ "${SOAK_SEEDS:-1000000}" -gt 0 ]; then
    "$build/sim" --seeds "${SOAK_SEEDS:-1000000}" --first "${SOAK_FIRST:-1}" \
        --jobs "${SOAK_JOBS:-$(getconf _NPROCESSORS_ONLN)}" || failed=1
fi
[ "${SOAK_SECONDS:-7200}" -eq 0 ] ||
    tests/live/life.sh --seed "${SOAK_SEED:-1}" --seconds "${SOAK_SECONDS:-7200}" --episodes "${SOAK_EPISODES:-60}" || failed=1
if [ "${SOAK_LONG:-300}" -gt 0 ]; then
    tests/live/life.sh --each --hold "${SOAK_LONG:-300}" --faults flap,loss-1,loss-5,loss-10,loss-20,loss-30 \
        --footprint "$build/footprint-long.tsv" || failed=1
fi
[ "${SOAK_CALM:-60}" -eq 0 ] || tests/live/calm.sh --minutes "${SOAK_CALM:-60}" || failed=1
exit "$failed"
