/* log_keeping.c: see log_keeping.h. */
#include "mesh/core/consensus/log_keeping.h"

#include "mesh/core/state/log_view.h"
#include "mesh/core/state/vote_file.h"

static bool keeps_wal(const struct core *c)
{
    return c->role == ROLE_WITNESS && c->log_news.n > 0;
}

void log_keeping_take_report(struct core *c, const struct log_report *report)
{
    struct log_news *news = &c->log_news.of[0];
    const struct log_base heard = news->report.base;

    c->speech.beat_now |=
        report->state.id != news->report.state.id || report->is_full != news->report.is_full;
    if (news->report.state.id == 0 && news->archive_reader == 0)
        news->archive_reader = report->archive_reader;
    c->log_news.n = 1;
    news->witness = c->self;
    news->report = *report;
    if (heard.term != 0)
        news->report.base = heard;
}

/* A witness that may not vote may have forgotten a seal, or have been rolled back together with its log. */
bool log_keeping_can_seal(const struct core *c)
{
    return keeps_wal(c) && c->log_news.of[0].dir != 0 && may_vote(c);
}

bool log_keeping_is_closed(const struct core *c)
{
    const struct log_keeping *k = &c->log_keeping;
    bool is_closed = k->permit.writer == MEMBER_NONE && c->log_news.of[0].report.permit >= k->closed_at;

    return log_keeping_can_seal(c) && (is_closed || MUTANT(LOG_APPENDS_SEALED));
}

struct sealed log_keeping_make_seal(const struct core *c)
{
    return log_view_make_seal(c, &c->log_news.of[0]);
}

/* The term must be on disk first.  After a crash, WAL of a term that we did not know would rank below all other. */
static member_id choose_writer(const struct core *c)
{
    bool is_sealed = c->sealing.active || record_is_below_seal(c);
    bool is_open = (!is_sealed && vote_file_is_settled(c)) || MUTANT(LOG_APPENDS_SEALED);

    return is_open && log_keeping_can_seal(c) && !reform_in_force(c) ? decided(c)->primary : MEMBER_NONE;
}

void log_keeping_drive(struct core *c)
{
    if (!keeps_wal(c))
        return;

    const struct record *r = decided(c);
    struct log_news *news = &c->log_news.of[0];
    dir_id id = c->disk.lost ? 0 : news->report.state.id;
    news->dir = id == 0 ? 0 : witness_log_derive_dir(id, c->disk.epoch);

    /* The base moves all the time in a whole cluster, so the log is told of it only while that matters. */
    struct log_permit *last = &c->log_keeping.permit;
    struct log_permit next = {.number = last->number + 1,
                              .writer = choose_writer(c),
                              .term = r->term,
                              .base = last->base,
                              .fork = witness_log_find_fork(r)};
    const struct log_news *primary = log_view_find_news(c, r->primary);
    if (primary != NULL && primary->report.base.term == r->term) {
        if (wal_position_cmp(primary->backup_reach, news->backup_reach) > 0)
            news->backup_reach = primary->backup_reach;
        news->report.base = primary->report.base;
        if (primary->sends || news->report.base.dir != last->base.dir)
            next.base = news->report.base;
    }

    /* A standby that returns can repeat its proof only once it has caught up, so until then the earlier one holds. */
    const struct log_news *base = log_view_find_news(c, news->report.base.member);
    bool is_listed = record_lists(r, news->report.base.member, news->report.base.dir);
    if (base != NULL && (base->archive_reader != 0 || is_listed))
        news->archive_reader = base->archive_reader;
    news->base_end = log_view_find_base_end(c, &news->report.base);
    if (news->base_end == 0 && news->report.archive_reader == news->report.base.dir)
        news->base_end = news->report.base_end;
    next.archive_reader = news->archive_reader;
    next.base_end = news->base_end;

    bool has_same_base = next.base.term == last->base.term && next.base.dir == last->base.dir &&
                         next.base.at.lsn == last->base.at.lsn && next.archive_reader == last->archive_reader;
    if (next.writer == last->writer && next.term == last->term && has_same_base)
        return;

    if (last->writer != MEMBER_NONE && next.writer == MEMBER_NONE)
        c->log_keeping.closed_at = next.number;
    *last = next;
    effect_add(c, EFFECT_PERMIT)->permit = next;
}
