#include "mesh/http/model/client_cert.h"

#include "mesh/io/cluster/cluster.h"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <string.h>

/* The common name, when there is exactly one and a member or a person could be called so. */
static bool read_name(const gnutls_datum_t *der, char name[static NAME_SIZE])
{
    gnutls_x509_crt_t cert;
    char second[NAME_SIZE];
    size_t n = NAME_SIZE, more = sizeof second;
    if (gnutls_x509_crt_init(&cert) < 0)
        return false;
    bool good = gnutls_x509_crt_import(cert, der, GNUTLS_X509_FMT_DER) >= 0 &&
                gnutls_x509_crt_get_dn_by_oid(cert, GNUTLS_OID_X520_COMMON_NAME, 0, 0, name, &n) >= 0 &&
                gnutls_x509_crt_get_dn_by_oid(cert, GNUTLS_OID_X520_COMMON_NAME, 1, 0, second, &more) ==
                    GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE &&
                strnlen(name, NAME_SIZE) == n && cluster_name_valid(name);
    gnutls_x509_crt_deinit(cert);
    return good;
}

enum client_cert client_cert_look(void *session, char name[static NAME_SIZE], const char **why)
{
    gnutls_typed_vdata_st client = {.type = GNUTLS_DT_KEY_PURPOSE_OID,
                                    .data = (unsigned char *)(uintptr_t)GNUTLS_KP_TLS_WWW_CLIENT};
    unsigned n = 0, wrong = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &n);
    if (chain == NULL || n == 0)
        return CLIENT_CERT_NONE;
    *why = NULL;
    if (gnutls_certificate_verify_peers(session, &client, 1, &wrong) < 0)
        *why = "could not verify the certificate";
    else if (wrong & GNUTLS_CERT_EXPIRED)
        *why = "the certificate has expired";
    else if (wrong & GNUTLS_CERT_NOT_ACTIVATED)
        *why = "the certificate is not valid yet";
    else if (wrong & GNUTLS_CERT_PURPOSE_MISMATCH)
        *why = "the certificate is not valid for client authentication";
    else if (wrong != 0)
        *why = "the certificate is not signed by a CA in http_client_ca";
    else if (!read_name(&chain[0], name))
        *why = "the certificate must have exactly one common name, which must be a valid user name";
    return *why == NULL ? CLIENT_CERT_GOOD : CLIENT_CERT_REFUSED;
}

int64_t client_cert_find_first_expiry(const char *chain)
{
    gnutls_datum_t text = {(unsigned char *)(uintptr_t)chain, (unsigned)strlen(chain)};
    gnutls_x509_crt_t *list = NULL;
    unsigned n = 0;
    int64_t first = 0;
    if (gnutls_x509_crt_list_import2(&list, &n, &text, GNUTLS_X509_FMT_PEM, 0) < 0)
        return 0;
    for (unsigned i = 0; i < n; i++) {
        int64_t expiry = gnutls_x509_crt_get_expiration_time(list[i]);
        if (i == 0 || expiry < first)
            first = expiry;
        gnutls_x509_crt_deinit(list[i]);
    }
    gnutls_free(list);
    return first;
}

const char *client_cert_pair(const char *chain, const char *key)
{
    gnutls_datum_t cert = {(unsigned char *)(uintptr_t)chain, (unsigned)strlen(chain)};
    gnutls_datum_t secret = {(unsigned char *)(uintptr_t)key, (unsigned)strlen(key)};
    gnutls_certificate_credentials_t both;
    int error = gnutls_certificate_allocate_credentials(&both);
    if (error >= 0) {
        error = gnutls_certificate_set_x509_key_mem(both, &cert, &secret, GNUTLS_X509_FMT_PEM);
        gnutls_certificate_free_credentials(both);
    }
    return error >= 0 ? NULL : gnutls_strerror(error);
}
