/* witness_log.pml: a primary, one standby and a witness that keeps WAL, up to the standby's takeover.
 *
 * A position is a number of commits.  There is no clock, so the primary goes on serving after the takeover, and the
 * sender may start and stop at any time.  At the start, the standby may be a former primary whose WAL has diverged. */

#ifndef COMMITS
#define COMMITS 2
#endif
#ifndef REACH
#define REACH 0
#endif
#define STANDBY 1
#define WITNESS 2
#define NONE 255

/* the primary */
byte wal, acked, base = NONE, fork_at, sent, confirmed;
bit sends;
byte set = STANDBY | WITNESS, next_set, in_force = NONE, changes;

/* the standby, and a backup with its archive */
byte flushed, streamed, archived = NONE, standby_seal = NONE, promoted = NONE;
bit diverged, copied;

/* the witness; `readable` is the truth that `begin` claims */
byte begin, log_end, complete, readable, log_seal = NONE;
bit closed, damaged, has_new_id, harmed;

#define CLAIM(words, x) \
    if \
    :: (x) \
    :: else -> printf(words); assert(false) \
    fi
#define MAX(a, b) (a > b -> a : b)

#define LISTED (set | next_set)
#define SETTING (in_force == NONE -> LISTED : next_set)
#define HAS_FLUSHED(s, n) (((s) & STANDBY) && !diverged && streamed >= n || ((s) & WITNESS) && confirmed >= n)
#define HAS_BASE (!diverged && flushed >= readable || archived != NONE && archived >= readable)
#define MAY_CHANGE (standby_seal == NONE && !closed && promoted == NONE)

#if REACH == 3
#define WITNESS_UP false
#else
#define WITNESS_UP true
#endif
#ifdef LOG_APPENDS_SEALED
#define OPEN (WITNESS_UP && !has_new_id)
#else
#define OPEN (WITNESS_UP && !has_new_id && !closed)
#endif
#ifdef LOG_GAP
#define CONTINUES (sent >= log_end)
#else
#define CONTINUES (sent == log_end)
#endif
#ifdef LOG_UNSEALED
#define LOG_COVERED true
#else
#define LOG_COVERED (!(LISTED & WITNESS) || log_seal <= standby_seal)
#endif
#ifdef LOG_RESTARTS_AT_FORK
#define START MAX(base, fork_at)
#else
#define START base
#endif
#ifdef LOG_TRIMMED_EARLY
#define TRIM log_end
#else
#define TRIM (base < log_end -> base : log_end)
#endif

active proctype cluster()
{
    if
    :: base = 0
    :: atomic { diverged = 1; set = WITNESS; archived = 0; base = 0 }
    :: atomic {
        diverged = 1;
        set = WITNESS;
#ifdef LOG_WITHOUT_BASE
        base = 0
#endif
    }
    fi;
end:
    do
    :: d_step { wal < COMMITS -> wal++ }
    :: d_step { !diverged && standby_seal == NONE && streamed < wal -> streamed++; flushed = MAX(flushed, streamed) }
    :: d_step { archived < wal -> archived++; base = archived }
    :: d_step { !diverged && standby_seal == NONE && base < flushed -> base = flushed }
    :: atomic {
        acked < wal && HAS_FLUSHED(SETTING, acked + 1) ->
        acked++;
        printf("  commit %d is acknowledged\n", acked);
        CLAIM("broken: I2\n", acked <= promoted);
        CLAIM("broken: R\n", REACH != 2 || !diverged)
    }
    :: d_step { /* The primary is elected again by its own seal. */
        fork_at == 0 && MAY_CHANGE -> fork_at = wal; sends = 0; sent = 0
    }

    :: d_step { /* The sender starts: witness_log_needs_reset(). */
        !sends && base != NONE && OPEN ->
        if
        :: damaged || START < begin || START >= log_end ->
            begin = START; log_end = begin; readable = begin; damaged = 0
        :: else
        fi;
        printf("  the sender starts at %d\n", log_end);
        sent = log_end;
        sends = 1
    }
    :: d_step { sends -> sends = 0; sent = 0 }
    :: d_step { sends && sent < wal -> sent++ } /* A piece is lost. */
    :: atomic { /* A piece is flushed.  The primary can act on that at any later time. */
        sends && sent < wal && OPEN && CONTINUES ->
        readable = (sent > log_end -> sent : readable);
        sent++;
        log_end = sent;
        complete = MAX(complete, log_end);
        confirmed = MAX(confirmed, log_end);
        printf("  the log has commit %d\n", log_end);
        CLAIM("broken: L32\n", HAS_BASE)
    }
    :: d_step { base != NONE && OPEN && begin < TRIM -> begin = TRIM; readable = MAX(readable, begin) }

    :: atomic { /* A joint begins. */
        next_set == 0 && changes < 2 && MAY_CHANGE ->
        changes++;
        if
#ifndef ABSENT_WITNESS_KEPT
        :: next_set = STANDBY
#endif
        :: next_set = WITNESS
        :: next_set = STANDBY | WITNESS
        fi
    }
    :: d_step { next_set && in_force == NONE -> in_force = wal }
    :: d_step {
        HAS_FLUSHED(next_set, in_force) && MAY_CHANGE ->
        printf("  the set becomes %d\n", next_set);
        set = next_set; next_set = 0; in_force = NONE
    }

    :: d_step { !harmed && begin < log_end -> printf("  the log is damaged\n"); harmed = 1; damaged = 1 }
    :: d_step {
        !harmed ->
        printf("  the log is rolled back\n");
        harmed = 1; begin = 0; log_end = 0; complete = 0; readable = 0; sends = 0; sent = 0;
#ifndef LOG_ROLLED_BACK
        has_new_id = 1
#endif
    }

    :: d_step { !diverged && promoted == NONE -> standby_seal = flushed }
    :: d_step { WITNESS_UP -> closed = 1 }
    :: d_step {
        closed && log_seal == NONE && !has_new_id ->
#ifdef LOG_SEALS_SHORT
        log_seal = (damaged -> begin : complete);
#else
        log_seal = complete;
#endif
        printf("  the witness seals at %d\n", log_seal)
    }
    :: d_step { /* The standby copies, also from a log that is still open. */
        standby_seal != NONE && promoted == NONE && !damaged && readable <= flushed && flushed < log_end ->
        flushed++; copied = 1
    }
    :: d_step { /* The primary raises the record above the ballot. */
        promoted == NONE -> standby_seal = NONE; log_seal = NONE; closed = 0; copied = 0
    }
    :: atomic {
        standby_seal != NONE && promoted == NONE && LOG_COVERED ->
        promoted = standby_seal;
        printf("  the standby takes over with %d commits\n", promoted);
        CLAIM("broken: I2\n", acked <= promoted);
        CLAIM("broken: R\n", REACH != 3 && (REACH != 1 || !copied || LISTED != WITNESS || acked == 0))
    }
    od
}
