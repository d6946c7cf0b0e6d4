/* The records that every member keeps or is sent beside the roster: known addresses, former keys, backup schedules and
 * their runs.  The input is read as each of them. */
#define _GNU_SOURCE
#include "mesh/io/backup/backup_ledger.h"
#include "mesh/io/cluster/address_book.h"
#include "mesh/io/cluster/key_history.h"
#include "tests/fuzz/support/temporary.h"
#include "tests/unit/support/cluster_base.h"

#include <stdio.h>
#include <string.h>

static void read_addresses(const char *text)
{
    char path[FILE_PATH_SIZE], ip[ADDRESS_IP_SIZE];
    const char *directory = temporary_open();
    assert(file_path(path, directory, "addresses") &&
           file_replace_at_once(path, text, strlen(text), 0600, NULL));
    struct address_book *book = address_book_open(directory);
    assert(book && book->n <= ADDRESS_BOOK_MAX);
    for (const struct address_entry *e = book->first; e; e = e->next)
        assert(e->found.n <= LOOKUP_IPS_MAX);
    address_book_close(&book);
    assert(!address_statement_read(text, "db1.example", ip) || ip[0]);
}

/* No input can carry the root's signature, so none may add a key to those of the cluster file. */
static void read_key_history(const char *text)
{
    static struct cluster_base base;
    static struct cluster cluster;
    static struct roster roster;
    if (base.cluster.n == 0)
        cluster_base_make(&base);
    cluster = base.cluster;
    key_history_load(&cluster, &base.cluster, &roster, text);
    assert(cluster.n_past <= (size_t)base.cluster.n);
    key_history_free(&cluster);
}

static void read_backup_runs(const char *text)
{
    char printed[BACKUP_LEDGER_TEXT];
    struct backup_runs runs, again;
    backup_ledger_parse(&runs, text);
    backup_ledger_print(printed, &runs);
    backup_ledger_parse(&again, printed);
    assert(runs.n <= BACKUP_SCHEDULES_MAX && again.n == runs.n);
}

static void read_backup_schedule(const char *text)
{
    struct config_parameter parameter = {.name = "pgmesh.backup_full_command"};
    struct backup_schedule schedule;
    snprintf(parameter.value, sizeof parameter.value, "%s", text);
    assert(backup_schedule_read(&schedule, &parameter));
    assert(!schedule.valid || backup_schedule_find_next(&schedule, schedule.since) > schedule.since);

    char command[4 * CONFIG_PARAMETER_SIZE] = "";
    struct text rewritten = {command, sizeof command, 0};
    backup_command_rewrite(&rewritten, schedule.command, true);
    assert(text_length(&rewritten) >= strlen(schedule.command) || strstr(schedule.command, "--expire-auto"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup(size ? (const char *)data : "", size);
    assert(text);
    read_addresses(text);
    read_key_history(text);
    read_backup_runs(text);
    read_backup_schedule(text);
    free(text);
    return 0;
}
