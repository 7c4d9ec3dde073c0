/* served.c - the rule `served`: how much of its grants' time a provider has logged (state.h).
 *
 * The module takes only disjoint logs within their grant, so their lengths can be added up, even
 * before the grant is observed. A grant is scored one window after its end, which leaves time for
 * the last log. */
#include "reputation/state.h"

#include "compute/compute.h"

#define GRANT_TABLE(F, S)                                    \
    F(S, mk_id, id)                                          \
    F(S, mk_member_id, provider)                             \
    F(S, mk_u64, from)                                       \
    F(S, mk_u64, to) /* 0: only logs were observed so far */ \
    F(S, mk_u64, used)                                       \
    F(S, mk_evidence_pointer, pointer)
MK_STRUCT_DECLARE(reputation_grant, GRANT_TABLE)
MK_STRUCT_DEFINE(reputation_grant, "ReputationGrant", GRANT_TABLE)

void reputation_served_init(struct reputation_machine *r)
{
    struct mk_evidence_surface *cited = r->rules.cited[SPAN_MARKET];

    cited[0].spec = &compute_surfaces[COMPUTE_GRANTS];
    cited[1].spec = &compute_surfaces[COMPUTE_LOGS];
    cited[2].spec = &compute_surfaces[COMPUTE_PROVIDERS];
    society_machine_table(&r->base, &r->grants, &reputation_grant_type, sizeof(struct mk_id));
}

static bool served_grant(struct reputation_machine *r, struct span *s,
                         const struct compute_grant *g, const struct mk_evidence_pointer *pointer)
{
    struct reputation_grant *row =
        coa_table_ensure(&r->grants, &(struct reputation_grant){g->request_id});

    *row = (struct reputation_grant){row->id,     g->provider, g->valid_from,
                                     g->valid_to, row->used,   *pointer};
    return span_open(s, MK_ID_BYTES(&row->id), mk_add_sat(g->valid_to, r->content.frame.window));
}

static void served_log(struct reputation_machine *r, const struct compute_log *log)
{
    const struct compute_usage *u = &log->usage;
    struct reputation_grant *row;

    if (log->end <= log->start ||
        (u->cpu_core_seconds == 0 && u->ram_mib_seconds == 0 && u->net_bytes == 0))
        return;
    row = coa_table_ensure(&r->grants, &(struct reputation_grant){log->grant_id});
    row->used = mk_add_sat(row->used, log->end - log->start);
}

static void served_card(struct reputation_machine *r, const struct compute_card *card)
{
    struct mk_member_id provider = compute_party_id(&card->operator);

    reputation_add_signer(r, &provider, &card->operator);
}

bool reputation_served_hear(struct reputation_machine *r, struct span *s,
                            const struct span_datum *d)
{
    const void *value = d->value;
    const struct mk_type *type = value != NULL ? d->commit->spec->value : NULL;
    bool fits = true;

    if (type == &compute_grant_type)
        fits = served_grant(r, s, value, &d->commit->pointer);
    else if (type == &compute_log_type)
        served_log(r, value);
    else if (type == &compute_card_type)
        served_card(r, value);
    coa_table_trim(&r->grants, SOCIETY_KEYS_MAX);
    return fits;
}

void reputation_served_end(struct reputation_machine *r, struct span *s, struct mk_bytes grant)
{
    const struct reputation_grant *g =
        grant.n == sizeof g->id ? coa_table_find(&r->grants, grant.p) : NULL;

    if (g == NULL)
        return;
    if (g->from < g->to)
        reputation_sample(r, s, &g->provider, reputation_served(g->from, g->to, g->used), 1,
                          &g->pointer);
    coa_table_remove(&r->grants, g);
}
