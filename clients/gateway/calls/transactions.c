/* transactions.c - see the header. */
#include "gateway/calls/transactions.h"
#include "gateway/calls/rollback.h"
#include "gateway/calls/surfaces.h"

#include <mosaik/crypto.h>

#define TRANSACTIONS_ID_BYTES 16u

struct transactions_slot {
    struct mk_read_transaction *transaction; /* NULL: the slot is free */
    struct mk_id name;                       /* of transactions_name() */
    struct mk_id holder;                     /* of transactions_holder() */
    uint64_t used_ns;
    struct mk_timer idle;
};

struct door_transactions {
    struct transactions_slot slots[DOOR_TRANSACTIONS_MAX];
};

/* --- beginning -------------------------------------------------------------------------------- */

struct transactions_beginning {
    struct mk_read_beginning beginning;
    struct door_call *call; /* NULL until it has begun */
    struct door_begun result;
};

static void transactions_beginning_done(void *arg)
{
    struct transactions_beginning *b = arg;

    mk_read_beginning_cancel(&b->beginning);
    mk_read_end(b->result.transaction);
}

DOOR_CALL_STATE(transactions_beginning, transactions_beginning_done)

static void transactions_begun_cb(struct mk_read_beginning *x, int status,
                                  struct mk_read_transaction *t, const struct mk_fault *fault)
{
    struct transactions_beginning *b = mk_container_of(x, struct transactions_beginning, beginning);

    b->result = (struct door_begun){t, status, *fault};
    mk_later(b->call->door->loop, &b->call->task);
}

struct door_begun *door_transaction_begin(struct door_call *c, const struct door_component *k,
                                          const struct mk_read_request *request)
{
    struct transactions_beginning *b = transactions_beginning(c);

    if (b->call == NULL) {
        b->call = c;
        b->beginning.cb = transactions_begun_cb;
        b->result.status = mk_read_begin(k->bond, &b->beginning, request);
        if (b->result.status == MK_ENOTSUP)
            mk_fault_for(&b->result.fault, MK_ENOTSUP, MK_CAUSE_NOT_CERTIFIED,
                         "no read transaction is possible, because replicas hold none");
        else
            mk_fault(&b->result.fault, 0, "%s", mk_strerror(b->result.status));
    }
    return b->beginning.impl == NULL ? &b->result : NULL;
}

/* --- those of callers ------------------------------------------------------------------------- */

/* A hash is compared, so the time of a search says nothing about an id. */
static struct mk_id transactions_name(const struct door_call *c, const struct door_component *k,
                                      struct mk_str id)
{
    const struct mk_id scope = mk_derive(&k->reference.stable_id, mk_str_of(c->request->caller));

    return mk_derive(&scope, id);
}

static struct mk_id transactions_holder(const struct door_call *c)
{
    return mk_id_of_text(mk_str_of(c->request->caller));
}

static struct transactions_slot *transactions_slots(struct door *d)
{
    if (d->transactions == NULL)
        d->transactions = mk_alloc(sizeof *d->transactions);
    return d->transactions->slots;
}

static struct transactions_slot *transactions_find(struct door *d, const struct mk_id *name)
{
    struct transactions_slot *slots = transactions_slots(d);

    for (size_t i = 0; i < DOOR_TRANSACTIONS_MAX; i++) {
        if (slots[i].transaction != NULL && mk_id_eq(&slots[i].name, name))
            return &slots[i];
    }
    return NULL;
}

static size_t transactions_count(const struct transactions_slot *slots, const struct mk_id *holder)
{
    size_t n = 0;

    for (size_t i = 0; i < DOOR_TRANSACTIONS_MAX; i++)
        n += slots[i].transaction != NULL && mk_id_eq(&slots[i].holder, holder);
    return n;
}

/* A free slot, or else one of the caller that has most, so that no caller can shut the others out.
 * NULL: nobody has more than this caller would. */
static struct transactions_slot *transactions_room_for(const struct door_call *c)
{
    struct transactions_slot *slots = transactions_slots(c->door), *chosen = NULL;
    const struct mk_id holder = transactions_holder(c);
    size_t most = transactions_count(slots, &holder) + 1;

    for (size_t i = 0; i < DOOR_TRANSACTIONS_MAX; i++) {
        const size_t n = transactions_count(slots, &slots[i].holder);

        if (slots[i].transaction == NULL)
            return &slots[i];
        if (n > most || (n == most && chosen != NULL && slots[i].used_ns < chosen->used_ns)) {
            chosen = &slots[i];
            most = n;
        }
    }
    return chosen;
}

static void transactions_free(struct transactions_slot *slot)
{
    mk_timer_stop(&slot->idle);
    mk_read_end(slot->transaction);
    slot->transaction = NULL;
}

static void transactions_idle_cb(struct mk_timer *t)
{
    transactions_free(mk_container_of(t, struct transactions_slot, idle));
}

static struct mk_read_transaction *transactions_use(struct door *d, struct transactions_slot *slot)
{
    slot->used_ns = mk_now(d->loop);
    slot->idle.cb = transactions_idle_cb;
    mk_timer_start(d->loop, &slot->idle, slot->used_ns + DOOR_TRANSACTION_IDLE_NS);
    return slot->transaction;
}

static void transactions_fail_full(struct door_call *c)
{
    door_fail(c, "refused",
              "%u read transactions are open; end each with DELETE when you have read, or it "
              "stays for a minute",
              DOOR_TRANSACTIONS_MAX);
    door_blame(c, MK_CAUSE_BUSY);
    web_set_number(json_object_get(c->result, "error"), "retry_s", 1);
}

struct mk_read_transaction *door_transaction_open(struct door_call *c, const char **ret_id,
                                                  struct door_component *k, bool with_proof)
{
    struct transactions_slot *slot = transactions_room_for(c);
    uint8_t id[TRANSACTIONS_ID_BYTES];
    struct door_begun *begun;

    if (slot == NULL) {
        transactions_fail_full(c);
        return NULL;
    }
    if (!door_need_bond(c, k))
        return NULL;
    begun = door_transaction_begin(c, k, &(struct mk_read_request){c->timeout_ms, with_proof});
    if (begun == NULL ||
        (begun->status != 0 && !door_fail_read(c, k, begun->status, &begun->fault)))
        return NULL;
    mk_entropy(c->door->loop, id, sizeof id);
    *ret_id = mk_arena_hex(&c->arena, id, sizeof id);
    transactions_free(slot);
    slot->name = transactions_name(c, k, mk_str_of(*ret_id));
    slot->holder = transactions_holder(c);
    slot->transaction = begun->transaction;
    begun->transaction = NULL;
    return transactions_use(c->door, slot);
}

struct mk_read_transaction *door_need_transaction(struct door_call *c,
                                                  const struct door_component *k, struct mk_str id)
{
    const struct mk_id name = transactions_name(c, k, id);
    struct transactions_slot *slot = transactions_find(c->door, &name);

    if (slot != NULL)
        return transactions_use(c->door, slot);
    door_fail(c, "stale",
              "transaction: it has ended, was idle for a minute, or is of another role or token; "
              "begin another, and read everything again");
    door_blame(c, MK_CAUSE_TRANSACTION_ENDED);
    return NULL;
}

void door_transaction_end(struct door_call *c, const struct door_component *k, struct mk_str id)
{
    const struct mk_id name = transactions_name(c, k, id);
    struct transactions_slot *slot = transactions_find(c->door, &name);

    if (slot != NULL)
        transactions_free(slot);
}

void door_transactions_close(struct door *d)
{
    for (size_t i = 0; d->transactions != NULL && i < DOOR_TRANSACTIONS_MAX; i++)
        transactions_free(&d->transactions->slots[i]);
    mk_free(d->transactions);
    d->transactions = NULL;
}

/* --- reading ---------------------------------------------------------------------------------- */

bool door_fail_read(struct door_call *c, struct door_component *k, int err,
                    const struct mk_fault *fault)
{
    /* The code `stale` would say that somebody else has changed the map. */
    const bool is_behind =
        err == MK_ESTALE && mk_cause_of(err, fault) != MK_CAUSE_TRANSACTION_ENDED;

    door_rollback_note(k, err, fault);
    return door_rollback_check(c, k) &&
           door_fail_by(c, k, is_behind ? MK_EUNREACHABLE : err, fault);
}

struct transactions_lookup {
    struct mk_key_reading reading;
    struct door_call *call; /* NULL until it has begun */
    int status;
    struct mk_fault fault;
    struct mk_buf proof;
};

static void transactions_lookup_done(void *arg)
{
    struct transactions_lookup *l = arg;

    mk_key_reading_cancel(&l->reading);
    mk_buf_done(&l->proof);
}

DOOR_CALL_STATE(transactions_lookup, transactions_lookup_done)

static void transactions_entry_cb(struct mk_key_reading *r, int status,
                                  const struct mk_read_entry *entry, const struct mk_fault *fault)
{
    struct transactions_lookup *l = mk_container_of(r, struct transactions_lookup, reading);

    l->status = status;
    if (status == 0)
        mk_buf_put(&l->proof, entry->proof.p, entry->proof.n);
    else
        l->fault = *fault;
    mk_later(l->call->door->loop, &l->call->task);
}

bool door_need_entry_in(struct door_call *c, struct mk_answer_proof *ret, struct door_surface *s,
                        struct mk_bytes key, struct mk_read_transaction *t)
{
    struct transactions_lookup *l = transactions_lookup(c);
    struct mk_page_entry entry;
    struct mk_proof p = {0};

    if (l->call == NULL) {
        l->call = c;
        l->reading.cb = transactions_entry_cb;
        l->status = mk_read_lookup(t, &l->reading, &s->spec,
                                   &(struct mk_key_request){key, c->timeout_ms, true}, &l->fault);
    }
    if (l->reading.impl != NULL)
        return false;
    if (l->status == 0)
        l->status = mk_proof_decode(&p, mk_buf_bytes(&l->proof), &c->arena, &l->fault);
    if (l->status != 0)
        return door_fail_read(c, s->component, l->status, &l->fault);
    entry = (struct mk_page_entry){p.key, p.stored, p.path};
    *ret = (struct mk_answer_proof){
        mk_answer_proof_Entries,
        .u.entries = {.stable_id = p.stable_id,
                      .record = p.record,
                      .chain = {p.chain.v, p.chain.n},
                      .certificate = p.certificate,
                      .entries = {mk_arena_copy(&c->arena, &entry, sizeof entry), 1}}};
    return true;
}
