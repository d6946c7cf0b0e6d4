/* passfile.c: see passfile.h. */
#include "mesh/cli/pgconf/passfile.h"

#include <errno.h>
#include <stdlib.h>

#include "mesh/io/util/file.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/util/text.h"

enum { PASSFILE_MAX = 65536 };

/* With \\ before it a blank is meant. */
static bool ends_blank(const char *line, const char *end)
{
    while (end > line && end[-1] == '\r')
        end--;
    return end - line > 1 && (end[-1] == ' ' || end[-1] == '\t') && end[-2] != '\\' && *line != '#';
}

bool passfile_is_misread(const char *path, struct problem *p)
{
    size_t n;
    char *text = file_read(path, FILE_TEXT | FILE_ANYBODYS, PASSFILE_MAX, &n, p);
    if (text == NULL)
        return errno == 0; /* UTF-16 and the like */
    struct text_lines lines = {.next = text, .end = text + n};
    bool blank = false;
    while (!blank && text_lines_next(&lines))
        blank = ends_blank(lines.line, lines.line_end);
    if (blank) {
        problem_fact_at(p, path, lines.number,
                        "the line ends with a space, which becomes part of the password");
        problem_hint(p, "Remove the space. If it is intended, put \\ before it.");
    }
    keys_wipe(text, n);
    free(text);
    return blank;
}
