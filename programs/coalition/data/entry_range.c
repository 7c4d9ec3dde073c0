/* entry_range.c - `coalition get` for a range of an ordered map. It reads proven pages, and
 * downloads no copy. */
#include "csv.h"
#include "entry.h"
#include "proof_file.h"

#include <mosaik/read_transaction.h>

#include <inttypes.h>
#include <string.h>

struct range_listing {
    struct entry_call *call;
    struct mk_bond *bond;
    struct mk_scan *scan; /* NULL while one page may be enough */
    uint64_t least;       /* the version that includes every finished write */
    struct mk_range_request request;
    struct mk_range_page page; /* the last */
    struct mk_arena page_mem;
    uint64_t count, first_version;
    json_t *entries; /* with --json */
};

/** As for a key's proof, a certificate that will be kept should be recent. */
static bool range_read_recent(struct range_listing *l, struct mk_arena *arena)
{
    const struct entry_call *c = l->call;
    struct mk_range_request recent = l->request;

    recent.max_age_ms = ENTRY_RECENT_MS;
    recent.timeout_ms = (uint32_t)mk_min(left_until(c->deadline) / 2 + 1, ENTRY_RENEW_MS);
    return c->proof != NULL && c->reach.max_age_ms == 0 && !c->stale &&
           mk_range_read_wait(l->bond, &l->page, c->spec, &recent, arena, NULL) == 0;
}

static int range_read_page(struct range_listing *l, struct mk_arena *arena)
{
    struct entry_call *c = l->call;
    struct mk_fault fault = {{0}};
    int rv = 0;

    if (!range_read_recent(l, arena)) {
        l->request.timeout_ms = left_until(c->deadline);
        rv = l->scan != NULL
                 ? mk_scan_read_wait(l->scan, &l->page, &l->request, arena, &fault)
                 : mk_range_read_wait(l->bond, &l->page, c->spec, &l->request, arena, &fault);
    }
    if (rv == MK_ESTALE && l->least > 0 && c->reach.max_age_ms == 0)
        return complain_from(STATUS_TIMEOUT, &fault, "%s; --stale reads what one member has",
                             fault.text);
    if (rv != 0)
        return entry_complain(c, rv, &fault);
    if (l->page.version < l->least)
        return complain(STATUS_TIMEOUT,
                        "the member that answers has version %" PRIu64 " of %" PRIu64
                        "; --stale takes that",
                        l->page.version, l->least);
    return 0;
}

static void range_print_page(struct range_listing *l)
{
    if (l->call->csv && l->count <= l->page.entries.n)
        csv_export_header(l->call->spec);
    for (size_t i = 0; i < l->page.entries.n; i++) {
        const struct collection_entry e = {.key = l->page.entries.v[i].key,
                                           .value = l->page.entries.v[i].value};

        if (l->entries != NULL)
            json_array_append_new(l->entries, collection_entry_json(l->call->spec, &e));
        else
            entry_print_line(l->call, &e, &l->page_mem);
    }
}

static void range_warn_of_change(const struct range_listing *l)
{
    const struct mk_fault *why = mk_scan_why_not_held(l->scan);

    complain_from(STATUS_DONE, why,
                  "the map changed during the listing, from version %" PRIu64 " to %" PRIu64 "%s%s",
                  l->first_version, l->page.version,
                  why != NULL ? ", because no read transaction held it: " : "",
                  why != NULL ? why->text : "");
}

static void range_print_end(struct range_listing *l)
{
    const struct mk_range_page *p = &l->page;
    json_t *o;

    if (p->version != l->first_version)
        range_warn_of_change(l);
    if (l->entries == NULL) {
        if (p->more)
            complain(STATUS_DONE, "more entries follow; add --after with the last key for those");
        return;
    }
    o = json_pack("{s:O, s:I, s:I, s:b}", "entries", l->entries, "version", (json_int_t)p->version,
                  "time_ms", (json_int_t)p->time_ms, "more", p->more);
    if (p->version != l->first_version)
        json_object_set_new(o, "first_version", json_integer((json_int_t)l->first_version));
    if (p->more) {
        const struct mk_str next =
            datum_word(l->call->spec->key, p->entries.v[p->entries.n - 1].key, &l->page_mem);

        json_object_set_new(o, "next", json_stringn(next.p, next.n));
    }
    print_json(o);
}

/* A scan takes a page that ends at --limit for the first of several, and begins a transaction. So
 * a limit that may fit one page is tried without it. */
static int range_read_next(struct range_listing *l, struct mk_arena *arena)
{
    const uint64_t limit = l->call->keys.limit;

    if (l->scan == NULL && limit > 0 && limit <= MK_RANGE_ENTRIES_MAX) {
        const int status = range_read_page(l, arena);

        if (status != 0 || !l->page.more || l->page.entries.n == limit)
            return status;
    }
    if (l->scan == NULL)
        mk_scan_open(l->bond, &l->scan, l->call->spec);
    return range_read_page(l, arena);
}

static int range_list_pages(struct range_listing *l)
{
    struct entry_call *c = l->call;
    const uint64_t limit = c->keys.limit;

    do {
        struct mk_arena next_mem = {0};
        const int status = range_read_next(l, &next_mem);

        mk_arena_done(&l->page_mem); /* only now, since it held the request's bounds */
        l->page_mem = next_mem;
        if (status != 0)
            return status;
        if (l->count == 0)
            l->first_version = l->page.version;
        if (c->csv && l->page.version != l->first_version)
            return complain(STATUS_TIMEOUT,
                            "the export is incomplete: the map has changed, and no read "
                            "transaction held it; try again, or export the whole map");
        l->count += l->page.entries.n;
        range_print_page(l);
        l->request.range = l->page.next;
        l->request.range.limit = limit > 0 ? (uint32_t)(limit - l->count) : 0;
        c->deadline = deadline_in(c->reach.timeout_ms); /* --timeout is for each page */
    } while (l->page.more && l->count != limit);
    range_print_end(l);
    return 0;
}

static int range_prove_page(struct range_listing *l)
{
    struct entry_call *c = l->call;
    int status = range_read_page(l, &l->page_mem);

    if (status != 0)
        return status;
    if (l->page.more && l->page.entries.n != c->keys.limit)
        return complain(STATUS_USAGE,
                        "one proof holds only the first %zu entries of this range; give --limit "
                        "%zu, and prove the next page with --after",
                        l->page.entries.n, l->page.entries.n);
    status = proof_file_keep(c->proof, l->page.proof, &c->bound.reference, &c->agent.arena);
    if (status != 0 || strcmp(c->proof, "-") == 0)
        return status;
    l->first_version = l->page.version;
    range_print_page(l);
    range_print_end(l);
    return 0;
}

int entry_list_range(struct entry_call *c)
{
    struct range_listing l = {
        .call = c, .request = {.max_age_ms = c->reach.max_age_ms, .with_proof = c->proof != NULL}};
    int status = key_range_parse(&l.request.range, &c->keys, c->spec->key, &c->agent.arena);

    if (status == 0)
        status = entry_begin_read(c, NULL, &l.bond, &l.least);
    if (status != 0)
        return status;
    l.entries = c->words.json ? json_array() : NULL;
    status = c->proof != NULL ? range_prove_page(&l) : range_list_pages(&l);
    mk_scan_close(l.scan);
    json_decref(l.entries);
    mk_arena_done(&l.page_mem);
    return status;
}
