/* machine.c - challenges and claims (fabric.h).
 *
 * Quotes are verified at machine time, which would stand still in a committee at rest. So this
 * machine keeps it moving, in steps that are a fraction of a challenge's life. */
#include "fabric/internal.h"

#include "span/observer.h"

#include <mosaik/cap.h>
#include <string.h>

#define STEPS_PER_CHALLENGE 6u

static_assert(FABRIC_DOCS_MAX == COA_VERIFIER_DOCS_MAX &&
                  FABRIC_BATCHES_MAX == COA_VERIFIER_BATCHES_MAX,
              "fabric.h states the limits of the verifier");

MK_SEQ_DEFINE(fabric_images, mk_measurements, MK_PUBLISHED_MAX, MK_SEQ_SORTED)
MK_STRUCT_DEFINE(fabric, "Fabric", FABRIC_TABLE)
MK_SEQ_DEFINE(fabric_docs, mk_blob, FABRIC_DOCS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(fabric_collateral, "Collateral", FABRIC_COLLATERAL_TABLE)
MK_STRUCT_DEFINE(fabric_claim, "Claim", FABRIC_CLAIM_TABLE)
MK_ENUM_DEFINE(fabric_command, "FabricCommand", FABRIC_COMMAND_TABLE)

#define CHALLENGE_TABLE(F, S) \
    F(S, mk_peer, peer)       \
    F(S, mk_id, nonce)        \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(fabric_challenge, CHALLENGE_TABLE)
MK_STRUCT_DEFINE(fabric_challenge, "FabricChallenge", CHALLENGE_TABLE)

const struct mk_surface_spec fabric_surfaces[FABRIC_SURFACES] = {
    {MK_SURFACE_MAP, "scores", &mk_peer_type, &mk_score_type},
    {MK_SURFACE_STREAM, "attested", NULL, &span_attested_type},
};

void fabric_publish(struct society_map *scores, struct mk_apply *a, struct span_attested *card)
{
    const struct mk_score score = {card->score_bps, card->valid_until_ms};

    society_map_set(scores, a, &card->peer, score.valid_until_ms > 0 ? &score : NULL);
    society_publish(a, FABRIC_ATTESTED, card);
}

static int machine_challenge(struct fabric_machine *f, struct mk_apply *a)
{
    struct fabric_challenge c = {*mk_apply_sender(a), .at_ms = f->now_ms};
    struct mk_hasher h;

    if (f->now_ms == 0)
        return mk_refuse(a, "time: the committee has only just started; try again in a second");
    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "challenge|");
    mk_hasher_put(&h, mk_apply_deployment(a), sizeof(struct mk_id));
    mk_hasher_put_u64le(&h, mk_apply_index(a));
    mk_hasher_put_u64le(&h, c.at_ms);
    mk_hasher_put(&h, &c.peer, sizeof c.peer);
    c.nonce = mk_hasher_end(&h);
    coa_table_put(&f->challenges, &c);
    coa_table_trim(&f->challenges, SOCIETY_KEYS_MAX);
    mk_apply_answer(a, &mk_id_type, &c.nonce);
    return 0;
}

/* 0 if the TD is not listed. *ret_register then names what differs, from an entry with the same
 * image if there is one. */
static uint16_t machine_score(const struct fabric *c, const struct mk_td_report *td,
                              const char **ret_register)
{
    *ret_register = "mr_td";
    for (size_t i = 0; i < c->built.n + c->accept.n; i++) {
        bool built = i < c->built.n;
        const char *differs =
            mk_measurements_differ(built ? &c->built.v[i] : &c->accept.v[i - c->built.n], td);

        if (differs == NULL)
            return built ? FABRIC_BUILT_BPS : FABRIC_ACCEPTED_BPS;
        if (strcmp(differs, "mr_td") != 0)
            *ret_register = differs;
    }
    return 0;
}

int fabric_refuse(struct fabric_machine *f, struct mk_apply *a, enum fabric_reason reason,
                  const char *rule, const char *text)
{
    f->claims[reason]++;
    return mk_refuse(a, "%s: %.140s", rule, text);
}

int fabric_accept(struct fabric_machine *f, struct mk_apply *a, struct span_attested *card)
{
    fabric_publish(&f->scores, a, card);
    mk_apply_answer(a, &mk_score_type, &(struct mk_score){card->score_bps, card->valid_until_ms});
    f->claims[FABRIC_OK]++;
    return 0;
}

static int machine_attest(struct fabric_machine *f, struct mk_apply *a, const struct mk_quote *q,
                          struct mk_id evidence)
{
    struct span_attested card = {.peer = *mk_apply_sender(a),
                                 .valid_until_ms = mk_add_sat(f->now_ms, f->content.valid_ms),
                                 .measurements.some = true,
                                 .evidence = evidence};
    struct mk_fault why;
    const char *differs;

    card.score_bps = machine_score(&f->content, &q->td, &differs);
    if (card.score_bps == 0)
        return fabric_refuse(
            f, a, FABRIC_MEASUREMENTS, differs,
            "this fabric's content lists no TD with that value in `accept` or `built`");
    if (f->verifier.batches.n == 0)
        return fabric_refuse(f, a, FABRIC_QUOTE, "collateral",
                             "the fabric has none; bring it with `coalition fabric collateral`");
    if (coa_verifier_judge(&f->verifier, &card.valid_until_ms, q, f->now_ms, &why) != 0)
        return fabric_refuse(f, a, FABRIC_QUOTE, "quote", why.text);
    mk_measurements_of(&q->td, &card.measurements.v);
    coa_table_remove(&f->challenges, &card.peer);
    return fabric_accept(f, a, &card);
}

static int machine_claim(struct fabric_machine *f, struct mk_apply *a, struct mk_bytes quote)
{
    const struct fabric_challenge *c = coa_table_find(&f->challenges, mk_apply_sender(a));
    struct fabric_data wanted;
    struct mk_fault why;
    struct mk_quote q;

    if (c == NULL)
        return fabric_refuse(f, a, FABRIC_CHALLENGE, "report data",
                             "this key has no open challenge; ask for one, and quote that");
    if (coa_verifier_parse(&q, quote, /* extended= */ f->base.machine.revision >= 2, &why) != 0)
        return fabric_refuse(f, a, FABRIC_QUOTE, "quote", why.text);
    wanted = fabric_report_data(mk_apply_deployment(a), &c->peer, &c->nonce);
    if (memcmp(q.td.report_data, wanted.b, sizeof wanted.b) != 0)
        return fabric_refuse(f, a, FABRIC_REPORT_DATA, "report data",
                             "the quote does not answer this key's latest challenge");
    return machine_attest(f, a, &q, mk_hash(MK_BYTES(quote.p, q.len)));
}

static int machine_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct fabric_machine *f = SOCIETY_OF(m, fabric_machine);
    const struct fabric_command *c = mk_apply_command_until(
        a, &fabric_command_type, m->revision > 0 ? fabric_command_Answer : fabric_command_Claim,
        command);

    if (c == NULL)
        return MK_EREFUSED;
    if (c->tag == fabric_command_Collateral)
        return coa_verifier_learn(&f->verifier, a,
                                  (struct coa_docs){c->u.collateral.docs.v, c->u.collateral.docs.n},
                                  f->now_ms, /* prune= */ m->revision >= 1);
    if (c->tag == fabric_command_Challenge)
        return machine_challenge(f, a);
    if (c->tag == fabric_command_Token)
        return fabric_token_apply(f, a, c->u.token.jwt);
    if (c->tag == fabric_command_Answer)
        return fabric_answer_apply(f, a, &c->u.answer);
    return machine_claim(f, a, c->u.claim.quote);
}

static void machine_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct fabric_machine *f = SOCIETY_OF(m, fabric_machine);
    const struct fabric_challenge *c;

    f->now_ms = mk_apply_time_ms(a);
    while ((c = coa_table_oldest(&f->challenges)) != NULL &&
           f->now_ms - c->at_ms > f->content.challenge_ms)
        coa_table_remove(&f->challenges, c);
}

static uint64_t machine_waits_for(const struct mk_machine *m)
{
    const struct fabric_machine *f = SOCIETY_OF(m, fabric_machine);

    return f->now_ms + f->content.challenge_ms / STEPS_PER_CHALLENGE;
}

static int machine_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    int rv = society_machine_restore(m, snapshot, reterr);

    coa_verifier_rebuild(&SOCIETY_OF(m, fabric_machine)->verifier);
    return rv;
}

static void machine_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    const struct fabric_machine *f = SOCIETY_OF(m, fabric_machine);

    mk_caps_put(io, (struct mk_cap){"cards", mk_map_count(s, FABRIC_SCORES), SOCIETY_KEYS_MAX,
                                    .rolls = true});
    mk_caps_put(io,
                (struct mk_cap){"challenges", f->challenges.n, SOCIETY_KEYS_MAX, .rolls = true});
    mk_caps_put(io, (struct mk_cap){"collateral_batches", f->verifier.batches.n, FABRIC_BATCHES_MAX,
                                    .rolls = true});
    if (f->content.issuers.n + f->content.brokers.n > 0)
        mk_caps_put(io, society_rolling_cap("used_claims", f->used.n, SOCIETY_KEYS_MAX));
}

static void machine_free(struct mk_machine *m)
{
    struct fabric_machine *f = SOCIETY_OF(m, fabric_machine);

    coa_verifier_done(&f->verifier);
    society_machine_free(m);
}

int fabric_verifier_init(struct coa_verifier *ret, const struct fabric *content,
                         struct mk_fault *reterr)
{
    struct mk_fault why;

    if (coa_verifier_init(ret, content->root, content->statuses, &why) != 0)
        return mk_fault_from(reterr, MK_EMALFORMED, &why,
                             "root: root must be a certificate, in hex: %s", why.text);
    return 0;
}

int fabric_machine_open(struct mk_machine **ret, const struct coa_start *start,
                        struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {.name = "fabric",
                                              .version = 1,
                                              .surfaces = fabric_surfaces,
                                              .n_surfaces = FABRIC_SURFACES,
                                              .apply = machine_apply,
                                              .snapshot = society_machine_snapshot,
                                              .restore = machine_restore,
                                              .advanced = machine_advanced,
                                              .waits_for = machine_waits_for,
                                              .free = machine_free,
                                              .revision = 2,
                                              .baseline = 2,
                                              .caps = machine_caps};
    struct coa_verifier verifier;
    struct fabric_machine *f;

    if (fabric_verifier_init(&verifier, start->content, reterr) != 0)
        return MK_EMALFORMED;
    f = mk_alloc(sizeof *f);
    *f = (struct fabric_machine){
        {{&ops}, &mk_u64_type, &f->now_ms}, .stable_id = start->stable_id, .verifier = verifier};
    mk_datum_copy(&f->content, &fabric_type, start->content, &f->base.arena);
    society_machine_table(&f->base, &f->challenges, &fabric_challenge_type, sizeof(struct mk_peer));
    society_machine_map(&f->base, &f->scores, FABRIC_SCORES);
    society_machine_table(&f->base, &f->verifier.batches, &coa_batch_type, sizeof(struct mk_id));
    society_machine_since(&f->base, 1, NULL, NULL);
    society_machine_table(&f->base, &f->used, &mk_id_type, sizeof(struct mk_id));
    *ret = &f->base.machine;
    return 0;
}
