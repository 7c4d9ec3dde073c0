/* commands.c - `coalition market ...` and `coalition check clearing`. */
#include "market/state.h"

#include "society/options.h"

#include <mosaik/world.h>
#include <string.h>

#define RETRY_MS 500u
#define TOO_EARLY "early:"

#define RESULT_TABLE(F, S) F(S, mk_id, lot)
MK_STRUCT_DECLARE(market_result, RESULT_TABLE)
MK_STRUCT_DEFINE(market_result, "MarketResult", RESULT_TABLE)

/* A lot, or a bid with --wait, is sent again for as long as the market says that it is early. */
static int command_send(struct coa_tool *t, struct mk_bond *bond, const struct market_command *c)
{
    const bool waits = c->tag == market_command_Post || coa_tool_has(t, "--wait");
    struct mk_buf command = {0};
    struct market_result result;
    struct mk_outcome outcome;
    struct mk_fault fault;
    int rv;

    span_own_put(&command, &market_command_type, c);
    for (;;) {
        rv = mk_execute_wait(bond, &outcome, mk_buf_bytes(&command), MK_STEP_CERTIFIED,
                             coa_tool_left_ms(t), &t->arena, &fault);
        if (rv != MK_EREFUSED || strstr(fault.text, TOO_EARLY) == NULL || !waits ||
            coa_tool_left_ms(t) < 2 * RETRY_MS)
            break;
        coa_tool_pause(t, RETRY_MS);
    }
    mk_buf_done(&command);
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

/* An idle market's clock lags, so its machine would take a lot that has closed. */
static int command_check_closes(struct coa_tool *t, struct mk_bond *bond, uint64_t closes,
                                uint64_t now_ms)
{
    struct market_terms terms;
    int status =
        coa_tool_query(t, bond, &mk_unit_type, &(struct mk_unit){0}, &market_terms_type, &terms);

    if (status == 0 && terms.cadence_ms == 0 && closes <= now_ms)
        return coa_tool_error(t, MK_EREFUSED, "closes: it must lie after now, which is %llu",
                              (unsigned long long)now_ms);
    return status;
}

static int command_post(struct coa_tool *t)
{
    struct market_command c = {market_command_Post,
                               .u.post = {.units = 1, .about = command_text_id(t, "--about")}};
    struct mk_bond *bond = NULL;
    uint64_t open_ms = 0;
    int status = society_read_options(t, &market_post_type, &c.u.post, "about");

    if (status == 0)
        status = coa_tool_value(t, "--for", 0, &coa_ms_type, &open_ms);
    if (status == 0)
        status = society_bind(t, "market", &bond);
    if (status != 0)
        return status;
    if (open_ms > 0)
        c.u.post.closes = mk_add_sat(mk_wall_ms(t->loop), open_ms);
    else if (!coa_tool_has(t, "--nonce")) /* a retry may come after the closing */
        status = command_check_closes(t, bond, c.u.post.closes, mk_wall_ms(t->loop));
    return status != 0 ? status : command_send(t, bond, &c);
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
    "--closes: When it closes, in unix ms or the Almanac's ticks",
    "--units: How many units, items or projects it has (default: 1)",
    "--reserve: The lowest price of a unit, the highest with --reverse, or a budget (default: 0)",
    "--reverse: Ask for work: bids are costs, and the poster pays",
    "--about: What is traded: an id, or a text that is hashed",
    "--nonce: Posting again with the same key and nonce changes nothing (default: random)",
    "--lot: The lot's id",
    "--entries: ITEM:DOLLARS, where ITEM is a quantity or an item's number; repeat it for each",
    "--salt: 64 hex digits that hide the bid (default: derived from the key)",
    "--wait: Wait for the opening, for at most --timeout",
    "--with: The other party's peer id",
    "--evidence: What shows the payment: an id, or a text that is hashed",
    NULL};

const struct coa_command market_commands[] = {
    {"market post",
     "COALITION [ROLE] (--for DURATION | --closes TIME) [--units N] [--reserve DOLLARS] "
     "[--reverse] [--about TEXT] [--nonce N] --key FILE",
     "Post a lot.", "lot", command_post, options},
    {"market envelope", "COALITION [ROLE] --lot ID --entries ENTRY... [--salt HEX] --key FILE",
     "Commit to a sealed bid.\nOnly its hash is sent. Open it with `market bid --wait` and the "
     "same entries, or the key is benched.",
     "lot", command_envelope, options},
    {"market bid", "COALITION [ROLE] --lot ID --entries ENTRY... [--salt HEX] [--wait] --key FILE",
     "Bid on a lot, or open an envelope.", "lot", command_bid, options},
    {"market settle", "COALITION [ROLE] --lot ID --with PEER [--evidence TEXT] --key FILE",
     "Confirm a payment as its payee, or claim it as its payer.", "lot", command_settle, options},
    {"market records", "COALITION [ROLE] [--lot ID]",
     "Print the bids and awards of cleared lots, one JSON object a line.\nWith --lot it waits for "
     "that lot. `coalition check clearing` reads the output.",
     "lot, clearing, bound, posted, cleared", market_command_records, options},
    {"check clearing", "RECORD...",
     "Clear lots again and compare the awards.\nEach RECORD is a file from `coalition market "
     "records`; - is standard input. The status is 1 if an outcome does not follow from its bids.",
     "lot, verdict, reason", market_command_check, .offline = true},
    {0},
};
