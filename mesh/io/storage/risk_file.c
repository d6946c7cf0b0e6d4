#include "mesh/io/storage/risk_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/json.h"
#include "mesh/io/util/file.h"

static const char NAME[] = "risks";

static json_t *format_caveat(const struct caveat *one)
{
    return json_pack("{s:I, s:I, s:I, s:b, s:I, s:I}", "term", (json_int_t)one->term, "drift",
                     (json_int_t)one->drift, "cancelled", (json_int_t)one->cancelled, "measured",
                     one->measured, "lost_bytes", (json_int_t)one->lost_bytes, "lost_commits",
                     (json_int_t)one->lost_commits);
}

static struct caveat parse_caveat(const json_t *json)
{
    return (struct caveat){.term = (uint64_t)json_number(json, "term", 0),
                           .drift = (uint32_t)json_number(json, "drift", 0),
                           .cancelled = (uint32_t)json_number(json, "cancelled", 0),
                           .measured = json_flag(json, "measured"),
                           .lost_bytes = (uint64_t)json_number(json, "lost_bytes", 0),
                           .lost_commits = (uint32_t)json_number(json, "lost_commits", 0)};
}

static bool parse_risks(const json_t *json, struct stored_risks *out)
{
    const json_t *known = json_object_get(json, "failovers");
    if (!json_is_array(known) || json_number(json, "drift", -1) < 0 || json_number(json, "cancelled", -1) < 0)
        return false;
    out->term = (uint64_t)json_number(json, "term", 0);
    out->primary = (member_id)json_number(json, "primary", 0);
    out->drift = (uint32_t)json_number(json, "drift", 0);
    out->cancelled = (uint32_t)json_number(json, "cancelled", 0);
    out->past.own = parse_caveat(json_object_get(json, "own"));
    out->past.own_dir = (dir_id)json_number(json, "own_dir", 0);
    for (size_t i = 0; i < json_array_size(known) && i < CAVEATS_KEPT; i++)
        out->past.known[out->past.n++] = parse_caveat(json_array_get(known, i));
    return true;
}

bool risk_file_load(const char *state_dir, struct stored_risks *out, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    size_t n;
    *out = (struct stored_risks){0};
    if (!file_path(path, state_dir, NAME) || (access(path, F_OK) < 0 && errno == ENOENT))
        return true;
    char *text = file_read(path, FILE_ITSELF | FILE_ANYBODYS, FILE_TEXT_MAX, &n, NULL);
    json_t *json = text ? json_loadb(text, n, 0, NULL) : NULL;
    bool good = parse_risks(json, out);
    json_decref(json);
    free(text);
    if (good)
        return true;
    out->drift = DRIFT_SYNC_NAMES;
    problem_fact(err, "could not read file \"%s\"", path);
    problem_detail(err, "Commits count as unconfirmed until the synchronous standbys have caught up.");
    return false;
}

bool risk_file_save(const char *state_dir, const struct stored_risks *risks, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    json_t *known = json_array();
    for (int i = 0; i < risks->past.n; i++)
        json_array_append_new(known, format_caveat(&risks->past.known[i]));
    json_t *json =
        json_pack("{s:I, s:I, s:I, s:I, s:o, s:I, s:o}", "term", (json_int_t)risks->term, "primary",
                  (json_int_t)risks->primary, "drift", (json_int_t)risks->drift, "cancelled",
                  (json_int_t)risks->cancelled, "own", format_caveat(&risks->past.own), "own_dir",
                  (json_int_t)risks->past.own_dir, "failovers", known);

    char *text = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    if (!text || !file_path(path, state_dir, NAME)) {
        free(text);
        return problem_fact(err, "could not write file \"%s\" in directory \"%s\"", NAME, state_dir);
    }

    bool saved = file_replace(path, text, strlen(text), 0600, err);
    free(text);
    return saved;
}
