/* round.c - one Clear: finds who may take part, runs the auction, and writes its results. */
#include "compute/auction.h"
#include "compute/state.h"

#include <inttypes.h>

static bool round_seller(const struct compute *c, struct compute_seller *ret, struct mk_apply *a,
                         const struct compute_account *p)
{
    uint16_t score =
        p->score.valid_until_ms > c->progress.time_ms ? p->score.score_bps : COMPUTE_SCORE_DEFAULT;
    const struct compute_card *card;
    struct mk_id id = compute_provider_id(&p->key);
    uint32_t longest;

    /* Even the default score needs a proof, or a leader could hide a bad score by omitting it. */
    if (compute_uses_scores(c) && (p->proven_ms == 0 || score < c->content.reputation_floor_bps))
        return false;
    if (!compute_fresh(c, p) || (card = mk_apply_get(a, COMPUTE_PROVIDERS, &id)) == NULL)
        return false;
    longest = c->machine.revision >= 1 ? compute_card_max_duration(card) : UINT32_MAX;
    if (longest == 0)
        return false;
    /* A card may shrink below what was granted under an earlier one. */
    *ret = (struct compute_seller){
        card,
        mk_sub_sat(card->capabilities.max_cpu_millicores, p->held_millicores),
        mk_sub_sat(card->capabilities.max_ram_mib, p->held_ram_mib),
        p->registration,
        score,
        longest};
    return true;
}

/* It names no way in and no price, as `compute register` posts it without options. */
static bool round_is_blank(const struct compute_card *card)
{
    for (size_t i = 0; i < card->declared_rates.n; i++)
        if (card->declared_rates.v[i].core_hour_microusd > 0 ||
            card->declared_rates.v[i].gib_hour_microusd > 0)
            return false;
    return card->schemes.n == 0;
}

static bool round_distrusts(const struct compute_buyer *b, const struct compute_seller *s)
{
    const struct compute *c = b->context;

    switch (compute_record_of(c, &compute_entry_of(c, b->id)->requester, &s->card->operator)) {
    case COMPUTE_RECORD_UNSERVED:
        return true;
    case COMPUTE_RECORD_PENDING:
        return round_is_blank(s->card);
    case COMPUTE_RECORD_CLEAN:
        break;
    }
    return false;
}

static struct compute_buyer round_buyer(const struct compute *c, const struct compute_waiting *w)
{
    const struct compute_entry *e = compute_entry_of(c, &w->id);

    return (struct compute_buyer){&e->job.id,
                                  &e->workload,
                                  e->duration_sec,
                                  .needs = &w->needs,
                                  .distrusts = w->needs.avoid_unserved ? round_distrusts : NULL,
                                  .context = c};
}

static void round_grant(struct compute *c, struct mk_apply *a, const struct compute_buyer *b)
{
    struct compute_entry *e = compute_entry_of(c, b->id);
    const struct compute_card *card = b->winner->card;
    mk_u128_d cost = compute_cost(b->rate, b->workload, b->duration_sec);
    uint64_t length = compute_units(b->duration_sec * 1000ull, compute_unit_ms(&c->content.clock));
    struct compute_grant grant = {.request_id = *b->id,
                                  .provider = mk_member_id_of(&card->provider_id),
                                  .bearer_pointer = card->reply,
                                  .content_hash = e->content_hash,
                                  .valid_from = c->progress.now,
                                  .valid_to = c->progress.now + length,
                                  .expected_mrtd = b->workload->mrtd};

    e->job.provider_key = card->operator;
    e->job.cost_microusd = cost < UINT64_MAX ? (uint64_t)cost : UINT64_MAX;
    e->job.valid_from = e->job.logged_to = grant.valid_from;
    e->job.valid_to = grant.valid_to;
    compute_job_move(c, e, compute_phase_Granted);
    mk_apply_set(a, COMPUTE_GRANTS, b->id, &grant);
}

static void round_record(const struct compute *c, struct mk_apply *a, const struct compute_buyer *b)
{
    const struct compute_card *card = b->winner->card;
    struct compute_clearing record = {.round = c->progress.round,
                                      .request_id = *b->id,
                                      .winning_provider = mk_member_id_of(&card->provider_id),
                                      .clearing_rate_microusd = b->rate->core_hour_microusd,
                                      .tdx_required = b->workload->tdx};
    struct mk_bytes stored = {0};

    if (b->workload->region.some)
        record.region = b->workload->region.v;
    else if (card->capabilities.regions.n > 0)
        record.region = card->capabilities.regions.v[0];
    mk_map_get(mk_apply_surfaces(a), COMPUTE_PROVIDERS, MK_ID_BYTES(&card->provider_id), &stored);
    record.evidence = mk_hash(stored);
    mk_apply_append(a, COMPUTE_CLEARINGS, &record);
}

static void round_run(struct compute *c, struct mk_apply *a)
{
    struct mk_arena *arena = mk_apply_arena(a);
    struct compute_seller *sellers = mk_arena_take(arena, (c->accounts.n + 1) * sizeof *sellers);
    struct compute_buyer *buyers = mk_arena_take(arena, c->n_open * sizeof *buyers);
    size_t n_sellers = 0, n_buyers = 0, won;

    for (size_t i = 0; i < c->accounts.n; i++)
        if (round_seller(c, &sellers[n_sellers], a, compute_account_at(c, i)))
            n_sellers++;
    for (const struct compute_waiting *w = coa_table_oldest(&c->waiting); w != NULL;
         w = coa_table_newer(w))
        buyers[n_buyers++] = round_buyer(c, w);
    won = compute_auction(c->content.clearing.tag, sellers, n_sellers, buyers, n_buyers,
                          COMPUTE_ROUND_MAX);
    for (size_t i = 0; i < n_buyers; i++) {
        if (buyers[i].winner != NULL) {
            round_grant(c, a, &buyers[i]);
            round_record(c, a, &buyers[i]);
        }
    }
    c->progress.changed = won == COMPUTE_ROUND_MAX;
}

int compute_round(struct compute *c, struct mk_apply *a, uint64_t round)
{
    if (round != c->progress.round + 1)
        return mk_refuse(a, "round: the next one is %" PRIu64, c->progress.round + 1);
    c->progress.round = round;
    if (compute_round_due(c))
        round_run(c, a);
    return 0;
}
