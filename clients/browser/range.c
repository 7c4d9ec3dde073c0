/* range.c - the pages of a range. Outside a read transaction, the first is of the confirmed version
 * or a later one, and mk_scan keeps the others at that version. */
#include "browser/request.h"

#include <mosaik/range.h>

#include <inttypes.h>

struct browser_range {
    struct browser_request r;
    struct mk_range range; /* what is still to be read */
    struct mk_arena bounds;
    uint64_t left;    /* of the limit */
    uint64_t version; /* of the last page */
    bool has_given, is_reading;
    bool needs_scan; /* one page may not be enough */
    struct mk_scan *scan;
    struct mk_range_reading reading;
};

static struct browser_range *ranges_of(struct browser_request *r)
{
    return mk_container_of(r, struct browser_range, r);
}

static void ranges_stop(struct browser_request *r)
{
    struct browser_range *d = ranges_of(r);

    mk_range_reading_cancel(&d->reading);
    mk_scan_close(d->scan);
    d->scan = NULL;
    d->is_reading = false;
}

static void ranges_done(struct browser_request *r)
{
    ranges_stop(r);
    mk_arena_done(&ranges_of(r)->bounds);
}

static void ranges_put_change(const struct browser_range *d, struct mk_buf *out)
{
    const struct mk_fault *why = d->scan != NULL ? mk_scan_why_not_held(d->scan) : NULL;

    mk_buf_put_str(out, "\"changed\":");
    mk_print_json_str(out, mk_str_of(why != NULL ? why->text : "no read transaction held it"));
    mk_buf_put_u8(out, ',');
}

static int ranges_give(struct browser_range *d, const struct mk_range_page *page)
{
    struct browser_request *r = &d->r;
    struct mk_buf out = {0};
    size_t unfit = 0;
    int rv = 0;

    if (d->has_given && page->version != d->version)
        ranges_put_change(d, &out);
    browser_put_proof(&out, page->proof);
    mk_buf_put_str(&out, "\"entries\":[");
    for (size_t i = 0; rv == 0 && i < page->entries.n; i++) {
        const struct mk_range_entry *e = &page->entries.v[i];
        const size_t before = out.n;

        mk_buf_put_str(&out, i > unfit ? ",{" : "{");
        rv = browser_put_entry(r, &out, &e->key, &e->value);
        out.p[out.n - 1] = '}'; /* for the last comma */
        if (rv != 0 && r->is_lenient) {
            out.n = before;
            unfit++;
            rv = 0;
        }
    }
    if (rv == 0)
        browser_emit(r, "\"type\":\"page\",%s],\"version\":\"%" PRIu64 "\",\"unfit\":%zu",
                     mk_buf_text(&out), page->version, unfit);
    mk_buf_done(&out);
    d->has_given = true;
    d->version = page->version;
    return rv;
}

/* False: the first page must be read again. */
static bool ranges_accept_first(struct browser_range *d, const struct mk_range_page *page)
{
    struct browser_request *r = &d->r;

    if (!browser_is_confirmed(r) || page->version < r->confirmed.version) {
        r->confirmed.asked_ns = 0;
        return false;
    }
    if (d->needs_scan || !page->more || page->entries.n == d->left)
        return true;
    d->needs_scan = true; /* its size has cut it short */
    return false;
}

static void ranges_go_on(struct browser_range *d, const struct mk_range_page *page)
{
    struct browser_request *r = &d->r;

    mk_arena_done(&d->bounds);
    mk_datum_copy(&d->range, &mk_range_type, &page->next, &d->bounds);
    r->deadline_ns = browser_now(r) + r->timeout_ms * MK_MS;
}

static void ranges_cb(struct mk_range_reading *reading, int status,
                      const struct mk_range_page *page, const struct mk_fault *fault)
{
    struct browser_range *d = mk_container_of(reading, struct browser_range, reading);
    struct browser_request *r = &d->r;

    d->is_reading = false;
    if (status == MK_ECANCELED)
        return; /* the bond has moved, so it is asked for again */
    if (status != 0) {
        browser_fail(r, status, fault);
        return;
    }
    if (r->transaction == 0 && !d->has_given && !ranges_accept_first(d, page)) {
        ranges_stop(r);
        return;
    }
    mk_bond_remember(r->component->bond, false);
    status = ranges_give(d, page);
    d->left -= page->entries.n;
    if (status != 0)
        browser_fail(r, status, &r->fault);
    else if (page->more && d->left > 0)
        ranges_go_on(d, page);
    else
        browser_succeed(r, json_pack("{s:b}", "more", page->more));
}

static int ranges_ask(struct browser_range *d, uint32_t ms)
{
    struct browser_request *r = &d->r;
    struct mk_range_request request = {.range = d->range, .timeout_ms = ms};
    struct browser_held in;
    int rv;

    request.range.limit = (uint32_t)mk_min(d->left, MK_RANGE_ENTRIES_MAX);
    if (r->transaction == 0 && !d->needs_scan)
        return mk_range_read(r->component->bond, &d->reading, r->surface, &request);
    if (r->transaction == 0) {
        if (d->scan == NULL)
            mk_scan_open(r->component->bond, &d->scan, r->surface);
        return mk_scan_read(d->scan, &d->reading, &request);
    }
    rv = browser_find_transaction(r, &in);
    if (rv != 0)
        return rv;
    request.with_proof = in.with_proofs;
    return mk_read_range(in.transaction, &d->reading, r->surface, &request, &r->fault);
}

static int ranges_advance(struct browser_request *r)
{
    struct browser_range *d = ranges_of(r);
    const uint32_t ms = browser_left_ms(r);
    int rv;

    if (d->is_reading)
        return 0;
    if (ms == 0)
        return browser_explain_wait(r);
    /* A later page needs it only from another deployment. */
    if (r->transaction == 0 && !browser_is_confirmed(r)) {
        browser_confirm(r);
        return 0;
    }
    rv = ranges_ask(d, ms);
    d->is_reading = rv == 0;
    return rv;
}

static int ranges_start(struct browser_request *r, const json_t *json)
{
    struct browser_range *d = ranges_of(r);
    struct mk_range *range = &d->range;
    int rv = browser_find_surface(r, json);
    uint64_t limit = UINT64_MAX;

    if (rv == 0)
        rv = browser_join_transaction(r, json);
    if (rv != 0)
        return rv;
    if (r->surface->kind != MK_SURFACE_ORDERED)
        return mk_fault(&r->fault, MK_EINVALID, "%s is not an ordered map; watch it instead",
                        r->surface->name);
    if (web_has(json, "limit") && (!web_get_u64(&limit, json, "limit") || limit == 0))
        return mk_fault(&r->fault, MK_EINVALID, "limit: expected a positive whole number");
    d->left = limit;
    d->needs_scan = limit > MK_RANGE_ENTRIES_MAX;
    d->reading.cb = ranges_cb;
    rv = browser_read_flag(r, &range->reverse, json, "reverse");
    if (rv == 0)
        rv = browser_read_flag(r, &r->is_lenient, json, "lenient");
    return rv != 0 ? rv : browser_read_bounds(r, range, json);
}

const struct browser_op browser_range_op = {
    .name = "range",
    .fields = BROWSER_FIELDS("role", "surface", "prefix", "from", "after", "through", "before",
                             "reverse", "limit", "transaction", "lenient"),
    .size = sizeof(struct browser_range),
    .start = ranges_start,
    .advance = ranges_advance,
    .stop = ranges_done};
