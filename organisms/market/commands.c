/* commands.c - `coalition market ...` and `coalition check clearing`. */
#include "market/payments.h"
#include "market/state.h"

#include "kit/field_options.h"

#include <coalition/clock.h>
#include <mosaik/refusal.h>
#include <mosaik/text.h>
#include <mosaik/world.h>
#include <string.h>

#define RETRY_MS 500u

#define RESULT_TABLE(F, S) F(S, mk_id, lot)
MK_STRUCT_DECLARE(market_result, RESULT_TABLE)
MK_STRUCT_DEFINE(market_result, "MarketResult", RESULT_TABLE)

#define WITHDRAWN_TABLE(F, S) F(S, mk_u64, withdrawn)
MK_STRUCT_DECLARE(market_withdrawn, WITHDRAWN_TABLE)
MK_STRUCT_DEFINE(market_withdrawn, "MarketWithdrawn", WITHDRAWN_TABLE)

#define CLOSING_TABLE(F, S) F(S, mk_u64, closes)
MK_STRUCT_DECLARE(market_closing, CLOSING_TABLE)
MK_STRUCT_DEFINE(market_closing, "MarketClosing", CLOSING_TABLE)

/* A lot, or a bid with --wait, is sent again for as long as the market says that it is early. */
static int command_execute(struct coa_tool *t, struct mk_bond *bond, struct mk_outcome *ret,
                           const struct market_command *c, struct mk_fault *reterr)
{
    const bool waits = c->tag == market_command_Post || c->tag == market_command_PostFor ||
                       coa_tool_has(t, "--wait");
    struct mk_buf command = {0};
    int rv;

    span_own_put(&command, &market_command_type, c);
    for (;;) {
        rv = mk_execute_wait(bond, ret, mk_buf_bytes(&command), MK_STEP_CERTIFIED,
                             coa_tool_left_ms(t), &t->arena, reterr);
        if (rv != MK_EREFUSED || !mk_fault_is(reterr, MARKET_RULE_EARLY) || !waits ||
            coa_tool_left_ms(t) < 2 * RETRY_MS)
            break;
        coa_tool_pause(t, RETRY_MS);
    }
    mk_buf_done(&command);
    return rv;
}

static int command_send(struct coa_tool *t, struct mk_bond *bond, const struct market_command *c)
{
    struct market_result result;
    struct mk_outcome outcome;
    struct mk_fault fault;
    int rv = command_execute(t, bond, &outcome, c, &fault);

    if (rv == 0)
        rv = mk_decode(&result, &market_result_type, outcome.answer, NULL, &fault);
    if (rv == 0)
        coa_tool_say(t, &market_result_type, &result);
    return coa_tool_fail(t, rv, &fault);
}

static int command_bind_and_send(struct coa_tool *t, const struct market_command *c)
{
    struct mk_bond *bond;
    int status = society_bind(t, "market", &bond);

    return status != 0 ? status : command_send(t, bond, c);
}

/* An id of the user's own may be given as the text that it is the id of. */
static struct mk_id command_text_id(const struct coa_tool *t, const char *option)
{
    const char *word = coa_tool_word(t, option, 0);

    return word != NULL ? mk_id_of_text(mk_str_of(word)) : MK_ZERO_ID;
}

static int command_shorten_date(struct coa_tree *table, struct mk_fault *reterr)
{
    if (!coa_tree_date_to_ms(coa_tree_at(table, "closes")))
        return mk_fault(reterr, MK_EMALFORMED, "it is no date");
    return 0;
}

/* Reads --closes as the TOML that it stands for, so dates follow the rules of files. */
static int command_read_date(struct coa_tool *t, const char *word, uint64_t *ret)
{
    const struct coa_form form = {&market_closing_type, .shorten = command_shorten_date};
    const char *text = mk_arena_printf(&t->arena, "closes = %s", word);
    struct market_closing closing;

    if (word[strspn(word, "0123456789-+:. TZtz")] != '\0' ||
        coa_read(&closing, &form, "", mk_str_of(text), &t->arena, NULL) != 0)
        return coa_tool_misuse(
            t, "--closes is \"%s\"; write a date such as 2027-01-31T18:00:00Z, or a number", word);
    *ret = closing.closes;
    return 0;
}

/* An idle market's clock lags, so its machine would take a lot that has closed, or is too long. */
static int command_read_closes(struct coa_tool *t, struct mk_bond *bond, uint64_t now_ms,
                               uint64_t *ret)
{
    const char *word = coa_tool_word(t, "--closes", 0);
    const bool is_date = word != NULL && strchr(word, '-') != NULL;
    char date[MK_DATE_TEXT];
    struct market_terms terms;
    int status = is_date ? command_read_date(t, word, ret)
                         : coa_tool_value(t, "--closes", 0, &mk_u64_type, ret);

    if (status == 0)
        status = coa_tool_query(t, bond, &mk_unit_type, &(struct mk_unit){0}, &market_terms_type,
                                &terms);
    if (status != 0)
        return status;
    if (terms.cadence_ms > 0)
        return is_date ? coa_tool_misuse(t, "this market goes by an Almanac; --closes is a tick")
                       : 0;
    /* With a nonce it may be a retry, which can come after the closing. */
    if (*ret <= now_ms && !coa_tool_has(t, "--nonce"))
        return coa_tool_error(t, MK_EREFUSED, "closes: it must lie after now, which is %s",
                              mk_date_text(now_ms / COA_SECOND_MS, date));
    if (*ret > now_ms + MARKET_OPEN_MAX_MS)
        return coa_tool_error(t, MK_EREFUSED,
                              "closes: it must lie within 30 days after now, which is %s",
                              mk_date_text(now_ms / COA_SECOND_MS, date));
    return 0;
}

static int command_post(struct coa_tool *t)
{
    struct market_command c = {
        market_command_PostFor,
        .u.post_for.post = {.units = 1, .about = command_text_id(t, "--about")}};
    struct market_post_for *p = &c.u.post_for;
    struct mk_bond *bond = NULL;
    uint64_t now_ms = 0;
    int status = society_read_options(t, &market_post_type, &p->post, "closes about");

    if (status == 0)
        status = coa_tool_value(t, "--for", 0, &coa_ms_type, &p->for_ms);
    if (status == 0)
        status = society_bind(t, "market", &bond);
    if (status == 0)
        status = coa_tool_time(t, bond, &market_surfaces[MARKET_ROUNDS], &now_ms);
    if (status != 0)
        return status;
    if (p->for_ms > 0)
        p->post.closes = mk_add_sat(now_ms, p->for_ms);
    else
        status = command_read_closes(t, bond, now_ms, &p->post.closes);
    return status != 0 ? status : command_send(t, bond, &c);
}

static int command_withdraw(struct coa_tool *t)
{
    const bool all = coa_tool_has(t, "--poster");
    struct market_command c = {all ? market_command_WithdrawAll : market_command_Withdraw};
    struct market_withdrawn result = {0};
    struct mk_bond *bond = NULL;
    struct mk_outcome outcome;
    struct mk_fault fault;
    uint64_t n = 0;
    int rv, status = all ? coa_tool_value(t, "--poster", 0, &mk_peer_type, &c.u.withdraw_all.poster)
                         : coa_tool_value(t, "--lot", 0, &mk_id_type, &c.u.withdraw.lot);

    if (status == 0)
        status = society_bind(t, "market", &bond);
    if (status != 0)
        return status;
    do {
        rv = command_execute(t, bond, &outcome, &c, &fault);
        if (rv == 0)
            rv = mk_decode(&n, &mk_u64_type, outcome.answer, NULL, &fault);
        result.withdrawn += n;
    } while (rv == 0 && n == MARKET_WITHDRAWALS_MAX);
    if (rv == 0)
        coa_tool_say(t, &market_withdrawn_type, &result);
    return coa_tool_fail(t, rv, &fault);
}

/* Reads ITEM:AMOUNT as the TOML that it stands for, so amounts follow the rules of files. */
static int command_read_entry(struct coa_tool *t, const char *word, struct market_entry *ret)
{
    const char *colon = strchr(word, ':');
    struct mk_buf text = {0};
    int rv = MK_EMALFORMED;

    if (colon != NULL && word[strspn(word, "0123456789.:")] == '\0') {
        mk_buf_printf(&text, "item = '%.*s'\namount = '%s'", (int)(colon - word), word, colon + 1);
        rv = coa_read(ret, &(struct coa_form){&market_entry_type}, "", mk_buf_str(&text), &t->arena,
                      NULL);
    }
    mk_buf_done(&text);
    return rv == 0 ? 0
                   : coa_tool_misuse(t, "--entries is \"%s\"; write ITEM:DOLLARS, such as 1:0.04",
                                     word);
}

/* The default salt follows from the secret key, so nothing must be kept until the opening. */
static int command_read_offer(struct coa_tool *t, struct market_offer *ret,
                              const struct mk_key **ret_key)
{
    struct market_entry *entries = mk_arena_take(&t->arena, MARKET_ENTRIES_MAX * sizeof *entries);
    int status = society_read_options(t, &market_offer_type, ret, "entries");

    if (status == 0 && coa_tool_word(t, "--entries", MARKET_ENTRIES_MAX) != NULL)
        status = coa_tool_misuse(t, "a bid has at most %u entries", MARKET_ENTRIES_MAX);
    ret->entries.v = entries;
    for (unsigned i = 0; status == 0 && coa_tool_word(t, "--entries", i) != NULL; i++)
        status =
            command_read_entry(t, coa_tool_word(t, "--entries", i), &entries[ret->entries.n++]);
    if (status == 0 && market_entries_rule(&ret->entries) != NULL)
        status = coa_tool_misuse(t, "--%s", market_entries_rule(&ret->entries));
    if (status == 0)
        status = coa_tool_key(t, 0, ret_key);
    if (status == 0 && !coa_tool_has(t, "--salt"))
        ret->salt = market_salt(*ret_key, &ret->lot);
    return status;
}

static int command_offer(struct coa_tool *t, bool sealed)
{
    struct market_offer bid = {.entries.n = 0};
    const struct mk_key *key = NULL;
    struct market_command c;
    int status = command_read_offer(t, &bid, &key);

    if (status != 0)
        return status;
    c = market_offer_command(&bid, &key->peer, sealed);
    return command_bind_and_send(t, &c);
}

static int command_envelope(struct coa_tool *t)
{
    return command_offer(t, /* sealed= */ true);
}

static int command_bid(struct coa_tool *t)
{
    return command_offer(t, /* sealed= */ false);
}

static int command_settle(struct coa_tool *t)
{
    struct market_command c = {market_command_Settle,
                               .u.settle.evidence = command_text_id(t, "--evidence")};
    int status = society_read_options(t, &market_settle_type, &c.u.settle, "evidence");

    return status != 0 ? status : command_bind_and_send(t, &c);
}

static const char *const options[] = {
    "--for: How long the lot takes bids, such as 5m; not with an Almanac as clock",
    "--closes: When it closes: a date such as 2027-01-31T18:00:00Z, unix ms, or the Almanac's tick",
    "--units: How many units, items or projects it has (default: 1)",
    "--reserve: The lowest price of a unit, the highest with --reverse, or a budget (default: 0)",
    "--reverse: Ask for work: bids are costs, and the poster pays",
    "--about: What is traded: an id, or a text that is hashed",
    "--nonce: Posting again with the same key, nonce and terms changes nothing (default: random)",
    "--lot: The lot's id",
    "--poster: Withdraw all lots of this peer id",
    "--entries: ITEM:DOLLARS, where ITEM is a quantity or an item's number; may be repeated",
    "--salt: 64 hex digits that hide the bid (default: derived from the key)",
    "--wait: Wait until bids can be revealed, for at most --timeout",
    "--with: The other party's peer id",
    "--evidence: Evidence of the payment: an id, or a text that is hashed",
    "--rail: The rail file, with the chain, the contract and your account",
    "--to: The payee's address on that chain",
    NULL};

const struct coa_command market_commands[] = {
    {"market post",
     "COALITION [ROLE] (--for DURATION | --closes TIME) [--units N] [--reserve DOLLARS] "
     "[--reverse] [--about TEXT] [--nonce N] --key FILE",
     "Open an auction.", "lot", command_post, options},
    {"market withdraw", "COALITION [ROLE] (--lot ID | --poster PEER) --key FILE",
     "Withdraw a lot, or all lots of one key.\n"
     "The poster can withdraw a lot until it closes, and the market's operator until it is "
     "cleared. Its bids are dropped.",
     "withdrawn", command_withdraw, options},
    {"market envelope", "COALITION [ROLE] --lot ID --entries ENTRY... [--salt HEX] --key FILE",
     "Commit to a sealed bid.\n"
     "Only the bid's hash is sent. Reveal the bid with `market bid --wait` and the same entries, "
     "or your key is temporarily barred from bidding.",
     "lot", command_envelope, options},
    {"market bid", "COALITION [ROLE] --lot ID --entries ENTRY... [--salt HEX] [--wait] --key FILE",
     "Bid on a lot, or reveal a sealed bid.", "lot", command_bid, options},
    {"market settle", "COALITION [ROLE] --lot ID --with PEER [--evidence TEXT] --key FILE",
     "Confirm a payment as its payee, or claim it as its payer.", "lot", command_settle, options},
    {"market pay", "COALITION [ROLE] --lot ID --to ADDRESS [--with PEER] --rail FILE --key FILE",
     "Pay what you owe for a lot, on a payment rail.\n"
     "It waits until the lot is cleared, without a limit unless you give --timeout. Repeating the "
     "command does not pay twice.",
     "settlement, reference, microusd; all zero if it was settled before", market_command_pay,
     options},
    {"market collect", "COALITION [ROLE] --lot ID --rail FILE --key FILE",
     "Claim a lot's payments on a rail, and settle them.\n"
     "It runs until each is settled or has failed, unless you give --timeout.",
     "lot, microusd", market_command_collect, options},
    {"market records", "COALITION [ROLE] [--lot ID]",
     "Print the bids and awards of cleared lots as JSON lines.\n"
     "With --lot it waits for that lot. `coalition check clearing` reads the output.",
     "lot, clearing, bound, posted, cleared", market_command_records, options},
    {"check clearing", "RECORD...",
     "Recompute auction results, and compare the awards.\n"
     "Each RECORD is a file from `coalition market records`; - is standard input. The exit status "
     "is 1 if an outcome does not follow from its bids.",
     "lot, verdict, reason", market_command_check, .offline = true},
    {0},
};
