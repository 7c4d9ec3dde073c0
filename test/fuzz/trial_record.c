/* trial_record.c - the records that `check trial` reads.
 *
 * A changed record fails at the report's digest, but a dishonest agent can report anything. So an
 * input without a `report` gets a valid one, and its rows are reached. The candidate has answered
 * TRIAL_ROWS cases or questions, and no accepted record may count others. */
#include "targets.h"

#include "../unit/proof_bed.h"
#include "collections/surface.h"
#include "gateway/commands/trial_record.h"
#include "gateway/data/rules.h"
#include "node/evidence.h"
#include "reputation/reputation.h"

#include <mosaik/base64.h>

#define TRIAL_ROWS 2u

enum trial_party { TRIAL_CANDIDATE, TRIAL_AGENT, TRIAL_JUDGE, TRIAL_PARTIES };

static const uint16_t trial_bps[][2] = {{9000, 1000}, {4000, 6000}};
static const struct voice_probabilities trial_forecasts[] = {[TRIAL_CANDIDATE] = {trial_bps[0], 2},
                                                             [TRIAL_AGENT] = {trial_bps[1], 2}};

struct trial_bed {
    struct proof_bed keys;
    struct agent_content content;
    struct coa_organism_file file;
    struct door_component parties[TRIAL_PARTIES];
    struct door_surface acts, questions;
    struct door_catalog catalog;
};

static struct mk_id trial_surface(const struct trial_bed *b, enum trial_party by,
                                  enum voice_stream stream)
{
    return mk_surface_id(&voice_surfaces[stream], &b->parties[by].reference.stable_id);
}

static struct trial_bed *trial_bed(void)
{
    static struct trial_bed b;

    if (b.catalog.surfaces != NULL)
        return &b;
    proof_bed_open(&b.keys);
    for (unsigned i = 0; i < TRIAL_PARTIES; i++) {
        b.parties[i].reference = b.keys.by_roster;
        b.parties[i].reference.stable_id.b[1] = (uint8_t)i;
    }
    b.content.judges = (struct agent_judges){&b.parties[TRIAL_JUDGE].reference.stable_id, 1};
    b.file.service = &agent_service;
    b.file.content = &b.content;
    b.parties[TRIAL_AGENT].organism = &b.file;
    b.questions = (struct door_surface){NULL, &b.parties[TRIAL_JUDGE],
                                        .id = trial_surface(&b, TRIAL_JUDGE, VOICE_QUESTIONS)};
    b.acts = (struct door_surface){&b.questions, &b.parties[TRIAL_AGENT],
                                   .id = trial_surface(&b, TRIAL_AGENT, VOICE_ACTS)};
    b.catalog.surfaces = &b.acts;
    return &b;
}

/* The proof of an item as the first of its stream. Given. */
static json_t *trial_prove(enum trial_party by, enum voice_stream stream, const void *item)
{
    struct trial_bed *b = trial_bed();
    struct proof_bed keys = b->keys;
    struct mk_answer_proof proof = {.tag = mk_answer_proof_Items};
    struct mk_page_exhibit *e = &proof.u.items.first;
    struct mk_proof certified = {0};
    struct mk_buf text = {0};
    struct mk_chain_link link;

    keys.arena = (struct mk_arena){0}; /* the bed's own would grow with each input */
    *e = (struct mk_page_exhibit){
        .record = {by == TRIAL_CANDIDATE, keys.record},
        .index = 1,
        .payload = mk_encode_in(&keys.arena, voice_surfaces[stream].value, item)};
    link = mk_exhibit_link(&voice_surfaces[stream], e->payload, false);
    e->pointer.commit = mk_commit_hash(&e->before, 1, &link.digest, &link.payload);
    certified.certificate.head = (struct mk_head){
        keys.record.deployment, 1, trial_surface(b, by, stream), 1, e->pointer.commit};
    proof_bed_certify(&keys, &certified, 1, 2);
    e->certificate = certified.certificate;
    mk_base64url_put(&text, mk_encode_in(&keys.arena, &mk_answer_proof_type, &proof));
    mk_arena_done(&keys.arena);
    return web_json_string(&text);
}

static void trial_add_report(json_t *record)
{
    struct voice_act act = {1, door_rule_digest(json_object_get(record, "trial"))};
    struct mk_buf body = {0};

    mk_buf_put_str(&body, AGENT_TRIAL_TAG);
    mk_encode(&body, &agent_trial_type,
              &(struct agent_trial){.candidate = trial_bed()->keys.record.content_hash});
    act.body = mk_buf_bytes(&body);
    json_object_set_new(record, "report", trial_prove(TRIAL_AGENT, VOICE_ACTS, &act));
    mk_buf_done(&body);
}

static void trial_check_tally(const struct agent_tally *t, const json_t *trial)
{
    const mk_i128_d n = t->questions;

    FUZZ_CHECK(agent_tally_judge(t, &agent_life_defaults.bar).questions <= TRIAL_ROWS);
    if (web_is(trial, "score", "brier")) {
        FUZZ_CHECK(t->own == n * reputation_brier(&trial_forecasts[TRIAL_AGENT], 0));
        FUZZ_CHECK(t->candidate == n * reputation_brier(&trial_forecasts[TRIAL_CANDIDATE], 0));
        return;
    }
    FUZZ_CHECK(n == TRIAL_ROWS && t->own >= 0 && t->own <= n * VOICE_BPS);
    FUZZ_CHECK(t->candidate >= 0 && t->candidate <= n * VOICE_BPS);
    for (size_t i = 0; i < TRIAL_ROWS; i++)
        FUZZ_CHECK(web_is(json_array_get(json_object_get(trial, "rows"), i), "candidate", "2"));
}

/* No question or case counts twice, even if the agent reports that. */
static void trial_check_repeated(json_t *record)
{
    json_t *rows = json_object_get(json_object_get(record, "trial"), "rows");
    struct door_trial_record found;

    if (json_array_append(rows, json_array_get(rows, 0)) != 0)
        return;
    trial_add_report(record);
    FUZZ_CHECK(door_trial_record_check(&trial_bed()->catalog, &found, record, NULL) == MK_EREFUSED);
}

/* The report counts only with a certificate of the agent's own committee. */
static void trial_check_signers(json_t *record)
{
    struct mk_peers *committee = &trial_bed()->parties[TRIAL_AGENT].reference.roster.peers;
    struct door_trial_record found;

    committee->v += 2;
    FUZZ_CHECK(door_trial_record_check(&trial_bed()->catalog, &found, record, NULL) ==
               MK_ESIGNATURE);
    committee->v -= 2;
}

bool fuzz_trial_record(const uint8_t *p, size_t n)
{
    struct door_trial_record found = {0};
    struct mk_fault fault = {{0}};
    json_t *record = web_parse(MK_BYTES(p, n), &fault);
    bool accepted;

    if (record == NULL)
        return false;
    if (!web_has(record, "report"))
        trial_add_report(record);
    accepted = door_trial_record_check(&trial_bed()->catalog, &found, record, &fault) == 0;
    FUZZ_CHECK(accepted || fault.text[0] != '\0');
    if (accepted) {
        trial_check_tally(&found.tally, json_object_get(record, "trial"));
        trial_check_signers(record);
        trial_check_repeated(record);
    }
    json_decref(record);
    return accepted;
}

static json_t *trial_make_forecasts(void)
{
    json_t *rows = json_array();

    for (unsigned i = 1; i <= TRIAL_ROWS; i++) {
        const struct voice_question q = {1, {{(uint8_t)i}}, {.tag = voice_event_Answer}};
        const struct voice_forecast own = {1, q.question, trial_forecasts[TRIAL_AGENT]},
                                    other = {1, q.question, trial_forecasts[TRIAL_CANDIDATE]};

        json_array_append_new(
            rows,
            json_pack("{s:o,s:o,s:o}", "answer", trial_prove(TRIAL_JUDGE, VOICE_QUESTIONS, &q),
                      "own", trial_prove(TRIAL_AGENT, VOICE_FORECASTS, &own), "candidate",
                      trial_prove(TRIAL_CANDIDATE, VOICE_FORECASTS, &other)));
    }
    return json_pack("{s:s,s:o}", "score", "brier", "rows", rows);
}

static json_t *trial_make_cases(struct fuzz_random *r)
{
    json_t *rows = json_array(), *pairs = json_array();
    struct voice_act act = {1};

    for (unsigned i = 0; i < TRIAL_ROWS; i++) {
        json_t *row = json_pack("{s:s,s:s,s:s,s:s}", "input", "1", "candidate", "2", "own", "3",
                                "expected", fuzz_below(r, 2) == 0 ? "2" : "3");

        web_set_number(row, "own_bps", (uint32_t)fuzz_odd_number(r));
        web_set_number(row, "candidate_bps", (uint32_t)fuzz_odd_number(r));
        json_array_append_new(rows, row);
        json_array_append_new(pairs, json_pack("[s,s]", "1", "2"));
    }
    act.thread = door_rule_digest(pairs);
    json_decref(pairs);
    return json_pack("{s:s,s:o,s:o}", "score", fuzz_below(r, 2) == 0 ? "equal" : "policy", "rows",
                     rows, "answers", trial_prove(TRIAL_CANDIDATE, VOICE_ACTS, &act));
}

void fuzz_make_trial_record(struct fuzz_random *r, struct mk_buf *out)
{
    const struct proof_bed *keys = &trial_bed()->keys;
    json_t *trial = fuzz_below(r, 2) == 0 ? trial_make_forecasts() : trial_make_cases(r);
    json_t *record = json_pack("{s:o}", "trial", trial);

    json_object_set_new(trial, "stable_id", json_string(MK_HEX(&keys->record.stable_id)));
    json_object_set_new(trial, "operator", json_string(MK_HEX(&keys->operator_.peer)));
    if (fuzz_below(r, 3) == 0)
        trial_add_report(record);
    web_put(out, record);
}
