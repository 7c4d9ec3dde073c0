/* retention.c - the board's caps, and what it forgets when (state.h). */
#include "board/state.h"

/* An author may have `open` tasks, as programs for the first release expect. mk_cap_admit() gives
 * one key four fifths of a cap, so the board holds a quarter more, for all the others. */
struct mk_cap board_cap_of_tasks(const struct board_machine *b)
{
    /* `open` is part of the deployment's id, and its default is too small for a backlog. */
    const struct board_content *usual = board_service.content.defaults;
    const bool backlog =
        board_has_details(b) && b->keeping.retention.retains && b->terms.open == usual->open;
    const uint32_t open = backlog ? BOARD_OPEN_MAX : b->terms.open;

    return (struct mk_cap){"unfinished_tasks",
                           b->unfinished.n,
                           open + (board_is_revised(b) ? open / 4 : 0),
                           .remedy = "finish tasks, or cancel them with `board cancel`",
                           .holders = coa_table_holders,
                           .of = &b->authors};
}

struct mk_cap board_cap_of_marks(const struct board_machine *b)
{
    return (struct mk_cap){"marks",
                           b->marks.n,
                           SOCIETY_KEYS_MAX,
                           .remedy = "wait, since a mark counts for one half_life",
                           .holders = coa_table_holders,
                           .of = &b->marks};
}

size_t board_done_max(const struct board_machine *b)
{
    return SOCIETY_KEYS_MAX - b->unfinished.n - b->parked.n - b->cancelled.n;
}

uint64_t board_text_bytes_max(const struct board_machine *b)
{
    return (uint64_t)b->terms.results_mib << 20;
}

void board_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    const struct board_machine *b = board_machine_of(m);

    (void)s;
    mk_caps_put(io, board_cap_of_tasks(b));
    mk_caps_put(io, board_cap_of_marks(b));
    if (board_has_history(b))
        mk_caps_put(io, board_cap_of_history(b));
    if (b->keeping.retention.retains) {
        board_retained_caps(b, io);
        return;
    }
    mk_caps_put(io, (struct mk_cap){"parked_tasks", b->parked.n, b->terms.open, .rolls = true});
    mk_caps_put(io, (struct mk_cap){"done_tasks", b->done.n, board_done_max(b), .rolls = true});
    mk_caps_put(io, (struct mk_cap){"result_bytes", b->totals.result_bytes, board_text_bytes_max(b),
                                    .rolls = true});
    mk_caps_put(io, (struct mk_cap){"body_bytes", b->totals.body_bytes, board_text_bytes_max(b),
                                    .rolls = true});
}

/* --- forgetting ------------------------------------------------------------------------------- */

void board_keep(struct coa_table *t, uint64_t *io_bytes, const struct mk_id *task,
                struct mk_bytes bytes)
{
    if (bytes.n == 0)
        return;
    coa_table_put(t, &(struct board_kept){*task, bytes});
    *io_bytes += bytes.n;
}

static void retention_drop(struct coa_table *t, uint64_t *io_bytes, const struct board_kept *kept)
{
    if (kept == NULL)
        return;
    *io_bytes -= kept->bytes.n;
    coa_table_remove(t, kept);
}

void board_drop_kept(struct board_machine *b, const struct mk_id *task)
{
    retention_drop(&b->results, &b->totals.result_bytes, coa_table_find(&b->results, task));
    retention_drop(&b->bodies, &b->totals.body_bytes, coa_table_find(&b->bodies, task));
}

static bool retention_is_over(const struct board_machine *b, uint64_t at_ms, uint64_t life_ms)
{
    return mk_add_sat(at_ms, life_ms) <= b->progress.now_ms;
}

void board_forget_task(struct board_machine *b, struct mk_apply *a, struct coa_table *t,
                       const struct board_entry *e)
{
    mk_apply_set(a, BOARD_TASKS, &e->id, NULL);
    if (board_has_details(b))
        board_detail_forget(b, a, &e->id);
    if (board_is_revised(b)) {
        mk_apply_set(a, BOARD_OUTCOMES, &e->id, NULL);
        board_card_forget(b, a, e);
    }
    board_drop_kept(b, &e->id);
    coa_table_remove(&b->origins, &e->id);
    if (board_has_history(b))
        board_history_forget(b, a, &e->id);
    coa_table_remove(t, e);
}

static void retention_forget_tasks(struct board_machine *b, struct mk_apply *a, struct coa_table *t,
                                   size_t limit)
{
    const struct board_entry *e;

    while ((e = coa_table_oldest(t)) != NULL &&
           (t->n > limit ||
            (board_timers_run(b) && retention_is_over(b, e->task.at_ms, b->terms.keep))))
        board_forget_task(b, a, t, e);
}

static void retention_forget_touches(struct board_machine *b, struct coa_table *t, uint64_t life_ms)
{
    const struct board_touch *touch;

    while ((touch = coa_table_oldest(t)) != NULL && retention_is_over(b, touch->at_ms, life_ms))
        coa_table_remove(t, touch);
}

static void retention_sweep_tasks(struct board_machine *b, struct mk_apply *a)
{
    retention_forget_tasks(b, a, &b->parked, b->terms.open); /* they keep their bodies */
    retention_forget_tasks(b, a, &b->cancelled, b->terms.open);
    retention_forget_tasks(b, a, &b->done, board_done_max(b));
    while (b->totals.result_bytes > board_text_bytes_max(b))
        retention_drop(&b->results, &b->totals.result_bytes, coa_table_oldest(&b->results));
    while (b->totals.body_bytes > board_text_bytes_max(b)) {
        const struct board_kept *oldest = coa_table_oldest(&b->bodies);

        board_text_set(b, a, &oldest->task, NULL);
        retention_drop(&b->bodies, &b->totals.body_bytes, oldest);
    }
    board_timeline_trim(b, a);
}

void board_sweep(struct board_machine *b, struct mk_apply *a)
{
    const struct board_streak *streak;

    if (!b->keeping.retention.retains)
        retention_sweep_tasks(b, a);
    board_seal_surplus(b, a);
    board_parts_expire(b);
    retention_forget_touches(b, &b->marks, b->terms.half_life);
    retention_forget_touches(b, &b->returns, b->terms.expire);
    while ((streak = coa_table_oldest(&b->streaks)) != NULL &&
           retention_is_over(b, streak->at_ms, b->terms.expire))
        coa_table_remove(&b->streaks, streak);
    coa_table_trim(&b->returns, SOCIETY_KEYS_MAX);
    coa_table_trim(&b->streaks, SOCIETY_KEYS_MAX);
}

uint64_t board_sweep_due(const struct board_machine *b)
{
    const struct board_entry *ended[] = {coa_table_oldest(&b->done), coa_table_oldest(&b->parked),
                                         coa_table_oldest(&b->cancelled)};
    const struct board_touch *mark = coa_table_oldest(&b->marks);
    const struct board_touch *waiting = coa_table_oldest(&b->authors);
    uint64_t due = mark != NULL ? mk_add_sat(mark->at_ms, b->terms.half_life) : UINT64_MAX, left;

    if (!board_timers_run(b))
        return mk_min(due, society_retention_due(&b->keeping.retention));
    due = mk_min(due, board_review_due(b));
    for (size_t i = 0; i < MK_COUNT(ended); i++)
        if (ended[i] != NULL)
            due = mk_min(due, mk_add_sat(ended[i]->task.at_ms, b->terms.keep));
    if (waiting == NULL)
        return due;
    left = mk_sub_sat(b->terms.expire, b->totals.running_ms - waiting->at_ms);
    return mk_min(due, b->progress.now_ms + mk_max(mk_min(left, BOARD_EXPIRY_STEP_MS), 1));
}
