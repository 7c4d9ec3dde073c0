/* take.c - what a journal's reader makes of a host's answer (reader.h). */
#include "node/journal/reader.h"

#include "node/client/carried.h"

#include <mosaik/values.h>

#include <string.h>

#define TAKE_IDLE_PAGES_MAX 4096u /* an honest host has one for each gap or rotation */

/* --- the rosters ------------------------------------------------------------------------------ */

/* The bond may know later rosters than this host admits, and notices a second chain of them. */
static int take_join_rosters(const struct mk_bond *b, struct mk_journal_lineage *io,
                             struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_roster_change *v;
    size_t n = 0;

    for (size_t i = 0; i < io->changes.n; i++) {
        if (io->changes.v[i].roster.epoch > b->component.roster.epoch &&
            mk_reader_learn(b->memory, &io->changes.v[i], reterr) != 0)
            return MK_ESIGNATURE;
    }
    v = mk_arena_take(arena, mk_reader_epoch(b->memory) * sizeof *v);
    for (uint64_t epoch = b->component.roster.epoch + 1; epoch <= mk_reader_epoch(b->memory);
         epoch++)
        mk_datum_copy(&v[n++], &mk_roster_change_type, mk_reader_change(b->memory, epoch), arena);
    io->changes = (struct mk_carry_changes){v, n};
    return 0;
}

/* An anchor that cannot look back begins with its own deployment. */
static void take_skip_ancestors(struct mk_journal_reader *r, const struct mk_journal_lineage *l)
{
    const struct mk_id *first = &r->check.committees.v[0].first.deployment;

    if (r->check.at.place.deployment != 0 || mk_lineage_find(l, first) == 0)
        return;
    r->check.at = mk_cursor_at(first, (struct mk_block_point){0}, &r->check.ends);
    r->place = r->check.at.place;
}

static int take_lineage(struct mk_journal_reader *r, struct mk_bytes pc, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_journal_lineage *l =
        mk_decode_in(&arena, &mk_journal_lineage_type, mk_arena_bytes(&arena, pc));
    struct mk_committees committees;
    int rv = 0;

    if (l == NULL || (r->read_folder == NULL && !mk_id_eq(&l->deployment, &r->anchor.deployment))) {
        mk_arena_done(&arena);
        return mk_fault(reterr, MK_ESIGNATURE, "its rosters are malformed");
    }
    if (r->bond != NULL)
        rv = take_join_rosters(r->bond, l, &arena, reterr);
    if (rv == 0)
        rv = mk_lineage_verify(&committees, l, &r->anchor, &arena, reterr);
    if (rv != 0) {
        mk_arena_done(&arena);
        return rv;
    }
    mk_arena_done(&r->lineage_mem);
    r->lineage_mem = arena;
    r->lineage = mk_hash(pc);
    r->check.committees = committees;
    take_skip_ancestors(r, l);
    if (r->bond != NULL) /* a cursor or a search may pass over the markers */
        mk_carried_doubt(r->bond);
    return 0;
}

/* --- records ---------------------------------------------------------------------------------- */

struct take_search {
    struct mk_bytes key;
    bool is_found;
};

static void take_compare_key(void *arg, const struct mk_bytes *key)
{
    struct take_search *s = arg;

    s->is_found |= key == NULL || mk_bytes_eq(*key, s->key);
}

static bool take_is_wanted(const struct mk_journal_reader *r, const struct mk_journal_change *c)
{
    struct take_search search = {r->key.v};

    if (!mk_id_eq(&c->surface, &r->surface.v) || c->is_marker)
        return false;
    if (r->key.some)
        mk_commit_each_key(c->payload, take_compare_key, &search);
    return !r->key.some || search.is_found;
}

static void take_select(struct mk_journal_reader *r)
{
    struct mk_journal_record *v = (void *)r->records.p;
    size_t kept = 0;

    for (size_t i = 0; i < r->records.n / sizeof *v; i++) {
        struct mk_journal_change *changes = (struct mk_journal_change *)v[i].changes;
        size_t n = 0;

        for (size_t k = 0; k < v[i].n_changes; k++) {
            if (take_is_wanted(r, &changes[k]))
                changes[n++] = changes[k];
        }
        v[i].n_changes = n;
        if (n > 0)
            v[kept++] = v[i];
    }
    r->records.n = kept * sizeof *v;
}

/* A bond that sends no commands hears of a rotation in no other way. */
static void take_note_rotation(struct mk_journal_reader *r)
{
    const struct mk_journal_record *v = (const void *)r->records.p;

    for (size_t i = 0; r->bond != NULL && i < r->records.n / sizeof *v; i++) {
        if (v[i].n_changes > 0 && v[i].changes->is_marker &&
            mk_id_eq(&v[i].deployment, &r->anchor.deployment) &&
            mk_marker_carries(v[i].changes->payload))
            r->awaits_successor = mk_carried_expect(r->bond);
    }
}

static bool take_refuses_gap(struct mk_journal_reader *r, uint64_t missing)
{
    if (r->accepts_gap)
        return false;
    r->hosts[r->current].state = MK_HOST_HAS_GAP;
    r->hosts[r->current].lacks = missing;
    return true;
}

/* Nothing shows what is missing if a deployment ends before its markers, and the reader cannot go
 * back to it. So it first asks whether another host has more of it. */
static bool take_leaves_early(const struct mk_journal_check *c, const struct mk_block_head *h)
{
    return !c->is_selection && c->knows_ends && !mk_check_is_retired(c) &&
           c->at.place.deployment != mk_short_id(&h->deployment);
}

/* Returns how many it has taken. It stops before a later gap, which other hosts may not have. */
static size_t take_blocks(struct mk_journal_reader *r, struct mk_reader *in)
{
    struct mk_fault why = {"a block is malformed"};
    size_t n = 0;
    int rv = 0;

    while (in->n > 0 && rv == 0) {
        const struct mk_bytes bytes = mk_read_sized(in);
        struct mk_journal_block b;
        uint64_t missing;

        rv = in->failed ? MK_EMALFORMED : mk_block_open(&b, bytes, &r->answer_mem);
        if (rv != 0)
            break;
        missing = r->check.is_selection ? 0 : mk_check_gap(&r->check, &b.head);
        if ((missing > 0 || take_leaves_early(&r->check, &b.head)) &&
            (n > 0 || take_refuses_gap(r, missing)))
            break;
        rv = mk_check_block(&r->check, &r->records, &b, &r->answer_mem, &why);
        if (rv != 0)
            break;
        n++;
        mk_journal_note_progress(r);
        r->page.missing += missing;
        if (r->took != NULL)
            r->took(r->took_arg, &b, missing > 0);
    }
    if (rv != 0)
        mk_journal_fail_host(r, rv == MK_ECONFLICT ? rv : MK_ESIGNATURE, why.text);
    return n;
}

/* --- pages ------------------------------------------------------------------------------------ */

static void take_begin_page(struct mk_journal_reader *r)
{
    mk_buf_clear(&r->records);
    mk_arena_done(&r->answer_mem);
    r->n_given = 0;
    r->page = (struct mk_journal_page){.host = r->hosts[r->current].peer};
}

static void take_end_page(struct mk_journal_reader *r, bool more)
{
    r->had_gap |= r->page.missing > 0;
    r->page.more = more;
    r->page.is_complete = !more && r->is_complete && !r->had_gap && r->page.behind == 0;
    if (r->page.missing == 0)
        r->page.resumes_ms = 0;
    mk_cursor_print(r->page.cursor, &r->check.at);
    if (!more)
        mk_journal_forget_ends(r);
    r->has_page = r->has_begun = true;
}

void mk_journal_take_end(struct mk_journal_reader *r, uint64_t behind)
{
    take_begin_page(r);
    r->page.behind = behind;
    take_end_page(r, /* more= */ false);
}

/* The committee's answers say nothing of unsigned commands that have made no change. */
static bool take_has_more(const struct mk_journal_reader *r)
{
    if (r->read_folder != NULL || r->awaits_successor)
        return true;
    return mk_journal_shortfall(r) > 0 ||
           ((!r->is_complete || r->check.ends.receipts == 0) &&
            mk_place_precedes(r->check.committees, r->place, r->hosts[r->current].end));
}

/* The host has nothing after the reader's place. */
static void take_nothing(struct mk_journal_reader *r, const struct mk_journal_answer *a)
{
    const struct mk_journal_place at = r->check.is_selection ? r->place : r->check.at.place;
    const uint64_t read = at.deployment == mk_short_id(&r->anchor.deployment) ? at.point.count : 0;
    uint64_t behind = mk_sub_sat(a->present.count, read);

    if (r->read_folder == NULL && (r->is_complete || r->step.wait_ms > 0))
        behind = mk_journal_shortfall(r);
    if (!r->check.knows_ends && !r->check.is_selection && read > a->present.count) {
        mk_journal_fail_host(r, MK_ECONFLICT, "it ends before the cursor");
    } else if (behind > 0) {
        r->hosts[r->current].state = MK_HOST_IS_BEHIND;
        r->hosts[r->current].lacks = behind;
    } else if (mk_journal_may_end(r)) {
        mk_journal_take_end(r, 0);
        if (r->step.wait_ms > 0) /* or a host that has stopped would keep a follower waiting */
            r->current = (r->current + 1) % r->n_hosts;
    }
}

static void take_answer(struct mk_journal_reader *r, const struct mk_journal_answer *a,
                        struct mk_reader *blocks)
{
    const struct mk_committees all = r->check.committees;
    const bool knew_ends = r->check.knows_ends, has_blocks = blocks->n > 0;
    const struct mk_journal_place was = r->place;
    struct mk_journal_host *host = &r->hosts[r->current];
    size_t n;

    if (host->end.deployment == 0)
        host->end = (struct mk_journal_place){mk_short_id(&r->anchor.deployment), a->present};
    if (r->check.is_selection && a->missing > 0 && take_refuses_gap(r, a->missing))
        return;
    n = take_blocks(r, blocks);
    if (has_blocks && n == 0)
        return;
    if (n > 0)
        r->place = r->check.at.place;
    if (blocks->n == 0 && r->hosts[r->current].state != MK_HOST_FAILED &&
        mk_committees_rank(all, a->next.deployment) != SIZE_MAX &&
        mk_place_precedes(all, r->place, a->next))
        r->place = a->next;
    r->idle_pages = n > 0 ? 0 : r->idle_pages + 1;
    if (!mk_place_precedes(all, was, r->place) && knew_ends == r->check.knows_ends) {
        r->idle_pages = 0;
        if (r->hosts[r->current].state != MK_HOST_FAILED)
            take_nothing(r, a);
        return;
    }
    if (r->idle_pages > TAKE_IDLE_PAGES_MAX) {
        r->place = r->check.at.place;
        r->idle_pages = 0;
        mk_journal_fail_host(r, MK_ESIGNATURE, "its search does not end");
        return;
    }
    if (r->check.is_selection)
        r->page.missing = a->missing;
    r->page.resumes_ms = a->resumes_ms;
    take_note_rotation(r);
    if (r->surface.some)
        take_select(r);
    take_end_page(r, take_has_more(r) || !mk_journal_may_end(r));
}

void mk_journal_take(struct mk_journal_reader *r)
{
    const uint64_t asked_of = r->place.deployment;
    struct mk_fault why = {"its answer is malformed"};
    struct mk_journal_answer a;
    struct mk_reader in;
    int rv;

    take_begin_page(r);
    mk_buf_done(&r->answer);
    r->answer = r->incoming;
    r->incoming = (struct mk_buf){0};
    in = (struct mk_reader){r->answer.p, r->answer.n};
    rv = mk_decode(&a, &mk_journal_answer_type, mk_read_sized(&in), NULL, NULL);
    if (rv == 0 && (a.lineage.n > 0 || r->check.committees.n == 0))
        rv = take_lineage(r, a.lineage, &why);
    if (rv != 0)
        mk_journal_fail_host(r, rv == MK_EREFUSED ? MK_ECONFLICT : MK_ESIGNATURE, why.text);
    else if (mk_committees_rank(r->check.committees, r->place.deployment) == SIZE_MAX)
        mk_journal_fail_host(r, MK_ECONFLICT, "the cursor is of another service or deployment");
    else if (r->place.deployment == asked_of)
        take_answer(r, &a, &in);
}
