/* service.c - the roll's rules for the frame (roll.h). It has no cases: each card that a fabric
 * publishes is at once compared with those that the other fabrics gave that peer. */
#include "roll/roll.h"

#include "fabric/publish.h"
#include "span/observer.h"

MK_STRUCT_DEFINE(roll, "Roll", ROLL_TABLE)

#define CARD_TABLE(F, S)       \
    F(S, mk_member_id, fabric) \
    F(S, mk_peer, peer)        \
    F(S, mk_score, score)      \
    F(S, mk_evidence_pointer, evidence)
MK_STRUCT_DECLARE(roll_card, CARD_TABLE)
MK_STRUCT_DEFINE(roll_card, "RollCard", CARD_TABLE)

struct roll_machine {
    struct society_machine base;
    unsigned quorum;
    struct coa_table cards;
    struct society_map scores;
};

bool roll_agree(struct mk_score *ret, const struct mk_score *cards, size_t n, unsigned quorum)
{
    uint64_t values[SPAN_DEPLOYMENTS_MAX] = {0};

    if (n < quorum)
        return false;
    for (size_t i = 0; i < n; i++)
        values[i] = cards[i].score_bps;
    ret->score_bps = (uint16_t)society_kth_greatest(values, n, quorum);
    for (size_t i = 0; i < n; i++)
        values[i] = cards[i].score_bps >= ret->score_bps ? cards[i].valid_until_ms : 0;
    ret->valid_until_ms = society_kth_greatest(values, n, quorum);
    return true;
}

/* What the fabrics' present cards amount to; without a quorum, a score of 0 that has ended. */
static struct span_attested roll_call(const struct roll_machine *r, const struct span *s,
                                      const struct mk_peer *peer, uint64_t now_ms)
{
    struct mk_score scores[SPAN_DEPLOYMENTS_MAX] = {{0}}, agreed = {0};
    struct mk_buf pointers = {0};
    struct span_voice voice;
    struct mk_id evidence;
    size_t n = 0;

    for (size_t at = 0; span_next_voice(s, &at, &voice);) {
        const struct roll_card *card =
            coa_table_find(&r->cards, &(struct roll_card){voice.member, *peer});

        if (voice.forked || card == NULL || card->score.valid_until_ms <= now_ms)
            continue;
        scores[n++] = card->score;
        mk_encode(&pointers, &mk_evidence_pointer_type, &card->evidence);
    }
    evidence = mk_hash(mk_buf_bytes(&pointers));
    mk_buf_done(&pointers);
    roll_agree(&agreed, scores, n, r->quorum);
    return (struct span_attested){0, *peer, agreed.score_bps, agreed.valid_until_ms,
                                  .evidence = evidence};
}

static int roll_key(struct mk_machine *m, struct span *s, struct mk_apply *a,
                    const struct span_datum *d, struct mk_buf *ret_key)
{
    const struct mk_member_id *fabric = &d->commit->pointer.member;
    struct roll_machine *r = SOCIETY_OF(m, roll_machine);
    const struct span_attested *said = d->value;
    struct span_attested agreed;
    const struct mk_score *before, none = {0};

    (void)ret_key;
    if (said == NULL || said->score_bps > SOCIETY_BPS)
        return MK_ENOTFOUND;
    coa_table_put(&r->cards, &(struct roll_card){*fabric,
                                                 said->peer,
                                                 {said->score_bps, said->valid_until_ms},
                                                 d->commit->pointer});
    coa_table_trim_range(&r->cards, coa_table_range(&r->cards, fabric, sizeof *fabric),
                         ROLL_CARDS_MAX);
    agreed = roll_call(r, s, &said->peer, mk_apply_time_ms(a));
    before = mk_apply_get(a, FABRIC_SCORES, &said->peer);
    if (before == NULL)
        before = &none;
    if (agreed.score_bps != before->score_bps || agreed.valid_until_ms != before->valid_until_ms)
        fabric_publish(&r->scores, a, &agreed);
    return MK_ENOTFOUND;
}

static void roll_forget(struct mk_machine *m, size_t number, const struct mk_member_id *member)
{
    (void)number;
    society_forget(&SOCIETY_OF(m, roll_machine)->cards, member);
}

static void roll_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    (void)m;
    mk_caps_put(io, society_rolling_cap("cards", mk_map_count(s, FABRIC_SCORES), SOCIETY_KEYS_MAX));
}

static int roll_open(struct mk_machine **ret, const struct coa_start *start,
                     struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("roll", fabric_surfaces),
                                              .caps = roll_caps};
    static const struct span_rules rules = {
        .cited[SPAN_VOICE] = {{&fabric_surfaces[FABRIC_ATTESTED], "seq"}},
        .key = roll_key,
        .unpaced = true,
        .forget_member = roll_forget};
    const struct roll *content = start->content;
    struct roll_machine *r = mk_alloc(sizeof *r);

    *r = (struct roll_machine){{{&ops}}, content->frame.quorum};
    society_machine_table(&r->base, &r->cards, &roll_card_type, COA_KEY_SIZE(roll_card, peer));
    society_machine_map(&r->base, &r->scores, FABRIC_SCORES);
    return society_observe(ret, &r->base, &rules, &content->frame, reterr);
}

const struct coa_service roll_service = {
    .type = "roll",
    .about = "Calls a peer attested when a quorum of fabrics does.",
    .content =
        SOCIETY_FORM(roll, society_check_quorum, .frame = SOCIETY_FRAME(10 * COA_SECOND_MS, 2)),
    COA_SURFACES(fabric_surfaces),
    .machine = roll_open,
    .metrics = (const struct mk_metric[]){SPAN_METRICS, {0}},
    SOCIETY_OBSERVER,
};
