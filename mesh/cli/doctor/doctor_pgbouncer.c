/* doctor_pgbouncer.c: reports what pgmesh-hosts finds in the PgBouncer of this application host or observer. */
#include "mesh/cli/doctor/doctor.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/run.h"

enum { CHECK_MS = 15000, OUTPUT_SIZE = 16384 };

static const char *skip_label(const char *line)
{
    const char *colon = strstr(line, ": ");

    return colon == NULL ? line : colon + 2;
}

/* Each problem is a line with its fact, which lines with a DETAIL and a HINT may follow. */
static void report_problems(struct doctor *d, enum finding level, char *rest)
{
    while (rest != NULL && *rest != '\0') {
        const char *fact = skip_label(strsep(&rest, "\n")), *advice = NULL;

        while (rest != NULL && (strncmp(rest, "DETAIL: ", 8) == 0 || strncmp(rest, "HINT: ", 6) == 0)) {
            const char *sentence = skip_label(strsep(&rest, "\n"));
            advice = advice == NULL ? sentence : text("%s %s", advice, sentence);
        }
        doctor_say(d, "pgbouncer", level, fact, advice);
    }
}

void doctor_check_pgbouncer(struct doctor *d)
{
    static char warnings[OUTPUT_SIZE], errors[OUTPUT_SIZE];
    const char *args[] = {"--config", d->config.file, "--check-pgbouncer", NULL};
    struct run run = {.program = "pgmesh-hosts",
                      .args = args,
                      .timeout_ms = CHECK_MS,
                      .output = {.at = warnings, .size = sizeof warnings},
                      .errors = {.at = errors, .size = sizeof errors}};

    if (d->config.route_pgbouncer[0] == '\0' || d->config.data_dir[0] != '\0')
        return;

    bool lacks_password = access(d->config.pg_pass_file, R_OK) != 0 && errno == EACCES;
    if (lacks_password || (!run_program(&run) && run.status != 1))
        doctor_say(d, "pgbouncer", FINDING_NOTE, "the settings of PgBouncer were not checked",
                   "Run this command as root, with the same version of pgmesh-hosts installed.");
    else if (run.status == 1)
        report_problems(d, FINDING_BAD, errors);
    else if (run.output.n > 0)
        report_problems(d, FINDING_WARN, warnings);
    else
        doctor_say(d, "pgbouncer", FINDING_GOOD, "PgBouncer has the settings that a change of primary needs",
                   NULL);
}
