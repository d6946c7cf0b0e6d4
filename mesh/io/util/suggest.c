#include "mesh/io/util/suggest.h"

#include <ctype.h>
#include <string.h>

enum { WORD_MAX = 63 };

static int fold_case(char c)
{
    return tolower((unsigned char)c);
}

/* Edit distance (Levenshtein 1966); of b only the first WORD_MAX characters count. */
static int edit_distance(const char *a, const char *b)
{
    int n = (int)strnlen(b, WORD_MAX), row[WORD_MAX + 1];
    for (int j = 0; j <= n; j++)
        row[j] = j;
    for (int i = 1; a[i - 1] != '\0'; i++) {
        int diagonal = row[0];
        row[0] = i;
        for (int j = 1; j <= n; j++) {
            int least = diagonal + (fold_case(a[i - 1]) != fold_case(b[j - 1]));
            diagonal = row[j];
            if (row[j] + 1 < least)
                least = row[j] + 1;
            if (row[j - 1] + 1 < least)
                least = row[j - 1] + 1;
            row[j] = least;
        }
    }
    return row[n];
}

const char *text_nearest(const char *word, const char *const *words, size_t n)
{
    const char *best = NULL;
    int least = (int)strlen(word) / 3 + 2;
    for (size_t i = 0; i < n; i++) {
        int distance = edit_distance(word, words[i]);
        if (distance < least) {
            least = distance;
            best = words[i];
        }
    }
    return best;
}
