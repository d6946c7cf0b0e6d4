#include "node/pg/archive/pg_damage.h"

#include <string.h>

/* pgBackRest reports these for a file that it has read, also as the cause of a more general error.  With a wrong
 * passphrase it fails earlier, on the repository's info file. */
static const char *const bad_contents[] = {"ERROR: [026]",
                                           "ERROR: [029]",
                                           "[ChecksumError]",
                                           "[FormatError]",
                                           "protocol: unable to flush",
                                           "protocol: cipher header",
                                           "[CryptoError] unable to flush",
                                           "[CryptoError] cipher header",
                                           NULL};

/* These show that a tool could not reach the backup or the archive, in either case of their first letter.  pgBackRest only
 * warns of a repository that it cannot read, as long as it can read another. */
static const char *const outages[] = {"ERROR: [",
                                      "WARN: repo",
                                      "ssh: ",
                                      "onnection ",
                                      "ould not connect",
                                      "Can't connect",
                                      "timed out",
                                      "dial tcp",
                                      "Broken pipe",
                                      "Stale file handle",
                                      "Input/output error",
                                      "ermission denied",
                                      "AccessDenied",
                                      "command not found",
                                      ": not found",
                                      NULL};

static bool has_any(const char *text, const char *const *signs)
{
    for (; *signs; signs++)
        if (strstr(text, *signs))
            return true;
    return false;
}

bool pg_damage_in_fetch(const char *output)
{
    static const char *const parts_of_backup[] = {"/pg_data/", "/pg_tblspc/", "/bundle/", "/backup.manifest",
                                                  NULL};
    static const char *const sources[] = {"cp: cannot stat", "Cannot open", "change_dir", NULL};
    static const char *const others[] = {"Unknown backup", "No backups found", "Unexpected EOF in archive",
                                         "invalid compressed data", NULL};
    const char *missing = strstr(output, "ERROR: [055]");

    if (has_any(output, bad_contents) || (missing && has_any(missing, parts_of_backup)))
        return true;
    if (has_any(output, outages))
        return false;

    return has_any(output, others) ||
           (has_any(output, sources) && strstr(output, "No such file or directory"));
}

bool pg_damage_in_replay(const char *output)
{
    static const char *const signs[] = {"recovery ended before configured recovery target",
                                        "WAL ends before",
                                        "could not locate required checkpoint record",
                                        "could not locate a valid checkpoint record",
                                        "could not find redo location",
                                        "is not a child of this server's history",
                                        "does not contain minimum recovery point",
                                        "from different database system",
                                        "has wrong size",
                                        "invalid page",
                                        "incorrect checksum in control file",
                                        NULL};

    /* PostgreSQL takes any failure of restore_command for the end of the archive. */
    if (has_any(output, outages) && !has_any(output, bad_contents))
        return false;
    return has_any(output, signs);
}

bool pg_damage_in_wal_file(const char *output)
{
    /* These come from gzip, bzip2, xz, lz4 and zstd. */
    static const char *const of_unpackers[] = {
        "unexpected end of file", "invalid compressed data", "not in gzip format", "ends unexpectedly",
        "Data integrity error",   "nexpected end of input",  "data is corrupt",    "Unfinished stream",
        "Decompression error",    "premature end",           "Decoding error",     NULL};

    return has_any(output, bad_contents) || has_any(output, of_unpackers);
}

bool pg_damage_is_outage(const char *output)
{
    /* rsync also reports a broken connection for a file that is merely missing. */
    bool is_missing = strstr(output, "No such file or directory") && !strstr(output, "ERROR: [") &&
                      !strstr(output, "WARN: repo");

    return has_any(output, outages) && !has_any(output, bad_contents) && !is_missing;
}

bool pg_damage_in_manifest(const char *line)
{
    static const char *const of_manifest[] = {"could not parse backup manifest", "manifest checksum mismatch",
                                              "manifest system identifier", NULL};
    static const char *const of_file[] = {"but not on disk", "has size", "checksum mismatch", NULL};
    static const char *const data[] = {"\"base/",        "\"global/",        "\"pg_tblspc/",
                                       "\"pg_xact/",     "\"pg_multixact/",  "\"pg_commit_ts/",
                                       "\"pg_twophase/", "\"backup_label\"", NULL};

    return has_any(line, of_manifest) || (has_any(line, of_file) && has_any(line, data));
}
