/* rules.c - the board's commands (board.h).
 *
 * A lease lapses only when somebody claims the task after its end, so a slow holder may still
 * finish. Each refusal begins with a word that clients can test for. */
#include "board/state.h"

/* A claim repeats the task once its Posted is so far back that readers may soon lose it. Both are a
 * quarter of what a stream retains. */
#define REPEAT_BYTES (4u << 20)
#define REPEAT_TRACES 16384u

struct board_entry *board_find(const struct board_machine *b, const struct mk_id *id)
{
    const struct coa_table *tables[] = {&b->unfinished, &b->done, &b->parked, &b->cancelled};
    struct board_entry *e = NULL;

    for (size_t i = 0; i < MK_COUNT(tables) && e == NULL; i++)
        e = coa_table_find(tables[i], id);
    return e;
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

/* --- changes ---------------------------------------------------------------------------------- */

void board_trace(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                 struct board_trace trace)
{
    trace.task = e->id;
    trace.fence = e->task.fence;
    society_publish(a, BOARD_TRACES, &trace);
    e->task.seq = trace.seq;
    if (board_is_revised(b))
        b->totals.traced += mk_encoded_len(&board_trace_type, &trace);
}

/* A trace of the sender. */
static void rules_trace(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                        struct board_trace trace)
{
    trace.author = *mk_apply_sender(a);
    board_trace(b, a, e, trace);
}

static void rules_stamp(const struct board_machine *b, struct board_task *task)
{
    task->strength = board_strength(task, b->progress.now_ms, b->terms.half_life);
    task->at_ms = b->progress.now_ms;
}

void board_let_go(struct board_machine *b, struct board_entry *e)
{
    if (e->task.state.tag != board_state_Held)
        return;
    coa_table_remove(&b->holds, &(struct board_touch){e->task.state.u.held.by, e->id});
    e->task.state.tag = board_state_Open;
}

void board_start_expiry(struct board_machine *b, const struct board_entry *e)
{
    if (board_is_revised(b))
        coa_table_put(&b->authors,
                      &(struct board_touch){e->task.author, e->id, b->totals.running_ms});
}

void board_put_away(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                    struct coa_table *to)
{
    struct coa_table *from =
        coa_table_find(&b->unfinished, e) != NULL ? &b->unfinished : &b->parked;

    rules_stamp(b, &e->task);
    mk_apply_set(a, BOARD_TASKS, &e->id, &e->task);
    coa_table_remove(&b->authors, &(struct board_touch){e->task.author, e->id});
    coa_table_remove(from, coa_table_put(to, e));
}

/* --- checks ----------------------------------------------------------------------------------- */

static int rules_refuse_parked(const struct board_machine *b, struct mk_apply *a,
                               const struct board_entry *e)
{
    if (!board_is_revised(b))
        return mk_refuse(a, "parked: %u leases of this task lapsed; its author may release it",
                         e->task.lapsed);
    if (coa_table_find(&b->cancelled, e) != NULL)
        return mk_refuse(a, "parked: this task was cancelled");
    return mk_refuse(a, "parked: this task %s; its author may release it",
                     e->task.lapsed < b->terms.attempts ? "expired" : "failed too often");
}

static int rules_refuse_state(const struct board_machine *b, struct mk_apply *a,
                              const struct board_entry *e)
{
    const struct board_task *task = &e->task;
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
        return rules_refuse_parked(b, a, e);
    case board_state_Open:
        break;
    }
    return mk_refuse(a, "open: nobody holds this task; claim it first");
}

static int rules_check_holder(const struct board_machine *b, struct mk_apply *a,
                              const struct board_entry *e, uint32_t fence)
{
    bool holds = e->task.state.tag == board_state_Held &&
                 mk_peer_eq(&e->task.state.u.held.by, mk_apply_sender(a));

    if (holds && e->task.fence != fence && board_is_revised(b))
        return mk_refuse(a, "held: the fence is wrong: this key has the task with fence %u, not %u",
                         e->task.fence, fence);
    return holds && e->task.fence == fence ? 0 : rules_refuse_state(b, a, e);
}

static int rules_check_claims(const struct board_machine *b, struct mk_apply *a)
{
    struct coa_range own = coa_table_range(&b->holds, mk_apply_sender(a), sizeof(struct mk_peer));

    if (own.end - own.first < b->terms.claims || board_running(b, own) < b->terms.claims)
        return 0;
    return mk_refuse(a, "claims: a peer may hold %u tasks; finish or release one", b->terms.claims);
}

static int rules_check_pause(const struct board_machine *b, struct mk_apply *a)
{
    uint64_t ms = board_pause_ms(b, mk_apply_sender(a));

    if (ms == 0)
        return 0;
    return mk_refuse(a, "claims: this peer keeps failing; it may claim again in %llu s",
                     (unsigned long long)(ms / COA_SECOND_MS + 1));
}

/* May the sender add a row to a table of board_touch that counts towards this cap? */
static int rules_check_share(struct mk_apply *a, struct mk_cap cap, const struct coa_table *t)
{
    struct coa_range own = coa_table_range(t, mk_apply_sender(a), sizeof(struct mk_peer));

    return mk_cap_admit(a, &cap, mk_apply_sender(a), own.end - own.first, 1);
}

static int rules_check_room(const struct board_machine *b, struct mk_apply *a)
{
    if (board_is_revised(b))
        return rules_check_share(a, board_cap_of_tasks(b), &b->authors);
    if (b->unfinished.n < b->terms.open)
        return 0;
    return mk_refuse(a, "full: %u tasks are unfinished; try again when one is done", b->terms.open);
}

static int rules_check_marks(const struct board_machine *b, struct mk_apply *a)
{
    if (board_is_revised(b))
        return rules_check_share(a, board_cap_of_marks(b), &b->marks);
    if (b->marks.n < SOCIETY_KEYS_MAX)
        return 0;
    return mk_refuse(a, "full: the board takes %u marks in a half_life", SOCIETY_KEYS_MAX);
}

static int rules_check_may_cancel(struct mk_apply *a, const struct mk_peer *author)
{
    if (mk_peer_eq(author, mk_apply_sender(a)) || mk_apply_is_operator(a, mk_apply_sender(a)))
        return 0;
    return mk_refuse(a, "author: only a task's author and the operator may cancel it");
}

/* --- commands --------------------------------------------------------------------------------- */

static struct mk_id rules_digest(struct mk_apply *a, const struct board_post *post)
{
    return mk_hash(mk_encode_in(mk_apply_arena(a), &board_post_type, post));
}

static int rules_post(struct board_machine *b, struct mk_apply *a, const struct mk_id *id,
                      const struct board_post *post)
{
    struct board_entry e = {
        *id, {.author = *mk_apply_sender(a), .at_ms = b->progress.now_ms}, .body = post->body};

    if (rules_check_room(b, a) != 0)
        return MK_EREFUSED;
    if (board_is_revised(b))
        coa_table_put(&b->origins,
                      &(struct board_origin){*id, rules_digest(a, post), b->totals.traced});
    rules_trace(b, a, &e,
                (struct board_trace){
                    .event.tag = board_event_Posted, .body = post->body, .cites = post->cites});
    e.posted = e.task.seq;
    coa_table_put(&b->unfinished, &e);
    board_start_expiry(b, &e);
    return 0;
}

/* Of a task from before revision 1 only the body is known, and only until it has ended for good. */
static bool rules_is_retry(const struct board_machine *b, struct mk_apply *a,
                           const struct board_entry *e, const struct board_post *post)
{
    const struct board_origin *origin = coa_table_find(&b->origins, &e->id);
    struct mk_id digest = rules_digest(a, post);

    if (origin != NULL)
        return mk_id_eq(&origin->digest, &digest);
    return e->task.state.tag == board_state_Done || coa_table_find(&b->cancelled, e) != NULL ||
           mk_bytes_eq(e->body, post->body);
}

static int rules_post_again(const struct board_machine *b, struct mk_apply *a,
                            const struct board_entry *e, const struct board_post *post)
{
    if (!board_is_revised(b) || rules_is_retry(b, a, e, post))
        return 0;
    return mk_refuse(a, "nonce: this key has used %llu for another task; choose a new one",
                     (unsigned long long)post->nonce);
}

static int rules_mark(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                      const struct board_mark *mark)
{
    const struct board_touch touch = {*mk_apply_sender(a), e->id, b->progress.now_ms};
    const struct board_touch *last = coa_table_find(&b->marks, &touch);

    if (e->task.state.tag == board_state_Done || e->task.state.tag == board_state_Parked)
        return rules_refuse_state(b, a, e);
    if (mark->amount == 0 || mark->amount > b->terms.mark)
        return mk_refuse(a, "amount: a mark is 1 to %u", b->terms.mark);
    if (last != NULL)
        return mk_refuse(a, "half_life: this peer may mark this task again at %llu",
                         (unsigned long long)mk_add_sat(last->at_ms, b->terms.half_life));
    if (rules_check_marks(b, a) != 0)
        return MK_EREFUSED;
    coa_table_put(&b->marks, &touch);
    rules_stamp(b, &e->task);
    e->task.strength = mk_add_sat(e->task.strength, mark->amount);
    rules_trace(b, a, e,
                (struct board_trace){.event = {board_event_Marked, .u.marked = {mark->amount}},
                                     .cites = mark->cites});
    return 0;
}

static struct mk_bytes rules_body_to_repeat(const struct board_machine *b,
                                            const struct board_entry *e, const struct mk_apply *a)
{
    const struct board_origin *origin = coa_table_find(&b->origins, &e->id);
    bool far = origin == NULL || b->totals.traced - origin->traced > REPEAT_BYTES ||
               society_next_seq(a, BOARD_TRACES) - e->posted > REPEAT_TRACES;

    return board_is_revised(b) && far ? e->body : MK_BYTES(NULL, 0);
}

static int rules_claim(struct board_machine *b, struct mk_apply *a, struct board_entry *e)
{
    const struct board_held held = {*mk_apply_sender(a),
                                    mk_add_sat(b->progress.now_ms, b->terms.lease)};

    if (!board_claimable(&e->task, b->progress.now_ms))
        return rules_refuse_state(b, a, e);
    if (rules_check_claims(b, a) != 0 || rules_check_pause(b, a) != 0)
        return MK_EREFUSED;
    if (e->task.state.tag == board_state_Held && board_lapse(b, a, e))
        return 0;
    e->task.state = (struct board_state){board_state_Held, .u.held = held};
    e->task.fence++;
    coa_table_put(&b->holds, &(struct board_touch){held.by, e->id});
    board_start_expiry(b, e);
    rules_trace(b, a, e,
                (struct board_trace){.event.tag = board_event_Claimed,
                                     .body = rules_body_to_repeat(b, e, a)});
    return 0;
}

static int rules_renew(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                       uint32_t fence)
{
    /* An ended lease has stopped counting against `claims`, so it needs room to come back. */
    if (rules_check_holder(b, a, e, fence) != 0 ||
        (board_claimable(&e->task, b->progress.now_ms) && rules_check_claims(b, a) != 0))
        return MK_EREFUSED;
    e->task.state.u.held.until_ms = mk_add_sat(b->progress.now_ms, b->terms.lease);
    return 0;
}

static int rules_reopen(struct board_machine *b, struct mk_apply *a, struct board_entry *e)
{
    if (rules_check_room(b, a) != 0)
        return MK_EREFUSED;
    e->task.state.tag = board_state_Open;
    e->task.lapsed = 0;
    rules_trace(b, a, e, (struct board_trace){.event.tag = board_event_Released});
    board_start_expiry(b, e);
    coa_table_remove(&b->parked, coa_table_put(&b->unfinished, e));
    return 0;
}

static int rules_release(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                         uint32_t fence)
{
    if (coa_table_find(&b->parked, e) != NULL && mk_peer_eq(&e->task.author, mk_apply_sender(a)))
        return rules_reopen(b, a, e);
    if (rules_check_holder(b, a, e, fence) != 0)
        return MK_EREFUSED;
    board_give_back(b, a, e);
    return 0;
}

static int rules_fail(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                      const struct board_fail *fail)
{
    if (rules_check_holder(b, a, e, fail->fence) != 0)
        return MK_EREFUSED;
    board_fail(b, a, e, fail->reason);
    return 0;
}

static int rules_done(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                      const struct board_done *done)
{
    if (rules_check_holder(b, a, e, done->fence) != 0)
        return MK_EREFUSED;
    board_let_go(b, e);
    e->task.state = (struct board_state){board_state_Done,
                                         .u.done = {*mk_apply_sender(a), mk_hash(done->result)}};
    e->body.n = 0;
    rules_trace(b, a, e,
                (struct board_trace){
                    .event.tag = board_event_Done, .body = done->result, .cites = done->cites});
    if (board_is_revised(b)) {
        board_keep_result(b, &e->id, done->result);
        mk_apply_set(a, BOARD_OUTCOMES, &e->id, NULL);
        coa_table_remove(&b->streaks, mk_apply_sender(a));
    }
    board_put_away(b, a, e, &b->done);
    return 0;
}

static int rules_cancel(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                        struct mk_str reason)
{
    if (rules_check_may_cancel(a, &e->task.author) != 0)
        return MK_EREFUSED;
    if (e->task.state.tag == board_state_Done)
        return rules_refuse_state(b, a, e);
    if (coa_table_find(&b->cancelled, e) == NULL)
        board_cancel(b, a, e, reason);
    return 0;
}

static int rules_cancel_all(struct board_machine *b, struct mk_apply *a,
                            const struct board_cancel_all *all)
{
    struct coa_range own = coa_table_range(&b->authors, &all->author, sizeof all->author);
    uint32_t n = (uint32_t)mk_min(own.end - own.first, BOARD_BATCH_MAX);

    if (rules_check_may_cancel(a, &all->author) != 0)
        return MK_EREFUSED;
    for (uint32_t i = 0; i < n; i++) {
        const struct board_touch *first = coa_table_at(&b->authors, own.first);

        board_cancel(b, a, board_find(b, &first->task), all->reason);
    }
    mk_apply_answer(a, &mk_u32_type, &n);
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
    case board_command_Post:
        return rules_post_again(b, a, e, &c->u.post);
    case board_command_Mark:
        return rules_mark(b, a, e, &c->u.mark);
    case board_command_Claim:
        return rules_claim(b, a, e);
    case board_command_Renew:
        return rules_renew(b, a, e, c->u.renew.fence);
    case board_command_Release:
        return rules_release(b, a, e, c->u.release.fence);
    case board_command_Done:
        return rules_done(b, a, e, &c->u.done);
    case board_command_Fail:
        return rules_fail(b, a, e, &c->u.fail);
    case board_command_Cancel:
        return rules_cancel(b, a, e, c->u.cancel.reason);
    case board_command_CancelAll:
        break; /* it names no task */
    }
    return 0;
}

static int rules_on_task(struct board_machine *b, struct mk_apply *a, const struct board_command *c)
{
    /* All these commands but Post begin with the task's id. */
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
    return 0;
}

int board_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct board_machine *b = board_machine_of(m);
    const struct board_command *c = mk_apply_command_until(
        a, &board_command_type, board_is_revised(b) ? board_command_CancelAll : board_command_Done,
        command);

    if (c == NULL || (c->tag == board_command_CancelAll ? rules_cancel_all(b, a, &c->u.cancel_all)
                                                        : rules_on_task(b, a, c)) != 0)
        return MK_EREFUSED;
    board_sweep(b, a);
    b->progress.wake_ms = b->progress.now_ms + BOARD_STEP_MS;
    return 0;
}
