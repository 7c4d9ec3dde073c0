/* cmd_relay.c - `coalition relay`: a node without components that carries links to named hosts.
 *
 * A host is created with the relay's contact, so its id is known only after the relay has started.
 * The list is therefore a file, which a running relay reads again. The hosts of a handshake are
 * allowed besides (relay_rosters.h). */
#include "host.h"
#include "place.h"
#include "program.h"
#include "relay_rosters.h"
#include "target.h"
#include "host/later_hosts.h"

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
    struct origin_words origins;
    bool open, stop;
    bool limits_hosts; /* --mbit was given */

    const char *list_path;
    struct host_list hosts;
    struct relay_rosters rosters;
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
    struct mk_str key = mk_str_cut(&contact, '@');
    size_t i = 0;

    if (memchr(key.p, '=', key.n) != NULL)
        mk_str_cut(&key, '=');
    if (mk_peer_unhex(&peer, key) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: expected a host's peer id of 64 hex digits, as in its node's log, its "
                        "contact, or a handshake",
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

static int relay_set_lines(struct host_list *l, struct mk_str text, bool allowed,
                           const char *source, struct mk_fault *reterr)
{
    int rv = later_hosts_decode(&text, source, reterr);

    while (rv == 0 && text.n > 0) {
        const struct mk_str line = mk_str_trim(mk_str_cut(&text, '\n'));

        if (line.n > 0 && line.p[0] != '#')
            rv = relay_set(l, line, allowed, source, reterr);
    }
    return rv;
}

/** word is a peer id, a contact, a file of contacts, or a handshake. */
static int relay_take_word(struct relay *r, const char *word, bool allowed, struct mk_fault *reterr)
{
    const char *option = allowed ? "--allow" : "--deny";
    struct mk_bytes text = mk_str_bytes(mk_str_of(word));
    enum coa_file_kind kind;

    if (path_exists(word) && target_kind_of(word) == TARGET_FILE &&
        load_kept(&r->arena, word, &text, reterr) != 0)
        return MK_EINVALID;
    if (path_exists(word) && (target_kind_of(word) != TARGET_FILE ||
                              coa_file_kind(&kind, word, text, &(struct mk_fault){{0}}) == 0))
        return (allowed ? relay_rosters_allow : relay_rosters_deny)(r->dir, word, reterr);
    if (mk_str_trim(mk_bytes_str(text)).n == 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s %s: it is empty; expected a host's peer id or contact, or a handshake",
                        option, word);
    if (path_exists(word) && memchr(text.p, '@', text.n) == NULL) /* a secret key is hex too */
        return mk_fault(reterr, MK_EINVALID,
                        "%s %s: expected what `coalition host init` prints, or a handshake", option,
                        word);
    return relay_set_lines(&r->hosts, mk_bytes_str(text), allowed, option, reterr);
}

static int relay_read_list(struct relay *r, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv = path_exists(r->list_path) ? read_named(r->list_path, &text, reterr) : 0;

    r->hosts.n = 0;
    if (rv == 0 && text.n > 0)
        rv = relay_set_lines(&r->hosts, mk_buf_str(&text), true, r->list_path, reterr);
    mk_buf_done(&text);
    return rv;
}

static int relay_edit_list(struct relay *r, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv = relay_read_list(r, reterr);

    for (unsigned i = 0; rv == 0 && i < r->n_allow; i++)
        rv = relay_take_word(r, r->allow[i], true, reterr);
    for (unsigned i = 0; rv == 0 && i < r->n_deny; i++)
        rv = relay_take_word(r, r->deny[i], false, reterr);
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
    if (rv == 0)
        mk_network_allow_origins(mk_node_network(r->node),
                                 (struct mk_origins){r->origins.v, r->origins.n});
    return rv == 0 ? mk_node_relay(r->node, &limits, reterr) : rv;
}

/** Returns what to call the hosts of the list. */
static const char *relay_print_followed(const struct relay *r)
{
    const size_t n = relay_rosters_count(r->dir);

    if (n > 0)
        printf("Handshakes whose present hosts are allowed: %zu.\n", n);
    return n > 0 ? "Other allowed hosts" : "Allowed hosts";
}

static void relay_serve(struct relay *r)
{
    struct mk_buf allowed = {0}; /* struct mk_peer: those of the list, then those of the rosters */
    size_t listed = 0;
    bool readable = true;

    r->rosters = (struct relay_rosters){r->dir, r->loop, mk_node_network(r->node)};
    mk_loop_on_signal(r->loop, relay_signal_cb, r);
    printf("The relay listens on %s. Hosts name it with:\n  --via %s@%s\n", r->place.listen,
           MK_HEX(&r->key.peer), r->place.at);
    if (r->open)
        puts("It relays for everybody.");
    else
        printf("%s: %zu. Add one with `coalition relay %s --allow PEER`.\n",
               relay_print_followed(r), r->hosts.n, r->dir);
    flush_output();
    do {
        struct mk_fault fault;
        const int rv = relay_read_list(r, &fault);

        if (rv != 0 && readable)
            complain_from(STATUS_DONE, &fault, "%s; the previous list stays in force", fault.text);
        readable = rv == 0;
        if (r->open)
            continue;
        allowed.n = readable ? 0 : listed;
        if (readable)
            mk_buf_put(&allowed, r->hosts.v, r->hosts.n * sizeof *r->hosts.v);
        listed = allowed.n;
        relay_rosters_work(&r->rosters, &allowed);
        mk_node_relay_only(r->node, (const void *)allowed.p, allowed.n / sizeof *r->hosts.v,
                           !r->limits_hosts);
    } while (!mk_loop_run_until(r->loop, relay_is_stopped, r, REREAD_MS));
    relay_rosters_done(&r->rosters);
    mk_buf_done(&allowed);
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
        {"allow", 0, "HOSTS",
         "Relay from now on for a peer id, a file of contacts, or the hosts of a handshake",
         .text = r->allow, .count = &r->n_allow, .max = EDITS_MAX},
        {"deny", 0, "HOSTS", "Stop relaying for them", .text = r->deny, .count = &r->n_deny,
         .max = EDITS_MAX},
        ORIGIN_OPTION(&r->origins, "Let"),
        {"open", 0, NULL, "Relay for everybody", .given = &r->open},
        {"mbit", 0, "N",
         "Limit all relayed traffic to N Mbit/s (default: 16, and no limit between two allowed "
         "hosts)",
         .number = &r->mbit, .min = 1, .max = 100000},
        {0},
    };
    const struct syntax syntax = {.usage = "[DIR]", .options = options, .most = 1};
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    r->dir = w.n > 0 ? w.v[0] : "relay";
    if (r->open && r->n_allow + r->n_deny > 0)
        wrong_usage("--open relays for everybody, so it excludes --allow and --deny");
    if (r->at == NULL &&
        (r->n_allow + r->n_deny == 0 || r->listen != NULL || r->mbit != 0 || r->origins.n > 0))
        wrong_usage("--at is missing: the name or address at which others reach this machine");
    r->limits_hosts = r->mbit != 0;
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
        printf("%s: %zu. A running relay needs no restart.\n", relay_print_followed(&r), r.hosts.n);
    mk_arena_done(&r.arena);
    return complain_of(rv, &fault);
}
