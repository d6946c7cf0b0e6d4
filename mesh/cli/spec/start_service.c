/* start_service.c: see start_service.h. */
#include "mesh/cli/spec/start_service.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/spec/make.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/text.h"

int start_check(struct inspect *x)
{
    char said[64];
    struct run r = {.program = "pgmesh-member",
                    .args = (const char *const[]){"--help", NULL},
                    .output = {.at = said, .size = sizeof said}};
    if (geteuid() != 0)
        return output_fail(&x->out, EXIT_PERMISSION, "only root may install a member", NULL,
                           "Run the command again as root.");
    return run_program(&r) ? EXIT_OK
                           : output_fail(&x->out, EXIT_REFUSED, "the program pgmesh-member is not installed",
                                         NULL, "Install the pgmesh packages for this member's role first.");
}

int start_check_name(struct inspect *x, const char *name)
{
    static const char *const places[][2] = {{"PGMESH_ETC", "/etc/pgmesh"}, {"PGMESH_VAR", "/var/lib/pgmesh"}};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        const char *moved = getenv(places[i][0]);
        const char *path = text("%s/%s", moved != NULL && *moved != '\0' ? moved : places[i][1], name);
        if (access(path, F_OK) == 0)
            return output_fail(
                &x->out, EXIT_REFUSED, text("a member named %s is already installed on this host", name),
                text("\"%s\" exists, and existing files are never replaced.", path),
                "A member of a second cluster needs another name. If that member is no longer needed, discard it as described in " START_OVER
                ", and run this command again.");
    }
    return EXIT_OK;
}

/* The output of pgmesh-member has its own DETAIL and HINT lines, so it is passed on line by line. */
static void pass_on(struct output *out, char *said)
{
    char *rest = NULL;
    for (char *line = strtok_r(said, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest))
        fprintf(out->errors, "%s\n", line);
}

static bool adopts_server(const char *folder)
{
    static struct config config;
    return config_load(text("%s/node.conf", folder), &config, &(struct problem){0}) &&
           config.bootstrap == CONFIG_BOOTSTRAP_ADOPT &&
           access(text("%s/PG_VERSION", config.data_dir), F_OK) == 0;
}

int start_member(struct inspect *x, const char *folder, const char *name, bool told)
{
    char progress[2], said[16384] = "";
    told = told || (!x->out.json && adopts_server(folder)); /* The operator must see what changes. */
    struct run r = {.program = "pgmesh-member",
                    .args = (const char *const[]){"add", folder, "--start", NULL},
                    .output = {.at = progress, .size = told ? 0 : sizeof progress},
                    .errors = {.at = said, .size = told ? 0 : sizeof said, .newest = true}};

    /* Warnings are shown after a success too. */
    fflush(x->out.to);
    bool is_started = run_program(&r);
    pass_on(&x->out, said);
    if (!is_started)
        return output_fail(
            &x->out, EXIT_REFUSED, text("could not start %s", name), NULL,
            text("The member's directory is already on this host. Fix the problem, then run pgmesh-member "
                 "add %s --start",
                 folder));

    make_remove(folder);
    return EXIT_OK;
}

/* ---- by hand ---- */

const char *start_quote_word(const char *s)
{
    const char *plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./";
    if (s[strspn(s, plain)] == '\0')
        return s;
    char room[1024];
    struct text quoted = {.at = room, .size = sizeof room};
    text_put(&quoted, "'");
    for (; *s != '\0'; s++)
        if (*s == '\'')
            text_put(&quoted, "'\\''");
        else
            text_put(&quoted, "%c", *s);
    text_put(&quoted, "'");
    return text("%s", room);
}

static void tell_one(struct output *out, const struct next_folder *f)
{
    const char *slash = strrchr(f->path, '/'), *name = slash == NULL ? f->path : slash + 1;
    const char *host = f->address->host;
    bool six = strchr(host, ':') != NULL;
    if (listen_check_is_assigned(host)) {
        fprintf(out->to, "    pgmesh-member add %s --start\n", start_quote_word(f->path));
        return;
    }
    fprintf(out->to, "    scp -pr %s root@%s%s%s:\n", start_quote_word(f->path), six ? "[" : "", host,
            six ? "]" : "");
    fprintf(out->to, "    ssh root@%s %s\n", host,
            start_quote_word(text("pgmesh-member add %s --start && rm -r %s", start_quote_word(name),
                                  start_quote_word(name))));
}

void start_tell_steps(struct output *out, const struct next_folder *folders, int n)
{
    output_text(out, 0,
                "Next, run these commands as root. They install and start each member, and delete the "
                "spare copies of its key.");
    output_blank(out);
    for (int i = 0; i < n; i++)
        tell_one(out, &folders[i]);
    fprintf(out->to, "    rm -r");
    for (int i = 0; i < n; i++)
        fprintf(out->to, " %s", start_quote_word(folders[i].path));
    fprintf(out->to, "\n");
    output_blank(out);
}
