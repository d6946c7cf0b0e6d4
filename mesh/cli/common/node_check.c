#include "mesh/cli/common/node_check.h"

#include <string.h>
#include <unistd.h>

#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/system/run.h"

enum { ANSWER_SIZE = 4096, WAIT_MS = 120000, NOT_JUDGED = 1 };

void node_check_find_program(char path[static FILE_PATH_SIZE])
{
    if (!reexec_find_sibling(path, "pgmesh-node") || access(path, X_OK) != 0)
        snprintf(path, FILE_PATH_SIZE, "pgmesh-node");
}

/* With `shown` in the place of each `file`. */
static void copy_renamed(char *to, size_t size, const char *from, const char *file, const char *shown)
{
    size_t n = 0;
    to[0] = '\0';
    while (*from != '\0' && n + 1 < size) {
        bool here = shown != NULL && strncmp(from, file, strlen(file)) == 0;
        int more = here ? snprintf(to + n, size - n, "%s", shown) : snprintf(to + n, size - n, "%c", *from);
        n += (size_t)more;
        from += here ? strlen(file) : 1;
    }
}

static enum node_answer run_check(const char *file, const char *option, const char *shown, struct problem *p)
{
    char path[FILE_PATH_SIZE], answer[ANSWER_SIZE] = "";
    const char *args[] = {"--config", file, option, "--output", "json", NULL};
    struct run r = {.program = path,
                    .args = args,
                    .timeout_ms = WAIT_MS,
                    .output = {.at = answer, .size = sizeof answer},
                    .errors = {.at = (char[256]){0}, .size = 256}};

    node_check_find_program(path);
    bool good = run_program(&r);
    json_auto_t *said = json_loadb(answer, r.output.n, 0, NULL);
    if (said == NULL) {
        problem_fact(p, "could not run pgmesh-node");
        problem_hint(p, "Check that the package containing pgmesh-node is installed on this host.");
        return NODE_UNKNOWN;
    }

    problem_fact(p, " ");
    copy_renamed(p->fact, sizeof p->fact, FIELD_TEXT(said, message), file, shown);
    copy_renamed(p->detail, sizeof p->detail, FIELD_TEXT(said, detail), file, shown);
    copy_renamed(p->hint, sizeof p->hint, FIELD_TEXT(said, hint), file, shown);

    if (good)
        return NODE_GOOD;
    return r.status == NOT_JUDGED ? NODE_UNKNOWN : NODE_BAD;
}

enum node_answer node_check_config(const char *file, bool here, const char *shown, struct problem *p)
{
    return run_check(file, here ? "--check" : "--check=settings", shown, p);
}

enum node_answer node_check_rules(const char *file, struct problem *p)
{
    return run_check(file, "--check=hba", NULL, p);
}
