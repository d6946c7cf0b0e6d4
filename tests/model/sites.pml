/* sites.pml: the rule "a commit on two sites": which set the primary forms, and what the loss of a site leaves.
 *
 * docs/internals/model.md tells the scope.  Databases are bits; each is in one of the sites A, B and C.  WAL is a number of commits; a takeover
 * itself (ballots, seals, terms) is sync.pml's subject, and one step here.
 *
 *   -DA=m, -DB=m, -DC=m  the databases of each site, as bits    -DW=n  commits     -DGOES=n  standbys that go away
 *   -DLOSSES=n           sites lost, one after the other
 *   -DREACH=n            not a claim: the search must fail, and so show that n is reached
 *   -DNAME               leaves rule NAME out (the names of policy/mutant.h) */

#ifndef C
#define C 0
#endif
#ifndef W
#define W 2
#endif
#ifndef GOES
#define GOES 2
#endif
#ifndef LOSSES
#define LOSSES 2
#endif
#ifndef REACH
#define REACH 0
#endif
#define N 5
#define ALL (A | B | C)
#define BIT(d) (1 << (d))
#define SITE(d) ((A & BIT(d)) -> A : ((B & BIT(d)) -> B : C))
#define COUNT(m) (((m) & 1) + (((m) >> 1) & 1) + (((m) >> 2) & 1) + (((m) >> 3) & 1) + (((m) >> 4) & 1))
#define LOWEST(m) ((m) & -(m))
#define HAVE(m, x) \
    ((((m) & 1) && wal[0] >= (x)) + (((m) & 2) && wal[1] >= (x)) + (((m) & 4) && wal[2] >= (x)) + \
     (((m) & 8) && wal[3] >= (x)) + (((m) & 16) && wal[4] >= (x)))

byte p;                 /* the primary */
byte streams, lost;     /* standbys that stream; databases lost with a site */
byte set, k, next, nk;  /* sync[0]; sync[1] while `joint` */
bit joint;
byte in_pg, pk, since;  /* what PostgreSQL runs with, and the end of WAL when it came into force */
byte wal[N], acked, went, losses;
byte want, wk, near, far, d, best; /* scratch */

/* two_sites_holds() in policy/two_sites.h */
#define LEAVES(m, n) ((n) > COUNT((m) & SITE(p)))
#define TWO_SITES (LEAVES(set, k) && (!joint || LEAVES(next, nk)))
#define CLAIM(words, x) \
    if \
    :: (x) \
    :: else -> printf(words); assert(false) \
    fi

/* two_sites_choose() in policy/two_sites.c, with sync_standbys = 1; who is listed stays */
inline choose()
{
    near = streams & SITE(p);
    far = streams & ~SITE(p);
#ifdef ONE_SITE_SUFFICES
    want = near | far;
    wk = (want != 0);
#else
    if
    :: far == 0 -> want = near; wk = (near != 0)
    :: far != 0 && (COUNT(far) == 1 || near == 0) -> want = far; wk = 1
    :: far != 0 && COUNT(far) > 1 && near != 0 ->
        want = far | ((near & set) != 0 -> LOWEST(near & set) : LOWEST(near));
        wk = 2
    fi;
#endif
    near = 0; far = 0
}

/* The site of the primary is lost.  The others are alive, whether they stream or not. */
inline lose_site()
{
    want = ALL & ~SITE(p); /* who is left */
    CLAIM("broken: S2\n", COUNT(set & want) >= COUNT(set) - k + 1 && (!joint || COUNT(next & want) >= COUNT(next) - nk + 1))
    best = N;
    for (d : 0 .. N - 1) {
        if
        :: (want & BIT(d)) && (best == N || wal[d] > wal[best]) -> best = d
        :: else
        fi
    }
    CLAIM("broken: I2\n", wal[best] >= acked)
    lost = SITE(p);
    p = best;
    for (d : 0 .. N - 1) {
        wal[d] = (wal[d] > wal[p] -> wal[p] : wal[d])
    }
    streams = want & ~BIT(p);
    in_pg = (joint -> next : set);
    pk = (joint -> nk : k);
    since = wal[p];
    want = 0; best = 0; d = 0;
    losses++
}

init {
    atomic { streams = ALL & ~1 }
    do
    :: atomic { wal[p] < W -> wal[p] = wal[p] + 1 }
    :: atomic { d = 0; do :: d < N - 1 -> d++ :: break od;
        if
        :: (streams & BIT(d)) && wal[d] < wal[p] -> wal[d] = wal[d] + 1
        :: (streams & BIT(d)) && went < GOES -> streams = streams & ~BIT(d); went++
        :: d != p && (ALL & BIT(d)) && !(streams & BIT(d)) && !(lost & BIT(d)) -> streams = streams | BIT(d)
        :: (lost & BIT(d)) && !((set | next) & BIT(d)) -> /* rewound: another directory, which no set lists */
            lost = lost & ~BIT(d);
            streams = streams | BIT(d)
        :: else
        fi;
        d = 0 }
    :: atomic { acked < wal[p] && HAVE(in_pg & ~BIT(p), acked + 1) >= pk ->
        acked++;
        CLAIM("broken: I11\n", !TWO_SITES || HAVE(ALL & ~SITE(p), acked) > 0)
#if REACH == 2
        CLAIM("broken: R\n", losses < 2)
#endif
        }
    :: atomic { !joint && in_pg == set && pk == k ->
        choose();
        if
        :: want == set && wk == k
        :: want == 0 && set != 0 -> set = 0; k = 0
        :: want != 0 && (want != set || wk != k) -> next = want; nk = wk; joint = 1
        fi;
        want = 0; wk = 0 }
    :: atomic { (joint && (in_pg != next || pk != nk)) || (!joint && (in_pg != set || pk != k)) ->
        in_pg = (joint -> next : set);
        pk = (joint -> nk : k);
        since = wal[p] }
    :: atomic { joint && in_pg == next && pk == nk && HAVE(next, since) >= nk ->
        set = next; k = nk; next = 0; nk = 0; joint = 0 }
#ifdef ONE_SITE_SUFFICES
    :: atomic { lost == 0 && losses < LOSSES && !joint && set == (ALL & ~BIT(p)) -> lose_site() }
#else
    :: atomic { lost == 0 && losses < LOSSES && TWO_SITES -> lose_site() }
#endif
    od
}
