/* format.h: short texts for people: put together in rotating buffers, with their numbers as people read them. */
#ifndef PGMESH_MESH_IO_UTIL_FORMAT_H
#define PGMESH_MESH_IO_UTIL_FORMAT_H

/* How a text is shown: in a colour at a terminal and on a page. */
enum tone { TONE_PLAIN, TONE_STRONG, TONE_FAINT, TONE_GOOD, TONE_WARN, TONE_BAD };

const char *tone_name(enum tone tone); /* "good" */

enum { TEXT_ROOM = 1024 };
/* In one of a few rotating buffers: valid until sixteen more were made. */
const char *text(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* "812 B", "2 kB", "1.4 MB"; PostgreSQL's steps of 1024. */
const char *text_bytes(long long bytes);
/* "3,412" */
const char *text_count(long long n);
/* "0/5A3F0210" */
const char *text_lsn(unsigned long long lsn);
/* "12 ms", "2.3 s", "4 min", "3 h", "2 d" */
const char *text_duration(long long ms);

#endif
