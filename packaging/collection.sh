#!/usr/bin/env bash
# Builds the Ansible collection, and prints the path of its file: packaging/collection.sh [OUT]        (default: build)
set -euo pipefail
cd "$(dirname "$0")/.."
export LC_ALL=C.UTF-8

out=${1:-build}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$out" "$work/tree"
cp -R packaging/ansible "$work/source"
cp LICENSE "$work/source/"

# Ansible refuses streams that do not block, so it gets its own.
ansible-galaxy collection build --output-path "$work" "$work/source" </dev/null >"$work/log" 2>&1 || { cat "$work/log" >&2; exit 1; }
name=$(basename "$work"/*.tar.gz)

# ansible-galaxy records the time of day and the order of the directory entries, so two builds would differ.
(
    cd "$work/tree"
    tar -xf "../$name"
    mv FILES.json MANIFEST.json ..
    jq '.files |= sort_by(.name)' ../FILES.json >FILES.json
    jq --arg sum "$(sha256sum <FILES.json | cut -d ' ' -f 1)" '.file_manifest_file.chksum_sha256 = $sum' ../MANIFEST.json >MANIFEST.json
    tar --sort=name --mtime="@${SOURCE_DATE_EPOCH:-$EPOCHSECONDS}" --owner=0 --group=0 --numeric-owner --mode=go=u,go-w -cf - -- *
) | gzip -9n >"$work/packed"
mv "$work/packed" "$out/$name"
echo "$out/$name"
