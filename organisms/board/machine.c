/* machine.c - the board's time, queries and snapshots (state.h).
 *
 * Machine time stands still while a committee is idle or down, and then jumps. A lease that was
 * granted just before would end at once. So the board keeps time moving after each command and
 * while a lease runs, and a jump at such a moment is not counted against anything. */
#include "board/state.h"

#include "span/page.h"

#include <string.h>

MK_STRUCT_DEFINE(board_touch, "BoardTouch", BOARD_TOUCH_TABLE)
MK_STRUCT_DEFINE(board_origin, "BoardOrigin", BOARD_ORIGIN_TABLE)
MK_STRUCT_DEFINE(board_kept, "BoardKept", BOARD_KEPT_TABLE)
MK_STRUCT_DEFINE(board_streak, "BoardStreak", BOARD_STREAK_TABLE)
MK_STRUCT_DEFINE(board_totals, "BoardTotals", BOARD_TOTALS_TABLE)
MK_STRUCT_DEFINE(board_progress, "BoardProgress", BOARD_PROGRESS_TABLE)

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
            mk_apply_set(a, BOARD_TASKS, &e->id, &e->task);
    }
}

static void machine_redate(struct board_machine *b, struct mk_apply *a, uint64_t before)
{
    machine_redate_tasks(b, a, &b->unfinished, before);
    machine_redate_tasks(b, a, &b->parked, before);
    machine_redate_tasks(b, a, &b->done, before);
    machine_redate_tasks(b, a, &b->cancelled, before);
    for (size_t i = 0; i < b->marks.n; i++) {
        struct board_touch *mark = coa_table_at(&b->marks, i);

        if (before - mark->at_ms < BOARD_STEP_MS)
            mark->at_ms = b->progress.now_ms;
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

    return b->progress.wake_ms > b->progress.now_ms ? b->progress.wake_ms : board_sweep_due(b);
}

/* --- queries ---------------------------------------------------------------------------------- */

/* Compare with machine_precedes(). */
struct rank {
    uint64_t returned; /* 0, or 1 + the task's last seq, if the agent gave it back or failed it */
    struct board_order order;
};

/* What the agent has returned comes last, and of that what has waited longest first. So it goes
 * round those tasks, and does not spend all attempts of one while others could try it. */
static bool machine_precedes(const struct rank *x, const struct rank *y)
{
    if (x->returned != y->returned)
        return x->returned < y->returned;
    return memcmp(&x->order, &y->order, sizeof x->order) < 0;
}

static struct rank machine_rank(const struct board_machine *b, const struct board_entry *e,
                                const struct mk_peer *agent)
{
    bool returned = e->task.fence > 0 &&
                    coa_table_find(&b->returns, &(struct board_touch){*agent, e->id}) != NULL;

    return (struct rank){
        returned ? 1 + e->task.seq : 0,
        board_order(&e->id, &e->task, agent, b->progress.now_ms, b->terms.half_life)};
}

static void machine_next(const struct board_machine *b, const struct mk_peer *agent,
                         struct mk_buf *answer)
{
    size_t n = 0, candidates = board_pause_ms(b, agent) > 0 ? 0 : b->unfinished.n;
    struct rank ranks[BOARD_NEXT_MAX + 1];
    struct mk_id ids[BOARD_NEXT_MAX + 1];

    for (size_t i = 0; i < candidates; i++) {
        const struct board_entry *e = coa_table_at(&b->unfinished, i);
        struct rank rank;
        size_t at = n;

        if (!board_claimable(&e->task, b->progress.now_ms))
            continue;
        rank = machine_rank(b, e, agent);
        for (; at > 0 && machine_precedes(&rank, &ranks[at - 1]); at--) {
            ranks[at] = ranks[at - 1];
            ids[at] = ids[at - 1];
        }
        ranks[at] = rank;
        ids[at] = e->id;
        n += n < BOARD_NEXT_MAX;
    }
    mk_encode(answer, &mk_ids_type, &(struct mk_ids){ids, n});
}

/* The result in a done task's last trace, while that is retained; else nothing. Lent from s. */
static struct mk_bytes machine_traced_result(const struct mk_surfaces *s,
                                             const struct board_entry *e, struct mk_arena *arena)
{
    const struct board_trace *trace = NULL;
    struct mk_bytes item;

    if (mk_stream_get(s, BOARD_TRACES, e->task.seq, &item) == 0)
        trace = mk_decode_in(arena, &board_trace_type, item);
    return trace != NULL ? trace->body : MK_BYTES(NULL, 0);
}

static void machine_show(const struct board_machine *b, const struct mk_surfaces *s,
                         struct board_entry e, struct mk_buf *answer)
{
    const struct board_kept *kept = coa_table_find(&b->results, &e.id);
    struct mk_arena arena = {0};

    if (e.task.state.tag == board_state_Done)
        e.body = kept != NULL ? kept->result : machine_traced_result(s, &e, &arena);
    mk_encode(answer, &board_entry_type, &e);
    mk_arena_done(&arena);
}

static void machine_outcome(const struct mk_surfaces *s, const struct mk_id *task,
                            struct mk_buf *answer)
{
    struct mk_bytes stored = {0};

    mk_buf_put_u8(answer, mk_map_get(s, BOARD_OUTCOMES, MK_ID_BYTES(task), &stored) == 0);
    mk_buf_put(answer, stored.p, stored.n);
}

static void machine_summary(const struct board_machine *b, struct mk_buf *answer)
{
    const size_t held = board_running(b, (struct coa_range){0, b->holds.n});
    struct society_count counts[] = {{MK_STR("done"), b->done.n},
                                     {MK_STR("held"), held},
                                     {MK_STR("open"), b->unfinished.n - held},
                                     {MK_STR("parked"), b->parked.n},
                                     {MK_STR("cancelled"), b->cancelled.n}};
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

static int machine_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct board_machine *b = board_machine_of(m);
    const struct board_entry *e;
    struct board_query q;

    if (mk_bytes_eq(query, SOCIETY_SUMMARY_QUERY)) {
        machine_summary(b, answer);
        return 0;
    }
    if (mk_decode(&q, &board_query_type, query, NULL, reterr) != 0)
        return MK_EMALFORMED;
    switch ((enum board_query_tag)q.tag) {
    case board_query_Next:
        machine_next(b, &q.u.next.peer, answer);
        break;
    case board_query_Show:
    case board_query_Outcome:
        e = board_find(b, q.tag == board_query_Show ? &q.u.show.task : &q.u.outcome.task);
        if (e == NULL)
            return mk_fault(reterr, MK_EREFUSED, "task: this board has none of that id");
        if (q.tag == board_query_Show)
            machine_show(b, s, *e, answer);
        else
            machine_outcome(s, &e->id, answer);
        break;
    case board_query_Terms:
        mk_encode(answer, &board_type, &b->terms);
        break;
    }
    return 0;
}

/* --- revision 1 ------------------------------------------------------------------------------- */

/* Open tasks get their whole time until they expire, and results are saved from the traces. */
static void machine_revised(struct mk_machine *m, struct mk_apply *a)
{
    struct board_machine *b = board_machine_of(m);
    const struct board_entry *e;

    for (e = coa_table_oldest(&b->unfinished); e != NULL; e = coa_table_newer(e))
        board_start_expiry(b, e);
    for (e = coa_table_oldest(&b->done); e != NULL; e = coa_table_newer(e))
        board_keep_result(b, &e->id,
                          machine_traced_result(mk_apply_surfaces(a), e, mk_apply_arena(a)));
}

int board_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("board", board_all_surfaces),
                                              .apply = board_apply,
                                              .query = machine_query,
                                              .advanced = machine_advanced,
                                              .waits_for = machine_waits_for,
                                              .revision = 1,
                                              .revised = machine_revised,
                                              .caps = board_caps};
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
    *ret = &b->base.machine;
    return 0;
}
