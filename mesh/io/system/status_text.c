#include "mesh/io/system/status_text.h"

#include "mesh/io/system/json.h"
#include "mesh/io/crypto/keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *status_lsn(char out[static STATUS_LSN_SIZE], lsn_t lsn)
{
    snprintf(out, STATUS_LSN_SIZE, "%X/%08X", (unsigned)(lsn >> 32), (unsigned)lsn);
    return out;
}

json_t *status_text_of(const char *text, size_t n)
{
    json_t *out = json_stringn(text, n);
    char plain[1024];
    if (out)
        return out;
    if (n >= sizeof plain)
        n = sizeof plain - 1;
    for (size_t i = 0; i < n; i++)
        plain[i] = (unsigned char)text[i] < 128 && text[i] ? text[i] : '?';
    return json_stringn(plain, n);
}

json_t *status_text(const char *text)
{
    return status_text_of(text, strlen(text));
}

json_t *status_certificate(const struct certificate *c)
{
    uint8_t *bytes = malloc(FRAME_BODY_MAX);
    json_t *out = bytes ? json_hex_string(bytes, wire_put_decided(bytes, c)) : NULL;
    free(bytes);
    return out ? out : json_null();
}

bool status_read_certificate(struct certificate *c, const json_t *object)
{
    const char *hex = json_text(object, "record");
    size_t n = strlen(hex) / 2;
    uint8_t *bytes = n > 0 && n <= FRAME_BODY_MAX ? malloc(n) : NULL;
    bool good = bytes && hex_get(bytes, n, hex, strlen(hex)) && wire_get_decided(c, bytes, n);
    free(bytes);
    return good;
}

json_t *status_refusal(const struct problem *p)
{
    return json_pack("{s:o, s:o, s:o}", "error", status_text(p->fact), "detail", status_text(p->detail),
                     "hint", status_text(p->hint));
}
