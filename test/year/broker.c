/* broker.c - the broker's workload: coupons are bought and minted, and prompts are answered. */
#include "frame.h"

#include "broker/state.h"
#include "unseal/unseal.h"

static const struct mk_scalar mint_secret = {{7}}, blind = {{9}}, nonce = {{10}};

/* The example's workers and mint become ours. A voice's key follows from its stable id. */
static void broker_edit(struct mk_buf *text)
{
    const struct mk_b32 mint = broker_mint_public(&mint_secret);
    const struct broker_content *content;
    struct coa_example example;
    size_t seat = 0;

    assert_int_equal(coa_example_open(&example, &broker_service, NULL, NULL), 0);
    content = example.start.content;
    run_edit(text, MK_HEX(&content->mint), MK_HEX(&mint));
    for (size_t i = 0; i < content->frame.members.n; i++) {
        const struct span_member *m = &content->frame.members.v[i];
        struct mk_key key;

        mk_key_from_seed(&key, m->stable_id.b);
        if (m->role == SPAN_VOICE) {
            run_edit(text, MK_HEX(&content->workers.v[seat].peer), MK_HEX(&key.peer));
            seat++;
        }
    }
    coa_example_done(&example);
}

static void *broker_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                         uint64_t now_ms)
{
    (void)voice;
    (void)subject;
    return FRAME_ITEM(r, voice_answer, 0, now_ms);
}

static void broker_begin(struct run *r)
{
    frame_begin(r, broker_item);
}

/* --- buying ----------------------------------------------------------------------------------- */

static void broker_market_says(struct run *r, const struct mk_id *lot, struct market_step step)
{
    frame_say(r, &((struct frame *)r->own)->roles[SPAN_MARKET],
              &(struct market_event){0, *lot, step});
}

static struct mk_id broker_award(struct run *r, const struct mk_peer *buyer)
{
    const struct mk_id lot = run_fresh_id(r);
    const struct market_award award = {*buyer, 0, 1, 10000};

    broker_market_says(
        r, &lot,
        (struct market_step){market_step_Posted,
                             .u.posted = {r->c->operator_.peer, .about = *run_deployment(r)}});
    broker_market_says(r, &lot,
                       (struct market_step){market_step_Cleared, .u.cleared.awards = {&award, 1}});
    return lot;
}

/* The machine takes the workers' word that a coupon is good, so one purchase stands for many. */
static void broker_buy(struct run *r, const struct mk_key *buyer)
{
    const struct frame *f = r->own;
    const struct mk_id lot = broker_award(r, &buyer->peer);
    const struct mk_b32 blinded = broker_coupon_blind(&(struct mk_b16){{1}}, &blind);
    struct broker_command issue = {broker_command_Issue, .u.issue = {lot, {&blinded, 1}}};
    struct mk_b32 evaluated;
    struct broker_command mint = {broker_command_Mint,
                                  .u.mint = {0, lot, buyer->peer, {&evaluated, 1}}};

    broker_market_says(r, &lot,
                       (struct market_step){market_step_Settled, .u.settled = {buyer->peer}});
    frame_flush(r);
    lattice_record_sign((struct lattice_signer){buyer}, "broker", run_deployment(r),
                        &broker_issue_type, &issue.u.issue);
    run_must(r, frame_send_own(r, buyer, &broker_command_type, &issue));
    assert_int_equal(broker_mint_evaluate(&mint_secret, &evaluated, &mint.u.mint.proof,
                                          issue.u.issue.blinded, &nonce),
                     0);
    run_must(r, frame_send_own(r, &f->voices[0].bed.key, &broker_command_type, &mint));
}

/* --- asking ----------------------------------------------------------------------------------- */

static void broker_ask(struct run *r)
{
    const struct broker_content *content = r->c->example.start.content;
    const struct broker_secrets secrets = {run_fresh_id(r), run_fresh_id(r)};
    struct broker_channel channels[FRAME_VOICES];
    struct broker_coupon coupon = {0};
    struct frame *f = r->own;
    struct mk_buf tx = {0};

    memcpy(coupon.seed.b, secrets.k.b, sizeof coupon.seed.b);
    assert_int_equal(
        broker_prompt_seal(content, &tx, channels, MK_STR("Why?"), &coupon, &secrets, NULL), 0);
    frame_say(r, &f->roles[SPAN_JUDGE],
              &(struct unseal_pool){
                  ++f->slot, .orders = {&(struct unseal_order){.tx = mk_buf_bytes(&tx)}, 1}});
    for (unsigned i = 0; i < f->n_voices; i++) {
        struct voice_said said = {0};

        broker_answer_seal(&channels[i], &said, MK_STR("Because."), content->answer_bytes,
                           &f->voices[i].bed.key.peer, &r->scratch);
        frame_say(r, &f->voices[i], &(struct voice_answer){0, f->slot, {&said, 1}});
    }
    mk_buf_done(&tx);
}

static void broker_use(struct run *r, unsigned n)
{
    const uint64_t spent = run_commits(r, BROKER_SPENT);

    broker_buy(r, run_writer(r, 0));
    for (unsigned i = 0; i < n; i++)
        broker_ask(r);
    frame_flush(r);
    run_await(r, BROKER_SPENT, spent + n, "a prompt was not answered");
    run_pass(r, COA_MINUTE_MS);
}

/* A stranger floods the market, which must not cost the next buyer its coupons. */
static void broker_careless(struct run *r)
{
    const struct mk_peer stranger = run_stranger(r)->peer;

    frame_careless(r);
    for (unsigned i = 0; i < 1100; i++) {
        const struct mk_id lot = run_fresh_id(r);

        broker_market_says(r, &lot,
                           (struct market_step){market_step_Posted, .u.posted = {stranger}});
    }
    frame_flush(r);
}

/* A slot whose only order is no prompt stays open for its window. */
static int broker_add_slot(struct run *r, const struct mk_key *writer)
{
    struct frame *f = r->own;

    (void)writer;
    frame_say(r, &f->roles[SPAN_JUDGE],
              &(struct unseal_pool){++f->slot, .orders = {&(struct unseal_order){.tx = {0}}, 1}});
    frame_flush(r);
    return 0;
}

static int broker_add_purchase(struct run *r, const struct mk_key *writer)
{
    broker_award(r, &writer->peer);
    frame_flush(r);
    return 0;
}

static const struct fill fills[] = {
    {"cases", broker_add_slot, "window = \"1m\"", "window = \"1m\""},
    {"purchases", broker_add_purchase, .slow = true},
    {0},
};

const struct workload broker_workload = {"broker",
                                         broker_use,
                                         broker_careless,
                                         fills,
                                         .begin = broker_begin,
                                         .daily = frame_daily,
                                         .edit = broker_edit,
                                         .grows = "it keeps each spent coupon"};
