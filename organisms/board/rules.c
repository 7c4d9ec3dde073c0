/* rules.c - the board's six commands (board.h).
 *
 * A lease lapses only when somebody claims the task after its end, so a slow holder may still
 * finish. Each refusal begins with a word that clients can test for. */
#include "board/state.h"

struct board_entry *board_find(const struct board_machine *b, const struct mk_id *id)
{
    struct board_entry *e = coa_table_find(&b->unfinished, id);

    if (e == NULL)
        e = coa_table_find(&b->done, id);
    return e != NULL ? e : coa_table_find(&b->parked, id);
}

size_t board_running(const struct board_machine *b, struct coa_range holds)
{
    size_t n = 0;

    for (size_t i = holds.first; i < holds.end; i++) {
        const struct board_touch *hold = coa_table_at(&b->holds, i);
        const struct board_entry *e = board_find(b, &hold->task);

        n += e != NULL && !board_claimable(&e->task, b->progress.now_ms);
    }
    return n;
}

static void rules_forget(struct board_machine *b, struct mk_apply *a, struct coa_table *t,
                         size_t limit)
{
    const struct board_entry *e;

    while ((e = coa_table_oldest(t)) != NULL &&
           (t->n > limit || mk_add_sat(e->task.at_ms, b->terms.keep) <= b->progress.now_ms)) {
        mk_apply_set(a, BOARD_TASKS, &e->id, NULL);
        coa_table_remove(t, e);
    }
}

void board_sweep(struct board_machine *b, struct mk_apply *a)
{
    const struct board_touch *mark;

    rules_forget(b, a, &b->parked, b->terms.open); /* they keep their bodies */
    rules_forget(b, a, &b->done, SOCIETY_KEYS_MAX - b->unfinished.n - b->parked.n);
    while ((mark = coa_table_oldest(&b->marks)) != NULL &&
           mk_add_sat(mark->at_ms, b->terms.half_life) <= b->progress.now_ms)
        coa_table_remove(&b->marks, mark);
}

/* --- changes ---------------------------------------------------------------------------------- */

static void rules_trace(struct mk_apply *a, struct board_entry *e, const struct mk_peer *author,
                        struct board_trace trace)
{
    trace.task = e->id;
    trace.author = *author;
    trace.fence = e->task.fence;
    society_publish(a, BOARD_TRACES, &trace);
    e->task.seq = trace.seq;
}

static void rules_event(struct mk_apply *a, struct board_entry *e, enum board_event_tag event)
{
    rules_trace(a, e, mk_apply_sender(a), (struct board_trace){.event.tag = event});
}

static void rules_stamp(const struct board_machine *b, struct board_task *task)
{
    task->strength = board_strength(task, b->progress.now_ms, b->terms.half_life);
    task->at_ms = b->progress.now_ms;
}

static void rules_move(struct coa_table *from, struct coa_table *to, const struct board_entry *e)
{
    coa_table_remove(from, coa_table_put(to, e));
}

static void rules_let_go(struct board_machine *b, struct board_entry *e)
{
    coa_table_remove(&b->holds, &(struct board_touch){e->task.state.u.held.by, e->id});
    e->task.state.tag = board_state_Open;
}

/* --- checks ----------------------------------------------------------------------------------- */

static int rules_refuse_state(struct mk_apply *a, const struct board_task *task)
{
    const struct board_state *s = &task->state;
    char hex[MK_ID_HEX];

    switch ((enum board_state_tag)s->tag) {
    case board_state_Held:
        return mk_refuse(a, "held: %s has this task until %llu, with fence %u",
                         mk_peer_hex(&s->u.held.by, hex), (unsigned long long)s->u.held.until_ms,
                         task->fence);
    case board_state_Done:
        return mk_refuse(a, "done: %s has finished this task", mk_peer_hex(&s->u.done.by, hex));
    case board_state_Parked:
        return mk_refuse(a, "parked: %u leases of this task lapsed; its author may release it",
                         task->lapsed);
    case board_state_Open:
        break;
    }
    return mk_refuse(a, "open: nobody holds this task; claim it first");
}

static int rules_check_holder(struct mk_apply *a, const struct board_task *task, uint32_t fence)
{
    bool holds = task->state.tag == board_state_Held && task->fence == fence &&
                 mk_peer_eq(&task->state.u.held.by, mk_apply_sender(a));

    return holds ? 0 : rules_refuse_state(a, task);
}

static int rules_check_claims(const struct board_machine *b, struct mk_apply *a)
{
    struct coa_range own = coa_table_range(&b->holds, mk_apply_sender(a), sizeof(struct mk_peer));

    if (own.end - own.first < b->terms.claims || board_running(b, own) < b->terms.claims)
        return 0;
    return mk_refuse(a, "claims: a peer may hold %u tasks; finish or release one", b->terms.claims);
}

static int rules_check_room(const struct board_machine *b, struct mk_apply *a)
{
    if (b->unfinished.n < b->terms.open)
        return 0;
    return mk_refuse(a, "full: %u tasks are unfinished; try again when one is done", b->terms.open);
}

/* --- commands --------------------------------------------------------------------------------- */

static int rules_post(struct board_machine *b, struct mk_apply *a, const struct mk_id *id,
                      const struct board_post *post)
{
    struct board_entry e = {
        *id, {.author = *mk_apply_sender(a), .at_ms = b->progress.now_ms}, .body = post->body};

    if (rules_check_room(b, a) != 0)
        return MK_EREFUSED;
    rules_trace(a, &e, &e.task.author,
                (struct board_trace){
                    .event.tag = board_event_Posted, .body = post->body, .cites = post->cites});
    e.posted = e.task.seq;
    coa_table_put(&b->unfinished, &e);
    return 0;
}

static int rules_mark(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                      const struct board_mark *mark)
{
    const struct board_touch touch = {*mk_apply_sender(a), e->id, b->progress.now_ms};
    const struct board_touch *last = coa_table_find(&b->marks, &touch);

    if (e->task.state.tag == board_state_Done || e->task.state.tag == board_state_Parked)
        return rules_refuse_state(a, &e->task);
    if (mark->amount == 0 || mark->amount > b->terms.mark)
        return mk_refuse(a, "amount: a mark is 1 to %u", b->terms.mark);
    if (last != NULL)
        return mk_refuse(a, "half_life: this peer may mark this task again at %llu",
                         (unsigned long long)mk_add_sat(last->at_ms, b->terms.half_life));
    if (b->marks.n >= SOCIETY_KEYS_MAX)
        return mk_refuse(a, "full: the board takes %u marks in a half_life", SOCIETY_KEYS_MAX);
    coa_table_put(&b->marks, &touch);
    rules_stamp(b, &e->task);
    e->task.strength = mk_add_sat(e->task.strength, mark->amount);
    rules_trace(a, e, &touch.peer,
                (struct board_trace){.event = {board_event_Marked, .u.marked = {mark->amount}},
                                     .cites = mark->cites});
    return 0;
}

static int rules_claim(struct board_machine *b, struct mk_apply *a, struct board_entry *e)
{
    const struct board_held held = {*mk_apply_sender(a),
                                    mk_add_sat(b->progress.now_ms, b->terms.lease)};
    struct board_task *task = &e->task;

    if (!board_claimable(task, b->progress.now_ms))
        return rules_refuse_state(a, task);
    if (rules_check_claims(b, a) != 0)
        return MK_EREFUSED;
    if (task->state.tag == board_state_Held) {
        rules_trace(a, e, &task->state.u.held.by,
                    (struct board_trace){.event.tag = board_event_Lapsed});
        rules_let_go(b, e);
        task->lapsed++;
        b->progress.lapsed++;
    }
    if (task->lapsed >= b->terms.attempts) {
        task->state.tag = board_state_Parked;
        rules_stamp(b, task);
        rules_event(a, e, board_event_Parked);
        rules_move(&b->unfinished, &b->parked, e);
        return 0;
    }
    task->state = (struct board_state){board_state_Held, .u.held = held};
    task->fence++;
    coa_table_put(&b->holds, &(struct board_touch){held.by, e->id});
    rules_event(a, e, board_event_Claimed);
    return 0;
}

static int rules_renew(struct board_machine *b, struct mk_apply *a, struct board_task *task,
                       uint32_t fence)
{
    /* An ended lease has stopped counting against `claims`, so it needs room to come back. */
    if (rules_check_holder(a, task, fence) != 0 ||
        (board_claimable(task, b->progress.now_ms) && rules_check_claims(b, a) != 0))
        return MK_EREFUSED;
    task->state.u.held.until_ms = mk_add_sat(b->progress.now_ms, b->terms.lease);
    return 0;
}

static int rules_reopen(struct board_machine *b, struct mk_apply *a, struct board_entry *e)
{
    if (rules_check_room(b, a) != 0)
        return MK_EREFUSED;
    e->task.state.tag = board_state_Open;
    e->task.lapsed = 0;
    rules_event(a, e, board_event_Released);
    rules_move(&b->parked, &b->unfinished, e);
    return 0;
}

static int rules_release(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                         uint32_t fence)
{
    if (e->task.state.tag == board_state_Parked && mk_peer_eq(&e->task.author, mk_apply_sender(a)))
        return rules_reopen(b, a, e);
    if (rules_check_holder(a, &e->task, fence) != 0)
        return MK_EREFUSED;
    rules_let_go(b, e);
    rules_event(a, e, board_event_Released);
    return 0;
}

static int rules_done(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                      const struct board_done *done)
{
    if (rules_check_holder(a, &e->task, done->fence) != 0)
        return MK_EREFUSED;
    rules_let_go(b, e);
    e->task.state = (struct board_state){board_state_Done,
                                         .u.done = {*mk_apply_sender(a), mk_hash(done->result)}};
    e->body.n = 0;
    rules_stamp(b, &e->task);
    rules_trace(a, e, mk_apply_sender(a),
                (struct board_trace){
                    .event.tag = board_event_Done, .body = done->result, .cites = done->cites});
    rules_move(&b->unfinished, &b->done, e);
    return 0;
}

static int rules_dispatch(struct board_machine *b, struct mk_apply *a, const struct mk_id *id,
                          const struct board_command *c)
{
    struct board_entry *e = board_find(b, id);

    if (e == NULL)
        return c->tag == board_command_Post ? rules_post(b, a, id, &c->u.post)
                                            : mk_refuse(a, "task: this board has none of that id");
    switch ((enum board_command_tag)c->tag) {
    case board_command_Mark:
        return rules_mark(b, a, e, &c->u.mark);
    case board_command_Claim:
        return rules_claim(b, a, e);
    case board_command_Renew:
        return rules_renew(b, a, &e->task, c->u.renew.fence);
    case board_command_Release:
        return rules_release(b, a, e, c->u.release.fence);
    case board_command_Done:
        return rules_done(b, a, e, &c->u.done);
    case board_command_Post:
        break; /* a retry */
    }
    return 0;
}

static int rules_run(struct board_machine *b, struct mk_apply *a, const struct board_command *c)
{
    /* All commands but Post begin with the task's id. */
    struct mk_id id = c->tag == board_command_Post
                          ? society_posted_id("task|", mk_apply_deployment(a), mk_apply_sender(a),
                                              c->u.post.nonce)
                          : c->u.claim.task;
    struct board_entry answer;

    if (rules_dispatch(b, a, &id, c) != 0)
        return MK_EREFUSED;
    answer = *board_find(b, &id);
    if (c->tag != board_command_Claim)
        answer.body.n = 0;
    mk_apply_set(a, BOARD_TASKS, &id, &answer.task);
    mk_apply_answer(a, &board_entry_type, &answer);
    board_sweep(b, a);
    b->progress.wake_ms = b->progress.now_ms + BOARD_STEP_MS;
    return 0;
}

int board_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const struct board_command *c = mk_apply_command(a, &board_command_type, command);

    return c != NULL ? rules_run(board_machine_of(m), a, c) : MK_EREFUSED;
}
