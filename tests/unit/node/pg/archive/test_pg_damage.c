/* Which failures count against a backup. */
// LINK: node/pg/archive/pg_damage.c
#include "node/pg/archive/pg_damage.h"
#include "tests/unit/support/suite.h"

#define ENDED "\nFATAL:  recovery ended before configured recovery target was reached"

static const struct row {
    const char *name;
    bool (*judge)(const char *);
    const char *output;
    bool verdict;
} rows[] = {
    {"a gap", pg_damage_in_replay, "cp: cannot stat '/a/f': No such file or directory" ENDED, true},
    {"a damaged segment", pg_damage_in_replay,
     "ERROR: [042]: unable to get f:\n[FormatError] unexpected eof" ENDED, true},
    {"a lost repository", pg_damage_in_replay, "ERROR: [103]: unable to find a valid repository" ENDED,
     false},
    {"a lost object store", pg_damage_in_replay, "connect: connection refused" ENDED, false},
    {"a lost mount", pg_damage_in_replay, "cp: cannot stat '/a/f': Stale file handle" ENDED, false},
    {"a cut segment", pg_damage_in_wal_file, "ERROR: [042]: f:\n[FormatError] unexpected eof", true},
    {"the same with gzip", pg_damage_in_wal_file, "gzip: /a/f.gz: unexpected end of file", true},
    {"a missing segment", pg_damage_in_wal_file, "gzip: /a/f.gz: No such file or directory", false},
    {"a denied log file", pg_damage_is_outage, "sh: 1: cannot create /a/log: Permission denied", true},
    {"a missing spool", pg_damage_is_outage, "ERROR: [047]: [2] No such file or directory", true},
    {"the end of the archive", pg_damage_is_outage, "cp: cannot stat '/a/f': No such file or directory",
     false},
    {"the same with rsync", pg_damage_is_outage, "No such file or directory (2)\nwrite error: Broken pipe",
     false},
    {"a cut encrypted file", pg_damage_in_fetch,
     "ERROR: [095]: raised from local-1 protocol: unable to flush", true},
    {"a wrong passphrase", pg_damage_in_fetch,
     "WARN: repo1: [CryptoError] unable to load info file\nCryptoError: unable to flush\nERROR: [075]",
     false},
    {"a missing tool", pg_damage_in_fetch, "bash: /bin/tool: No such file or directory", false},
    {"a cut archive", pg_damage_in_fetch, "tar: Unexpected EOF in archive", true},
    {"a cut transfer", pg_damage_in_fetch, "Connection reset\ntar: Unexpected EOF in archive", false},
    {"a changed table", pg_damage_in_manifest, "checksum mismatch for file \"base/5/16384\"", true},
    {"changed settings", pg_damage_in_manifest, "checksum mismatch for file \"postgresql.conf\"", false},
    {"an added file", pg_damage_in_manifest, "\"base/x\" is present on disk but not in the manifest", false},
};

START_TEST(tells_damage_from_outages)
{
    const struct row *row = &rows[_i];

    EXPECT_INT(row->judge(row->output), row->verdict, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_damage");

    tcase_add_loop_test(suite_case(suite, "all"), tells_damage_from_outages, 0, ROWS(rows));
    return suite_run(suite);
}
