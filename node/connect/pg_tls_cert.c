#include "node/connect/pg_tls_cert.h"

#include <errno.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <time.h>

/* Nobody is there to type a passphrase. */
static int refuse_to_ask(char *out, int size, int writing, void *arg)
{
    (void)out, (void)size, (void)writing, (void)arg;
    return -1;
}

/* The first certificate; those behind it are appended to `chain`, unless that is NULL. */
static X509 *read_certificates(const char *path, STACK_OF(X509) * chain, struct problem *err)
{
    FILE *f = fopen(path, "re");
    if (!f) {
        problem_fact(err, "could not read \"%s\": %s", path, strerror(errno));
        return NULL;
    }

    X509 *first = PEM_read_X509_AUX(f, NULL, refuse_to_ask, NULL);
    while (first && chain) {
        X509 *more = PEM_read_X509(f, NULL, refuse_to_ask, NULL);
        if (!more || sk_X509_push(chain, more) <= 0)
            break;
    }

    fclose(f);
    ERR_clear_error();
    if (!first)
        problem_fact(err, "file \"%s\" does not contain a PEM certificate", path);
    return first;
}

static int64_t end_of(const X509 *cert)
{
    struct tm tm;
    return ASN1_TIME_to_tm(X509_get0_notAfter(cert), &tm) ? (int64_t)timegm(&tm) : 0;
}

bool pg_tls_cert_read(struct pg_tls_cert *out, const char *path, struct problem *err)
{
    *out = (struct pg_tls_cert){.until = 0};
    X509 *cert = read_certificates(path, NULL, err);
    if (!cert)
        return false;
    int n =
        X509_NAME_get_text_by_NID(X509_get_subject_name(cert), NID_commonName, out->name, sizeof out->name);
    if (n <= 0 || n >= (int)sizeof out->name - 1 || (int)strlen(out->name) != n)
        out->name[0] = '\0';
    out->until = end_of(cert);
    X509_free(cert);
    return true;
}

static void append_file(STACK_OF(X509) * all, const char *path)
{
    X509 *first = all && path[0] ? read_certificates(path, all, NULL) : NULL;
    if (first && sk_X509_push(all, first) <= 0)
        X509_free(first);
}

/* Of the issuers of `cert`, or of all if that is NULL, returns the one that ends last.  While an authority is renewed,
 * its file has both certificates. */
static X509 *find_longest_valid(STACK_OF(X509) * all, X509 *cert)
{
    X509 *best = NULL;
    for (int i = 0; i < sk_X509_num(all); i++) {
        X509 *one = sk_X509_value(all, i);
        bool issued = !cert || X509_check_issued(one, cert) == X509_V_OK;
        if (issued && (!best || end_of(one) > end_of(best)))
            best = one;
    }
    return best;
}

int64_t pg_tls_cert_find_end(const char *path, const char *ca)
{
    enum { DEPTH_MAX = 10 }; /* A root is its own issuer. */
    STACK_OF(X509) *all = sk_X509_new_null();
    X509 *leaf = all ? read_certificates(path, all, NULL) : NULL, *cert = leaf;
    int64_t end = leaf ? end_of(leaf) : 0;
    append_file(all, ca);
    for (int depth = 0; cert && depth < DEPTH_MAX; depth++) {
        if (end_of(cert) < end)
            end = end_of(cert);
        cert = find_longest_valid(all, cert);
    }
    X509_free(leaf);
    sk_X509_pop_free(all, X509_free);
    ERR_clear_error();
    return end;
}

int64_t pg_tls_cert_find_last_end(const char *ca)
{
    STACK_OF(X509) *all = sk_X509_new_null();
    append_file(all, ca);
    const X509 *last = find_longest_valid(all, NULL);
    int64_t end = last ? end_of(last) : 0;
    sk_X509_pop_free(all, X509_free);
    return end;
}

bool pg_tls_cert_verify(const char *path, const char *ca, enum pg_tls_use use, struct problem *err)
{
    STACK_OF(X509) *chain = sk_X509_new_null();
    X509 *cert = chain ? read_certificates(path, chain, err) : NULL;
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    bool good = false;

    if (cert && store && ctx) {
        bool known = X509_STORE_load_locations(store, ca, NULL) == 1;
        bool ready = known && X509_STORE_CTX_init(ctx, store, cert, chain) == 1 &&
                     X509_STORE_CTX_set_default(ctx, use == PG_TLS_SERVER ? "ssl_server" : "ssl_client") == 1;
        good = ready && X509_verify_cert(ctx) == 1;
        if (!known) {
            problem_fact(err, "file \"%s\" is unreadable or does not contain a PEM CA certificate", ca);
            problem_hint(err, "Specify a file with the CA certificates that sign the database servers' "
                              "certificates.");
        } else if (!good) {
            problem_fact(err, "certificate \"%s\" failed verification: %s", path,
                         X509_verify_cert_error_string(X509_STORE_CTX_get_error(ctx)));
            problem_detail(err, "It was verified against the CA certificates in \"%s\".", ca);
        }
    }

    X509_STORE_CTX_free(ctx);
    X509_STORE_free(store);
    X509_free(cert);
    sk_X509_pop_free(chain, X509_free);
    ERR_clear_error();
    return good;
}

static void list_names(const X509 *cert, char *names, unsigned size)
{
    GENERAL_NAMES *all = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    unsigned used = 0;
    names[0] = '\0';
    for (int i = 0; i < sk_GENERAL_NAME_num(all) && used < size; i++) {
        const GENERAL_NAME *one = sk_GENERAL_NAME_value(all, i);
        if (one->type == GEN_DNS)
            used += (unsigned)snprintf(names + used, size - used, "%s%.*s", used ? " " : "",
                                       ASN1_STRING_length(one->d.dNSName),
                                       (const char *)ASN1_STRING_get0_data(one->d.dNSName));
    }
    GENERAL_NAMES_free(all);
    if (!used)
        X509_NAME_get_text_by_NID(X509_get_subject_name(cert), NID_commonName, names, (int)size);
}

/* libpq compares an address in figures with the host names, too, and with the common name. */
bool pg_tls_cert_is_for(const char *path, const char *host, char *names, unsigned names_size)
{
    bool figures = address_is_ip(host);
    unsigned flags =
        X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | (figures ? X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT : 0);
    X509 *cert = read_certificates(path, NULL, NULL);
    if (!cert)
        return false;
    bool good = (figures && X509_check_ip_asc(cert, host, 0) == 1) ||
                X509_check_host(cert, host, 0, flags, NULL) == 1;
    list_names(cert, names, names_size);
    X509_free(cert);
    ERR_clear_error();
    return good;
}

bool pg_tls_cert_fits(const char *path, const char *key, struct problem *err)
{
    X509 *cert = read_certificates(path, NULL, err);
    FILE *f = cert ? fopen(key, "re") : NULL;
    int error = errno;
    EVP_PKEY *secret = f ? PEM_read_PrivateKey(f, NULL, refuse_to_ask, NULL) : NULL;
    bool good = cert && secret && X509_check_private_key(cert, secret) == 1;

    if (cert && !f)
        problem_fact(err, "could not read \"%s\": %s", key, strerror(error));
    else if (cert && !secret)
        problem_fact(err, "file \"%s\" does not contain an unencrypted PEM key", key);
    else if (cert && !good)
        problem_fact(err, "key \"%s\" does not match certificate \"%s\"", key, path);

    if (f)
        fclose(f);
    EVP_PKEY_free(secret);
    X509_free(cert);
    ERR_clear_error();
    return good;
}

/* P-256 takes a millisecond, and unlike Ed25519 it works with SCRAM's channel binding. */
static EVP_PKEY *generate_key(void)
{
    EVP_PKEY *key = NULL;
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, NULL);
    if (ctx && EVP_PKEY_keygen_init(ctx) > 0 &&
        EVP_PKEY_CTX_set_ec_paramgen_curve_nid(ctx, NID_X9_62_prime256v1) > 0)
        EVP_PKEY_keygen(ctx, &key);
    EVP_PKEY_CTX_free(ctx);
    return key;
}

static bool sign_certificate(X509 *cert, EVP_PKEY *key, const char *name)
{
    enum { X509_V3 = 2, DAY = 86400, VALID_DAYS = 3650 };
    uint64_t serial;
    X509_NAME *subject = X509_get_subject_name(cert);
    return RAND_bytes((unsigned char *)&serial, sizeof serial) == 1 && X509_set_version(cert, X509_V3) &&
           ASN1_INTEGER_set_uint64(X509_get_serialNumber(cert), serial | 1) &&
           X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, (const unsigned char *)name, -1, -1, 0) &&
           X509_set_issuer_name(cert, subject) && X509_gmtime_adj(X509_getm_notBefore(cert), -DAY) &&
           X509_time_adj_ex(X509_getm_notAfter(cert), VALID_DAYS, 0, NULL) && X509_set_pubkey(cert, key) &&
           X509_sign(cert, key, EVP_sha256()) > 0;
}

bool pg_tls_cert_generate(char pem[static PG_TLS_PEM_SIZE], const char *name, struct problem *err)
{
    EVP_PKEY *key = generate_key();
    X509 *cert = X509_new();
    BIO *out = BIO_new(BIO_s_secmem());
    bool is_encoded = key && cert && out && sign_certificate(cert, key, name) &&
                      PEM_write_bio_X509(out, cert) &&
                      PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL);
    int n = is_encoded ? BIO_read(out, pem, PG_TLS_PEM_SIZE) : 0;
    bool made = n > 0 && n < PG_TLS_PEM_SIZE;
    pem[made ? n : 0] = '\0';
    BIO_free(out);
    X509_free(cert);
    EVP_PKEY_free(key);
    ERR_clear_error();
    return made || problem_fact(err, "could not create a self-signed certificate");
}
