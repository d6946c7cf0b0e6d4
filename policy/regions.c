#include "policy/regions.h"

#include <stdio.h>
#include <string.h>

static int find_site(const struct regions *r, const char *site)
{
    for (int i = 0; i < r->n; i++)
        if (strcmp(r->of[i].site, site) == 0)
            return i;
    return -1;
}

const char *regions_find(const struct regions *r, const char *site)
{
    int i = find_site(r, site);
    return i < 0 ? site : r->of[i].region;
}

bool regions_join(const struct regions *r, const char *a, const char *b)
{
    return (r->near || r->n > 0) && strcmp(regions_find(r, a), regions_find(r, b)) == 0;
}

bool regions_separate(const struct regions *r, const char *a, const char *b)
{
    return (r->near || r->n > 0) && !regions_join(r, a, b);
}

bool regions_add(struct regions *r, const char *region, const char *site)
{
    int i = find_site(r, site);
    if (i < 0 && r->n == REGION_SITES_MAX)
        return false;
    struct region_site *entry = &r->of[i < 0 ? r->n++ : i];
    snprintf(entry->site, sizeof entry->site, "%s", site);
    snprintf(entry->region, sizeof entry->region, "%s", region);
    return true;
}

bool regions_remove(struct regions *r, const char *region)
{
    uint8_t before = r->n;
    r->n = 0;
    for (int i = 0; i < before; i++)
        if (strcmp(r->of[i].region, region) != 0)
            r->of[r->n++] = r->of[i];
    return r->n < before;
}

/* Names reach JSON, metrics and logs, and "pgmesh set" can store any text. */
static bool read_name(char out[static NAME_SIZE], const char *text, size_t n)
{
    snprintf(out, NAME_SIZE, "%.*s", (int)n, text);
    return n > 0 && strspn(out, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.") == n;
}

void regions_parse(struct regions *r, const char *text)
{
    r->n = 0;
    for (size_t n; *text != '\0'; text += n + (text[n] == ' ')) {
        char site[NAME_SIZE], region[NAME_SIZE];
        size_t equals = strcspn(text, "= ");
        n = strcspn(text, " ");
        if (equals < n && read_name(site, text, equals) &&
            read_name(region, text + equals + 1, n - equals - 1))
            regions_add(r, region, site);
    }
}

bool regions_print(const struct regions *r, char *out, size_t size)
{
    size_t used = 0;
    out[0] = '\0';
    for (int i = 0; i < r->n && used < size; i++)
        used += (size_t)snprintf(out + used, size - used, "%s%s=%s", i > 0 ? " " : "", r->of[i].site,
                                 r->of[i].region);
    return used < size;
}
