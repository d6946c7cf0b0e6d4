/* main.c: the situations in which a herd of hosts hears of a new primary, and what is measured (herd.h).
 *
 *   herd [--hosts N] [--relays PER-SITE] [--seed N] [--seeds N] [--only SITUATION] [--json]
 *   herd --rules     leaves out each rule of mesh/hosts/mutants.h in turn: that must be noticed
 *
 * Each is the time from "the new primary is ready" until a host routes to it, of hosts that are up and not late themselves.  What must be
 * reached is checked, and so is what no host may believe (hosts.c).  The exit status tells. */
#include "mesh/hosts/mutants.h"
#include "tests/herd/herd.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SETTLED_MS = 6000, TAKEOVER_MS = 900, WATCHED_MS = 9000 };
enum { FAIL = 1, DECIDE, READY, LOOK };

static const struct situation {
    const char *name, *told;
    enum temper temper; /* from FAIL on, of one relay, */
    bool site_so;       /* or of all relays in its site */
    bool site_lost;     /* the primary's */
    bool half_lost;     /* of hosts and relays */
    /* What must be reached, in milliseconds; 0: nothing is asked. */
    int ms_99, ms_all;
    int relinked_ms; /* every host that loses a relay by it has another one */
} situations[] = {
    {"calm", "the primary changes, and nothing else happens", HONEST, false, false, false, 50, 300, 0},
    {"site-lost", "the primary's site is lost with its hosts and relays", HONEST, false, true, false, 100, 0,
     4000},
    {"half-lost", "half of all hosts and relays vanish, the primary among them", HONEST, false, false, true,
     0, 0, 0},
    {"withheld", "the relays of one site tell nothing new", WITHHOLDS, true, false, false, 50, 300, 0},
    {"hanging", "a relay hangs", HANGS, false, false, false, 50, 300, 3000},
    {"flooding", "a relay floods its hosts", FLOODS, false, false, false, 50, 300, 3000},
    {"lying", "the relays of one site lie", LIES, true, false, false, 50, 300, 0},
};
enum { SITUATIONS = sizeof situations / sizeof situations[0] };

static const struct situation *is;
static ns_t failed, ready;
static uint32_t stuck; /* hosts that had not given up a relay that fails when they should have */

static void fail(void)
{
    failed = now;
    for (int i = 0; i < n_stations; i++) {
        if (i == 0 || (is->site_so && stations[i].site == 0))
            stations[i].temper = is->temper;
        if ((is->site_lost && stations[i].site == 0) || (is->half_lost && i / SITES % 2 == 0))
            stations[i].up = false;
    }
    for (uint32_t i = 0; i < n_apps; i++)
        if ((is->site_lost && apps[i].site == 0) || (is->half_lost && draw_up_to(1)))
            apps[i].up = false;
}

static void look(void)
{
    stuck = 0;
    for (uint32_t i = 0; i < n_apps; i++)
        for (int slot = 0; slot < CHOICE_SLOTS && apps[i].up && !apps[i].late; slot++) {
            int relay = apps[i].choice.slot[slot].state == CHOICE_UP ? apps[i].link[slot].relay : -1;
            stuck += relay >= 0 && (!stations[relay].up || stations[relay].temper == HANGS ||
                                    stations[relay].temper == FLOODS);
        }
}

/* From the primary's site to each relay's member, and from that to the relay. */
static void tell_relays(int from_site)
{
    for (int i = 0; i < n_stations; i++)
        at(now + (stations[i].site == from_site ? US(200) : MS(5)) + MS(1), TELL_RELAY, (uint32_t)i, 0, NULL);
}

void script(uint32_t what)
{
    if (what == FAIL || what == LOOK) {
        what == FAIL ? fail() : look();
        return;
    }
    if (what == DECIDE)
        truth_decide(1);
    else
        truth.ready_term = truth.step[truth.n - 1].record.term, ready = now;
    tell_relays(1);
}

/* ---- what came of it --------------------------------------------------------------------------------------------- */

struct outcome {
    uint32_t hosts, knew, late, late_knew;
    double ms_50, ms_99, ms_all, late_all, within_1s, relinked_ms;
    double host_bytes, relay_bytes; /* a second, at rest: of a host; of the busiest relay */
};

static int by_size(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static double part(const double *sorted, uint32_t n, double of)
{
    uint32_t i = (uint32_t)(of * n);
    return n == 0 ? -1 : sorted[i < n ? i : n - 1];
}

static struct outcome measure(void)
{
    struct outcome o = {0};
    uint64_t term = truth.ready_term;
    double *ms = calloc(n_apps + 1, sizeof *ms);
    for (uint32_t i = 0; ms && i < n_apps; i++) {
        const struct app *a = &apps[i];
        if (!a->up)
            continue;
        double took = (double)(a->knew[term] - ready) / 1e6;
        o.late += a->late;
        o.hosts += !a->late;
        if (a->knew[term] == 0)
            continue;
        if (a->late) {
            o.late_knew++;
            o.late_all = took > o.late_all ? took : o.late_all;
            continue;
        }
        ms[o.knew++] = took > 0 ? took : 0; /* a relay that lies says "ready" before it is so */
        o.within_1s += took <= 1000;
        if (a->relinked > failed && (double)(a->relinked - failed) / 1e6 > o.relinked_ms)
            o.relinked_ms = (double)(a->relinked - failed) / 1e6;
    }
    if (ms)
        qsort(ms, o.knew, sizeof *ms, by_size);
    o.ms_50 = part(ms, o.knew, 0.5);
    o.ms_99 = part(ms, o.knew, 0.99);
    o.ms_all = part(ms, o.knew, 1);
    o.within_1s = o.hosts ? 100 * o.within_1s / o.hosts : 0;
    free(ms);
    return o;
}

static void measure_rest(struct outcome *o)
{
    uint64_t before[RELAYS] = {0}, hosts = 0;
    for (int i = 0; i < n_stations; i++)
        before[i] = stations[i].bytes_out;
    for (uint32_t i = 0; i < n_apps; i++)
        hosts -= apps[i].bytes_out;
    world_run(now + MS(1000));
    for (uint32_t i = 0; i < n_apps; i++)
        hosts += apps[i].bytes_out;
    o->host_bytes = (double)hosts / n_apps;
    for (int i = 0; i < n_stations; i++)
        if ((double)(stations[i].bytes_out - before[i]) > o->relay_bytes)
            o->relay_bytes = (double)(stations[i].bytes_out - before[i]);
}

static struct outcome run(uint64_t seed, uint32_t hosts, int relays)
{
    struct outcome rest = {0}, o;
    world_start(seed);
    truth_start();
    relays_start(relays, hosts);
    hosts_start(hosts, 10);
    world_run(now + MS(SETTLED_MS));
    measure_rest(&rest);
    ns_t begin = now + (ns_t)draw_up_to(MS(1000));
    at(begin, SCRIPT, FAIL, 0, NULL);
    at(begin + MS(TAKEOVER_MS) - MS(100), SCRIPT, DECIDE, 0, NULL);
    at(begin + MS(TAKEOVER_MS), SCRIPT, READY, 0, NULL);
    at(begin + MS(is->relinked_ms), SCRIPT, LOOK, 0, NULL);
    world_run(begin + MS(TAKEOVER_MS + WATCHED_MS));
    o = measure();
    o.host_bytes = rest.host_bytes;
    o.relay_bytes = rest.relay_bytes;
    hosts_end();
    relays_end();
    return o;
}

/* ---- telling ------------------------------------------------------------------------------------------------------ */

/* NULL: all that was asked for was reached. */
static const char *missed(const struct outcome *o)
{
    if (o->knew < o->hosts || o->late_knew < o->late)
        return "some hosts never heard of it";
    if (is->ms_99 && o->ms_99 > is->ms_99)
        return "99 % took too long";
    if (is->ms_all && o->ms_all > is->ms_all)
        return "the last one took too long";
    if (is->relinked_ms && stuck > 0)
        return "some hosts keep a relay that fails";
    if (is->relinked_ms && o->relinked_ms > is->relinked_ms)
        return "another relay took too long";
    return NULL;
}

static void tell(const struct outcome *o, uint64_t seed, bool json)
{
    const char *why = missed(o);
    if (json)
        printf(
            "{\"situation\":\"%s\",\"seed\":%llu,\"hosts\":%u,\"knew\":%u,\"ms_50\":%.1f,\"ms_99\":%.1f,\"ms_all\":%.1f,"
            "\"within_1s_percent\":%.1f,\"late_hosts\":%u,\"late_ms_all\":%.1f,\"relinked_ms\":%.1f,"
            "\"host_bytes_per_s\":%.0f,\"relay_bytes_per_s\":%.0f,\"reached\":%s}\n",
            is->name, (unsigned long long)seed, o->hosts, o->knew, o->ms_50, o->ms_99, o->ms_all,
            o->within_1s, o->late, o->late_all, o->relinked_ms, o->host_bytes, o->relay_bytes,
            why ? "false" : "true");
    else
        printf("%-10s %7u %7.1f %7.1f %7.1f %8.1f %8.1f %8.0f   %s\n", is->name, o->hosts, o->ms_50, o->ms_99,
               o->ms_all, o->within_1s, o->late_all, o->relinked_ms, is->told);
    if (why)
        printf("not ok herd %s: seed %llu: %s\n", is->name, (unsigned long long)seed, why);
}

static bool run_all(const char *only, uint64_t seed, uint32_t hosts, int relays, bool json)
{
    bool good = true;
    for (is = situations; is < situations + SITUATIONS; is++) {
        if (only && strcmp(only, is->name) != 0)
            continue;
        struct outcome o = run(seed, hosts, relays);
        tell(&o, seed, json);
        good = good && !missed(&o);
    }
    return good;
}

/* ---- rules left out ------------------------------------------------------------------------------------------------ */

enum host_rule rule_left_out;

/* In a process of its own, for what is broken ends it. */
static bool rule_is_missed(enum host_rule rule)
{
    int status = 0;
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        if (!freopen("/dev/null", "w", stdout))
            _exit(0);
        rule_left_out = rule;
        _exit(!run_all(NULL, 1, 600, 2, true));
    }
    return child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == 1;
}

static int rules_leave_out(void)
{
    static const char *const rules[] = {"nothing is left out",
#define X(name, sentence) #name ": " sentence,
                                        HOST_RULE_LIST(X)
#undef X
    };
    bool good = true;
    for (enum host_rule rule = RULE_NONE; rule < RULE_COUNT; rule++) {
        bool right = rule_is_missed(rule) == (rule != RULE_NONE);
        printf("%s herd: %s\n", right ? "ok" : "not ok", rules[rule]);
        good = good && right;
    }
    return !good;
}

static int usage(void)
{
    fprintf(stderr,
            "usage: herd [--hosts N] [--relays PER-SITE] [--seed N] [--seeds N] [--only SITUATION] [--json]\n"
            "       herd --rules\n");
    return 2;
}

int main(int argc, char **argv)
{
    long hosts = 10000, relays = 4, seed = 1, seeds = 1;
    const char *only = NULL;
    bool json = false, good = true;
    if (argc == 2 && strcmp(argv[1], "--rules") == 0)
        return rules_leave_out();
    for (int i = 1; i < argc; i++) {
        long *number = strcmp(argv[i], "--hosts") == 0    ? &hosts
                       : strcmp(argv[i], "--relays") == 0 ? &relays
                       : strcmp(argv[i], "--seed") == 0   ? &seed
                       : strcmp(argv[i], "--seeds") == 0  ? &seeds
                                                          : NULL;
        if (strcmp(argv[i], "--json") == 0)
            json = true;
        else if (strcmp(argv[i], "--only") == 0 && i + 1 < argc)
            only = argv[++i];
        else if (number && i + 1 < argc)
            *number = strtol(argv[++i], NULL, 10);
        else
            return usage();
    }
    if (hosts < 1 || hosts > 100000 || relays < 1 || relays > RELAYS / SITES)
        return usage();
    if (!json)
        printf("%ld hosts, %ld relays in %d sites; ms from \"ready\" until hosts know it\n"
               "%-10s %7s %7s %7s %7s %8s %8s %8s\n",
               hosts, relays * SITES, SITES, "", "hosts", "50 %", "99 %", "all", "% in 1 s", "late all",
               "relinked");
    for (long s = seed; s < seed + seeds; s++)
        good = run_all(only, (uint64_t)s, (uint32_t)hosts, (int)relays, json) && good;
    if (good && !json)
        printf("ok herd of %ld hosts (%ld seeds)\n", hosts, seeds);
    return !good;
}
