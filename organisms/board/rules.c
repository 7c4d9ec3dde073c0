/* rules.c - the board's commands (board.h).
 *
 * A lease lapses only when somebody claims the task after its end, so a slow holder may still
 * finish. Each refusal begins with a word that clients can test for. */
#include "board/aside.h"
#include "board/state.h"

#include <internal/apply.h>

/* A claim repeats the task once its Posted is so far back that readers may soon lose it. Both are a
 * quarter of what a stream retains. */
#define REPEAT_BYTES (4u << 20)
#define REPEAT_TRACES 16384u

#define WORKERS_AT_LIMIT 16u /* a key holds at most so many times `claims` */
#define NO_LABEL ((struct board_opt_label){0})

/* A trace of the sender. */
static void rules_trace(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                        struct board_trace trace)
{
    trace.author = *mk_apply_sender(a);
    board_trace(b, a, e, trace);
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
    const struct board_card *card = board_card_of(b, &e->id);
    char hex[MK_ID_HEX];

    if (card != NULL && card->stage.tag == board_stage_Blocked)
        return mk_refuse(a, "held: this task is blocked until those before it are done");
    if (card != NULL && card->stage.tag == board_stage_Submitted)
        return mk_refuse(a, "done: this task has a result, which waits for its author's review");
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

bool board_is_holder(const struct board_machine *b, const struct mk_apply *a,
                     const struct board_entry *e)
{
    return e->task.state.tag == board_state_Held &&
           mk_peer_eq(&e->task.state.u.held.by, mk_apply_sender(a)) &&
           !board_is_submitted(b, &e->id);
}

static int rules_check_holder(const struct board_machine *b, struct mk_apply *a,
                              const struct board_entry *e, uint32_t fence)
{
    bool holds = board_is_holder(b, a, e);

    if (holds && e->task.fence != fence && board_is_revised(b))
        return mk_refuse(a, "held: the fence is wrong: this key has the task with fence %u, not %u",
                         e->task.fence, fence);
    return holds && e->task.fence == fence ? 0 : rules_refuse_state(b, a, e);
}

/* An operator who keeps the time limits runs a job queue, where labels must not multiply `claims`.
 */
static int rules_check_claims(const struct board_machine *b, struct mk_apply *a,
                              struct board_opt_label worker)
{
    const struct coa_range own =
        coa_table_range(&b->holds, mk_apply_sender(a), sizeof(struct mk_peer));
    const bool by_worker = worker.some && b->keeping.retention.retains;
    size_t of_key = 0, of_worker = 0;

    if (own.end - own.first < b->terms.claims)
        return 0;
    for (size_t i = own.first; i < own.end; i++) {
        const struct board_touch *hold = coa_table_at(&b->holds, i);

        if (board_claimable(&board_find(b, &hold->task)->task, b->progress.now_ms))
            continue;
        of_key++;
        of_worker +=
            !by_worker || board_label_matches(&board_detail_of(b, &hold->task)->worker, worker.v);
    }
    if (of_worker >= b->terms.claims)
        return mk_refuse(a, "claims: a peer may hold %u tasks; finish or release one",
                         b->terms.claims);
    if (of_key >= (size_t)WORKERS_AT_LIMIT * b->terms.claims)
        return mk_refuse(
            a, "claims: the workers of one key may hold %zu tasks together; finish or release one",
            of_key);
    return 0;
}

static int rules_refuse_other_worker(struct mk_apply *a, struct mk_str label)
{
    return mk_refuse(a, "held: another worker of this key has this task: \"%.*s\"", (int)label.n,
                     label.n > 0 ? label.p : "");
}

static int rules_check_pause(const struct board_machine *b, struct mk_apply *a)
{
    uint64_t ms = board_pause_ms(b, mk_apply_sender(a));

    if (ms == 0)
        return 0;
    return mk_refuse(a, "claims: this peer keeps failing; it may claim again in %llu s",
                     (unsigned long long)(ms / COA_SECOND_MS + 1));
}

/* May the sender add rows to a table of board_touch that counts towards this cap? */
static int rules_check_share(struct mk_apply *a, struct mk_cap cap, const struct coa_table *t,
                             size_t more)
{
    struct coa_range own = coa_table_range(t, mk_apply_sender(a), sizeof(struct mk_peer));

    cap.used += more - 1; /* as for the last of them */
    return mk_cap_admit(a, &cap, mk_apply_sender(a), own.end - own.first + more - 1, 1);
}

int board_check_room(const struct board_machine *b, struct mk_apply *a, size_t more)
{
    if (board_is_revised(b))
        return rules_check_share(a, board_cap_of_tasks(b), &b->authors, more);
    if (b->unfinished.n < b->terms.open)
        return 0;
    return mk_refuse(a, "full: %u tasks are unfinished; try again when one is done", b->terms.open);
}

static int rules_check_marks(const struct board_machine *b, struct mk_apply *a)
{
    if (board_is_revised(b))
        return rules_check_share(a, board_cap_of_marks(b), &b->marks, 1);
    if (b->marks.n < SOCIETY_KEYS_MAX)
        return 0;
    return mk_refuse(a, "full: the board takes %u marks in a half_life", SOCIETY_KEYS_MAX);
}

static int rules_check_may_cancel(const struct board_machine *b, struct mk_apply *a,
                                  const struct mk_peer *author)
{
    if (mk_peer_eq(author, mk_apply_sender(a)) || board_sent_by_operator(b, a))
        return 0;
    return mk_refuse(a, "author: only a task's author and the operator may cancel it");
}

/* --- commands --------------------------------------------------------------------------------- */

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
    board_stamp(b, &e->task);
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

    if (board_has_details(b) && (board_detail_of(b, &e->id)->text_version > 1 ||
                                 board_has_erasure(mk_apply_surfaces(a), &e->id)))
        return e->body; /* Posted has another text, or none */
    return board_is_revised(b) && far ? e->body : MK_BYTES(NULL, 0);
}

int board_claim_task(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                     uint64_t ms, struct board_opt_label worker)
{
    const struct board_held held = {*mk_apply_sender(a), mk_add_sat(b->progress.now_ms, ms)};

    if (!board_claimable(&e->task, b->progress.now_ms))
        return rules_refuse_state(b, a, e);
    if (rules_check_claims(b, a, worker) != 0 || rules_check_pause(b, a) != 0)
        return MK_EREFUSED;
    if (e->task.state.tag == board_state_Held && board_lapse(b, a, e))
        return 0;
    e->task.state = (struct board_state){board_state_Held, .u.held = held};
    e->task.fence++;
    board_stop_keeping(b, &e->id, &held.by);
    coa_table_put(&b->holds, &(struct board_touch){held.by, e->id});
    board_start_expiry(b, e);
    rules_trace(b, a, e,
                (struct board_trace){.event.tag = board_event_Claimed,
                                     .body = rules_body_to_repeat(b, e, a)});
    if (board_is_revised(b))
        board_card_of(b, &e->id)->claimed = e->task.seq;
    if (board_has_details(b))
        board_detail_take(b, e, worker);
    board_timeline_add_claim(b, a, &e->id);
    return 0;
}

static int rules_renew(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                       uint32_t fence, uint64_t ms)
{
    const struct board_detail *detail = board_detail_of(b, &e->id);
    uint64_t *until_ms = &e->task.state.u.held.until_ms;

    /* An ended lease has stopped counting against `claims`, so it needs room to come back. */
    if (rules_check_holder(b, a, e, fence) != 0 ||
        (board_claimable(&e->task, b->progress.now_ms) &&
         rules_check_claims(b, a, detail != NULL ? detail->worker : NO_LABEL) != 0))
        return MK_EREFUSED;
    if (board_dates_states(b) && board_claimable(&e->task, b->progress.now_ms))
        board_stamp(b, &e->task);
    *until_ms = mk_max(board_is_revised(b) ? *until_ms : 0, mk_add_sat(b->progress.now_ms, ms));
    return 0;
}

int board_check_duration(const struct board_machine *b, struct mk_apply *a, uint64_t ms)
{
    const uint64_t longest = mk_max(b->terms.longest_claim, b->terms.lease);

    if (ms < COA_SECOND_MS || ms > longest)
        return mk_refuse(a, "duration: a claim lasts 1 to %llu s; take the task again for more",
                         (unsigned long long)(longest / COA_SECOND_MS));
    return 0;
}

int board_take_task(struct board_machine *b, struct mk_apply *a, struct board_entry *e, uint64_t ms,
                    struct board_opt_label worker)
{
    if (board_check_duration(b, a, ms) != 0)
        return MK_EREFUSED;
    if (!board_is_holder(b, a, e) ||
        (worker.some && !board_label_matches(&board_detail_of(b, &e->id)->worker, worker.v)))
        return board_claim_task(b, a, e, ms, worker);
    if (rules_renew(b, a, e, e->task.fence, ms) != 0)
        return MK_EREFUSED;
    if (worker.some)
        board_detail_take(b, e, worker);
    return 0;
}

static int rules_start(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                       const struct board_start *start)
{
    const struct board_opt_label worker = {true, start->worker};
    struct mk_fault why;

    if (board_check_label(start->worker, &why) != 0)
        return mk_refuse_with(a, &why);
    return start->ms == 0 ? board_claim_task(b, a, e, b->terms.lease, worker)
                          : board_take_task(b, a, e, start->ms, worker);
}

static int rules_reopen(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                        struct mk_str advice)
{
    if (board_check_room(b, a, 1) != 0)
        return MK_EREFUSED;
    board_reopen(b, a, e, board_has_history(b) ? advice : MK_STR(""));
    return 0;
}

static int rules_release(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                         uint32_t fence, struct mk_str reason)
{
    if (coa_table_find(&b->parked, e) != NULL && mk_peer_eq(&e->task.author, mk_apply_sender(a)))
        return rules_reopen(b, a, e, reason);
    if (rules_check_holder(b, a, e, fence) != 0)
        return MK_EREFUSED;
    (b->concluding != NULL ? board_take_back : board_give_back)(b, a, e, reason);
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

static int rules_submit(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                        const struct board_submit *submit)
{
    if (rules_check_holder(b, a, e, submit->fence) != 0)
        return MK_EREFUSED;
    board_hand_in(b, a, e, submit);
    return 0;
}

static int rules_refuse_verdict(const struct board_machine *b, struct mk_apply *a)
{
    if (!board_has_details(b))
        return mk_refuse(a, "author: only a task's author may review it");
    if (board_has_role(b, a, mk_apply_sender(a), board_role_Editor))
        return mk_refuse(a, "author: an editor may cancel and reopen a task, but only its author, "
                            "its reviewer and admins review a result");
    return mk_refuse(a, "author: only a task's author, its reviewer and admins may review, cancel "
                        "or reopen it; a reviewer not while working on it");
}

static int rules_review(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                        const struct board_fail *verdict, bool accept)
{
    if (!board_may_manage(b, a, e))
        return rules_refuse_verdict(b, a);
    if (!board_is_submitted(b, &e->id) || e->task.fence != verdict->fence)
        return mk_refuse(a, "review: no result with fence %u waits for a review", verdict->fence);
    (accept ? board_accept : board_redo)(b, a, e, verdict->reason);
    return 0;
}

static int rules_cancel(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                        struct mk_str reason)
{
    if (!board_may_triage(b, a, e) && !board_sent_by_operator(b, a))
        return board_has_details(b) ? rules_refuse_verdict(b, a)
                                    : rules_check_may_cancel(b, a, &e->task.author);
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

    if (rules_check_may_cancel(b, a, &all->author) != 0)
        return MK_EREFUSED;
    for (uint32_t i = 0; i < n; i++) {
        const struct board_touch *first = coa_table_at(&b->authors, own.first);

        board_cancel(b, a, board_find(b, &first->task), all->reason);
    }
    mk_apply_answer(a, &mk_u32_type, &n);
    return 0;
}

static int rules_dispatch(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                          const struct board_command *c)
{
    const struct board_done *done = &c->u.done;
    struct mk_fault why;

    if (e == NULL) {
        board_explain_absence(b, mk_apply_surfaces(a), &c->u.claim.task, &why);
        return mk_refuse_with(a, &why);
    }
    switch ((enum board_command_tag)c->tag) {
    case board_command_Mark:
        return rules_mark(b, a, e, &c->u.mark);
    case board_command_Claim:
        return board_claim_task(b, a, e, b->terms.lease, NO_LABEL);
    case board_command_Take:
        return board_take_task(b, a, e, c->u.take.ms, NO_LABEL);
    case board_command_Start:
        return rules_start(b, a, e, &c->u.start);
    case board_command_Renew:
        return rules_renew(b, a, e, c->u.renew.fence, b->terms.lease);
    case board_command_Extend:
        return rules_renew(b, a, e, c->u.extend.fence,
                           mk_min(c->u.extend.ms, b->terms.longest_claim));
    case board_command_Release:
        return rules_release(b, a, e, c->u.release.fence, MK_STR(""));
    case board_command_GiveBack:
        return rules_release(b, a, e, c->u.give_back.fence, c->u.give_back.reason);
    case board_command_Done:
        return rules_submit(
            b, a, e, &(struct board_submit){done->task, done->fence, done->result, done->cites});
    case board_command_Submit:
        return rules_submit(b, a, e, &c->u.submit);
    case board_command_Accept:
        return rules_review(b, a, e, &c->u.accept, /* accept= */ true);
    case board_command_Redo:
        return rules_review(b, a, e, &c->u.redo, /* accept= */ false);
    case board_command_Fail:
        return rules_fail(b, a, e, &c->u.fail);
    case board_command_Cancel:
        return rules_cancel(b, a, e, c->u.cancel.reason);
    case board_command_Post:
    case board_command_Plan:
    case board_command_CancelAll:
    case board_command_Evict:
    case board_command_Explain:
    case board_command_Retain:
    case board_command_Forget:
    case board_command_Create:
    case board_command_Update:
    case board_command_Conclude:
    case board_command_Import:
    case board_command_Appoint:
    case board_command_Transfer:
    case board_command_SetRoles:
    case board_command_Restore:
    case board_command_Stored:
    case board_command_Adopt:
    case board_command_Erase:
    case board_command_Rewritten:
    case board_command_ClaimNext:
    case board_command_StartNext:
    case board_command_Close:
        break; /* the callers have handled these */
    }
    return 0;
}

/* Opens a failed, cancelled or done task. */
static int rules_open_again(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                            struct mk_str advice)
{
    if (!board_may_triage(b, a, e))
        return rules_refuse_verdict(b, a);
    if (mk_apply_get(a, BOARD_TEXTS, &e->id) == NULL)
        return mk_refuse(a, "text: the board no longer has this task's text; post it again");
    return rules_reopen(b, a, e, advice);
}

/* Applies the older command that a Conclude stands for. */
static int rules_conclude_as(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                             const struct board_command *plain)
{
    const struct board_conclude *c = b->concluding;
    const bool done = e->task.state.tag == board_state_Done;
    const bool repeats = board_has_ended(b, &e->id) &&
                         plain->tag == (done ? board_command_Accept : board_command_Cancel);

    if (plain->tag == board_command_Redo && (done || e->task.state.tag == board_state_Parked))
        return rules_open_again(b, a, e, plain->u.redo.reason);
    if (!repeats || !board_may_manage(b, a, e))
        return rules_dispatch(b, a, e, plain);
    if (c->text.n > 0 || c->attachments.n > 0)
        board_timeline_add_outcome(b, a, &e->id,
                                   &(struct board_outcome){0, c->cause.v, *mk_apply_sender(a)});
    return 0;
}

static int rules_conclude(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                          const struct board_conclude *c)
{
    const struct board_detail *detail = board_detail_of(b, &e->id);
    const bool by_worker = !c->cause.some || c->cause.v.tag <= board_cause_Failed;
    const bool fits_trace = c->cause.some ? c->text.n <= BOARD_REASON_MAX &&
                                                c->attachments.n == 0 && !board_has_ended(b, &e->id)
                                          : c->text.n <= BOARD_BODY_MAX;
    struct mk_arena *arena = mk_apply_arena(a);
    struct board_command plain = {
        board_command_Submit,
        .u.submit = {c->task, c->fence, board_excerpt(c->text, arena), c->cites, c->attachments}};
    struct mk_fault why;
    int rv;

    if (board_timeline_has_nonce(a, detail, c->nonce))
        return 0;
    if (c->cause.some &&
        !board_plain_command(
            &plain,
            &(struct board_explain){c->task, c->fence, c->cause.v, board_reason_of(c->text, arena)},
            arena))
        return mk_refuse(a, "cause: no command has that cause");
    if (board_check_label(c->worker, &why) != 0 ||
        (!fits_trace && board_timeline_check_room(b, detail->records, BOARD_FOR_WORK, &why) != 0))
        return mk_refuse_with(a, &why);
    if (c->version > detail->version)
        return mk_refuse(a, "version: the task is only at version %u", detail->version);
    if (by_worker && board_is_holder(b, a, e) &&
        !board_label_may_finish(&detail->worker, c->worker))
        return rules_refuse_other_worker(a, detail->worker.v);
    b->concluding = c;
    rv = rules_conclude_as(b, a, e, &plain);
    b->concluding = NULL;
    return rv;
}

static int rules_explain(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                         const struct board_explain *x)
{
    const bool reviewer = e != NULL && board_may_manage(b, a, e);
    struct board_command plain;

    if (!board_plain_command(&plain, x, mk_apply_arena(a)))
        return mk_refuse(a, "cause: no command has that cause");
    if (!board_has_details(b) && !board_history_has_room(b, a, &x->task))
        return mk_refuse(
            a, "full: the history has no room; give at most %u bytes of text, and no attachments",
            BOARD_REASON_MAX);
    if (e != NULL && board_has_details(b))
        return rules_conclude(
            b, a, e,
            &(struct board_conclude){x->task, .fence = x->fence, .cause = {true, x->cause},
                                     .text = mk_str_bytes(x->text), .cites = x->cites,
                                     .attachments = x->attachments});
    if (reviewer && plain.tag == board_command_Redo && coa_table_find(&b->parked, e) != NULL)
        return rules_reopen(b, a, e, plain.u.redo.reason);
    if (reviewer && plain.tag == board_command_Accept && e->task.state.tag == board_state_Done)
        return 0;
    return rules_dispatch(b, a, e, &plain);
}

/* Applies a command on a task that exists, and adds its reason to the task's history. */
static int rules_change(struct board_machine *b, struct mk_apply *a, const struct mk_id *id,
                        const struct board_command *c)
{
    struct board_entry *e = board_find(b, id);
    struct board_note note;
    const bool noted = board_note_of(&note, c) && board_history_has_room(b, a, id);
    const int rv = c->tag == board_command_Explain ? rules_explain(b, a, e, &c->u.explain)
                   : c->tag == board_command_Conclude && e != NULL
                       ? rules_conclude(b, a, e, &c->u.conclude)
                       : rules_dispatch(b, a, e, c);

    if (rv == 0 && noted) {
        note.seq = board_find(b, id)->task.seq;
        note.by = *mk_apply_sender(a);
        board_history_add(b, a, id, &note);
    }
    return rv;
}

static int rules_on_task(struct board_machine *b, struct mk_apply *a, const struct board_command *c)
{
    const bool posts = c->tag == board_command_Post || c->tag == board_command_Plan ||
                       c->tag == board_command_Create;
    struct mk_id id = posts ? MK_ZERO_ID : c->u.claim.task; /* all others begin with it */
    struct board_entry answer;

    if ((posts ? board_add_task(b, a, &id, c) : rules_change(b, a, &id, c)) != 0)
        return MK_EREFUSED;
    answer = *board_find(b, &id);
    if (c->tag != board_command_Claim && c->tag != board_command_Take &&
        c->tag != board_command_Start)
        answer.body.n = 0;
    board_publish(b, a, &answer);
    mk_apply_answer(a, &board_entry_type, &answer);
    return 0;
}

static int rules_update(struct board_machine *b, struct mk_apply *a, const struct board_update *u)
{
    struct board_entry answer;
    struct mk_fault why;

    if (board_update(b, a, u, (struct board_opt_source){0}, &why) == MK_EREFUSED)
        return mk_refuse_with(a, &why);
    answer = *board_find(b, &u->task);
    answer.body.n = 0;
    answer.task.seq = mk_max(answer.task.seq, board_detail_of(b, &u->task)->updated);
    mk_apply_answer(a, &board_entry_type, &answer);
    return 0;
}

static int rules_close(struct board_machine *b, struct mk_apply *a, const struct board_close *c)
{
    struct board_entry answer;
    struct mk_fault why;

    if (board_close(b, a, c, /* imported= */ false, &why) == MK_EREFUSED)
        return mk_refuse_with(a, &why);
    answer = *board_find(b, &c->task);
    answer.body.n = 0;
    mk_apply_answer(a, &board_entry_type, &answer);
    return 0;
}

static int rules_run(struct board_machine *b, struct mk_apply *a, const struct board_command *c)
{
    if (board_has_role(b, a, mk_apply_sender(a), board_role_Reader))
        return mk_refuse(a, "role: this key is a reader, and cannot change the board");
    if (c->tag == board_command_Restore)
        return board_restore(b, a, &c->u.restore);
    if (c->tag == board_command_Stored || c->tag == board_command_Adopt)
        board_offers_forget_ancestors(b);
    if (c->tag == board_command_Stored)
        return board_note_stored(b, a, c->u.stored.sealed);
    if (c->tag == board_command_Erase)
        return board_erase(b, a, &c->u.erase);
    if (c->tag == board_command_Rewritten)
        return board_note_rewritten(b, a, &c->u.rewritten);
    if (c->tag == board_command_Adopt)
        return board_adopt(b, a, &c->u.adopt);
    if (c->tag == board_command_CancelAll)
        return rules_cancel_all(b, a, &c->u.cancel_all);
    if (c->tag == board_command_ClaimNext)
        return board_claim_next(b, a, &c->u.claim_next, /* with_context= */ false);
    if (c->tag == board_command_StartNext)
        return board_claim_next(b, a, &c->u.start_next, /* with_context= */ true);
    if (c->tag == board_command_Close)
        return rules_close(b, a, &c->u.close);
    if (c->tag == board_command_Update)
        return rules_update(b, a, &c->u.update);
    if (c->tag == board_command_Import)
        return board_import(b, a, c->u.import.items);
    return rules_on_task(b, a, c);
}

int board_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    static const uint32_t last_by_revision[] = {
        board_command_Done,      board_command_Evict,     board_command_Forget,
        board_command_Transfer,  board_command_SetRoles,  board_command_Rewritten,
        board_command_Rewritten, board_command_StartNext, UINT32_MAX};
    static_assert(MK_COUNT(last_by_revision) == BOARD_EXCLUSIVE_REVISION + 1);
    struct board_machine *b = board_machine_of(m);
    const struct board_command *c;

    if (board_has_details(b) && !board_has_archive(b) && board_check_early_import(a, command) != 0)
        return MK_EREFUSED;
    c = mk_apply_command_until(a, &board_command_type, last_by_revision[m->revision], command);
    if (c == NULL ||
        (board_needs_operator(c) ? board_operate(b, a, c, command) : rules_run(b, a, c)) != 0)
        return MK_EREFUSED;
    board_sweep(b, a);
    b->progress.wake_ms = b->progress.now_ms + BOARD_STEP_MS;
    return 0;
}
