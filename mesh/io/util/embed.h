/* embed.h: makes a text file part of the program. */
#ifndef PGMESH_MESH_IO_UTIL_EMBED_H
#define PGMESH_MESH_IO_UTIL_EMBED_H

/* Defines `name` as the contents of the file, followed by a NUL.  `path` is written from the root of the tree.  The compiler
 * does not know of the file, so the Makefile must list it for the object. */
#define EMBED(name, path) \
    __asm__(".pushsection .rodata\n.global " #name "\n" #name ":\n.incbin \"" path \
            "\"\n.byte 0\n.popsection\n"); \
    extern const char name[] /* NOLINT(bugprone-macro-parentheses) */

#endif
