/* transaction.c - a read transaction. Its request stays open, and `cancel` ends it. */
#include "browser/request.h"

#include <internal/cause.h>

#include <inttypes.h>

struct browser_transaction {
    struct browser_request r;
    struct mk_read_beginning beginning;
    struct browser_held held;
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

static void transaction_begun_cb(struct mk_read_beginning *x, int status,
                                 struct mk_read_transaction *t, const struct mk_fault *fault)
{
    struct browser_transaction *d = mk_container_of(x, struct browser_transaction, beginning);
    struct mk_buf proof = {0};

    d->held.transaction = t;
    if (status != 0) {
        browser_fail(&d->r, status, fault);
        return;
    }
    browser_put_proof(&proof, mk_read_moment(t)->proof);
    browser_emit(&d->r,
                 "\"type\":\"begun\",%s\"entry\":\"%" PRIu64 "\",\"time_ms\":\"%" PRIu64 "\"",
                 mk_buf_text(&proof), mk_read_moment(t)->entry, mk_read_moment(t)->time_ms);
    mk_buf_done(&proof);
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
    rv = mk_read_begin(r->component->bond, &d->beginning,
                       &(struct mk_read_request){ms, d->held.with_proofs});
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

static int transaction_start(struct browser_request *r, const json_t *json)
{
    struct browser_transaction *d = transaction_of(r);
    const int rv = browser_find_component(r, json);

    d->beginning.cb = transaction_begun_cb;
    return rv != 0 ? rv : browser_read_flag(r, &d->held.with_proofs, json, "proof");
}

const struct browser_op browser_read_op = {.name = "read",
                                           .fields = BROWSER_FIELDS("role", "proof"),
                                           .size = sizeof(struct browser_transaction),
                                           .start = transaction_start,
                                           .advance = transaction_advance,
                                           .stop = transaction_stop};
