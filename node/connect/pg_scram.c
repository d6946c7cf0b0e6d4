#include "node/connect/pg_scram.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The verifier dictates the number of iterations, so ITERATIONS_MAX bounds the time that a check can take. */
enum { SALT_MAX = 96, ITERATIONS_MAX = 1000000 };

/* A verifier has a random salt, so only the computation of RFC 5802 can tell whether it belongs to a password. */
bool pg_scram_matches(const char *verifier, const char *password)
{
    char count[10], salt_text[SALT_MAX + 1], stored_text[48];
    unsigned char salt[SALT_MAX], salted[SHA256_DIGEST_LENGTH], client[SHA256_DIGEST_LENGTH];
    unsigned char stored[SHA256_DIGEST_LENGTH], computed_text[sizeof stored_text];
    if (!*verifier || !*password)
        return !*verifier && !*password;
    if (sscanf(verifier, "SCRAM-SHA-256$%9[0-9]:%96[^$]$%47[^:]", count, salt_text, stored_text) != 3)
        return false;

    /* OpenSSL decodes the padding too. */
    size_t length = strlen(salt_text), padding = length - strcspn(salt_text, "=");
    int salt_bytes = EVP_DecodeBlock(salt, (const unsigned char *)salt_text, (int)length) - (int)padding;
    long iterations = strtol(count, NULL, 10);
    if (salt_bytes <= 0 || iterations > ITERATIONS_MAX ||
        !PKCS5_PBKDF2_HMAC(password, -1, salt, salt_bytes, (int)iterations, EVP_sha256(), sizeof salted,
                           salted))
        return false;
    HMAC(EVP_sha256(), salted, sizeof salted, (const unsigned char *)"Client Key", strlen("Client Key"),
         client, NULL);
    SHA256(client, sizeof client, stored);
    explicit_bzero(salted, sizeof salted);
    explicit_bzero(client, sizeof client);
    EVP_EncodeBlock(computed_text, stored, sizeof stored);
    return strcmp((const char *)computed_text, stored_text) == 0;
}
