#include "mesh/io/storage/foreign_data.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/cluster/folder.h"
#include "mesh/io/storage/store.h"
#include "mesh/wire/wire.h"

/* In every version of PostgreSQL, the control file begins with the system identifier. */
uint64_t foreign_data_read_id(const char *data_dir)
{
    uint64_t id = 0;
    size_t n = 0;

    char *control =
        file_read_in(data_dir, "global/pg_control", FILE_ITSELF | FILE_ANYBODYS, FILE_TEXT_MAX, &n);
    if (control != NULL && n >= sizeof id)
        memcpy(&id, control, sizeof id);
    free(control);
    return id;
}

static bool has_file(const char *data_dir, const char *name)
{
    char path[FILE_PATH_SIZE];

    return file_path(path, data_dir, name) && access(path, F_OK) == 0;
}

static bool read_vote_file(const char *state_dir, struct durable *durable)
{
    const uint8_t *payload = NULL;
    const char *why = NULL;
    size_t size = 0, n = 0;
    uint64_t generation = 0;

    uint8_t *file = (uint8_t *)file_read_in(state_dir, "store", FILE_ANYBODYS, FILE_TEXT_MAX, &size);
    bool is_valid = file != NULL && store_check(file, size, &payload, &n, &generation, &why) == STORE_GOOD &&
                    wire_get_durable(durable, payload, n);
    free(file);
    return is_valid;
}

static uint64_t read_adopted_id(const char *config_path)
{
    char *text = file_read(config_path, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, NULL, NULL);
    const char *comment = text != NULL ? strstr(text, FOREIGN_DATA_COMMENT) : NULL;
    uint64_t id = comment != NULL ? strtoull(comment + strlen(FOREIGN_DATA_COMMENT), NULL, 10) : 0;

    free(text);
    return id;
}

static bool is_foreign(const struct folder *f, const struct record *record, const char *config_path)
{
    const struct cluster_member *self = cluster_find(&f->cluster, f->config.member);
    const char *data_dir = f->config.data_dir;

    if (self == NULL || self->member.role != ROLE_DATABASE || self->member.id == record->primary)
        return false;

    /* The cluster knows restored data by an identifier of its own. */
    uint64_t found = foreign_data_read_id(data_dir);
    if (found == 0 || has_file(data_dir, "pgmesh.restores"))
        return false;

    uint64_t ours = record->system_id != 0 ? record->system_id : read_adopted_id(config_path);
    if (ours != 0)
        return found != ours && !renewals_know(&f->cluster.renewals, found);

    /* Only a copy that was taken after the first start can belong to a cluster that begins with initdb. */
    return f->config.bootstrap == CONFIG_BOOTSTRAP_INITDB && !has_file(data_dir, "standby.signal") &&
           !has_file(data_dir, "backup_label");
}

bool foreign_data_check(const char *config_path, struct problem *err)
{
    struct {
        struct folder folder;
        struct durable durable;
    } *m = calloc(1, sizeof *m);

    if (m == NULL)
        return problem_fact(err, "out of memory");

    /* A directory without a vote file may be installed again at any time, so what it says can be outdated. */
    bool is_good = folder_peek(&m->folder, config_path, err);
    if (is_good && read_vote_file(m->folder.config.state_dir, &m->durable) &&
        is_foreign(&m->folder, &m->durable.decided.proposal.record, config_path)) {
        problem_fact(err, "data directory \"%s\" belongs to another cluster", m->folder.config.data_dir);
        problem_detail(err, "A new standby needs an empty directory, or a copy of the primary. Nothing was "
                            "installed.");
        is_good =
            problem_hint(err, "Stop that server and move its directory away, then try again. If it is an "
                              "unused cluster of Debian's, \"pg_dropcluster --stop\" deletes it.");
    }
    free(m);
    return is_good;
}
