/* transaction.c - a read transaction. Its request stays open, and `cancel` ends it. */
#include "browser/request.h"

#include <internal/cause.h>

#include <inttypes.h>

struct browser_transaction {
    struct browser_request r;
    struct mk_read_beginning beginning;
    struct browser_held held;
    bool follows; /* it was begun for live data, with: */
    struct mk_read_change change;
    uint64_t asked_ns, waits_ns; /* the latter: until when it waits for that change */
};

static struct browser_transaction *transaction_of(struct browser_request *r)
{
    return mk_container_of(r, struct browser_transaction, r);
}

int browser_find_transaction(struct browser_request *r, struct browser_held *ret)
{
    struct browser_request *holder = browser_find_request(r->client, r->transaction);

    if (holder == NULL || holder->op != &browser_read_op || holder->component != r->component ||
        transaction_of(holder)->held.transaction == NULL) {
        mk_fault_for(&r->fault, MK_ESTALE, MK_CAUSE_TRANSACTION_ENDED,
                     "this read transaction was ended; await each read before its end");
        return MK_ESTALE;
    }
    *ret = transaction_of(holder)->held;
    return 0;
}

int browser_join_transaction(struct browser_request *r, const json_t *json)
{
    if (web_has(json, "transaction") &&
        (!web_get_u64(&r->transaction, json, "transaction") || r->transaction == 0))
        return mk_fault(&r->fault, MK_EINVALID, "transaction: expected the id of a `read`");
    return 0;
}

/* A copy of a map then leaves a member that withholds such a version. */
static void transaction_expect_versions(struct browser_transaction *d, struct mk_read_versions v)
{
    const struct mk_bond *b = d->r.component->bond;

    for (size_t i = 0; i < v.n; i++)
        mk_acks_record(b->component.acks, b->network->env, &v.v[i].surface, v.v[i].version,
                       d->asked_ns);
}

static void transaction_begun_cb(struct mk_read_beginning *x, int status,
                                 struct mk_read_transaction *t, const struct mk_fault *fault)
{
    struct browser_transaction *d = mk_container_of(x, struct browser_transaction, beginning);
    struct mk_buf members = {0};

    d->held.transaction = t;
    if (status != 0) {
        browser_fail(&d->r, status, fault);
        return;
    }
    if (d->follows)
        transaction_expect_versions(d, mk_read_moment(t)->versions);
    browser_put_versions(&d->r, &members, mk_read_moment(t)->versions);
    browser_put_proof(&members, mk_read_moment(t)->proof);
    browser_emit(&d->r,
                 "\"type\":\"begun\",%s\"entry\":\"%" PRIu64 "\",\"time_ms\":\"%" PRIu64 "\"",
                 mk_buf_text(&members), mk_read_moment(t)->entry, mk_read_moment(t)->time_ms);
    mk_buf_done(&members);
}

static int transaction_advance(struct browser_request *r)
{
    struct browser_transaction *d = transaction_of(r);
    const uint32_t ms = browser_left_ms(r);
    int rv;

    if (d->held.transaction != NULL || d->beginning.impl != NULL)
        return 0;
    if (ms == 0 || browser_is_hopeless(r))
        return browser_explain_wait(r);
    if (!browser_is_ready(r))
        return 0;
    d->asked_ns = browser_now(r);
    d->change.wait_ms = (uint32_t)(mk_sub_sat(d->waits_ns, d->asked_ns) / MK_MS);
    rv = mk_read_begin(r->component->bond, &d->beginning,
                       &(struct mk_read_request){mk_min(ms, r->timeout_ms), d->held.with_proofs,
                                                 d->follows ? &d->change : NULL});
    if (rv == MK_ENOTSUP)
        return mk_fault_for(&r->fault, rv, MK_CAUSE_NOT_CERTIFIED,
                            "no read transaction is possible, because replicas hold none");
    return rv;
}

static void transaction_stop(struct browser_request *r)
{
    struct browser_transaction *d = transaction_of(r);

    mk_read_beginning_cancel(&d->beginning);
    mk_read_end(d->held.transaction);
    d->held.transaction = NULL;
}

static int transaction_read_change(struct browser_transaction *d, const json_t *change)
{
    struct browser_request *r = &d->r;
    const struct browser_component *k = r->component;
    const json_t *versions = json_object_get(change, "versions");
    struct mk_read_version *v = mk_arena_take(&r->arena, (k->n_surfaces + 1) * sizeof *v);
    const uint64_t wait_ms = web_get_number(change, "wait_ms");
    size_t n = 0;

    if (!json_is_object(change) || wait_ms > MK_READ_WAIT_MAX_MS || d->held.with_proofs)
        return mk_fault(&r->fault, MK_EINVALID,
                        "change: expected {versions, entry, wait_ms}, a wait of at most a minute, "
                        "and no proof");
    for (const struct mk_surface_spec *s = k->surfaces; s < k->surfaces + k->n_surfaces; s++) {
        if (web_get_u64(&v[n].version, versions, s->name))
            v[n++].surface = mk_surface_id(s, &k->bond->reference.stable_id);
    }
    d->follows = true;
    d->change.versions = (struct mk_read_versions){v, n};
    (void)web_get_u64(&d->change.after_entry, change, "entry"); /* it is optional */
    d->waits_ns = browser_now(r) + wait_ms * MK_MS;
    r->deadline_ns += wait_ms * MK_MS;
    return 0;
}

static int transaction_start(struct browser_request *r, const json_t *json)
{
    struct browser_transaction *d = transaction_of(r);
    int rv = browser_find_component(r, json);

    d->beginning.cb = transaction_begun_cb;
    if (rv == 0)
        rv = browser_read_flag(r, &d->held.with_proofs, json, "proof");
    if (rv == 0 && web_has(json, "change"))
        rv = transaction_read_change(d, json_object_get(json, "change"));
    return rv;
}

const struct browser_op browser_read_op = {.name = "read",
                                           .fields = BROWSER_FIELDS("role", "proof", "change"),
                                           .size = sizeof(struct browser_transaction),
                                           .start = transaction_start,
                                           .advance = transaction_advance,
                                           .stop = transaction_stop};
