/* registry.c - see registry.h. */
#include "relay/registry.h"
#include "chains/ssz.h"
#include "relay/boost.h"
#include "relay/roots.h"
#include "web/http.h"

#include <string.h>

#define VERIFIED_AT_ONCE 4u
#define ABANDONED_MAX 1024u /* batches whose callers have hung up */
#define AHEAD_MAX_S 10u

MK_STRUCT_DEFINE(relay_registration, "ValidatorRegistration", RELAY_REGISTRATION_TABLE)
MK_STRUCT_DEFINE(relay_registered, "SignedValidatorRegistration", RELAY_REGISTERED_TABLE)

struct registry_ssz {
    uint8_t fee_recipient[20], gas_limit[8], timestamp[8], pubkey[48], signature[96];
};
_Static_assert(sizeof(struct registry_ssz) == 180, "a SignedValidatorRegistration");

struct registry_batch {
    struct mk_list node;
    struct mk_http_asked *asked; /* NULL: the caller has hung up */
    struct relay_registered *v;
    size_t n, next;
    struct mk_fault fault; /* of the first that was refused; the others still count */
};

static struct mk_fault *registry_first_fault(struct registry_batch *b)
{
    return b->fault.text[0] == 0 ? &b->fault : NULL;
}

static void registry_read_json(struct registry_batch *b, struct mk_bytes body)
{
    json_t *list = relay_json_of(&(struct mk_http_message){.body = body});
    struct mk_buf valid = {0};

    if (!json_is_array(list))
        mk_fault(&b->fault, 0, "expected a list of signed registrations");
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct relay_registered one = {0};

        if (lattice_json_read(&one, &relay_registered_type, json_array_get(list, i), LATTICE_BEACON,
                              NULL, registry_first_fault(b)) == 0)
            mk_buf_put(&valid, &one, sizeof one);
    }
    b->v = (struct relay_registered *)valid.p;
    b->n = valid.n / sizeof *b->v;
    json_decref(list);
}

static uint64_t registry_number(const uint8_t bytes[8])
{
    uint64_t number = 0;

    for (size_t i = 0; i < sizeof number; i++)
        number |= (uint64_t)bytes[i] << 8 * i;
    return number;
}

static void registry_read_ssz(struct registry_batch *b, struct mk_bytes body)
{
    const struct registry_ssz *from = (const struct registry_ssz *)body.p;

    if (body.n % sizeof *from != 0) {
        mk_fault(&b->fault, 0, "expected signed registrations in SSZ, of 180 bytes each");
        return;
    }
    b->n = body.n / sizeof *from;
    b->v = mk_alloc((b->n + 1) * sizeof *b->v);
    for (struct relay_registered *to = b->v; to < b->v + b->n; to++, from++) {
        memcpy(&to->message.fee_recipient, from->fee_recipient, sizeof from->fee_recipient);
        to->message.gas_limit = registry_number(from->gas_limit);
        to->message.timestamp = registry_number(from->timestamp);
        memcpy(&to->message.pubkey, from->pubkey, sizeof from->pubkey);
        memcpy(&to->signature, from->signature, sizeof from->signature);
    }
}

/** True if it took the time of a verification. */
static bool registry_take(struct relay_registry *r, const struct relay_registered *new,
                          struct mk_fault *reterr)
{
    const struct relay_registration *m = &new->message;
    const struct relay_registered *old = coa_table_find(&r->validators, &m->pubkey);
    struct mk_id root;

    if (old != NULL && old->message.timestamp >= m->timestamp)
        return false;
    root = SIGNER_SSZ_CONTAINER(signer_ssz_merkleize(MK_ID_BYTES(&m->fee_recipient), 0),
                                signer_ssz_number(m->gas_limit), signer_ssz_number(m->timestamp),
                                signer_ssz_merkleize(MK_ID_BYTES(&m->pubkey), 0));
    root = relay_signing_root(root, SIGNER_DOMAIN_BUILDER, r->genesis_fork, MK_ZERO_ID);
    if (m->timestamp > mk_host_time_ms(r->host) / 1000 + AHEAD_MAX_S)
        mk_fault(reterr, 0, "timestamp: it is in the future");
    else if (old == NULL && r->validators.n >= RELAY_REGISTRATIONS_MAX)
        mk_fault(reterr, 0, "%u validators are registered already", RELAY_REGISTRATIONS_MAX);
    else if (!relay_verifies(&m->pubkey, root, &new->signature))
        mk_fault(reterr, 0, "signature: not that of 0x%s", MK_HEX(&m->pubkey));
    else
        coa_table_put(&r->validators, new);
    return true;
}

static void registry_free(struct registry_batch *b)
{
    mk_list_del(&b->node);
    mk_free(b->v);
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
    for (unsigned n = 0; n < VERIFIED_AT_ONCE && b->next < b->n; b->next++)
        n += registry_take(r, &b->v[b->next], registry_first_fault(b));
    if (b->next < b->n) { /* batches take turns, so a short one does not wait for a long one */
        mk_list_del(&b->node);
        mk_list_add_tail(&r->batches, &b->node);
    } else {
        if (b->asked != NULL)
            relay_answer(b->asked, b->fault.text[0] == 0 ? RELAY_OK : RELAY_BAD_REQUEST,
                         b->fault.text);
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

void relay_registry_add(struct relay_registry *r, struct mk_http_asked *a, struct mk_bytes body,
                        bool is_ssz)
{
    struct mk_env *loop = mk_host_loop(r->host);
    struct registry_batch *b = mk_alloc(sizeof *b);

    b->asked = a;
    if (is_ssz)
        registry_read_ssz(b, body);
    else
        registry_read_json(b, body);
    mk_list_add_tail(&r->batches, &b->node);
    mk_timer_start(loop, &r->timer, mk_now(loop));
}

void relay_registry_gone(struct relay_registry *r, const struct mk_http_asked *a)
{
    struct registry_batch *left = NULL;
    size_t batches = 0, registrations = 0;

    mk_list_each_of (struct registry_batch, b, &r->batches, node) {
        if (b->asked == a) {
            b->asked = NULL;
            left = b;
        }
        batches += b->asked == NULL;
        registrations += b->asked == NULL ? b->n : 0;
    }
    if (left != NULL && (batches > ABANDONED_MAX || registrations > RELAY_REGISTRATIONS_MAX))
        registry_free(left);
}

void relay_registry_close(struct relay_registry *r)
{
    if (r->host != NULL) {
        mk_list_each_of (struct registry_batch, b, &r->batches, node)
            registry_free(b);
    }
    mk_timer_stop(&r->timer);
    coa_table_clear(&r->validators);
}
