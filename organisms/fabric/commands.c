/* commands.c - `coalition fabric ...`. */
#include "fabric/internal.h"

#include "broker/broker.h"
#include "kit/field_options.h"

#include <mosaik/quoting.h>

#define TO_QUOTE_TABLE(F, S) F(S, mk_blob, report_data)
MK_STRUCT_DECLARE(fabric_to_quote, TO_QUOTE_TABLE)
MK_STRUCT_DEFINE(fabric_to_quote, "FabricToQuote", TO_QUOTE_TABLE)

static int command_collateral(struct coa_tool *t)
{
    struct mk_bond *bond = NULL;
    struct coa_docs docs;
    int status = coa_tool_docs(t, &docs);

    if (status == 0)
        status = society_bind(t, "fabric", &bond);
    if (status == 0)
        status = coa_tool_execute(
            t, bond, &fabric_command_type,
            &(struct fabric_command){fabric_command_Collateral, .u.collateral = {{docs.v, docs.n}}},
            NULL);
    if (status == 0)
        coa_tool_print(t, t->json ? "{\"documents\":%zu}" : "documents %zu", docs.n);
    return status;
}

static int command_ask(struct coa_tool *t, struct mk_bond **ret_bond, struct fabric_data *ret)
{
    const struct mk_key *key = NULL;
    struct mk_fault fault;
    int status = coa_tool_key(t, 0, &key);

    if (status == 0)
        status = society_bind(t, "fabric", ret_bond);
    if (status != 0)
        return status;
    return coa_tool_fail(
        t, fabric_challenge_wait(*ret_bond, ret, &key->peer, coa_tool_left_ms(t), &fault), &fault);
}

static int command_challenge(struct coa_tool *t)
{
    struct fabric_data data;
    struct mk_bond *bond;
    int status = command_ask(t, &bond, &data);

    if (status == 0)
        coa_tool_say(t, &fabric_to_quote_type, &(struct fabric_to_quote){MK_ID_BYTES(&data)});
    return status;
}

static int command_hand_in(struct coa_tool *t, struct mk_bond *bond, struct mk_bytes quote)
{
    struct mk_fault fault;
    struct mk_score card;
    int rv = fabric_claim_wait(bond, &card, quote, coa_tool_left_ms(t), &fault);

    if (rv == 0)
        coa_tool_say(t, &mk_score_type, &card);
    return coa_tool_fail(t, rv, &fault);
}

static int command_claim_here(struct coa_tool *t)
{
    struct mk_bond *bond = NULL;
    struct mk_buf quote = {0};
    struct mk_fault fault;
    struct fabric_data data;
    int rv, status = command_ask(t, &bond, &data);

    if (status != 0)
        return status;
    rv = mk_bond_quote_wait(bond, data.b, &quote, coa_tool_left_ms(t), &fault);
    if (rv == 0)
        status = command_hand_in(t, bond, mk_buf_bytes(&quote));
    else
        status = coa_tool_error_from(
            t, rv, &fault, "%s; run this inside a TD, or pass --attest or --quote", fault.text);
    mk_buf_done(&quote);
    return status;
}

static int command_send(struct coa_tool *t, struct mk_bond *bond, const struct fabric_command *c)
{
    struct mk_outcome o;
    struct mk_score card;
    int status = coa_tool_execute(t, bond, &fabric_command_type, c, &o);

    if (status != 0)
        return status;
    if (mk_decode(&card, &mk_score_type, o.answer, NULL, NULL) != 0)
        return coa_tool_error(t, MK_EMALFORMED, "the fabric's answer is no card");
    coa_tool_say(t, &mk_score_type, &card);
    return 0;
}

static int command_claim_token(struct coa_tool *t, const char *path)
{
    struct fabric_command c = {fabric_command_Token};
    struct mk_bytes *jwt = &c.u.token.jwt;
    struct mk_bond *bond = NULL;
    int status = coa_tool_read(t, path, /* secret= */ false, jwt);

    while (status == 0 && jwt->n > 0 && jwt->p[jwt->n - 1] <= ' ')
        jwt->n--;
    if (status == 0)
        status = society_bind(t, "fabric", &bond);
    return status != 0 ? status : command_send(t, bond, &c);
}

static int command_claim_answer(struct coa_tool *t, const char *path)
{
    struct fabric_command c = {fabric_command_Answer};
    const struct mk_key *self = NULL;
    struct broker_receipt receipt;
    struct mk_bond_status bound;
    struct mk_bond *bond = NULL;
    struct mk_buf message = {0};
    struct mk_key digest;
    struct mk_bytes pc;
    int status = coa_tool_read(t, path, /* secret= */ true, &pc);

    if (status != 0)
        return status;
    if (mk_decode(&receipt, &broker_receipt_type, pc, &t->arena, NULL) != 0)
        return coa_tool_misuse(t, "%s is no receipt; `broker ask --receipt` writes one", path);
    status = coa_tool_key(t, 0, &self);
    if (status == 0)
        status = society_bind(t, "fabric", &bond);
    if (status != 0)
        return status;
    mk_bond_status(bond, &bound);
    fabric_answer_message(&message, &bound.deployment, &self->peer);
    mk_key_from_seed(&digest, receipt.seed.b);
    mk_sign(&digest, mk_buf_bytes(&message), &c.u.answer.signature);
    mk_key_done(&digest);
    mk_buf_done(&message);
    c.u.answer.result = receipt.result;
    return command_send(t, bond, &c);
}

static int command_claim(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "--quote", 0);
    struct mk_bond *bond = NULL;
    struct mk_bytes quote;
    int status;

    if ((path != NULL) + coa_tool_has(t, "--jwt") + coa_tool_has(t, "--receipt") > 1)
        return coa_tool_misuse(t, "give one of --quote, --jwt and --receipt");
    if (coa_tool_has(t, "--jwt"))
        return command_claim_token(t, coa_tool_word(t, "--jwt", 0));
    if (coa_tool_has(t, "--receipt"))
        return command_claim_answer(t, coa_tool_word(t, "--receipt", 0));
    if (path == NULL)
        return command_claim_here(t);
    status = coa_tool_read(t, path, /* secret= */ false, &quote);
    if (status == 0)
        status = society_bind(t, "fabric", &bond);
    return status != 0 ? status : command_hand_in(t, bond, quote);
}

static const char *const options[] = {
    COA_DOCS_HELP,
    "--quote: A binary quote that answers `fabric challenge` (default: fetch the challenge and "
    "quote this machine)",
    "--jwt: A token of one of the fabric's `issuers`",
    "--receipt: A file from `broker ask --receipt`, issued by one of the fabric's `brokers`", NULL};

const struct coa_command fabric_commands[] = {
    {"fabric collateral", "COALITION [ROLE] --docs FILE...",
     "Upload the collateral with which a fabric verifies quotes.", "documents", command_collateral,
     options},
    {"fabric challenge", "COALITION [ROLE] --key FILE",
     "Print the report data that this key's next quote must carry.", "report_data",
     command_challenge, options},
    {"fabric claim", "COALITION [ROLE] [--quote FILE] [--jwt FILE] [--receipt FILE] --key FILE",
     "Present a quote, JWT or receipt, and get a credential for your key.",
     "score_bps, valid_until_ms", command_claim, options},
    {0},
};
