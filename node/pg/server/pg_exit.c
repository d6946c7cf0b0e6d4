#include "node/pg/server/pg_exit.h"

#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/postmaster_pid.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"

void pg_exit_watch(struct hand *h)
{
    if (h->pid_file < 0 && hand_phase_now(h) == PG_PRIMARY)
        h->pid_file = postmaster_pid_open(h->config->data_dir);
}

bool pg_exit_blames_child(const struct hand *h)
{
    struct stat file;
    struct postmaster_pid last;
    return postmaster_pid_read_from(h->pid_file, &last) && !last.stopping && fstat(h->pid_file, &file) == 0 &&
           file.st_nlink == 0;
}

void pg_exit_forget(struct hand *h)
{
    file_close(h->pid_file);
    h->pid_file = -1;
}
