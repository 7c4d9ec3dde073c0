/* registry.c - see registry.h. */
#include "relay/registry.h"
#include "chains/ssz.h"
#include "relay/boost.h"
#include "relay/roots.h"
#include "web/http.h"

#define VERIFIED_AT_ONCE 4u
#define AHEAD_MAX_S 10u

MK_STRUCT_DEFINE(relay_registration, "ValidatorRegistration", RELAY_REGISTRATION_TABLE)
MK_STRUCT_DEFINE(relay_registered, "SignedValidatorRegistration", RELAY_REGISTERED_TABLE)

struct registry_batch {
    struct mk_list node;
    struct mk_http_asked *asked;
    json_t *list;
    size_t next;
    struct mk_fault fault; /* of the first that was refused; the others still count */
};

/** True if it took the time of a verification. */
static bool registry_take(struct relay_registry *r, const json_t *j, struct mk_fault *reterr)
{
    struct relay_registered new = {0};
    const struct relay_registered *old;
    struct mk_id root;

    if (lattice_json_read(&new, &relay_registered_type, j, LATTICE_BEACON, NULL, reterr) != 0)
        return false;
    old = coa_table_find(&r->validators, &new.message.pubkey);
    if (old != NULL && old->message.timestamp >= new.message.timestamp)
        return false;
    root = relay_root(&(struct relay_hasher){0}, RELAY_REGISTRATION, json_object_get(j, "message"));
    root = relay_signing_root(root, SIGNER_DOMAIN_BUILDER, r->genesis_fork, MK_ZERO_ID);
    if (new.message.timestamp > mk_host_time_ms(r->host) / 1000 + AHEAD_MAX_S)
        mk_fault(reterr, 0, "timestamp: it is in the future");
    else if (old == NULL && r->validators.n >= RELAY_REGISTRATIONS_MAX)
        mk_fault(reterr, 0, "%u validators are registered already", RELAY_REGISTRATIONS_MAX);
    else if (!relay_verifies(&new.message.pubkey, root, &new.signature))
        mk_fault(reterr, 0, "signature: not that of 0x%s", MK_HEX(&new.message.pubkey));
    else
        coa_table_put(&r->validators, &new);
    return true;
}

static void registry_free(struct registry_batch *b)
{
    mk_list_del(&b->node);
    json_decref(b->list);
    mk_free(b);
}

static void registry_work(struct mk_timer *t)
{
    struct relay_registry *r = mk_container_of(t, struct relay_registry, timer);
    struct mk_env *loop = mk_host_loop(r->host);
    struct registry_batch *b;

    if (mk_list_empty(&r->batches))
        return;
    b = mk_container_of(r->batches.next, struct registry_batch, node);
    for (unsigned n = 0; n < VERIFIED_AT_ONCE && b->next < json_array_size(b->list); b->next++)
        n += registry_take(r, json_array_get(b->list, b->next),
                           b->fault.text[0] == 0 ? &b->fault : NULL);
    if (b->next == json_array_size(b->list)) {
        relay_answer(b->asked, b->fault.text[0] == 0 ? RELAY_OK : RELAY_BAD_REQUEST, b->fault.text);
        registry_free(b);
    }
    mk_timer_start(loop, t, mk_now(loop) + MK_MS);
}

void relay_registry_open(struct relay_registry *r, struct mk_host *host, struct relay_fork fork)
{
    *r = (struct relay_registry){host, fork, .timer.cb = registry_work};
    r->validators.type = &relay_registered_type;
    r->validators.key_size = sizeof(struct mk_b48);
    mk_list_init(&r->batches);
}

void relay_registry_add(struct relay_registry *r, struct mk_http_asked *a, json_t *list)
{
    struct mk_env *loop = mk_host_loop(r->host);
    struct registry_batch *b;

    if (!json_is_array(list)) {
        relay_answer(a, RELAY_BAD_REQUEST, "expected a list of signed registrations");
        return;
    }
    b = mk_alloc(sizeof *b);
    b->asked = a;
    b->list = json_incref(list);
    mk_list_add_tail(&r->batches, &b->node);
    mk_timer_start(loop, &r->timer, mk_now(loop));
}

void relay_registry_gone(struct relay_registry *r, const struct mk_http_asked *a)
{
    mk_list_each_of (struct registry_batch, b, &r->batches, node) {
        if (a == NULL || b->asked == a)
            registry_free(b);
    }
}

void relay_registry_close(struct relay_registry *r)
{
    if (r->host != NULL)
        relay_registry_gone(r, NULL);
    mk_timer_stop(&r->timer);
    coa_table_clear(&r->validators);
}
