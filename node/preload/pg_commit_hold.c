/* pg_commit_hold.c: pgmesh_commit.so, which PostgreSQL preloads.  README.md in this directory explains the method. */
#include <postgres.h>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <access/xact.h>
#include <libpq/auth.h>
#include <libpq/libpq.h>
#include <miscadmin.h>
#include <portability/instr_time.h>
#include <postmaster/postmaster.h>
#include <replication/syncrep.h>
#include <replication/walsender.h>
#include <storage/latch.h>
#include <storage/pmsignal.h>
#include <storage/proc.h>
#include <storage/procarray.h>
#include <tcop/tcopprot.h>
#include <tcop/utility.h>
#include <utils/acl.h>
#include <utils/guc.h>
#include <utils/guc_tables.h>
#include <utils/wait_event.h>

#include "node/preload/commit_library.h"

#if PG_VERSION_NUM < 150000 || PG_VERSION_NUM >= 190000
#error "pgmesh_commit supports PostgreSQL 15 to 18"
#endif

PG_MODULE_MAGIC;
PGDLLEXPORT void _PG_init(void); /* NOLINT(bugprone-reserved-identifier): PostgreSQL chooses the name. */

enum {
    DEFAULT_GRACE_MS = 500,
    POLL_MS = 100,
    SHUTDOWN_WAIT_MS = 500,
    EXIT_ORPHANED = 2,
    RESERVED_CONNECTIONS = 5
};

static int grace_ms = DEFAULT_GRACE_MS;
static bool always_wait;
static bool added_by_agent;
static emit_log_hook_type next_log_hook;
static ProcessUtility_hook_type next_utility_hook;

/* ---- holding a commit ----------------------------------------------------------------------------------- */

static double read_clock_ms(void)
{
    instr_time now;
    INSTR_TIME_SET_CURRENT(now);
    return INSTR_TIME_GET_MILLISEC(now);
}

static bool awaits_standby(const volatile PGPROC *process)
{
    return process->syncRepState == SYNC_REP_WAITING;
}

/* ereport(FATAL) would end the process and thereby publish the commit, so the message is assembled here.  Nothing
 * blocks, because the client may have stopped reading. */
static void disconnect_client(void)
{
    static const char fields[] = "SFATAL\0"
                                 "VFATAL\0"
                                 "C08007\0"
                                 "Mthe outcome of the commit is unknown\0"
                                 "DThe commit was interrupted while it was waiting for a standby.\0"
                                 "HThe commit may still succeed, even if its changes are not visible yet. "
                                 "Retry only with the same unique key.\0";
    if (whereToSendOutput != DestRemote)
        return;
    whereToSendOutput = DestNone;
    pq_putmessage_noblock('E', fields, sizeof fields);
    pq_flush_if_writable();
    shutdown(MyProcPort->sock, SHUT_RDWR);
    /* A procedure must not continue after its client was told that it failed. */
    ProcDiePending = true;
    InterruptPending = true;
}

/* A fast shutdown sends the same signal as pg_terminate_backend().  Only the lock file tells them apart. */
static bool is_server_stopping(void)
{
    char text[4 * MAXPGPATH];
    int fd = open("postmaster.pid", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    ssize_t n = read(fd, text, sizeof text - 1);
    close(fd);
    text[Max(n, 0)] = '\0';
    return strstr(text, "\nstopping") != NULL;
}

/* During a smart shutdown the lock file says "stopping" too, but the sessions keep working. */
static bool has_possible_reader(void)
{
    for (int i = 0; i < MaxConnections; i++) {
        PGPROC *process = &ProcGlobal->allProcs[i];
        if (process->pid != 0 && !awaits_standby(process) && BackendPidGetProc(process->pid) == process)
            return true;
    }
    return false;
}

/* Waits for a signal or for the next poll.  An exit without cleanup leaves the transaction running in the eyes of
 * the other orphans. */
static void sleep_in_queue(void)
{
    int events = WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH;
    if (WaitLatch(MyLatch, events, POLL_MS, WAIT_EVENT_SYNC_REP) & WL_POSTMASTER_DEATH) {
        disconnect_client();
        _exit(EXIT_ORPHANED);
    }
    ResetLatch(MyLatch);
}

/* Returns when the commit has been released, or when the server is stopping and no session could still read it. */
static void hold_commit(void)
{
    double began_ms = read_clock_ms(), running_ms = began_ms;
    bool reported = false;

    while (awaits_standby(MyProc)) {
        double now_ms = read_clock_ms();
        if (!reported && (ProcDiePending || now_ms - began_ms >= grace_ms)) {
            disconnect_client();
            ereport(WARNING, errmsg_internal(COMMIT_LIBRARY_WARNING));
            reported = true;
        }

        /* The wait for a shutdown counts from the last time that the server was not seen stopping. */
        if (!ProcDiePending || !is_server_stopping())
            running_ms = now_ms;
        if (now_ms - running_ms >= SHUTDOWN_WAIT_MS && !has_possible_reader())
            break;
        sleep_in_queue();
    }

    /* PostgreSQL sends nothing more to a terminated session, not even the success. */
    if (ProcDiePending)
        disconnect_client();
    /* A repeated cancel request must not turn a successful commit into an error. */
    QueryCancelPending = false;
}

static bool is_abandoning_wait(const ErrorData *message)
{
    return message->elevel == WARNING && MyProc != NULL && MyProc->syncRepState != SYNC_REP_NOT_WAITING &&
           message->funcname != NULL && strcmp(message->funcname, "SyncRepWaitForLSN") == 0;
}

static void intercept_message(ErrorData *message)
{
    if (is_abandoning_wait(message)) {
        hold_commit();
        message->output_to_client = false;
        message->output_to_server = false;
    } else if (next_log_hook != NULL) {
        next_log_hook(message);
    }
}

/* ---- before the wait ------------------------------------------------------------------------------------ */

static void set_for_transaction(const char *name, const char *value)
{
    set_config_option(name, value, PGC_SUSET, PGC_S_SESSION, GUC_ACTION_LOCAL, true, 0, false);
}

static void prepare_wait(void)
{
    /* The hook sees only messages that go to the server log, for which LOG ranks above WARNING. */
#if PG_VERSION_NUM >= 190000
    int level = log_min_messages[MyBackendType];
#else
    int level = log_min_messages;
#endif
    if (level > WARNING || level == LOG)
        set_for_transaction("log_min_messages", "warning");
    if (always_wait && MyBackendType == B_BACKEND && synchronous_commit < SYNCHRONOUS_COMMIT_REMOTE_FLUSH)
        set_for_transaction("synchronous_commit", "on");
}

static void intercept_transaction_end(XactEvent event, void *unused pg_attribute_unused())
{
    if (event != XACT_EVENT_PRE_COMMIT && event != XACT_EVENT_PRE_PREPARE)
        return;
    /* When the postmaster dies, PostgreSQL abandons all waits without a warning.  This transaction may have read
     * such a commit, so it must not report a result. */
    if (IsUnderPostmaster && !PostmasterIsAliveInternal())
        _exit(EXIT_ORPHANED);
    prepare_wait();
}

/* ---- statements ----------------------------------------------------------------------------------------- */

static void refuse_guarded_setting(const char *name)
{
    static const struct {
        const char *name, *hint;
    } guarded[] = {
        {"synchronous_standby_names", "To release waiting commits, run \"pgmesh durability sync\"."},
        {"fsync", NULL},
        {"full_page_writes", NULL},
        {"restart_after_crash", NULL},
        {"primary_conninfo", NULL},
        {"restore_command", "Set pg.restore_command in node.conf."}};
    for (size_t i = 0; i < lengthof(guarded); i++)
        if (pg_strcasecmp(name, guarded[i].name) == 0)
            ereport(ERROR, errcode(ERRCODE_CANT_CHANGE_RUNTIME_PARAM),
                    errmsg("parameter \"%s\" cannot be set: it is managed by pgmesh", guarded[i].name),
                    guarded[i].hint != NULL ? errhint("%s", guarded[i].hint) : 0);
}

/* People extend the list that SHOW prints.  Clones and backups would then need the library in order to start. */
static void refuse_own_name(VariableSetStmt *set)
{
    if (pg_strcasecmp(set->name, "shared_preload_libraries") == 0 &&
        strstr(ExtractSetVariableArgs(set), COMMIT_LIBRARY_NAME) != NULL)
        ereport(ERROR, errcode(ERRCODE_INVALID_PARAMETER_VALUE),
                errmsg("shared_preload_libraries cannot list \"%s\"", COMMIT_LIBRARY_NAME),
                errhint("List only the other libraries. pgmesh adds this one at each start."));
}

static void check_statement(Node *statement)
{
    if (IsA(statement, AlterSystemStmt)) {
        VariableSetStmt *set = ((AlterSystemStmt *)statement)->setstmt;
        if (set->kind == VAR_SET_VALUE)
            refuse_guarded_setting(set->name);
        if (set->kind == VAR_SET_VALUE && added_by_agent)
            refuse_own_name(set);
    } else if (IsA(statement, TransactionStmt)) {
        /* These two wait for a standby before their own transaction ends. */
        TransactionStmtKind kind = ((TransactionStmt *)statement)->kind;
        if (kind == TRANS_STMT_COMMIT_PREPARED || kind == TRANS_STMT_ROLLBACK_PREPARED)
            prepare_wait();
    }
}

static void intercept_statement(PlannedStmt *plan, const char *text, bool read_only_tree,
                                ProcessUtilityContext context, ParamListInfo parameters,
                                QueryEnvironment *environment, DestReceiver *receiver,
                                QueryCompletion *completion)
{
    check_statement(plan->utilityStmt);
    next_utility_hook(plan, text, read_only_tree, context, parameters, environment, receiver, completion);
}

/* ---- loading -------------------------------------------------------------------------------------------- */

#if PG_VERSION_NUM < 160000
static ClientAuthentication_hook_type next_login_hook;

/* Held commits cannot be terminated, so they must never take the connections that a returning standby needs for its
 * rewind.  From PostgreSQL 16 on, reserved_connections does this. */
static void reserve_connections(Port *port, int status)
{
    if (next_login_hook != NULL)
        next_login_hook(port, status);
    if (status == STATUS_OK && !am_walsender && strcmp(port->user_name, "pgmesh") != 0 &&
        strcmp(port->user_name, "pgmesh_rewind") != 0 && strcmp(port->user_name, "pgmesh_observer") != 0 &&
        !HaveNFreeProcs(ReservedBackends + Min(RESERVED_CONNECTIONS, MaxConnections / 4)) &&
        !superuser_arg(get_role_oid(port->user_name, true)))
        ereport(FATAL, errcode(ERRCODE_TOO_MANY_CONNECTIONS),
                errmsg("remaining connection slots are reserved for pgmesh and for superusers"));
}

#define guc_malloc(level, size) malloc(size)
#define guc_free(pointer)       free(pointer)

static struct config_generic *find_preload_setting(void)
{
    struct config_generic **setting = get_guc_variables();
    while (strcmp((*setting)->name, "shared_preload_libraries") != 0)
        setting++;
    return *setting;
}
#else
static struct config_generic *find_preload_setting(void)
{
    return find_option("shared_preload_libraries", false, false, ERROR);
}
#endif

/* The agent adds the library on the command line only.  A reload compares the list in the files with the running
 * one, and without this hook it would always report that a restart is pending. */
static bool complete_preload_list(char **list, void **extra pg_attribute_unused(),
                                  GucSource source pg_attribute_unused())
{
    const char *suffix = commit_library_choose_suffix(*list);
    size_t size = strlen(*list) + strlen(suffix) + 1;
    char *completed = guc_malloc(LOG, size);
    if (completed == NULL)
        return false;
    snprintf(completed, size, "%s%s", *list, suffix);
    guc_free(*list);
    *list = completed;
    return true;
}

void _PG_init(void) /* NOLINT(bugprone-reserved-identifier) */
{
    /* The agent takes the parameters as evidence that every session has the hooks. */
    if (!process_shared_preload_libraries_in_progress)
        ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
                errmsg("%s must be loaded when the server starts", COMMIT_LIBRARY_NAME),
                errhint("Set hold_commits = on in node.conf."));
    DefineCustomIntVariable(
        COMMIT_LIBRARY_GRACE, "Sets how long the client of a canceled commit waits for its outcome.", NULL,
        &grace_ms, DEFAULT_GRACE_MS, 0, INT_MAX, PGC_USERSET, GUC_UNIT_MS, NULL, NULL, NULL);
    DefineCustomBoolVariable(COMMIT_LIBRARY_ALWAYS_WAIT,
                             "Makes commits wait for a standby regardless of synchronous_commit.", NULL,
                             &always_wait, false, PGC_SUSET, 0, NULL, NULL, NULL);
    MarkGUCPrefixReserved(COMMIT_LIBRARY_NAME);

    struct config_generic *preload = find_preload_setting();
    added_by_agent = preload->source == PGC_S_ARGV;
    if (added_by_agent)
        ((struct config_string *)preload)->check_hook = complete_preload_list;

#if PG_VERSION_NUM < 160000
    next_login_hook = ClientAuthentication_hook;
    ClientAuthentication_hook = reserve_connections;
#endif
    RegisterXactCallback(intercept_transaction_end, NULL);
    next_log_hook = emit_log_hook;
    emit_log_hook = intercept_message;
    next_utility_hook = ProcessUtility_hook != NULL ? ProcessUtility_hook : standard_ProcessUtility;
    ProcessUtility_hook = intercept_statement;
}
