/* board_workload.c - see board_workload.h. The invariants are computed from the published maps. */
#include "board_workload.h"

#include "base/assert.h"
#include "../../../test/organisms/twins.h"
#include "base/protocol.h"
#include "board/listing.h"
#include "board/state.h"
#include "kit/numbers.h"
#include "state/state.h"

#include <internal/assert.h>
#include <mosaik/erasure.h>

#include <string.h>

#define TASKS 8u
#define KEYS 3u

struct task {
    const struct board_card *card; /* NULL: it is not on the board */
    const struct board_detail *detail;
};

struct workload {
    struct twins *t;
    struct mk_reader choices;
    struct mk_id ids[TASKS];
    struct task tasks[TASKS];
    bool was_posted[TASKS];
    struct mk_arena arena; /* of one step */
};

static const void *get(struct workload *w, unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &board_surfaces_v3[surface];
    struct mk_bytes value;

    if (mk_map_get(twins_surfaces(w->t), surface, mk_encode_in(&w->arena, spec->key, key),
                   &value) != 0)
        return NULL;
    return mk_decode_in(&w->arena, spec->value, mk_arena_bytes(&w->arena, value));
}

static void look(struct workload *w)
{
    mk_arena_done(&w->arena);
    for (unsigned i = 0; i < TASKS; i++) {
        const struct board_card *open = get(w, BOARD_BACKLOG, &w->ids[i]);
        const struct board_card *done = get(w, BOARD_FINISHED, &w->ids[i]);

        MK_ASSERT(open == NULL || (done == NULL && open->stage.tag != board_stage_Done));
        w->tasks[i] = (struct task){open != NULL ? open : done, get(w, BOARD_DETAILS, &w->ids[i])};
        w->was_posted[i] |= w->tasks[i].card != NULL;
    }
}

static struct task find(const struct workload *w, const struct mk_id *id)
{
    for (unsigned i = 0; i < TASKS; i++)
        if (mk_id_eq(&w->ids[i], id))
            return w->tasks[i];
    return (struct task){0};
}

/* --- invariants ------------------------------------------------------------------------------- */

static bool is_done(struct task x)
{
    return x.card->stage.tag == board_stage_Done;
}

static void check_blockers(const struct workload *w, struct task x)
{
    for (size_t i = 0; i < x.card->after.n && !is_done(x); i++) {
        const struct task first = find(w, &x.card->after.v[i]);

        if (first.card == NULL)
            continue;
        MK_ASSERT((x.card->waiting >> i & 1) == !is_done(first));
        MK_ASSERT((x.card->stuck >> i & 1) ==
                  (first.card->stage.tag > board_stage_Done || first.card->stuck != 0));
    }
    if (x.card->stage.tag <= board_stage_Blocked || is_done(x))
        MK_ASSERT((x.card->waiting != 0) == (x.card->stage.tag == board_stage_Blocked));
}

/* NOLINTNEXTLINE(misc-no-recursion): at most TASKS deep */
static void check_no_cycle(const struct workload *w, struct task x, unsigned depth)
{
    MK_ASSERT(depth <= TASKS);
    for (size_t i = 0; x.card != NULL && i < x.card->after.n; i++)
        check_no_cycle(w, find(w, &x.card->after.v[i]), depth + 1);
}

static void check_family(const struct workload *w, struct task x)
{
    unsigned children = 0, open = 0, depth = 0;

    for (const struct task *y = w->tasks; y < w->tasks + TASKS; y++) {
        if (y->card != NULL && y->detail->parent.some &&
            mk_id_eq(&y->detail->parent.v, &x.card->id)) {
            children++;
            open += !is_done(*y) && y->card->stage.tag != board_stage_Cancelled;
        }
    }
    MK_ASSERT(x.detail->children == children && x.detail->open_children == open);
    while (x.detail->parent.some) {
        x = find(w, &x.detail->parent.v);
        depth++;
        MK_ASSERT(x.detail != NULL && depth < TASKS);
    }
}

static bool is_hash_of(struct workload *w, const struct mk_id *hash, struct mk_bytes text)
{
    const struct mk_id has = mk_hash(board_excerpt(text, &w->arena));

    return mk_id_eq(&has, hash);
}

/* Returns what the task should count towards `history_bytes`. */
static uint64_t check_history(struct workload *w, struct task x)
{
    const struct mk_bytes *text = get(w, BOARD_TEXTS, &x.card->id);
    struct board_note_key key = {x.card->id};
    const struct board_record *record;
    uint64_t bytes, at_ms = 0;
    unsigned version = 1;

    MK_ASSERT(text != NULL && is_hash_of(w, &x.card->text, *text));
    bytes = mk_sub_sat(text->n, BOARD_BODY_MAX);
    for (; (record = get(w, BOARD_TIMELINE, &key)) != NULL; key.index++) {
        version += record->kind.tag == board_kind_Edited || board_record_is_erasure(record);
        MK_ASSERT(record->at_ms >= at_ms && record->version <= version);
        if (key.index + 1 == x.detail->result)
            MK_ASSERT(x.card->result.some && is_hash_of(w, &x.card->result.v.hash, record->text));
        at_ms = record->at_ms;
        bytes += mk_encoded_len(&board_record_type, record);
    }
    MK_ASSERT(key.index == x.detail->records && version == x.detail->version);
    return bytes;
}

/* Released readers reach done tasks only through these links. */
static void check_done_list(struct workload *w, const struct mk_peer *author)
{
    const struct board_tally tally =
        board_tally_of(twins_surfaces(w->t), author != NULL ? author : &(struct mk_peer){{0}});
    struct mk_opt_id link = {true, tally.newest};
    uint64_t seq = UINT64_MAX;
    unsigned done = 0;

    for (const struct task *x = w->tasks; x < w->tasks + TASKS; x++)
        done += x->card != NULL && is_done(*x) &&
                (author == NULL || mk_peer_eq(author, &x->card->author));
    MK_ASSERT(tally.done == done);
    for (; done > 0; done--) {
        const struct task x = find(w, &link.v);

        MK_ASSERT(link.some && x.card != NULL && is_done(x) && x.card->result.v.seq < seq);
        seq = x.card->result.v.seq;
        link = author != NULL ? x.card->older_own : x.card->older;
    }
}

/* Released readers get a task's texts by this query, and verify them against its card. */
static void check_queried_texts(struct workload *w, struct task x)
{
    const struct board_query query = {board_query_Texts, .u.texts = {x.card->id}};
    const struct board_texts *texts;
    struct mk_buf answer = {0};

    twins_query(w->t, mk_encode_in(&w->arena, &board_query_type, &query), &answer);
    texts = mk_decode_in(&w->arena, &board_texts_type, mk_arena_keep_bytes(&w->arena, &answer));
    MK_ASSERT(is_hash_of(w, &x.card->text, texts->body));
    MK_ASSERT(!x.card->result.some || is_hash_of(w, &x.card->result.v.hash, texts->result));
}

static void check(struct workload *w)
{
    const struct board_machine *b = board_machine_of(mk_state_machine(w->t->plain));
    uint64_t bytes = 0, blocked = 0;

    for (const struct task *x = w->tasks; x < w->tasks + TASKS; x++) {
        MK_ASSERT((x->card == NULL) == (x->detail == NULL));
        if (x->card == NULL)
            continue;
        check_blockers(w, *x);
        check_no_cycle(w, *x, 0);
        check_family(w, *x);
        check_queried_texts(w, *x);
        bytes += check_history(w, *x);
        blocked += x->card->stage.tag == board_stage_Blocked;
    }
    MK_ASSERT(bytes == b->keeping.history_bytes && blocked == b->totals.blocked);
    check_done_list(w, NULL);
    for (unsigned i = 0; i < KEYS; i++)
        check_done_list(w, &w->t->members[i].peer);
}

/* --- commands --------------------------------------------------------------------------------- */

static unsigned choose(struct workload *w, unsigned n)
{
    return mk_read_u8(&w->choices) % n;
}

static struct mk_bytes any_text(struct workload *w)
{
    const size_t n = choose(w, 64) == 1 ? BOARD_BODY_MAX + 1 : choose(w, 4);

    return MK_BYTES(memset(mk_arena_take(&w->arena, n + 1), (int)choose(w, 140), n), n);
}

static struct board_tags any_tags(struct workload *w)
{
    const struct mk_str all[] = {MK_STR("c"),
                                 MK_STR("é"),
                                 MK_STR("É"),
                                 MK_STR("C"),
                                 MK_STR("c+"),
                                 MK_STR("deferred"),
                                 MK_STR("repo:a@0000000a"),
                                 MK_STR("Repo:B"),
                                 MK_STR("repo:b@0000000b")};
    const struct mk_str *v = mk_arena_copy(&w->arena, all, sizeof all);

    return (struct board_tags){v + choose(w, 7), choose(w, 5) / 2};
}

static struct board_fields any_fields(struct workload *w)
{
    struct mk_id *after = mk_arena_take(&w->arena, 2 * sizeof *after);
    struct board_fields f = {(uint8_t)choose(w, BOARD_PRIORITY_MAX + 1), .after.v = after};

    for (unsigned n = choose(w, 5) / 2; n > 0; n--)
        after[f.after.n++] = w->ids[choose(w, TASKS)];
    if (choose(w, 3) == 0)
        f.parent = (struct mk_opt_id){true, w->ids[choose(w, TASKS)]};
    if (choose(w, 4) == 0)
        f.assignee = (struct mk_opt_peer){true, w->t->members[choose(w, KEYS)].peer};
    if (choose(w, 4) == 0)
        f.reviewer = (struct mk_opt_peer){true, w->t->members[choose(w, KEYS)].peer};
    f.review = choose(w, 3) == 0;
    f.tags = any_tags(w);
    return f;
}

static struct board_command any_post(struct workload *w, unsigned task)
{
    static const uint32_t stages[] = {board_stage_Open, board_stage_Done, board_stage_Cancelled};
    const struct board_fields f = any_fields(w);
    const struct board_create create = {task, .text = any_text(w), .fields = f};
    struct board_import_item *item = mk_arena_take(&w->arena, sizeof *item);

    *item = (struct board_import_item){.u.task = {create, .stage.tag = stages[choose(w, 3)]}};
    switch (choose(w, 3)) {
    case 0:
        return (struct board_command){
            board_command_Plan,
            .u.plan = {task, MK_BYTES("plan", 4), .after = f.after, .review = f.review}};
    case 1:
        return (struct board_command){board_command_Create, .u.create = create};
    default:
        return (struct board_command){board_command_Import, .u.import = {{item, 1}}};
    }
}

static struct board_command any_change(struct workload *w, const struct board_card *card)
{
    static const uint32_t older[] = {board_command_GiveBack, board_command_Fail,
                                     board_command_Accept, board_command_Redo};
    const struct mk_str worker = {"w", choose(w, 2)};
    const struct mk_bytes text = any_text(w);
    struct board_command c = {board_command_Conclude,
                              .u.conclude = {card->id, worker, .fence = card->fence, .text = text}};

    switch (choose(w, 12)) {
    case 0:
        return (struct board_command){board_command_Claim, .u.claim = {card->id}};
    case 1:
        return (struct board_command){board_command_Start, .u.start = {card->id, worker, 2000}};
    case 2:
        return (struct board_command){board_command_Done, .u.done = {card->id, card->fence}};
    case 3:
        return (struct board_command){older[choose(w, 4)],
                                      .u.fail = {card->id, card->fence, MK_STR("why")}};
    case 4:
    case 5:
        c = (struct board_command){
            board_command_Update,
            .u.update = {card->id, worker, .text = text, .fields = any_fields(w), .note = text}};
        c.u.update.set = (uint16_t)(choose(w, 4) == 0 ? BOARD_ADD_AFTER : choose(w, 256));
        if (choose(w, 8) == 0)
            c.u.update.set = BOARD_SET_ASSIGNEE | BOARD_HAND_OVER;
        return c;
    case 6:
        c.u.conclude.cause = (struct board_opt_cause){true, {board_cause_Redo}};
        return c;
    case 7:
        c.u.conclude.cause = (struct board_opt_cause){true, {choose(w, board_cause_Accepted + 1)}};
        return c;
    case 8:
        return (struct board_command){board_command_Mark, .u.mark = {card->id, 1 + choose(w, 8)}};
    case 9:
        return (struct board_command){board_command_Close,
                                      .u.close = {card->id, worker, .text = text}};
    default:
        return c;
    }
}

static struct board_command any_of_operator(struct workload *w)
{
    const struct mk_peer *peer = &w->t->members[choose(w, KEYS)].peer;
    const struct board_command all[] = {
        {board_command_Retain},
        {board_command_Forget, .u.forget = {{w->ids, TASKS}}},
        {board_command_Evict, .u.evict = {*peer}},
        {board_command_Transfer, .u.transfer = {*peer, w->t->members[choose(w, KEYS)].peer}},
        {board_command_SetRoles, .u.set_roles = {{peer, 1}, {peer, choose(w, 8) == 0}}},
        {board_command_Appoint, .u.appoint = {{peer, 1}}}};

    return all[choose(w, MK_COUNT(all))];
}

/* --- ClaimNext against a reader's choice ----------------------------------------------------- */

static int copy_get(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret)
{
    return mk_map_get(twins_surfaces(arg), surface, key, ret);
}

static bool is_held_back(struct workload *w, struct task x, const struct board_match *m)
{
    const struct board_removed *r = m->removed.v;
    const struct board_record *record;

    if (m->removed.n == 0 || !mk_peer_eq(&r->peer, &x.card->author) ||
        (r->is_back && x.detail->created_ms / 1000 > r->removed_s))
        return false;
    for (struct board_note_key key = {x.card->id}; (record = get(w, BOARD_TIMELINE, &key)) != NULL;
         key.index++) {
        if (record->kind.tag == board_kind_Edited && record->at_ms / 1000 > r->removed_s &&
            mk_peer_eq(&record->by, m->releasers.v))
            return false;
    }
    return true;
}

static const struct board_card *reader_picks(struct workload *w, struct board_counts *ret_counts,
                                             const struct board_wanted *q)
{
    struct board_card *cards = mk_arena_take(&w->arena, TASKS * sizeof *cards);
    struct board_brief briefs[TASKS];
    struct board_copy copy = {cards, 0, w->t->now_ms, copy_get, w->t, &w->arena, briefs};
    struct mk_id held_back[TASKS];
    struct board_counts n = {0};

    for (const struct task *x = w->tasks; x < w->tasks + TASKS; x++)
        if (x->card != NULL && !is_done(*x))
            cards[copy.n++] = *x->card;
    board_sort_cards(cards, copy.n);
    for (size_t i = 0; i < copy.n; i++) {
        const enum board_stage_tag stage = board_stage_at(&cards[i], copy.now_ms);
        const struct task x = find(w, &cards[i].id);

        briefs[i] = board_brief_of(x.card, x.detail);
        if (stage != board_stage_Cancelled && is_held_back(w, x, &q->match))
            held_back[n.held_back++] = x.card->id;
    }
    copy.family = board_copy_family(&copy);
    *ret_counts = board_copy_count(&copy, q, (struct mk_ids){held_back, n.held_back});
    return board_copy_pick(&copy, q, (struct mk_ids){held_back, n.held_back}, /* spread= */ false,
                           board_machine_of(mk_state_machine(w->t->plain))->terms.half_life);
}

static struct board_match any_match(struct workload *w)
{
    struct board_removed *r = mk_arena_take(&w->arena, sizeof *r);

    r->peer = w->t->members[choose(w, KEYS)].peer;
    r->removed_s = w->t->now_ms / 1000 - choose(w, 6);
    r->is_back = choose(w, 2) == 0;
    return (struct board_match){any_tags(w),
                                {r, choose(w, 2)},
                                {&r->peer, 1},
                                choose(w, 2) == 0 ? MK_STR("repo:b@0000000a") : MK_STR("")};
}

/* Asking changes nothing, so it can follow every step, for every key. */
static void check_choices(struct workload *w)
{
    const struct board_machine *b = board_machine_of(mk_state_machine(w->t->plain));
    const struct mk_surfaces *s = twins_surfaces(w->t);
    struct board_wanted q = {.match = any_match(w)};

    for (unsigned i = 0; i < KEYS; i++) {
        const struct board_ready has = board_offers_count(b, s, &w->t->members[i].peer, &q.match);
        const struct board_card *expected, *best;
        struct board_counts counts;

        q.peer = w->t->members[i].peer;
        expected = reader_picks(w, &counts, &q);
        best = board_offers_best(b, s, &q.peer, (struct board_opt_label){0}, &q.match);
        MK_ASSERT(expected == NULL ? best == NULL
                                   : best != NULL && mk_id_eq(&best->id, &expected->id));
        MK_ASSERT(mk_bytes_eq(mk_encode_in(&w->arena, &board_counts_type, &counts),
                              mk_encode_in(&w->arena, &board_counts_type, &has.counts)));
    }
}

static bool claim_next(struct workload *w, const struct mk_key *by)
{
    const struct board_wanted q = {by->peer, any_match(w)};
    const struct board_card *expected = reader_picks(w, &(struct board_counts){0}, &q);
    const struct board_command c = {
        board_command_ClaimNext,
        .u.claim_next = {w->t->number, 0, {true, {"w", choose(w, 2)}}, 2000, q.match}};
    const struct board_claimed *got;

    if (twins_send(w->t, by, &board_command_type, &c) != 0)
        return false;
    got = mk_decode_in(&w->arena, &board_claimed_type, w->t->outcome.answer);
    if (expected == NULL)
        MK_ASSERT(got->receipt.tag == board_receipt_Missed);
    else if (!got->entry.some || !mk_id_eq(&got->entry.v.id, &expected->id))
        MK_ASSERT(((const struct board_card *)get(w, BOARD_BACKLOG, &expected->id))->stage.tag ==
                  board_stage_Failed); /* its last attempt had lapsed */
    return true;
}

/* --- erasing ---------------------------------------------------------------------------------- */

static bool is_empty_or_erased(struct mk_bytes text)
{
    return text.n == 0 || mk_bytes_eq(text, mk_str_bytes(MK_STR(BOARD_ERASED)));
}

static void check_all_is_erased(struct workload *w, struct task x)
{
    const struct mk_surfaces *s = twins_surfaces(w->t);
    const struct board_outcome *outcome = get(w, BOARD_OUTCOMES, &x.card->id);
    const struct board_record *r;
    struct mk_bytes item;

    MK_ASSERT(is_empty_or_erased(board_text_of(s, &x.card->id)) && x.card->tags.n == 0);
    MK_ASSERT(is_empty_or_erased(mk_str_bytes(x.card->title)) &&
              is_empty_or_erased(mk_str_bytes(x.card->redo)));
    MK_ASSERT(!x.card->last.some || is_empty_or_erased(mk_str_bytes(x.card->last.v.reason)));
    MK_ASSERT(outcome == NULL || is_empty_or_erased(mk_str_bytes(outcome->reason)));
    for (struct board_note_key key = {x.card->id}; (r = get(w, BOARD_TIMELINE, &key)) != NULL;
         key.index++)
        MK_ASSERT(board_record_is_erasure(r) || is_empty_or_erased(r->text));
    for (uint64_t i = 1; i <= mk_surface_index(s, BOARD_TRACES); i++) {
        const struct board_trace *trace = mk_stream_get(s, BOARD_TRACES, i, &item) == 0
                                              ? mk_decode_in(&w->arena, &board_trace_type, item)
                                              : NULL;

        MK_ASSERT(trace == NULL || !mk_id_eq(&trace->task, &x.card->id) ||
                  is_empty_or_erased(trace->body));
    }
}

static bool erase(struct workload *w, unsigned task, const struct mk_key *by)
{
    const struct board_detail *detail = w->tasks[task].detail;
    const struct board_cut cut = {
        {choose(w, 3) == 0 ? choose(w, board_slot_kind_Trace + 1) : choose(w, 2)},
        choose(w, 4),
        choose(w, 2),
        choose(w, 3)};
    const bool everything = choose(w, 2) == 0;
    const struct board_command c = {
        board_command_Erase,
        .u.erase = {w->ids[task], .version = detail != NULL ? detail->version : 0,
                    .cuts = {&cut, !everything}, .everything = everything}};
    struct board_erased answer;

    if (twins_send(w->t, choose(w, 3) == 0 ? &w->t->operator_ : by, &board_command_type, &c) != 0)
        return false;
    MK_MUST(mk_decode(&answer, &board_erased_type, w->t->outcome.answer, NULL, NULL));
    look(w);
    if (everything && answer.denied == 0 && w->tasks[task].card != NULL)
        check_all_is_erased(w, w->tasks[task]);
    return true;
}

/* --- running ---------------------------------------------------------------------------------- */

static void step(struct workload *w, unsigned io_accepted[BOARD_COMMANDS])
{
    const unsigned task = choose(w, TASKS), kind = choose(w, 16);
    const struct board_card *card = w->tasks[task].card;
    const struct mk_key *by = &w->t->members[(card != NULL && kind < 6 ? kind : task) % KEYS];
    struct board_command c;

    if (kind == 0) {
        twins_advance(w->t, 1000);
        twins_advance(w->t, choose(w, 8) == 0 ? 8 * (uint64_t)COA_DAY_MS : 1000);
        return;
    }
    if (kind == 2 && mk_state_machine(w->t->plain)->revision >= 5 && choose(w, 2) == 0) {
        io_accepted[board_command_ClaimNext] += claim_next(w, &w->t->members[task % KEYS]);
        return;
    }
    if (kind % 8 == 4 && mk_state_machine(w->t->plain)->revision >= 5 && choose(w, 2) == 0) {
        io_accepted[board_command_Erase] += erase(w, task, by);
        return;
    }
    /* Earlier revisions do not block the dependants of a forgotten task that is posted again. */
    if (card == NULL && w->was_posted[task] && mk_state_machine(w->t->plain)->revision < 3)
        return;
    c = kind == 1 ? any_of_operator(w) : card == NULL ? any_post(w, task) : any_change(w, card);
    io_accepted[c.tag] +=
        twins_send(w->t, kind == 1 ? &w->t->operator_ : by, &board_command_type, &c) == 0;
}

void board_run_workload(struct mk_bytes choices, unsigned io_accepted[BOARD_COMMANDS])
{
    struct workload w = {twins_open_unrevised(&board_service,
                                              "schema_version = 1\nkind = 'organism'\nname = "
                                              "'b'\n[content]\ntype = 'board'\nlease = '3s'"),
                         {choices.p, choices.n}};
    const unsigned upgrade = choose(&w, 100);
    struct mk_logged e = {mk_logged_Level, .u.level = {mk_state_level(w.t->plain)}};
    bool agree;

    while (e.u.level.protocol++ < MK_PROTOCOL_NEWEST)
        twins_apply(w.t, &e);
    twins_apply(w.t, &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("board"), 1}});
    twins_advance(w.t, 1000);
    for (unsigned i = 0; i < TASKS; i++)
        w.ids[i] =
            society_posted_id("task|", &w.t->roster.deployment, &w.t->members[i % KEYS].peer, i);
    for (unsigned n = 0; w.choices.n > 0; n++) {
        if (n == upgrade)
            twins_revise(w.t);
        step(&w, io_accepted);
        look(&w);
        if (n >= upgrade) {
            check(&w);
            check_choices(&w);
        }
    }
    mk_arena_done(&w.arena);
    agree = twins_close(w.t);
    MK_ASSERT(agree);
}
