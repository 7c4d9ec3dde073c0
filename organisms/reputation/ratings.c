/* ratings.c - the rules `share` and `trust`: members rate the other side of a settled lot
 * (state.h).
 *
 * The market names keys and a rating names a member. A key stands for a member if it is its
 * operator's or has certified one of its commits; a place in a roster proves nothing. A rating
 * waits until both the settlement and those keys have been observed. */
#include "reputation/state.h"

#include "market/market.h"

/* A party's right to rate the other. Each settlement gives two. */
#define DEAL_TABLE(F, S) \
    F(S, mk_id, lot)     \
    F(S, mk_peer, rater) \
    F(S, mk_peer, rated) \
    F(S, mk_u64, amount) \
    F(S, mk_bool, used)
MK_STRUCT_DECLARE(reputation_deal, DEAL_TABLE)
MK_STRUCT_DEFINE(reputation_deal, "ReputationDeal", DEAL_TABLE)

#define RATING_TABLE(F, S)    \
    F(S, mk_member_id, rater) \
    F(S, mk_member_id, rated) \
    F(S, mk_id, lot)          \
    F(S, mk_u16, value_bps)   \
    F(S, mk_evidence_pointer, pointer)
MK_STRUCT_DECLARE(reputation_rating, RATING_TABLE)
MK_STRUCT_DEFINE(reputation_rating, "ReputationRating", RATING_TABLE)

#define REGARD_TABLE(F, S)                           \
    F(S, mk_member_id, rater)                        \
    F(S, mk_member_id, rated)                        \
    F(S, mk_u64, weight) /* of past rounds, faded */ \
    F(S, mk_u64, round_weight)
MK_STRUCT_DECLARE(reputation_regard, REGARD_TABLE)
MK_STRUCT_DEFINE(reputation_regard, "ReputationRegard", REGARD_TABLE)

void reputation_ratings_init(struct reputation_machine *r)
{
    r->rules.cited[SPAN_VOICE][0] =
        (struct mk_evidence_surface){&voice_surfaces[VOICE_RATINGS], "seq"};
    r->rules.cited[SPAN_MARKET][0] =
        (struct mk_evidence_surface){&market_surfaces[MARKET_ROUNDS], "seq"};
    society_machine_table(&r->base, &r->deals, &reputation_deal_type,
                          COA_KEY_SIZE(reputation_deal, rated));
    society_machine_table(&r->base, &r->waiting, &reputation_rating_type,
                          COA_KEY_SIZE(reputation_rating, lot));
    society_machine_table(&r->base, &r->edges, &reputation_regard_type,
                          COA_KEY_SIZE(reputation_regard, rated));
}

static bool ratings_stands_for(const struct reputation_machine *r, const struct mk_peer *key,
                               const struct span_member *m)
{
    return mk_peer_eq(key, &m->operator) ||
           coa_table_find(&r->signers, &(struct reputation_signer){mk_member_id_of(&m->stable_id),
                                                                   *key}) != NULL;
}

static struct reputation_deal *ratings_find_deal(const struct reputation_machine *r,
                                                 const struct span *s,
                                                 const struct reputation_rating *x)
{
    struct coa_range deals = coa_table_range(&r->deals, &x->lot, sizeof x->lot);
    const struct span_member *rater = span_member_find(s, &x->rater);
    const struct span_member *rated = span_member_find(s, &x->rated);

    if (rater == NULL || rated == NULL || rated->role != SPAN_VOICE ||
        mk_peer_eq(&rater->operator, &rated->operator))
        return NULL;
    for (size_t i = deals.first; i < deals.end; i++) {
        struct reputation_deal *deal = coa_table_at(&r->deals, i);

        if (ratings_stands_for(r, &deal->rater, rater) &&
            ratings_stands_for(r, &deal->rated, rated))
            return deal;
    }
    return NULL;
}

/* False: the rating must wait. */
static bool ratings_count(struct reputation_machine *r, struct span *s,
                          const struct reputation_rating *x)
{
    struct reputation_deal *deal = ratings_find_deal(r, s, x);

    if (deal == NULL || deal->used)
        return deal != NULL;
    deal->used = true;
    reputation_sample(r, s, &x->rated, x->value_bps, society_bits(deal->amount), &x->pointer);
    if (r->content.rule == reputation_rule_Trust) {
        struct reputation_regard *regard =
            coa_table_ensure(&r->edges, &(struct reputation_regard){x->rater, x->rated});

        regard->round_weight += (uint64_t)society_bits(deal->amount) * x->value_bps;
    }
    return true;
}

/* lot NULL: those of any lot. */
static void ratings_retry(struct reputation_machine *r, struct span *s, const struct mk_id *lot)
{
    for (size_t i = r->waiting.n; i-- > 0;) {
        const struct reputation_rating *x = coa_table_at(&r->waiting, i);

        if ((lot == NULL || mk_id_eq(&x->lot, lot)) && ratings_count(r, s, x))
            coa_table_remove(&r->waiting, x);
    }
}

static void ratings_hear_market(struct reputation_machine *r, struct span *s,
                                const struct market_event *e)
{
    const struct market_settled *paid = &e->event.u.settled;

    /* A payment of nothing would add to `samples` for free. */
    if (e->event.tag != market_step_Settled || paid->amount == 0)
        return;
    coa_table_ensure(&r->deals,
                     &(struct reputation_deal){e->lot, paid->payer, paid->payee, paid->amount});
    coa_table_ensure(&r->deals,
                     &(struct reputation_deal){e->lot, paid->payee, paid->payer, paid->amount});
    coa_table_trim(&r->deals, SOCIETY_KEYS_MAX);
    ratings_retry(r, s, &e->lot);
}

void reputation_ratings_hear(struct reputation_machine *r, struct span *s,
                             const struct span_datum *d, bool new_signer)
{
    const struct mk_evidence_pointer *p = &d->commit->pointer;
    const struct voice_rating *said;

    if (new_signer)
        ratings_retry(r, s, NULL);
    if (d->role == SPAN_MARKET && d->value != NULL) {
        ratings_hear_market(r, s, d->value);
    } else if ((said = society_hear(&r->heard, VOICE_RATINGS, d)) != NULL) {
        const struct reputation_rating x = {p->member, said->rated, said->lot, said->value_bps, *p};

        if (!ratings_count(r, s, &x))
            coa_table_ensure(&r->waiting, &x);
        society_trim_waiting(&r->waiting, s, &x.rater);
    }
}

void reputation_ratings_forget(struct reputation_machine *r, const struct mk_member_id *member)
{
    society_forget(&r->waiting, member);
    society_forget(&r->edges, member);
    for (size_t i = 0; i < r->edges.n;) {
        const struct reputation_regard *first = coa_table_at(&r->edges, i);
        const struct reputation_regard of_it = {first->rater, *member};

        coa_table_remove(&r->edges, &of_it);
        i = coa_table_range(&r->edges, &of_it.rater, sizeof of_it.rater).end;
    }
}

/* The place of a present member among the subjects. */
static bool ratings_place(const struct reputation_machine *r, size_t *ret, const struct span *s,
                          struct mk_member_id member)
{
    struct coa_range found = coa_table_range(&r->subjects, &member, sizeof member);

    *ret = found.first;
    return found.first < found.end && reputation_present(r, s, &member);
}

void reputation_ratings_trust(struct reputation_machine *r, uint16_t *ret_scores,
                              const struct span *s)
{
    struct reputation_edge *edges = mk_alloc((r->edges.n + 1) * sizeof *edges);
    struct reputation_graph g = {r->subjects.n, .edges = edges};
    uint64_t trust[REPUTATION_SUBJECTS_MAX];
    size_t from, to;

    for (size_t i = 0; i < r->content.seeds.n; i++)
        if (ratings_place(r, &to, s, mk_member_id_of(&r->content.seeds.v[i])))
            g.seeds[to] = 1;
    for (size_t i = 0; i < r->edges.n; i++) {
        struct reputation_regard *x = coa_table_at(&r->edges, i);

        x->weight = (uint64_t)society_fade(x->weight, 1, r->content.half_life) + x->round_weight;
        x->round_weight = 0;
        if (ratings_place(r, &from, s, x->rater) && ratings_place(r, &to, s, x->rated))
            edges[g.n_edges++] = (struct reputation_edge){from, to, x->weight};
    }
    reputation_trust(trust, ret_scores, &g, r->content.seed_bps);
    mk_free(edges);
}
