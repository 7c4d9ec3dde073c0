/* machine.c - the board's time, queries and snapshots (state.h).
 *
 * Machine time stands still while a committee is idle or down, and then jumps. A lease that was
 * granted just before would end at once. So the board keeps time moving after each command and
 * while a lease runs, and a jump at such a moment is not counted against anything. */
#include "board/aside.h"
#include "board/state.h"

#include "board/listing.h"
#include "span/page.h"

#include <internal/checked.h>

MK_STRUCT_DEFINE(board_touch, "BoardTouch", BOARD_TOUCH_TABLE)
MK_STRUCT_DEFINE(board_origin, "BoardOrigin", BOARD_ORIGIN_TABLE)
MK_STRUCT_DEFINE(board_kept, "BoardKept", BOARD_KEPT_TABLE)
MK_STRUCT_DEFINE(board_edge, "BoardEdge", BOARD_EDGE_TABLE)
MK_STRUCT_DEFINE(board_streak, "BoardStreak", BOARD_STREAK_TABLE)
MK_STRUCT_DEFINE(board_totals, "BoardTotals", BOARD_TOTALS_TABLE)
MK_STRUCT_DEFINE(board_progress, "BoardProgress", BOARD_PROGRESS_TABLE)
MK_STRUCT_DEFINE(board_keeping, "BoardKeeping", BOARD_KEEPING_TABLE)

#define JUMP_MS 2500u /* a longer step means that it had stood still */

/* --- time ------------------------------------------------------------------------------------- */

static void machine_redate_tasks(struct board_machine *b, struct mk_apply *a,
                                 const struct coa_table *t, uint64_t before)
{
    for (size_t i = 0; i < t->n; i++) {
        struct board_entry *e = coa_table_at(t, i);
        struct board_held *held = &e->task.state.u.held;
        bool running = e->task.state.tag == board_state_Held && held->until_ms > before;
        bool recent = before - e->task.at_ms < BOARD_STEP_MS;

        if (running)
            held->until_ms =
                mk_add_sat(held->until_ms, b->progress.now_ms - before - BOARD_STEP_MS);
        if (recent)
            e->task.at_ms = b->progress.now_ms;
        if (running || recent)
            board_publish(b, a, e);
        if (t == &b->unfinished)
            board_redate_keeping(b, a, &e->id, before, running);
    }
}

/* Spares a walk through all done tasks at each command that ends an idle time. */
static bool machine_may_have_just_finished(const struct board_machine *b, const struct mk_apply *a,
                                           uint64_t before)
{
    const struct board_tally all = board_tally_of(mk_apply_surfaces(a), &(struct mk_peer){{0}});

    return all.done == 0 || before - board_find(b, &all.newest)->task.at_ms < BOARD_STEP_MS;
}

static void machine_redate(struct board_machine *b, struct mk_apply *a, uint64_t before)
{
    machine_redate_tasks(b, a, &b->unfinished, before);
    machine_redate_tasks(b, a, &b->parked, before);
    if (machine_may_have_just_finished(b, a, before))
        machine_redate_tasks(b, a, &b->done, before);
    machine_redate_tasks(b, a, &b->cancelled, before);
    for (size_t i = 0; i < b->marks.n; i++) {
        struct board_touch *mark = coa_table_at(&b->marks, i);

        if (before - mark->at_ms < BOARD_STEP_MS)
            mark->at_ms = b->progress.now_ms;
    }
}

/* A claim normally lapses when the next one comes. That must not get a task which has gained a
 * blocker meanwhile. */
static void machine_block_abandoned(struct board_machine *b, struct mk_apply *a)
{
    for (size_t i = b->holds.n; i > 0; i--) {
        const struct board_touch *hold = coa_table_at(&b->holds, i - 1);
        struct board_entry *e = board_find(b, &hold->task);

        if (board_claimable(&e->task, b->progress.now_ms) &&
            board_card_of(b, &e->id)->waiting != 0) {
            board_set_aside(b, a, e, board_cause_Lapsed);
            board_publish(b, a, e);
        }
    }
}

static void machine_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct board_machine *b = board_machine_of(m);
    uint64_t before = b->progress.now_ms;
    bool jumped = before < b->progress.wake_ms && mk_apply_time_ms(a) - before > JUMP_MS;

    b->progress.now_ms = mk_apply_time_ms(a);
    if (jumped)
        machine_redate(b, a, before);
    if (board_is_revised(b) && before > 0)
        b->totals.running_ms += mk_min(b->progress.now_ms - before, BOARD_EXPIRY_STEP_MS);
    if (board_has_history(b))
        society_retention_advance(&b->keeping.retention, b->progress.now_ms);
    board_timeline_advance(b, a, before, jumped);
    board_erasing_advance(b, a, before, jumped);
    if (board_has_details(b))
        machine_block_abandoned(b, a);
    board_offers_announce_dates(b, a);
    board_accept_overdue(b, a);
    board_expire(b, a);
    board_sweep(b, a);
    /* Time catches up one member at a time, so a short step or a jump may precede another jump. */
    if (jumped || b->progress.now_ms < b->totals.paused_until_ms ||
        board_running(b, (struct coa_range){0, b->holds.n}) > 0)
        b->progress.wake_ms = b->progress.now_ms + BOARD_STEP_MS;
}

static uint64_t machine_waits_for(const struct mk_machine *m)
{
    const struct board_machine *b = board_machine_of(m);
    const uint64_t date_ms = b->offers.due_ms != 0
                                 ? mk_max(b->offers.due_ms, b->progress.now_ms + BOARD_STEP_MS)
                                 : UINT64_MAX;

    return b->progress.wake_ms > b->progress.now_ms
               ? b->progress.wake_ms
               : mk_min(mk_min(date_ms, board_erasing_due(b)), board_sweep_due(b));
}

/* --- queries ---------------------------------------------------------------------------------- */

static struct board_rank machine_rank(const struct board_machine *b, const struct board_entry *e,
                                      const struct mk_peer *agent)
{
    bool returned = e->task.fence > 0 &&
                    coa_table_find(&b->returns, &(struct board_touch){*agent, e->id}) != NULL;

    return (struct board_rank){
        returned ? 1 + e->task.seq : 0,
        board_order(&e->id, &e->task, agent, b->progress.now_ms, b->terms.half_life)};
}

static void machine_next(const struct board_machine *b, const struct mk_surfaces *s,
                         const struct mk_peer *agent, struct board_tags tags, struct mk_buf *answer)
{
    size_t n = 0, candidates = board_pause_ms(b, agent) > 0 ? 0 : b->unfinished.n;
    struct board_rank ranks[BOARD_NEXT_MAX + 1];
    struct mk_id ids[BOARD_NEXT_MAX + 1];
    uint8_t priorities[BOARD_NEXT_MAX + 1];

    for (size_t i = 0; i < candidates; i++) {
        const struct board_entry *e = coa_table_at(&b->unfinished, i);
        const struct board_detail *detail = board_detail_of(b, &e->id);
        const uint8_t priority = detail != NULL ? detail->priority : BOARD_PRIORITY_DEFAULT;
        struct board_rank rank;
        size_t at = n;

        if (!board_claimable(&e->task, b->progress.now_ms) ||
            (detail != NULL && !board_is_offered(detail, agent)) ||
            board_offers_withholding(b, s, &e->id).until_ms != 0 ||
            (tags.n > 0 &&
             !(board_is_revised(b) && board_has_any_tag(board_card_of(b, &e->id), tags))))
            continue;
        rank = machine_rank(b, e, agent);
        for (; at > 0; at--) {
            /* What the agent gave back comes last, however urgent, or it would get nothing else. */
            const bool by_priority =
                rank.returned == ranks[at - 1].returned && priority != priorities[at - 1];

            if (by_priority ? priority > priorities[at - 1]
                            : !board_precedes(&rank, &ranks[at - 1]))
                break;
            priorities[at] = priorities[at - 1];
            ranks[at] = ranks[at - 1];
            ids[at] = ids[at - 1];
        }
        priorities[at] = priority;
        ranks[at] = rank;
        ids[at] = e->id;
        n += n < BOARD_NEXT_MAX;
    }
    mk_encode(answer, &mk_ids_type, &(struct mk_ids){ids, n});
}

/* The body of a trace, while that is retained; else nothing. Lent from s. */
static struct mk_bytes machine_traced(const struct mk_surfaces *s, uint64_t seq,
                                      struct mk_arena *arena)
{
    const struct board_trace *trace = NULL;
    struct mk_bytes item;

    if (mk_stream_get(s, BOARD_TRACES, seq, &item) == 0)
        trace = mk_decode_in(arena, &board_trace_type, item);
    return trace != NULL ? trace->body : MK_BYTES(NULL, 0);
}

static struct board_texts machine_texts(const struct board_machine *b, const struct mk_surfaces *s,
                                        const struct board_entry *e, struct mk_arena *arena)
{
    const struct board_kept *body = coa_table_find(&b->bodies, &e->id);
    const struct board_kept *result = coa_table_find(&b->results, &e->id);
    const struct board_submit *submitted = coa_table_find(&b->submissions, &e->id);
    struct board_texts texts = {body != NULL ? body->bytes : e->body};

    if (submitted != NULL)
        texts.result = submitted->result;
    else if (e->task.state.tag == board_state_Done)
        texts.result = result != NULL ? result->bytes : machine_traced(s, e->task.seq, arena);
    return texts;
}

static void machine_show(const struct board_machine *b, const struct mk_surfaces *s,
                         struct board_entry e, bool as_texts, struct mk_buf *answer)
{
    struct mk_arena arena = {0};
    const struct board_texts texts = machine_texts(b, s, &e, &arena);

    if (e.task.state.tag == board_state_Done)
        e.body = texts.result;
    if (as_texts)
        mk_encode(answer, &board_texts_type, &texts);
    else
        mk_encode(answer, &board_entry_type, &e);
    mk_arena_done(&arena);
}

static void machine_heads(const struct mk_machine *m, const struct mk_surfaces *s,
                          struct mk_buf *answer)
{
    mk_encode(answer, &board_heads_type,
              &(struct board_heads){
                  m->revision, mk_surface_index(s, BOARD_TASKS), mk_surface_index(s, BOARD_TRACES),
                  mk_surface_index(s, BOARD_BACKLOG), mk_surface_index(s, BOARD_FINISHED),
                  mk_surface_index(s, BOARD_TALLIES)});
}

static void machine_outcome(const struct mk_surfaces *s, const struct mk_id *task,
                            struct mk_buf *answer)
{
    struct mk_bytes stored = {0};

    mk_buf_put_u8(answer, mk_map_get(s, BOARD_OUTCOMES, MK_ID_BYTES(task), &stored) == 0);
    mk_buf_put(answer, stored.p, stored.n);
}

static void machine_summary(const struct board_machine *b, const struct mk_surfaces *s,
                            struct mk_buf *answer)
{
    const struct board_archive_tally archived = board_archive_tally_of(s, &(struct mk_peer){{0}});
    const size_t held = board_running(b, (struct coa_range){0, b->holds.n});
    struct society_count counts[] = {{MK_STR("done"), b->done.n + archived.done},
                                     {MK_STR("held"), held},
                                     {MK_STR("open"), board_unclaimed(b) + b->holds.n - held},
                                     {MK_STR("parked"), b->parked.n},
                                     {MK_STR("cancelled"), b->cancelled.n + archived.cancelled},
                                     {MK_STR("blocked"), b->totals.blocked},
                                     {MK_STR("review"), b->submissions.n}};
    struct mk_id overdue[SOCIETY_OVERDUE_MAX];
    size_t n = 0, skip = mk_sub_sat(b->holds.n - held, SOCIETY_OVERDUE_MAX);

    /* The page lists the newest, so the oldest are left out. */
    for (const struct board_touch *h = coa_table_oldest(&b->holds); h != NULL;
         h = coa_table_newer(h)) {
        if (!board_claimable(&board_find(b, &h->task)->task, b->progress.now_ms))
            continue;
        if (skip > 0)
            skip--;
        else
            overdue[n++] = h->task;
    }
    mk_encode(answer, &society_summary_type,
              &(struct society_summary){{counts, MK_COUNT(counts)}, {overdue, n}});
}

static int machine_answer(const struct board_machine *b, const struct mk_surfaces *s,
                          struct board_query q, struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct board_entry *e;

    switch ((enum board_query_tag)q.tag) {
    case board_query_Next:
        machine_next(b, s, &q.u.next.peer, (struct board_tags){0}, answer);
        break;
    case board_query_Pick:
        machine_next(b, s, &q.u.pick.peer, q.u.pick.tags, answer);
        break;
    case board_query_Heads:
        machine_heads(&b->base.machine, s, answer);
        break;
    case board_query_HeadsV2:
        machine_heads(&b->base.machine, s, answer);
        mk_encode(answer, &mk_u64_type, &(uint64_t){mk_surface_index(s, BOARD_HISTORY)});
        break;
    case board_query_HeadsV3:
    case board_query_HeadsV5:
        machine_heads(&b->base.machine, s, answer);
        for (unsigned i = BOARD_HISTORY;
             i < (q.tag == board_query_HeadsV3 ? (unsigned)BOARD_SURFACES_V3 : BOARD_SURFACES_V5);
             i++)
            mk_encode(answer, &mk_u64_type, &(uint64_t){mk_surface_index(s, i)});
        break;
    case board_query_Ready:
    case board_query_ReadyFor:
        if (!board_has_archive(b))
            return mk_fault(reterr, MK_EREFUSED, "revision: this query needs revision 5");
        if (q.tag == board_query_Ready)
            board_claim_ready(b, s, &q.u.ready, (struct board_opt_label){0}, answer);
        else
            board_claim_ready(b, s, &q.u.ready_for.wanted,
                              (struct board_opt_label){true, q.u.ready_for.worker}, answer);
        break;
    case board_query_Named:
        board_hint_named(b, s, &q.u.named, answer);
        break;
    case board_query_Concerning:
        board_hint_concerning(b, s, &q.u.concerning, answer);
        break;
    case board_query_Commit:
        board_hint_commit(s, q.u.commit, answer);
        break;
    case board_query_Subtasks:
        board_hint_subtasks(b, &q.u.subtasks, answer);
        break;
    case board_query_Cited:
        board_hint_cited(s, q.u.cited, answer);
        break;
    case board_query_Surplus:
        board_surplus(b, s, answer);
        break;
    case board_query_Show:
    case board_query_Outcome:
    case board_query_Texts:
        e = board_find(b, &q.u.show.task); /* the three have one type */
        if (e == NULL)
            return board_explain_absence(b, s, &q.u.show.task, reterr);
        if (q.tag == board_query_Outcome)
            machine_outcome(s, &e->id, answer);
        else
            machine_show(b, s, *e, q.tag == board_query_Texts, answer);
        break;
    case board_query_Terms:
        mk_encode(answer, &board_type, &b->terms);
        break;
    }
    return 0;
}

static int machine_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct board_query q;
    int rv = 0;

    if (mk_bytes_eq(query, SOCIETY_SUMMARY_QUERY))
        machine_summary(board_machine_of(m), s, answer);
    else if (mk_decode(&q, &board_query_type, query, &arena, reterr) == 0)
        rv = machine_answer(board_machine_of(m), s, q, answer, reterr);
    else
        rv = MK_EMALFORMED;
    mk_arena_done(&arena);
    return rv;
}

/* --- revisions -------------------------------------------------------------------------------- */

/* A done task's body and result are saved from the traces, where those still have them. */
static void machine_adopt(struct board_machine *b, struct mk_apply *a, const struct board_entry *e)
{
    const struct mk_surfaces *s = mk_apply_surfaces(a);
    const bool done = e->task.state.tag == board_state_Done;
    struct mk_arena arena = {0};
    const struct mk_bytes body = done ? machine_traced(s, e->posted, &arena) : e->body;

    board_card_open(b, a, e, &(struct board_plan){.body = body});
    if (done) {
        board_keep(&b->bodies, &b->totals.body_bytes, &e->id, body);
        board_keep(&b->results, &b->totals.result_bytes, &e->id,
                   machine_traced(s, e->task.seq, &arena));
        board_card_hand_in(b, &e->id,
                           &(struct board_handed){e->task.seq, e->task.state.u.done.result});
    }
    board_publish(b, a, e);
    mk_arena_done(&arena);
}

/* Each task gets a card, and open ones their whole time until they expire. */
static void machine_begin_cards(struct board_machine *b, struct mk_apply *a)
{
    const struct coa_table *tables[] = {&b->unfinished, &b->parked, &b->done};
    const struct board_entry *e;

    for (e = coa_table_oldest(&b->unfinished); e != NULL; e = coa_table_newer(e))
        board_start_expiry(b, e);
    for (size_t i = 0; i < MK_COUNT(tables); i++)
        for (e = coa_table_oldest(tables[i]); e != NULL; e = coa_table_newer(e))
            machine_adopt(b, a, e);
}

/* An operator who chose the time limits is not about to lift them. */
static bool machine_needs_grace(const struct board_machine *b, const struct mk_apply *a)
{
    const struct board_content *usual = board_service.content.defaults;

    return mk_map_count(mk_apply_surfaces(a), BOARD_TASKS) > 0 && b->terms.keep == usual->keep &&
           b->terms.expire == usual->expire && b->terms.review == usual->review;
}

static void machine_revised(struct mk_machine *m, struct mk_apply *a)
{
    struct board_machine *b = board_machine_of(m);

    board_offers_rebuild(b);
    board_save_memory(b, a);
    if (board_has_roles(b))
        return;
    if (!board_has_history(b)) {
        machine_begin_cards(b, a);
        return;
    }
    if (board_has_details(b)) {
        board_details_adopt(b, a);
        return;
    }
    b->keeping.retention = (struct society_retention){
        .grace_ms = machine_needs_grace(b, a) ? SOCIETY_GRACE_MS : 0, .now_ms = b->progress.now_ms};
    board_history_adopt(b, a);
}

#define REVISION_3_TABLES(b) \
    {&(b)->details, &(b)->links, &(b)->recent, &(b)->ended, &(b)->endorsements}

/* The state of later revisions comes first. */
static void machine_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct board_machine *b = board_machine_of(m);
    const struct coa_table *tables[] = REVISION_3_TABLES(b);

    if (board_limits_hosts(b))
        coa_table_save(&b->archive.adopters, out);
    if (board_has_archive(b)) {
        board_archive_save(&b->archive, out);
        board_erasing_save(&b->erasing, out);
    }
    board_claims_save(b, out);
    for (size_t i = 0; board_has_details(b) && i < MK_COUNT(tables); i++)
        coa_table_save(tables[i], out);
    if (board_has_history(b)) {
        mk_put_varint(out, mk_encoded_len(&board_keeping_type, &b->keeping));
        mk_encode(out, &board_keeping_type, &b->keeping);
    }
    society_machine_snapshot(m, out);
}

static int machine_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct board_machine *b = board_machine_of(m);
    struct mk_reader in = {snapshot.p, snapshot.n};
    struct coa_table *tables[] = REVISION_3_TABLES(b);
    int rv;

    board_archive_clear(&b->archive);
    board_erasing_clear(&b->erasing);
    if (board_limits_hosts(b))
        coa_table_load(&b->archive.adopters, &in);
    if (board_has_archive(b)) {
        board_archive_load(&b->archive, &in);
        board_erasing_load(&b->erasing, &in);
    }
    board_claims_load(b, &in);
    for (size_t i = 0; i < MK_COUNT(tables); i++) {
        coa_table_clear(tables[i]);
        if (board_has_details(b))
            coa_table_load(tables[i], &in);
    }
    b->keeping = (struct board_keeping){0};
    if (in.failed || (board_has_history(b) &&
                      mk_decode(&b->keeping, &board_keeping_type,
                                mk_read_stated(&in, mk_read_varint(&in)), NULL, NULL) != 0))
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: the state of board is damaged");
    rv = society_machine_restore(m, MK_BYTES(in.p, in.n), reterr);
    if (rv == 0)
        board_offers_rebuild(b);
    return rv;
}

static void machine_free(struct mk_machine *m)
{
    struct coa_table *tables[] = REVISION_3_TABLES(board_machine_of(m));

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_clear(tables[i]);
    board_claims_reset(board_machine_of(m));
    board_archive_clear(&board_machine_of(m)->archive);
    board_erasing_clear(&board_machine_of(m)->erasing);
    society_machine_free(m);
}

int board_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {.name = "board",
                                              .version = 1,
                                              .surfaces = board_surfaces_v5,
                                              .n_surfaces = BOARD_SURFACES_V5,
                                              .snapshot = machine_snapshot,
                                              .restore = machine_restore,
                                              .free = machine_free,
                                              .apply = board_apply,
                                              .query = machine_query,
                                              .advanced = machine_advanced,
                                              .waits_for = machine_waits_for,
                                              .revision = BOARD_EXCLUSIVE_REVISION,
                                              .baseline = 6,
                                              .revised = machine_revised,
                                              .caps = board_caps,
                                              .file_hooks = &board_file_hooks};
    struct board_machine *b = mk_alloc(sizeof *b);

    (void)reterr;
    b->base = (struct society_machine){{&ops}, &board_progress_type, &b->progress};
    b->terms = *(const struct board_content *)s->content;
    society_machine_table(&b->base, &b->unfinished, &board_entry_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->parked, &board_entry_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->done, &board_entry_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->holds, &board_touch_type, COA_KEY_SIZE(board_touch, task));
    society_machine_table(&b->base, &b->marks, &board_touch_type, COA_KEY_SIZE(board_touch, task));
    society_machine_since(&b->base, 1, &board_totals_type, &b->totals);
    society_machine_table(&b->base, &b->cancelled, &board_entry_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->authors, &board_touch_type,
                          COA_KEY_SIZE(board_touch, task));
    society_machine_table(&b->base, &b->returns, &board_touch_type,
                          COA_KEY_SIZE(board_touch, task));
    society_machine_table(&b->base, &b->origins, &board_origin_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->results, &board_kept_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->streaks, &board_streak_type, sizeof(struct mk_peer));
    society_machine_table(&b->base, &b->bodies, &board_kept_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->cards, &board_card_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->edges, &board_edge_type, COA_KEY_SIZE(board_edge, task));
    society_machine_table(&b->base, &b->submissions, &board_submit_type, sizeof(struct mk_id));
    b->endorsements = society_endorsements();
    b->details = (struct coa_table){&board_detail_type, sizeof(struct mk_id)};
    b->links = (struct coa_table){&board_edge_type, COA_KEY_SIZE(board_edge, task)};
    b->recent = b->ended = (struct coa_table){&mk_id_type, sizeof(struct mk_id)};
    board_claims_reset(b);
    board_archive_init(&b->archive);
    board_erasing_init(&b->erasing);
    *ret = &b->base.machine;
    return 0;
}
