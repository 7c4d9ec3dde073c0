/* cmd_quotes.c - `signer quotes`: what the members vouched for, and the quotes that they judged. */
#include "signer/commands/commands.h"
#include "table.h"

#include <inttypes.h>
#include <mosaik/quoting.h>
#include <string.h>

#define QUOTES_FACTS_TABLE(F, S)    \
    F(S, mk_id, provider)           \
    F(S, mk_peer, judge)            \
    F(S, mk_opt_peer, peer)         \
    F(S, mk_u8, level)              \
    F(S, mk_u64, until_ms)          \
    F(S, mk_u64, next_outcome)      \
    F(S, signer_value, report_data) \
    F(S, signer_data, quote)
MK_STRUCT_DECLARE(signer_quote_facts, QUOTES_FACTS_TABLE)
MK_STRUCT_DEFINE(signer_quote_facts, "SignerQuoteFacts", QUOTES_FACTS_TABLE)

struct quotes_reading {
    struct signer_each each;
    struct coa_tool *tool;
    uint64_t wanted; /* an outcome's seq; 0: all judgements are listed */
    struct signer_outcome outcome;
    bool reaches_back;       /* the stream still has its first item, or all that can count */
    struct coa_table latest; /* before that outcome, by provider and judge */
};
#define QUOTES_OF(e) mk_container_of(e, struct quotes_reading, each)

static void quotes_say(struct coa_tool *t, const struct signer_judgement *j)
{
    const struct signer_shown *shown = &j->shown.v;
    struct signer_quote_facts facts = {j->provider, j->judge,    {j->shown.some, shown->peer},
                                       j->level,    j->until_ms, j->next_outcome};
    struct mk_link_quote link = {0};
    uint8_t data[64];

    if (j->shown.some) {
        memcpy(link.nonce, shown->nonce.b, sizeof link.nonce);
        memcpy(link.channel, shown->channel.b, sizeof link.channel);
        mk_link_quote_data(data, &link, &shown->peer, &j->judge);
        facts.report_data = MK_BYTES(data, sizeof data);
        facts.quote = shown->quote;
    }
    coa_tool_say(t, &signer_quote_facts_type, &facts);
}

static void quotes_take_outcome(struct signer_each *e, const void *item, uint64_t index)
{
    struct quotes_reading *r = QUOTES_OF(e);

    if (index == r->wanted)
        mk_datum_copy(&r->outcome, &signer_outcome_type, item, &r->tool->arena);
}

static void quotes_take_judgement(struct signer_each *e, const void *item, uint64_t index)
{
    const struct signer_judgement *j = item;
    struct quotes_reading *r = QUOTES_OF(e);

    r->reaches_back |= index == 1 || j->at_ms + SIGNER_VOUCH_MS <= r->outcome.at_ms;
    if (r->wanted == 0)
        quotes_say(r->tool, j);
    else if (j->next_outcome <= r->wanted)
        coa_table_put(&r->latest, j);
}

static bool quotes_has_signed(const struct signer_outcome *o, struct mk_id provider)
{
    const struct mk_ids *signers = &o->result.u.success.signers;

    for (size_t i = 0; i < signers->n; i++)
        if (mk_id_eq(&signers->v[i], &provider))
            return true;
    return false;
}

/* Those by a signer count too: from level 3 on, a quote has gone each way. */
static void quotes_say_in_force(const struct quotes_reading *r)
{
    for (size_t i = 0; i < r->latest.n; i++) {
        const struct signer_judgement *j = coa_table_at(&r->latest, i);

        if (j->until_ms > r->outcome.at_ms &&
            (quotes_has_signed(&r->outcome, j->provider) ||
             quotes_has_signed(&r->outcome, signer_provider_id(&j->judge))))
            quotes_say(r->tool, j);
    }
}

static int quotes_find_outcome(struct signer_session *s, struct quotes_reading *r)
{
    int status = 0;

    r->each.take = quotes_take_outcome;
    if (r->wanted <= s->view.outcomes)
        status = signer_session_each(s, SIGNER_OUTCOMES, r->wanted, &r->each);
    if (status == 0 && (r->outcome.seq == 0 || r->outcome.result.tag != signer_result_Signed))
        return coa_tool_error(r->tool, MK_ENOTFOUND,
                              "`signer outcomes` lists no signature with the seq %" PRIu64,
                              r->wanted);
    return status;
}

static int quotes_count(struct signer_session *s, uint64_t *ret)
{
    const struct signer_query query = {signer_query_Quotes};
    struct coa_tool *t = s->tool;
    struct mk_outcome outcome;
    struct mk_fault fault;
    int rv = mk_query_wait(s->bond, &outcome, mk_encode_in(&t->arena, &signer_query_type, &query),
                           MK_READ_LINEAR, coa_tool_left_ms(t), &t->arena, &fault);

    if (rv == 0)
        rv = mk_decode(ret, &mk_u64_type, outcome.answer, NULL, &fault);
    return coa_tool_fail(t, rv, &fault);
}

int signer_cmd_quotes(struct coa_tool *t)
{
    struct quotes_reading r = {
        .tool = t, .latest = {&signer_judgement_type, COA_KEY_SIZE(signer_judgement, judge)}};
    struct signer_session *s;
    uint64_t last = UINT64_MAX;
    int status = coa_tool_value(t, "--outcome", 0, &mk_u64_type, &r.wanted);

    if (status == 0 && r.wanted == 0 && coa_tool_has(t, "--outcome"))
        return coa_tool_misuse(t, "--outcome takes an outcome's seq, from 1");
    if (status == 0)
        status = signer_session_begin(t, &s);
    if (status == 0 && r.wanted > 0)
        status = quotes_find_outcome(s, &r);
    if (status == 0 && !coa_tool_has(t, "--follow"))
        status = quotes_count(s, &last);
    r.each.take = quotes_take_judgement;
    if (status == 0)
        status = signer_session_each(s, SIGNER_QUOTES, last, &r.each);
    if (status == 0 && r.wanted > 0 && last > 0 && !r.reaches_back)
        coa_tool_note(t, "warning: the stream has dropped verdicts that may have counted");
    if (status == 0)
        quotes_say_in_force(&r);
    coa_table_clear(&r.latest);
    return status;
}
