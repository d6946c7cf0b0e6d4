/* past_keys.c: see past_keys.h. */
#include "mesh/cli/history/past_keys.h"

#include "mesh/io/cluster/key_history.h"
#include "mesh/io/util/file.h"
#include "mesh/io/system/json_fields.h"

#include <stdlib.h>

json_t *past_keys_find(const char *roster_file, const json_t *document)
{
    struct problem ignored;
    size_t n;
    if (roster_file == NULL) {
        json_t *saved = FIELD(document, key_history);
        return json_is_string(saved) ? json_incref(saved) : NULL;
    }
    char *lines =
        file_read(text("%s" KEY_HISTORY_SUFFIX, roster_file), FILE_TEXT, KEY_HISTORY_MAX, &n, &ignored);
    json_t *history = lines != NULL ? json_string(lines) : NULL;
    free(lines);
    return history;
}

json_t *past_keys_fetch(struct client *client)
{
    json_auto_t *answer = NULL;
    if (client->recorded != NULL)
        return past_keys_find(NULL, client->recorded);
    client_ask_any(client, json_pack("{s:s, s:b}", "command", "roster", "key_history", 1), &answer);
    return past_keys_find(NULL, answer);
}
