# shellcheck shell=bash disable=SC2154
# The Ansible role's check of a certificate that is to replace a server's.
issue() { # name, options of openssl req
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj "/CN=$1" -keyout "$1.key" -out "$1.crt" "${@:2}" 2>/dev/null
}
is_taken() { # present certificate, new one, its key
    out=$(cat "$2.crt" "$3.key" | bash "$here/../../packaging/ansible/roles/pgmesh/files/check-certificate.sh" \
        "$(cat ca.crt)" "$(cat "$1.crt")" IP:127.0.0.9 DNS:localhost)
}
is_refused() { ! is_taken "${@:2}" && [[ $out == *"$1"* ]]; } # reason, as is_taken

issue ca
issue stranger
issue full -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.9,DNS:localhost
issue short -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.9

verdict 'a certificate with more names is taken' is_taken short full full
verdict 'and one without a name that the server never had' is_taken short short short
verdict 'one that drops a name is refused' is_refused 'lacks the name localhost' full short short
verdict 'so is one with another key' is_refused 'does not belong' full full short
verdict "and a stranger's" is_refused 'is not valid under' full stranger stranger
