/* pool_batch.c - calling members for the partials of a batch of duties, and having them combined.
 *
 * `threshold` members are called, and for a block all. Another is called when one fails, refuses or
 * is wrong, and all when they are slow. Once nobody is left to call, the duties go back into their
 * queue. Few batches are under way, so that the queues here decide what goes first. */
#include "signer/client/pool_int.h"

#include <mosaik/call.h>
#include <mosaik/distance.h>
#include <string.h>

#define BATCH_WINDOW 3u /* of one signer and priority */
#define BATCH_PATIENCE_MS 500u
#define BATCH_CALL_MS 15000u

struct pool_source {
    struct mk_member_call call;
    struct pool_batch *batch;
    const struct signer_ruling *rulings; /* once it has answered */
};

struct pool_batch {
    struct mk_list node;
    struct pool_signer *signer;
    struct mk_arena arena;
    enum signer_priority priority;
    uint64_t epoch;
    struct mk_peers holders;
    struct mk_bytes request;
    size_t n;
    struct pool_duty *duties[SIGNER_CALL_DUTIES];
    struct mk_bytes commitments[SIGNER_CALL_DUTIES];
    struct pool_source sources[THRESHOLD_SLOTS];
    uint16_t called, awaited, answered;
    unsigned combining; /* duties that a worker reads its memory for */
    struct mk_timer timer;
    bool exhausted;
};

/* Duties that are not ended go back to the front of their queue. */
static void batch_free(struct pool_batch *b)
{
    struct mk_list *front = b->signer->cleared[b->priority].next;

    for (size_t i = 0; i < b->n; i++) {
        if (b->duties[i]->stage != POOL_ENDED)
            signer_pool_move(b->duties[i], POOL_CLEARED, front);
        signer_pool_release(b->duties[i]);
    }
    THRESHOLD_EACH (i, b->awaited)
        mk_call_cancel(&b->sources[i].call);
    b->signer->n_batches[b->priority]--;
    signer_pool_wake(b->signer->pool);
    mk_timer_stop(&b->timer);
    mk_list_del(&b->node);
    mk_arena_done(&b->arena);
    mk_free(b);
}

/* --- calls ------------------------------------------------------------------------------------ */

static void batch_answered(struct mk_member_call *call, int status, struct mk_bytes answer,
                           const char *why)
{
    struct pool_source *source = mk_container_of(call, struct pool_source, call);
    struct pool_batch *b = source->batch;
    uint16_t holder = THRESHOLD_ONE(source - b->sources);
    const struct signer_reply *reply =
        status == 0 ? mk_decode_in(&b->arena, &signer_reply_type, mk_arena_bytes(&b->arena, answer))
                    : NULL;

    b->awaited &= (uint16_t)~holder;
    if (reply != NULL && reply->tag == signer_reply_Rulings && reply->u.rulings.n == b->n) {
        source->rulings = reply->u.rulings.v;
        b->answered |= holder;
        b->signer->avoided &= (uint16_t)~holder;
    } else {
        struct mk_str text =
            reply != NULL && reply->tag == signer_reply_Later ? reply->u.later : mk_str_of(why);

        mk_fault(&b->signer->why, 0, "%.*s", (int)text.n, text.p);
        b->signer->avoided |= holder;
    }
    signer_pool_wake(b->signer->pool);
}

/* Calls up to so many further holders. */
static void batch_call(struct pool_batch *b, unsigned more)
{
    uint16_t left;

    while (more > 0 && (left = THRESHOLD_ALL(b->holders.n) & ~b->called) != 0) {
        uint16_t trusted = left & ~b->signer->avoided;
        unsigned i = threshold_next(trusted != 0 ? trusted : left, 0);

        b->called |= THRESHOLD_ONE(i);
        b->sources[i] = (struct pool_source){{batch_answered}, b};
        if (mk_call_start(signer_client_bond(b->signer->client), &b->sources[i].call,
                          &b->holders.v[i - 1], b->request, BATCH_CALL_MS) == 0) {
            b->awaited |= THRESHOLD_ONE(i);
            more--;
        }
    }
}

static void batch_timer_due(struct mk_timer *t)
{
    struct pool_batch *b = mk_container_of(t, struct pool_batch, timer);

    if (b->exhausted) {
        batch_free(b);
        return;
    }
    b->signer->avoided |= b->awaited;
    batch_call(b, THRESHOLD_HOLDERS_MAX);
    signer_pool_wake(b->signer->pool);
}

/* The holders that have given a partial for a duty which is not known to be wrong. */
static uint16_t batch_givers(const struct pool_duty *d)
{
    uint16_t givers = 0;

    THRESHOLD_EACH (i, d->batch->answered & ~d->wrong) {
        if (d->batch->sources[i].rulings[d->place].rule.n == 0)
            givers |= THRESHOLD_ONE(i);
    }
    return givers;
}

/* Moves a duty on if it can, and otherwise returns how many partials it lacks. */
static unsigned batch_decide(struct pool_batch *b, struct pool_duty *d)
{
    unsigned k = signer_client_key(b->signer->client)->k, given = threshold_count(batch_givers(d));
    uint16_t refusers = b->answered & ~d->wrong & ~batch_givers(d);
    struct mk_str rule;

    if (given >= k) {
        signer_pool_move(d, POOL_READY, &b->signer->pool->ready[b->priority]);
        return 0;
    }
    if (refusers == 0)
        return k - given;
    rule = b->sources[threshold_next(refusers, 0)].rulings[d->place].rule;
    mk_fault(&b->signer->why, 0, "%.*s", (int)rule.n, rule.p);
    if (threshold_count(refusers) + k <= b->holders.n)
        return k - given;
    signer_pool_end(d, MK_EREFUSED, rule);
    return 0;
}

static void batch_step(struct pool_batch *b)
{
    struct mk_env *loop = b->signer->pool->loop;
    unsigned lacking = 0, further = b->combining;

    for (size_t i = 0; i < b->n; i++) {
        if (b->duties[i]->stage == POOL_ASKING)
            lacking = (unsigned)mk_max(lacking, batch_decide(b, b->duties[i]));
        further += b->duties[i]->stage == POOL_READY;
    }
    if (lacking > threshold_count(b->awaited))
        batch_call(b, lacking - threshold_count(b->awaited));
    if (lacking == 0 && further == 0) {
        batch_free(b);
    } else if (further == 0 && b->awaited == 0 && !b->exhausted) {
        b->exhausted = true;
        signer_pool_doubt(b->signer);
        mk_timer_start(loop, &b->timer, mk_now(loop) + POOL_RETRY_MS * MK_MS);
    }
}

/* --- new batches ------------------------------------------------------------------------------ */

static bool batch_take(struct pool_batch *b, struct pool_duty *d)
{
    size_t length = (size_t)signer_client_key(b->signer->client)->k * SIGNER_ETH2_KEY_LEN;
    const struct signer_page *page = signer_pool_page_of(b->signer, d->row->page);

    if (page == NULL || page->commitments.n < (d->row->index + 1u) * length)
        return false;
    b->commitments[b->n] =
        mk_arena_bytes(&b->arena, MK_BYTES(page->commitments.p + d->row->index * length, length));
    d->batch = b;
    d->place = b->n;
    d->wrong = 0;
    d->users++;
    b->duties[b->n++] = d;
    signer_pool_move(d, POOL_ASKING, NULL);
    return true;
}

/* Of the duties at the front that have one floor. */
static void batch_begin(struct pool_signer *s, enum signer_priority priority)
{
    struct mk_list *queue = &s->cleared[priority];
    struct pool_batch *b = mk_alloc(sizeof *b);
    struct signer_key_duty duties[SIGNER_CALL_DUTIES];
    struct signer_sign sign = {.duties.v = duties};
    struct mk_env *loop = s->pool->loop;
    const struct signer_page *own = signer_pool_page_of(s, 0);

    *b = (struct pool_batch){.signer = s, .priority = priority, .timer.cb = batch_timer_due};
    mk_list_add_tail(&s->batches, &b->node);
    s->n_batches[priority]++;
    b->epoch = sign.epoch = own->epoch;
    mk_datum_copy(&b->holders, &mk_peers_type, &own->holders, &b->arena);
    while (b->n < SIGNER_CALL_DUTIES && !mk_list_empty(queue)) {
        struct pool_duty *d = mk_container_of(queue->next, struct pool_duty, node);

        if (b->n > 0 && d->call->call.floor != sign.floor)
            break;
        sign.floor = d->call->call.floor;
        if (batch_take(b, d))
            duties[sign.duties.n++] = d->duty;
        else
            signer_pool_end(d, MK_EREFUSED, MK_STR("key: this signer does not hold it"));
    }
    b->request = mk_encode_in(&b->arena, &signer_asking_type,
                              &(struct signer_asking){signer_asking_Sign, .u.sign = sign});
    mk_timer_start(loop, &b->timer,
                   mk_now(loop) +
                       mk_bond_patience_ms(signer_client_bond(s->client), BATCH_PATIENCE_MS, 4) *
                           MK_MS);
    if (priority == SIGNER_PRIORITY_BLOCK && b->n > 0)
        batch_call(b, THRESHOLD_HOLDERS_MAX);
    batch_step(b);
}

void signer_pool_batches_step(struct pool_signer *s)
{
    mk_list_each_of (struct pool_batch, b, &s->batches, node)
        batch_step(b);
    for (unsigned i = 0; s->state == POOL_LOADED && i < SIGNER_PRIORITIES; i++) {
        while (!mk_list_empty(&s->cleared[i]) && s->n_batches[i] < BATCH_WINDOW)
            batch_begin(s, i);
        if (!mk_list_empty(&s->cleared[i]))
            break;
    }
}

void signer_pool_batches_done(struct pool_signer *s)
{
    mk_list_each_of (struct pool_batch, b, &s->batches, node)
        batch_free(b);
}

/* --- combining, for all signers together ------------------------------------------------------ */

struct pool_job {
    struct mk_work work;
    struct signer_pool *pool;
    uint8_t seed[32];
    size_t n;
    struct pool_duty *duties[SIGNER_CALL_DUTIES];
    struct signer_combining items[SIGNER_CALL_DUTIES];
};

static void job_take(struct pool_job *job, struct mk_list *queue)
{
    while (job->n < SIGNER_CALL_DUTIES && !mk_list_empty(queue)) {
        struct pool_duty *d = mk_container_of(queue->next, struct pool_duty, node);
        struct signer_combining *c = &job->items[job->n];

        c->root = signer_duty_root(&d->duty.duty);
        c->commitments = d->batch->commitments[d->place];
        c->holders = threshold_lowest(batch_givers(d), signer_client_key(d->signer->client)->k);
        THRESHOLD_EACH (i, c->holders)
            c->partials[i] = d->batch->sources[i].rulings[d->place].partial;
        d->batch->combining++;
        job->duties[job->n++] = d;
        signer_pool_move(d, POOL_COMBINING, NULL);
    }
}

static struct pool_job *job_new(struct signer_pool *p, unsigned first, unsigned end)
{
    struct pool_job *job;

    while (first < end && mk_list_empty(&p->ready[first]))
        first++;
    if (first == end)
        return NULL;
    job = mk_alloc(sizeof *job);
    job->pool = p;
    mk_entropy(p->loop, job->seed, sizeof job->seed);
    job_take(job, &p->ready[first]);
    return job;
}

static void job_run(struct mk_work *w)
{
    struct pool_job *job = mk_container_of(w, struct pool_job, work);

    signer_combine(job->items, job->n, job->seed);
}

static void job_deliver(struct pool_duty *d, const struct signer_combining *c)
{
    d->batch->combining--;
    if (d->stage == POOL_ENDED)
        return;
    if (c->wrong != 0) {
        d->wrong |= c->wrong;
        d->signer->avoided |= c->wrong;
        mk_fault(&d->signer->why, 0, "holder %u gave a wrong partial", threshold_next(c->wrong, 0));
        signer_pool_move(d, POOL_ASKING, NULL);
        return;
    }
    memcpy(d->call->call.signature, c->signature, sizeof c->signature);
    d->call->call.signature_len = sizeof c->signature;
    d->call->call.epoch = d->batch->epoch;
    d->signer->why.text[0] = '\0';
    signer_pool_end(d, 0, MK_STR(""));
}

static void job_done(struct mk_work *w)
{
    struct pool_job *job = mk_container_of(w, struct pool_job, work);

    if (job->pool->job == job)
        job->pool->job = NULL;
    for (size_t i = 0; i < job->n; i++)
        job_deliver(job->duties[i], &job->items[i]);
    signer_pool_wake(job->pool);
    mk_free(job);
}

/* Blocks are few, so they are combined on the loop and wait for no worker. */
void signer_pool_combine_step(struct signer_pool *p)
{
    struct pool_job *blocks = job_new(p, SIGNER_PRIORITY_BLOCK, SIGNER_PRIORITY_VOTE);

    if (blocks != NULL) {
        job_run(&blocks->work);
        job_done(&blocks->work);
    }
    if (p->job == NULL && (p->job = job_new(p, SIGNER_PRIORITY_VOTE, SIGNER_PRIORITIES)) != NULL) {
        p->job->work = (struct mk_work){job_run, job_done};
        mk_work_start(p->loop, &p->job->work);
    }
}

void signer_pool_combine_done(struct signer_pool *p)
{
    if (p->job != NULL)
        mk_work_cancel(&p->job->work);
    mk_free(p->job);
    p->job = NULL;
}
