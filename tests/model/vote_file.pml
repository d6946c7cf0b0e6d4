/* vote_file.pml: one voter that writes its vote file in the background, seen from outside.
 *
 * lease.pml stores every vote in the step that casts it, and proves I1 from what each voter then guarantees: while a grant
 * that it has stated runs, it supports no other term.  This model shows that a voter still guarantees that if its writes
 * take any time, are skipped in favor of later ones, or are cut off by a crash.  The other members may ask for anything. */

#ifndef BALLOTS
#define BALLOTS 3
#endif
#ifndef REACH
#define REACH 0
#endif
#define L 2 /* the lease and the quarantine, in ticks */
#define CRASHES 2

/* A state of the vote file is named by its generation, which each STORE raises. */
#define STATES (2 * BALLOTS + 1)
byte accepted[STATES], term[STATES] = 1, promised[STATES];
bit says_accepted[STATES]; /* An ACCEPTED for that state waits for the disk. */
byte stored, newest, settles_at;

byte grant_left, grant_term, quarantine; /* memory */
byte stated_left, stated_term, announced; /* what the others were told */
byte crashes, k;

#define CLAIM(words, x) \
    if \
    :: (x) \
    :: else -> printf(words); assert(false) \
    fi

#define BELOW(s) (accepted[s] < promised[s])
#define SAME(a, b) (term[a] == term[b] && promised[a] == promised[b] && BELOW(a) == BELOW(b))

#if defined GRANT_BY_STORED
#define GRANTS stored
#else
#define GRANTS newest
#endif
#if defined GRANT_BY_STORED || defined GRANT_UNSETTLED
#define SETTLED true
#elif defined ENDS_COMPARED
#define SETTLED SAME(stored, newest)
#else
#define SETTLED (stored >= settles_at)
#endif

inline store(a, t, p, says)
{
    accepted[newest + 1] = a;
    term[newest + 1] = t;
    promised[newest + 1] = p;
    says_accepted[newest + 1] = says;
    newest++;
    if
    :: !SAME(newest - 1, newest) -> settles_at = newest
    :: else
    fi
}

#define TOP (accepted[newest] > promised[newest] -> accepted[newest] : promised[newest])

/* acceptor.c: accept_barred() */
#define MAY_ACCEPT(t) (newest + 1 < STATES && (grant_left == 0 || grant_term == t) && (quarantine == 0 || term[newest] == t))

inline accept(t)
{
    k = (BELOW(newest) -> promised[newest] : accepted[newest] + 1);
    printf("  it accepts term %d at ballot %d\n", t, k);
    store(k, t, promised[newest], 1);
    k = 0
}

inline support(t)
{
    CLAIM("broken: L1\n", stated_left == 0 || stated_term == t)
}

active proctype voter()
{
end:
    do
    :: atomic { /* a tick */
        grant_left || quarantine || stated_left ->
        grant_left = (grant_left -> grant_left - 1 : 0);
        quarantine = (quarantine -> quarantine - 1 : 0);
        stated_left = (stated_left -> stated_left - 1 : 0)
    }
    :: atomic { /* a promise for a takeover */
        newest + 1 < STATES && TOP < BALLOTS && grant_left == 0 && quarantine == 0 ->
        k = TOP + 1;
        printf("  it promises ballot %d\n", k);
        store(accepted[newest], term[newest], k, 0);
        k = 0
    }
    :: atomic { accepted[newest] < BALLOTS && MAY_ACCEPT(1) -> accept(1) }
    :: atomic { accepted[newest] < BALLOTS && MAY_ACCEPT(2) -> accept(2) }
    :: atomic { /* a request for the lease */
        !BELOW(GRANTS) ->
        grant_left = L;
        grant_term = term[GRANTS]
    }
    :: atomic { /* a heartbeat */
        SETTLED ->
#ifdef PENDING_ANNOUNCED
        announced = newest;
#else
        announced = stored;
#endif
        if
        :: grant_left ->
            printf("  it states a grant for term %d\n", grant_term);
            support(grant_term);
            stated_left = grant_left;
            stated_term = grant_term;
#if REACH == 1
            CLAIM("broken: R\n", stored == newest)
#elif REACH == 2
            CLAIM("broken: R\n", grant_term == 1)
#endif
        :: else
        fi
    }
    :: atomic { /* A write ends, and what waited for it or for a skipped one leaves. */
        stored < newest ->
        do
        :: stored < newest ->
            stored++;
            printf("  generation %d is on disk\n", stored);
            if
            :: says_accepted[stored] -> support(term[stored])
            :: else
            fi;
            says_accepted[stored] = 0;
            if
            :: break
            :: stored < newest
            fi
        od
    }
    :: atomic { /* A crash leaves any of the pending states on disk. */
        crashes < CRASHES ->
        crashes++;
        do
        :: stored < newest -> stored++; says_accepted[stored] = 0
        :: break
        od;
        printf("  it restarts with generation %d\n", stored);
        newest = stored;
        settles_at = 0;
        grant_left = 0;
        quarantine = L;
        CLAIM("broken: L29\n", announced <= stored)
    }
    od
}
