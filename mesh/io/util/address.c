#include "mesh/io/util/address.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

static bool port_parse(uint16_t *port, const char *text, size_t n)
{
    unsigned value = 0;
    if (n == 0 || n > 5)
        return false;
    for (size_t i = 0; i < n; i++) {
        if (!isdigit((unsigned char)text[i]))
            return false;
        value = value * 10 + (unsigned)(text[i] - '0');
    }
    *port = (uint16_t)value;
    return value <= UINT16_MAX;
}

/* RFC 1123, loosely: letters, digits, '-', '_' and dots, beginning with a letter or digit. */
static bool host_name(const char *host)
{
    if (!isalnum((unsigned char)host[0]) || host[strspn(host, "0123456789.")] == '\0')
        return false;
    for (const char *p = host; *p; p++)
        if (!isalnum((unsigned char)*p) && strchr("-_.", *p) == NULL)
            return false;
    return true;
}

bool address_parse(struct address *a, const char *text, size_t n, bool numeric)
{
    struct in_addr v4;
    struct in6_addr v6;
    bool bracket = n > 0 && text[0] == '[';
    const char *colon = memrchr(text, ':', n);
    size_t length;

    if (colon == NULL || !port_parse(&a->port, colon + 1, n - (size_t)(colon + 1 - text)))
        return false;
    length = (size_t)(colon - text);
    if (bracket && (length < 3 || text[length - 1] != ']'))
        return false;
    if (bracket)
        text++, length -= 2;
    if (length == 0 || length >= sizeof a->host || memchr(text, '\0', length))
        return false;
    memset(a->host, 0, sizeof a->host);
    memcpy(a->host, text, length);
    if (bracket)
        return inet_pton(AF_INET6, a->host, &v6) == 1;
    return inet_pton(AF_INET, a->host, &v4) == 1 || (!numeric && host_name(a->host));
}

int address_parse_list(struct address *a, int max, const char *text, size_t n, bool numeric)
{
    int count = 0;
    for (;;) {
        const char *comma = memchr(text, ',', n);
        size_t length = comma ? (size_t)(comma - text) : n;
        for (; length > 0 && *text == ' '; text++, n--)
            length--;
        while (length > 0 && text[length - 1] == ' ')
            length--;
        if (count == max || !address_parse(&a[count++], text, length, numeric))
            return -1;
        if (comma == NULL)
            return count;
        n -= (size_t)(comma + 1 - text);
        text = comma + 1;
    }
}

const char *address_print(char out[static ADDRESS_TEXT_SIZE], const struct address *a)
{
    snprintf(out, ADDRESS_TEXT_SIZE, strchr(a->host, ':') ? "[%s]:%u" : "%s:%u", a->host, (unsigned)a->port);
    return out;
}

bool address_is_ip(const char *host)
{
    struct in6_addr any;
    return inet_pton(AF_INET, host, &any) == 1 || inet_pton(AF_INET6, host, &any) == 1;
}

bool address_is_name(const char *host)
{
    return host[0] != '\0' && !address_is_ip(host);
}

bool address_any_name(const struct address *a, int n)
{
    bool any = false;
    for (int i = 0; i < n; i++)
        any = any || address_is_name(a[i].host);
    return any;
}

bool address_is_any(const struct address *a)
{
    return a->host[strspn(a->host, "0.:")] == '\0';
}

bool address_is_loopback(const struct address *a)
{
    return strncmp(a->host, "127.", 4) == 0 || strcmp(a->host, "::1") == 0;
}

const char *address_unusable(const struct address *a, int n, int *bad)
{
    for (*bad = 0; *bad < n; ++*bad) {
        if (address_is_any(&a[*bad]))
            return "is a wildcard address, which cannot be connected to";
        if (a[*bad].port == 0)
            return "has port 0, which is not valid";
        for (int i = 0; i < *bad; i++)
            if (address_equal(&a[i], &a[*bad]))
                return "is given twice";
    }
    return NULL;
}

bool address_equal(const struct address *a, const struct address *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}

bool address_has_dual_stack(const struct address *a, int n, uint16_t port)
{
    for (int i = 0; i < n; i++)
        if (a[i].port == port && strcmp(a[i].host, "::") == 0)
            return true;
    return false;
}

socklen_t address_to_socket(struct sockaddr_storage *out, const char *ip, uint16_t port)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    memset(out, 0, sizeof *out);
    if (inet_pton(AF_INET, ip, &v4.sin_addr) == 1) {
        memcpy(out, &v4, sizeof v4);
        return sizeof v4;
    }
    if (inet_pton(AF_INET6, ip, &v6.sin6_addr) != 1)
        return 0;
    memcpy(out, &v6, sizeof v6);
    return sizeof v6;
}
