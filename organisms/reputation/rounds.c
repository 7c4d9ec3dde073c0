/* rounds.c - samples come in, and at the end of a round scores and ranks go out (state.h). */
#include "reputation/state.h"

#include <internal/checked.h>

struct reputation_subject *reputation_subject(struct reputation_machine *r,
                                              const struct mk_member_id *member)
{
    const struct reputation_subject fresh = {{*member, .score_bps = r->content.prior_bps},
                                             .elo = REPUTATION_ELO_START};

    if (coa_table_find(&r->subjects, member) == NULL)
        coa_table_trim(&r->subjects, REPUTATION_SUBJECTS_MAX - 1); /* only providers get so many */
    return coa_table_ensure(&r->subjects, &fresh);
}

bool reputation_present(const struct reputation_machine *r, const struct span *s,
                        const struct mk_member_id *member)
{
    const struct span_member *m = span_member_find(s, member);

    return r->content.rule == reputation_rule_Served || (m != NULL && m->role == SPAN_VOICE);
}

void reputation_sample(struct reputation_machine *r, struct span *s,
                       const struct mk_member_id *member, int32_t sample, uint32_t weight,
                       const struct mk_evidence_pointer *evidence)
{
    /* Putting it again makes it the last to be forgotten. */
    struct reputation_subject *subject = coa_table_put(&r->subjects, reputation_subject(r, member));

    reputation_mean_add(&subject->mean, sample, weight);
    subject->round_samples++;
    subject->entry.last = (struct mk_opt_evidence_pointer){true, *evidence};
    if (!r->progress.in_round)
        r->progress.in_round =
            span_open(s, MK_BYTES("", 0), mk_add_sat(span_now(s), r->content.frame.window));
}

static void rounds_score(const struct reputation_machine *r, struct reputation_subject *subject,
                         uint16_t trust)
{
    const struct reputation *c = &r->content;
    struct reputation_entry *e = &subject->entry;
    struct coa_range keys = coa_table_range(&r->signers, &e->member, sizeof e->member);

    e->key.some = keys.end - keys.first == 1;
    if (e->key.some)
        e->key.v = ((const struct reputation_signer *)coa_table_at(&r->signers, keys.first))->key;
    if (ckd_add(&e->samples, e->samples, subject->round_samples))
        e->samples = UINT32_MAX;
    subject->round_samples = 0;
    e->fresh_bps = reputation_mean_close(&subject->mean, c->half_life);
    if (c->rule == reputation_rule_Trust)
        e->score_bps = trust;
    else if (c->rule == reputation_rule_Elo)
        e->score_bps = reputation_elo_expected(subject->elo, REPUTATION_ELO_START);
    else
        e->score_bps = reputation_mean_score(&subject->mean, c->prior_bps, c->prior_weight);
}

static void rounds_publish(struct reputation_machine *r, const struct span *s, struct mk_apply *a,
                           const uint16_t *scores)
{
    struct reputation_entry entries[REPUTATION_SUBJECTS_MAX];
    struct mk_peer staff[REPUTATION_STAFF_MAX];
    struct reputation_ranks ranks = {0, mk_apply_time_ms(a), {staff, r->staff.n}, {entries}};

    for (size_t i = 0; i < r->staff.n; i++)
        staff[i] = *(const struct mk_peer *)coa_table_at(&r->staff, i);
    for (size_t i = 0; i < r->subjects.n; i++) {
        struct reputation_subject *subject = coa_table_at(&r->subjects, i);

        subject->entry.rank = reputation_rank(scores, r->subjects.n, i);
        if (reputation_present(r, s, &subject->entry.member))
            entries[ranks.entries.n++] = subject->entry;
    }
    society_publish(a, REPUTATION_RANKS, &ranks);
    r->scored_ms = mk_apply_time_ms(a);
}

void reputation_end_round(struct reputation_machine *r, const struct span *s, struct mk_apply *a)
{
    uint16_t trust[REPUTATION_SUBJECTS_MAX] = {0}, scores[REPUTATION_SUBJECTS_MAX] = {0};

    r->progress.in_round = false;
    for (size_t i = 0; i < span_member_count(s); i++) {
        const struct span_member *m = span_member_at(s, i);

        if (m != NULL && m->role == SPAN_VOICE) {
            struct mk_member_id id = mk_member_id_of(&m->stable_id);

            reputation_subject(r, &id);
        }
    }
    if (r->content.rule == reputation_rule_Trust)
        reputation_ratings_trust(r, trust, s);
    for (size_t i = 0; i < r->subjects.n; i++) {
        struct reputation_subject *subject = coa_table_at(&r->subjects, i);
        const struct reputation_entry *e = &subject->entry;

        rounds_score(r, subject, trust[i]);
        scores[i] = e->samples >= r->content.least && reputation_present(r, s, &e->member)
                        ? e->score_bps
                        : REPUTATION_UNRANKED;
    }
    reputation_fade_former(r);
    reputation_issue_cards(r, s, a);
    rounds_publish(r, s, a, scores);
}
