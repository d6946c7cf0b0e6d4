# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# The table of docs/deploy/planning.md comes from `pgmesh simulate`.
said=$(PGMESH_BUILD=$build "$here/../static/layouts.sh")
verdict 'the layouts of the manual are what simulate says' [ "${said#ok}" != "$said" ]
[ "${said#ok}" != "$said" ] || printf '%s\n' "$said"
