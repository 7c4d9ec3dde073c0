/* listing.c - see listing.h. */
#include "board/listing.h"

#include "board/aside.h"
#include "board/lookup.h"
#include "board/words.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

const char *const board_stage_names[BOARD_STAGES] = {"ready", "blocked", "held",     "review",
                                                     "done",  "failed",  "cancelled"};

/* --- one card --------------------------------------------------------------------------------- */

enum board_stage_tag board_stage_at(const struct board_card *card, uint64_t now_ms)
{
    return card->stage.tag == board_stage_Held && card->until_ms <= now_ms ? board_stage_Open
                                                                           : card->stage.tag;
}

void board_card_follow(struct board_card *io, const struct board_task *task,
                       enum board_stage_tag stage)
{
    const bool held = stage == board_stage_Held || stage == board_stage_Submitted;

    if (io->worker.some && stage != board_stage_Done && (!held || task->fence != io->fence))
        io->former = io->worker;
    io->stage.tag = stage;
    io->worker = held                        ? (struct mk_opt_peer){true, task->state.u.held.by}
                 : stage == board_stage_Done ? (struct mk_opt_peer){true, task->state.u.done.by}
                                             : (struct mk_opt_peer){0};
    io->until_ms = held ? task->state.u.held.until_ms : 0;
    io->fence = task->fence;
    io->lapsed = task->lapsed;
    io->strength = task->strength;
    io->at_ms = task->at_ms;
}

void board_card_return(struct board_card *io, const struct mk_peer *by,
                       struct mk_peer room[BOARD_RETURNED_MAX])
{
    size_t n = 0;

    room[n++] = *by;
    for (size_t i = 0; i < io->returned.n && n < BOARD_RETURNED_MAX; i++)
        if (!mk_peer_eq(&io->returned.v[i], by))
            room[n++] = io->returned.v[i];
    io->returned = (struct board_returned){room, n};
}

struct mk_str board_title_of(struct mk_bytes body, char room[BOARD_TITLE_MAX])
{
    static const char cut[] = "…";
    struct mk_str rest = mk_str_trim((struct mk_str){(const char *)body.p, body.n});
    struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));
    size_t n = line.n <= BOARD_TITLE_MAX ? line.n : BOARD_TITLE_MAX - strlen(cut);

    for (size_t end = n; n < line.n && end > BOARD_TITLE_MAX * 3 / 4; end--) {
        if (line.p[end] == ' ') { /* rather a word less than half of one */
            n = end;
            break;
        }
    }
    while (n > 0 && n < line.n && ((uint8_t)line.p[n] & 0xc0) == 0x80)
        n--;
    if (n == 0 || !mk_utf8_valid(line.p, n))
        return MK_STR("");
    memcpy(room, line.p, n);
    if (n == line.n)
        return (struct mk_str){room, n};
    memcpy(room + n, cut, sizeof cut - 1);
    return (struct mk_str){room, n + sizeof cut - 1};
}

bool board_has_any_tag(const struct board_card *card, struct board_tags tags)
{
    for (size_t i = 0; i < tags.n; i++)
        for (size_t k = 0; k < card->tags.n; k++)
            if (board_words_equal(tags.v[i], card->tags.v[k]) ||
                board_same_repository(tags.v[i], card->tags.v[k]))
                return true;
    return tags.n == 0;
}

bool board_has_listed_tag(const struct board_card *card, struct mk_str tag)
{
    return board_has_any_tag(card, (struct board_tags){&tag, tag.n > 0}) ||
           (board_postponed_until(card->tags) != 0 &&
            board_words_equal(tag, MK_STR(BOARD_DEFERRED)));
}

bool board_is_worker(const struct board_card *card, const struct mk_peer *peer)
{
    return card->worker.some && mk_peer_eq(&card->worker.v, peer);
}

const struct mk_peer *board_reviewer_of(const struct board_card *card,
                                        const struct board_detail *detail)
{
    return detail->reviewer.some ? &detail->reviewer.v : &card->author;
}

struct board_brief board_brief_of(const struct board_card *card, const struct board_detail *detail)
{
    struct board_brief brief = {card->posted,
                                card->until_ms,
                                card->seq,
                                (uint8_t)card->stage.tag,
                                BOARD_PRIORITY_DEFAULT,
                                .postponed_ms = board_postponed_until(card->tags)};

    if (detail != NULL) {
        brief.parent = detail->parent;
        brief.changed = mk_max(card->seq, detail->updated);
        brief.priority = (uint8_t)mk_min(detail->priority, BOARD_PRIORITY_MAX);
        brief.has_children = detail->open_children > 0;
        brief.restricted = detail->assignee.some || brief.has_children;
    }
    return brief;
}

struct board_name board_name(const struct mk_id *id, unsigned bytes)
{
    struct board_name name = {"t-"};

    mk_hex(name.text + strlen("t-"), id->b, mk_min(bytes, sizeof id->b));
    return name;
}

bool board_name_parse(struct mk_id *ret, unsigned *ret_bytes, struct mk_str text)
{
    mk_str_skip(&text, "t-");
    *ret = MK_ZERO_ID;
    *ret_bytes = (unsigned)(text.n / 2);
    return text.n / 2 >= BOARD_NAME_BYTES && text.n / 2 <= sizeof ret->b &&
           mk_unhex(ret->b, text.n / 2, text.p, text.n) == 0;
}

/* --- revision 0 ------------------------------------------------------------------------------- */

bool board_card_of_task(struct board_card *ret, struct mk_bytes key, struct mk_bytes value)
{
    static const enum board_stage_tag stages[] = {[board_state_Open] = board_stage_Open,
                                                  [board_state_Held] = board_stage_Held,
                                                  [board_state_Done] = board_stage_Done,
                                                  [board_state_Parked] = board_stage_Failed};
    struct board_task task;

    if (key.n != sizeof ret->id || mk_decode(&task, &board_task_type, value, NULL, NULL) != 0)
        return false;
    *ret = (struct board_card){
        .name_bytes = BOARD_NAME_BYTES, .seq = task.seq, .posted = task.seq, .author = task.author};
    memcpy(ret->id.b, key.p, key.n);
    board_card_follow(ret, &task, stages[task.state.tag]);
    if (task.state.tag == board_state_Done)
        ret->result = (struct board_opt_handed){true, {task.seq, task.state.u.done.result}};
    return true;
}

/* A card begins with its id. */
static int listing_by_id(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct mk_id));
}

void board_name_cards(struct board_card *cards, size_t n)
{
    mk_sort(cards, n, sizeof *cards, listing_by_id);
    for (size_t i = 1; i < n; i++) {
        while (memcmp(&cards[i - 1].id, &cards[i].id, cards[i].name_bytes) == 0)
            cards[i].name_bytes++;
        cards[i - 1].name_bytes = (uint8_t)mk_max(cards[i - 1].name_bytes, cards[i].name_bytes);
    }
}

struct board_card *board_named_card(struct board_card *cards, size_t n, const struct mk_id *id)
{
    return bsearch(id, cards, n, sizeof *cards, listing_by_id);
}

/* --- reading a copy --------------------------------------------------------------------------- */

static int listing_by_age(const void *x, const void *y)
{
    const struct board_card *a = x, *b = y;

    return (a->posted > b->posted) - (a->posted < b->posted);
}

void board_sort_cards(struct board_card *cards, size_t n)
{
    if (n > 0)
        mk_sort(cards, n, sizeof *cards, listing_by_age);
}

static int listing_get(const struct board_copy *c, void *ret, unsigned surface, struct mk_bytes key)
{
    struct mk_bytes value;
    int rv = c->get != NULL ? c->get(c->arg, surface, key, &value) : MK_ENOTFOUND;

    return rv != 0 ? rv : mk_decode(ret, board_surfaces_v3[surface].value, value, c->arena, NULL);
}

struct board_detail board_copy_detail(const struct board_copy *c, const struct mk_id *id)
{
    struct board_detail detail;

    if (c->briefs == NULL || listing_get(c, &detail, BOARD_DETAILS, MK_ID_BYTES(id)) != 0)
        detail = (struct board_detail){*id, BOARD_PRIORITY_DEFAULT};
    return detail;
}

/* --- withheld tasks --------------------------------------------------------------------------- */

int board_copy_relative(const void *copy, struct board_relative *io, const struct mk_id *task)
{
    struct board_card card;
    struct board_detail detail;
    struct board_place place;
    const int in_backlog = listing_get(copy, &card, BOARD_BACKLOG, MK_ID_BYTES(task));
    int rv = listing_get(copy, &detail, BOARD_DETAILS, MK_ID_BYTES(task));

    if (in_backlog != 0 && in_backlog != MK_ENOTFOUND)
        return in_backlog;
    if (rv == 0 || in_backlog == 0)
        *io = board_relative_of(in_backlog == 0 ? &card : NULL, rv == 0 ? &detail : NULL);
    else if (rv == MK_ENOTFOUND && (rv = board_copy_locate(copy, &place, task, sizeof *task)) == 0)
        io->cancelled = place.cancelled && place.standing.tag == board_standing_Certified;
    return rv == MK_ENOTFOUND ? 0 : rv;
}

struct board_family *board_copy_family(const struct board_copy *c)
{
    return mk_arena_copy(c->arena, &(struct board_family){board_copy_relative, c, c->arena},
                         sizeof(struct board_family));
}

struct board_withholding board_copy_withholding(const struct board_copy *c,
                                                const struct board_card *card)
{
    struct board_withholding w;
    struct board_detail detail;

    if (c->family == NULL)
        return (struct board_withholding){0};
    if (listing_get(c, &detail, BOARD_DETAILS, MK_ID_BYTES(&card->id)) != 0)
        detail.parent.some = false;
    w = board_withholding_of(c->family, board_postponed_until(card->tags), &detail.parent);
    return w.until_ms > c->now_ms ? w : (struct board_withholding){0};
}

bool board_copy_withholds(const struct board_copy *c, const struct board_card *card)
{
    struct board_detail detail;

    if (board_copy_withholding(c, card).until_ms == 0)
        return false;
    if (!board_postponed_is_wanted(card->tags, c->asked))
        return true;
    return listing_get(c, &detail, BOARD_DETAILS, MK_ID_BYTES(&card->id)) == 0 &&
           detail.parent.some && board_family_is_stopped(c->family, &detail.parent.v);
}

enum board_stage_tag board_copy_stage(const struct board_copy *c, const struct board_card *card)
{
    const enum board_stage_tag stage = board_stage_at(card, c->now_ms);

    return stage == board_stage_Open && board_copy_withholds(c, card) ? board_stage_Blocked : stage;
}

/* A withheld task is Blocked. A blocked task's ancestors are read too, for its row. */
static inline struct board_brief listing_brief(const struct board_copy *c, size_t i)
{
    struct board_brief brief =
        c->briefs != NULL ? c->briefs[i] : board_brief_of(&c->cards[i], NULL);

    /* An epic is usually older than its subtasks, so this saves looking it up for them. */
    if (brief.has_children && c->family != NULL)
        board_family_add(c->family, &c->cards[i], &brief.parent);
    if (brief.stage == board_stage_Held && brief.until_ms <= c->now_ms)
        brief.stage = board_stage_Open;
    if (brief.stage <= board_stage_Blocked && c->family != NULL &&
        (c->briefs != NULL ? board_withholding_of(c->family, brief.postponed_ms, &brief.parent)
                           : board_copy_withholding(c, &c->cards[i]))
                .until_ms > c->now_ms &&
        (c->asked.n == 0 || board_copy_withholds(c, &c->cards[i])))
        brief.stage = board_stage_Blocked;
    return brief;
}

static void listing_count_elsewhere(const struct board_copy *c, struct board_counts *io,
                                    const struct board_card *card, bool restricted,
                                    const struct mk_peer *peer)
{
    const struct board_detail detail =
        restricted ? board_copy_detail(c, &card->id) : (struct board_detail){0};

    if (!board_is_offered(&detail, peer))
        return;
    io->elsewhere++;
    if (detail.assignee.some && !io->assigned_elsewhere.some)
        io->assigned_elsewhere = (struct mk_opt_id){true, card->id};
}

struct board_counts board_copy_count(const struct board_copy *c, const struct board_wanted *q,
                                     struct mk_ids held_back)
{
    struct board_counts n = {.held_back = (uint32_t)held_back.n};

    for (size_t i = 0; i < c->n; i++) {
        const struct board_card *card = &c->cards[i];
        const struct board_brief b = listing_brief(c, i);

        n.blocked += b.stage == board_stage_Blocked;
        n.withheld += b.stage == board_stage_Blocked && card->stage.tag != b.stage;
        n.held += b.stage == board_stage_Held;
        n.review += b.stage == board_stage_Submitted;
        n.restricted += b.stage == board_stage_Open && b.restricted;
        if (b.stage == board_stage_Open &&
            !board_is_for_repository(card->tags, q->match.repository) &&
            board_has_any_tag(card, q->match.tags) &&
            !mk_id_among(&card->id, held_back.v, held_back.n))
            listing_count_elsewhere(c, &n, card, b.restricted, &q->peer);
    }
    return n;
}

/* --- finding by name -------------------------------------------------------------------------- */

static const struct board_card *listing_in_backlog(const struct board_copy *c,
                                                   const struct mk_id *id)
{
    struct board_card card;

    if (c->briefs != NULL)
        return listing_get(c, &card, BOARD_BACKLOG, MK_ID_BYTES(id)) == 0
                   ? mk_arena_copy(c->arena, &card, sizeof card)
                   : NULL;
    for (size_t i = 0; i < c->n; i++)
        if (mk_id_eq(&c->cards[i].id, id))
            return &c->cards[i];
    return NULL;
}

static int listing_tally(const struct board_copy *c, struct board_tally *ret,
                         const struct mk_peer *author)
{
    const struct mk_peer key = author != NULL ? *author : (struct mk_peer){{0}};
    int rv = listing_get(c, ret, BOARD_TALLIES, MK_ID_BYTES(&key));

    if (rv == MK_ENOTFOUND)
        *ret = (struct board_tally){0};
    return rv == MK_ENOTFOUND ? 0 : rv;
}

static int listing_done(const struct board_copy *c, const struct board_card **ret,
                        const struct mk_id *id)
{
    struct board_card *card = mk_arena_take(c->arena, sizeof *card);
    int rv = listing_get(c, card, BOARD_FINISHED, MK_ID_BYTES(id));

    *ret = rv == 0 ? card : NULL;
    return rv;
}

int board_copy_older(const struct board_copy *c, const struct board_card **io,
                     const struct mk_peer *author)
{
    const struct board_card *newer = *io;
    const struct mk_opt_id *link;
    struct board_tally tally;
    int rv;

    *io = NULL;
    if (newer == NULL) {
        rv = listing_tally(c, &tally, author);
        if (rv == 0 && tally.done > 0)
            rv = listing_done(c, io, &tally.newest);
        return rv == MK_ENOTFOUND ? MK_ESTALE : rv;
    }
    link = author != NULL ? &newer->older_own : &newer->older;
    rv = link->some ? listing_done(c, io, &link->v) : 0;
    /* The id of a forgotten task may have been posted again, and would lead round in a circle. */
    if (*io != NULL && (*io)->result.v.seq >= newer->result.v.seq)
        *io = NULL;
    return rv == MK_ENOTFOUND ? 0 : rv;
}

/* A name may have more digits than it needs. Where it then fits two tasks, it is the later one's,
 * whose own name is the longer. True: no other task can fit better. */
static bool listing_consider(const struct board_card **io, const struct board_card *card,
                             const struct mk_id *id, unsigned bytes)
{
    if (card->name_bytes > bytes || memcmp(&card->id, id, bytes) != 0)
        return false;
    if (*io == NULL || (*io)->name_bytes < card->name_bytes)
        *io = card;
    return card->name_bytes == bytes;
}

int board_copy_find(const struct board_copy *c, const struct board_card **ret,
                    const struct mk_id *id, unsigned bytes)
{
    const struct board_card *done = NULL;
    int rv;

    if (bytes == sizeof *id) {
        *ret = listing_in_backlog(c, id);
        return *ret != NULL ? 0 : listing_done(c, ret, id);
    }
    *ret = NULL;
    for (size_t i = 0; i < c->n; i++)
        if (listing_consider(ret, &c->cards[i], id, bytes))
            return 0;
    do
        rv = board_copy_older(c, &done, NULL);
    while (done != NULL && !listing_consider(ret, done, id, bytes));
    return rv == 0 && *ret == NULL ? MK_ENOTFOUND : rv;
}

struct board_name board_copy_name(const struct board_copy *c, const struct mk_id *id)
{
    const struct board_card *card = listing_in_backlog(c, id);

    return board_name(id, card != NULL ? card->name_bytes : BOARD_NAME_BYTES);
}

/* --- choosing --------------------------------------------------------------------------------- */

const struct board_card *board_copy_pick(const struct board_copy *c, const struct board_wanted *q,
                                         struct mk_ids except, bool spread, uint64_t half_life)
{
    const struct board_card *best = NULL;
    struct board_choice best_choice = {0}, choice;

    for (size_t i = 0; i < c->n; i++) {
        const struct board_card *card = &c->cards[i];
        const struct board_brief brief = listing_brief(c, i);
        struct board_detail detail;

        if (brief.stage != board_stage_Open ||
            (best != NULL && brief.priority > best_choice.tier) ||
            !board_has_any_tag(card, q->match.tags) ||
            !board_is_for_repository(card->tags, q->match.repository) ||
            mk_id_among(&card->id, except.v, except.n))
            continue;
        detail = brief.restricted || card->review
                     ? board_copy_detail(c, &card->id)
                     : (struct board_detail){.priority = brief.priority};
        if (!board_is_offered(&detail, &q->peer) || (brief.restricted && detail.version == 0))
            continue;
        choice = board_choice_of(card, &detail, &q->peer, c->now_ms, half_life);
        if (!board_choice_for_worker(&choice, card, &detail, c->worker))
            continue;
        if (!spread) /* of equals the first stays, which is the oldest */
            memset(choice.rank.order.distance, 0, sizeof choice.rank.order.distance);
        if (best == NULL || board_prefers(&choice, &best_choice)) {
            best = card;
            best_choice = choice;
        }
    }
    return best;
}

/* --- lists ------------------------------------------------------------------------------------ */

bool board_filter_has_stage(const struct board_filter *f, unsigned stage, bool withheld)
{
    return (f->stages & 1u << stage) != 0 && !(withheld ? f->omits_withheld : f->only_withheld);
}

bool board_filter_by_word(struct board_filter *io, struct mk_str word, const struct mk_peer *me)
{
    io->stages = mk_str_is(word, "open") ? BOARD_UNFINISHED : 0;
    for (unsigned i = 0; i < BOARD_STAGES; i++)
        if (mk_str_is(word, board_stage_names[i]) || mk_str_is(word, "all"))
            io->stages |= 1u << i;
    io->only_withheld = mk_str_is(word, BOARD_WITHHELD);
    if (io->only_withheld) {
        io->stages = BOARD_STAGE(Blocked);
    } else if (me != NULL && mk_str_is(word, "mine")) {
        io->stages = BOARD_UNFINISHED;
        io->worker = me;
    } else if (me != NULL && mk_str_is(word, "posted")) {
        io->stages = BOARD_ANY_STAGE;
        io->author = me;
    }
    return io->stages != 0;
}

bool board_filter_reads_details(const struct board_filter *f)
{
    return f->parent != NULL || f->assignee != NULL || f->priority_below != 0 || f->since_ms != 0 ||
           f->passes != NULL;
}

bool board_filter_passes_detail(const struct board_filter *f, const struct board_card *card,
                                const struct board_detail *d)
{
    return (f->parent == NULL || (d->parent.some && mk_id_eq(&d->parent.v, f->parent))) &&
           (f->assignee == NULL || (d->assignee.some && mk_peer_eq(&d->assignee.v, f->assignee))) &&
           (f->priority_below == 0 || d->priority < f->priority_below) &&
           d->updated_ms >= f->since_ms && (f->passes == NULL || f->passes(f->passes_arg, card, d));
}

bool board_filter_passes(const struct board_copy *c, const struct board_filter *f,
                         const struct board_card *card)
{
    const bool labelled = f->worker != NULL && f->label != NULL;
    struct board_detail detail;

    if ((f->author != NULL && !mk_peer_eq(f->author, &card->author)) ||
        (f->worker != NULL && !board_is_worker(card, f->worker)) ||
        !board_has_listed_tag(card, f->tag))
        return false;
    if (!board_filter_reads_details(f) && !labelled)
        return true;
    detail = board_copy_detail(c, &card->id);
    return board_filter_passes_detail(f, card, &detail) &&
           (!labelled || board_label_matches(&detail.worker, mk_str_of(f->label)) ||
            (f->shares_label != NULL && f->shares_label(f->shares_arg, card, detail.worker.v)));
}

/* Does `tallies` count the done tasks that it lets through? */
static bool listing_is_tallied(const struct board_filter *f)
{
    return f->tag.n == 0 && f->worker == NULL && !board_filter_reads_details(f);
}

/* A place in the backlog. As text it is "POSTED", or "POSTED.PRIORITY" unless that is the default.
 */
struct place {
    uint64_t priority, posted;
};

static bool listing_parse_place(struct place *ret, struct mk_str text)
{
    ret->priority = BOARD_PRIORITY_DEFAULT;
    return mk_str_u64(&ret->posted, mk_str_cut(&text, '.'), UINT64_MAX) == 0 &&
           (text.n == 0 || mk_str_u64(&ret->priority, text, BOARD_PRIORITY_MAX) == 0);
}

static const char *listing_place_text(const struct board_copy *c, uint64_t posted,
                                      unsigned priority)
{
    return priority == BOARD_PRIORITY_DEFAULT
               ? mk_arena_printf(c->arena, "%" PRIu64, posted)
               : mk_arena_printf(c->arena, "%" PRIu64 ".%u", posted, priority);
}

/* One pass counts the backlog, and keeps a page and one more of each priority. */
static void listing_add_backlog(const struct board_copy *c, struct board_page *io,
                                const struct board_filter *f, struct place from)
{
    const bool passes_all = listing_is_tallied(f) && f->author == NULL;
    const size_t room = mk_min(f->limit, c->n) + 1;
    size_t *kept = mk_arena_take(c->arena, BOARD_PRIORITIES * room * sizeof *kept),
           n[BOARD_PRIORITIES] = {0};

    for (size_t i = 0; i < c->n; i++) {
        const struct board_brief b = listing_brief(c, i);
        const bool withheld =
            b.stage == board_stage_Blocked && c->cards[i].stage.tag != board_stage_Blocked;

        if (!passes_all && !board_filter_passes(c, f, &c->cards[i]))
            continue;
        io->counts[b.stage]++;
        io->withheld += withheld;
        if (!board_filter_has_stage(f, b.stage, withheld))
            continue;
        io->total++;
        if (n[b.priority] < room &&
            (b.priority == from.priority ? b.posted >= from.posted : b.priority > from.priority))
            kept[b.priority * room + n[b.priority]++] = i;
    }
    for (unsigned priority = 0; priority < BOARD_PRIORITIES; priority++) {
        for (size_t i = 0; i < n[priority] && io->next == NULL; i++) {
            const struct board_card *card = &c->cards[kept[priority * room + i]];

            if (io->n < f->limit)
                io->cards[io->n++] = card;
            else
                io->next = listing_place_text(c, card->posted, priority);
        }
    }
}

/* False: the page is full, and this done task begins the next. */
static bool listing_add(const struct board_copy *c, struct board_page *io,
                        const struct board_filter *f, const struct board_card *card)
{
    if (io->n < f->limit)
        io->cards[io->n++] = card;
    else
        io->next = mk_arena_hex(c->arena, card->id.b, sizeof card->id.b);
    return io->next == NULL;
}

static int listing_count_done(const struct board_copy *c, size_t *io, const struct board_filter *f)
{
    const struct board_card *card = NULL;
    struct board_tally tally;
    int rv;

    if (listing_is_tallied(f)) {
        rv = listing_tally(c, &tally, f->author);
        *io += rv == 0 ? tally.done : 0;
        return rv;
    }
    while ((rv = board_copy_older(c, &card, f->author)) == 0 && card != NULL)
        *io += board_filter_passes(c, f, card);
    return rv;
}

/* from: NULL for the newest. If it is forgotten, so are all older ones. */
static int listing_add_done(const struct board_copy *c, struct board_page *io,
                            const struct board_filter *f, const struct mk_id *from)
{
    const struct board_card *card = NULL;
    int rv = from != NULL ? listing_done(c, &card, from) : board_copy_older(c, &card, f->author);

    while (card != NULL && (!board_filter_passes(c, f, card) || listing_add(c, io, f, card)))
        rv = board_copy_older(c, &card, f->author);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

int board_copy_list(const struct board_copy *c, struct board_page *ret,
                    const struct board_filter *f)
{
    const bool wants_done = (f->stages & BOARD_STAGE(Done)) != 0 && f->worker == NULL;
    struct mk_id from_done;
    const bool among_done = f->after.n > 0 && mk_id_unhex(&from_done, f->after) == 0;
    struct place from = {among_done ? BOARD_PRIORITIES : 0};
    int rv = 0;

    if (f->after.n > 0 && !among_done && !listing_parse_place(&from, f->after))
        return MK_EINVALID;
    *ret = (struct board_page){mk_arena_take(c->arena, f->limit * sizeof(struct board_card *))};
    ret->counts_done = wants_done || listing_is_tallied(f);
    listing_add_backlog(c, ret, f, from);
    if (c->family != NULL && c->family->status != 0)
        return c->family->status;
    if (ret->counts_done)
        rv = listing_count_done(c, &ret->counts[board_stage_Done], f);
    if (rv == 0 && wants_done && ret->next == NULL)
        rv = listing_add_done(c, ret, f, among_done ? &from_done : NULL);
    if (wants_done)
        ret->total += ret->counts[board_stage_Done];
    return rv;
}
