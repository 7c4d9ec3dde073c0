/* command_ask.c - `coalition broker ask`: joins zipnet, asks once, and leaves, also after Ctrl-C.
 */
#include "broker/commands.h"
#include "broker/endpoint.h"
#include "credentials/core_files.h"

#include <mosaik/display.h>
#include <mosaik/text.h>

#define ASK_PATIENCE_S 120u
#define RECEIPT_MS 30000u

MK_OPTION_DECLARE(broker_opt_text, mk_text)
MK_OPTION_DEFINE(broker_opt_text, mk_text)
MK_SEQ_DECLARE(broker_texts, mk_text)
MK_SEQ_DEFINE(broker_texts, mk_text, BROKER_WORKERS_MAX, 0)
#define ASKED_TABLE(F, S)                      \
    F(S, broker_opt_text, text)                \
    F(S, broker_texts, texts) /* of a Split */ \
    F(S, broker_result, result)                \
    F(S, mk_bool, truncated)
MK_STRUCT_DECLARE(broker_asked, ASKED_TABLE)
MK_STRUCT_DEFINE(broker_asked, "BrokerAsked", ASKED_TABLE)

struct asking {
    struct mk_str text;
    uint16_t cover;
    struct broker_client *client;
    struct broker_ask ask;
};

static int ask_wait(struct broker_tool *b, const struct asking *a, const char *why)
{
    int rv = broker_client_error(a->client, &b->fault);

    return rv != 0 ? rv : broker_tool_wait(b, why);
}

/* Runs until the client has been in that many rounds. */
static int ask_linger(struct broker_tool *b, const struct asking *a, uint64_t rounds)
{
    const struct zipnet_client_status *status =
        zipnet_client_status(broker_client_zipnet(a->client));
    int rv = 0;

    for (uint64_t seen = status->envelopes; rv == 0 && seen < rounds; seen = status->envelopes) {
        rv = ask_wait(b, a, status->why.text);
        if (status->envelopes > seen)
            broker_tool_extend(b, ASK_PATIENCE_S);
    }
    return rv;
}

static int ask_once(struct broker_tool *b, struct asking *a, uint64_t quiet_rounds)
{
    struct broker_coupon coupon;
    int rv = broker_wallet_take(&b->wallet, &coupon, &b->fault);

    if (rv != 0)
        return rv;
    broker_ask_done(&a->ask);
    rv = ask_linger(b, a, quiet_rounds);
    if (rv == 0)
        rv = broker_client_ask(a->client, &a->ask, a->text, &coupon, NULL, &b->fault);
    while (rv == 0 && !a->ask.finished)
        rv = ask_wait(b, a, broker_ask_waits_for(&a->ask));
    if (broker_ask_keeps_coupon(&a->ask) && broker_wallet_put(&b->wallet, &coupon, &b->fault) != 0)
        rv = MK_EIO;
    mk_wipe(&coupon, sizeof coupon);
    return rv;
}

/* Others wrote the text, so its control characters must not reach a terminal. */
static void ask_print(struct coa_tool *t, struct mk_str text)
{
    coa_tool_print(t, "%s", mk_display_text(&t->arena, text).p);
}

static bool ask_is_truncated(struct mk_str text)
{
    const struct mk_str mark = MK_STR(BROKER_TRUNCATED);

    return text.n > mark.n && mk_str_eq((struct mk_str){text.p + text.n - mark.n, mark.n}, mark);
}

static int ask_report(struct broker_tool *b, const struct broker_ask *ask)
{
    const struct broker_outcome *o = &ask->result.outcome;
    struct mk_str texts[BROKER_WORKERS_MAX];
    struct broker_asked asked = {{o->tag == broker_outcome_Agreed, ask->text},
                                 {texts, 0},
                                 ask->result,
                                 ask_is_truncated(ask->text)};

    for (size_t i = 0; o->tag == broker_outcome_Split && i < BROKER_WORKERS_MAX; i++)
        if (ask->replies[i].some)
            texts[asked.texts.n++] = broker_text_of(&ask->replies[i].text);
    b->tool->reports = true;
    if (b->tool->json)
        coa_tool_say(b->tool, &broker_asked_type, &asked);
    else if (asked.text.some)
        ask_print(b->tool, ask->text);
    for (size_t i = 0; !b->tool->json && i < asked.texts.n; i++)
        ask_print(b->tool, texts[i]);
    return asked.text.some ? 0 : mk_fault(&b->fault, MK_EREFUSED, "%s", broker_ask_failure(ask));
}

static int ask_write_receipt(struct broker_tool *b, const struct broker_ask *ask, const char *path)
{
    const uint64_t seq = ask->result.seq;
    struct broker_receipt receipt = {0};
    struct mk_buf pc = {0};
    struct mk_bond *bond;
    int rv = broker_tool_bond(b, &bond, b->tool->network, b->parts.broker);

    if (rv != 0)
        return rv;
    rv = mk_evidence_page_wait(bond, &broker_evidence, seq, seq, RECEIPT_MS, &receipt.result,
                               &b->tool->arena);
    if (rv != 0)
        return mk_fault(&b->fault, rv, "no receipt: %s", mk_strerror(rv));
    receipt.seed = broker_digest_seed(&ask->channels[0], ask->text);
    mk_encode(&pc, &broker_receipt_type, &receipt);
    if (coa_tool_write(b->tool, path, /* secret= */ true, mk_buf_bytes(&pc)) != 0)
        rv = mk_fault(&b->fault, MK_EIO, "the receipt was not written");
    mk_wipe(&receipt.seed, sizeof receipt.seed);
    mk_buf_wipe(&pc);
    return rv;
}

static int ask_run(struct broker_tool *b, void *asking)
{
    const bool named = coa_tool_has(b->tool, "--key") || coa_tool_has(b->tool, "--attest");
    struct asking *a = asking;
    uint64_t random;
    int rv = broker_text_check(a->text, b->parts.content->prompt_bytes, &b->fault);

    if (rv == 0)
        rv = broker_client_open(&a->client, b->loop, named ? b->tool->network : NULL, &b->parts,
                                &b->fault);
    if (rv != 0)
        return rv;
    mk_entropy(b->loop, &random, sizeof random);
    /* A coupon that came back after a timeout may have been spent since. */
    do {
        rv = ask_once(b, a, random % (a->cover + 1u));
    } while (rv == 0 && broker_ask_declined(&a->ask, BROKER_RULE_SPENT));
    /* It leaves only after a whole further round, so that its last one looks like the others. */
    if (rv == 0 && a->cover > 0)
        ask_linger(b, a, a->cover + 2u);
    if (rv == 0)
        rv = ask_report(b, &a->ask);
    if (rv == 0 && coa_tool_has(b->tool, "--receipt"))
        rv = ask_write_receipt(b, &a->ask, coa_tool_word(b->tool, "--receipt", 0));
    broker_ask_done(&a->ask);
    broker_client_leave_wait(a->client);
    broker_client_close(a->client);
    return rv;
}

int broker_command_ask(struct coa_tool *t)
{
    struct asking a = {mk_str_of(coa_tool_word_or(t, "TEXT", "-"))};
    struct mk_bytes input = {0};
    int status = coa_tool_value(t, "--cover", 0, &mk_u16_type, &a.cover);

    broker_forbid_core_files();
    if (status == 0 && mk_str_is(a.text, "-")) {
        status = coa_tool_read(t, "-", false, &input);
        input = mk_without_bom(input);
        while (input.n > 0 && (input.p[input.n - 1] == '\n' || input.p[input.n - 1] == '\r'))
            input.n--;
        a.text = mk_bytes_str(input);
    }
    if (status == 0 && a.text.n == 0)
        status = coa_tool_misuse(t, "the text is empty");
    return status != 0 ? status : broker_tool_run(t, ASK_PATIENCE_S, ask_run, &a);
}
