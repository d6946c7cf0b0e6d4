/* upgrade_plan.c: tells the operator what "pgmesh upgrade" is about to do. */
#include "mesh/cli/upgrade/upgrade.h"

/* COPY_MB_S is not measured. It only scales the estimate, and is printed with it. */
enum { MB = 1 << 20, COPY_MB_S = 100 };

void upgrade_report_plan(const struct upgrade *u)
{
    struct output *out = &u->x->out;
    long long bytes = FIELD_NUMBER(u->found, bytes, 0), seconds = bytes / MB / COPY_MB_S;
    int from = (int)FIELD_NUMBER(u->found, from, 0), to = (int)FIELD_NUMBER(u->found, to, 0);

    output_text(out, 2, "%s: PostgreSQL %d to %d, on %s first", u->order.cluster.name, from, to,
                u->order.view.primary);
    if (u->back) {
        output_text(out, 2, "  using the data in %s: everything written since the upgrade is lost",
                    FIELD_TEXT(u->found, kept));
        if (json_is_false(FIELD(u->found, verified)))
            output_notice(out,
                          "could not verify that the old data is complete: it comes from a standby, and "
                          "the upgrade did not record the final WAL position",
                          "If this standby was lagging when the upgrade began, some commits from before "
                          "the upgrade are lost too.");
        return;
    }

    output_text(out, 2, "  data: %s; %s free on this host", text_bytes(bytes),
                text_bytes(FIELD_NUMBER(u->found, room, 0)));
    if (FIELD(u->found, schema_ms))
        output_text(out, 2, "  schema: a test restore on the new version took %s",
                    text_duration(FIELD_NUMBER(u->found, schema_ms, 0)));

    if (u->link)
        output_text(out, 2,
                    "  writes stop only while the schema is upgraded, because files are linked "
                    "instead of copied");
    else
        output_text(out, 2,
                    "  writes stop while the files are copied: about %s at %d MB/s, plus the time "
                    "for the schema",
                    text_duration(seconds < 1 ? 1000 : seconds * 1000), COPY_MB_S);

    output_text(
        out, 2,
        "  then each standby keeps its table files if it can, and is re-cloned otherwise; commits are not "
        "replicated until a standby is streaming again");
    if (u->no_rollback)
        output_text(out, 2,
                    "  no server is told to keep the old data, so do not count on \"pgmesh upgrade --back\"");
    else if (json_is_false(FIELD(u->found, keeps_old_data)))
        output_text(
            out, 2,
            "  one standby is re-cloned in any case, to keep the old data for \"pgmesh upgrade --back\"%s",
            u->link ? "; --no-rollback avoids that" : "");
}
