/* start_service.c: see start_service.h. */
#define _GNU_SOURCE
#include "mesh/cli/spec/start_service.h"

#include <unistd.h>

#include "mesh/cli/spec/make.h"
#include "mesh/io/system/run.h"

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

int start_member(struct inspect *x, const char *folder, const char *name, bool told)
{
    char said[1024] = "";
    struct run r = {.program = "pgmesh-member",
                    .args = (const char *const[]){"add", folder, "--start", NULL},
                    .output = {.at = said, .size = told ? 0 : sizeof said, .newest = true}};
    fflush(x->out.to);
    if (!run_program(&r))
        return output_fail(
            &x->out, EXIT_REFUSED, text("could not start %s", name), r.output.n == 0 ? NULL : said,
            text("The member's directory is already on this host. Fix the problem, then run pgmesh-member "
                 "add %s --start",
                 folder));
    make_remove(folder);
    return EXIT_OK;
}
