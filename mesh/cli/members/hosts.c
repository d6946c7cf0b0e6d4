/* hosts.c: pgmesh hosts: the application hosts that the relay on this host serves, by name. */
#include "mesh/cli/members/hosts.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/cli/common/client.h"
#include "mesh/io/system/json_fields.h"

/* In the order of options_hosts. */
enum {
    HOSTS_SITE,
    HOSTS_STATE,
    HOSTS_AFTER,
    HOSTS_NEW,
    HOSTS_REVOKE_FORMER,
    HOSTS_REMOVE,
    HOSTS_SET,
    HOSTS_OUT,
    HOSTS_LOCAL_PORT
};
const struct option_row options_hosts[] = {
    {"site", "SITE", "list only the hosts in this site; with \"key\": print the join token of this site"},
    {"state", "STATE",
     "list only hosts whose connections to the primary are in this state: connected, stalled, connecting "
     "or none"},
    {"after", "N", "skip the first N hosts"},
    {"new", NULL,
     "with \"key\": create a new join token; the previous one remains valid until the next "
     "--new"},
    {"revoke-former", NULL,
     "with \"key\": revoke the previous token; with --new, only the new token remains valid"},
    {"remove", NULL, "with \"key\": revoke all join tokens of the site"},
    {"set", "OPTION=VALUE", "with \"join\": set an option in host.conf, as for an observer; can be repeated"},
    {"out", "DIR",
     "with \"join\": write this host's configuration and key to DIR, instead of installing "
     "and starting the pgmesh-hosts service"},
    {"local-port", "PORT",
     "with \"join\": port on localhost that always leads to the primary (0 disables "
     "it)"},
    {NULL, NULL, NULL},
};

/* ---- by name -------------------------------------------------------------------------------------------------------- */

static void print_table(struct output *o, const json_t *hosts)
{
    static const struct column columns[] = {{"HOST", 0, false},
                                            {"SITE", 1, false},
                                            {"PRIMARY", 0, false},
                                            {"POOLER", 2, false},
                                            {"HEARD", 3, false}};
    json_t *one;
    size_t i;

    struct table t = table_open(columns, sizeof columns / sizeof *columns);
    json_array_foreach((json_t *)hosts, i, one) {
        const char *state = FIELD_TEXT(one, state), *pooler = FIELD_TEXT(one, pooler);
        bool bad =
            strcmp(state, WORD(contact, stalled)) == 0 || strcmp(state, WORD(contact, connecting)) == 0;
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, name));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, site));
        table_cell(&t, bad ? TONE_WARN : TONE_PLAIN, "%s",
                   strcmp(state, WORD(contact, none)) == 0 ? "no connection" : state);
        table_cell(&t, TONE_PLAIN, "%s", strcmp(pooler, WORD(pooler, none)) == 0 ? "–" : pooler);
        table_cell(&t, TONE_PLAIN, "%s ago", text_duration(FIELD_NUMBER(one, heard_ms, 0)));
    }

    table_print(o, &t);
}

static void tell_hosts(struct inspect *x, const struct hosts_asked *a, json_t *answer)
{
    const json_t *hosts = FIELD(answer, hosts);
    long long next = FIELD_NUMBER(answer, next, 0);
    output_json(&x->out, json_incref(answer));
    if (json_array_size(hosts) == 0)
        output_text(&x->out, 2, "This relay has no %shosts%s%s%s.", a->after ? "further " : "",
                    a->site ? text(" of %s", a->site) : "", a->state ? " in state " : "",
                    a->state ? a->state : "");
    else
        print_table(&x->out, hosts);
    if (next > 0)
        output_text(&x->out, 2, "To list more hosts: pgmesh hosts%s%s --after %lld",
                    a->site ? text(" --site %s", a->site) : "", a->state ? text(" --state %s", a->state) : "",
                    next);
}

/* The relay's socket is beside that of its member. */
static int find_relay(struct client *c, struct inspect *x)
{
    int code = client_open(c, x);
    if (code == EXIT_OK && c->commands.n > 0 && x->from == NULL)
        return usage(x, "application hosts cannot be listed over a remote connection (control_command)",
                     "Run this command on a relay's host.");
    for (int i = 0; code == EXIT_OK && x->from == NULL && i < c->n_sockets; i++) {
        char *slash = strrchr(c->sockets[i], '/');
        size_t folder = slash ? (size_t)(slash - c->sockets[i]) + 1 : 0;
        snprintf(c->sockets[i] + folder, CLIENT_PATH - folder, "relay.sock");
    }
    return code;
}

static int list_hosts(struct inspect *x, const struct hosts_asked *a)
{
    static struct client client;
    json_auto_t *answer = NULL;

    char *end;
    long after = a->after ? strtol(a->after, &end, 10) : 0;
    if (a->after && (*a->after < '0' || *a->after > '9' || *end != '\0' || strlen(a->after) > 9))
        return usage(x, text("--after: invalid number \"%s\"", a->after), NULL);
    if (a->state && text_choice("none|connected|connecting|stalled", a->state) < 0)
        return usage(x, text("invalid host state \"%s\"", a->state),
                     "Valid states are connected, stalled, connecting and none.");

    int code = find_relay(&client, x);
    if (code != EXIT_OK)
        return code;

    /* The usual error would speak of a member rather than a relay, so it is suppressed. */
    x->out.quiet = true;
    code = client_ask(&client,
                      json_pack("{s:s, s:s, s:s, s:I}", "command", "hosts", "site", a->site ? a->site : "",
                                "state", a->state ? a->state : "", "after", (json_int_t)after),
                      &answer);
    x->out.quiet = false;
    if (code == EXIT_NO_CONTACT)
        return output_fail(
            &x->out, code, "could not reach a relay for application hosts on this host",
            "Application hosts can be listed only by the relay to which they are connected.",
            "Run this on a witness or observer host where pgmesh-relay@MEMBER runs. \"pgmesh status\" shows "
            "the totals of all relays.");
    /* For any other failure, ask again so that the error is printed. */
    if (code != EXIT_OK)
        return client_ask(&client, json_pack("{s:s}", "command", "hosts"), &answer);

    tell_hosts(x, a, answer);
    return EXIT_OK;
}

/* ---- a relay that will not come back --------------------------------------------------------------------------------- */

static int forget_relay(struct inspect *x)
{
    static struct client client;
    json_t *answer = NULL;
    int code = client_open(&client, x);
    if (code == EXIT_OK)
        code = client_ask(&client, json_pack("{s:s, s:n}", "command", "relay", "listen"), &answer);
    if (code != EXIT_OK)
        return code;
    output_tone(&x->out, TONE_GOOD, 2, "Application hosts are no longer directed to %s.",
                FIELD_TEXT(answer, relay));
    output_json(&x->out, answer);
    return EXIT_OK;
}

/* ---- the command ---------------------------------------------------------------------------------------------------- */

/* --local-port is short for --set local_port=PORT. */
static bool add_setting(struct hosts_asked *a, int option, const char *value)
{
    static char local_port[128];
    if (a->n_set == HOSTS_SET_MAX)
        return false;
    if (option == HOSTS_LOCAL_PORT)
        snprintf(local_port, sizeof local_port, "local_port=%s", value);
    a->set[a->n_set++] = option == HOSTS_LOCAL_PORT ? local_port : value;
    return true;
}

int command_hosts(struct inspect *x)
{
    static struct hosts_asked a;
    const char *value;
    int code = EXIT_OK, option;

    while ((option = args_next(x, &value, &code)) >= 0 || (option == ARGS_WORD && x->n_words <= 2))
        if ((option == HOSTS_SET || option == HOSTS_LOCAL_PORT) && !add_setting(&a, option, value))
            return usage(x, "too many options", NULL);
    if (option == ARGS_STOP)
        return code;

    a.site = x->given[HOSTS_SITE];
    a.state = x->given[HOSTS_STATE];
    a.after = x->given[HOSTS_AFTER];
    a.out = x->given[HOSTS_OUT];
    a.new_key = x->given[HOSTS_NEW];
    a.revoke_former = x->given[HOSTS_REVOKE_FORMER];
    a.remove = x->given[HOSTS_REMOVE];

    int n = x->n_words;
    bool key = args_match(x, "key", 1), join = args_match(x, "join", 2),
         forget = args_match(x, "relay", 2) && strcmp(x->words[1], "off") == 0;
    if (n > 0 && !key && !join && !forget)
        return usage(x, "invalid arguments",
                     "Use \"hosts\", \"hosts key --site SITE\", \"hosts relay off\" or, on an application "
                     "host, \"hosts join TOKEN\".");
    if ((a.remove && (!key || a.new_key || a.revoke_former)) || (!key && (a.new_key || a.revoke_former)) ||
        (!join && (a.out || a.n_set > 0)) || (n > 0 && (a.state || a.after)) || (join && a.site))
        return usage(x, "these options cannot be used together",
                     "\"pgmesh hosts --help\" shows which options belong to each subcommand.");

    if (forget)
        return forget_relay(x);
    if (key)
        return hosts_key(x, &a);
    return join ? hosts_join(x, &a, x->words[1]) : list_hosts(x, &a);
}
