/* fill.c - fetches a gap of a node's journal from its fellow members (keeper.h).
 *
 * The blocks are verified as any reader's are, and wait in a folder of their own. They are adopted
 * only once they lead without a gap to this node's next block, so that no liar can leave a stretch
 * which honest journals do not continue. */
#include "node/journal/keeper.h"
#include "node/journal/reader.h"

#include <mosaik/member.h>

#include <stdio.h>

#define FILL_TIMEOUT_MS 60000u
#define FILL_RETRY_NS (2 * MK_S) /* doubles */
#define FILL_DOUBLINGS_MAX 11u
#define FILL_BACKLOG_MAX (4u << 20)
#define FILL_PAUSE_NS (10 * MK_MS)

/** What is fetched of one deployment. */
struct fill_part {
    struct mk_list node;
    struct mk_id deployment;
    struct mk_journal *journal;
};

struct mk_fill {
    struct mk_keeper *keeper;
    struct mk_id deployment; /* of the member that it is for */
    struct mk_journal_gap gap;
    struct mk_journal_reader *reader;
    struct mk_journal_reading reading;
    struct mk_timer timer;
    struct mk_list parts; /* oldest first */
    uint64_t reserve;
    struct mk_cursor end; /* of the last block in them */
    bool has_passed;      /* the end of the gap */
    bool has_arrived, is_spoiled;
    bool doubts_chains, doubts_receipts;
};

static void fill_discard(struct mk_fill *f)
{
    mk_list_each_of (struct fill_part, p, &f->parts, node) {
        size_t n;

        mk_journal_end_segment(p->journal);
        mk_journal_flush(p->journal);
        (void)mk_journal_segments(p->journal, &n);
        if (!mk_env_is_dead(f->keeper->node->env))
            (void)mk_journal_drop(p->journal, n);
        mk_journal_free(p->journal);
        mk_list_del(&p->node);
        mk_free(p);
    }
}

void mk_fill_cancel(struct mk_keeper *k)
{
    struct mk_fill *f = k->fill;

    if (f == NULL)
        return;
    mk_journal_close(f->reader);
    mk_timer_stop(&f->timer);
    fill_discard(f);
    mk_free(f);
    k->fill = NULL;
}

/* NULL: its folder cannot be used. What an earlier attempt left there is deleted. */
static struct mk_journal *fill_journal_of(struct mk_fill *f, const struct mk_id *deployment)
{
    struct fill_part *p = mk_container_of(f->parts.prev, struct fill_part, node);
    struct mk_journal_path folder;
    struct mk_journal *j;
    size_t n;

    if (!mk_list_empty(&f->parts) && mk_id_eq(&p->deployment, deployment))
        return p->journal;
    (void)snprintf(folder.text, sizeof folder.text, MK_JOURNAL_FOLDER "/%s.part",
                   MK_HEX(deployment));
    if (mk_journal_load(f->keeper->node->env, &j, &folder, /* read_only= */ false) != 0)
        return NULL;
    p = mk_alloc(sizeof *p);
    *p = (struct fill_part){.deployment = *deployment, .journal = j};
    mk_list_add_tail(&f->parts, &p->node);
    (void)mk_journal_segments(j, &n);
    return mk_journal_drop(j, n) == 0 ? j : NULL;
}

static struct fill_part *fill_last_part(const struct mk_fill *f)
{
    return mk_list_empty(&f->parts) ? NULL : mk_container_of(f->parts.prev, struct fill_part, node);
}

/* Unsigned commands without a change add nothing to a point's count, so the gap may have some at
 * the very count where it ends. They must not begin a segment: this node's own begins there. */
static bool fill_may_extend(const struct mk_fill *f, const struct mk_block_head *h)
{
    const struct fill_part *last = fill_last_part(f);

    return last != NULL && mk_id_eq(&last->deployment, &h->deployment) && h->receipts == 0 &&
           mk_block_start(h).count == f->gap.to.place.point.count &&
           !mk_journal_segment_is_full(last->journal);
}

/* A successor's blocks vouch neither for its predecessor's receipts nor for the markers. So after
 * a gap, the predecessor's own certificates must show where all of its chains stand. */
static void fill_note_certainty(struct mk_fill *f, const struct mk_block_head *h, bool follows_gap)
{
    const struct mk_journal_check *c = &f->reader->check;
    const size_t rank = mk_committees_rank(c->committees, c->at.place.deployment);

    if (follows_gap)
        f->doubts_chains = f->doubts_receipts =
            c->committees.v[rank - 1].trust.rule != MK_TRUST_ALL;
    f->doubts_receipts &= c->ends.receipts == h->receipts;
    f->doubts_chains &= !mk_check_is_retired(c);
}

static void fill_took(void *arg, const struct mk_journal_block *b, bool follows_gap)
{
    struct mk_fill *f = arg;
    const struct mk_journal_check *c = &f->reader->check;
    const struct mk_journal_place start = {mk_short_id(&b->head.deployment),
                                           {mk_block_start(&b->head).count}};
    const struct mk_journal_place end = {f->gap.to.place.deployment, {f->gap.to.place.point.count}};
    const bool crosses = f->end.place.deployment != start.deployment;
    struct mk_journal *j;

    f->has_arrived |= f->has_passed && (follows_gap || crosses);
    if (f->has_arrived)
        return;
    if (follows_gap || (crosses && (f->doubts_chains || f->doubts_receipts)))
        fill_discard(f);
    fill_note_certainty(f, &b->head, follows_gap);
    f->has_passed = c->has_passed;
    f->has_arrived = !mk_place_precedes(c->committees, start, end) && !fill_may_extend(f, &b->head);
    if (f->has_arrived || !mk_place_precedes(c->committees, f->gap.from.place, c->at.place))
        return;
    j = fill_journal_of(f, &b->head.deployment);
    f->is_spoiled |= j == NULL || mk_journal_append(j, b, f->reserve) != 0;
    f->end = c->at;
}

/* False: it has not moved the cursor. */
static bool fill_check_own_page(struct mk_env *e, struct mk_journal_check *io,
                                struct mk_journals line)
{
    const struct mk_journal_question q = {.after = io->at.place};
    struct mk_page_plan *plan = mk_page_plan_new(e, line, &q);
    struct mk_buf page = {0}, records = {0};
    struct mk_arena arena = {0};
    struct mk_journal_block b;
    struct mk_reader in;

    if (plan != NULL)
        mk_page_plan_read(plan, &page, &(struct mk_journal_answer){0});
    in = (struct mk_reader){page.p, page.n};
    (void)mk_read_sized(&in);
    while (!io->has_passed && mk_block_open(&b, mk_read_sized(&in), &arena) == 0 &&
           mk_check_block(io, &records, &b, &arena, NULL) == 0)
        continue;
    mk_page_plan_free(plan);
    mk_arena_done(&arena);
    mk_buf_done(&records);
    mk_buf_done(&page);
    return mk_place_precedes(io->committees, q.after, io->at.place);
}

/* The last block may reach beyond the gap. Without receipts, a liar could let one surface lag
 * behind in it, and readers could then not go on with this node's own blocks. */
static bool fill_meets_own(const struct mk_fill *f, const struct mk_host *h)
{
    const struct mk_journal_check *theirs = &f->reader->check;
    struct mk_journal_check own = {theirs->receipts, theirs->committees, .at = f->gap.to,
                                   .until = &f->end};
    struct mk_arena arena = {0};
    struct mk_journals line;

    if (f->end.place.deployment != f->gap.to.place.deployment ||
        f->end.place.point.count == f->gap.to.place.point.count)
        return true;
    if (mk_keeper_line(h, &line, &arena)) {
        while (!own.has_passed && mk_place_precedes(own.committees, own.at.place, f->end.place) &&
               fill_check_own_page(h->of->env, &own, line))
            continue;
    }
    mk_arena_done(&arena);
    mk_check_done(&own);
    return own.has_passed;
}

static void fill_conclude(struct mk_fill *f, const struct mk_host *h)
{
    struct mk_kept_journal *own = mk_keeper_of_host(h);
    bool is_filled =
        f->has_passed && !f->is_spoiled && !mk_list_empty(&f->parts) && fill_meets_own(f, h);

    for (struct mk_list *at = f->parts.prev; is_filled && at != &f->parts; at = at->prev) {
        const struct fill_part *p = mk_container_of(at, struct fill_part, node);
        const struct mk_kept_journal *to = mk_keeper_journal(f->keeper, &p->deployment);

        is_filled = to != NULL && mk_journal_adopt(to->journal, p->journal) == 0;
    }
    if (is_filled)
        mk_node_log(h->of, h, "journal", /* warning= */ false,
                    "the journal has fetched missing records from another host");
    if (mk_journal_warning(f->reader) != NULL)
        mk_node_log(h->of, h, "journal", /* warning= */ true, "%s",
                    mk_journal_warning(f->reader)->text);
    own->fill_tries++;
    own->fill_ns =
        mk_now(h->of->env) +
        (FILL_RETRY_NS << mk_min(own->fill_tries / mk_max(own->n_gaps, 1), FILL_DOUBLINGS_MAX));
    mk_fill_cancel(f->keeper);
}

static void fill_timer_cb(struct mk_timer *t)
{
    struct mk_fill *f = mk_container_of(t, struct mk_fill, timer);
    const struct fill_part *last = fill_last_part(f);
    struct mk_env *e = f->keeper->node->env;

    if (last != NULL && mk_journal_backlog(last->journal) >
                            mk_min(FILL_BACKLOG_MAX, mk_journal_memory_limit(e) / 2))
        mk_timer_start(e, t, mk_now(e) + FILL_PAUSE_NS);
    else
        (void)mk_journal_read(f->reader, &f->reading,
                              &(struct mk_journal_step){.timeout_ms = FILL_TIMEOUT_MS});
}

static void fill_read_cb(struct mk_journal_reading *x, int status,
                         const struct mk_journal_page *page, const struct mk_fault *fault)
{
    struct mk_fill *f = mk_container_of(x, struct mk_fill, reading);
    const struct mk_host *h = mk_node_host_of(f->keeper->node, &f->deployment);

    (void)fault;
    if (mk_keeper_of_host(h) == NULL)
        mk_fill_cancel(f->keeper);
    else if (status != 0 || !page->more || f->has_arrived || f->is_spoiled)
        fill_conclude(f, h);
    else
        mk_timer_start(h->of->env, &f->timer, mk_now(h->of->env));
}

static void fill_open_reader(struct mk_fill *f, const struct mk_host *h)
{
    const struct mk_roster *roster = mk_group_roster(h->group);
    const struct mk_reference own = mk_host_reference(h);
    struct mk_peer others[MK_ROSTER_MAX];
    struct mk_journal_reader *r = NULL;
    size_t n = 0;

    (void)mk_reader_of_journal(h->of->env, &r, &h->stable_id, &(struct mk_journal_request){0},
                               NULL);
    MK_ASSERT(r != NULL);
    f->reader = r;
    r->net = h->of->network->net;
    r->anchor = (struct mk_reference){
        .stable_id = own.stable_id, .deployment = own.deployment, .trust = own.trust};
    mk_datum_copy(&r->anchor.roster, &mk_roster_type, &own.roster, &r->arena);
    r->check.at = f->gap.from;
    r->check.until = &f->gap.to;
    r->place = f->gap.from.place;
    r->took = fill_took;
    r->took_arg = f;
    for (size_t i = 0; i < roster->peers.n; i++) {
        if (!mk_peer_eq(&roster->peers.v[i], mk_host_peer(h)))
            others[n++] = roster->peers.v[i];
    }
    mk_journal_list_hosts(r, (struct mk_peers){others, n});
}

static void fill_begin(const struct mk_host *h, const struct mk_journal_gap *gap)
{
    struct mk_fill *f = h->of->keeper->fill = mk_alloc(sizeof *f);

    *f = (struct mk_fill){h->of->keeper,
                          h->deployment,
                          *gap,
                          .reading = {fill_read_cb},
                          .timer.cb = fill_timer_cb,
                          .reserve = mk_group_journal_reserve(h->group)};
    mk_list_init(&f->parts);
    fill_open_reader(f, h);
    fill_timer_cb(&f->timer);
}

/* The gaps take turns, since nobody may have the first. */
void mk_fill_consider(const struct mk_host *h)
{
    struct mk_kept_journal *own = mk_keeper_of_host(h);
    struct mk_keeper *k = h->of->keeper;
    const struct mk_journal_gap *v;
    struct mk_arena arena = {0};
    struct mk_buf gaps = {0};
    struct mk_journals line;
    size_t first, n;

    if (k->fill != NULL || !mk_host_founded(h) || mk_group_roster(h->group)->peers.n == 1 ||
        mk_journal_error(own->journal) != 0 || !mk_keeper_line(h, &line, &arena)) {
        mk_arena_done(&arena);
        return;
    }
    mk_journals_gaps(line, &gaps);
    v = (const void *)gaps.p;
    first = gaps.n > 0 && v->from.place.deployment == 0 && mk_keeper_was_dropped(k, line);
    n = gaps.n / sizeof *v - first;
    if (n != own->n_gaps)
        own->fill_ns = own->fill_tries = 0;
    own->n_gaps = n;
    if (n > 0 && mk_now(h->of->env) >= own->fill_ns)
        fill_begin(h, &v[first + n - 1 - own->fill_tries % n]);
    mk_buf_done(&gaps);
    mk_arena_done(&arena);
}
