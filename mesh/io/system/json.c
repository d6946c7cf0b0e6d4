#include "mesh/io/system/json.h"

#include "mesh/io/crypto/keys.h"

#include <stdlib.h>
#include <string.h>

const char *json_text(const json_t *object, const char *key)
{
    const char *s = json_string_value(json_object_get(object, key));
    return s == NULL ? "" : s;
}

const char *json_message(const json_t *object)
{
    const char *message = json_text(object, "message");
    return *message != '\0' ? message : json_text(object, "text");
}

long long json_number(const json_t *object, const char *key, long long otherwise)
{
    const json_t *v = json_object_get(object, key);
    return json_is_integer(v) ? json_integer_value(v)
           : json_is_real(v)  ? (long long)json_real_value(v)
                              : otherwise;
}

bool json_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

bool json_hex(const json_t *object, const char *key, void *bytes, size_t n)
{
    const char *hex = json_text(object, key);
    return hex_get(bytes, n, hex, strlen(hex));
}

json_t *json_text_or_null(const char *text)
{
    json_t *out = text != NULL && *text != '\0' ? json_string(text) : NULL;
    return out != NULL ? out : json_null();
}

json_t *json_number_or_null(long long number)
{
    return number < 0 ? json_null() : json_integer(number);
}

json_t *json_hex_string(const void *bytes, size_t n)
{
    char *hex = malloc(2 * n + 1);
    if (hex == NULL)
        return NULL;
    hex_put(hex, bytes, n);
    json_t *string = json_string(hex);
    free(hex);
    return string;
}
