/* rest_read.c - an entry, a page of entries, or a page of items. Each answer is made from its proof
 * alone, whether or not the client asks for that. */
#include "gateway/calls/lookups.h"
#include "gateway/calls/scans.h"
#include "gateway/calls/transactions.h"
#include "gateway/data/exact.h"
#include "gateway/protocols/rest.h"

#include <internal/changes.h>
#include <mosaik/base64.h>

#include <inttypes.h>

#define REST_CHECK_BYTES 8u /* of the commit's hash in a stream's `next` */

/* What an answer says beside its proof. */
struct rest_paging {
    const char *next; /* may be NULL */
    bool more;
    uint64_t lost; /* a stream's items that are gone before this page */
    bool changed;  /* the map's page is of another version than the one before */
};

static void rest_read_answer(struct door_call *c, struct door_rest *x,
                             const struct mk_answer_proof *p, struct rest_paging paging)
{
    struct mk_buf *out = &x->body;

    mk_buf_clear(out);
    mk_buf_put_u8(out, '{');
    door_exact_page(out, x->surface, p, x->route.kind == DOOR_ROUTE_ENTRY);
    if (paging.next != NULL)
        mk_buf_printf(out, ",\"next\":\"%s\"", paging.next);
    if (x->route.kind == DOOR_ROUTE_ITEMS)
        mk_buf_printf(out, ",\"more\":%s", paging.more ? "true" : "false");
    if (paging.lost > 0)
        door_reply_field(&x->reply, "Lost-Items",
                         mk_arena_printf(&x->reply.arena, "%" PRIu64, paging.lost));
    if (paging.lost > 0 && !x->route.proof) /* verifiers refuse any further key */
        mk_buf_printf(out, ",\"lost\":\"%" PRIu64 "\"", paging.lost);
    if (paging.changed)
        door_reply_field(&x->reply, "Index-Changed", "true");
    if (paging.changed && !x->route.proof)
        mk_buf_put_str(out, ",\"changed\":true");
    if (x->route.proof) {
        mk_buf_put_str(out, ",\"proof\":\"");
        mk_base64url_put(out, mk_encode_in(&c->arena, &mk_answer_proof_type, p));
        mk_buf_put_u8(out, '"');
    }
    mk_buf_put_str(out, "}\n");
    c->result = json_object();
}

static bool rest_read_need_entry(struct door_call *c, struct door_range *ret, struct door_rest *x,
                                 struct mk_read_transaction *t)
{
    struct door_surface *s = x->surface;

    if (t != NULL)
        return door_need_entry_in(c, &ret->proof, s, x->selection.key, t);
    if (s->spec.kind == MK_SURFACE_ORDERED)
        return door_need_range_entry(c, ret, s, x->selection.key, 0);
    return door_need_current_part(c, s, DOOR_HEAD) &&
           door_lookup_proof(c, s, &ret->proof, x->selection.key);
}

static void rest_read_entry(struct door_call *c, struct door_rest *x, struct mk_read_transaction *t)
{
    struct door_range page;

    if (!rest_read_need_entry(c, &page, x, t))
        return;
    if (door_entry_count(&page.proof) == 0 || !door_entry_at(&page.proof, 0).value.some)
        door_fail(c, "not_found", "the map has no such entry");
    else
        rest_read_answer(c, x, &page.proof, (struct rest_paging){0});
}

static bool rest_read_copy(struct door_call *c, struct door_range *ret, struct door_rest *x,
                           const struct door_cursor *after)
{
    struct door_surface *s = x->surface;
    struct mk_sort_key place = x->selection.after;
    struct mk_bytes key, value, *keys = mk_arena_take(&c->arena, x->route.limit * sizeof *keys);
    struct mk_archive_state *state;
    size_t n = 0, bytes = 0;

    if (!door_need_current(c, s))
        return false;
    state = door_scan_state(c, s, after);
    ret->more = false;
    while (mk_archive_entry_after(state, &place, &key, &value)) {
        if (!door_selection_has(&x->selection, &s->spec, key))
            continue;
        ret->more = n == x->route.limit || bytes >= MK_RANGE_BYTES;
        if (ret->more)
            break;
        keys[n++] = key;
        bytes += key.n + value.n;
    }
    mk_archive_prove_entries(s->archive, state, &ret->proof, keys, n, &c->arena);
    return true;
}

static bool rest_read_need_page(struct door_call *c, struct door_range *ret, struct door_rest *x,
                                const struct door_cursor *after, struct mk_read_transaction *t)
{
    if (t != NULL)
        return door_need_range_in(c, ret, x->surface, &x->selection.range, t, NULL);
    if (x->surface->spec.kind == MK_SURFACE_ORDERED)
        return door_scan_need_page(c, ret, x->surface, &x->selection.range, after);
    return rest_read_copy(c, ret, x, after);
}

/* A cursor has only hex digits and hyphens, since verifiers refuse any other. */
static void rest_read_entries(struct door_call *c, struct door_rest *x,
                              struct mk_read_transaction *t)
{
    const struct door_cursor after = {x->selection.version, x->selection.after};
    struct rest_paging paging = {0};
    struct door_cursor next = {0};
    struct door_range page;

    if (!rest_read_need_page(c, &page, x, &after, t))
        return;
    next.version = mk_answer_certificate(&page.proof)->head.index;
    paging.changed = after.version != UINT64_MAX && after.version != next.version;
    if (page.more) {
        next.place = door_place_of(
            &x->surface->spec, door_entry_at(&page.proof, door_entry_count(&page.proof) - 1).key);
        paging.next =
            mk_arena_printf(&c->arena, "%s-%" PRIu64,
                            mk_arena_hex(&c->arena, next.place.b, next.place.n), next.version);
    }
    if (t != NULL || door_scan_advance(c, x->surface, &after, page.more ? &next : NULL))
        rest_read_answer(c, x, &page.proof, paging);
}

/* Indexes begin again when a deployment begins empty, so a cursor also names its commit. */
static const char *rest_read_cursor(struct door_call *c, const struct mk_archive *a, uint64_t index)
{
    struct mk_id commit;

    if (!mk_archive_item(a, index, NULL, &commit))
        return mk_arena_printf(&c->arena, "%" PRIu64, index);
    return mk_arena_printf(&c->arena, "%" PRIu64 "-%s", index,
                           mk_arena_hex(&c->arena, commit.b, REST_CHECK_BYTES));
}

static bool rest_read_first_index(struct door_call *c, uint64_t *ret, uint64_t *ret_lost,
                                  struct door_rest *x)
{
    const struct mk_archive_status *held;
    struct mk_str check = x->route.after;
    uint64_t after = 0;

    if (check.n > 0 && mk_str_u64(&after, mk_str_cut(&check, '-'), DOOR_INDEX_END) != 0)
        return door_fail(c, "argument", "after: pass an index, or the `next` of the previous page");
    if (!door_need_current_part(c, x->surface, mk_max(after, DOOR_WHOLE)))
        return false;
    held = mk_archive_status(x->surface->archive);
    if (check.n > 0 && after > held->last && door_before(c, c->timeout_ms / 2))
        return false; /* the copy may only be behind */
    *ret_lost = mk_sub_sat(held->first, after + 1);
    if (after > 0 && *ret_lost > 0) {
        door_fail(c, "stale",
                  "after: that item and the next %" PRIu64
                  " are gone; leave it out to read from the oldest",
                  *ret_lost);
        json_object_set_new(json_object_get(c->result, "error"), "lost",
                            json_sprintf("%" PRIu64, *ret_lost));
        return false;
    }
    if (check.n > 0 && !mk_str_is(x->route.after, rest_read_cursor(c, x->surface->archive, after)))
        return door_fail(c, "stale",
                         "after: that item is gone; leave it out to read from the oldest");
    *ret = mk_max(after + 1, held->first);
    return true;
}

/* A proof has consecutive items, so a page ends before an erased one. */
static void rest_read_items(struct door_call *c, struct door_rest *x)
{
    struct mk_answer_proof proof;
    struct mk_bytes payload;
    struct mk_archive *a;
    uint64_t first = 0, lost = 0, end, bytes = 0;

    if (!rest_read_first_index(c, &first, &lost, x))
        return;
    a = x->surface->archive;
    while (mk_archive_is_erased(a, first))
        first++;
    for (end = first; end - first < x->route.limit && bytes < MK_RANGE_BYTES &&
                      mk_archive_item(a, end, &payload, NULL) && !mk_archive_is_erased(a, end);
         end++)
        bytes += payload.n;
    if (end > first)
        mk_archive_prove_items(a, &proof, first, end - 1, &c->arena);
    else
        mk_archive_prove_entries(a, door_present(x->surface), &proof, NULL, 0, &c->arena);
    rest_read_answer(c, x, &proof,
                     (struct rest_paging){rest_read_cursor(c, a, end - 1),
                                          end <= mk_archive_status(a)->last, lost});
}

static void rest_read_step(struct door_call *c)
{
    struct door_rest *x = mk_container_of(c->request, struct door_rest, request);
    struct mk_read_transaction *t = NULL;

    if (x->route.transaction.p != NULL &&
        (t = door_need_transaction(c, x->component, x->route.transaction)) == NULL)
        return;
    if (x->route.kind == DOOR_ROUTE_ENTRY)
        rest_read_entry(c, x, t);
    else if (x->route.kind == DOOR_ROUTE_ENTRIES)
        rest_read_entries(c, x, t);
    else
        rest_read_items(c, x);
}

const struct door_tool door_rest_read = {"read", rest_read_step};
