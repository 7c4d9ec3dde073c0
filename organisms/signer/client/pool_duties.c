/* pool_duties.c - a duty's start and end, and the commit of blocks and votes (pool_int.h).
 *
 * Members sign only what a key's guard names last, so a key has one block and one vote under way,
 * and further ones wait. A commit can be repeated without harm. */
#include "signer/client/pool_int.h"

#include <mosaik/distance.h>

#define POOL_COMMIT_MS 5000u

void signer_pool_release(struct pool_duty *d)
{
    if (--d->users == 0)
        mk_free(d);
}

void signer_pool_move(struct pool_duty *d, enum pool_stage stage, struct mk_list *queue)
{
    d->stage = stage;
    mk_list_del(&d->node);
    if (queue != NULL)
        mk_list_add_tail(queue, &d->node);
}

static void duty_detach(struct pool_duty *d)
{
    d->call->impl = NULL;
    d->row->busy &= (uint8_t)~d->busy;
    mk_timer_stop(&d->deadline);
    signer_pool_move(d, POOL_ENDED, NULL);
    signer_pool_wake(d->signer->pool);
    signer_pool_release(d);
}

void signer_pool_cancel(struct signer_pool_call *c)
{
    if (c->impl != NULL)
        duty_detach(c->impl);
    signer_call_cancel(&c->call);
}

void signer_pool_end(struct pool_duty *d, int status, struct mk_str why)
{
    struct signer_call *call;

    if (d->stage == POOL_ENDED)
        return;
    call = &d->call->call;
    call->status = mk_fault(&call->fault, status, "%.*s", (int)why.n, why.p);
    duty_detach(d);
    if (call->ended != NULL)
        call->ended(call);
}

static void duty_deadline_due(struct mk_timer *t)
{
    struct pool_duty *d = mk_container_of(t, struct pool_duty, deadline);
    const char *last = d->signer->why.text;
    struct mk_bond_status bond;
    struct mk_fault why;

    mk_bond_status(signer_client_bond(d->signer->client), &bond);
    mk_fault(&why, 0, "no signature in time: %s",
             bond.state != MK_BOND_READY ? bond.text
             : last[0] != '\0'           ? last
                                         : "too few holders answered");
    signer_pool_end(d, MK_ETIMEDOUT, mk_str_of(why.text));
}

static void duty_queue(struct pool_duty *d)
{
    d->priority = signer_priority_of(&d->duty.duty);
    if (d->duty.duty.duty.tag == signer_object_Other)
        signer_pool_move(d, POOL_CLEARED, &d->signer->cleared[d->priority]);
    else
        signer_pool_move(d, POOL_QUEUED, &d->signer->queued[d->priority]);
}

void signer_pool_start(struct signer_pool *p, struct signer_pool_call *c)
{
    struct pool_duty *d = mk_alloc(sizeof *d);
    struct signer_call *call = &c->call;
    struct pool_signer *s;

    *d = (struct pool_duty){.call = c, .users = 1, .deadline.cb = duty_deadline_due};
    d->row = coa_table_find(&p->keys, &c->key);
    d->signer = s = p->signers[d->row->signer];
    d->duty.key = c->key;
    c->impl = d;
    *call = (struct signer_call){s->client,   call->body,   call->floor,         call->timeout_ms,
                                 call->ended, MK_ECANCELED, .level = call->floor};
    mk_list_init(&d->node);
    if (mk_decode(&d->duty.duty, &signer_duty_type, call->body, NULL, NULL) != 0)
        signer_pool_move(d, POOL_QUEUED, &s->malformed);
    else
        duty_queue(d);
    mk_timer_start(p->loop, &d->deadline, mk_now(p->loop) + call->timeout_ms * MK_MS);
    signer_pool_wake(p);
}

/* --- commits ---------------------------------------------------------------------------------- */

static void commit_resume(struct mk_timer *t)
{
    struct pool_commit *c = mk_container_of(t, struct pool_commit, pause);

    c->paused = false;
    signer_pool_wake(c->signer->pool);
}

/* rulings NULL: its duties go back to the front of their queue. */
static void commit_end(struct pool_commit *c, const struct signer_ruling *rulings)
{
    struct pool_signer *s = c->signer;
    struct mk_list *front = s->queued[c - s->commits].next;

    for (size_t i = 0; i < c->n; i++) {
        struct pool_duty *d = c->duties[i];

        if (d->stage != POOL_ENDED && rulings == NULL)
            signer_pool_move(d, POOL_QUEUED, front);
        else if (d->stage != POOL_ENDED && rulings[i].rule.n == 0)
            signer_pool_move(d, POOL_CLEARED, &s->cleared[d->priority]);
        else if (rulings != NULL)
            signer_pool_end(d, MK_EREFUSED, rulings[i].rule);
        signer_pool_release(d);
    }
    c->n = 0;
    c->paused = rulings == NULL;
    if (c->paused)
        mk_timer_start(s->pool->loop, &c->pause, mk_now(s->pool->loop) + POOL_RETRY_MS * MK_MS);
    signer_pool_wake(s->pool);
}

static void commit_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct pool_commit *c = mk_container_of(x, struct pool_commit, exec);
    const char *why = status != 0 && fault != NULL ? fault->text : mk_strerror(status);
    struct signer_rulings rulings = {0};
    struct mk_arena arena = {0};

    if (status != 0)
        mk_fault(&c->signer->why, 0, "%s", why);
    for (size_t i = 0; (status == MK_EREFUSED || status == MK_ERETIRED) && i < c->n; i++)
        signer_pool_end(c->duties[i], status, mk_str_of(why));
    if (status == 0 &&
        mk_decode(&rulings, &signer_rulings_type, outcome->answer, &arena, NULL) != 0)
        rulings.n = 0;
    commit_end(c, rulings.n == c->n ? rulings.v : NULL);
    mk_arena_done(&arena);
}

static void commit_begin(struct pool_commit *c, struct mk_list *queue)
{
    struct mk_bond *bond = signer_client_bond(c->signer->client);
    struct signer_command command = {.tag = signer_command_Duties};
    struct signer_key_duty *list;

    mk_list_each_of (struct pool_duty, d, queue, node) {
        uint8_t bit = (uint8_t)(1u << d->priority);

        if (c->n == SIGNER_COMMIT_DUTIES)
            break;
        if ((d->row->busy & bit & ~d->busy) != 0)
            continue;
        d->row->busy |= d->busy = bit;
        d->users++;
        signer_pool_move(d, POOL_COMMITTING, NULL);
        c->duties[c->n++] = d;
    }
    if (c->n == 0)
        return;
    list = mk_alloc(c->n * sizeof *list);
    for (size_t i = 0; i < c->n; i++)
        list[i] = c->duties[i]->duty;
    command.u.duties.list = (struct signer_key_duties){list, c->n};
    if (mk_execute_value(bond, &c->exec, &signer_command_type, &command, MK_STEP_RELIABLE,
                         mk_bond_patience_ms(bond, POOL_COMMIT_MS, 8)) != 0)
        commit_end(c, NULL);
    mk_free(list);
}

/* --- a signer's queues ------------------------------------------------------------------------ */

static struct pool_duty *duties_first(struct mk_list *queue)
{
    return mk_list_empty(queue) ? NULL : mk_container_of(queue->next, struct pool_duty, node);
}

/* Without the table only the file's key can be asked for, by a request. */
static void duties_forward(struct pool_signer *s, struct mk_list *queue)
{
    struct pool_duty *d;

    while ((d = duties_first(queue)) != NULL) {
        struct signer_call *call = &d->call->call;

        if (d->row->page != 0) {
            signer_pool_end(d, MK_EUNREACHABLE, mk_str_of(s->why.text));
            continue;
        }
        duty_detach(d);
        signer_call_start(call);
    }
}

void signer_pool_duties_step(struct pool_signer *s)
{
    struct pool_duty *d;

    while ((d = duties_first(&s->malformed)) != NULL)
        signer_pool_end(d, MK_EREFUSED, MK_STR("body: it must be an Eth2Duty"));
    for (size_t i = 0; i < SIGNER_PRIORITIES && s->state == POOL_PLAIN; i++)
        duties_forward(s, &s->cleared[i]);
    for (size_t i = 0; i < POOL_COMMITTED; i++) {
        if (s->state == POOL_PLAIN)
            duties_forward(s, &s->queued[i]);
        else if (s->state == POOL_LOADED && s->commits[i].n == 0 && !s->commits[i].paused)
            commit_begin(&s->commits[i], &s->queued[i]);
    }
}

void signer_pool_duties_init(struct pool_signer *s)
{
    mk_list_init(&s->batches);
    mk_list_init(&s->malformed);
    for (size_t i = 0; i < SIGNER_PRIORITIES; i++)
        mk_list_init(&s->cleared[i]);
    for (size_t i = 0; i < POOL_COMMITTED; i++) {
        mk_list_init(&s->queued[i]);
        s->commits[i].signer = s;
        s->commits[i].exec.cb = commit_answered;
        s->commits[i].pause.cb = commit_resume;
    }
}

static void duties_drop(struct mk_list *queue)
{
    mk_list_each_of (struct pool_duty, d, queue, node)
        duty_detach(d);
}

void signer_pool_duties_done(struct pool_signer *s)
{
    for (size_t i = 0; i < POOL_COMMITTED; i++) {
        if (s->commits[i].n > 0)
            mk_exec_abandon(&s->commits[i].exec);
        commit_end(&s->commits[i], NULL);
        mk_timer_stop(&s->commits[i].pause);
        duties_drop(&s->queued[i]);
    }
    for (size_t i = 0; i < SIGNER_PRIORITIES; i++)
        duties_drop(&s->cleared[i]);
    duties_drop(&s->malformed);
}
