/* trial_record.c - see trial_record.h. The candidate's machine is gone by then, so the record holds
 * every proof. The agent's report has the digest of the rest, which names the candidate's key. */
#include "gateway/commands/trial_record.h"

#include "gateway/data/rules.h"
#include "gateway/tools/table.h"
#include "reputation/reputation.h"

#include <mosaik/base64.h>

#include <string.h>

struct record_check {
    const struct door_catalog *catalog;
    const struct door_component *agent;
    struct mk_reference candidate;
    struct door_trial_record found;
    struct mk_arena arena;
    struct mk_fault *fault;
};

bool door_trial_report(struct agent_trial *ret, const struct voice_act *act)
{
    struct mk_str body = mk_bytes_str(act->body);

    return mk_str_skip(&body, AGENT_TRIAL_TAG) &&
           mk_decode(ret, &agent_trial_type, mk_str_bytes(body), NULL, NULL) == 0;
}

static bool trial_record_proof(struct record_check *r, struct mk_answer_proof *ret,
                               const json_t *object, const char *key)
{
    struct mk_buf encoded = {0};
    const int rv = mk_base64url_get(&encoded, web_get_str(object, key));
    const struct mk_bytes kept = mk_arena_keep_bytes(&r->arena, &encoded);

    return rv == 0 && mk_decode(ret, &mk_answer_proof_type, kept, &r->arena, NULL) == 0 &&
           ret->tag == mk_answer_proof_Items;
}

/* The surface that a proof claims to be of; NULL: the catalog has none. */
static const struct door_surface *trial_record_surface(struct record_check *r, const json_t *object,
                                                       const char *key)
{
    struct mk_answer_proof proof;

    if (!trial_record_proof(r, &proof, object, key))
        return NULL;
    return door_surface_of(r->catalog, &mk_answer_certificate(&proof)->head.surface);
}

/* Decodes the item of a proof that `by` has certified on that stream. */
static int trial_record_item(struct record_check *r, void *ret, const json_t *object,
                             const char *key, const struct mk_reference *by,
                             enum voice_stream stream)
{
    struct mk_answer_proof proof;
    struct mk_fault fault;
    unsigned members;
    int rv;

    if (!trial_record_proof(r, &proof, object, key))
        return mk_fault(r->fault, MK_ESIGNATURE, "%s: its proof is damaged", key);
    rv = mk_answer_check(&members, &proof, by, &voice_surfaces[stream], &fault);
    if (rv == 0)
        rv = voice_decode(ret, stream, proof.u.items.first.payload, &r->arena, &fault);
    return rv == 0 ? 0 : mk_fault_from(r->fault, MK_ESIGNATURE, &fault, "%s: %s", key, fault.text);
}

static int trial_record_report(struct record_check *r, const json_t *record, const json_t *trial)
{
    const struct door_surface *acts = trial_record_surface(r, record, "report");
    const struct mk_id digest = door_rule_digest(trial);
    struct voice_act act = {0};
    int rv;

    if (acts == NULL || acts->component->organism == NULL ||
        acts->component->organism->service != &agent_service)
        return mk_fault(r->fault, MK_EREFUSED,
                        "report: it is by no agent of that file; add --with its agent.toml");
    r->agent = acts->component;
    rv = trial_record_item(r, &act, record, "report", &r->agent->reference, VOICE_ACTS);
    if (rv != 0)
        return rv;
    if (!door_trial_report(&r->found.report, &act) || !mk_id_eq(&act.thread, &digest))
        return mk_fault(r->fault, MK_EREFUSED, "this is not the trial that the agent has reported");
    r->candidate = (struct mk_reference){.stable_id = web_get_id(trial, "stable_id"),
                                         .content_hash = {true, r->found.report.candidate}};
    r->candidate.operator_.some =
        mk_peer_unhex(&r->candidate.operator_.v, web_get_str(trial, "operator")) == 0;
    return 0;
}

/* --- forecasts -------------------------------------------------------------------------------- */

static int trial_record_question(struct record_check *r, json_t *io_counted, const json_t *row)
{
    const struct door_surface *judge = trial_record_surface(r, row, "answer");
    struct voice_forecast own = {0}, candidate = {0};
    struct voice_question q = {0};
    int rv;

    if (judge == NULL || !door_is_judge_of(r->agent, judge))
        return mk_fault(r->fault, MK_EREFUSED, "answer: it is by none of the agent's judges here");
    rv = trial_record_item(r, &q, row, "answer", &judge->component->reference, VOICE_QUESTIONS);
    if (rv == 0)
        rv = trial_record_item(r, &own, row, "own", &r->agent->reference, VOICE_FORECASTS);
    if (rv == 0)
        rv = trial_record_item(r, &candidate, row, "candidate", &r->candidate, VOICE_FORECASTS);
    if (rv != 0)
        return rv;
    if (q.event.tag != voice_event_Answer || !mk_id_eq(&own.question, &q.question) ||
        !mk_id_eq(&candidate.question, &q.question) || own.p.n != candidate.p.n ||
        q.event.u.answer.outcome >= own.p.n)
        return mk_fault(r->fault, MK_EREFUSED, "a row's forecasts do not belong to its answer");
    if (web_has(io_counted, MK_HEX(&q.question)))
        return mk_fault(r->fault, MK_EREFUSED, "a question is counted twice");
    json_object_set_new(io_counted, MK_HEX(&q.question), json_true());
    agent_tally_add(&r->found.tally, reputation_brier(&own.p, q.event.u.answer.outcome),
                    reputation_brier(&candidate.p, q.event.u.answer.outcome));
    return 0;
}

static int trial_record_forecasts(struct record_check *r, const json_t *rows)
{
    json_t *counted = json_object();
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < json_array_size(rows); i++)
        rv = trial_record_question(r, counted, json_array_get(rows, i));
    json_decref(counted);
    return rv;
}

/* --- cases ------------------------------------------------------------------------------------ */

static int32_t trial_record_score(const struct record_check *r, const json_t *row, const char *side,
                                  const char *claim)
{
    if (r->found.has_claimed_scores)
        return (int32_t)mk_min(web_get_number(row, claim), (uint64_t)VOICE_BPS);
    return mk_str_eq(web_get_str(row, side), web_get_str(row, "expected")) ? VOICE_BPS : 0;
}

static int trial_record_cases(struct record_check *r, const json_t *trial, const json_t *rows)
{
    struct voice_act act = {0};
    const int rv = trial_record_item(r, &act, trial, "answers", &r->candidate, VOICE_ACTS);
    struct mk_id digest;
    json_t *pairs;

    if (rv != 0)
        return rv;
    pairs = json_array();
    r->found.has_claimed_scores = !web_is(trial, "score", "equal");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);

        json_array_append_new(pairs, json_pack("[O?,O?]", json_object_get(row, "input"),
                                               json_object_get(row, "candidate")));
        agent_tally_add(&r->found.tally, trial_record_score(r, row, "own", "own_bps"),
                        trial_record_score(r, row, "candidate", "candidate_bps"));
    }
    digest = door_rule_digest(pairs);
    json_decref(pairs);
    if (!mk_id_eq(&digest, &act.thread))
        return mk_fault(r->fault, MK_EREFUSED, "the candidate has committed to other answers");
    return 0;
}

int door_trial_record_check(const struct door_catalog *c, struct door_trial_record *ret,
                            const json_t *record, struct mk_fault *reterr)
{
    const json_t *trial = json_object_get(record, "trial"), *rows = json_object_get(trial, "rows");
    struct record_check r = {c, .fault = reterr};
    int rv;

    if (!json_is_array(rows) || json_array_size(rows) > UINT16_MAX)
        return mk_fault(reterr, MK_EMALFORMED,
                        "this is not the record of a trial; those are in HOME/trials");
    rv = trial_record_report(&r, record, trial);
    if (rv == 0 && r.agent != NULL)
        rv = web_is(trial, "score", "brier") ? trial_record_forecasts(&r, rows)
                                             : trial_record_cases(&r, trial, rows);
    if (rv == 0)
        *ret = r.found;
    mk_arena_done(&r.arena);
    return rv;
}
