#include "node/routing/route_file.h"

#include <inttypes.h>
#include <stdlib.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/conninfo.h"

static const char TERM_FILE[] = "route.term";

uint64_t route_file_term(const struct config *c)
{
    char *text = file_read_in(c->state_dir, TERM_FILE, FILE_TEXT, 64, NULL);
    uint64_t term = text ? strtoull(text, NULL, 10) : 0;
    free(text);
    return term;
}

static bool keep_term(const struct config *c, uint64_t term, struct problem *err)
{
    char path[FILE_PATH_SIZE], text[32];
    int n = snprintf(text, sizeof text, "%" PRIu64 "\n", term);
    return file_path(path, c->state_dir, TERM_FILE) && file_replace(path, text, (size_t)n, 0644, err);
}

static bool write_one(const char *path, const struct address *hosts, int n, struct problem *err)
{
    char text[CONNINFO_SIZE];
    size_t size = conninfo_print(text, CONNINFO_KEYWORDS, CONNINFO_READ_WRITE, hosts, n);
    return file_replace(path, text, size, 0644, err);
}

bool route_file_write(const struct config *c, const struct hand_member *members, int n,
                      const struct routing *r, struct problem *err)
{
    struct address hosts[CONNINFO_HOSTS_MAX];
    char all[FILE_PATH_SIZE + 8];
    int used = 0;
    for (int i = 0; i < n; i++)
        if (members[i].id == r->primary)
            hosts[used++] = members[i].app;
    if (used == 0)
        return problem_fact(err, "the primary has no address in the cluster file");
    for (int i = 0; i < n && used < CONNINFO_HOSTS_MAX; i++)
        if (members[i].id != r->primary)
            hosts[used++] = members[i].app;
    snprintf(all, sizeof all, "%s.all", c->route_file);
    return keep_term(c, r->term, err) && write_one(c->route_file, hosts, 1, err) &&
           write_one(all, hosts, used, err);
}

bool route_file_update(struct route_file_state *s, const struct config *c, const struct hand_member *members,
                       int n, const struct routing *r)
{
    struct problem why = {0};
    if (r->primary == MEMBER_NONE || r->term < s->written || (r->term == s->written && n == s->n_members))
        return true;
    if (!route_file_write(c, members, n, r, &why)) {
        if (!s->failed)
            log_problem(LOG_LEVEL_WARNING, "route_not_written", &why);
        s->failed = true;
        return false;
    }
    *s = (struct route_file_state){.written = r->term, .n_members = n};
    const struct hand_member *m = hand_member_find(members, n, r->primary);
    log_event(LOG_LEVEL_INFO, "route", "routing applications to %s, %s:%u, in term %llu", m->name,
              m->app.host, m->app.port, (unsigned long long)r->term);
    return true;
}
