/* suggest.h: which of the known words somebody meant who typed another one. */
#ifndef PGMESH_MESH_IO_UTIL_SUGGEST_H
#define PGMESH_MESH_IO_UTIL_SUGGEST_H

#include <stddef.h>

/* The nearest of the words, capital letters or not, when it is near enough to have been meant; else NULL. */
const char *text_nearest(const char *word, const char *const *words, size_t n);

#endif
