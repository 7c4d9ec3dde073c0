/* sales.c - from a lot of the market to its coupons (state.h).
 *
 * A lot sells coupons if the broker's operator posted it and its `about` is the broker's
 * deployment. Otherwise two keys of one owner could sell coupons to each other. */
#include "broker/state.h"

#include <mosaik/handover.h>
#include <internal/apply.h>

static struct broker_purchase *sales_find(const struct broker_machine *m, const struct mk_id *lot,
                                          const struct mk_peer *buyer)
{
    return coa_table_find(&m->purchases, &(struct broker_purchase){*lot, *buyer});
}

bool broker_sells(const struct market_posted *lot, const struct mk_peer *operator_,
                  const struct mk_id *deployment)
{
    return !lot->reverse && mk_peer_eq(&lot->poster, operator_) &&
           mk_id_eq(&lot->about, deployment);
}

static bool sales_is_ours(const struct mk_apply *a, const struct market_posted *p)
{
    const struct mk_opt_peer present = mk_apply_operator(a);

    return present.some && broker_sells(p, &present.v, mk_apply_deployment(a));
}

static void sales_cleared(struct broker_machine *m, const struct mk_id *lot,
                          struct market_awards awards)
{
    if (coa_table_find(&m->lots, lot) == NULL)
        return;
    coa_table_remove(&m->lots, lot);
    for (size_t i = 0; i < awards.n; i++) {
        const struct market_award *won = &awards.v[i];

        coa_table_ensure(&m->purchases, &(struct broker_purchase){*lot, won->peer, won->quantity,
                                                                  won->pays, won->pays == 0});
    }
    coa_table_trim(&m->purchases, SOCIETY_KEYS_MAX);
}

void broker_observe_market(struct broker_machine *m, struct mk_apply *a, const struct span_datum *d,
                           struct mk_arena *arena)
{
    struct broker_purchase *p;
    struct market_event e;

    if (mk_decode(&e, &market_event_type, d->commit->payload, arena, NULL) != 0)
        return;
    switch ((enum market_step_tag)e.event.tag) {
    case market_step_Posted:
        if (sales_is_ours(a, &e.event.u.posted))
            coa_table_put(&m->lots, &e.lot);
        /* A market holds more than SPAN_CASES_MAX lots once its operator uses the reserve. */
        coa_table_trim(&m->lots, m->base.machine.revision > 0 ? SOCIETY_KEYS_MAX : SPAN_CASES_MAX);
        break;
    case market_step_Cleared:
        sales_cleared(m, &e.lot, e.event.u.cleared.awards);
        break;
    case market_step_Settled:
        p = sales_find(m, &e.lot, &e.event.u.settled.payer);
        if (p != NULL)
            p->paid = true;
        break;
    case market_step_Failed:
        coa_table_remove(&m->purchases, &(struct broker_purchase){e.lot, e.event.u.failed.payer});
        break;
    }
}

static int sales_deliver(struct mk_apply *a, const struct broker_purchase *p)
{
    struct mk_bytes mint;

    if (mk_stream_get(mk_apply_surfaces(a), BROKER_MINT, p->minted, &mint) != 0)
        return mk_refuse(
            a, "issued: these coupons were minted so long ago that they are no longer kept");
    mk_answer(a, mint);
    return 0;
}

static int sales_issue(struct broker_machine *m, const struct span *s, struct mk_apply *a,
                       const struct broker_issue *issue)
{
    const struct mk_id id =
        lattice_record_id("broker", mk_apply_deployment(a), &broker_issue_type, issue);
    const struct broker_purchase *found = sales_find(m, &issue->lot, &issue->peer);
    struct broker_purchase p;
    struct mk_bytes mint;

    if (found == NULL || !found->paid)
        return mk_refuse(a, "unpaid: the broker has not seen this peer win and pay for that lot");
    if (lattice_record_verify("broker", mk_apply_deployment(a), &broker_issue_type, issue) != 0)
        return mk_refuse(a, "signature: it is not that peer's");
    p = *found;
    if (p.issue.some && !mk_id_eq(&p.issue.v, &id))
        return mk_refuse(a, "issued: the coupons of this purchase were collected before");
    /* Once `mint` has lost them, the same points are minted again, which gives the same coupons. */
    if (p.minted > 0 && (m->base.machine.revision == 0 ||
                         mk_stream_get(mk_apply_surfaces(a), BROKER_MINT, p.minted, &mint) == 0))
        return sales_deliver(a, &p);
    if (span_now(s) < p.due_ms)
        return 0; /* the workers have the job */
    if (issue->blinded.n != p.quantity || !broker_points_valid(issue->blinded))
        return mk_refuse(a, "blinded: expected %u points of ristretto255", p.quantity);
    p.issue = (struct mk_opt_id){true, id};
    p.blinded = issue->blinded;
    p.due_ms = mk_add_sat(span_now(s), m->content.frame.window);
    coa_table_put(&m->purchases, &p);
    society_publish(a, BROKER_JOBS,
                    &(struct broker_job){0, p.due_ms, {broker_work_Issue, .u.issue = *issue}});
    return 0;
}

static int sales_mint(struct broker_machine *m, struct mk_apply *a, struct broker_mint *mint)
{
    const struct broker_purchase *found = sales_find(m, &mint->lot, &mint->to);
    struct broker_totals *totals = &m->progress.totals;
    struct broker_purchase p;
    bool again;

    if (broker_seat_of(&m->content, mk_apply_sender(a)) == m->content.workers.n)
        return mk_refuse(a, "sender: only a worker mints");
    if (found == NULL || !found->issue.some)
        return mk_refuse(a, "lot: no Issue waits for these coupons");
    if (found->minted > 0 && found->blinded.n == 0)
        return 0; /* another worker was faster */
    if (!broker_mint_verify(&m->content.mint, found->blinded, mint))
        return mk_refuse(a, "proof: these points were not evaluated with the content's mint");
    society_publish(a, BROKER_MINT, mint);
    p = *found;
    again = p.minted > 0;
    p.minted = mint->seq;
    p.blinded.n = 0;
    coa_table_put(&m->purchases, &p);
    if (again)
        return 0;
    totals->sold += p.quantity;
    totals->prepaid_microusd = mk_add_sat(totals->prepaid_microusd, p.microusd);
    broker_publish_books(m, a);
    return 0;
}

int broker_apply(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                 struct mk_bytes command)
{
    struct broker_machine *m = SOCIETY_OF(machine, broker_machine);
    struct broker_command c;
    struct mk_fault fault;

    if (mk_decode(&c, &broker_command_type, command, mk_apply_arena(a), &fault) != 0)
        return mk_refuse_for(a, mk_cause_of_undecoded(&fault), "command: %.140s", fault.text);
    if (c.tag == broker_command_Issue)
        return sales_issue(m, s, a, &c.u.issue);
    return sales_mint(m, a, &c.u.mint);
}
