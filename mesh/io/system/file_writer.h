/* file_writer.h: keeps files up to date without making its owner wait for the disk.
 *
 * The owner submits snapshots of its state, and a thread passes them to a function that writes them.  Only the latest
 * snapshot counts: it replaces one that is still waiting, and it is tried again every second until it is written.
 * The thread exists only while there is work. */
#ifndef PGMESH_MESH_IO_SYSTEM_FILE_WRITER_H
#define PGMESH_MESH_IO_SYSTEM_FILE_WRITER_H

#include <stddef.h>

/* Returns false to be called again.  Calls never overlap, so what only this function uses needs no lock. */
typedef bool file_writer_function(void *arg, const void *snapshot, size_t size);

struct file_writer;
/* Returns NULL if there is no memory.  The function logs in the name of this cluster and member. */
struct file_writer *file_writer_open(file_writer_function *write, void *arg, const char *cluster,
                                     const char *member);
/* Waits until the latest snapshot has been tried at least once. */
void file_writer_close(struct file_writer **writer);

/* The snapshot is copied. */
void file_writer_submit(struct file_writer *w, const void *snapshot, size_t size);
/* Tells whether file_writer_close() would wait for the disk. */
bool file_writer_is_busy(struct file_writer *w);
/* Waits until the snapshot that is now the latest, or a later one, has been tried.  Any thread may call this. */
void file_writer_await(struct file_writer *w);

#endif
