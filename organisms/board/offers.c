/* offers.c - which task ClaimNext gives a peer (state.h).
 *
 * The order depends on the peer, on the tags and on strengths that decay, so no one sorted list has
 * it. Instead a dense array, oldest first, has what excludes a task and what bounds its place in
 * the order. One pass reads that, and looks at a card only where the task may beat the best so far.
 * The array is derived from the cards and details, and is in no snapshot.
 *
 * A row also keeps how long its task is withheld. That holds until one of the tasks that the rule
 * has read changes in a way that matters to it, which ordinary claims and results do not. */
#include "board/aside.h"
#include "board/listing.h"
#include "board/state.h"
#include "kit/numbers.h"

#include <internal/libc.h>

#include <string.h>
#include <utf8proc.h>

/* A tag's hash, which for a repository leaves out the commit. */
struct offers_tag {
    uint64_t hash;
    uint32_t commit;
};

/* A pass usually reads only the first fields. */
struct board_offer {
    uint64_t posted, until_ms, strength;
    uint64_t withheld_ms, generation; /* the first holds if the second is the memo's */
    uint8_t stage; /* Cancelled: the task has ended, and its row will be dropped */
    uint8_t priority, n_tags;
    bool has_children, tried, assigned, reviewed, names_repository;
    struct offers_tag tags[BOARD_TAGS_MAX];
    uint64_t at_ms, created_ms, updated_ms, postponed_ms, kept_ms;
    struct mk_id id;
    struct mk_opt_id parent;
    struct mk_peer author, assignee, reviewer;
};

struct board_offers_memo {
    struct board_family family;
    struct mk_arena arena;
    uint64_t generation; /* from 1 */
    const struct board_machine *board;
    const struct mk_surfaces *surfaces; /* lent while the rule is applied */
};

/* --- tags ------------------------------------------------------------------------------------- */

/* Members may have different versions of Unicode. These blocks have had their cases for long:
 * Latin, Greek, Cyrillic, Armenian, Georgian and the full-width letters. */
static bool offers_has_stable_case(int32_t c)
{
    return c < 0x590 || (c >= 0x10d0 && c < 0x1100) || (c >= 0x1c90 && c < 0x1cc0) ||
           (c >= 0x1e00 && c < 0x2000) || (c >= 0xff21 && c < 0xff5b);
}

/* As in words.h, a letter has no other case of another length. */
static int32_t offers_other_case(int32_t c, int32_t other)
{
    uint8_t bytes[4];

    return offers_has_stable_case(c) && offers_has_stable_case(other) &&
                   utf8proc_encode_char(c, bytes) == utf8proc_encode_char(other, bytes)
               ? other
               : c;
}

/* The same for tags that differ only in case. */
static uint64_t offers_tag_hash(struct mk_str tag)
{
    uint8_t folded[BOARD_TAG_MAX];
    struct mk_id hash;

    for (size_t at = 0; at < tag.n;) {
        int32_t c;

        if (utf8proc_iterate((const uint8_t *)tag.p + at, (utf8proc_ssize_t)(tag.n - at), &c) <= 0)
            return 0;
        c = offers_other_case(c, utf8proc_toupper(c));
        at += (size_t)utf8proc_encode_char(offers_other_case(c, utf8proc_tolower(c)), folded + at);
    }
    hash = mk_hash(MK_BYTES(folded, tag.n));
    return mk_read_u64le(&(struct mk_reader){hash.b, sizeof hash.b});
}

static struct offers_tag offers_tag_of(struct mk_str tag)
{
    const struct board_repository r = board_repository_of(tag);

    return (struct offers_tag){offers_tag_hash(r.name.n > 0 ? r.name : tag), r.commit};
}

static bool offers_tags_match(struct offers_tag x, struct offers_tag y)
{
    return x.commit != 0 && y.commit != 0 ? x.commit == y.commit : x.hash == y.hash;
}

/* --- withheld tasks --------------------------------------------------------------------------- */

static int offers_read_relative(const void *arg, struct board_relative *io,
                                const struct mk_id *task)
{
    const struct board_offers_memo *memo = arg;
    const struct board_detail *detail = board_detail_of(memo->board, task);
    struct board_place place;

    if (detail != NULL)
        *io = board_relative_of(board_card_of(memo->board, task), detail);
    else if (board_is_archived(memo->board, memo->surfaces, &place, task))
        io->cancelled = place.cancelled;
    return 0;
}

void board_offers_forget_ancestors(struct board_machine *b)
{
    struct board_offers_memo *memo = b->offers.memo;

    if (memo == NULL)
        return;
    mk_arena_done(&memo->arena);
    *memo = (struct board_offers_memo){
        {offers_read_relative, memo, &memo->arena}, .generation = memo->generation + 1, .board = b};
}

static void offers_need_memo(struct board_machine *b)
{
    if (b->offers.memo != NULL)
        return;
    b->offers.memo = mk_alloc(sizeof *b->offers.memo);
    *b->offers.memo = (struct board_offers_memo){0};
    board_offers_forget_ancestors(b);
}

/* detail is NULL if the task leaves the backlog or the board. */
static void offers_follow_relative(struct board_machine *b, const struct mk_id *task,
                                   const struct board_card *card, const struct board_detail *detail)
{
    struct board_relative present;

    if (b->offers.memo == NULL || !board_family_is_outdated(&b->offers.memo->family, task, NULL))
        return;
    present = board_relative_of(card, detail);
    if (detail == NULL || board_family_is_outdated(&b->offers.memo->family, task, &present))
        board_offers_forget_ancestors(b);
}

static bool offers_is_withheld(const struct board_machine *b, const struct mk_surfaces *s,
                               struct board_offer *o)
{
    struct board_offers_memo *memo = b->offers.memo;

    if (o->generation != memo->generation) {
        memo->surfaces = s;
        o->withheld_ms = board_withholding_of(&memo->family, o->postponed_ms, &o->parent).until_ms;
        o->generation = memo->generation;
    }
    return o->withheld_ms > b->progress.now_ms;
}

struct board_withholding board_offers_withholding(const struct board_machine *b,
                                                  const struct mk_surfaces *s,
                                                  const struct mk_id *task)
{
    struct board_offers_memo *memo = b->offers.memo;
    struct board_withholding w;

    if (memo == NULL)
        return (struct board_withholding){0};
    memo->surfaces = s;
    w = board_withholding_of(&memo->family, board_postponed_until(board_card_of(b, task)->tags),
                             &board_detail_of(b, task)->parent);
    return w.until_ms > b->progress.now_ms ? w : (struct board_withholding){0};
}

/* When its keeping ends, or a date passes that came after its last change; UINT64_MAX: never. */
static uint64_t offers_due_ms(const struct board_offer *o)
{
    if (o->stage == board_stage_Cancelled)
        return UINT64_MAX;
    return mk_min(o->updated_ms < o->postponed_ms ? o->postponed_ms : UINT64_MAX,
                  o->kept_ms != 0 ? o->kept_ms : UINT64_MAX);
}

static void offers_note_date(struct board_offers *all, const struct board_offer *o)
{
    if (offers_due_ms(o) < (all->due_ms != 0 ? all->due_ms : UINT64_MAX))
        all->due_ms = offers_due_ms(o);
}

/* A row has lost that date. The next one must be what a restored replica would find. */
static void offers_forget_date(struct board_offers *all, uint64_t due_ms)
{
    if (due_ms != all->due_ms)
        return;
    all->due_ms = 0;
    for (size_t i = 0; i < all->n && all->due_ms != due_ms; i++)
        offers_note_date(all, &all->v[i]);
}

void board_offers_announce_dates(struct board_machine *b, struct mk_apply *a)
{
    struct mk_id due[BOARD_BATCH_MAX];
    size_t n = 0;

    if (b->offers.due_ms == 0 || b->offers.due_ms > b->progress.now_ms)
        return;
    b->offers.due_ms = 0;
    for (const struct board_offer *o = b->offers.v; o < b->offers.v + b->offers.n; o++) {
        if (offers_due_ms(o) <= b->progress.now_ms && n < BOARD_BATCH_MAX)
            due[n++] = o->id;
        else
            offers_note_date(&b->offers, o);
    }
    for (size_t i = 0; i < n; i++) {
        const struct board_entry *e = board_find(b, &due[i]);
        struct board_detail *detail = board_detail_of(b, &e->id);

        if (board_kept_until(board_card_of(b, &e->id)->tags) <= b->progress.now_ms)
            board_stop_keeping(b, &e->id, NULL);
        board_trace_update(b, a, &e->id, &e->task.author);
        detail->updated_ms = b->progress.now_ms;
        board_card_of(b, &e->id)->seq = detail->updated;
        board_publish(b, a, e);
    }
}

/* --- the array -------------------------------------------------------------------------------- */

static struct board_offer offers_row(const struct board_machine *b, const struct board_card *card,
                                     const struct board_detail *d)
{
    struct board_offer o = {.posted = card->posted,
                            .until_ms = card->until_ms,
                            .strength = card->strength,
                            .stage = (uint8_t)card->stage.tag,
                            .priority = d->priority,
                            .n_tags = (uint8_t)card->tags.n,
                            .has_children = d->open_children > 0,
                            .tried = board_was_tried(card),
                            .assigned = d->assignee.some,
                            .reviewed = card->review,
                            .names_repository = board_names_repository(card->tags),
                            .postponed_ms = board_postponed_until(card->tags),
                            .kept_ms = board_sets_aside(b) ? board_kept_until(card->tags) : 0,
                            .parent = d->parent,
                            .at_ms = card->at_ms,
                            .created_ms = d->created_ms,
                            .updated_ms = d->updated_ms,
                            .id = card->id,
                            .author = card->author,
                            .assignee = d->assignee.v,
                            .reviewer = *board_reviewer_of(card, d)};

    for (size_t i = 0; i < card->tags.n; i++)
        o.tags[i] = offers_tag_of(card->tags.v[i]);
    return o;
}

static int offers_by_age(const void *x, const void *y)
{
    const struct board_offer *a = x, *b = y;

    return a->posted != b->posted ? (a->posted > b->posted) - (a->posted < b->posted)
                                  : memcmp(&a->id, &b->id, sizeof a->id);
}

static void offers_drop_ended(struct board_offers *all)
{
    size_t kept = 0;

    for (size_t i = 0; i < all->n; i++)
        if (all->v[i].stage != board_stage_Cancelled)
            all->v[kept++] = all->v[i];
    all->n = kept;
    all->ended = 0;
}

static void offers_insert(struct board_offers *all, size_t at, const struct board_offer *o)
{
    if (all->n == all->room) {
        all->room += all->room / 2 + 1;
        all->v = mk_realloc(all->v, all->room * sizeof *all->v);
    }
    memmove(all->v + at + 1, all->v + at, (all->n - at) * sizeof *all->v);
    all->v[at] = *o;
    all->n++;
}

static void offers_put(struct board_offers *all, const struct board_offer *o)
{
    size_t low = 0, high = all->n;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (offers_by_age(&all->v[middle], o) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    if (low < all->n && offers_by_age(&all->v[low], o) == 0) {
        const uint64_t due_ms = offers_due_ms(&all->v[low]);

        all->ended -= all->v[low].stage == board_stage_Cancelled;
        all->ended += o->stage == board_stage_Cancelled;
        all->v[low] = *o;
        if (due_ms != offers_due_ms(o))
            offers_forget_date(all, due_ms);
    } else if (o->stage != board_stage_Cancelled) {
        offers_insert(all, low, o);
    }
    if (all->ended > all->n / 4)
        offers_drop_ended(all);
}

void board_offers_update(struct board_machine *b, const struct mk_id *task)
{
    const struct board_card *card = board_has_archive(b) ? board_card_of(b, task) : NULL;
    const struct board_detail *detail = board_has_archive(b) ? board_detail_of(b, task) : NULL;

    offers_follow_relative(b, task, card, detail);
    if (card != NULL && detail != NULL) {
        const struct board_offer o = offers_row(b, card, detail);

        offers_need_memo(b);
        offers_note_date(&b->offers, &o);
        offers_put(&b->offers, &o);
    }
}

void board_offers_remove(struct board_machine *b, const struct board_card *card)
{
    offers_follow_relative(b, &card->id, NULL, NULL);
    offers_put(&b->offers,
               &(struct board_offer){card->posted, .stage = board_stage_Cancelled, .id = card->id});
}

void board_offers_clear(struct board_machine *b)
{
    board_offers_forget_ancestors(b);
    mk_free(b->offers.memo);
    mk_free(b->offers.v);
    b->offers = (struct board_offers){0};
}

void board_offers_rebuild(struct board_machine *b)
{
    board_offers_clear(b);
    for (size_t i = 0; board_has_archive(b) && i < b->cards.n; i++) {
        const struct board_card *card = coa_table_at(&b->cards, i);
        const struct board_detail *detail = board_detail_of(b, &card->id);

        if (detail != NULL && card->stage.tag != board_stage_Cancelled) {
            const struct board_offer o = offers_row(b, card, detail);

            offers_need_memo(b);
            offers_note_date(&b->offers, &o);
            offers_insert(&b->offers, b->offers.n, &o);
        }
    }
    if (b->offers.n > 0)
        mk_sort(b->offers.v, b->offers.n, sizeof *b->offers.v, offers_by_age);
}

/* --- tasks that are held back ----------------------------------------------------------------- */

struct offers_search {
    const struct board_machine *board;
    const struct mk_surfaces *surfaces;
    const struct board_match *match;
    struct offers_tag tags[BOARD_TAGS_MAX], repository;
    struct board_removed removed[BOARD_REMOVED_MAX]; /* sorted by peer */
};

static int offers_by_peer(const void *x, const void *y)
{
    return mk_peer_cmp(x, y);
}

static void offers_begin(struct offers_search *ret, const struct board_machine *b,
                         const struct mk_surfaces *s, const struct board_match *match)
{
    ret->board = b;
    ret->surfaces = s;
    ret->match = match;
    ret->repository = offers_tag_of(match->repository);
    for (size_t i = 0; i < match->tags.n; i++)
        ret->tags[i] = offers_tag_of(match->tags.v[i]);
    for (size_t i = 0; i < match->removed.n; i++)
        ret->removed[i] = match->removed.v[i];
    mk_sort(ret->removed, match->removed.n, sizeof *ret->removed, offers_by_peer);
}

/* When the task's author was last removed; 0: never, or before it posted the task. */
static uint64_t offers_removed_s(const struct offers_search *q, const struct board_offer *o)
{
    const struct board_removed *r = q->removed, *end = r + q->match->removed.n;
    uint64_t since_s = 0;

    for (const struct board_removed *high = end; r < high;) {
        const struct board_removed *middle = r + (high - r) / 2;

        if (mk_peer_cmp(&middle->peer, &o->author) < 0)
            r = middle + 1;
        else
            high = middle;
    }
    for (; r < end && mk_peer_eq(&r->peer, &o->author); r++)
        if (!r->is_back || o->created_ms / 1000 <= r->removed_s)
            since_s = mk_max(since_s, r->removed_s);
    return since_s;
}

static bool offers_was_released(const struct offers_search *q, const struct mk_id *task,
                                uint64_t since_s)
{
    const struct board_detail *detail = board_detail_of(q->board, task);
    struct mk_arena arena = {0};
    bool released = false;

    for (uint32_t n = detail->version > 1 ? detail->records : 0; n > 0 && !released; n--) {
        const struct board_record r =
            board_timeline_get(q->surfaces, (struct board_note_key){*task, n - 1}, &arena);

        if (r.at_ms / 1000 <= since_s)
            break;
        released = r.kind.tag == board_kind_Edited &&
                   mk_peer_among(&r.by, q->match->releasers.v, q->match->releasers.n);
    }
    mk_arena_done(&arena);
    return released;
}

static bool offers_is_held_back(const struct offers_search *q, const struct board_offer *o)
{
    const uint64_t since_s = offers_removed_s(q, o);

    return since_s != 0 &&
           (o->updated_ms / 1000 <= since_s || !offers_was_released(q, &o->id, since_s));
}

/* --- choosing --------------------------------------------------------------------------------- */

static bool offers_is_ready(const struct board_offer *o, uint64_t now_ms)
{
    return o->stage == board_stage_Open || (o->stage == board_stage_Held && o->until_ms <= now_ms);
}

static bool offers_is_for(const struct board_offer *o, const struct mk_peer *peer)
{
    return !o->has_children && (!o->assigned || mk_peer_eq(&o->assignee, peer));
}

static bool offers_has_tag(const struct offers_search *q, const struct board_offer *o)
{
    for (size_t i = 0; i < q->match->tags.n; i++)
        for (size_t k = 0; k < o->n_tags; k++)
            if (offers_tags_match(q->tags[i], o->tags[k]))
                return true;
    return q->match->tags.n == 0;
}

static bool offers_is_elsewhere(const struct offers_search *q, const struct board_offer *o)
{
    if (!o->names_repository || q->match->repository.n == 0)
        return false;
    for (size_t k = 0; k < o->n_tags; k++)
        if (offers_tags_match(o->tags[k], q->repository))
            return false;
    return true;
}

/* The task's place if the peer has never tried it, which is the best that it can have. */
static struct board_choice offers_bound(const struct board_machine *b, const struct board_offer *o,
                                        const struct mk_peer *peer)
{
    const bool reviews = o->reviewed && mk_peer_eq(&o->reviewer, peer);
    const uint64_t strength =
        o->strength == 0
            ? 0
            : board_strength(&(struct board_task){.strength = o->strength, .at_ms = o->at_ms},
                             b->progress.now_ms, b->terms.half_life);

    return (struct board_choice){board_tier(o->priority, /* returned= */ false, reviews), reviews,
                                 o->assigned, o->tried,
                                 .rank.order.weakness = (uint8_t)(64 - society_bits(strength))};
}

const struct board_card *board_offers_best(const struct board_machine *b,
                                           const struct mk_surfaces *s, const struct mk_peer *peer,
                                           struct board_opt_label worker,
                                           const struct board_match *match)
{
    const struct board_card *best = NULL;
    struct board_choice best_choice = {0}, choice;
    struct offers_search q;

    worker.some &= board_awaits_workers(b);
    offers_begin(&q, b, s, match);
    for (size_t i = 0; i < b->offers.n; i++) {
        struct board_offer *o = &b->offers.v[i];
        const struct board_card *card;

        if (!offers_is_ready(o, b->progress.now_ms) || !offers_is_for(o, peer) ||
            (best != NULL && o->priority > best_choice.tier) || !offers_has_tag(&q, o) ||
            offers_is_elsewhere(&q, o) || offers_is_withheld(b, s, o))
            continue;
        choice = offers_bound(b, o, peer);
        if ((best != NULL && !board_prefers(&choice, &best_choice)) || offers_is_held_back(&q, o))
            continue;
        card = board_card_of(b, &o->id);
        choice = board_choice_of(card, board_detail_of(b, &o->id), peer, b->progress.now_ms,
                                 b->terms.half_life);
        if (board_sets_aside(b) &&
            !board_choice_for_worker(&choice, card, board_detail_of(b, &o->id), worker) &&
            b->base.machine.revision >= BOARD_EXCLUSIVE_REVISION)
            continue;
        memset(choice.rank.order.distance, 0, sizeof choice.rank.order.distance);
        if (best == NULL || board_prefers(&choice, &best_choice)) {
            best = card;
            best_choice = choice;
        }
    }
    return best;
}

struct board_ready board_offers_count(const struct board_machine *b, const struct mk_surfaces *s,
                                      const struct mk_peer *peer, const struct board_match *match)
{
    const uint64_t now_ms = b->progress.now_ms;
    struct board_ready all = {0};
    struct offers_search q;

    offers_begin(&q, b, s, match);
    for (size_t i = 0; i < b->offers.n; i++) {
        struct board_offer *o = &b->offers.v[i];
        const bool unclaimed = offers_is_ready(o, now_ms);
        const bool held = o->stage == board_stage_Held && !unclaimed;
        const bool withheld = unclaimed && offers_is_withheld(b, s, o);
        const bool ready = unclaimed && !withheld;

        all.counts.blocked += o->stage == board_stage_Blocked || withheld;
        all.counts.withheld += withheld;
        all.counts.held += held;
        all.counts.review += o->stage == board_stage_Submitted;
        all.counts.restricted += ready && (o->assigned || o->has_children);
        all.counts.held_back += o->stage != board_stage_Cancelled && offers_is_held_back(&q, o);
        if (ready && offers_is_elsewhere(&q, o) && offers_is_for(o, peer) &&
            offers_has_tag(&q, o) && !offers_is_held_back(&q, o)) {
            all.counts.elsewhere++;
            if (o->assigned && !all.counts.assigned_elsewhere.some)
                all.counts.assigned_elsewhere = (struct mk_opt_id){true, o->id};
        }
        if (held && (all.lapse_ms == 0 || o->until_ms - now_ms < all.lapse_ms))
            all.lapse_ms = o->until_ms - now_ms;
    }
    return all;
}
