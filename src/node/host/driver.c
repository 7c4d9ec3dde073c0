/* driver.c - a driver's start and end, and what it asks of its host (mosaik/driver.h).
 *
 * A host is a member's (host.c: it has a group) or a replica's (mirror.c: it has a bond); a driver
 * sees the same interface on both. Requests that are under way when the driver stops are dropped
 * without their callback, since their memory went with it. */
#include "group/core/order.h"
#include "group/core/distance.h"
#include "group/core/restraints.h"
#include "node/node.h"
#include "node/notes.h"

#include <internal/duties.h>
#include <mosaik/distrust.h>
#include <mosaik/distance.h>
#include <mosaik/keepalive.h>
#include <mosaik/member.h>
#include <mosaik/quoting.h>
#include <string.h>

#define SUBSTRATE_TAGS "mosaik."
#define SCHEMA_V 1u /* V of identity.md */

/* --- who it is, and when ---------------------------------------------------------------------- */

uint64_t mk_host_time_ms(const struct mk_host *h)
{
    return mk_slewed_now_ms(h->group != NULL ? mk_group_clock(h->group) : &h->mirror->clock,
                            h->of->env);
}

const struct mk_peer *mk_host_peer(const struct mk_host *h)
{
    return &h->of->network->key.peer;
}

struct mk_bond *mk_host_bond(const struct mk_host *h)
{
    return h->mirror != NULL ? h->mirror->bond : NULL;
}

uint32_t mk_host_patience_ms(const struct mk_host *h, uint32_t least_ms, unsigned trips)
{
    const struct mk_bond *b = mk_host_bond(h);

    if (b != NULL)
        return mk_bond_patience_ms(b, least_ms, trips);
    return (uint32_t)mk_min(mk_members_patience_ns(h->group, least_ms, trips) / MK_MS, UINT32_MAX);
}

const struct mk_roster *mk_host_roster(const struct mk_host *h)
{
    const struct mk_bond *b = mk_host_bond(h);

    if (b == NULL)
        return mk_group_roster(h->group);
    return b->bound ? mk_reader_roster(b->memory, mk_reader_epoch(b->memory)) : &h->roster;
}

const struct mk_roster_change *mk_host_roster_change(const struct mk_host *h, uint64_t epoch)
{
    const struct mk_bond *b = mk_host_bond(h);

    if (b == NULL)
        return mk_group_change(h->group, epoch);
    return b->bound ? mk_reader_change(b->memory, epoch) : NULL;
}

/* --- lying members ---------------------------------------------------------------------------- */

const struct mk_trust *mk_host_trust(const struct mk_host *h)
{
    static const struct mk_trust all;

    return h->group != NULL ? mk_group_trust(h->group) : &all;
}

bool mk_host_tolerates_liars(const struct mk_host *h)
{
    return mk_host_trust(h)->rule != MK_TRUST_ALL;
}

bool mk_host_sealed(struct mk_host *h, struct mk_sighting *s, struct mk_bytes fact)
{
    return h->group == NULL || mk_group_sealed(h->group, s, fact);
}

bool mk_host_checks_leader(const struct mk_host *h)
{
    return h->group != NULL && mk_order_is(h->group, MK_ORDER_LEADERLESS);
}

void mk_host_expect(struct mk_host *h, unsigned duty, uint64_t step, uint64_t within_ms)
{
    if (mk_host_checks_leader(h))
        h->group->ordering->expect(h->group, duty, step, within_ms);
}

/* --- the node's key --------------------------------------------------------------------------- */

static bool driver_tag_begins(const char *tag, const char *beginning)
{
    return strncmp(tag, beginning, strlen(beginning)) == 0;
}

/* Besides the substrate's records the key signs TLS handshakes, its certificate and JWTs; none of
 * those begins with a lower-case word and a dot. */
static bool driver_tag_of_service(const char *tag)
{
    size_t word = strspn(tag, "abcdefghijklmnopqrstuvwxyz0123456789-_");

    return word > 0 && tag[word] == '.' && !driver_tag_begins(tag, SUBSTRATE_TAGS);
}

int mk_driver_check(const struct mk_component_options *o, struct mk_fault *reterr)
{
    for (const char *const *s = o->signs; s != NULL && *s != NULL; s++) {
        if (!driver_tag_of_service(*s))
            return mk_fault(reterr, MK_EINVALID,
                            "%.*s: signs \"%s\": a service's tags begin with a lower-case word of "
                            "its own and a dot, as \"zipnet.\"",
                            (int)o->label.n, o->label.p, *s);
    }
    return 0;
}

static bool driver_may_sign(const struct mk_host *h, const char *tag)
{
    for (const char *const *s = h->signs; s != NULL && *s != NULL; s++)
        if (driver_tag_begins(tag, *s))
            return true;
    return false;
}

void mk_host_sign(struct mk_host *h, const char *tag, struct mk_bytes record,
                  struct mk_signature *ret)
{
    if (!driver_may_sign(h, tag)) {
        *ret = (struct mk_signature){{0}};
        mk_host_log(h, "not signed: the tag \"%s\" begins with none of the service's `signs`", tag);
        return;
    }
    mk_network_sign(h->of->network, tag, &h->deployment, record, ret);
}

struct mk_network *mk_bond_network(const struct mk_bond *b)
{
    return b->network;
}

void mk_network_keepalive(struct mk_network *n, uint32_t ms)
{
    mk_net_keepalive(n->net, ms);
}

void mk_network_sign(const struct mk_network *n, const char *tag, const struct mk_id *deployment,
                     struct mk_bytes record, struct mk_signature *ret)
{
    struct mk_buf message = {0};

    if (!driver_tag_of_service(tag)) {
        *ret = (struct mk_signature){{0}};
        return;
    }
    mk_buf_put_str(&message, tag);
    mk_buf_put(&message, deployment->b, sizeof deployment->b);
    mk_buf_put(&message, record.p, record.n);
    mk_sign(&n->key, mk_buf_bytes(&message), ret);
    mk_buf_done(&message);
}

void mk_host_cosign(struct mk_host *h, uint64_t unix_s, struct mk_bytes body,
                    struct mk_signature *ret)
{
    struct mk_buf message = {0};

    mk_buf_printf(&message, "cosignature/v1\ntime %llu\n", (unsigned long long)unix_s);
    mk_buf_put(&message, body.p, body.n);
    mk_sign(&h->of->network->key, mk_buf_bytes(&message), ret);
    mk_buf_done(&message);
}

void mk_host_secret(const struct mk_host *h, const char *label, uint8_t n, uint8_t ret[32])
{
    mk_key_secret(&h->of->network->key, label, n, ret);
}

void mk_key_secret(const struct mk_key *key, const char *label, uint8_t n, uint8_t ret[32])
{
    static const uint8_t between[] = {'|', SCHEMA_V, '|'};
    struct mk_hasher hasher;
    struct mk_id secret;

    mk_hasher_init(&hasher);
    mk_hasher_put_str(&hasher, label);
    mk_hasher_put(&hasher, between, sizeof between);
    mk_hasher_put(&hasher, key->secret, 32); /* the seed */
    mk_hasher_put(&hasher, &n, 1);
    secret = mk_hasher_end(&hasher);
    memcpy(ret, secret.b, sizeof secret.b);
    mk_wipe(&secret, sizeof secret);
    mk_wipe(&hasher, sizeof hasher);
}

/* --- notes ------------------------------------------------------------------------------------ */

void mk_host_note(struct mk_host *h, struct mk_note *n, const char *name, struct mk_bytes value)
{
    mk_notes_put(h->notes, n, name, value);
}

int mk_host_noted(const struct mk_host *h, const char *name, struct mk_buf *ret)
{
    return mk_notes_get(h->notes, name, ret);
}

/* --- attestation ------------------------------------------------------------------------------ */

struct driver_quote {
    struct mk_quote_order order;
    struct mk_list node; /* of host->quotes */
    struct mk_host *host;
    struct mk_quoting *request;
};

static void driver_evidence_changed(struct mk_witness_watch *w, const struct mk_peer *peer)
{
    (void)peer;
    mk_driver_notify(mk_container_of(w, struct mk_host, evidence));
}

const struct mk_evidence *mk_host_evidence(struct mk_host *h, const struct mk_peer *peer)
{
    struct mk_witness *w = h->of->network->witness;
    struct mk_attestation *a = w != NULL ? mk_witness_attestation(w) : NULL;

    if (a == NULL)
        return NULL;
    if (h->evidence.changed == NULL) {
        h->evidence.changed = driver_evidence_changed;
        mk_witness_watch(w, &h->evidence);
    }
    return a->evidence(a, peer);
}

bool mk_host_link_quote(struct mk_host *h, struct mk_link_quote *ret, const struct mk_peer *peer)
{
    struct mk_witness *w = h->of->network->witness;

    return w != NULL && mk_witness_link_quote(w, ret, peer);
}

static void driver_quote_free(struct driver_quote *q)
{
    mk_list_del(&q->node);
    q->host->n_quotes--;
    mk_free(q);
}

static void driver_quote_made(struct mk_quote_order *o, int status, struct mk_bytes quote,
                              const struct mk_fault *fault)
{
    struct driver_quote *q = mk_container_of(o, struct driver_quote, order);
    struct mk_quoting *request = q->request;

    driver_quote_free(q);
    request->cb(request, status, quote, fault);
}

int mk_host_quote(struct mk_host *h, struct mk_quoting *request, const uint8_t data[64])
{
    struct mk_witness *w = h->of->network->witness;
    struct mk_witness_status st = {.source = MK_SOURCE_NONE};
    struct driver_quote *q;

    if (w != NULL)
        mk_witness_status(w, &st);
    if (st.source == MK_SOURCE_NONE)
        return MK_ENOTSUP;
    if (h->n_quotes == MK_HOST_QUOTES_MAX)
        return MK_EFULL;
    q = mk_alloc(sizeof *q);
    *q = (struct driver_quote){.order.made = driver_quote_made, .host = h, .request = request};
    memcpy(q->order.data, data, sizeof q->order.data);
    mk_list_add_tail(&h->quotes, &q->node);
    h->n_quotes++;
    mk_witness_order(w, &q->order);
    return 0;
}

/* --- start and end ---------------------------------------------------------------------------- */

static void driver_notice(struct mk_task *t)
{
    mk_driver_changed(mk_container_of(t, struct mk_host, notice));
}

void mk_driver_changed(struct mk_host *h)
{
    if (h->driver != NULL && h->driver->ops->changed != NULL &&
        (h->group == NULL || (!mk_group_withholds(h->group) && mk_group_may(h->group, MK_SERVE))))
        h->driver->ops->changed(h->driver);
}

void mk_driver_notify(struct mk_host *h)
{
    mk_later(h->of->env, &h->notice);
}

int mk_driver_start(struct mk_host *h, const struct mk_component_options *o,
                    struct mk_fault *reterr)
{
    h->driver = o->driver;
    h->type = o->type;
    h->gates_readers = mk_acl_gates_readers(o->acl);
    h->signs = o->signs;
    h->notes = mk_notes_open(h->of->env, &h->deployment);
    h->notice.cb = driver_notice;
    mk_list_init(&h->quotes);
    mk_list_add_tail(&h->of->driven, &h->driven);
    return h->driver->ops->start != NULL ? h->driver->ops->start(h->driver, h, reterr) : 0;
}

void mk_driver_stop(struct mk_host *h)
{
    if (h->driver == NULL)
        return;
    h->driver->ops->stop(h->driver);
    h->driver = NULL;
    mk_list_each_of (struct driver_quote, q, &h->quotes, node) {
        mk_witness_cancel(h->of->network->witness, &q->order);
        driver_quote_free(q);
    }
    mk_witness_unwatch(&h->evidence);
    mk_later_cancel(&h->notice);
    mk_notes_close(h->notes);
    mk_list_del(&h->driven);
}
