#!/usr/bin/env bash
# The Ansible role gives each key of a directory from version 0.4 its own passphrase, and never loses one.
# ONLY WHEN NAMED
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/role.sh"
live_begin role_keys

keys=$work/keys
printf '[pgmesh]\nwit1 ansible_connection=local ansible_python_interpreter=/usr/bin/python3 pgmesh_role=witness\n' >"$work/inventory"
echo "- set_fact: {pgmesh_keys: $keys, pgmesh_tls: true, pgmesh_creates: false, pgmesh_needs_root: false, pgmesh_kept: {}}" >"$work/facts.yml"
logged init.txt "$LIVE_BIN/pgmesh" init --cluster live --out "$keys" --passphrase-file fd:0 --member db1,database,fra,10.77.0.1 \
    --member db2,database,ams,10.77.0.2 --member wit1,witness,lux,10.77.0.3 <<<sesame-shared
openssl ecparam -genkey -name prime256v1 | openssl ec -aes256 -passout pass:sesame-shared -out "$keys/ca.key" 2>/dev/null

decrypt() { # file, passphrase
    install -m 600 "$keys/$1" "$work/copy"
    "$LIVE_BIN/pgmesh" root passphrase --root-key "$work/copy" --no-passphrase --passphrase-file fd:0 <<<"$2" >/dev/null && cat "$work/copy"
}
decrypt_all() { decrypt root.key "$1" && decrypt operator/operator.key "$2" && openssl pkey -in "$keys/ca.key" -passin "pass:$3"; }
original=$(decrypt_all sesame-shared{,,})
open_with() { [ "$(decrypt_all "$@")" = "$original" ]; }
uses_scrypt() { grep -q scrypt <(openssl asn1parse -in "$keys/ca.key" 2>&1); }

# shellcheck disable=SC2016 # Nothing may expand this.
odd='sesame é $HOME {x} #'
shared=-epgmesh_passphrase=sesame-shared root=-epgmesh_root_passphrase=sesame-root
routine="-e{\"pgmesh_operator_passphrase\": \"$odd\", \"pgmesh_tls_ca_passphrase\": \"ca $odd\"}"
both='keys_check keys'

must 'an inventory with one passphrase works' played "$both" "$shared"
expect "the authority's key gets a work factor" uses_scrypt
expect 'a wrong passphrase is refused' refuses 'Could not decrypt' "$both" "$routine"
expect 'so is a short one' refuses '8 to 255' "$both" "$shared" -e pgmesh_root_passphrase=short

mkdir "$work/small"
mount -t tmpfs -o size=4k none "$work/small"
mv "$keys/operator/operator.key" "$work/small"
ln -s "$work/small/operator.key" "$keys/operator"
expect 'a full disk interrupts the migration' refuses 'No space left' "$both" "$shared" "$root" "$routine"
expect 'no key is lost' open_with sesame-root sesame-shared sesame-shared
mount -o remount,size=64k "$work/small"
expect 'the same play finishes it' played "$both" "$shared" "$root" "$routine"
expect 'the same keys have their own passphrases' open_with sesame-root "$odd" "ca $odd"
expect 'a linked key is changed where it is' test -L "$keys/operator/operator.key"

mv "$keys/root.key" "$work"
expect 'a routine play needs neither the root key nor its passphrase' changes_nothing "$both" "$routine"
expect 'a change of members asks for the passphrase' refuses 'Set pgmesh_root_passphrase' "$both" "$routine" -e '{pgmesh_needs_root: true}'
expect 'and for the key' grep -q 'Put root.key back' <(print_failure)
expect 'a migration does not pass over the missing key' refuses 'may still have' "$both" "$shared" "$root" -e pgmesh_tls_ca_passphrase=x
expect "the authority's passphrase has a minimum length" grep -q 'at least 8' <(print_failure)
install -m 600 /dev/null "$keys/root.key"
expect 'an empty file does not count as a key' refuses 'Could not use pgmesh_root_passphrase' "$both" "$root" "$routine"
umount "$work/small"

rm "$keys/ca.key"
expect 'a new authority signs its certificate' played tls "$routine"
expect 'its key has a work factor' uses_scrypt
expect 'and is private' test "$(stat -c %a "$keys/ca.key")" = 600
expect 'no play has printed a secret' not grep -E 'sesame|PRIVATE KEY' "$work/log/plays.txt"
exit "$failed"
