/* results.c - how a result is handed in, reviewed and kept (state.h).
 *
 * Released readers take a trace Done as final. So a result for review travels in a mark of no
 * strength, and is repeated in Done once it is accepted. */
#include "board/aside.h"
#include "board/state.h"

bool board_is_submitted(const struct board_machine *b, const struct mk_id *task)
{
    return coa_table_find(&b->submissions, task) != NULL;
}

void board_finish(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                  const struct board_submit *s)
{
    const struct mk_peer worker = e->task.state.u.held.by;
    const struct mk_id hash = mk_hash(s->result);

    board_trace(
        b, a, e,
        (struct board_trace){
            .author = worker, .event.tag = board_event_Done, .body = s->result, .cites = s->cites});
    if (board_is_revised(b)) {
        board_card_hand_in(b, &e->id, &(struct board_handed){e->task.seq, hash, s->attachments});
        board_keep(&b->results, &b->totals.result_bytes, &e->id, s->result);
        board_keep(&b->bodies, &b->totals.body_bytes, &e->id, e->body);
        mk_apply_set(a, BOARD_OUTCOMES, &e->id, NULL);
        coa_table_remove(&b->streaks, &worker);
    }
    board_let_go(b, e); /* s may be its submission, which this frees */
    e->task.state = (struct board_state){board_state_Done, .u.done = {worker, hash}};
    e->body.n = 0;
    board_put_away(b, a, e, &b->done);
}

void board_hand_in(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                   const struct board_submit *s)
{
    const struct board_card *card = board_card_of(b, &e->id);
    const bool reviewed = card != NULL && card->review;
    struct board_held *held = &e->task.state.u.held;

    board_drop_question(b, a, &e->id);
    board_timeline_add_result(b, a, s);
    if (!reviewed) {
        board_finish(b, a, e, s);
        return;
    }
    board_trace(b, a, e,
                (struct board_trace){.author = held->by,
                                     .event.tag = board_event_Marked,
                                     .body = s->result,
                                     .cites = s->cites});
    board_card_hand_in(b, &e->id,
                       &(struct board_handed){e->task.seq, mk_hash(s->result), s->attachments});
    coa_table_remove(&b->holds, &(struct board_touch){held->by, e->id});
    coa_table_put(&b->submissions, s);
    board_stop_keeping(b, &e->id, NULL);
    held->until_ms = mk_add_sat(
        b->progress.now_ms, b->keeping.retention.retains ? SOCIETY_CENTURY_MS : b->terms.review);
}

void board_accept(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                  struct mk_str words)
{
    const struct board_outcome outcome = {
        society_next_seq(a, BOARD_TRACES), {board_cause_Accepted}, *mk_apply_sender(a), words};

    board_card_note(b, &e->id, &outcome);
    board_timeline_add_outcome(b, a, &e->id, &outcome);
    board_finish(b, a, e, coa_table_find(&b->submissions, &e->id));
}

/* All wait equally long, so the oldest is due first. */
uint64_t board_review_due(const struct board_machine *b)
{
    const struct board_submit *oldest = coa_table_oldest(&b->submissions);

    return oldest != NULL ? board_find(b, &oldest->task)->task.state.u.held.until_ms : UINT64_MAX;
}

void board_postpone_reviews(struct board_machine *b, struct mk_apply *a, uint64_t ms)
{
    const uint64_t until_ms = mk_add_sat(b->progress.now_ms, ms);

    for (const struct board_submit *s = coa_table_oldest(&b->submissions); s != NULL;
         s = coa_table_newer(s)) {
        struct board_entry *e = board_find(b, &s->task);

        e->task.state.u.held.until_ms = mk_max(e->task.state.u.held.until_ms, until_ms);
        board_publish(b, a, e);
    }
}

void board_accept_overdue(struct board_machine *b, struct mk_apply *a)
{
    const struct society_retention *r = &b->keeping.retention;

    /* A deadline in the past would let another worker claim the task. */
    if (!board_timers_run(b) && board_review_due(b) <= b->progress.now_ms)
        board_postpone_reviews(b, a, r->retains ? SOCIETY_CENTURY_MS : r->grace_ms);
    while (b->submissions.n > 0 && board_review_due(b) <= b->progress.now_ms) {
        const struct board_submit *oldest = coa_table_oldest(&b->submissions);

        board_finish(b, a, board_find(b, &oldest->task), oldest);
    }
}
