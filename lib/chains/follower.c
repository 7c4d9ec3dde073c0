/* follower.c - see follower.h.
 *
 * After the bootstrap, each poll asks for the optimistic update. Every few slots it first asks for
 * the committees that are missing and for finality. One node is asked until it fails or falls
 * behind; when all have failed in a row, the follower backs off. A node that fails at catching up
 * is still asked for the optimistic update, which is often all that a price needs.
 *
 * Beside the polls, it asks a node for its forks every hour, and warns of one that it would miss.
 */
#include "chains/follower.h"
#include "web/retry.h"

#include <internal/cleanup.h>

#include <inttypes.h>
#include <string.h>

#define POLLS_PER_SLOT 4u
#define FINALITY_EVERY_SLOTS 8u
#define UPDATES_PER_CALL 16u /* about 1 MB */
#define HEAD_LAG_SLOTS 2u    /* beyond these two, another node may know more */
#define FINALITY_LAG_EPOCHS 4u
#define CHECKPOINT_WARN_DAYS 14u
#define DAY_S 86400u
#define SCHEDULE_EVERY_NS (3600 * MK_S)
#define MESSAGE_SHOWN 120 /* bytes of a node's own words */
#define HTTP_OK 200u
#define HTTP_NOT_FOUND 404u

static uint64_t follower_slot(struct chains_follower *f, uint64_t ahead_ms)
{
    const struct chains_network *n = &f->store.network;
    uint64_t time_s = (sources_now_ms(f->reader) + ahead_ms) / 1000;

    return time_s > n->genesis_time ? (time_s - n->genesis_time) / n->seconds_per_slot : 0;
}

/* The first period whose update would bring a committee that the store lacks. */
static uint64_t follower_wanted_period(const struct chains_follower *f)
{
    return chains_store_period(&f->store, f->store.finalized.slot) + f->store.knows_next;
}

static void follower_catch_up(struct chains_follower *f)
{
    bool behind = follower_wanted_period(f) <= chains_store_period(&f->store, follower_slot(f, 0));

    f->step = behind ? FOLLOWER_UPDATES : FOLLOWER_FINALITY;
}

/* Some nodes refuse the whole list if it reaches a period that they do not have. */
static uint64_t follower_wanted_count(struct chains_follower *f)
{
    uint64_t ahead =
        mk_sub_sat(chains_store_period(&f->store, follower_slot(f, 0)), follower_wanted_period(f));

    return f->singly ? 1 : mk_min(ahead + 1, UPDATES_PER_CALL);
}

static void follower_next_node(struct chains_follower *f)
{
    f->singly = false;
    f->node = (f->node + 1) % (unsigned)f->config->beacon.n;
}

static void follower_fail(struct chains_follower *f, const struct mk_fault *fault)
{
    unsigned nodes = (unsigned)f->config->beacon.n;
    struct mk_fault why;

    if (f->setback.text[0] != '\0' && strstr(f->setback.text, fault->text) == NULL)
        mk_fault_from(&why, 0, &f->setback, "%s; then: %s", f->setback.text, fault->text);
    else
        mk_fault_from(&why, 0, fault, "beacon node %u: %s", f->node, fault->text);
    f->setback.text[0] = '\0';
    follower_next_node(f);
    if (f->step != FOLLOWER_BOOTSTRAP)
        follower_catch_up(f);
    if (++f->failures % nodes != 0) {
        sources_wake_in(f->reader, &f->timer, 0);
        return;
    }
    sources_wake_in(f->reader, &f->timer, sources_backoff_ns(f->reader, f->failures / nodes));
    f->polled(f, why.text);
}

/* Goes on after a step of catching up has failed. */
static void follower_skip(struct chains_follower *f, bool answered, const struct mk_fault *fault)
{
    sources_wake_in(f->reader, &f->timer, 0);
    if (answered && f->step == FOLLOWER_UPDATES && follower_wanted_count(f) > 1) {
        f->singly = true;
        return;
    }
    if (f->setback.text[0] == '\0')
        mk_fault_from(&f->setback, 0, fault, "beacon node %u: %s: %s", f->node,
                      f->step == FOLLOWER_UPDATES ? "updates" : "finality_update", fault->text);
    f->step = answered && f->step == FOLLOWER_UPDATES ? FOLLOWER_FINALITY : FOLLOWER_OPTIMISTIC;
}

/* A query in the node's URL, such as an API key, is kept. */
static int follower_get(struct chains_follower *f, struct mk_http_call *call, unsigned node,
                        const char *path, struct mk_fault *reterr)
{
    const struct sources_endpoint *to = &f->config->beacon.v[node];
    const struct mk_http_field accept = {MK_STR("Accept"), MK_STR("application/json")};
    const struct mk_http_message get = {.fields = &accept, .n_fields = 1};
    struct mk_str query = to->url, base = mk_str_cut(&query, '?');
    MK_AUTO_BUF(url);

    mk_buf_put(&url, base.p, base.n > 0 && base.p[base.n - 1] == '/' ? base.n - 1 : base.n);
    mk_buf_put_str(&url, path);
    if (query.p != NULL)
        mk_buf_printf(&url, "%c%.*s", strchr(path, '?') != NULL ? '&' : '?', (int)query.n, query.p);
    return sources_send(f->reader, call, to, mk_buf_text(&url), &get, reterr);
}

/* No price depends on the answer, so a node that has none is not at fault. */
static void follower_schedule_came(struct mk_http_call *c, int status,
                                   const struct mk_http_message *answer, const struct mk_fault *)
{
    struct chains_follower *f = mk_container_of(c, struct chains_follower, schedule.call);
    struct mk_fault how, warning;
    json_t *body = NULL;

    f->schedule.due_ns = mk_now(f->reader->env) + SCHEDULE_EVERY_NS;
    if (status == 0 && answer->status == HTTP_OK && web_check_values(answer->body, NULL) == 0)
        body = web_parse(answer->body, NULL);
    if (chains_network_differs(&f->store.network, json_object_get(body, "data"), &how)) {
        mk_fault(&warning, 0, "beacon node %u %s", f->schedule.node, how.text);
        f->reader->warn(f->reader, warning.text);
    }
    json_decref(body);
    f->schedule.node = (f->schedule.node + 1) % (unsigned)f->config->beacon.n;
}

static void follower_ask_schedule(struct chains_follower *f)
{
    struct mk_fault ignored;

    if (f->reader->warn == NULL || mk_now(f->reader->env) < f->schedule.due_ns)
        return;
    if (f->schedule.due_ns == 0)
        f->schedule.node = f->node; /* it has just answered */
    f->schedule.call.done = follower_schedule_came;
    f->schedule.due_ns =
        follower_get(f, &f->schedule.call, f->schedule.node, "/eth/v1/config/spec", &ignored) == 0
            ? UINT64_MAX
            : mk_now(f->reader->env) + SCHEDULE_EVERY_NS;
}

static void follower_end_poll(struct chains_follower *f)
{
    const struct chains_store *s = &f->store;
    uint64_t slot = follower_slot(f, 0);

    f->failures = 0;
    f->reader->light_head_ms = chains_store_time_s(s, s->supermajority.slot) * 1000;
    if (f->setback.text[0] != '\0')
        f->finality_due = slot + 1;
    if (f->setback.text[0] != '\0' || slot > s->supermajority.slot + HEAD_LAG_SLOTS ||
        (slot >= f->finality_due &&
         slot > s->finalized.slot + FINALITY_LAG_EPOCHS * s->network.slots_per_epoch))
        follower_next_node(f);
    if (slot >= f->finality_due)
        follower_catch_up(f);
    sources_wake_in(f->reader, &f->timer, s->network.seconds_per_slot * MK_S / POLLS_PER_SLOT);
    f->polled(f, NULL);
    f->setback.text[0] = '\0';
}

static int follower_bootstrap(struct chains_follower *f, const json_t *body,
                              struct mk_fault *reterr)
{
    struct evm_word checkpoint;
    struct mk_fault warning;
    uint64_t now_s = sources_now_ms(f->reader) / 1000, then_s;
    int rv = chains_message_of_json(&f->message, f->network, CHAINS_BOOTSTRAP, body, reterr);

    memcpy(checkpoint.b, f->config->checkpoint.b, sizeof checkpoint.b);
    if (rv == 0)
        rv = chains_store_init(&f->store, f->network, &checkpoint, &f->message, reterr);
    if (rv != 0)
        return rv;
    then_s = chains_store_time_s(&f->store, f->store.finalized.slot);
    if (now_s > then_s + CHECKPOINT_WARN_DAYS * DAY_S && f->reader->warn != NULL) {
        mk_fault(&warning, 0,
                 "the checkpoint is %" PRIu64 " days old: its committee may have no stake "
                 "left, and nodes need not serve it after 146 days; deploy a newer one",
                 (now_s - then_s) / DAY_S);
        f->reader->warn(f->reader, warning.text);
    }
    follower_catch_up(f);
    return 0;
}

static int follower_update(struct chains_follower *f, const json_t *body, struct mk_fault *reterr)
{
    const struct chains_update *u = &f->message;
    int rv = chains_message_of_json(&f->message, f->network, CHAINS_UPDATE, body, reterr);

    if (rv != 0)
        return rv;
    if (f->step != FOLLOWER_OPTIMISTIC || u->attested.slot > f->store.supermajority.slot)
        rv = chains_store_update(&f->store, u, follower_slot(f, SOURCES_AHEAD_MS), reterr);
    f->undersigned = rv == 0 && u->attested.slot > f->store.supermajority.slot;
    return rv == MK_ESTALE ? 0 : rv;
}

static int follower_updates(struct chains_follower *f, const json_t *list, struct mk_fault *reterr)
{
    uint64_t wanted = follower_wanted_period(f);
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < json_array_size(list) && i < UPDATES_PER_CALL; i++)
        rv = follower_update(f, json_array_get(list, i), reterr);
    if (rv != 0)
        return rv;
    f->step = FOLLOWER_FINALITY;
    if (follower_wanted_period(f) > wanted)
        follower_catch_up(f);
    return 0;
}

/* Takes the present step's answer and chooses the next step. body is NULL after a 404. */
static int follower_take(struct chains_follower *f, const json_t *body, struct mk_fault *reterr)
{
    switch (f->step) {
    case FOLLOWER_BOOTSTRAP:
        if (body != NULL)
            return follower_bootstrap(f, body, reterr);
        return mk_fault(reterr, MK_ENOTFOUND,
                        "it has no bootstrap for the checkpoint, which may be of "
                        "another chain, too old, or not an epoch's finalized block");
    case FOLLOWER_UPDATES:
        return follower_updates(f, body, reterr);
    case FOLLOWER_FINALITY: {
        int rv = body != NULL ? follower_update(f, body, reterr) : 0;

        f->finality_due = follower_slot(f, 0) + FINALITY_EVERY_SLOTS;
        if (rv == 0)
            f->step = FOLLOWER_OPTIMISTIC;
        return rv;
    }
    case FOLLOWER_OPTIMISTIC:
        break;
    }
    return body != NULL ? follower_update(f, body, reterr)
                        : mk_fault(reterr, MK_ENOTFOUND, "it has no optimistic update");
}

static int follower_refused(const struct mk_http_message *answer, struct mk_fault *reterr)
{
    json_t *body = web_parse(answer->body, NULL);
    const char *message = json_string_value(json_object_get(body, "message"));

    mk_fault(reterr, 0, "HTTP status %u%s%.*s", answer->status, message != NULL ? ": " : "",
             MESSAGE_SHOWN, message != NULL ? message : "");
    json_decref(body);
    return MK_EPROTOCOL;
}

static void follower_answered(struct mk_http_call *c, int status,
                              const struct mk_http_message *answer, const struct mk_fault *fault)
{
    struct chains_follower *f = mk_container_of(c, struct chains_follower, call);
    bool last = f->step == FOLLOWER_OPTIMISTIC, answered = status == 0;
    bool optional = !last && f->step != FOLLOWER_BOOTSTRAP;
    struct mk_fault why;
    json_t *body = NULL;

    if (f->config->beacon.n == 1)
        f->not_before_ns =
            mk_now(f->reader->env) + web_retry_after_ms(answer, sources_now_ms(f->reader)) * MK_MS;
    if (status != 0)
        why = *fault;
    else if (web_check_values(answer->body, &why) != 0)
        status = MK_ELIMIT;
    else if (answer->status == HTTP_OK)
        status = (body = web_parse(answer->body, &why)) != NULL ? 0 : MK_EMALFORMED;
    else if (answer->status != HTTP_NOT_FOUND)
        status = follower_refused(answer, &why);
    if (status == 0)
        status = follower_take(f, body, &why);
    if (status != 0 && body != NULL)
        sources_count_refusal(f->reader, "light client: invalid message");
    json_decref(body);
    if (status == 0)
        follower_ask_schedule(f);
    if (status != 0 && optional)
        follower_skip(f, answered, &why);
    else if (status != 0)
        follower_fail(f, &why);
    else if (last)
        follower_end_poll(f);
    else
        sources_wake_in(f->reader, &f->timer, 0);
}

static void follower_path(struct mk_buf *out, struct chains_follower *f)
{
    mk_buf_put_str(out, "/eth/v1/beacon/light_client/");
    switch (f->step) {
    case FOLLOWER_BOOTSTRAP:
        mk_buf_printf(out, "bootstrap/0x%s", MK_HEX(&f->config->checkpoint));
        break;
    case FOLLOWER_UPDATES:
        mk_buf_printf(out, "updates?start_period=%" PRIu64 "&count=%" PRIu64,
                      follower_wanted_period(f), follower_wanted_count(f));
        break;
    case FOLLOWER_FINALITY:
        mk_buf_put_str(out, "finality_update");
        break;
    case FOLLOWER_OPTIMISTIC:
        mk_buf_put_str(out, "optimistic_update");
        break;
    }
}

static void follower_ask(struct mk_timer *t)
{
    struct chains_follower *f = mk_container_of(t, struct chains_follower, timer);
    MK_AUTO_BUF(path);
    struct mk_fault fault;

    if (mk_now(f->reader->env) < f->not_before_ns) {
        mk_timer_start(f->reader->env, t, f->not_before_ns);
        return;
    }
    follower_path(&path, f);
    if (follower_get(f, &f->call, f->node, mk_buf_text(&path), &fault) != 0)
        follower_fail(f, &fault);
}

void chains_follower_start(struct chains_follower *f)
{
    f->call.done = follower_answered;
    f->timer.cb = follower_ask;
    sources_wake_in(f->reader, &f->timer, 0);
}

void chains_follower_stop(struct chains_follower *f)
{
    mk_http_cancel(&f->call);
    mk_http_cancel(&f->schedule.call);
    mk_timer_stop(&f->timer);
}
