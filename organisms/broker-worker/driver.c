/* driver.c - does the broker's jobs in order: mints coupons, and has the model answer prompts.
 *
 * It keeps nothing on disk. After a restart it does again every job that is not yet due, which is
 * harmless because a worker's first answer counts. No text reaches the log or a metric. */
#include "broker-worker/worker.h"
#include "broker/parts.h"
#include "broker/prompt.h"
#include "lattice/seal.h"
#include "threshold/threshold.h"
#include "credentials/core_files.h"

#include <mosaik/clock.h>
#include <mosaik/feed.h>
#include <mosaik/files.h>

#include <inttypes.h>

#define FLUSH_NS MK_S /* the longest that a finished answer waits for the rest of its slot */
#define REBIND_NS (5 * MK_S)
#define MINT_MS 10000u

const struct mk_metric broker_worker_metrics[] = {
    {"broker_model_seconds", NULL, "Time that the model took for a prompt.", false},
    {"broker_model_failures_total", NULL, "Prompts on which the model hung or failed.", true},
    {0}};

struct queued_job {
    struct mk_list node;
    struct broker_job job;
    size_t next; /* of its orders */
    struct mk_arena arena;
};

struct worker {
    struct mk_driver driver;
    struct mk_host *host;
    struct mk_env *loop;
    struct mk_arena arena;
    struct broker_content content;
    const char *seat_path, *mint_path;
    struct lattice_seat seat;
    struct mk_scalar mint;
    size_t number; /* in the content's workers */

    struct lattice_source broker;
    struct mk_bond *bond;
    struct mk_feed *feed;
    struct mk_timer rebind, flush;
    struct mk_list jobs;
    struct mk_task task;
    struct mk_exec minting, publishing;
    bool is_minting, is_publishing, flush_due;

    /* The prompt that the model has. */
    struct broker_model model;
    bool is_asking;
    uint16_t prompt;
    struct broker_channel channel;
    uint64_t asked_ns, failures;
    struct mk_took took;

    /* What is not yet published, all of one slot. */
    uint64_t slot;
    struct mk_buf says, declines; /* arrays of struct voice_said and voice_declined */
    struct mk_arena sealed;
};
#define WORKER_OF(p, field) mk_container_of(p, struct worker, field)

/* --- publishing ------------------------------------------------------------------------------- */

static bool driver_has_unpublished(const struct worker *w)
{
    return w->says.n > 0 || w->declines.n > 0;
}

static void driver_published(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                             const struct mk_fault *fault)
{
    struct worker *w = WORKER_OF(x, publishing);

    (void)outcome;
    if (status != 0)
        mk_host_log(w->host, "answers were not published: %s",
                    fault != NULL ? fault->text : mk_strerror(status));
    w->is_publishing = false;
    mk_later(w->loop, &w->task);
}

static void driver_publish(struct worker *w)
{
    const struct voice_answer answer = {
        0,
        w->slot,
        {(const void *)w->says.p, w->says.n / sizeof(struct voice_said)},
        {(const void *)w->declines.p, w->declines.n / sizeof(struct voice_declined)}};
    int rv;

    if (w->is_publishing || !driver_has_unpublished(w))
        return;
    w->is_publishing = true;
    w->flush_due = false;
    rv = mk_host_execute_value(w->host, &w->publishing, &voice_answer_type, &answer);
    if (rv != 0)
        driver_published(&w->publishing, rv, NULL, NULL);
    mk_timer_stop(&w->flush);
    mk_buf_clear(&w->says);
    mk_buf_clear(&w->declines);
    mk_arena_done(&w->sealed);
}

static void driver_flush(struct mk_timer *t)
{
    struct worker *w = WORKER_OF(t, flush);

    w->flush_due = true;
    mk_later(w->loop, &w->task);
}

/* --- prompts ---------------------------------------------------------------------------------- */

/* Ends the present prompt with the text, or declines it where there is a rule. */
static void driver_conclude(struct worker *w, const char *rule, struct mk_str text)
{
    if (!driver_has_unpublished(w))
        mk_timer_start(w->loop, &w->flush, mk_now(w->loop) + FLUSH_NS);
    if (rule != NULL) {
        struct voice_declined declined = {w->prompt, mk_str_of(rule)};

        mk_buf_put(&w->declines, &declined, sizeof declined);
    } else {
        struct voice_said said = {w->prompt};

        broker_answer_seal(&w->channel, &said, text, w->content.answer_bytes, mk_host_peer(w->host),
                           &w->sealed);
        mk_buf_put(&w->says, &said, sizeof said);
    }
    mk_wipe(&w->channel, sizeof w->channel);
    w->is_asking = false;
    mk_later(w->loop, &w->task);
}

static void driver_answered(struct broker_model *m, int status, struct mk_str text)
{
    struct worker *w = WORKER_OF(m, model);
    const char *rule = NULL;

    mk_took(&w->took, mk_now(w->loop) - w->asked_ns);
    if (status != 0) {
        rule = "model";
        w->failures++;
        mk_host_log(w->host, "the model gave no answer: %s", m->why.text);
    } else if (broker_text_check(text, w->content.answer_bytes, NULL) != 0) {
        rule = "answer";
    }
    driver_conclude(w, rule, text);
}

/* Returns the rule by which the prompt is declined, or NULL. */
static const char *driver_open(struct worker *w, struct mk_buf *ret_text, struct mk_bytes tx,
                               struct mk_arena *arena)
{
    struct broker_prompt p;

    if (broker_prompt_decode(&w->content, &p, tx, arena) != 0)
        return "prompt";
    if (!broker_coupon_valid(&w->mint, &(struct broker_coupon){p.seed, p.word}))
        return BROKER_RULE_FORGED;
    if (broker_prompt_open(&p, ret_text, &w->channel, w->number, w->seat.secret) != 0 ||
        broker_text_check(broker_text_of(ret_text), w->content.prompt_bytes, NULL) != 0)
        return "prompt";
    w->channel.request = mk_hash(tx);
    return NULL;
}

static void driver_infer(struct worker *w, struct queued_job *q)
{
    const struct broker_order *order = &q->job.work.u.infer.orders.v[q->next++];
    struct mk_buf text = {0};
    const char *rule = driver_open(w, &text, order->tx, &q->arena);

    w->slot = q->job.work.u.infer.slot;
    w->prompt = order->prompt;
    w->is_asking = true;
    w->asked_ns = mk_now(w->loop);
    if (rule != NULL)
        driver_conclude(w, rule, MK_STR(""));
    else
        broker_model_ask(&w->model, broker_text_of(&text));
    mk_buf_wipe(&text);
}

/* --- coupons ---------------------------------------------------------------------------------- */

/* After a failure the buyer's next Issue brings a new job. */
static void driver_minted(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    struct worker *w = WORKER_OF(x, minting);

    (void)outcome;
    if (status == MK_EREFUSED)
        mk_host_log(w->host, "the broker refused coupons: %s", fault->text);
    w->is_minting = false;
    mk_later(w->loop, &w->task);
}

static void driver_mint(struct worker *w, const struct broker_issue *issue)
{
    struct mk_b32 evaluated[BROKER_BATCH_MAX];
    struct broker_command c = {
        broker_command_Mint, .u.mint = {0, issue->lot, issue->peer, {evaluated, issue->blinded.n}}};
    struct mk_buf command = {0};
    struct mk_scalar nonce;

    lattice_scalar_draw(w->loop, &nonce);
    if (broker_mint_evaluate(&w->mint, evaluated, &c.u.mint.proof, issue->blinded, &nonce) == 0) {
        span_own_put(&command, &broker_command_type, &c);
        w->is_minting = mk_execute(w->bond, &w->minting, mk_buf_bytes(&command), MK_STEP_RELIABLE,
                                   MINT_MS) == 0;
    }
    mk_wipe(&nonce, sizeof nonce);
    mk_buf_done(&command);
}

/* --- jobs ------------------------------------------------------------------------------------- */

static void driver_drop(struct queued_job *q)
{
    mk_list_del(&q->node);
    mk_arena_done(&q->arena);
    mk_free(q);
}

static void driver_turn(struct mk_task *t)
{
    struct worker *w = WORKER_OF(t, task);

    if (w->flush_due)
        driver_publish(w);
    while (!w->is_asking && !w->is_minting && !mk_list_empty(&w->jobs)) {
        struct queued_job *q = mk_container_of(w->jobs.next, struct queued_job, node);
        const struct broker_work *work = &q->job.work;
        bool wanted = mk_bond_time(w->bond).ms < q->job.due_ms;

        if (wanted && work->tag == broker_work_Infer && q->next < work->u.infer.orders.n) {
            driver_infer(w, q);
            continue;
        }
        driver_publish(w);
        if (driver_has_unpublished(w))
            return;
        if (wanted && work->tag == broker_work_Issue)
            driver_mint(w, &work->u.issue);
        driver_drop(q);
    }
}

static void driver_job(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct worker *w = mk_feed_owner(f);
    struct queued_job *q = mk_alloc(sizeof *q);

    (void)index;
    mk_list_add_tail(&w->jobs, &q->node);
    item.p = mk_arena_copy(&q->arena, item.p, item.n);
    if (mk_decode(&q->job, &broker_job_type, item, &q->arena, NULL) != 0)
        driver_drop(q);
    mk_later(w->loop, &w->task);
}

static void driver_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    struct worker *w = mk_feed_owner(f);

    mk_host_log(w->host, "the broker's jobs cannot be read: %s",
                fault != NULL ? fault->text : mk_strerror(status));
    if (status != MK_ERETIRED)
        mk_timer_start(w->loop, &w->rebind, mk_now(w->loop) + REBIND_NS);
}

static void driver_follow(struct mk_timer *t)
{
    static const struct mk_feed_cbs cbs = {.item = driver_job, .ended = driver_ended};
    struct worker *w = WORKER_OF(t, rebind);

    mk_feed_close(w->feed);
    mk_feed_open(w->bond, &w->feed, &broker_surfaces[BROKER_JOBS], NULL, &cbs, w);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static int driver_read_seats(struct worker *w, struct mk_fault *reterr)
{
    struct lattice_seat mint;
    struct mk_b32 key;
    int rv = lattice_seat_read(w->loop, &w->seat, w->seat_path, "worker", reterr);

    if (rv == 0)
        rv = lattice_seat_read(w->loop, &mint, w->mint_path, "mint", reterr);
    if (rv != 0)
        return rv;
    mk_scalar_reduce(&mk_ristretto255, &w->mint, MK_BYTES(mint.secret, sizeof mint.secret));
    mk_wipe(&mint, sizeof mint);
    key = broker_mint_public(&w->mint);
    if (!mk_secret_eq(&key, &w->content.mint, sizeof key))
        return mk_fault(reterr, MK_EINVALID, "%s is not the broker's `mint`", w->mint_path);
    w->number = broker_seat_of(&w->content, mk_host_peer(w->host));
    mk_x25519(key.b, w->seat.secret, NULL);
    if (w->number == w->content.workers.n ||
        !mk_secret_eq(&key, &w->content.workers.v[w->number].dh, sizeof key))
        return mk_fault(reterr, MK_EINVALID,
                        "the broker's `workers` do not list this node with the key of %s",
                        w->seat_path);
    return 0;
}

static int driver_start(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr)
{
    struct worker *w = WORKER_OF(d, driver);
    int rv;

    w->host = h;
    w->loop = mk_host_loop(h);
    broker_forbid_core_files();
    rv = driver_read_seats(w, reterr);
    if (rv == 0)
        rv = lattice_source_bond(mk_host_network(h), &w->bond, &w->broker, "broker", reterr);
    if (rv == 0)
        rv = broker_model_start(&w->model, w->loop, reterr);
    if (rv == 0)
        driver_follow(&w->rebind);
    return rv;
}

static void driver_stop(struct mk_driver *d)
{
    struct worker *w = WORKER_OF(d, driver);

    mk_feed_close(w->feed);
    mk_bond_close(w->bond);
    broker_model_done(&w->model);
    mk_timer_stop(&w->rebind);
    mk_timer_stop(&w->flush);
    mk_later_cancel(&w->task);
    mk_list_each_of (struct queued_job, job, &w->jobs, node)
        driver_drop(job);
    mk_buf_done(&w->says);
    mk_buf_done(&w->declines);
    mk_arena_done(&w->sealed);
    mk_arena_done(&w->arena);
    mk_wipe(w, sizeof *w);
    mk_free(w);
}

static void driver_status(const struct mk_driver *d, struct mk_buf *json)
{
    const struct worker *w = WORKER_OF(d, driver);

    mk_buf_printf(json, "\"slot\":%" PRIu64 ",\"model_failures\":%" PRIu64, w->slot, w->failures);
}

static void driver_metrics(const struct mk_driver *d, struct mk_metrics *out)
{
    mk_metric_took(out, &broker_worker_metrics[0], NULL, &WORKER_OF(d, driver)->took);
    mk_metric_put(out, &broker_worker_metrics[1], NULL, WORKER_OF(d, driver)->failures);
}

static int driver_configure(struct worker *w, const struct coa_start *s, struct mk_fault *reterr)
{
    const struct broker_worker_settings *settings = s->settings;
    const struct broker_worker_content *content = s->content;
    struct broker_parts parts;

    if (s->coalition == NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "a worker's node file needs `coalition`, the file that lists its broker");
    if (broker_parts_find(&parts, s->coalition, &content->broker, &w->arena, reterr) != 0 ||
        broker_worker_check_model(s, &parts.content->model, &w->arena, reterr) != 0)
        return MK_EINVALID;
    mk_datum_copy(&w->content, &broker_content_type, parts.content, &w->arena);
    w->broker = broker_source_of(parts.broker);
    w->seat_path = mk_files_join(&w->arena, s->folder, settings->seat);
    w->mint_path = mk_files_join(&w->arena, s->folder, settings->mint);
    w->model = (struct broker_model){driver_answered, settings->timeout, settings->warmup,
                                     .reasoning_tokens = settings->reasoning_tokens,
                                     .room = w->content.answer_bytes};
    if (settings->api_key.n > 0)
        w->model.key_file = mk_files_join(&w->arena, s->folder, settings->api_key);
    return broker_model_init(&w->model, settings->model, s->folder, reterr);
}

int broker_worker_driver_new(struct mk_driver **ret, const struct coa_start *s,
                             struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .status = driver_status,
                                             .metrics = driver_metrics,
                                             .stop = driver_stop};
    struct worker *w;
    int rv;

    *ret = NULL;
    if (!s->member || ((const struct broker_worker_settings *)s->settings)->seat.n == 0)
        return 0;
    w = mk_alloc(sizeof *w);
    *w = (struct worker){{&ops},
                         .rebind.cb = driver_follow,
                         .flush.cb = driver_flush,
                         .task.cb = driver_turn,
                         .minting.cb = driver_minted,
                         .publishing.cb = driver_published};
    mk_list_init(&w->jobs);
    rv = driver_configure(w, s, reterr);
    if (rv == 0)
        *ret = &w->driver;
    else
        driver_stop(&w->driver);
    return rv;
}
