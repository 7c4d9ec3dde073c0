/* vectors.c - the section `broker` of agents.json. live_broker.py checks its `says`. */
#include "span/test/observers/vectors.h"

#include "broker/model.h"
#include "broker/state.h"

#include <stdio.h>
#include <string.h>

#define WORKERS 3u /* in every case of the file */
#define PAYLOAD 1024u
#define BYTES_OF(x) MK_BYTES(&(x), sizeof(x))

static const void *vectors_fixed_at(struct judge *j, json_t *c, const char *key, size_t i,
                                    size_t size)
{
    return judge_fixed(j, judge_item(j, c, key, i), NULL, size);
}

static json_t *vectors_part(struct judge *j, const char *name)
{
    return judge_at(j, judge_at(j, judge_root(j), "broker"), name);
}

static void vectors_coupons(struct judge *j, json_t *c)
{
    const struct mk_scalar *secret = (const void *)judge_fixed(j, c, "mint_secret", 32);
    const size_t n = vectors_count(j, c, "seeds", BROKER_BATCH_MAX);
    struct mk_b32 key = broker_mint_public(secret), blinded[BROKER_BATCH_MAX],
                  evaluated[BROKER_BATCH_MAX];
    struct broker_mint mint = {.evaluated = {evaluated, n}};
    const struct broker_points batch = {blinded, n};

    judge_same_bytes(j, c, "mint", BYTES_OF(key));
    for (size_t i = 0; i < n; i++)
        blinded[i] = broker_coupon_blind(vectors_fixed_at(j, c, "seeds", i, 16),
                                         vectors_fixed_at(j, c, "blinds", i, 32));
    if (broker_mint_evaluate(secret, evaluated, &mint.proof, batch,
                             (const void *)judge_fixed(j, c, "proof_random", 32)) != 0 ||
        !broker_mint_verify(&key, batch, &mint))
        judge_stop(j, c, "proof", "it does not verify");
    judge_same_bytes(j, c, "proof", BYTES_OF(mint.proof));
    for (size_t i = 0; i < n; i++) {
        struct broker_coupon coupon;

        broker_coupon_finalize(&coupon, vectors_fixed_at(j, c, "seeds", i, 16),
                               vectors_fixed_at(j, c, "blinds", i, 32), &evaluated[i]);
        judge_same_bytes(j, judge_item(j, c, "blinded", i), NULL, BYTES_OF(blinded[i]));
        judge_same_bytes(j, judge_item(j, c, "evaluated", i), NULL, BYTES_OF(evaluated[i]));
        judge_same_bytes(j, judge_item(j, c, "words", i), NULL, BYTES_OF(coupon.word));
        if (!broker_coupon_valid(secret, &coupon))
            judge_differs(j, c, "words", "the mint refuses one");
    }
}
JUDGE_SECTION("broker.coupons", NULL, vectors_coupons)

static void vectors_room(struct judge *j, json_t *c)
{
    for (unsigned payload = 1; payload <= 4 * PAYLOAD; payload++) {
        char key[16];

        snprintf(key, sizeof key, "%u", payload);
        if (json_object_get(c, key) != NULL)
            judge_same_integer(j, c, key, broker_prompt_room(payload, WORKERS));
    }
}
JUDGE_SECTION("broker.room", NULL, vectors_room)

/* Seals the prompt as the client, and opens it as each worker. */
static void vectors_seal(struct judge *j, json_t *c, struct broker_channel ret[WORKERS])
{
    struct broker_seat seats[WORKERS];
    const struct broker_content content = {.workers = {seats, WORKERS},
                                           .prompt_bytes =
                                               (uint16_t)broker_prompt_room(PAYLOAD, WORKERS)};
    const struct broker_secrets secrets = {*judge_id(j, c, "k"), *judge_id(j, c, "e")};
    struct mk_buf *tx = judge_buf(j);
    struct broker_coupon coupon;
    struct broker_prompt prompt;

    memcpy(&coupon.seed, vectors_fixed_at(j, vectors_part(j, "coupons"), "seeds", 0, 16), 16);
    memcpy(&coupon.word, vectors_fixed_at(j, vectors_part(j, "coupons"), "words", 0, 16), 16);
    for (size_t i = 0; i < WORKERS; i++)
        memcpy(&seats[i].dh, vectors_fixed_at(j, c, "workers", i, 32), 32);
    if (broker_prompt_seal(&content, tx, ret, judge_text(j, c, "text"), &coupon, &secrets, NULL) !=
            0 ||
        broker_prompt_decode(&content, &prompt, mk_buf_bytes(tx), judge_arena(j)) != 0)
        judge_stop(j, c, "text", "the code refuses it");
    judge_same_bytes(j, c, "tx", mk_buf_bytes(tx));
    judge_same_id(j, c, "request", ret[0].request);
    for (size_t i = 0; i < WORKERS; i++) {
        struct mk_buf *text = judge_buf(j);

        /* A failure shows in the values that are judged. */
        (void)broker_prompt_open(&prompt, text, &ret[i], i,
                                 vectors_fixed_at(j, c, "worker_secrets", i, 32));
        judge_same_text(j, c, "text", broker_text_of(text));
    }
}

static void vectors_prompt(struct judge *j, json_t *c)
{
    struct broker_channel channels[WORKERS];

    vectors_seal(j, c, channels);
}
JUDGE_SECTION("broker.prompt", NULL, vectors_prompt)

static void vectors_answer(struct judge *j, json_t *c)
{
    const size_t room = judge_unsigned(j, c, "padded_to", UINT16_MAX);
    const struct mk_str text = judge_text(j, c, "text");
    struct broker_channel channels[WORKERS];
    struct voice_said said;

    if (text.n > room)
        judge_stop(j, c, "text", "it does not fit");
    vectors_seal(j, vectors_part(j, "prompt"), channels);
    for (size_t i = 0; i < WORKERS; i++) {
        broker_answer_seal(&channels[i], &said, text, room, vectors_fixed_at(j, c, "peers", i, 32),
                           judge_arena(j));
        judge_same_bytes(j, c, "digest", BYTES_OF(said.digest));
        judge_same_bytes(j, judge_item(j, c, "signatures", i), NULL, BYTES_OF(said.signature));
        if (i == 0)
            judge_same_bytes(j, c, "sealed_by_0", said.sealed);
    }
}
JUDGE_SECTION("broker.answer", NULL, vectors_answer)

static void vectors_vote(struct judge *j, json_t *event, struct broker_votes *io)
{
    struct broker_vote vote = {(uint8_t)judge_unsigned(j, event, "0", WORKERS - 1)};

    if (mk_str_is(judge_text(j, event, "1"), "declines"))
        vote.outcome = (struct broker_outcome){broker_outcome_Declined,
                                               .u.declined = {judge_text(j, event, "2")}};
    else if (json_is_true(judge_at(j, event, "3")))
        memcpy(&vote.outcome.u.agreed.digest, judge_fixed(j, event, "2", 32), 32);
    else
        return;
    broker_votes_add(io, &vote, judge_arena(j));
}

static void vectors_settle(struct judge *j, json_t *c)
{
    struct broker_result r = {.outcome.tag = broker_outcome_Late};
    struct broker_votes votes = {0};
    bool over = false;

    judge_optional(j, c, "what");
    for (size_t i = 0; !over && i < json_array_size(judge_list(j, c, "events")); i++) {
        json_t *event = judge_item(j, c, "events", i);

        if (json_array_size(event) > 1)
            vectors_vote(j, event, &votes);
        broker_settle(&r, votes, WORKERS, (unsigned)vectors_positive(j, c, "needs", WORKERS),
                      judge_arena(j));
        over = json_array_size(event) == 1 || r.outcome.tag != broker_outcome_Late;
    }
    judge_same_text(j, c, "outcome",
                    mk_str_of(over ? broker_outcome_type.fields[r.outcome.tag].name : "Open"));
    if (r.outcome.tag == broker_outcome_Agreed)
        judge_same_bytes(j, c, "digest", BYTES_OF(r.outcome.u.agreed.digest));
    if (r.outcome.tag == broker_outcome_Declined)
        judge_same_text(j, c, "rule", r.outcome.u.declined.rule);
    vectors_same(j, c, "agree", r.agree.v, r.agree.n);
    vectors_same(j, c, "dissent", r.dissent.v, r.dissent.n);
}
JUDGE_SECTION("broker.settle", NULL, vectors_settle)

/* A path cannot name "toy.v1", so that member is judged here too. */
static void vectors_model(struct judge *j, json_t *c)
{
    json_t *files = judge_object(j, c, "files"),
           *toy = judge_optional(j, judge_at(j, judge_root(j), "broker"), BROKER_TOY), *value;
    struct broker_file listed[BROKER_MODEL_FILES_MAX];
    struct mk_buf *reversed = judge_buf(j);
    const char *name;
    size_t n = 0;

    json_object_foreach(files, name, value)
    {
        struct mk_str bytes = judge_text(j, files, name);

        if (n < BROKER_MODEL_FILES_MAX)
            listed[n++] =
                (struct broker_file){mk_str_of(name), mk_hash(MK_BYTES(bytes.p, bytes.n))};
    }
    judge_same_id(j, c, "id",
                  broker_model_id(judge_text(j, c, "name"), (struct broker_files){listed, n}));
    if (toy != NULL) {
        broker_toy(reversed, judge_text(j, toy, "0"));
        judge_same_text(j, toy, "1", broker_text_of(reversed));
    }
}
JUDGE_SECTION("broker.model", NULL, vectors_model)

static void vectors_compiled_layout(struct judge *j, json_t *c)
{
    for (unsigned i = BROKER_RESULTS; i <= BROKER_MINT; i++)
        if (mk_str_is(judge_text(j, c, "of"), broker_surfaces[i].name))
            judge_same_id(j, c, "schema_digest", mk_surface_schema(&broker_surfaces[i]));
}
JUDGE_SECTION("layouts", "of", vectors_compiled_layout)
