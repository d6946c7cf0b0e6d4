#include "node/pg/archive/pg_archive_rule.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#ifndef BROKEN
#define BROKEN(rule) false /* The unit test breaks one rule at a time, and must notice each. */
#endif

static bool parse_gap(const char *names, struct wal_gap *out)
{
    const char *at = strstr(names, PG_ARCHIVE_LACKS);

    *out = (struct wal_gap){0};
    return at && sscanf(at, PG_ARCHIVE_LACKS "%16" SCNx64 "-%16" SCNx64 PG_ARCHIVE_PASSED "%8" SCNx32,
                        &out->from, &out->to, &out->passed_since) >= 2;
}

bool pg_archive_rule_has_open_gap(const struct archive_answer *answer)
{
    struct wal_gap gap;

    return parse_gap(answer->histories, &gap) && gap.passed_since == 0;
}

/* Tells whether the primary's marker among `names` covers a segment.  If it does not know where its gap begins, only
 * our own status can tell. */
static bool is_in_gap(const struct wal_file *f, bool is_ready, const char *names)
{
    struct wal_gap gap;

    if (!parse_gap(names, &gap) || f->place >= gap.to)
        return false;
    return gap.from == gap.to ? is_ready : f->place >= gap.from;
}

static bool is_in_answer(const struct wal_file *f, enum wal_status now, const struct archive_answer *a)
{
    if (!a || (f->timeline > a->timeline && !BROKEN(ANSWER_TIMELINE)))
        return false;
    if (f->history) /* A list that fills its buffer may have been cut off. */
        return BROKEN(HISTORY) ||
               (!strstr(a->histories, f->name) && strlen(a->histories) < sizeof a->histories - 1);
    if (is_in_gap(f, now == WAL_STATUS_READY, a->histories) && !BROKEN(GAP_IS_NOT_DONE))
        return false;
    return f->place < a->open + BROKEN(OPEN);
}

static bool is_archived(const struct wal_file *f, enum wal_status now, const struct archive_evidence *e)
{
    /* Any file of that name serves a placeholder's purpose. */
    if (e->found == ARCHIVE_DIFFERENT && (e->placeholder || BROKEN(SAME)))
        return true;
    /* A file that is ready has been refused, perhaps by another destination than the one that has it. */
    if (e->found == ARCHIVE_PRESENT && (now != WAL_STATUS_READY || e->accepts_others || BROKEN(ONE_COPY)))
        return true;
    /* The former primary is a standby now, and marks the files of later timelines as done when it receives them. */
    if (e->former && (f->timeline <= e->former_timeline || BROKEN(FORMER_TIMELINE)) &&
        wal_is_done_in(e->former, f->name))
        return true;
    return !e->reelected && is_in_answer(f, now, e->answer);
}

enum wal_status pg_archive_rule_mark(const struct wal_file *f, enum wal_status now,
                                     const struct archive_evidence *e)
{
    bool complete = f->history || f->place < e->end || BROKEN(COMPLETE);
    if (is_archived(f, now, e))
        return WAL_STATUS_DONE;
    /* An earlier timeline's segment will never be completed.  Without a status, it would pass for a backlog. */
    if (!complete && now == WAL_STATUS_NONE && f->timeline < e->timeline && e->fork && f->place >= e->fork)
        return WAL_STATUS_DONE;
    if (e->role == ARCHIVE_AS_STANDBY || !complete)
        return now;
    if (e->role == ARCHIVE_AT_PROMOTION)
        return (e->reelected && f->timeline <= e->timeline) || BROKEN(DOUBT) ? now : WAL_STATUS_NONE;
    if (now != WAL_STATUS_NONE || (f->history && f->timeline >= e->timeline))
        return now;
    /* Some tools overwrite a history file, so a placeholder is sent only if there is known to be none. */
    if (e->placeholder)
        return e->found == ARCHIVE_ABSENT || BROKEN(NO_ANSWER) ? WAL_STATUS_READY : now;
    return e->former || (e->waited && !BROKEN(TAKE_OVER)) ? WAL_STATUS_READY : now;
}

struct wal_gap pg_archive_rule_find_gap(const struct archive_answer *answer, uint64_t first)
{
    struct wal_gap gap = {.from = answer->open + BROKEN(GAP), .to = first}, older;
    if (!parse_gap(answer->histories, &older) || BROKEN(INHERIT))
        return gap;
    if (older.from == older.to && first > answer->open)
        return gap;
    if (older.from == older.to) {
        uint64_t to = older.to < first ? older.to : first;
        return (struct wal_gap){
            .from = to, .to = to, .is_unverified = true, .passed_since = older.passed_since};
    }

    /* If we add no gap of our own, the backups that have passed the older one still lead to the present. */
    if (first <= answer->open) {
        gap.to = older.to < first ? older.to : first;
        gap.passed_since = older.passed_since;
    }
    gap.from = older.from;
    gap.inherited = true;
    return gap;
}

enum wal_need pg_archive_rule_find_need(const char *name, bool is_ready, const char *listing)
{
    char word[128];
    struct wal_file f;
    uint64_t since;

    if (!listing)
        return WAL_NEED_UNKNOWN;

    snprintf(word, sizeof word, " %s ", name);
    if (strstr(listing, word))
        return WAL_NEED_NONE;
    if (!wal_file_parse(&f, name) || f.history)
        return WAL_NEED_UNKNOWN;

    if (is_in_gap(&f, is_ready, listing))
        return WAL_NEED_GAP;

    /* A primary removes a segment only after it has been archived. */
    const char *marker = strstr(listing, PG_ARCHIVE_SINCE);
    if (marker && sscanf(marker, PG_ARCHIVE_SINCE "%*8[0-9A-F]%16" SCNx64, &since) == 1 && f.place >= since)
        return WAL_NEED_NONE;
    return WAL_NEED_UNKNOWN;
}
