/* client.c - see client.h.
 *
 * Feeds only record what they see, and each question's task then decides. So it does not matter in
 * which order broadcast, pool, answers and result arrive. A question recognises its answers by
 * trying to open each one. */
#include "broker/client.h"
#include "threshold/threshold.h"

#include <internal/reach.h>

#define LEAVE_MS 3000u

/* A component, and the one stream of it that is followed. */
struct source {
    struct broker_client *client;
    const struct mk_surface_spec *spec;
    struct mk_bond *bond;
    struct mk_feed *feed;
};
enum { SOURCE_POOL, SOURCE_RESULTS, SOURCE_WORKERS };

struct broker_client {
    struct mk_env *loop;
    const struct broker_parts *parts;
    struct mk_network *own_network;
    struct mk_bond *zipnet_bond;
    struct zipnet_client *zipnet;
    struct source sources[SOURCE_WORKERS + BROKER_WORKERS_MAX];
    size_t n_sources;
    uint64_t newest_pool;
    struct mk_list asks;
    int error;
    struct mk_fault fault;
};

/* --- one question ----------------------------------------------------------------------------- */

static void client_send(struct broker_ask *a)
{
    if (a->queued)
        return;
    mk_timer_stop(&a->timer);
    a->carried_slot = 0;
    a->queued = zipnet_client_send(a->client->zipnet, &a->letter.letter) == 0;
}

static void client_withdraw(struct broker_ask *a)
{
    if (a->queued) {
        zipnet_client_cancel(a->client->zipnet, &a->letter.letter);
        a->attempts += a->letter.letter.attempts;
    }
    a->queued = false;
}

/* Within two windows a result comes, and after a result the texts, unless something was missed. */
static void client_wait(struct broker_ask *a)
{
    const struct broker_client *c = a->client;

    mk_timer_start(c->loop, &a->timer,
                   mk_now(c->loop) + 2 * c->parts->content->frame.window * MK_MS);
}

static void client_carried(struct zipnet_letter *l, int status, uint64_t slot)
{
    struct broker_ask *a = mk_container_of(l, struct broker_ask, letter.letter);
    struct mk_feed_cursor cursor;

    client_withdraw(a);
    if (status != 0)
        return;
    /* A feed that begins only later could pass over the result. */
    if (!mk_feed_cursor(a->client->sources[SOURCE_RESULTS].feed, &cursor))
        broker_client_rewind(a->client);
    a->carried_slot = slot;
    client_wait(a);
    mk_later(a->client->loop, &a->task);
}

static void client_finish(struct broker_ask *a)
{
    mk_timer_stop(&a->timer);
    mk_later_cancel(&a->task);
    mk_list_del(&a->node);
    a->finished = true;
    if (a->done != NULL)
        a->done(a);
}

static void client_overdue(struct mk_timer *t)
{
    struct broker_ask *a = mk_container_of(t, struct broker_ask, timer);

    if (a->result.seq == 0)
        client_send(a);
    else if (a->result.outcome.tag == broker_outcome_Agreed)
        broker_client_rewind(a->client);
    else
        client_finish(a); /* a Split, of which a text cannot be opened */
}

/* Has it the texts that its result speaks of? Sets the agreed one. */
static bool client_collect(struct broker_ask *a)
{
    const struct broker_result *r = &a->result;

    if (r->outcome.tag != broker_outcome_Agreed) {
        for (size_t i = 0; i < r->dissent.n; i++)
            if (r->dissent.v[i] < BROKER_WORKERS_MAX && !a->replies[r->dissent.v[i]].some)
                return false;
        return true;
    }
    for (size_t i = 0; i < BROKER_WORKERS_MAX; i++)
        if (a->replies[i].some && mk_peer_eq(&a->replies[i].digest, &r->outcome.u.agreed.digest))
            a->text = broker_text_of(&a->replies[i].text);
    return a->text.p != NULL;
}

static void client_step(struct mk_task *t)
{
    struct broker_ask *a = mk_container_of(t, struct broker_ask, task);
    bool dropped = a->pooled_slot < a->carried_slot && a->carried_slot <= a->client->newest_pool;

    if (a->result.seq == 0 && dropped)
        client_send(a);
    else if (a->result.seq != 0 && client_collect(a))
        client_finish(a);
}

int broker_client_ask(struct broker_client *c, struct broker_ask *a, struct mk_str text,
                      const struct broker_coupon *coupon, const struct broker_secrets *secrets,
                      struct mk_fault *reterr)
{
    const struct coa_component *unseal = c->parts->unseal;
    struct broker_secrets drawn;
    int rv;

    mk_entropy(c->loop, &drawn, sizeof drawn);
    rv = broker_prompt_seal(c->parts->content, &a->tx, a->channels, text, coupon,
                            secrets != NULL ? secrets : &drawn, reterr);
    mk_wipe(&drawn, sizeof drawn);
    if (rv == 0)
        rv = unseal_letter_init(&a->letter, c->loop, &unseal->reference.deployment,
                                unseal->organism->content,
                                &(struct unseal_order){mk_buf_bytes(&a->tx)}, reterr);
    if (rv != 0)
        return rv;
    a->client = c;
    a->letter.letter.done = client_carried;
    a->task.cb = client_step;
    a->timer.cb = client_overdue;
    mk_list_add_tail(&c->asks, &a->node);
    client_send(a);
    return 0;
}

const char *broker_ask_waits_for(const struct broker_ask *a)
{
    if (a->result.seq != 0)
        return "waits for a worker's text";
    if (a->late > 0)
        return "too few workers answered in time, so it asks again";
    if (a->queued)
        return zipnet_client_status(a->client->zipnet)->why.text;
    return a->pooled_slot < a->carried_slot ? "waits for unseal" : "waits for the workers";
}

bool broker_ask_declined(const struct broker_ask *a, const char *rule)
{
    return a->result.outcome.tag == broker_outcome_Declined &&
           mk_str_is(a->result.outcome.u.declined.rule, rule);
}

const char *broker_ask_failure(const struct broker_ask *a)
{
    static const char *const reasons[][2] = {
        {BROKER_RULE_FORGED, "coupon: this broker's mint did not make it"},
        {BROKER_RULE_SPENT, "spent: the coupon was used before; ask again"},
        {"held", "held: another prompt is using the coupon; ask again"},
        {"model", "model: it hung or failed on this text, or gave no answer; the coupon is kept"},
        {"answer", "answer: it is too long or not UTF-8; the coupon is kept"},
    };

    for (size_t i = 0; i < MK_COUNT(reasons); i++)
        if (broker_ask_declined(a, reasons[i][0]))
            return reasons[i][1];
    return a->result.outcome.tag == broker_outcome_Split
               ? "split: the workers' answers differ; the coupon is spent"
               : "prompt: it was declined; check that the broker's files are current";
}

bool broker_ask_keeps_coupon(const struct broker_ask *a)
{
    return a->result.seq == 0 || (a->result.outcome.tag == broker_outcome_Declined &&
                                  !broker_ask_declined(a, BROKER_RULE_SPENT) &&
                                  !broker_ask_declined(a, BROKER_RULE_FORGED));
}

void broker_ask_done(struct broker_ask *a)
{
    client_withdraw(a);
    if (a->client != NULL)
        mk_list_del(&a->node);
    mk_timer_stop(&a->timer);
    mk_later_cancel(&a->task);
    unseal_letter_done(&a->letter);
    mk_buf_wipe(&a->tx);
    for (size_t i = 0; i < BROKER_WORKERS_MAX; i++)
        mk_buf_wipe(&a->replies[i].text);
    mk_arena_done(&a->arena);
    mk_wipe(a, sizeof *a);
}

/* --- feeds ------------------------------------------------------------------------------------ */

static void client_see_pool(struct broker_ask *a, const struct unseal_pool *pool)
{
    a->client->newest_pool = pool->slot;
    if (unseal_orders_have(pool->orders, mk_buf_bytes(&a->tx)))
        a->pooled_slot = pool->slot;
}

static void client_see_result(struct broker_ask *a, const struct mk_feed *f,
                              const struct broker_result *r)
{
    if (a->result.seq != 0 || !mk_id_eq(&r->request, &a->channels[0].request))
        return;
    if (r->outcome.tag == broker_outcome_Late) {
        a->late++;
        client_send(a);
        return;
    }
    mk_datum_copy(&a->result, &broker_result_type, r, &a->arena);
    mk_feed_cursor(f, &a->commit);
    client_withdraw(a);
    client_wait(a);
}

/* A worker may answer differently after a Late, so its newest text is kept, unless that would
 * displace the agreed one. */
static void client_see_answer(struct broker_ask *a, size_t worker,
                              const struct voice_answer *answer)
{
    for (size_t i = 0; i < answer->says.n && !(a->result.seq != 0 && client_collect(a)); i++) {
        struct mk_buf text = {0};

        if (broker_answer_open(&a->channels[worker], &text, &answer->says.v[i]) != 0)
            continue;
        mk_buf_wipe(&a->replies[worker].text);
        a->replies[worker] = (struct broker_reply){true, answer->says.v[i].digest, text};
    }
}

static void client_show(struct source *s, const void *item)
{
    const size_t number = (size_t)(s - s->client->sources);

    mk_list_each_of (struct broker_ask, a, &s->client->asks, node) {
        if (number == SOURCE_POOL)
            client_see_pool(a, item);
        else if (number == SOURCE_RESULTS)
            client_see_result(a, s->feed, item);
        else
            client_see_answer(a, number - SOURCE_WORKERS, item);
        mk_later(s->client->loop, &a->task);
    }
}

static void client_item(struct mk_feed *f, uint64_t index, struct mk_bytes bytes)
{
    struct source *s = mk_feed_owner(f);
    struct mk_arena arena = {0};
    const void *item = mk_decode_in(&arena, s->spec->value, bytes);

    (void)index;
    if (item != NULL)
        client_show(s, item);
    mk_arena_done(&arena);
}

/* A client can do without the pool or a worker, but not without results. */
static void client_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    struct source *s = mk_feed_owner(f);
    struct broker_client *c = s->client;

    if (s == &c->sources[SOURCE_RESULTS])
        c->error = mk_fault_from(&c->fault, status, fault, "%s",
                                 fault != NULL ? fault->text : mk_strerror(status));
}

static void client_follow(struct source *s, enum mk_feed_from from)
{
    static const struct mk_feed_cbs cbs = {.item = client_item, .ended = client_ended};

    mk_feed_close(s->feed);
    mk_feed_open(s->bond, &s->feed, s->spec, &(struct mk_feed_options){from}, &cbs, s);
}

void broker_client_rewind(struct broker_client *c)
{
    for (size_t i = SOURCE_RESULTS; i < c->n_sources; i++)
        client_follow(&c->sources[i], MK_FEED_OLDEST);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static int client_add_source(struct broker_client *c, const struct coa_component *of,
                             const struct mk_surface_spec *spec, struct mk_fault *reterr)
{
    struct source *s = &c->sources[c->n_sources++];
    int rv;

    *s = (struct source){c, spec};
    rv = mk_bond_open(mk_bond_network(c->zipnet_bond), &s->bond, &of->reference, reterr);
    if (rv == 0)
        client_follow(s, MK_FEED_NEWEST);
    return rv;
}

int broker_client_open(struct broker_client **ret, struct mk_env *loop, struct mk_network *network,
                       const struct broker_parts *parts, struct mk_fault *reterr)
{
    struct broker_client *c = mk_alloc(sizeof *c);
    int rv = network == NULL ? broker_parts_connect(parts, &c->own_network, loop, NULL, reterr) : 0;

    mk_proxy_forbid_fallback(loop);
    c->loop = loop;
    c->parts = parts;
    mk_list_init(&c->asks);
    if (rv == 0)
        rv = mk_bond_open(network != NULL ? network : c->own_network, &c->zipnet_bond,
                          &parts->zipnet->reference, reterr);
    if (rv == 0)
        rv = client_add_source(c, parts->unseal, &unseal_surfaces[UNSEAL_POOL], reterr);
    if (rv == 0)
        rv = client_add_source(c, parts->broker, &broker_surfaces[BROKER_RESULTS], reterr);
    for (size_t i = 0; rv == 0 && i < parts->content->workers.n; i++)
        rv = client_add_source(c, parts->workers[i], &voice_surfaces[VOICE_ANSWERS], reterr);
    if (rv == 0)
        rv = zipnet_client_open(
            &c->zipnet,
            &(struct zipnet_client_options){loop, c->zipnet_bond, parts->zipnet->organism->content},
            reterr);
    if (rv == 0)
        *ret = c;
    else
        broker_client_close(c);
    return rv;
}

struct zipnet_client *broker_client_zipnet(const struct broker_client *c)
{
    return c->zipnet;
}

int broker_client_error(const struct broker_client *c, struct mk_fault *reterr)
{
    const struct zipnet_client_status *zipnet = zipnet_client_status(c->zipnet);

    if (zipnet->error != 0)
        return mk_fault_from(reterr, zipnet->error, &zipnet->why, "%s", zipnet->why.text);
    return c->error != 0 ? mk_fault_from(reterr, c->error, &c->fault, "%s", c->fault.text) : 0;
}

void broker_client_leave_wait(struct broker_client *c)
{
    if (zipnet_client_status(c->zipnet)->slot > 0) /* it joins only once it has seen a round */
        zipnet_client_leave_wait(c->zipnet, LEAVE_MS);
}

void broker_client_close(struct broker_client *c)
{
    if (c == NULL)
        return;
    zipnet_client_close(c->zipnet);
    mk_bond_close(c->zipnet_bond);
    for (size_t i = 0; i < c->n_sources; i++) {
        mk_feed_close(c->sources[i].feed);
        mk_bond_close(c->sources[i].bond);
    }
    mk_network_close(c->own_network);
    mk_free(c);
}
