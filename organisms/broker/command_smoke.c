/* command_smoke.c - `coalition broker smoke`: many clients on one loop, each with a key of its own.
 *
 * It first gets the expected answers from a local copy of the model, and the coupons. Only the
 * questions themselves are timed. */
#include "broker/commands.h"
#include "credentials/credentials.h"

#include <internal/libc.h>
#include <mosaik/files.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define PATIENCE_S 120u /* without any progress */
#define REQUESTS_MAX 16384u
#define LOT_MS 1000u
#define LOT_MAX_MS 64000u
#define RESEALED_MAX 10u /* for each 1,000 requests */
#define SPARE_SLOTS 2u   /* the same */

#define FIGURES_TABLE(F, S)                              \
    F(S, mk_u32, requests)                               \
    F(S, mk_u32, answered)                               \
    F(S, mk_u32, wrong)                                  \
    F(S, mk_u32, repeated) /* results after the first */ \
    F(S, mk_u64, slots)                                  \
    F(S, mk_u32, sealed_again)                           \
    F(S, mk_u64, p50_ms)                                 \
    F(S, mk_u64, p99_ms)
MK_STRUCT_DECLARE(broker_figures, FIGURES_TABLE)
MK_STRUCT_DEFINE(broker_figures, "BrokerFigures", FIGURES_TABLE)

struct question {
    char text[MK_NAME_MAX];
    struct mk_str expected;
    struct mk_id request;
    unsigned results;
    uint64_t asked_ns, took_ms;
};

struct user {
    struct smoke *smoke;
    struct broker_client *client;
    struct broker_ask ask;
    size_t question;
};

struct smoke {
    struct broker_tool *b;
    const char *folder; /* of FILE */
    const struct mk_key *operator_;
    uint32_t n, n_users, modelled, finished, observed;
    struct question *questions;
    struct broker_coupon *coupons;
    uint32_t taken; /* from the wallet */
    struct user *users;
    struct broker_model model;
    struct mk_feed *results;
    uint64_t first_slot, last_slot;
    struct broker_figures figures;
    int error;
};

/* --- expected answers ------------------------------------------------------------------------- */

static void smoke_model_next(struct smoke *s)
{
    static const char *const subjects[] = {"The doctor", "My sister", "A teacher", "The old man",
                                           "Our neighbour"};
    static const char *const verbs[] = {"has lost", "wants to sell", "found"};
    struct question *q = &s->questions[s->modelled];

    snprintf(q->text, sizeof q->text, "%s %s %u yellow books.",
             subjects[s->modelled % MK_COUNT(subjects)], verbs[s->modelled % MK_COUNT(verbs)],
             s->modelled + 2);
    s->error =
        broker_text_check(mk_str_of(q->text), s->b->parts.content->prompt_bytes, &s->b->fault);
    broker_model_ask(&s->model, mk_str_of(q->text));
}

static void smoke_modelled(struct broker_model *m, int status, struct mk_str text)
{
    struct smoke *s = mk_container_of(m, struct smoke, model);

    s->questions[s->modelled++].expected = mk_arena_str(&s->b->tool->arena, text);
    broker_tool_extend(s->b, PATIENCE_S);
    if (status != 0)
        s->error = mk_fault_from(&s->b->fault, MK_EINVALID, &m->why, "--model gave no answer: %s",
                                 m->why.text);
    else if (s->error == 0 && s->modelled < s->n)
        smoke_model_next(s);
}

static int smoke_expect(struct smoke *s)
{
    const char *model = coa_tool_word(s->b->tool, "--model", 0);
    int rv;

    if (model == NULL && !broker_model_is_toy(&s->b->parts.content->model))
        return mk_fault(&s->b->fault, MK_EINVALID,
                        "give --model, as in a worker's settings, to check the answers against");
    s->model = (struct broker_model){
        smoke_modelled, PATIENCE_S * 1000, .key_file = coa_tool_word(s->b->tool, "--api-key", 0),
        .reasoning_tokens = BROKER_REASONING_TOKENS, .room = s->b->parts.content->answer_bytes};
    rv = broker_model_init(&s->model, mk_str_of(model != NULL ? model : BROKER_TOY), s->folder,
                           &s->b->fault);
    if (rv == 0)
        rv = broker_model_start(&s->model, s->b->loop, &s->b->fault);
    if (rv == 0)
        smoke_model_next(s);
    while (rv == 0 && s->error == 0 && s->modelled < s->n)
        rv = broker_tool_wait(s->b, "asking the local model for the expected answers");
    broker_model_done(&s->model);
    return rv != 0 ? rv : s->error;
}

/* --- coupons ---------------------------------------------------------------------------------- */

/* The buyer bids the highest amount, so nobody else gets free coupons. A slow market closes a lot
 * before the bid arrives, and then longer lots are tried. */
static int smoke_auction(struct broker_shop *seller, struct broker_shop *buyer, struct mk_id *lots,
                         size_t n, uint16_t units)
{
    int rv = MK_EREFUSED;

    for (uint64_t ms = LOT_MS + n * LOT_MS / 8; rv == MK_EREFUSED && ms <= LOT_MAX_MS; ms *= 4) {
        rv = 0;
        for (size_t i = 0; rv == 0 && i < n; i++)
            rv = broker_shop_post(seller, &lots[i], (struct market_entry){units, 0}, ms);
        if (rv == 0)
            rv = broker_shop_bid(buyer, lots, n, (struct market_entry){units, MARKET_AMOUNT_MAX});
    }
    return rv;
}

static int smoke_trade(struct smoke *s, struct broker_shop *seller, struct broker_shop *buyer)
{
    const size_t n = (s->n + BROKER_BATCH_MAX - 1) / BROKER_BATCH_MAX;
    const uint16_t units = (uint16_t)((s->n + n - 1) / n);
    struct mk_id lots[REQUESTS_MAX / BROKER_BATCH_MAX], secret;
    struct market_award award;
    int rv = smoke_auction(seller, buyer, lots, n, units);

    mk_entropy(s->b->loop, &secret, sizeof secret);
    for (size_t i = 0; rv == 0 && i < n; i++) {
        broker_tool_extend(s->b, PATIENCE_S);
        rv = broker_shop_award(buyer, &award, &lots[i]);
        if (rv == 0 && (award.pays > 0 || award.quantity < units))
            rv = mk_fault(&s->b->fault, MK_ECONFLICT,
                          "somebody else bid on the test's lots; buy coupons and give --wallet");
        if (rv == 0)
            rv = broker_shop_collect(buyer, s->coupons + i * units, units, &lots[i], &secret);
    }
    return rv;
}

static int smoke_buy(struct smoke *s)
{
    struct broker_tool *b = s->b;
    struct mk_network *own = NULL, *buying = NULL;
    struct broker_shop seller, buyer;
    struct mk_key key;
    int rv;

    credentials_key_draw(b->loop, &key);
    rv = broker_parts_connect(&b->parts, &buying, b->loop, &key, &b->fault);
    if (rv == 0 && !coa_tool_has(b->tool, "--key"))
        rv = broker_parts_connect(&b->parts, &own, b->loop, s->operator_, &b->fault);
    if (rv == 0)
        rv = broker_shop_open(&seller, b, own != NULL ? own : b->tool->network, s->operator_);
    if (rv == 0)
        rv = broker_shop_open(&buyer, b, buying, &key);
    if (rv == 0)
        rv = smoke_trade(s, &seller, &buyer);
    mk_network_close(own);
    mk_network_close(buying);
    return rv;
}

static int smoke_take(struct smoke *s)
{
    for (; s->taken < s->n; s->taken++) {
        int rv = broker_wallet_take(&s->b->wallet, &s->coupons[s->taken], &s->b->fault);

        if (rv != 0)
            return rv != MK_ENOTFOUND ? rv
                                      : mk_fault(&s->b->fault, rv, "--wallet has %u of %u coupons",
                                                 s->taken, s->n);
    }
    return 0;
}

/* --- asking ----------------------------------------------------------------------------------- */

static void smoke_answered(struct broker_ask *a);

static void smoke_ask(struct user *u)
{
    struct smoke *s = u->smoke;
    struct question *q = &s->questions[u->question];
    int rv;

    broker_ask_done(&u->ask);
    u->ask.done = smoke_answered;
    rv = broker_client_ask(u->client, &u->ask, mk_str_of(q->text), &s->coupons[u->question], NULL,
                           &s->b->fault);
    if (rv != 0)
        s->error = rv;
    q->request = u->ask.channels[0].request;
    q->asked_ns = mk_now(s->b->loop);
}

static void smoke_answered(struct broker_ask *a)
{
    struct user *u = mk_container_of(a, struct user, ask);
    struct smoke *s = u->smoke;
    struct question *q = &s->questions[u->question];
    const bool agreed = a->result.outcome.tag == broker_outcome_Agreed;

    q->took_ms = (mk_now(s->b->loop) - q->asked_ns) / MK_MS;
    s->figures.answered += agreed;
    s->figures.wrong += agreed && !mk_str_eq(a->text, q->expected);
    s->figures.sealed_again += a->attempts - 1;
    if (s->finished++ == 0 || a->result.slot < s->first_slot)
        s->first_slot = a->result.slot;
    s->last_slot = mk_max(s->last_slot, a->result.slot);
    broker_tool_extend(s->b, PATIENCE_S);
    u->question += s->n_users;
    if (u->question < s->n)
        smoke_ask(u);
}

/* A client stops looking after its first result, so a reader of its own counts them. */
static void smoke_observe(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct smoke *s = mk_feed_owner(f);
    struct mk_arena arena = {0};
    struct broker_result r;
    bool final = mk_decode(&r, &broker_result_type, item, &arena, NULL) == 0 &&
                 r.outcome.tag != broker_outcome_Late;

    (void)index;
    for (struct question *q = s->questions; final && q < s->questions + s->n; q++) {
        if (!mk_id_eq(&q->request, &r.request))
            continue;
        s->observed += q->results == 0;
        s->figures.repeated += q->results++ > 0;
    }
    mk_arena_done(&arena);
}

static int smoke_join(struct smoke *s)
{
    static const struct mk_feed_cbs cbs = {.item = smoke_observe};
    struct broker_tool *b = s->b;
    struct mk_bond *bond;
    int rv = broker_tool_bond(b, &bond, b->tool->network, b->parts.broker);

    if (rv == 0)
        rv = mk_feed_open(bond, &s->results, &broker_surfaces[BROKER_RESULTS], NULL, &cbs, s);
    for (size_t i = 0; rv == 0 && i < s->n_users; i++) {
        s->users[i] = (struct user){s, .question = i};
        rv = broker_client_open(&s->users[i].client, b->loop, NULL, &b->parts, &b->fault);
    }
    for (size_t i = 0; rv == 0 && i < s->n_users; i++) {
        const struct zipnet_client_status *status =
            zipnet_client_status(broker_client_zipnet(s->users[i].client));

        while (rv == 0 && status->envelopes == 0 &&
               (rv = broker_client_error(s->users[i].client, &b->fault)) == 0)
            rv = broker_tool_wait(b, "joining zipnet");
    }
    return rv;
}

static int smoke_load(struct smoke *s)
{
    char progress[MK_NAME_MAX];
    int rv = 0;

    for (size_t i = 0; i < s->n_users; i++)
        smoke_ask(&s->users[i]);
    while (rv == 0 && s->error == 0 && (s->finished < s->n || s->observed < s->n)) {
        snprintf(progress, sizeof progress, "asking: %u %% done", s->finished * 10 / s->n * 10);
        rv = broker_tool_wait(s->b, progress);
    }
    return rv == 0 || rv == MK_ETIMEDOUT ? s->error : rv; /* the verdict names what is lost */
}

static void smoke_leave(struct smoke *s)
{
    mk_feed_close(s->results);
    for (size_t i = 0; i < s->n_users && s->users[i].client != NULL; i++) {
        broker_ask_done(&s->users[i].ask);
        zipnet_client_leave(broker_client_zipnet(s->users[i].client));
    }
    for (size_t i = 0; i < s->n_users && s->users[i].client != NULL; i++) {
        broker_client_leave_wait(s->users[i].client);
        broker_client_close(s->users[i].client);
    }
    for (size_t i = 0; i < s->taken; i++)
        if (s->questions[i].results == 0)
            broker_wallet_put(&s->b->wallet, &s->coupons[i], NULL);
}

/* --- the verdict ------------------------------------------------------------------------------ */

static int smoke_by_time(const void *x, const void *y)
{
    const struct question *a = x, *b = y;

    return (a->took_ms > b->took_ms) - (a->took_ms < b->took_ms);
}

static int smoke_judge(struct smoke *s)
{
    const struct zipnet_content *zipnet = s->b->parts.zipnet->organism->content;
    const uint64_t slot_ms = zipnet->clock.slot_ms, thousands = (s->n + 999) / 1000;
    const struct broker_figures *f = &s->figures;
    const struct {
        const char *name;
        uint64_t value, most;
        bool timing;
    } limits[] = {
        {"unanswered", s->n - f->answered, 0},
        {"wrong", f->wrong, 0},
        {"repeated", f->repeated, 0},
        {"slots", f->slots, (s->n + s->n_users - 1) / s->n_users + SPARE_SLOTS * thousands, true},
        {"sealed_again", f->sealed_again, RESEALED_MAX * thousands, true},
        {"p50_ms", f->p50_ms, slot_ms + slot_ms / 4, true},
        {"p99_ms", f->p99_ms, 2 * slot_ms + slot_ms / 4, true},
    };
    const bool timed = !coa_tool_has(s->b->tool, "--no-timing");

    for (size_t i = 0; i < MK_COUNT(limits); i++)
        if (limits[i].value > limits[i].most && (timed || !limits[i].timing))
            return mk_fault(&s->b->fault, MK_EREFUSED,
                            "failed: %s is %" PRIu64 ", and the limit is %" PRIu64
                            "; see the dashboard",
                            limits[i].name, limits[i].value, limits[i].most);
    return 0;
}

static int smoke_run(struct broker_tool *b, void *smoke)
{
    struct smoke *s = smoke;
    int rv;

    s->b = b;
    s->questions = mk_arena_take(&b->tool->arena, s->n * sizeof *s->questions);
    s->coupons = mk_arena_take(&b->tool->arena, (s->n + BROKER_BATCH_MAX) * sizeof *s->coupons);
    s->users = mk_arena_take(&b->tool->arena, s->n_users * sizeof *s->users);
    rv = smoke_expect(s);
    if (rv == 0)
        rv = b->wallet.folder != NULL ? smoke_take(s) : smoke_buy(s);
    if (rv == 0)
        rv = smoke_join(s);
    if (rv == 0)
        rv = smoke_load(s);
    smoke_leave(s);
    if (rv != 0)
        return rv;
    s->figures.requests = s->n;
    if (s->finished > 0) {
        const struct question *timed = s->questions + s->n - s->finished;

        mk_sort(s->questions, s->n, sizeof *s->questions, smoke_by_time);
        s->figures.slots = s->last_slot - s->first_slot + 1;
        s->figures.p50_ms = timed[s->finished / 2].took_ms;
        s->figures.p99_ms = timed[s->finished * 99 / 100].took_ms;
    }
    b->tool->reports = true;
    coa_tool_say(b->tool, &broker_figures_type, &s->figures);
    return smoke_judge(s);
}

static int smoke_read_operator(struct coa_tool *t, struct smoke *s)
{
    if (coa_tool_has(t, "--key"))
        return coa_tool_key(t, 0, &s->operator_);
    return t->ops->key(t, mk_files_join(&t->arena, s->folder, MK_STR("seats/operator-1.key")),
                       &s->operator_);
}

int broker_command_smoke(struct coa_tool *t)
{
    struct smoke s = {.n = 1000, .n_users = 25};
    int status = coa_tool_value(t, "--requests", 0, &mk_u32_type, &s.n);

    s.folder = mk_files_beside(&t->arena, coa_tool_word(t, "FILE", 0), MK_STR("."));
    if (status == 0)
        status = coa_tool_value(t, "--clients", 0, &mk_u32_type, &s.n_users);
    if (status == 0 &&
        (s.n == 0 || s.n > REQUESTS_MAX || s.n_users == 0 || s.n_users > ZIPNET_PLACES_MAX))
        status = coa_tool_misuse(t, "--requests is 1 to %u, and --clients 1 to %u", REQUESTS_MAX,
                                 ZIPNET_PLACES_MAX);
    if (s.n_users > s.n)
        s.n_users = s.n;
    if (status == 0 && !coa_tool_has(t, "--wallet"))
        status = smoke_read_operator(t, &s);
    return status != 0 ? status : broker_tool_run(t, PATIENCE_S, smoke_run, &s);
}
