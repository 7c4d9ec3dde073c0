/* read.c - one key, in a read transaction, or else at the confirmed version or a later one. */
#include "browser/request.h"

#include "collections/view.h"

#include <inttypes.h>

struct browser_read {
    struct browser_request r;
    struct mk_get get;
    bool is_reading;
    struct mk_key_reading held; /* in its place, in a transaction */
    struct mk_bytes key;        /* of a set: the element */
};

static struct browser_read *read_of(struct browser_request *r)
{
    return mk_container_of(r, struct browser_read, r);
}

static void read_finish(struct browser_request *r, const struct mk_read_entry *e)
{
    struct mk_buf result = {0};
    int rv = 0;

    mk_bond_remember(r->component->bond, false);
    mk_buf_printf(&result, "{\"present\":%s,", e->present ? "true" : "false");
    if (e->present)
        rv = browser_put_value(r, &result, "value", r->surface->value, e->value);
    if (rv != 0 && r->is_lenient) {
        mk_buf_put_str(&result, "\"unfit\":1,");
        rv = 0;
    }
    browser_put_proof(&result, e->proof);
    mk_buf_printf(&result, "\"version\":\"%" PRIu64 "\"}", e->version);
    browser_finish(r, rv, &result);
}

static void read_cb(struct mk_get *g, int status, struct mk_bytes value,
                    const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct browser_request *r = &mk_container_of(g, struct browser_read, get)->r;

    read_of(r)->is_reading = false;
    /* The bond has moved, or the reader has stopped insisting on the version: begin again. */
    if (status == MK_ECANCELED ||
        (c != NULL && (!browser_is_confirmed(r) || c->head.index < r->confirmed.version))) {
        r->confirmed.asked_ns = 0;
        return;
    }
    if (c == NULL || (status != 0 && status != MK_ENOTFOUND)) {
        browser_fail(r, status, fault);
        return;
    }
    if (status == 0 && r->surface->kind == MK_SURFACE_QUEUE)
        mk_ranked_read(value, &value);
    read_finish(r, &(struct mk_read_entry){status == 0, value, c->head.index});
}

/* If the bond has moved, the next attempt says that the transaction has ended. */
static void read_held_cb(struct mk_key_reading *reading, int status,
                         const struct mk_read_entry *entry, const struct mk_fault *fault)
{
    struct browser_request *r = &mk_container_of(reading, struct browser_read, held)->r;

    if (status == 0)
        read_finish(r, entry);
    else if (status != MK_ECANCELED)
        browser_fail(r, status, fault);
}

static int read_ask_held(struct browser_read *d, uint32_t ms)
{
    struct browser_request *r = &d->r;
    struct browser_held in;
    const int rv = browser_find_transaction(r, &in);

    d->held.cb = read_held_cb;
    return rv != 0
               ? rv
               : mk_read_lookup(in.transaction, &d->held, r->surface,
                                &(struct mk_key_request){d->key, ms, in.with_proofs}, &r->fault);
}

static int read_advance(struct browser_request *r)
{
    struct browser_read *d = read_of(r);
    const struct mk_bond *b = r->component->bond;
    const uint32_t ms = browser_left_ms(r);
    struct mk_id surface, element;
    int rv;

    if (d->is_reading || d->held.impl != NULL)
        return 0;
    if (ms == 0)
        return browser_explain_wait(r);
    if (r->transaction != 0)
        return read_ask_held(d, ms);
    if (!browser_is_confirmed(r)) {
        browser_confirm(r);
        return 0;
    }
    surface = mk_surface_id(r->surface, &b->reference.stable_id);
    d->get = (struct mk_get){.cb = read_cb, .order = mk_surface_order(r->surface)};
    rv = mk_client_get(
        b->client, &d->get, &surface,
        r->surface->kind == MK_SURFACE_SET ? mk_element_key(&element, d->key) : d->key, 0, ms);
    d->is_reading = rv == 0;
    return rv;
}

static void read_stop(struct browser_request *r)
{
    if (read_of(r)->is_reading)
        mk_client_cancel_get(&read_of(r)->get);
    read_of(r)->is_reading = false;
    mk_key_reading_cancel(&read_of(r)->held);
}

static int read_start(struct browser_request *r, const json_t *json)
{
    struct browser_read *d = read_of(r);
    int rv = browser_find_surface(r, json);

    if (rv == 0)
        rv = browser_join_transaction(r, json);
    if (rv == 0)
        rv = browser_read_flag(r, &r->is_lenient, json, "lenient");
    if (rv != 0 || r->surface->kind == MK_SURFACE_CELL || r->surface->kind == MK_SURFACE_ONCE)
        return rv;
    if (r->surface->kind == MK_SURFACE_SET)
        return browser_read_key(r, &d->key, r->surface->value, json);
    if (r->surface->key == NULL)
        return mk_fault(&r->fault, MK_EINVALID, "%s is a %s; it has no keys", r->surface->name,
                        mk_surface_kind_name(r->surface->kind));
    return browser_read_key(r, &d->key, r->surface->key, json);
}

const struct browser_op browser_get_op = {
    .name = "get",
    .fields = BROWSER_FIELDS("role", "surface", "key", "transaction", "lenient"),
    .size = sizeof(struct browser_read),
    .start = read_start,
    .advance = read_advance,
    .stop = read_stop};
