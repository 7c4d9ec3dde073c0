/* lattices.c - the workloads of the organisms that follow lattices: ledger and intents. */
#include "frame.h"

#include "intents/intents.h"
#include "ledger/ledger.h"
#include "tally/tally.h"
#include "unseal/unseal.h"

/* --- ledger ----------------------------------------------------------------------------------- */

/* The slot pays one of 256 accounts. */
static void *ledger_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                         uint64_t now_ms)
{
    const struct tally_payment *payment = FRAME_ITEM(r, tally_payment, {{subject.b[0]}}, 1000);

    (void)voice;
    (void)now_ms;
    return FRAME_ITEM(r, tally_refund, ++((struct frame *)r->own)->slot, .payments = {payment, 1});
}

static void ledger_begin(struct run *r)
{
    frame_begin(r, ledger_item);
}

static void ledger_use(struct run *r, unsigned n)
{
    const uint64_t booked = run_commits(r, LEDGER_SHARED);

    frame_all_say(r, frame_subjects(r, n), n);
    run_await(r, LEDGER_SHARED, booked + n, "a refund was not booked");
    run_pass(r, COA_MINUTE_MS);
}

#define LEDGER_PAYMENTS 1024u /* of one refund, at most */

static int ledger_add_accounts(struct run *r, const struct mk_key *writer)
{
    struct tally_payment *payments = mk_arena_take(&r->scratch, LEDGER_PAYMENTS * sizeof *payments);
    struct frame *f = r->own;

    (void)writer;
    for (unsigned i = 0; i < LEDGER_PAYMENTS; i++) {
        const struct mk_id account = run_fresh_id(r);

        memcpy(&payments[i].to, &account, sizeof payments[i].to);
        payments[i].amount = 1;
    }
    f->slot++;
    frame_say(r, &f->voices[f->slot % f->n_voices],
              &(struct tally_refund){f->slot, .payments = {payments, LEDGER_PAYMENTS}});
    frame_flush(r);
    return 0;
}

static const struct fill ledger_fills[] = {
    {"accounts", ledger_add_accounts, .slow = true},
    {"slots", .slow = true},
    {0},
};

const struct workload ledger_workload = {FRAME_WORKLOAD("ledger", ledger)};

/* --- intents ---------------------------------------------------------------------------------- */

static void *intents_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                          uint64_t now_ms)
{
    (void)voice;
    (void)subject;
    (void)now_ms;
    return FRAME_ITEM(r, unseal_pool, ++((struct frame *)r->own)->slot);
}

static void intents_begin(struct run *r)
{
    frame_begin(r, intents_item);
}

static struct mk_member_id intents_target(const struct run *r)
{
    return mk_member_id_of(&((const struct intents *)r->c->example.start.content)->lattices.v[0]);
}

static int intents_publish(struct run *r, const struct mk_key *user, uint64_t deadline_ms)
{
    const struct mk_member_id target = intents_target(r);

    return frame_send_own(r, user, &intents_command_type,
                          &(struct intents_command){intents_command_Publish,
                                                    .u.publish = {.nonce = run_serial(r),
                                                                  .open_deadline = deadline_ms,
                                                                  .targets = {&target, 1}}});
}

static int intents_publish_for_an_hour(struct run *r, const struct mk_key *user)
{
    return intents_publish(r, user, run_now_ms(r) + COA_HOUR_MS);
}

static void intents_use(struct run *r, unsigned n)
{
    struct intents_command quote = {intents_command_Quote, .u.quote.target = intents_target(r)};
    const uint64_t routed = run_commits(r, INTENTS_ROUTED);

    for (unsigned i = 0; i < n; i++) {
        run_must(r, intents_publish_for_an_hour(r, run_writer(r, i)));
        quote.u.quote.intent = *(const struct mk_id *)run_answer(r, &mk_id_type);
        run_must(r, frame_send_own(r, run_writer(r, i + 1), &intents_command_type, &quote));
    }
    frame_all_say(r, frame_subjects(r, 1), 1);
    run_await(r, INTENTS_ROUTED, routed + 1, "no intent was routed");
    run_pass(r, COA_MINUTE_MS);
}

static void intents_careless(struct run *r)
{
    frame_careless(r);
    for (unsigned i = 0; i < 8; i++)
        intents_publish(r, run_stranger(r), run_wrong_ms(r));
    run_flood(r, intents_publish_for_an_hour);
}

static const struct fill intents_fills[] = {
    {"open_intents", intents_publish_for_an_hour, .reserve = true},
    {"routed_intents", .slow = true},
    {0},
};

const struct workload intents_workload = {
    "intents",           intents_use, intents_careless, intents_fills, .begin = intents_begin,
    .daily = frame_daily};
