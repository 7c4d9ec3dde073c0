/* ranges.c - see the header. The last pages of each map are kept, so that a ref in them can still
 * be verified and cited after the map has changed. */
#include "gateway/calls/ranges.h"
#include "gateway/calls/rollback.h"
#include "gateway/calls/surfaces.h"
#include "gateway/calls/transactions.h"

#include <internal/assert.h>
#include <mosaik/consistency.h>
#include <mosaik/range_read.h>

#include <inttypes.h>

#define RANGES_KEPT 16u
#define RANGES_POLL_MS 500u
#define RANGES_RECENT_MS 7000u /* members renew a head that is read every 5 s */

struct ranges_page {
    struct mk_buf proof; /* of mosaik/range_read.h; empty: none */
    struct mk_head head;
    bool more;
    unsigned members;
};

struct door_kept_pages {
    struct ranges_page v[RANGES_KEPT];
    unsigned next;
};

struct ranges_read {
    struct ranges_read *next;
    struct mk_range_reading reading;
    struct door_call *call;
    struct door_surface *surface;
    struct mk_id question; /* the hash of the range */
    uint64_t version;      /* the least; in a transaction, its own */
    bool is_held, done;
    int status;
    struct mk_fault fault;
    struct ranges_page page;
};

struct ranges_state {
    struct ranges_read *reads;
};

static void ranges_state_done(void *arg)
{
    struct ranges_state *s = arg;

    while (s->reads != NULL) {
        struct ranges_read *r = s->reads;

        s->reads = r->next;
        mk_range_reading_cancel(&r->reading);
        mk_buf_done(&r->page.proof);
        mk_free(r);
    }
}

DOOR_CALL_STATE(ranges_state, ranges_state_done)

/* --- the pages that are kept ------------------------------------------------------------------ */

/* A call that polls reads the same page again and again, and must not displace the others. */
static void ranges_keep(struct door_surface *s, const struct ranges_page *page)
{
    const struct mk_bytes proof = mk_buf_bytes(&page->proof);
    struct ranges_page *slot;

    if (s->pages == NULL)
        s->pages = mk_alloc(sizeof *s->pages);
    for (size_t i = 0; i < RANGES_KEPT; i++) {
        if (mk_bytes_eq(mk_buf_bytes(&s->pages->v[i].proof), proof))
            return;
    }
    slot = &s->pages->v[s->pages->next++ % RANGES_KEPT];
    mk_buf_done(&slot->proof);
    *slot = (struct ranges_page){.head = page->head, .more = page->more, .members = page->members};
    mk_buf_put(&slot->proof, proof.p, proof.n);
}

void door_ranges_forget(struct door_surface *s)
{
    for (size_t i = 0; s->pages != NULL && i < RANGES_KEPT; i++)
        mk_buf_done(&s->pages->v[i].proof);
    mk_free(s->pages);
    s->pages = NULL;
}

bool door_range_was_read(const struct door_surface *s, uint64_t index, const struct mk_id *commit)
{
    for (size_t i = 0; s->pages != NULL && i < RANGES_KEPT; i++) {
        const struct ranges_page *p = &s->pages->v[i];

        if (p->proof.n > 0 && p->head.index == index && mk_id_eq(&p->head.commit, commit))
            return true;
    }
    return false;
}

static struct door_range ranges_decode(const struct ranges_page *page, struct mk_arena *arena)
{
    struct mk_page_proof p = {0};

    MK_MUST(
        mk_page_proof_decode(&p, mk_arena_bytes(arena, mk_buf_bytes(&page->proof)), arena, NULL));
    return (struct door_range){
        .proof = {mk_answer_proof_Range, .u.range = {.record = p.record,
                                                     .chain = {p.chain.v, p.chain.n},
                                                     .certificate = p.certificate,
                                                     .range = p.range,
                                                     .page = p.page,
                                                     .count = (uint32_t)p.page.entries.n}},
        .more = page->more,
        .members = page->members};
}

/* --- reading ---------------------------------------------------------------------------------- */

static void ranges_read_cb(struct mk_range_reading *reading, int status,
                           const struct mk_range_page *page, const struct mk_fault *fault)
{
    struct ranges_read *r = mk_container_of(reading, struct ranges_read, reading);
    struct mk_arena arena = {0};

    r->done = true;
    r->status = status;
    if (status == 0) {
        r->page = (struct ranges_page){.more = page->more, .members = page->members};
        mk_buf_put(&r->page.proof, page->proof.p, page->proof.n);
        r->page.head = ranges_decode(&r->page, &arena).proof.u.range.certificate.head;
        ranges_keep(r->surface, &r->page);
    } else {
        r->fault = *fault;
    }
    mk_arena_done(&arena);
    mk_later(r->call->door->loop, &r->call->task);
}

/* Through a single member or a replica, only a recent certificate shows that a majority lives. */
static void ranges_send(struct ranges_read *r, const struct mk_range *range)
{
    const struct door_surface *s = r->surface;
    struct mk_range_request request = {
        .range = *range, .timeout_ms = r->call->timeout_ms, .with_proof = true};
    struct mk_bond_status bond;

    mk_bond_status(s->component->bond, &bond);
    if (2 * bond.linked <= bond.members)
        request.max_age_ms = RANGES_RECENT_MS;
    if (r->version > 0)
        mk_bond_expect(s->component->bond, &s->id, r->version);
    r->status = mk_range_read(s->component->bond, &r->reading, &s->spec, &request);
    mk_fault(&r->fault, r->status, "%s", mk_strerror(r->status));
}

static void ranges_send_in(struct ranges_read *r, const struct mk_range *range,
                           struct mk_read_transaction *t)
{
    const struct mk_range_request request = {
        .range = *range, .timeout_ms = r->call->timeout_ms, .with_proof = true};

    r->status = mk_read_range(t, &r->reading, &r->surface->spec, &request, &r->fault);
}

/* A page that was read outside a transaction counts in one of the same version. */
static bool ranges_serves(const struct ranges_read *r, uint64_t version, bool is_held)
{
    return (r->is_held == is_held && r->version == version) ||
           (is_held && r->done && r->status == 0 && r->page.head.index == version);
}

/* The call's read of that page once it is done, else NULL. t may be NULL. */
static const struct ranges_read *ranges_need(struct door_call *c, struct door_surface *s,
                                             const struct mk_range *range, uint64_t version,
                                             struct mk_read_transaction *t)
{
    const struct mk_id question = mk_hash(mk_encode_in(&c->arena, &mk_range_type, range));
    struct ranges_state *state = ranges_state(c);
    struct ranges_read *r = state->reads;

    while (r != NULL && !(r->surface == s && ranges_serves(r, version, t != NULL) &&
                          mk_id_eq(&r->question, &question)))
        r = r->next;
    if (r == NULL) {
        if (!door_need_bond(c, s->component))
            return NULL;
        r = mk_alloc(sizeof *r);
        *r = (struct ranges_read){.next = state->reads,
                                  .reading.cb = ranges_read_cb,
                                  .call = c,
                                  .surface = s,
                                  .question = question,
                                  .version = version,
                                  .is_held = t != NULL};
        state->reads = r;
        if (t != NULL)
            ranges_send_in(r, range, t);
        else
            ranges_send(r, range);
        r->done = r->status != 0;
    }
    return r->done ? r : NULL;
}

static bool ranges_take(struct door_call *c, struct door_range *ret, const struct ranges_read *r)
{
    if (r == NULL)
        return false;
    if (r->status != 0)
        return door_fail_read(c, r->surface->component, r->status, &r->fault);
    r->surface->component->refuses_reads = false;
    *ret = ranges_decode(&r->page, &c->arena);
    return true;
}

bool door_need_range(struct door_call *c, struct door_range *ret, struct door_surface *s,
                     const struct mk_range *range, uint64_t version)
{
    return ranges_take(c, ret, ranges_need(c, s, range, version, NULL));
}

bool door_need_range_in(struct door_call *c, struct door_range *ret, struct door_surface *s,
                        const struct mk_range *range, struct mk_read_transaction *t,
                        bool *ret_has_ended)
{
    uint64_t version = UINT64_MAX; /* if t has none, the read says why */
    const struct ranges_read *r;

    (void)mk_read_version_of(t, &version, &s->spec);
    r = ranges_need(c, s, range, version, t);
    if (r == NULL || r->status == 0 || ret_has_ended == NULL ||
        mk_cause_of(r->status, &r->fault) != MK_CAUSE_TRANSACTION_ENDED)
        return ranges_take(c, ret, r);
    *ret_has_ended = true;
    return false;
}

static bool ranges_sort_key(struct door_call *c, struct mk_sort_key *ret,
                            const struct door_surface *s, struct mk_bytes key)
{
    return mk_sort_key_of(ret, s->spec.key, key, NULL) == 0 ||
           door_fail(c, "argument", "key: as the entries of %s show it, and up to 500 bytes",
                     s->name);
}

bool door_need_range_entry(struct door_call *c, struct door_range *ret, struct door_surface *s,
                           struct mk_bytes key, uint64_t version)
{
    struct mk_range range = {0};
    struct mk_sort_key place;

    if (!ranges_sort_key(c, &place, s, key))
        return false;
    mk_range_narrow(&range, MK_RANGE_PREFIX, &place, &c->arena);
    return door_need_range(c, ret, s, &range, version);
}

void door_range_poll(struct door_call *c)
{
    if (!door_every(c, RANGES_POLL_MS))
        return;
    ranges_state_done(ranges_state(c));
    mk_later(c->door->loop, &c->task);
}

/* --- refs ------------------------------------------------------------------------------------- */

static bool ranges_is_at(const struct mk_head *head, const struct door_ref *ref)
{
    return head->index == ref->index && door_ref_names(ref, &head->commit);
}

/** False: the key is not NULL, and not in the page. */
static bool ranges_show_only(struct mk_answer_range *io, const struct mk_bytes *key)
{
    io->count = 0;
    for (size_t i = 0; key != NULL && i < io->page.entries.n; i++) {
        if (mk_bytes_eq(io->page.entries.v[i].key, *key)) {
            io->first = (uint32_t)i;
            io->count = 1;
        }
    }
    return key == NULL || io->count > 0;
}

bool door_find_range(struct door_call *c, struct door_range *ret, struct door_surface *s,
                     const struct door_ref *ref, const char *name, const struct mk_bytes *key)
{
    static const struct mk_range nothing = {.to.some = true};
    const struct mk_head *head = &ret->proof.u.range.certificate.head;

    if (!door_rollback_check(c, s->component))
        return false;
    for (size_t i = 0; s->pages != NULL && i < RANGES_KEPT; i++) {
        if (s->pages->v[i].proof.n == 0 || !ranges_is_at(&s->pages->v[i].head, ref))
            continue;
        *ret = ranges_decode(&s->pages->v[i], &c->arena);
        if (ranges_show_only(&ret->proof.u.range, key))
            return true;
    }
    if (key != NULL ? !door_need_range_entry(c, ret, s, *key, 0)
                    : !door_need_range(c, ret, s, &nothing, 0))
        return false;
    if (ranges_is_at(head, ref))
        return true;
    if (head->index > ref->index)
        return door_fail(c, "stale", "%s: %s has changed since, and that state is not kept", name,
                         s->name);
    if (head->index == ref->index)
        return door_fail(c, "not_found", "%s: #%" PRIu64 " of %s has another check", name,
                         ref->index, s->name);
    if (!door_before(c, c->timeout_ms / 2)) /* the member may only be behind */
        return door_fail(c, "not_found", "%s: %s ends at #%" PRIu64, name, s->name, head->index);
    door_range_poll(c);
    return false;
}
