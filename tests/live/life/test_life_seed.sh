#!/usr/bin/env bash
# One short random life of a production cluster. Its steps change when steps.txt or faults.txt does.
# LIMIT: 300
exec "$(dirname "$0")/../life.sh" --seed 375 --episodes 2 --tries 0 --with layout=two --with production=on --with postgres=default
