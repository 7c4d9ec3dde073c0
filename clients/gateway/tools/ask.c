/* ask.c - a question to the coalition's broker, paid with a coupon from HOME/coupons.
 *
 * The door joins zipnet when it opens, since joining for a question would give the agent away. A
 * question outlives a call that stops waiting, and the next call with its `once` picks it up. Its
 * coupon and secrets follow from the act's record, so after a crash it is the same request again.
 */
#include "broker/client.h"
#include "broker/model.h"
#include "broker/wallet.h"
#include "credentials/core_files.h"
#include "gateway/calls/acts.h"
#include "gateway/calls/call.h"
#include "gateway/directory/home.h"
#include "gateway/tools/table.h"

struct question {
    struct mk_list node;
    struct door *door;
    json_t *record;
    struct broker_coupon coupon;
    struct broker_ask ask;
};

struct door_broker {
    struct broker_parts parts;
    struct broker_wallet wallet;
    struct mk_network *network; /* NULL: the client has a fresh key */
    struct broker_client *client;
    struct mk_list questions;
    struct mk_buf unspent; /* coupons that a full disk kept from returning to the wallet */
};

static struct door_surface *ask_target(const struct door *d)
{
    struct mk_id results;

    if (d->broker == NULL)
        return NULL;
    results = mk_surface_id(&broker_surfaces[BROKER_RESULTS],
                            &d->broker->parts.broker->reference.stable_id);
    return door_surface_of(&d->catalog, &results);
}

static int ask_join(struct door *d, struct mk_fault *reterr)
{
    struct door_broker *b = d->broker;

    if (b->client != NULL)
        return broker_client_error(b->client, reterr);
    broker_forbid_core_files();
    return broker_client_open(&b->client, d->loop, b->network, &b->parts, reterr);
}

static void ask_forget(struct question *q)
{
    mk_list_del(&q->node);
    broker_ask_done(&q->ask);
    json_decref(q->record);
    mk_free(q);
}

/* Also forgets the questions whose `once` has expired. */
static struct question *ask_find(const struct door_call *c)
{
    mk_list_each_of (struct question, q, &c->door->broker->questions, node) {
        if (q->record == c->record)
            return q;
        if (web_get_number(q->record, "at") + DOOR_DAY_MS <= mk_wall_ms(c->door->loop))
            ask_forget(q);
    }
    return NULL;
}

static bool ask_store_unspent(struct door_broker *b, struct mk_fault *reterr)
{
    while (b->unspent.n > 0 && broker_wallet_put(&b->wallet, (void *)b->unspent.p, reterr) == 0)
        mk_buf_drop_front(&b->unspent, sizeof(struct broker_coupon));
    return b->unspent.n == 0;
}

static void ask_return_coupon(struct door_broker *b, const struct broker_coupon *coupon)
{
    mk_buf_put(&b->unspent, coupon, sizeof *coupon);
    ask_store_unspent(b, NULL);
}

void door_broker_flush(struct door *d)
{
    if (d->broker != NULL)
        ask_store_unspent(d->broker, NULL);
}

/* It takes no coupon while it cannot return one, so a full disk puts at most one at risk. */
static bool ask_pay(struct door_call *c)
{
    const struct broker_wallet *wallet = &c->door->broker->wallet;
    struct broker_coupon coupon;
    struct mk_fault fault;

    if (!ask_store_unspent(c->door->broker, &fault))
        return door_fail_storage(c, fault.text);
    if (broker_wallet_take(wallet, &coupon, &fault) != 0)
        return door_fail(c, "refused", "%s", fault.text);
    if (door_act_begin(
            c, json_pack("{s:o}", "coupon", web_json_hex(MK_BYTES(&coupon, sizeof coupon))), NULL))
        return true;
    ask_return_coupon(c->door->broker, &coupon);
    return false;
}

static void ask_answered(struct broker_ask *a)
{
    door_wake(mk_container_of(a, struct question, ask)->door);
}

static void ask_send(struct door_call *c, struct mk_str text)
{
    struct door *d = c->door;
    struct mk_id secret = door_act_secret(d, c->record, web_get_number(c->record, "at"));
    struct broker_secrets secrets = {mk_derive(&secret, MK_STR("k")),
                                     mk_derive(&secret, MK_STR("e"))};
    struct mk_str coupon = web_get_str(c->record, "coupon");
    struct question *q = mk_alloc(sizeof *q);
    struct mk_fault fault;

    *q = (struct question){.door = d, .record = json_incref(c->record), .ask.done = ask_answered};
    mk_list_add_tail(&d->broker->questions, &q->node);
    /* The client refuses a coupon that it does not hold. */
    (void)mk_unhex(&q->coupon, sizeof q->coupon, coupon.p, coupon.n);
    if (broker_client_ask(d->broker->client, &q->ask, text, &q->coupon, &secrets, &fault) != 0) {
        door_fail(c, "refused", "%s", fault.text);
        ask_forget(q);
    } else if (c->resumed) {
        broker_client_rewind(d->broker->client);
    }
    mk_wipe(&secrets, sizeof secrets);
    mk_wipe(&secret, sizeof secret);
}

/* The text cannot be read anywhere else, so it is never cut. */
static json_t *ask_shown(const struct door_call *c, struct mk_str text)
{
    json_t *exact = json_stringn(text.p, text.n);
    json_t *shown = c->raw ? json_incref(exact) : door_shown(exact, MK_TEXT_MAX, "");

    json_decref(exact);
    return shown;
}

static void ask_refuse(struct door_call *c, const struct question *q)
{
    json_t *texts = json_array();

    for (size_t i = 0; i < BROKER_WORKERS_MAX; i++)
        if (q->ask.replies[i].some && q->ask.result.outcome.tag == broker_outcome_Split)
            json_array_append_new(texts, ask_shown(c, broker_text_of(&q->ask.replies[i].text)));
    if (broker_ask_keeps_coupon(&q->ask))
        ask_return_coupon(c->door->broker, &q->coupon);
    door_fail(c, "refused", "%s", broker_ask_failure(&q->ask));
    if (json_array_size(texts) > 0)
        json_object_set(json_object_get(c->result, "error"), "untrusted", texts);
    json_decref(texts);
    /* The result is certified, so it settles a resumed act too. */
    c->status = MK_EREFUSED;
    c->resumed = false;
}

static void ask_conclude(struct door_call *c, struct question *q)
{
    const struct broker_ask *a = &q->ask;

    if (a->result.outcome.tag == broker_outcome_Agreed)
        c->result =
            json_pack("{s:o,s:o}", "ref",
                      door_ref(ask_target(c->door)->name, a->commit.index, &a->commit.commit),
                      "untrusted", ask_shown(c, a->text));
    else
        ask_refuse(c, q);
    ask_forget(q);
}

static void ask_step(struct door_call *c)
{
    const struct mk_str text = web_get_str(c->arguments, "text");
    struct question *q = ask_find(c);
    struct mk_fault fault;
    int rv = ask_join(c->door, &fault);

    c->limit_ms = 1000 * web_get_number(c->arguments, "wait_s");
    if (q != NULL && q->ask.finished)
        ask_conclude(c, q);
    else if (rv != 0)
        door_fail_by(c, ask_target(c->door)->component, rv, &fault);
    else if (broker_text_check(text, c->door->broker->parts.content->prompt_bytes, &fault) != 0)
        door_fail(c, "argument", "%s", fault.text);
    else if (q != NULL && !door_before(c, c->limit_ms))
        door_fail(c, "unknown", "there is no answer yet; the question stays on its way");
    else if (q == NULL && (c->record != NULL || ask_pay(c)))
        ask_send(c, text);
}

const struct door_tool door_ask = {"ask", ask_step, ask_target};

void door_broker_open(struct door *d, bool has_credentials)
{
    struct mk_arena *arena = &d->catalog.arena;
    struct door_broker *b = mk_arena_take(arena, sizeof *b);

    if (d->home.component == NULL ||
        broker_parts_find(&b->parts, &d->catalog.file, NULL, arena, NULL) != 0)
        return;
    b->wallet =
        (struct broker_wallet){d->loop, door_home_file(d, "coupons"), &b->parts.content->mint};
    b->network = has_credentials ? d->net : NULL; /* they identify their bearer anyway */
    mk_list_init(&b->questions);
    d->broker = b;
    if (door_offers(d, door_ask.name))
        ask_join(d, NULL); /* the first call tries again, and says what is wrong */
}

void door_broker_close(struct door *d)
{
    if (d->broker == NULL || d->broker->client == NULL)
        return;
    door_broker_flush(d);
    mk_buf_wipe(&d->broker->unspent);
    /* Leaving runs the loop, and no caller may be answered any more. */
    mk_list_each_of (struct door_call, c, &d->calls, node) {
        if (c->request != NULL)
            door_cancel(c->request);
    }
    mk_list_each_of (struct question, question, &d->broker->questions, node)
        ask_forget(question);
    broker_client_leave_wait(d->broker->client);
    broker_client_close(d->broker->client);
}
