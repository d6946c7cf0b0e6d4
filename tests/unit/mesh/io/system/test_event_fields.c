/* Events as members of release 1 wrote them into their journals, and the fields that programs read in them. */
#include "mesh/io/system/event_fields.h"
#include "tests/unit/support/suite.h"

#include <jansson.h>
#include <string.h>

static const struct {
    const char *name, *event, *text, *fields;
} events[] = {
    {"an outage", "+outage", "918 ms without a primary before term 2, as app saw it",
     "{'outage_ms':918,'term':2,'observer':'app'}"},
    {"a gap", "+gap", "2128 bytes of WAL of db1 were last heard of beyond where db2 goes on (0/05047968)",
     "{'gap_bytes':2128,'former':'db1','primary':'db2','lsn':'0/05047968'}"},
    {"a follower", "+follower", "db2 streams from db1 in term 1",
     "{'follower':'db2','primary':'db1','term':1}"},
    {"a crash", "+released", "db3 gave up term 11: PostgreSQL crashed",
     "{'primary':'db3','term':11,'reason':'PostgreSQL crashed'}"},
    {"a switchover", "+released", "db3 gave up term 11: planned switchover, ordered by anna",
     "{'primary':'db3','term':11,'reason':'planned switchover, ordered by anna','ordered_by':'anna'}"},
    {"a reason with colons", "+released", "db3 gave up term 11: \"x\": no (y)",
     "{'primary':'db3','term':11,'reason':'\\\"x\\\": no (y)'}"},
    {"a verdict", "+verdict",
     "primary db1 of term 1: gone (my grant ended and nothing shows that the primary serves)",
     "{'primary':'db1','term':1,'verdict':'gone'}"},
    {"a goal", "+goal", "PostgreSQL: primary (it is \"starting\" on timeline 4)",
     "{'goal':'primary','postgres':'starting','timeline':4}"},
    {"a restart", "+restart", "the lease ended, and PostgreSQL with it: starting it again in term 59",
     "{'reason':'the lease ended, and PostgreSQL with it','term':59}"},
    {"an order", "+order", "operator (an admin) orders: switchover db2",
     "{'operator':'operator','role':'an admin','order':'switchover db2'}"},
    {"a refusal", "-refused",
     "wit1 refuses the takeover: its verdict does not allow it; it judges the primary unknown",
     "{'member':'wit1','reason':'its verdict does not allow it','verdict':'unknown'}"},
    {"commits in one site", "+one-site",
     "no standby in another site confirms commits: they are in site fra only", "{'site':'fra'}"},
    {"commits in two again", "-one-site", "commits are confirmed in another site than fra again",
     "{'site':'fra'}"},
    {"new voters", "+reformed", "the root has re-formed the voters (number 2, 3 of them): this member votes",
     "{'reform':2,'voters':3}"},
    {"two primaries", "+split-found",
     "the voters of old had gone on without those re-formed: db2 was primary of term 7, up to now and on this host; "
     "what it wrote alone is put aside",
     "{'primary':'db2','term':7}"},
    {"a directory of others", "+foreign-directory",
     "the data directory belongs to another cluster (system identifier 17446744073709551615, not "
     "7446744073709551616): it is not touched",
     "{'found_system_id':'17446744073709551615','system_id':'7446744073709551616'}"},
    {"a planned restart", "+work", "the planned restart begins: 1 database", "{'databases':1}"},
    {"cut off", "+outage", "918 ms without a primary before te", NULL},
    {"more than it should be", "+outage", "918 ms without a primary before term 2, as app saw it, twice",
     NULL},
    {"a number beyond all", "+outage",
     "99999999999999999999999 ms without a primary before term 2, as app saw it", NULL},
    {"empty", "+outage", "", NULL},
    {"an event without fields", "+reinit", "an operator asks for a fresh copy", NULL},
    {"an event of tomorrow", "+tomorrow", "918 ms", NULL},
};

static json_t *loaded(const char *quoted)
{
    char text[400];
    size_t n = 0;
    for (const char *p = quoted; *p; p++)
        text[n++] = (char)(*p == '\'' ? '"' : *p);
    text[n] = '\0';
    return json_loads(text, 0, NULL);
}

START_TEST(an_event_has_fields)
{
    json_t *got = event_fields(events[_i].event, events[_i].text, strlen(events[_i].text));
    json_t *wanted = events[_i].fields ? loaded(events[_i].fields) : NULL;
    char *told = got ? json_dumps(got, JSON_COMPACT) : NULL;
    ck_assert_msg((events[_i].fields == NULL && got == NULL) || json_equal(got, wanted), "row \"%s\": got %s",
                  events[_i].name, told ? told : "none");
    free(told);
    json_decref(got);
    json_decref(wanted);
}
END_TEST

START_TEST(an_older_answer_is_completed)
{
    json_t *list = loaded("[{'name':'+outage','text':'7 ms without a primary before term 2, as app saw it'},"
                          "{'name':'+outage','text':'','fields':{'outage_ms':8}},{'name':'+new'},17]");
    event_fields_complete(list);
    ck_assert_int_eq(json_array_size(list), 4);
    for (size_t i = 0; i < 2; i++) {
        json_t *fields = json_object_get(json_array_get(list, i), "fields");
        ck_assert_int_eq(json_integer_value(json_object_get(fields, "outage_ms")), 7 + (int)i);
    }
    ck_assert_ptr_null(json_object_get(json_array_get(list, 2), "fields"));
    event_fields_complete(NULL);
    json_decref(list);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("event_fields");
    tcase_add_loop_test(suite_case(suite, "sentences"), an_event_has_fields, 0, ROWS(events));
    tcase_add_test(suite_case(suite, "answers"), an_older_answer_is_completed);
    return suite_run(suite);
}
