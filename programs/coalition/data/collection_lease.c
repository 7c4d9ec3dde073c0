/* collection_lease.c - `coalition collection lease ...` and `coalition collection lock`. */
#include "agent.h"
#include "collection.h"
#include "target.h"

#include <coalition/service.h>
#include <internal/os.h>
#include <mosaik/lease.h>

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOCK_TTL_MS 10000u
#define CHILD_POLL_MS 20u
#define CHILD_PATIENCE_MS 1000u /* from SIGTERM to SIGKILL, once the lock is lost */

struct lease_call {
    struct words words;
    struct reach reach;
    struct surface_words surface;
    struct mk_lease_options options;
    bool once;
    const char *value; /* this and the next two: of lock */
    uint32_t wait_ms;
    char **command;
    struct agent agent;
    struct component component;
    struct mk_bond *bond;
    struct mk_lease *lease;
    int signo; /* that came and was not acted on yet */
};

static uint32_t lease_parse_time(const char *word, uint32_t least_ms)
{
    uint64_t ms = 0;

    if (parse_duration(&ms, word, SECOND_MS) != 0 || ms < least_ms || ms > MK_LEASE_TTL_MAX_MS)
        wrong_usage("\"%s\": expected a time from %us to 30d, such as 10, 90s, 5m or 2h", word,
                    least_ms / 1000);
    return (uint32_t)ms;
}

static void lease_signal(void *arg, int signo)
{
    ((struct lease_call *)arg)->signo = signo;
}

/* --- lease ------------------------------------------------------------------------------------ */

static bool lease_is(const struct lease_call *c, const char *verb)
{
    return c->words.n > 0 && strcmp(c->words.v[0], verb) == 0;
}

static void lease_parse(struct lease_call *c, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"once", 0, NULL, "keep-alive: renew once and exit", .given = &c->once},
        OPTIONS_IDENTITY(&c->reach),
        OPTION_EXPECT(&c->reach),
        OPTION_TIMEOUT(&c->reach, "the committee"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "grant FILE COMPONENT TTL\nkeep-alive FILE COMPONENT ID --key FILE\nttl FILE "
                 "COMPONENT ID\nrevoke FILE COMPONENT ID\nlist FILE COMPONENT",
        .options = options,
        .json = JSON_ONE,
        .verbs = (const char *const[]){"grant", "keep-alive", "ttl", "revoke", "list", NULL},
        .least = 3,
        .most = 4,
    };

    parse_command(&c->words, &syntax, argc, argv);
    if (lease_is(c, "list")) {
        expect_words(&c->words, 3, 3, syntax.usage);
        return;
    }
    expect_words(&c->words, 4, 4, syntax.usage);
    if (lease_is(c, "grant"))
        c->options.ttl_ms = lease_parse_time(c->words.v[3], MK_LEASE_TTL_MIN_MS);
    else
        c->options.id = parse_lease(c->words.v[3]);
    if (lease_is(c, "keep-alive") && c->reach.key == NULL)
        wrong_usage("keep-alive needs the --key with which the lease was granted");
}

static json_t *lease_json(const struct mk_lease_info *l)
{
    return json_pack("{s:I, s:o, s:I, s:I, s:I}", "id", (json_int_t)l->id, "holder",
                     json_id(&l->holder), "ttl_ms", (json_int_t)l->ttl_ms, "remaining_ms",
                     (json_int_t)l->remaining_ms, "entries", (json_int_t)l->entries);
}

static void lease_print(const struct lease_call *c, const struct mk_lease_info *l)
{
    if (c->words.json)
        print_json(lease_json(l));
    else if (lease_is(c, "grant"))
        printf("%" PRIu64 "\n", l->id);
    else
        printf("lease %" PRIu64 ": %.1f of %.1f s left, %u %s, holder %s\n", l->id,
               l->remaining_ms / 1e3, l->ttl_ms / 1e3, l->entries,
               l->entries == 1 ? "entry" : "entries", MK_HEX(&l->holder));
    flush_output();
}

static int lease_list(struct lease_call *c, uint64_t deadline, struct mk_fault *fault)
{
    struct mk_lease_infos page = {.n = MK_LEASE_PAGE_MAX};
    json_t *all = json_array();
    uint64_t after = 0;
    int rv = 0;

    while (rv == 0 && page.n == MK_LEASE_PAGE_MAX) {
        rv =
            mk_lease_list_wait(c->bond, after, left_until(deadline), &page, &c->agent.arena, fault);
        for (size_t i = 0; rv == 0 && i < page.n; after = page.v[i++].id) {
            if (c->words.json)
                json_array_append_new(all, lease_json(&page.v[i]));
            else
                lease_print(c, &page.v[i]);
        }
    }
    if (rv == 0 && c->words.json)
        print_json(json_pack("{s:O}", "leases", all));
    json_decref(all);
    return rv;
}

static int lease_revoke(struct lease_call *c, uint64_t deadline, struct mk_fault *fault)
{
    int rv = mk_lease_revoke_wait(c->bond, c->options.id, left_until(deadline), fault);

    if (rv == 0 && c->words.json)
        print_json(json_pack("{s:I, s:b}", "id", (json_int_t)c->options.id, "revoked", true));
    else if (rv == 0)
        printf("lease %" PRIu64 " revoked\n", c->options.id);
    return rv;
}

static void lease_changed(struct mk_lease *l, void *owner)
{
    (void)owner;
    if (mk_lease_state(l) == MK_LEASE_IN_DOUBT)
        complain(STATUS_DONE, "lease %" PRIu64 " was not confirmed within its ttl; still trying",
                 mk_lease_id(l));
}

static int lease_keep(struct lease_call *c, const struct mk_lease_info *info,
                      struct mk_fault *fault)
{
    c->options.changed = lease_changed;
    c->lease = mk_lease_open(c->bond, &c->options);
    mk_loop_on_signal(c->agent.loop, lease_signal, c);
    lease_print(c, info);
    while (c->signo == 0 && mk_lease_state(c->lease) != MK_LEASE_ENDED)
        mk_loop_turn(c->agent.loop, 1000);
    return c->signo != 0 ? 0 : mk_lease_wait(c->lease, 0, fault);
}

static int lease_run(struct lease_call *c, uint64_t deadline, struct mk_fault *fault)
{
    struct mk_lease_info info;
    int rv;

    if (lease_is(c, "list"))
        return lease_list(c, deadline, fault);
    if (lease_is(c, "revoke"))
        return lease_revoke(c, deadline, fault);
    if (lease_is(c, "grant"))
        rv = mk_lease_grant_wait(c->bond, c->options.ttl_ms, left_until(deadline), &info, fault);
    else if (lease_is(c, "ttl"))
        rv = mk_lease_ttl_wait(c->bond, c->options.id, left_until(deadline), &info, fault);
    else
        rv = mk_lease_keep_alive_wait(c->bond, c->options.id, left_until(deadline), &info, fault);
    if (rv != 0)
        return rv;
    if (lease_is(c, "keep-alive") && !c->once)
        return lease_keep(c, &info, fault);
    if (lease_is(c, "grant") && !c->words.json && c->reach.key == NULL)
        complain(STATUS_DONE, "warning: without --key the lease belongs to a key that is not kept, "
                              "so nobody can keep it alive");
    lease_print(c, &info);
    return 0;
}

int cmd_collection_lease(int argc, char **argv)
{
    struct lease_call c = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    struct mk_fault fault = {{0}};
    uint64_t deadline;
    int status, rv = 0;

    lease_parse(&c, argc, argv);
    deadline = deadline_in(c.reach.timeout_ms);
    target_lend_credentials(&c.reach, c.words.v[1], lease_is(&c, "list") || lease_is(&c, "ttl"));
    status = agent_open(&c.agent, c.words.v[1], &c.reach);
    if (status == 0)
        status = agent_bond_by(&c.agent, c.words.v[2], &deadline, &c.component, &c.bond);
    if (status == 0)
        status = surface_check_writable(&c.component);
    if (status == 0)
        rv = lease_run(&c, deadline, &fault);
    mk_lease_close(c.lease);
    agent_close(&c.agent);
    return rv != 0 ? complain_of(rv, &fault) : status;
}

/* --- lock ------------------------------------------------------------------------------------- */

enum { LOCK_SHAPE = 2, LOCK_NAME, LOCK_KEY };

static bool lock_shape_is(const struct words *w, const char *shape)
{
    return w->n > LOCK_SHAPE && strcmp(w->v[LOCK_SHAPE], shape) == 0;
}

static bool lock_is_complete(const struct words *w)
{
    return w->n == (lock_shape_is(w, "cell") ? LOCK_KEY : LOCK_KEY + 1u);
}

static void lock_parse(struct lease_call *c, int argc, char **argv)
{
    const char *ttl = NULL, *patience = NULL;
    const struct cli_option options[] = {
        {"ttl", 0, "S", "How long the lock outlives a holder that dies (default: 10s)",
         .text = &ttl},
        {"wait", 0, "S", "How long to wait for another holder; 0 tries once (default: no limit)",
         .text = &patience},
        {"value", 0, "VALUE",
         "What others read while the lock is held (default: the holder's peer id)",
         .text = &c->value},
        OPTIONS_TYPES(&c->surface),
        OPTIONS_IDENTITY(&c->reach),
        OPTION_EXPECT(&c->reach),
        OPTION_TIMEOUT(&c->reach, "the committee"),
        {0},
    };
    const struct syntax syntax = {
        .usage =
            "FILE COMPONENT map NAME KEY [-- COMMAND...]\nFILE COMPONENT cell NAME [-- COMMAND...]",
        .options = options,
        .json = "Without a command: print one JSON object",
        .least = LOCK_KEY,
        .most = LOCK_KEY + 1,
        .is_complete = lock_is_complete,
    };

    parse_command(&c->words, &syntax, argc, argv);
    if (!lock_shape_is(&c->words, "cell") && !lock_shape_is(&c->words, "map") &&
        !lock_shape_is(&c->words, "ordered"))
        wrong_usage("%s: a lock is a key of a map, or a cell", c->words.v[LOCK_SHAPE]);
    if (!lock_is_complete(&c->words))
        wrong_usage("KEY is missing");
    if (ttl != NULL)
        c->options.ttl_ms = lease_parse_time(ttl, MK_LEASE_TTL_MIN_MS);
    if (patience != NULL)
        c->wait_ms = lease_parse_time(patience, 0);
    c->command = c->words.rest;
}

static int lock_entry(struct lease_call *c, const struct mk_surface_spec *spec,
                      struct mk_op_entry *ret)
{
    enum mk_kind kind = spec->value->kind;
    struct mk_arena *arena = &c->agent.arena;
    char us[MK_ID_HEX];
    int status;

    if (c->value == NULL && kind != MK_KIND_STR && kind != MK_KIND_BYTES && kind != MK_KIND_PEER)
        return complain(STATUS_USAGE, "a value of %s cannot be our peer id; give --value",
                        spec->name);
    mk_peer_hex(mk_network_peer(c->agent.net), us);
    status =
        datum_parse(&ret->value, spec->value, c->value != NULL ? c->value : us, "--value", arena);
    if (status == 0 && spec->key != NULL)
        status = datum_parse(&ret->key, spec->key, c->words.v[LOCK_KEY], "KEY", arena);
    return status;
}

static int lock_lost(const struct lease_call *c)
{
    struct mk_fault fault = {{0}};
    int rv = mk_lease_wait(c->lease, 0, &fault);

    return complain_for(rv, &fault, "the lock is lost: %s", fault.text);
}

static int lock_hold(struct lease_call *c, uint64_t token)
{
    if (c->words.json)
        print_json(json_pack("{s:I, s:I}", "token", (json_int_t)token, "lease",
                             (json_int_t)mk_lease_id(c->lease)));
    else
        printf("locked: token %" PRIu64 ", lease %" PRIu64 "\n", token, mk_lease_id(c->lease));
    flush_output();
    while (c->signo == 0 && mk_lease_state(c->lease) == MK_LEASE_HELD)
        mk_loop_turn(c->agent.loop, 1000);
    return c->signo != 0 ? 0 : lock_lost(c);
}

static void lock_export(const char *name, uint64_t number)
{
    char text[24];

    snprintf(text, sizeof text, "%" PRIu64, number);
    setenv(name, text, 1);
}

/* The command must not outlive us, since nobody would keep its lock. */
static pid_t lock_spawn(const struct lease_call *c, uint64_t token)
{
    pid_t child = mk_os_fork_tied(SIGKILL);

    if (child != 0)
        return child;
    signal(SIGINT, SIG_DFL);
    signal(SIGPIPE, SIG_DFL);
    lock_export("COALITION_LOCK_TOKEN", token);
    lock_export("COALITION_LEASE", mk_lease_id(c->lease));
    execvp(c->command[0], c->command);
    dprintf(STDERR_FILENO, "%s: %s\n", c->command[0], strerror(errno));
    _exit(127);
}

static int lock_run(struct lease_call *c, uint64_t token)
{
    pid_t child = lock_spawn(c, token);
    uint64_t patience = 0;
    int lost = 0, how = 0;

    if (child < 0)
        return complain(STATUS_CHECK, "%s: %s", c->command[0], strerror(errno));
    while (waitpid(child, &how, WNOHANG) == 0) {
        mk_loop_turn(c->agent.loop, CHILD_POLL_MS);
        if (lost == 0 && mk_lease_state(c->lease) != MK_LEASE_HELD) {
            lost = lock_lost(c);
            patience = deadline_in(CHILD_PATIENCE_MS);
            c->signo = SIGTERM;
        } else if (lost != 0 && left_until(patience) <= 1) {
            c->signo = SIGKILL;
        }
        if (c->signo != 0)
            kill(child, c->signo);
        c->signo = 0;
    }
    mk_os_untie(child);
    return lost != 0 ? lost : WIFEXITED(how) ? WEXITSTATUS(how) : 128 + WTERMSIG(how);
}

static int lock_take(struct lease_call *c, const struct mk_surface_spec *spec,
                     const struct mk_op_entry *e)
{
    struct mk_fault fault = {{0}};
    uint64_t token = 0;
    int status, rv;

    c->lease = mk_lease_open(c->bond, &c->options);
    rv = mk_lease_wait(c->lease, agent_patience_ms(c->bond, c->reach.timeout_ms), &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    do
        rv = mk_lock_wait(c->lease, spec, e->key, e->value, c->wait_ms, &token, &fault);
    while (c->wait_ms == UINT32_MAX && (rv == MK_EINUSE || rv == MK_ETIMEDOUT));
    mk_loop_on_signal(c->agent.loop, lease_signal, c);
    status = rv != 0              ? complain_of(rv, &fault)
             : c->command != NULL ? lock_run(c, token)
                                  : lock_hold(c, token);
    if (mk_lease_state(c->lease) == MK_LEASE_HELD &&
        mk_lease_revoke_wait(c->bond, mk_lease_id(c->lease),
                             agent_patience_ms(c->bond, c->reach.timeout_ms), &fault) != 0)
        complain_from(STATUS_DONE, &fault, "warning: the lock's lease was not revoked: %s",
                      fault.text);
    return status;
}

int cmd_collection_lock(int argc, char **argv)
{
    struct lease_call c = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT,
                           .options.ttl_ms = LOCK_TTL_MS,
                           .wait_ms = UINT32_MAX};
    struct mk_op_entry entry = {0};
    struct mk_surface_spec spec;
    int status;

    lock_parse(&c, argc, argv);
    status = agent_open(&c.agent, c.words.v[0], &c.reach);
    if (status == 0)
        status = agent_bond(&c.agent, c.words.v[1], c.reach.timeout_ms, &c.component, &c.bond);
    if (status == 0)
        status = surface_check_writable(&c.component);
    if (status == 0)
        status = surface_declare(&spec, &c.component, c.words.v + LOCK_SHAPE, &c.surface);
    if (status == 0)
        status = lock_entry(&c, &spec, &entry);
    if (status == 0)
        status = lock_take(&c, &spec, &entry);
    mk_lease_close(c.lease);
    agent_close(&c.agent);
    return status;
}
