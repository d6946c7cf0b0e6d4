#!/usr/bin/env bash
# Checks the certificate and key on standard input, which are to replace a server's.
#
#     check-certificate.sh AUTHORITIES PRESENT-CERTIFICATE [IP:ADDRESS | DNS:NAME]...
#
# The first two arguments are PEM text. A name is required only if the present certificate is valid for it.
set -u
authorities=$1 present=$2 new=$(cat)

has_name() { # certificate, name
    local option=-checkhost
    [[ $2 != IP:* ]] || option=-checkip
    [[ $(openssl x509 -noout "$option" "${2#*:}" <<<"$1" 2>/dev/null) == *'does match'* ]]
}
refuse() {
    echo "$1"
    exit 1
}

said=$(openssl verify -trusted <(echo "$authorities") -untrusted <(echo "$new") <<<"$new" 2>&1) ||
    refuse "is not valid under the authority: ${said//$'\n'/; }. Append any intermediate certificates to it."

# Only the server can open an encrypted key.
if key=$(openssl pkey -passin pass: -pubout <<<"$new" 2>/dev/null); then
    [ "$key" = "$(openssl x509 -noout -pubkey <<<"$new")" ] || refuse 'does not belong to pgmesh_tls_key.'
fi

for name in "${@:3}"; do
    ! has_name "$present" "$name" || has_name "$new" "$name" ||
        refuse "lacks the name ${name#*:}, which the present certificate has. If no client uses it, remove it from pgmesh_tls_alt_names."
done
