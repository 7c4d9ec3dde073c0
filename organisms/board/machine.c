/* machine.c - the board's time and queries (state.h).
 *
 * Machine time stands still while a committee is idle or down, and then jumps. A lease that was
 * granted just before would end at once. So the board keeps time moving after each command and
 * while a lease runs, and a jump at such a moment is not counted against anything. */
#include "board/state.h"

#include <string.h>

MK_STRUCT_DEFINE(board_touch, "BoardTouch", BOARD_TOUCH_TABLE)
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
    board_sweep(b, a);
    /* Time catches up one member at a time, so a short step or a jump may precede another jump. */
    if (jumped || board_running(b, (struct coa_range){0, b->holds.n}) > 0)
        b->progress.wake_ms = b->progress.now_ms + BOARD_STEP_MS;
}

static uint64_t machine_waits_for(const struct mk_machine *m)
{
    const struct board_machine *b = board_machine_of(m);
    const struct board_entry *ended[] = {coa_table_oldest(&b->done), coa_table_oldest(&b->parked)};
    const struct board_touch *mark = coa_table_oldest(&b->marks);
    uint64_t due = mark != NULL ? mk_add_sat(mark->at_ms, b->terms.half_life) : UINT64_MAX;

    for (size_t i = 0; i < MK_COUNT(ended); i++)
        if (ended[i] != NULL && mk_add_sat(ended[i]->task.at_ms, b->terms.keep) < due)
            due = ended[i]->task.at_ms + b->terms.keep;
    return b->progress.wake_ms > b->progress.now_ms ? b->progress.wake_ms : due;
}

/* --- queries ---------------------------------------------------------------------------------- */

static void machine_next(const struct board_machine *b, const struct mk_peer *agent,
                         struct mk_buf *answer)
{
    struct board_order orders[BOARD_NEXT_MAX + 1];
    struct mk_id ids[BOARD_NEXT_MAX + 1];
    size_t n = 0;

    for (size_t i = 0; i < b->unfinished.n; i++) {
        const struct board_entry *e = coa_table_at(&b->unfinished, i);
        struct board_order order;
        size_t at = n;

        if (!board_claimable(&e->task, b->progress.now_ms))
            continue;
        order = board_order(&e->id, &e->task, agent, b->progress.now_ms, b->terms.half_life);
        for (; at > 0 && memcmp(&order, &orders[at - 1], sizeof order) < 0; at--) {
            orders[at] = orders[at - 1];
            ids[at] = ids[at - 1];
        }
        orders[at] = order;
        ids[at] = e->id;
        n += n < BOARD_NEXT_MAX;
    }
    mk_encode(answer, &mk_ids_type, &(struct mk_ids){ids, n});
}

static void machine_show(const struct mk_surfaces *s, struct board_entry e, struct mk_buf *answer)
{
    struct mk_arena arena = {0};
    struct board_trace trace;
    struct mk_bytes item;

    if (e.task.state.tag == board_state_Done &&
        mk_stream_get(s, BOARD_TRACES, e.task.seq, &item) == 0 &&
        mk_decode(&trace, &board_trace_type, item, &arena, NULL) == 0)
        e.body = trace.body;
    mk_encode(answer, &board_entry_type, &e);
    mk_arena_done(&arena);
}

static int machine_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct board_machine *b = board_machine_of(m);
    const struct board_entry *e;
    struct board_query q;

    if (mk_decode(&q, &board_query_type, query, NULL, reterr) != 0)
        return MK_EMALFORMED;
    switch ((enum board_query_tag)q.tag) {
    case board_query_Next:
        machine_next(b, &q.u.next.peer, answer);
        break;
    case board_query_Show:
        e = board_find(b, &q.u.show.task);
        if (e == NULL)
            return mk_fault(reterr, MK_EREFUSED, "task: this board has none of that id");
        machine_show(s, *e, answer);
        break;
    case board_query_Terms:
        mk_encode(answer, &board_type, &b->terms);
        break;
    }
    return 0;
}

int board_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {
        SOCIETY_OPS("board", board_surfaces), .apply = board_apply, .query = machine_query,
        .advanced = machine_advanced, .waits_for = machine_waits_for};
    struct board_machine *b = mk_alloc(sizeof *b);

    (void)reterr;
    b->base = (struct society_machine){{&ops}, &board_progress_type, &b->progress};
    b->terms = *(const struct board *)s->content;
    society_machine_table(&b->base, &b->unfinished, &board_entry_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->parked, &board_entry_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->done, &board_entry_type, sizeof(struct mk_id));
    society_machine_table(&b->base, &b->holds, &board_touch_type, COA_KEY_SIZE(board_touch, task));
    society_machine_table(&b->base, &b->marks, &board_touch_type, COA_KEY_SIZE(board_touch, task));
    *ret = &b->base.machine;
    return 0;
}
