/* payments.c - see payments.h. */
#include "market/payments.h"
#include "compute/commands.h"
#include "market/dues.h"
#include "kit/field_options.h"
#include "trouble.h"
#include "typed.h"

#include <mosaik/feed.h>
#include <mosaik/refusal.h>
#include <mosaik/text.h>

#define PAYMENTS_CALL_MS 30000u
#define PAYMENTS_POLL_MS 1000u

#define PAYMENTS_SUM_TABLE(F, S) \
    F(S, mk_id, lot)             \
    F(S, mk_u64, microusd)
MK_STRUCT_DECLARE(market_collected, PAYMENTS_SUM_TABLE)
MK_STRUCT_DEFINE(market_collected, "MarketCollected", PAYMENTS_SUM_TABLE)

struct payments {
    const struct market_party *party;
    struct mk_fault *fault, noted;
    struct mk_feed *rounds;
    uint64_t read; /* events of `rounds` */
    struct market_dues dues;
    uint64_t block;                                  /* where the next search begins */
    struct compute_transfer claims[MARKET_BIDS_MAX]; /* for each due; zero: none has begun */
};

/* --- the market ------------------------------------------------------------------------------- */

/* Reads all events that the market has now. */
static int payments_catch_up(struct payments *x)
{
    struct market_terms terms = {0};
    const struct typed_call query = {&mk_unit_type, &(struct mk_unit){0}, &market_terms_type,
                                     &terms};
    int rv = coa_typed_query(x->party->market, query, PAYMENTS_CALL_MS, x->fault);

    x->dues.clearing = x->party->content != NULL ? x->party->content->clearing : terms.clearing;
    while (rv == 0 && x->read < terms.events) {
        struct mk_arena arena = {0};
        struct mk_feed_cursor cursor;
        struct market_event e;
        struct mk_bytes item;

        rv = mk_feed_next_wait(x->rounds, &item, &x->read, PAYMENTS_CALL_MS, &arena, x->fault);
        if (rv == 0)
            rv = mk_decode(&e, &market_event_type, item, &arena, x->fault);
        if (rv == 0 && mk_feed_cursor(x->rounds, &cursor)) {
            x->dues.deployment = cursor.deployment;
            market_dues_apply(&x->dues, &e);
        }
        mk_arena_done(&arena);
    }
    return rv;
}

static int payments_pause(struct payments *x, const char *why)
{
    struct coa_tool *t = x->party->tool;

    if (!t->interrupted && coa_trouble_note(&x->noted, why))
        coa_tool_note(t, "%s", why);
    if (coa_tool_has(t, "--timeout") && coa_tool_left_ms(t) <= 1)
        return mk_fault(x->fault, MK_ETIMEDOUT, "timed out; repeat the command to continue");
    return coa_tool_pause(t, PAYMENTS_POLL_MS) ? 0
                                               : mk_fault(x->fault, MK_ECANCELED, "interrupted");
}

/* Until the lot is cleared. Close x->rounds in any case. */
static int payments_open(struct payments *x, const struct market_party *party)
{
    struct market_listing listing = {0};
    int rv;

    *x = (struct payments){party, &party->rail->fault,
                           .dues = {.lot = party->lot, .peer = party->peer}};
    if (market_lookup(party->market, &listing, &party->lot, PAYMENTS_CALL_MS, &party->tool->arena))
        x->dues.posted = listing.posted;
    rv = mk_feed_open(party->market, &x->rounds, &market_surfaces[MARKET_ROUNDS], NULL, NULL, NULL);
    if (rv != 0)
        return mk_fault(x->fault, rv, "rounds: %s", mk_strerror(rv));
    rv = payments_catch_up(x);
    if (rv == 0 && (mk_peer_eq(&x->dues.posted.poster, &(struct mk_peer){{0}}) ||
                    (!x->dues.cleared && listing.state != market_state_Open)))
        return mk_fault(x->fault, MK_ENOTFOUND, "this market retains no lot of that id");
    while (rv == 0 && !x->dues.cleared) {
        rv = payments_pause(x, "waiting for the lot to be cleared");
        if (rv == 0)
            rv = payments_catch_up(x);
    }
    return rv;
}

/* Succeeds also if the payment is no longer open. */
static int payments_settle(struct payments *x, const struct mk_peer *with,
                           const struct mk_id *settlement)
{
    const struct market_command c = {market_command_Settle,
                                     .u.settle = {x->party->lot, *with, *settlement}};
    struct mk_buf command = {0};
    struct mk_outcome outcome;
    int rv;

    span_own_put(&command, &market_command_type, &c);
    rv = mk_execute_wait(x->party->market, &outcome, mk_buf_bytes(&command), MK_STEP_CERTIFIED,
                         PAYMENTS_CALL_MS, &x->party->tool->arena, x->fault);
    mk_buf_done(&command);
    return rv == MK_EREFUSED && (mk_fault_is(x->fault, "with") || mk_fault_is(x->fault, "late"))
               ? 0
               : rv;
}

/* --- paying ----------------------------------------------------------------------------------- */

static int payments_pay(struct payments *x, struct compute_transfer *ret,
                        const struct mk_peer *with, const struct evm_address *to)
{
    const struct market_due *due = NULL;
    struct evm_address payee = *to;
    int rv;

    for (const struct market_due *d = x->dues.v; d < x->dues.v + x->dues.n; d++) {
        if (!mk_peer_eq(&d->payer, &x->party->peer) ||
            (with != NULL && !mk_peer_eq(&d->payee, with)))
            continue;
        if (due != NULL)
            return mk_fault(x->fault, MK_EINVALID,
                            "this key owes several peers; name one with --with");
        due = d;
    }
    if (due == NULL)
        return mk_fault(x->fault, MK_ENOTFOUND, "this key owes %snothing for that lot",
                        with != NULL ? "that peer " : "");
    if (due->state == MARKET_DUE_FAILED)
        return mk_fault(x->fault, MK_EREFUSED, "the time to pay for this lot is over");
    *ret = (struct compute_transfer){0};
    if (due->state == MARKET_DUE_SETTLED)
        return 0;
    *ret = (struct compute_transfer){.reference = due->reference, .microusd = due->amount};
    rv = compute_transfer_send_unique(x->party->rail, ret, &payee);
    /* A payer who says so is not benched if the payee stays away. */
    return rv != 0 ? rv : payments_settle(x, &due->payee, &ret->settlement);
}

int market_pay(const struct market_party *party, struct compute_transfer *ret,
               const struct mk_peer *with, const struct evm_address *to)
{
    struct payments *x = mk_arena_take(&party->tool->arena, sizeof *x);
    int rv = payments_open(x, party);

    if (rv == 0)
        rv = payments_pay(x, ret, with, to);
    mk_feed_close(x->rounds);
    return rv;
}

/* --- collecting ------------------------------------------------------------------------------- */

static bool payments_is_owed(const struct payments *x, size_t i, enum market_due_state state)
{
    return x->dues.v[i].state == state && mk_peer_eq(&x->dues.v[i].payee, &x->party->peer);
}

static uint64_t payments_sum(const struct payments *x, enum market_due_state state)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < x->dues.n; i++)
        sum += payments_is_owed(x, i, state) ? x->dues.v[i].amount : 0;
    return sum;
}

/* A claim can take long, so it first checks that the payer would still get what it pays for. */
static int payments_claim(struct payments *x, size_t i)
{
    bool confirmed = false;
    int rv = payments_catch_up(x);

    if (rv == 0 && x->dues.v[i].state == MARKET_DUE_OPEN)
        rv = compute_transfer_claim(x->party->rail, &confirmed, &x->claims[i]);
    if (rv == MK_ENOTFOUND) {
        x->claims[i] = (struct compute_transfer){0};
        return 0;
    }
    return rv != 0 || !confirmed
               ? rv
               : payments_settle(x, &x->dues.v[i].payer, &x->claims[i].settlement);
}

static int payments_collect_due(struct payments *x, size_t i, struct compute_transfers awards)
{
    const struct market_due *due = &x->dues.v[i];
    int rv = x->claims[i].microusd > 0 ? payments_claim(x, i) : 0;

    for (size_t k = 0; rv == 0 && x->claims[i].microusd == 0 && k < awards.n; k++) {
        if (!mk_id_eq(&awards.v[k].reference, &due->reference))
            continue;
        x->claims[i] =
            (struct compute_transfer){awards.v[k].settlement, due->reference, due->amount};
        rv = payments_claim(x, i);
    }
    return rv;
}

static int payments_collect_round(struct payments *x)
{
    struct compute_transfers awards = {0};
    struct mk_arena arena = {0};
    uint64_t next = x->block;
    int rv = payments_catch_up(x);

    if (rv == 0)
        rv = compute_transfer_search(x->party->rail, &awards, &next, &arena);
    for (size_t i = 0; rv == 0 && i < x->dues.n; i++)
        rv = payments_is_owed(x, i, MARKET_DUE_OPEN) ? payments_collect_due(x, i, awards) : 0;
    mk_arena_done(&arena);
    if (rv == 0)
        x->block = next;
    return rv != 0 ? rv : payments_catch_up(x);
}

static void payments_report_failures(const struct payments *x)
{
    for (size_t i = 0; i < x->dues.n; i++) {
        if (!payments_is_owed(x, i, MARKET_DUE_FAILED))
            continue;
        coa_tool_note(x->party->tool, "the payment of %s was not settled in time",
                      MK_HEX(&x->dues.v[i].payer));
        if (x->claims[i].microusd > 0)
            coa_tool_note(
                x->party->tool,
                "if `compute payment %s` shows it as claimed, return it with `compute send`",
                MK_HEX(&x->claims[i].settlement));
    }
}

/* An outage of the node or the market must not end the wait, which `settling` bounds. */
int market_collect(const struct market_party *party, uint64_t *ret)
{
    struct payments *x = mk_arena_take(&party->tool->arena, sizeof *x);
    int rv = payments_open(x, party);

    while (rv == 0 && payments_sum(x, MARKET_DUE_OPEN) > 0) {
        rv = payments_collect_round(x);
        if (rv != 0 && !party->rail->reached)
            break;
        rv = payments_sum(x, MARKET_DUE_OPEN) == 0
                 ? 0
                 : payments_pause(x, rv != 0 ? x->fault->text : "waiting for payments");
    }
    payments_report_failures(x);
    if (rv == 0)
        *ret = payments_sum(x, MARKET_DUE_SETTLED);
    mk_feed_close(x->rounds);
    return rv;
}

/* --- commands --------------------------------------------------------------------------------- */

static int payments_read_party(struct coa_tool *t, struct market_party *io)
{
    const struct mk_key *key = NULL;
    int status = coa_tool_value(t, "--lot", 0, &mk_id_type, &io->lot);

    if (status == 0)
        status = coa_tool_key(t, 0, &key);
    if (status == 0)
        status = society_bind(t, "market", &io->market);
    if (status != 0)
        return status;
    io->peer = key->peer;
    if (t->organism != NULL && t->organism->service == &market_service)
        io->content = t->organism->content;
    return 0;
}

int market_command_pay(struct coa_tool *t)
{
    struct compute_payer rail;
    struct market_party party = {t, &rail};
    struct compute_transfer paid = {0};
    struct evm_address to;
    struct mk_peer with;
    int rv, status = compute_tool_payee(t, &to);

    if (status == 0)
        status = coa_tool_value(t, "--with", 0, &mk_peer_type, &with);
    if (status == 0)
        status = payments_read_party(t, &party);
    if (status != 0)
        return status;
    rv = compute_tool_open_rail(&rail, t);
    if (rv == 0)
        rv = market_pay(&party, &paid, coa_tool_has(t, "--with") ? &with : NULL, &to);
    if (rv == 0 && paid.microusd == 0 && !t->json)
        coa_tool_note(t, "this payment is settled already");
    else if (rv == 0)
        coa_tool_say(t, &compute_transfer_type, &paid);
    return compute_tool_close_rail(&rail, t, rv);
}

int market_command_collect(struct coa_tool *t)
{
    struct compute_payer rail;
    struct market_party party = {t, &rail};
    uint64_t sum = 0;
    int rv, status = payments_read_party(t, &party);

    if (status != 0)
        return status;
    rv = compute_tool_open_rail(&rail, t);
    if (rv == 0)
        rv = market_collect(&party, &sum);
    if (rv == 0)
        coa_tool_say(t, &market_collected_type, &(struct market_collected){party.lot, sum});
    return compute_tool_close_rail(&rail, t, rv);
}
