#include "mesh/cli/init/adopt_patroni.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/io/system/lookup.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

#define PADDING " \t\"'"

enum { LOOKUP_MS = 5000 };

static bool is_in_comment(const char *yaml, const char *at)
{
    while (at > yaml && *at != '\n' && *at != '#')
        at--;
    return *at == '#';
}

/* Returns what follows the colon of the last key of that name that begins before `end`, or NULL. */
static const char *find_key(const char *yaml, const char *end, const char *key)
{
    const char *found = NULL;

    for (const char *at = strstr(yaml, key); at != NULL && at < end; at = strstr(at + 1, key)) {
        const char *colon = at + strlen(key) + strspn(at + strlen(key), PADDING);

        if (*colon == ':' && (at == yaml || strchr(PADDING "\n{,", at[-1])) && !is_in_comment(yaml, at))
            found = colon + 1 + strspn(colon + 1, PADDING);
    }
    return found;
}

static const char *copy_value(const char *start)
{
    static char value[FILE_PATH_SIZE];

    if (start == NULL)
        return "";
    snprintf(value, sizeof value, "%.*s", (int)strcspn(start, PADDING "\r\n,}#"), start);
    return value;
}

/* Returns the value of the last key of that name, at any depth, or "".  It is valid until the next call. */
static const char *find_value(const char *yaml, const char *key)
{
    return copy_value(find_key(yaml, strchr(yaml, '\0'), key));
}

/* A section in braces ends with them, and any other before the first line that is not indented more than its key. */
static const char *find_section_end(const char *yaml, const char *start)
{
    const char *at = start;

    if (*start == '{') {
        for (int depth = 1; depth > 0 && *++at != '\0';)
            depth += (*at == '{') - (*at == '}');
        return at;
    }

    while (at > yaml && at[-1] != '\n')
        at--;
    size_t indent = strspn(at, " ");
    for (at = strchrnul(start, '\n'); *at != '\0'; at = strchrnul(at + 1, '\n')) {
        size_t n = strspn(at + 1, " ");
        if (n <= indent && strchr("#\r\n", at[1 + n]) == NULL)
            break;
    }
    return at;
}

const char *adopt_patroni_find_in(const char *yaml, const char *section, const char *key)
{
    const char *start = find_key(yaml, strchr(yaml, '\0'), section);

    if (start == NULL)
        return "";
    return copy_value(find_key(start, find_section_end(yaml, start), key));
}

bool adopt_patroni_bars(const char *yaml, const char *tag, const char *priority_tag)
{
    const char *priority = find_value(yaml, priority_tag);

    return strcmp(priority, "0") == 0 || priority[0] == '-' || adopt_patroni_is_on(yaml, tag);
}

bool adopt_patroni_is_on(const char *yaml, const char *key)
{
    return text_choice("true|yes|on|1", find_value(yaml, key)) >= 0;
}

/* Patroni binds one address of a name, and prefers IPv4. */
static const char *choose_address(const struct ip_list *found)
{
    for (int i = 0; i < found->n; i++)
        if (strchr(found->of[i], ':') == NULL)
            return found->of[i];
    return found->of[0];
}

bool adopt_patroni_find_address(const char *yaml, char out[static ADOPT_PATRONI_ADDRESS_SIZE])
{
    char host[ADDRESS_TEXT_SIZE], printed[ADDRESS_TEXT_SIZE];
    struct address a;
    struct ip_list found;
    const char *listen = adopt_patroni_find_in(yaml, "restapi", "listen"), *port = strrchr(listen, ':');
    if (port == NULL)
        return false;

    /* For all of these, Patroni accepts both IPv4 and IPv6 if the host has both. */
    snprintf(host, sizeof host, "%.*s", (int)(port - listen), listen);
    bool is_any = host[0] == '\0' || text_choice("*|[::]|::", host) >= 0;
    snprintf(printed, sizeof printed, "0.0.0.0%.8s", port);
    if (is_any)
        listen = printed;
    if (!address_parse(&a, listen, strlen(listen), false) || a.port == 0)
        return false;

    if (address_is_name(a.host)) {
        if (lookup_wait(a.host, LOOKUP_MS, &found) != NULL || found.n == 0)
            return false;
        snprintf(a.host, sizeof a.host, "%s", choose_address(&found));
    }

    int n = snprintf(out, ADOPT_PATRONI_ADDRESS_SIZE, "%s", address_print(printed, &a));
    if (is_any && strcmp(lookup_wildcard(), "::") == 0)
        snprintf(out + n, (size_t)(ADOPT_PATRONI_ADDRESS_SIZE - n), ",[::]:%u", a.port);
    return true;
}

static bool names_directory(const char *yaml, const char *data_dir)
{
    struct stat named, ours;

    return stat(find_value(yaml, "data_dir"), &named) == 0 && stat(data_dir, &ours) == 0 &&
           named.st_dev == ours.st_dev && named.st_ino == ours.st_ino;
}

char *adopt_patroni_read_config(const char *data_dir)
{
    glob_t files = {0};
    char *found = NULL;
    int matches = 0;

    glob("/etc/patroni{,/*}.{yml,yaml}", GLOB_BRACE, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        char *yaml = file_read(files.gl_pathv[i], FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, NULL, NULL);

        if (yaml != NULL && names_directory(yaml, data_dir) && ++matches == 1)
            found = yaml;
        else
            free(yaml);
    }
    globfree(&files);

    /* We cannot tell which of several is in use. */
    if (matches == 1)
        return found;
    free(found);
    return NULL;
}

bool adopt_patroni_has_strict_mode(const char *settings)
{
    bool is_synchronous = adopt_patroni_is_on(settings, "synchronous_mode") ||
                          strcmp(find_value(settings, "synchronous_mode"), "quorum") == 0;

    return is_synchronous && adopt_patroni_is_on(settings, "synchronous_mode_strict");
}

char *adopt_patroni_read_settings(const char *data_dir)
{
    return file_read_in(data_dir, "patroni.dynamic.json", FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, NULL);
}

bool adopt_patroni_is_strict(const char *data_dir)
{
    char *settings = adopt_patroni_read_settings(data_dir);
    if (settings == NULL)
        return false;

    bool is_strict = adopt_patroni_has_strict_mode(settings);
    free(settings);
    return is_strict;
}

/* A row without a key stands for programs on other hosts, of which Patroni's files say nothing. */
static const struct dependent {
    const char *keys[5], *note;
} dependents[] = {
    {{NULL},
     "A load balancer that checks Patroni's REST API needs pgmesh-http at the same address on every database "
     "server. Its checks of tags other than site, nofailover, nosync and noloadbalance will fail "
     "(docs/start/migrate.md#what-depends-on-patroni)."},
    {{NULL},
     "Programs that read Patroni's keys lose the primary when Patroni stops. Replace vip-manager with "
     "virtual_address. Stop confd or consul-template first, and keep the configuration that it wrote."},
    {{"register_service"},
     "Patroni registers a service in Consul, which it removes when it stops. Register one yourself, with an "
     "HTTP check of /primary or /replica."},
    {{"on_start", "on_stop", "on_restart", "on_reload", "on_role_change"},
     "Patroni's callbacks will no longer run. Replace them with a hook (docs/guides/hooks.md)."},
    {{"pre_promote"}, "Patroni's pre_promote will no longer run. Replace it with promote_program."},
    {{"before_stop"},
     "Patroni's before_stop will no longer run. To pause PgBouncer in a switchover, set route_pgbouncer."},
};

static bool is_set(const char *yaml, const char *key)
{
    const char *value = find_value(yaml, key);

    return value[0] != '\0' && text_choice("false|no|off", value) < 0 && strcmp(value, "null") != 0;
}

int adopt_patroni_list_dependents(const char *yaml, const char *settings,
                                  const char *notes[static ADOPT_PATRONI_NOTES_MAX])
{
    int n = 0;

    static_assert(sizeof dependents / sizeof *dependents <= ADOPT_PATRONI_NOTES_MAX, "too many notes");
    for (const struct dependent *d = dependents; d < dependents + sizeof dependents / sizeof *d; d++) {
        bool applies = d->keys[0] == NULL;

        for (size_t i = 0; i < sizeof d->keys / sizeof *d->keys && d->keys[i] != NULL; i++)
            applies = applies || is_set(yaml, d->keys[i]) || is_set(settings, d->keys[i]);
        if (applies)
            notes[n++] = d->note;
    }
    return n;
}
