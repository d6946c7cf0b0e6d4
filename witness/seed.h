/* seed.h: installs and corrects the appliance's witnesses from the member directories on its seed.
 *
 * The disk owns each member's keys and votes.  The seed supplies node.conf, the cluster file, and roster lines that the disk
 * lacks.  Members are matched by their cluster's ID and their key, so the names of the directories mean nothing. */
#ifndef PGMESH_WITNESS_SEED_H
#define PGMESH_WITNESS_SEED_H

#define SEED_OPTION "--install-seed"

/* `staged` is a copy of the seed without vote files (packaging/appliance/seed.sh), on the file system of `members`.  It is
 * used up, and receives the directories that are to be deleted.  No witness may be running.  Prints what was taken and what
 * was not, and returns the exit status. */
int seed_install(const char *staged, const char *members);

#endif
