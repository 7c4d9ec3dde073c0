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
        longest,
        compute_attestation_of(c, a, card)};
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

static bool round_is_proven(const struct compute_buyer *b, const struct compute_seller *s)
{
    return s->verified != NULL && compute_can_run(s->verified, b->workload,
                                                  &compute_entry_of(b->context, b->id)->registers);
}

static struct compute_buyer round_buyer(const struct compute *c, const struct compute_waiting *w)
{
    const struct compute_entry *e = compute_entry_of(c, &w->id);
    const bool needs_proof = c->machine.revision >= 1 && compute_asks_tdx(&e->workload);

    return (struct compute_buyer){&e->job.id,
                                  &e->workload,
                                  e->duration_sec,
                                  .needs = &w->needs,
                                  .distrusts = w->needs.avoid_unserved ? round_distrusts : NULL,
                                  .context = c,
                                  .admits = needs_proof ? round_is_proven : NULL,
                                  .limits = e->limits};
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

/* --- who need not be asked again -------------------------------------------------------------- */

void compute_round_note(struct compute *c, const struct compute_entry *e)
{
    struct compute_refused *r = &c->refused;

    if (!r->has_newer)
        *r = (struct compute_refused){r->sellers, true, {e->requester, e->job.id}};
    else if (mk_id_eq(&r->newer.id, &e->job.id))
        r->sellers = MK_ZERO_ID; /* it was forgotten and has come again, behind others */
}

/* A registration and a time name one card. */
static struct mk_id round_hash(const struct compute_seller *sellers, size_t n)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    for (const struct compute_seller *s = sellers; s < sellers + n; s++) {
        const uint64_t terms[] = {s->registration, s->card->refreshed_at, s->free_millicores,
                                  s->free_ram_mib, s->score_bps,          s->max_duration_sec};

        mk_hasher_put(&h, terms, sizeof terms);
        if (s->verified != NULL)
            mk_hasher_put(&h, &s->verified->evidence, sizeof s->verified->evidence);
    }
    return mk_hasher_end(&h);
}

/** The oldest request that these sellers may serve, or NULL. */
static const struct compute_waiting *round_first(const struct compute *c,
                                                 const struct compute_seller *sellers, size_t n)
{
    const struct mk_id hash = round_hash(sellers, n);
    const struct compute_waiting *newer = coa_table_find(&c->waiting, &c->refused.newer);

    if (n == 0)
        return NULL;
    if (!mk_id_eq(&hash, &c->refused.sellers) || (c->refused.has_newer && newer == NULL))
        return coa_table_oldest(&c->waiting);
    return c->refused.has_newer ? newer : NULL;
}

/* --- the round -------------------------------------------------------------------------------- */

static void round_run(struct compute *c, struct mk_apply *a)
{
    struct mk_arena *arena = mk_apply_arena(a);
    struct compute_seller *sellers = mk_arena_take(arena, (c->accounts.n + 1) * sizeof *sellers);
    const struct compute_waiting *first;
    struct compute_buyer *buyers;
    size_t n_sellers = 0, n_buyers = 0, won;

    for (size_t i = 0; i < c->accounts.n; i++)
        if (round_seller(c, &sellers[n_sellers], a, compute_account_at(c, i)))
            n_sellers++;
    first = round_first(c, sellers, n_sellers);
    for (const struct compute_waiting *w = first; w != NULL; w = coa_table_newer(w))
        n_buyers++;
    buyers = mk_arena_take(arena, (n_buyers + 1) * sizeof *buyers);
    for (size_t i = 0; i < n_buyers; i++, first = coa_table_newer(first))
        buyers[i] = round_buyer(c, first);
    won = compute_auction(c->content.clearing.tag, sellers, n_sellers, buyers, n_buyers,
                          COMPUTE_ROUND_MAX);
    for (size_t i = 0; i < n_buyers; i++) {
        if (buyers[i].winner != NULL) {
            round_grant(c, a, &buyers[i]);
            round_record(c, a, &buyers[i]);
        }
    }
    c->progress.changed = won == COMPUTE_ROUND_MAX;
    c->refused =
        (struct compute_refused){c->progress.changed ? MK_ZERO_ID : round_hash(sellers, n_sellers)};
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
