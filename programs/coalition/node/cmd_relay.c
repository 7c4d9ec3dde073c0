/* cmd_relay.c - `coalition relay`: a node without components that carries links to named hosts.
 *
 * A host is created with the relay's contact, so its id is known only after the relay has started.
 * The list is therefore a file, which a running relay reads again. */
#include "host.h"
#include "place.h"
#include "program.h"

#include <internal/reach.h>
#include <mosaik/loop.h>
#include <mosaik/node.h>
#include <mosaik/reach.h>

#include <stdio.h>
#include <string.h>

#define HOSTS_MAX 1024u
#define EDITS_MAX 32u
#define REREAD_MS 1000u

struct host_list {
    struct mk_peer v[HOSTS_MAX];
    size_t n;
};

struct relay {
    const char *dir, *at, *listen, *allow[EDITS_MAX], *deny[EDITS_MAX];
    unsigned n_allow, n_deny;
    uint64_t mbit;
    bool open, stop;

    const char *list_path;
    struct host_list hosts;
    struct coa_place place;
    struct mk_key key;
    struct mk_env *loop;
    struct mk_node *node;
    struct mk_arena arena;
};

static int relay_set(struct host_list *l, struct mk_str contact, bool allowed, const char *source,
                     struct mk_fault *reterr)
{
    struct mk_peer peer;
    size_t i = 0;

    if (mk_peer_unhex(&peer, mk_str_cut(&contact, '@')) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: expected a host's peer id of 64 hex digits, as in its node's log",
                        source);
    while (i < l->n && !mk_peer_eq(&l->v[i], &peer))
        i++;
    if (!allowed && i == l->n)
        return mk_fault(reterr, MK_ENOTFOUND, "%s: that host is not on the list", source);
    if (i == HOSTS_MAX)
        return mk_fault(reterr, MK_EINVALID, "%s: at most %u hosts", source, HOSTS_MAX);
    if (!allowed)
        l->v[i] = l->v[--l->n];
    else if (i == l->n)
        l->v[l->n++] = peer;
    return 0;
}

static int relay_read_list(struct relay *r, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv = path_exists(r->list_path) ? read_named(r->list_path, &text, reterr) : 0;

    r->hosts.n = 0;
    for (struct mk_str rest = mk_buf_str(&text); rv == 0 && rest.n > 0;) {
        const struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));

        if (line.n > 0)
            rv = relay_set(&r->hosts, line, true, r->list_path, reterr);
    }
    mk_buf_done(&text);
    return rv;
}

static int relay_edit_list(struct relay *r, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv = relay_read_list(r, reterr);

    for (unsigned i = 0; rv == 0 && i < r->n_allow; i++)
        rv = relay_set(&r->hosts, mk_str_of(r->allow[i]), true, "--allow", reterr);
    for (unsigned i = 0; rv == 0 && i < r->n_deny; i++)
        rv = relay_set(&r->hosts, mk_str_of(r->deny[i]), false, "--deny", reterr);
    for (size_t i = 0; i < r->hosts.n; i++)
        mk_buf_printf(&text, "%s\n", MK_HEX(&r->hosts.v[i]));
    if (rv == 0 && r->n_allow + r->n_deny > 0)
        rv = mk_files_store(r->list_path, 0, 0644, mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    return rv;
}

static void relay_signal_cb(void *arg, int signo)
{
    (void)signo;
    ((struct relay *)arg)->stop = true;
}

static bool relay_is_stopped(void *arg)
{
    return ((struct relay *)arg)->stop;
}

static int relay_open(struct relay *r, const char *key_path, struct mk_fault *reterr)
{
    static const struct mk_acl_composition everybody;
    const struct mk_relay_options limits = {r->open ? &everybody : NULL, (uint32_t)r->mbit,
                                            MK_RELAY_PEERS};
    int rv = coa_place_parse(&r->place, r->at, r->listen, &r->arena, reterr);
    const struct mk_node_options o = {
        .key = &r->key, .listen = r->place.listen, .advertise = r->place.at};

    if (rv == 0)
        rv = mk_loop_open(&r->loop, r->dir, reterr);
    if (rv == 0)
        rv = (path_exists(key_path) ? load_key : make_key)(&r->key, key_path, reterr);
    if (rv == 0)
        rv = relay_edit_list(r, reterr);
    if (rv == 0)
        rv = mk_node_open(r->loop, &r->node, &o, reterr);
    return rv == 0 ? mk_node_relay(r->node, &limits, reterr) : rv;
}

static void relay_serve(struct relay *r)
{
    bool readable = true;

    mk_loop_on_signal(r->loop, relay_signal_cb, r);
    printf("The relay listens on %s. Hosts name it with:\n  --via %s@%s\n", r->place.listen,
           MK_HEX(&r->key.peer), r->place.at);
    if (r->open)
        puts("It relays for everybody.");
    else
        printf("Allowed hosts: %zu. Add one with `coalition relay %s --allow PEER`.\n", r->hosts.n,
               r->dir);
    flush_output();
    do {
        struct mk_fault fault;
        const int rv = relay_read_list(r, &fault);

        if (rv != 0 && readable)
            complain_from(STATUS_DONE, &fault, "%s; the previous list stays in force", fault.text);
        readable = rv == 0;
        if (readable && !r->open)
            mk_node_relay_only(r->node, r->hosts.v, r->hosts.n);
    } while (!mk_loop_run_until(r->loop, relay_is_stopped, r, REREAD_MS));
}

static int relay_run(struct relay *r, const char *key_path, struct mk_fault *reterr)
{
    const int rv = relay_open(r, key_path, reterr);

    if (rv == 0)
        relay_serve(r);
    mk_node_close(r->node);
    if (r->loop != NULL)
        mk_loop_turn(r->loop, 0); /* what closing left for the end of a turn */
    mk_loop_free(r->loop);
    mk_key_done(&r->key);
    return rv;
}

static void relay_parse(struct relay *r, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"at", 0, "ADDRESS", "Run the relay; others dial it at HOST[:PORT] or wss://HOST/PATH",
         .text = &r->at},
        {"listen", 0, "ADDRESS", "Listen here (default: the port of --at; for wss, 127.0.0.1:7700)",
         .text = &r->listen},
        {"allow", 0, "PEER", "Relay for this host from now on", .text = r->allow,
         .count = &r->n_allow, .max = EDITS_MAX},
        {"deny", 0, "PEER", "Stop relaying for this host", .text = r->deny, .count = &r->n_deny,
         .max = EDITS_MAX},
        {"open", 0, NULL, "Relay for everybody", .given = &r->open},
        {"mbit", 0, "N", "Limit all relayed traffic to N Mbit/s (default: 16)", .number = &r->mbit,
         .min = 1, .max = 100000},
        {0},
    };
    const struct syntax syntax = {.usage = "[DIR]", .options = options, .most = 1};
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    r->dir = w.n > 0 ? w.v[0] : "relay";
    if (r->open && r->n_allow + r->n_deny > 0)
        wrong_usage("--open relays for everybody, so it excludes --allow and --deny");
    if (r->at == NULL && (r->n_allow + r->n_deny == 0 || r->listen != NULL || r->mbit != 0))
        wrong_usage("--at is missing: the name or address at which others reach this machine");
    if (r->mbit == 0)
        r->mbit = MK_RELAY_MBIT;
}

int cmd_relay(int argc, char **argv)
{
    struct mk_fault fault = {{0}};
    struct relay r = {0};
    const char *key_path;
    int rv;

    relay_parse(&r, argc, argv);
    key_path = mk_files_join(&r.arena, r.dir, MK_STR("relay.key"));
    r.list_path = mk_files_join(&r.arena, r.dir, MK_STR("allowed"));
    if (r.at != NULL)
        rv = relay_run(&r, key_path, &fault);
    else if (path_exists(key_path))
        rv = relay_edit_list(&r, &fault);
    else
        rv = mk_fault(&fault, MK_EINVALID,
                      "%s is not a relay's directory; name that one, or start a relay with --at",
                      r.dir);
    if (rv == 0 && r.at == NULL)
        printf("Allowed hosts: %zu. A running relay needs no restart.\n", r.hosts.n);
    mk_arena_done(&r.arena);
    return complain_of(rv, &fault);
}
