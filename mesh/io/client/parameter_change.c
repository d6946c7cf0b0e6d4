/* parameter_change.c: see parameter_change.h. */
#include "mesh/io/client/parameter_change.h"
#include "mesh/io/system/json_fields.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool parameter_change_add(struct parameter_change *c, const char *name, const char *value)
{
    if (c->wanted.n == PARAMETERS_MAX)
        return false;
    struct config_parameter *p = &c->wanted.of[c->wanted.n];
    snprintf(p->name, sizeof p->name, "%s", name);
    snprintf(p->value, sizeof p->value, "%s", value ? value : "");
    c->unset[c->wanted.n++] = value == NULL;
    return true;
}

static const char *find_value(const struct parameters *p, const char *name)
{
    const struct config_parameter *found = parameters_find(p, name);
    return found ? found->value : NULL;
}

static bool is_same_value(const char *a, const char *b)
{
    return a && b ? strcmp(a, b) == 0 : a == b;
}

/* All lines go into one request, so that values that need each other are tried together.  `now` is NULL for the
 * change itself, and has the current parameters for its undo. */
static char *sign_lines(struct parameter_change *c, const struct parameters *now, uint64_t version,
                        const struct parameter_signer *s)
{
    char *lines = NULL, line[ROSTER_LINE_SIZE];
    size_t n = 0;
    const char *separator = "";
    FILE *f = open_memstream(&lines, &n);

    c->waits = false;
    for (unsigned i = 0; f != NULL && i < c->wanted.n; i++) {
        const char *name = c->wanted.of[i].name, *wanted = c->unset[i] ? NULL : c->wanted.of[i].value;
        const char *value = now ? find_value(&c->before, name) : wanted;
        if (now && (!is_same_value(find_value(now, name), wanted) || is_same_value(value, wanted)))
            continue;

        bool two = s->who != MEMBER_NONE && parameter_takes_two(name) && parameters_take_two(s->cluster);
        parameter_sign(line, s->cluster, s->who, name, value, two, version, s->key);
        fprintf(f, "%s%s", separator, line);
        separator = "\n";
        c->waits = c->waits || two;
    }
    return f != NULL && fclose(f) == 0 ? lines : NULL;
}

char *parameter_change_sign(struct parameter_change *c, const struct roster *r,
                            const struct parameter_signer *s)
{
    parameters_of_roster(&c->before, r);
    return sign_lines(c, NULL, parameters_version(r), s);
}

char *parameter_change_undo(struct parameter_change *c, const struct roster *r,
                            const struct parameter_signer *s)
{
    struct parameters *now = malloc(sizeof *now);
    if (now == NULL)
        return NULL;
    parameters_of_roster(now, r);
    char *lines = sign_lines(c, now, parameters_version(r), s);
    free(now);
    return lines;
}

const char *parameter_change_find_pending(const json_t *answer)
{
    const json_t *hosts = FIELD(answer, hosts);
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        const json_t *host = json_array_get(hosts, i);
        if (FIELD_FLAG(host, runs) && !FIELD_FLAG(host, current))
            return FIELD_TEXT(host, name);
    }
    return NULL;
}

static const json_t *find_result(const json_t *host, const char *name)
{
    const json_t *apart = FIELD(host, apart);
    for (size_t i = 0; FIELD_FLAG(host, current) && i < json_array_size(apart); i++)
        if (strcasecmp(FIELD_TEXT(json_array_get(apart, i), name), name) == 0)
            return json_array_get(apart, i);
    return NULL;
}

const char *parameter_host_refusal(const json_t *host, const char *name)
{
    const json_t *result = find_result(host, name);
    return FIELD_IS(result, how, WORD(parameter, refused)) ? FIELD_TEXT(result, reason) : NULL;
}

/* A server with a value of its own has not tried the cluster's, so it has no say. */
static const char *find_unanimous_refusal(const json_t *hosts, const char *name)
{
    const char *reason = NULL;
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        const json_t *host = json_array_get(hosts, i);
        const char *how = FIELD_TEXT(find_result(host, name), how);
        if (!FIELD_FLAG(host, runs) || strcmp(how, WORD(parameter, own)) == 0 ||
            strcmp(how, WORD(parameter, altered)) == 0)
            continue;
        reason = parameter_host_refusal(host, name);
        if (reason == NULL)
            return NULL;
    }
    return reason;
}

const char *parameter_change_find_refused(const struct parameter_change *c, const json_t *answer,
                                          const char **reason)
{
    for (unsigned i = 0; i < c->wanted.n; i++) {
        *reason = find_unanimous_refusal(FIELD(answer, hosts), c->wanted.of[i].name);
        if (*reason != NULL)
            return c->wanted.of[i].name;
    }
    return NULL;
}
