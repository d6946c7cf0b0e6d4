/* pg_local_files.h: files in the data directory that belong to this host, not to the cluster.
 *
 * A base backup and pg_rewind bring the other host's postgresql.conf, included files, certificates and keys.
 * So everything at the top of the directory that is not PostgreSQL's own is first saved in state_dir/own, and
 * restored afterwards.  The same goes for a link to a log directory.  postgresql.auto.conf is not restored,
 * because what ALTER SYSTEM has set on the primary is meant for its standbys too. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_LOCAL_FILES_H
#define PGMESH_NODE_PG_DATADIR_PG_LOCAL_FILES_H

struct hand;

/* Saves the host's files.  Returns false with errno on failure, and the data directory must then be left
 * untouched. */
bool pg_local_files_save(struct hand *h);
/* Moves to DATA.saved the host's files that were too large, too many or unreadable, and so are missing in `successor`,
 * or among the saved files if that is NULL.  Returns false, and logs a warning, if one could not be moved. */
bool pg_local_files_save_rest(struct hand *h, const char *successor) __attribute__((warn_unused_result));
/* Restores the saved files, if there are any, into a clone or a rewound directory. */
bool pg_local_files_restore(struct hand *h, const char *dir);
/* Turns the host's files into writable regular files, after they have been saved.  pg_rewind fails on a
 * read-only file, such as a key, and on a link where the source has a file. */
void pg_local_files_make_plain(struct hand *h);
/* Removes the saved files, once they have been restored. */
void pg_local_files_forget(struct hand *h);

#endif
