/* cards.c - the map `scores`: which key has which card, and until when (state.h).
 *
 * A key's card has the lowest score of all members that it has signed for. Dismissed ones count
 * too, or dismissing a bad member would clear its key. For the same reason a low score outlasts
 * its member's seat, and fades as it would have there. */
#include "reputation/state.h"

#include <mosaik/standing.h>

#define MEMBER_KEYS_MAX 64u /* the newest keys of one member that are remembered */
#define DEFICIT_BITS 16u

MK_STRUCT_DEFINE(reputation_former, "ReputationFormer", REPUTATION_FORMER_TABLE)

#define CLAIM_TABLE(F, S)   \
    F(S, mk_peer, key)      \
    F(S, mk_u16, score_bps) \
    F(S, mk_bool, earned) /* one of its members is present and has enough samples */
MK_STRUCT_DECLARE(reputation_claim, CLAIM_TABLE)
MK_STRUCT_DEFINE(reputation_claim, "ReputationClaim", CLAIM_TABLE)

bool reputation_add_signer(struct reputation_machine *r, const struct mk_member_id *member,
                           const struct mk_peer *key)
{
    const struct reputation_signer signer = {*member, *key};

    if (coa_table_find(&r->signers, &signer) != NULL)
        return false;
    coa_table_put(&r->signers, &signer);
    coa_table_trim_range(&r->signers, coa_table_range(&r->signers, member, sizeof *member),
                         MEMBER_KEYS_MAX);
    coa_table_trim(&r->signers, SOCIETY_KEYS_MAX);
    return true;
}

void reputation_forget_signers(struct reputation_machine *r, const struct mk_member_id *member)
{
    const struct reputation_subject *subject = coa_table_find(&r->subjects, member);
    const struct coa_range keys = coa_table_range(&r->signers, member, sizeof *member);
    uint64_t deficit =
        subject != NULL ? mk_sub_sat(r->content.prior_bps, subject->entry.score_bps) : 0;

    for (size_t i = keys.first; deficit > 0 && i < keys.end; i++) {
        const struct reputation_signer *signer = coa_table_at(&r->signers, i);
        struct reputation_former *former =
            coa_table_ensure(&r->former, &(struct reputation_former){signer->key});

        former->deficit = mk_max(former->deficit, deficit << DEFICIT_BITS);
    }
    coa_table_trim(&r->former, REPUTATION_FORMER_MAX);
    coa_table_remove_range(&r->signers, keys);
}

void reputation_fade_former(struct reputation_machine *r)
{
    for (size_t i = r->former.n; i-- > 0;) {
        struct reputation_former *former = coa_table_at(&r->former, i);

        former->deficit = (uint64_t)society_fade(former->deficit, 1, r->content.half_life);
        if (former->deficit >> DEFICIT_BITS == 0)
            coa_table_remove(&r->former, former);
    }
}

/* The best score that a key can have, for the members that it signed for and that are gone. */
static uint16_t cards_ceiling(const struct reputation_machine *r, const struct mk_peer *key)
{
    const struct reputation_former *former = coa_table_find(&r->former, key);

    if (former == NULL)
        return SOCIETY_BPS;
    return (uint16_t)mk_sub_sat(r->content.prior_bps, former->deficit >> DEFICIT_BITS);
}

/* Fills `claims` with every key that has a card or may get one. */
static void cards_gather(struct coa_table *claims, const struct reputation_machine *r,
                         const struct span *s, const struct mk_surfaces *surfaces)
{
    struct reputation_claim holder = {.score_bps = SOCIETY_BPS};
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;

    while (mk_map_next(surfaces, REPUTATION_SCORES, &cursor, &key, &value))
        if (mk_decode(&holder.key, &mk_peer_type, key, NULL, NULL) == 0)
            coa_table_put(claims, &holder);
    for (size_t i = 0; i < r->signers.n; i++) {
        const struct reputation_signer *signer = coa_table_at(&r->signers, i);
        const struct reputation_subject *subject = coa_table_find(&r->subjects, &signer->member);
        struct reputation_claim *claim;

        if (subject == NULL)
            continue;
        claim = coa_table_ensure(claims, &(struct reputation_claim){signer->key, SOCIETY_BPS});
        claim->score_bps = (uint16_t)mk_min(mk_min(claim->score_bps, subject->entry.score_bps),
                                            cards_ceiling(r, &signer->key));
        if (subject->entry.samples >= r->content.least && reputation_present(r, s, &signer->member))
            claim->earned = true;
    }
    for (size_t i = 0; i < r->staff.n; i++) {
        const struct mk_peer *peer = coa_table_at(&r->staff, i);

        coa_table_put(claims, &(struct reputation_claim){*peer, SOCIETY_BPS, true});
    }
}

/* Writes, renews or removes one card. Returns when it must be looked at again. */
static uint64_t cards_update(const struct reputation_machine *r, struct mk_apply *a,
                             const struct reputation_claim *claim)
{
    uint64_t now = mk_apply_time_ms(a), half = r->content.valid_ms / 2;
    const struct mk_score *stored = mk_apply_get(a, REPUTATION_SCORES, &claim->key);
    struct mk_score card = stored != NULL ? *stored : (struct mk_score){0};

    if (!claim->earned && card.valid_until_ms > now)
        return card.valid_until_ms;
    if (!claim->earned) {
        mk_apply_set(a, REPUTATION_SCORES, &claim->key, NULL);
        return UINT64_MAX;
    }
    if (card.score_bps != claim->score_bps || card.valid_until_ms <= mk_add_sat(now, half)) {
        card = (struct mk_score){claim->score_bps, mk_add_sat(now, r->content.valid_ms)};
        mk_apply_set(a, REPUTATION_SCORES, &claim->key, &card);
    }
    return card.valid_until_ms - half;
}

void reputation_issue_cards(struct reputation_machine *r, const struct span *s, struct mk_apply *a)
{
    struct coa_table claims = {&reputation_claim_type, sizeof(struct mk_peer)};

    cards_gather(&claims, r, s, mk_apply_surfaces(a));
    r->progress.renew_ms = UINT64_MAX;
    for (size_t i = 0; i < claims.n; i++)
        r->progress.renew_ms =
            mk_min(r->progress.renew_ms, cards_update(r, a, coa_table_at(&claims, i)));
    coa_table_clear(&claims);
}

int reputation_set_staff(struct reputation_machine *r, const struct span *s, struct mk_apply *a,
                         const struct reputation_peers *peers)
{
    if (!span_sent_by_operator(a))
        return mk_refuse(a, "sender: only this organism's operator names its staff; use its key");
    coa_table_clear(&r->staff);
    for (size_t i = 0; i < peers->n; i++)
        coa_table_put(&r->staff, &peers->v[i]);
    reputation_issue_cards(r, s, a);
    return 0;
}
