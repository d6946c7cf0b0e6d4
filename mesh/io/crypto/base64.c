/* base64.c: see base64.h. */
#include "mesh/io/crypto/base64.h"

#include <sodium.h>
#include <stdlib.h>

char *base64_encode(const void *bytes, size_t n)
{
    size_t size = sodium_base64_encoded_len(n, sodium_base64_VARIANT_ORIGINAL);
    char *out = malloc(size);
    if (out != NULL)
        sodium_bin2base64(out, size, bytes, n, sodium_base64_VARIANT_ORIGINAL);
    return out;
}
