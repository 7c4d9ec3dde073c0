/* network.c - agents, bonds, surfaces, for other languages (ffi.h).
 *
 * An agent is a loop with one network handle on it, turned by its caller. Each function is a call
 * of the public headers with its arguments taken apart; what it gives back is lent until the
 * agent's next call. */
#include "ffi/private.h"
#include "known_services.h"

#include "credentials/credentials.h"

#include <coalition/bind.h>
#include <coalition/service.h>
#include <internal/libc.h>
#include <internal/growth.h>
#include <internal/pause.h>
#include <mosaik/clock.h>
#include <mosaik/issuers.h>
#include <mosaik/standing.h>
#include <mosaik/version.h>

#include <mosaik/world.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *mkf_version(void)
{
    return MK_RELEASE;
}

const char *mkf_error(int code)
{
    return mk_strerror(code);
}

void mkf_lend(struct mkf_agent *a, struct mk_bytes b, struct mkf_bytes *ret)
{
    mk_buf_clear(&a->lent);
    mk_buf_put(&a->lent, b.p, b.n);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}

int mkf_parse_id(struct mk_id *ret, const char *what, const char *hex, char *err)
{
    if (hex != NULL && mk_id_unhex(ret, mk_str_of(hex)) == 0)
        return 0;
    return mk_fault(mkf_fault(err), MK_EINVALID, "%s is not 64 hex digits", what);
}

/* --- agents --------------------------------------------------------------------------------- */

static void network_agent_failed(void *arg, const char *why)
{
    struct mkf_agent *a = arg;

    mk_fault(&a->failed, MK_EIO, "this member has stopped: %s", why);
}

int mkf_agent_check(const struct mkf_agent *a, char *err)
{
    return a->failed.text[0] == '\0'
               ? 0
               : mk_fault_from(mkf_fault(err), MK_EIO, &a->failed, "%s", a->failed.text);
}

static int network_agent_start(struct mkf_agent *a, const uint8_t *seed, const char *listen,
                               const struct mk_str *hints, size_t n_hints,
                               const struct mk_bytes *tickets, size_t n_tickets, bool components,
                               struct mk_fault *fault)
{
    struct mk_network_options net = {.listen = listen,
                                     .hints = hints,
                                     .n_hints = n_hints,
                                     .tickets = tickets,
                                     .n_tickets = n_tickets};
    struct mk_node_options node = {.listen = listen,
                                   .failed = network_agent_failed,
                                   .failed_arg = a,
                                   .hints = hints,
                                   .n_hints = n_hints,
                                   .tickets = tickets,
                                   .n_tickets = n_tickets};
    struct mk_id fresh;
    int rv;

    mk_entropy(a->loop, &fresh, sizeof fresh);
    mk_key_from_seed(&a->key, seed != NULL ? seed : fresh.b);
    mk_wipe(&fresh, sizeof fresh);
    net.key = node.key = &a->key;
    net.witness = a->attest != NULL ? &a->attest->options : NULL;
    if (!components)
        return mk_network_open(a->loop, &a->net, &net, fault);
    if (seed == NULL || listen == NULL)
        return mk_fault(fault, MK_EINVALID, "an agent with components needs a key and an address");
    a->listen = mk_arena_str(&a->arena, mk_str_of(listen)).p;
    rv = mk_node_open(a->loop, &a->node, &node, fault);
    if (rv == 0)
        a->net = mk_node_network(a->node);
    return rv;
}

static int network_agent_open(struct mkf_agent **ret, const char *dir, const uint8_t *seed,
                              const char *listen, const char *const *hints, size_t n_hints,
                              const struct mkf_bytes *tickets, size_t n_tickets, bool components,
                              const char *attest, char *err)
{
    struct mkf_agent *a = mk_alloc(sizeof *a);
    struct mk_arena arena = {0};
    struct mk_str *h = mk_arena_take(&arena, (n_hints + 1) * sizeof *h);
    struct mk_bytes *t = mk_arena_take(&arena, (n_tickets + 1) * sizeof *t);
    int rv;

    for (size_t i = 0; i < n_hints; i++)
        h[i] = mk_str_of(hints[i]);
    for (size_t i = 0; i < n_tickets; i++)
        t[i] = MK_BYTES(tickets[i].p, tickets[i].n);
    rv = mk_loop_open(&a->loop, dir, mkf_fault(err));
    if (rv == 0 && attest != NULL) {
        a->attest = mk_arena_take(&a->arena, sizeof *a->attest);
        rv = credentials_attest_read(a->attest, a->loop, attest, /* of_node= */ false,
                                     mkf_fault(err));
    }
    if (rv == 0)
        rv = network_agent_start(a, seed, listen, h, n_hints, t, n_tickets, components,
                                 mkf_fault(err));
    mk_arena_done(&arena);
    if (rv != 0)
        mkf_agent_close(a);
    else
        *ret = a;
    return rv;
}

int mkf_agent_open(struct mkf_agent **ret, const char *dir, const uint8_t *seed, const char *listen,
                   const char *const *hints, size_t n_hints, const struct mkf_bytes *tickets,
                   size_t n_tickets, bool components, char *err)
{
    return network_agent_open(ret, dir, seed, listen, hints, n_hints, tickets, n_tickets,
                              components, NULL, err);
}

int mkf_client_open(struct mkf_agent **ret, const uint8_t *seed, const char *listen,
                    const struct mkf_bytes *tickets, size_t n_tickets, const char *attest,
                    char *err)
{
    return network_agent_open(ret, NULL, seed, listen, NULL, 0, tickets, n_tickets,
                              /* components= */ false, attest, err);
}

void mkf_agent_close(struct mkf_agent *a)
{
    if (a->node != NULL)
        mk_node_close(a->node);
    else
        mk_network_close(a->net);
    if (a->loop != NULL)
        mk_loop_turn(a->loop, 0); /* what closing left for the end of a turn */
    mk_loop_free(a->loop);
    if (a->attest != NULL)
        credentials_attest_done(a->attest);
    mk_key_done(&a->key);
    mk_buf_done(&a->lent);
    mk_buf_done(&a->calls);
    mk_buf_done(&a->grown);
    mk_arena_done(&a->arena);
    mk_free(a);
}

int mkf_agent_tag(struct mkf_agent *a, const char *const *tags, size_t n, char *err)
{
    struct mk_str words[MK_NETWORK_TAGS_MAX];

    if (n > MK_NETWORK_TAGS_MAX)
        return mk_fault(mkf_fault(err), MK_ELIMIT, "%zu tags are more than %u", n,
                        MK_NETWORK_TAGS_MAX);
    for (size_t i = 0; i < n; i++)
        words[i] = mk_str_of(tags[i]);
    return mk_network_tag(a->net, words, n);
}

bool mkf_agent_tagged(struct mkf_agent *a, const char *peer, const char *tag_id)
{
    struct mk_peer who;
    struct mk_id tag;

    return mk_peer_unhex(&who, mk_str_of(peer)) == 0 && mk_id_unhex(&tag, mk_str_of(tag_id)) == 0 &&
           mk_network_tagged(a->net, &who, &tag);
}

unsigned mkf_agent_peers(struct mkf_agent *a)
{
    return (unsigned)mk_network_peers(a->net);
}

int mkf_agent_sync(struct mkf_agent *a, const char *address, uint32_t timeout_ms, char *err)
{
    return mk_network_sync_wait(a->net, mk_str_of(address), timeout_ms, mkf_fault(err));
}

void mkf_agent_peer(const struct mkf_agent *a, char hex[MK_ID_HEX])
{
    mk_peer_hex(mk_network_peer(a->net), hex);
}

uint16_t mkf_agent_port(const struct mkf_agent *a)
{
    return mk_network_port(a->net);
}

int mkf_agent_renew(struct mkf_agent *a, const struct mkf_bytes *tickets, size_t n_tickets,
                    char *err)
{
    struct mk_arena arena = {0};
    struct mk_bytes *v = mk_arena_take(&arena, (n_tickets + 1) * sizeof *v);
    int rv;

    for (size_t i = 0; i < n_tickets; i++)
        v[i] = MK_BYTES(tickets[i].p, tickets[i].n);
    rv = mk_network_renew(a->net, v, n_tickets, mkf_fault(err));
    mk_arena_done(&arena);
    return rv;
}

void mkf_agent_run(struct mkf_agent *a, uint32_t ms)
{
    mk_loop_pause(a->loop, ms);
}

void mkf_agent_status(struct mkf_agent *a, struct mkf_bytes *ret)
{
    mk_buf_clear(&a->lent);
    mk_network_status(a->net, &a->lent);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}

/* --- ids -------------------------------------------------------------------------------------- */

void mkf_id(const char *text, char hex[MK_ID_HEX])
{
    struct mk_id id = mk_id_of_text(mk_str_of(text));

    mk_id_hex(&id, hex);
}

int mkf_key_parse(const uint8_t *file, size_t n, uint8_t seed[32])
{
    struct mk_key key;
    const int rv = mk_key_parse(&key, MK_BYTES(file, n), NULL);

    if (rv == 0)
        memcpy(seed, key.secret, 32);
    mk_key_done(&key);
    return rv;
}

void mkf_key_peer(const uint8_t seed[32], char hex[MK_ID_HEX])
{
    struct mk_key key;

    mk_key_from_seed(&key, seed);
    mk_peer_hex(&key.peer, hex);
    mk_key_done(&key);
}

/* --- bonds ----------------------------------------------------------------------------------- */

static int network_by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

int mkf_roster(struct mk_roster *ret, struct mk_str **ret_addresses, const struct mk_id *deployment,
               const char *const *addresses, size_t n, struct mk_arena *arena, char *err)
{
    struct mk_peer *peers = mk_arena_take(arena, (n + 1) * sizeof *peers);
    struct mk_str *texts = mk_arena_take(arena, (n + 1) * sizeof *texts);

    if (n == 0 || n > MK_ROSTER_MAX)
        return mk_fault(mkf_fault(err), MK_EINVALID, "a roster has 1 to %u members", MK_ROSTER_MAX);
    for (size_t i = 0; i < n; i++) {
        struct coa_contact c;
        int rv = coa_contact_parse(&c, mk_str_of(addresses[i]), mkf_fault(err));

        if (rv != 0)
            return rv;
        peers[i] = c.peer;
        texts[i] = mk_arena_str(arena, c.address);
    }
    mk_sort(peers, n, sizeof *peers, network_by_peer);
    *ret = (struct mk_roster){.deployment = *deployment, .epoch = 1, .peers = {peers, n}};
    *ret_addresses = texts;
    return mk_validate(&mk_roster_type, ret, mkf_fault(err));
}

int mkf_bind(struct mkf_agent *a, struct mk_bond **ret, const char *label, const char *stable_id,
             const char *deployment, const char *content, const char *const *addresses, size_t n,
             uint8_t trust, uint64_t trust_since, char *err)
{
    struct mk_reference r = {.label = mk_str_of(label),
                             .has_version0 = true,
                             .n_addresses = n,
                             .trust = {trust, trust_since}};
    struct mk_arena arena = {0};
    struct mk_str *texts = NULL;
    int rv = mkf_parse_id(&r.stable_id, "the stable id", stable_id, err);

    if (rv == 0)
        rv = mkf_parse_id(&r.deployment, "the deployment", deployment, err);
    if (rv == 0)
        rv = mkf_parse_id(&r.deployed_content, "the content hash", content, err);
    if (rv == 0)
        rv = mkf_roster(&r.roster, &texts, &r.deployment, addresses, n, &arena, err);
    r.addresses = texts;
    if (rv == 0)
        rv = mk_bond_open(a->net, ret, &r, mkf_fault(err));
    mk_arena_done(&arena);
    return rv;
}

int mkf_bond_wait(struct mk_bond *b, uint32_t timeout_ms, char *err)
{
    return mk_bond_wait(b, timeout_ms, mkf_fault(err));
}

bool mkf_bond_settled(const struct mk_bond *b)
{
    struct mk_bond_status status;

    mk_bond_status(b, &status);
    return status.state == MK_BOND_READY || status.state == MK_BOND_FAILED;
}

void mkf_bond_close(struct mk_bond *b)
{
    mk_bond_close(b);
}

void mkf_bond_status(struct mkf_agent *a, const struct mk_bond *b, struct mkf_bytes *ret)
{
    mk_buf_clear(&a->lent);
    mk_bond_describe(b, &a->lent);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}

void mkf_bond_trace_begin(struct mk_bond *b, uint32_t timeout_ms)
{
    mk_bond_trace_begin(b, timeout_ms);
}

void mkf_bond_trace_end(struct mkf_agent *a, struct mk_bond *b, uint32_t timeout_ms,
                        struct mkf_bytes *ret)
{
    struct mk_buf json = {0}; /* not a->lent, which other threads may use during the wait */

    mk_bond_trace_end(b, timeout_ms, &json);
    mkf_lend(a, mk_buf_bytes(&json), ret);
    mk_buf_done(&json);
}

/* --- surfaces -------------------------------------------------------------------------------- */

struct mkf_surface {
    struct mk_surface_spec spec;
    struct mk_arena arena; /* its name, and types that were built of a layout */
};

int mkf_bond_time(struct mk_bond *b, const struct mkf_surface *s, uint32_t timeout_ms,
                  uint64_t *ret_ms, char *err)
{
    struct mk_time now = mk_bond_time(b);
    int rv = s != NULL ? mk_bond_time_wait(b, &now, &s->spec, timeout_ms, mkf_fault(err)) : 0;

    if (rv != 0)
        return rv;
    *ret_ms = now.ms;
    if (!mk_bond_clock_warning(b, mkf_fault(err)))
        err[0] = '\0';
    return 0;
}

const struct mk_type *mkf_type(const char *name, struct mk_arena *arena)
{
    const struct mk_type *key = NULL, *t = NULL;

    if (name == NULL)
        return NULL;
    if (coa_type_of(&t, coa_known_services(), mk_str_of(name), arena, NULL) == 0)
        return t;
    return mk_type_of_grown_layout(&key, &t, mk_str_of(name), arena, NULL) == 0 && key == NULL
               ? t
               : NULL;
}

static int network_kind_of(enum mk_surface_kind *ret, const char *name)
{
    for (unsigned k = MK_SURFACE_STREAM; k <= MK_SURFACE_ORDERED; k++)
        if (strcmp(mk_surface_kind_name((enum mk_surface_kind)k), name) == 0) {
            *ret = (enum mk_surface_kind)k;
            return 0;
        }
    return MK_EINVALID;
}

int mkf_surface_new(struct mkf_surface **ret, const char *kind, const char *name, const char *key,
                    const char *value, uint64_t capacity, uint32_t retain_commits,
                    uint32_t retain_bytes, char *err)
{
    struct mk_surface_spec spec = {
        .retain_commits = retain_commits, .retain_bytes = retain_bytes, .capacity = capacity};
    struct mkf_surface *s;
    bool keyed;

    if (network_kind_of(&spec.kind, kind) != 0)
        return mk_fault(mkf_fault(err), MK_EINVALID, "%s is not a kind of surface", kind);
    if (name[0] == '\0' || strlen(name) > MK_NAME_MAX)
        return mk_fault(mkf_fault(err), MK_EINVALID, "a surface's name has 1 to %u bytes",
                        MK_NAME_MAX);
    keyed = mk_surface_is_map(spec.kind) || spec.kind == MK_SURFACE_QUEUE;
    s = mk_alloc(sizeof *s);
    spec.name = mk_arena_str(&s->arena, mk_str_of(name)).p;
    spec.value = mkf_type(value, &s->arena);
    spec.key = keyed ? mkf_type(key, &s->arena) : NULL;
    s->spec = spec;
    if (spec.value == NULL || (keyed && spec.key == NULL)) {
        mkf_surface_free(s);
        return mk_fault(mkf_fault(err), MK_EINVALID, "a %s of %s>%s: no such type", kind,
                        key != NULL ? key : "", value);
    }
    *ret = s;
    return 0;
}

void mkf_surface_free(struct mkf_surface *s)
{
    mk_arena_done(&s->arena);
    mk_free(s);
}

const struct mk_surface_spec *mkf_spec(const struct mkf_surface *s)
{
    return &s->spec;
}

int mkf_json(struct mkf_agent *a, const char *type, const uint8_t *p, size_t n,
             struct mkf_bytes *ret, char *err)
{
    struct mk_arena arena = {0};
    const struct mk_type *t = mkf_type(type, &arena);
    void *value;
    int rv;

    if (t == NULL) {
        mk_arena_done(&arena);
        return mk_fault(mkf_fault(err), MK_EINVALID, "%s is not a known type", type);
    }
    value = mk_arena_take(&arena, t->size);
    rv = mk_decode(value, t, MK_BYTES(p, n), &arena, mkf_fault(err));
    if (rv == 0) {
        mk_buf_clear(&a->lent);
        mk_print_json(&a->lent, t, value);
        *ret = mkf_bytes(mk_buf_bytes(&a->lent));
    }
    mk_arena_done(&arena);
    return rv;
}
