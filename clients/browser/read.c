/* read.c - one key, or one page of a range, at the confirmed version or a later one. */
#include "browser/request.h"

#include "collections/view.h"

#include <mosaik/range.h>

#include <inttypes.h>

struct browser_read {
    struct browser_request r;
    struct mk_get get;
    bool is_reading;
    struct mk_bytes key;
    struct mk_id element; /* holds the key of a set */
    struct mk_range range;
};

static struct browser_read *read_of(struct browser_request *r)
{
    return mk_container_of(r, struct browser_read, r);
}

static int read_put_entry(struct browser_request *r, struct mk_buf *out, bool present,
                          struct mk_bytes value)
{
    mk_buf_printf(out, "\"present\":%s,", present ? "true" : "false");
    if (present && r->surface->kind == MK_SURFACE_QUEUE)
        mk_ranked_read(value, &value);
    return present ? browser_put_value(r, out, "value", r->surface->value, value) : 0;
}

static int read_put_page(struct browser_request *r, struct mk_buf *out, const struct mk_get *g)
{
    mk_buf_put_str(out, "\"entries\":[");
    for (size_t i = 0; i < g->page->entries.n; i++) {
        const struct mk_range_entry *e = &g->page->entries.v[i];

        mk_buf_put_str(out, i > 0 ? ",{" : "{");
        if (browser_put_value(r, out, "key", r->surface->key, e->key) != 0 ||
            browser_put_value(r, out, "value", r->surface->value, e->value) != 0)
            return MK_EMALFORMED;
        out->p[out->n - 1] = '}'; /* for the last comma */
    }
    mk_buf_printf(out, "],\"more\":%s,", g->more ? "true" : "false");
    return 0;
}

static void read_cb(struct mk_get *g, int status, struct mk_bytes value,
                    const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct browser_request *r = &mk_container_of(g, struct browser_read, get)->r;
    struct mk_buf result = {0};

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
    mk_bond_remember(r->component->bond, false);
    mk_buf_put_u8(&result, '{');
    status = r->op == &browser_range_op ? read_put_page(r, &result, g)
                                        : read_put_entry(r, &result, status == 0, value);
    mk_buf_printf(&result, "\"version\":\"%" PRIu64 "\"}", c->head.index);
    browser_finish(r, status, &result);
}

static int read_advance(struct browser_request *r)
{
    struct browser_read *d = read_of(r);
    const struct mk_bond *b = r->component->bond;
    const uint32_t ms = browser_left_ms(r);
    struct mk_id surface;
    int rv;

    if (d->is_reading)
        return 0;
    if (ms == 0)
        return browser_explain_wait(r);
    if (!browser_is_confirmed(r)) {
        browser_confirm(r);
        return 0;
    }
    surface = mk_surface_id(r->surface, &b->reference.stable_id);
    d->get = (struct mk_get){.cb = read_cb, .order = mk_surface_order(r->surface)};
    rv = r->op == &browser_range_op
             ? mk_client_get_range(b->client, &d->get, &surface, &d->range, 0, ms)
             : mk_client_get(b->client, &d->get, &surface, d->key, 0, ms);
    d->is_reading = rv == 0;
    return rv;
}

static void read_stop(struct browser_request *r)
{
    if (read_of(r)->is_reading)
        mk_client_cancel_get(&read_of(r)->get);
    read_of(r)->is_reading = false;
}

static int read_start_get(struct browser_request *r, const json_t *json)
{
    struct browser_read *d = read_of(r);
    int rv = browser_find_surface(r, json);

    if (rv != 0 || r->surface->kind == MK_SURFACE_CELL || r->surface->kind == MK_SURFACE_ONCE)
        return rv;
    if (r->surface->kind == MK_SURFACE_SET) {
        rv = browser_read_key(r, &d->key, r->surface->value, json);
        d->key = mk_element_key(&d->element, d->key);
        return rv;
    }
    if (r->surface->key == NULL)
        return mk_fault(&r->fault, MK_EINVALID, "%s is a %s; it has no keys", r->surface->name,
                        mk_surface_kind_name(r->surface->kind));
    return browser_read_key(r, &d->key, r->surface->key, json);
}

static int read_start_range(struct browser_request *r, const json_t *json)
{
    static const char *const cuts[] = {[MK_RANGE_PREFIX] = "prefix",
                                       [MK_RANGE_FROM] = "from",
                                       [MK_RANGE_AFTER] = "after",
                                       [MK_RANGE_THROUGH] = "through",
                                       [MK_RANGE_BEFORE] = "before"};
    const json_t *reverse = json_object_get(json, "reverse");
    struct mk_range *range = &read_of(r)->range;
    int rv = browser_find_surface(r, json);
    uint64_t limit = 0;

    if (rv != 0)
        return rv;
    if (r->surface->kind != MK_SURFACE_ORDERED)
        return mk_fault(&r->fault, MK_EINVALID, "%s is not an ordered map; watch it instead",
                        r->surface->name);
    if (web_has(json, "limit") && (!web_get_u64(&limit, json, "limit") || limit == 0))
        return mk_fault(&r->fault, MK_EINVALID, "limit: expected a positive whole number");
    if (reverse != NULL && !json_is_boolean(reverse))
        return mk_fault(&r->fault, MK_EINVALID, "reverse: expected true or false");
    range->limit = (uint32_t)mk_min(limit, MK_RANGE_ENTRIES_MAX);
    range->reverse = json_is_true(reverse);
    for (enum mk_range_cut cut = 0; rv == 0 && cut < MK_COUNT(cuts); cut++) {
        const json_t *bound = json_object_get(json, cuts[cut]);
        struct mk_sort_key key;

        if (bound == NULL)
            continue;
        rv = mk_sort_key_of_json(&key, r->surface->key, browser_text_of(r, bound),
                                 cut == MK_RANGE_PREFIX, &r->fault);
        if (rv == 0)
            mk_range_narrow(range, cut, &key, &r->arena);
    }
    return rv;
}

const struct browser_op browser_get_op = {.name = "get",
                                          .fields = BROWSER_FIELDS("role", "surface", "key"),
                                          .size = sizeof(struct browser_read),
                                          .start = read_start_get,
                                          .advance = read_advance,
                                          .stop = read_stop};
const struct browser_op browser_range_op = {.name = "range",
                                            .fields = BROWSER_FIELDS("role", "surface", "prefix",
                                                                     "from", "after", "through",
                                                                     "before", "reverse", "limit"),
                                            .size = sizeof(struct browser_read),
                                            .start = read_start_range,
                                            .advance = read_advance,
                                            .stop = read_stop};
