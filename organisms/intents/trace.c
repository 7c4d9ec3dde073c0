/* trace.c - finds out what became of routed legs (targets.h).
 *
 *     the router's route -> offer's legs -> atelier's block -> relay's proposer -> tally
 *
 * No state machine records a loss: a leg is lost where one of these has ended its slot without it.
 */
#include "atelier/atelier.h"
#include "intents/targets.h"
#include "lattice/tool.h"

#include <coalition/bind.h>
#include <mosaik/feed.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define TRACE_POLL_MS 300u
#define PROPOSER_SLOTS 3u /* after so many more, a block that no proposer took is given up */

struct tracer {
    struct intents_trace *trace;
    struct mk_arena *arena;
    struct mk_bond *bonds[COA_LATTICE_ORGANISMS];
    struct lattice_route route;
    struct mk_fault fault;
};

static uint32_t trace_left_ms(const struct tracer *x)
{
    return (uint32_t)mk_max(mk_sub_sat(x->trace->deadline_ns, mk_now(x->trace->tool->loop)) / MK_MS,
                            1);
}

/* --- reading ---------------------------------------------------------------------------------- */

static int trace_bind(struct tracer *x, enum lattice_organism o)
{
    const struct coa_tool *t = x->trace->tool;
    struct coa_organism_ids ids;
    struct coa_component c;
    int rv;

    if (x->bonds[o] != NULL)
        return 0;
    coa_organism_file_ids(x->trace->lattice->organisms[o], &ids);
    rv = coa_file_component(&c, t->coalition, MK_HEX(&ids.stable_id), x->arena, &x->fault);
    if (rv == 0)
        rv = mk_bond_open(t->network, &x->bonds[o], &c.reference, &x->fault);
    return rv != 0 ? rv : mk_bond_wait(x->bonds[o], trace_left_ms(x), &x->fault);
}

static int trace_report(struct tracer *x, struct lattice_report *ret, enum lattice_organism o,
                        uint64_t slot)
{
    const int rv = trace_bind(x, o);

    return rv != 0
               ? rv
               : lattice_report_wait(x->bonds[o], ret, slot, trace_left_ms(x), x->arena, &x->fault);
}

static int trace_next(struct tracer *x, void *ret, struct mk_feed *feed, const struct mk_type *type)
{
    struct mk_bytes item = {0};
    uint64_t index;
    const int rv = mk_feed_next_wait(feed, &item, &index, trace_left_ms(x), x->arena, &x->fault);

    return rv != 0 ? rv : mk_decode(ret, type, item, x->arena, &x->fault);
}

/* A lattice that skips the slot gets the legs with its next route. */
static int trace_read_route(struct tracer *x)
{
    const struct society_at at = x->trace->at;
    struct mk_feed *feed;
    int rv;

    mk_feed_open(x->trace->router, &feed, lattice_route_evidence.spec, NULL, NULL, NULL);
    do {
        rv = trace_next(x, &x->route, feed, &lattice_route_type);
    } while (rv == 0 && (x->route.slot < at.slot ||
                         memcmp(&x->route.target, &at.member, sizeof at.member) != 0));
    mk_feed_close(feed);
    if (rv == MK_ETIMEDOUT)
        mk_fault(&x->fault, rv,
                 "the router has not closed slot %" PRIu64
                 " of %s: it waits for that lattice's next pool",
                 at.slot, x->trace->lattice->config.name.p);
    return rv;
}

/* Gives offer's legs of the slot, or of the first later one. */
static int trace_read_routed(struct tracer *x, struct offer_routed *ret)
{
    struct mk_feed *feed;
    int rv = trace_bind(x, LATTICE_OFFER);

    if (rv != 0)
        return rv;
    mk_feed_open(x->bonds[LATTICE_OFFER], &feed, offer_routed_evidence.spec, NULL, NULL, NULL);
    do {
        rv = trace_next(x, ret, feed, &offer_routed_type);
    } while (rv == 0 && ret->slot < x->route.slot);
    mk_feed_close(feed);
    return rv;
}

static int trace_read_candidate(struct tracer *x, struct atelier_candidate *ret)
{
    struct mk_feed *feed;
    struct mk_feed_cursor cursor;
    bool first = true;
    int rv;

    mk_feed_open(x->bonds[LATTICE_ATELIER], &feed, atelier_evidence.spec, NULL, NULL, NULL);
    while ((rv = trace_next(x, ret, feed, &atelier_candidate_type)) == 0 &&
           ret->slot < x->route.slot)
        first = false;
    if (rv == 0 && first && ret->slot > x->route.slot && mk_feed_cursor(feed, &cursor) &&
        cursor.index > 1)
        rv = mk_fault(&x->fault, MK_ENOTFOUND, "atelier no longer retains the slot");
    mk_feed_close(feed);
    return rv;
}

/* --- deciding --------------------------------------------------------------------------------- */

static bool trace_offer_names_router(const struct tracer *x, const struct offer_content *offer)
{
    struct mk_bond_status router;

    mk_bond_status(x->trace->router, &router);
    for (size_t i = 0; i < offer->routers.n; i++) {
        if (mk_id_eq(&offer->routers.v[i].stable_id, &router.stable_id))
            return true;
    }
    return false;
}

/* Why the leg never reached atelier; NULL: it did, or offer does not tell. */
static const char *trace_why_not_offered(struct tracer *x, const struct lattice_leg *leg)
{
    const struct offer_content *offer = intents_target_offer(x->trace->lattice);
    struct offer_routed routed = {0};

    if (!trace_offer_names_router(x, offer))
        return "the lattice's offer does not name this router in `routers`";
    if (leg->fill_deadline < lattice_time_ms(&offer->clock, x->route.slot, 0))
        return "its fill_deadline passed before the slot";
    if (trace_read_routed(x, &routed) != 0)
        return NULL;
    if (routed.slot != x->route.slot)
        return "offer skipped the slot";
    for (size_t i = 0; i < routed.legs.n; i++) {
        if (mk_bytes_eq(routed.legs.v[i].tx, leg->tx))
            return NULL;
    }
    return routed.routes.n < offer->routers.n ? "its route came after the auction had closed"
                                              : "other routers' legs filled the slot";
}

static const char *trace_why_left_out(struct tracer *x, const struct lattice_leg *leg,
                                      const struct atelier_candidate *c)
{
    const char *why;
    struct evm_tx tx;

    if (evm_tx_decode(&tx, NULL, leg->tx, NULL) == 0 &&
        tx.chain_id != x->trace->lattice->config.chain_id)
        return "it is signed for another chain";
    if (c->slot != x->route.slot)
        return "atelier skipped the slot";
    if (c->cause.tag != lattice_cause_Done && c->cause.tag != lattice_cause_NoInput)
        return mk_arena_printf(x->arena, "atelier built no block in time (%s)",
                               lattice_cause_name(c->cause.tag));
    why = trace_why_not_offered(x, leg);
    return why != NULL ? why
                       : "atelier left it out: check its nonce, its fee and the account's balance";
}

static bool trace_is_in_block(const struct atelier_candidate *c, const struct intents_outcome *leg)
{
    for (size_t i = 0; c->slot == leg->slot && i < c->orders.n; i++) {
        if (memcmp(&c->orders.v[i].tx, &leg->tx, sizeof leg->tx) == 0)
            return c->cause.tag == lattice_cause_Done;
    }
    return false;
}

static void trace_say(struct intents_outcome *io, enum intents_state state, const char *reason)
{
    io->state = state;
    io->reason = mk_str_of(reason);
}

static void trace_say_pending(struct tracer *x, struct intents_outcome *io, enum lattice_organism o,
                              const struct lattice_report *r)
{
    trace_say(io, INTENTS_PENDING,
              mk_arena_printf(x->arena, "%s: %.*s", COA_LATTICE_ORGANISM_NAMES[o], (int)r->text.n,
                              r->text.p));
}

/* The lattice's own progress decides when the proposer is late, since our clock may be wrong. */
static int trace_follow_block(struct tracer *x, struct intents_outcome *io, uint64_t number)
{
    struct lattice_report later = {0}, relay = {0}, tally = {0};
    int rv = trace_report(x, &later, LATTICE_ATELIER, io->slot + PROPOSER_SLOTS);

    if (rv == 0)
        rv = trace_report(x, &relay, LATTICE_RELAY, io->slot);
    if (rv == 0 && relay.cause.some)
        rv = trace_report(x, &tally, LATTICE_TALLY, io->slot);
    if (rv != 0)
        return rv;
    if (tally.cause.some)
        trace_say(io, INTENTS_LANDED, mk_arena_printf(x->arena, "in block %" PRIu64, number));
    else if (relay.cause.some)
        trace_say_pending(x, io, LATTICE_TALLY, &tally);
    else if (later.cause.some)
        trace_say(io, INTENTS_LOST, "no proposer has acknowledged its block");
    else
        trace_say_pending(x, io, LATTICE_RELAY, &relay);
    return 0;
}

static bool trace_pause(const struct tracer *x)
{
    return x->trace->waits && trace_left_ms(x) > 4 * TRACE_POLL_MS &&
           coa_tool_pause(x->trace->tool, TRACE_POLL_MS);
}

static int trace_follow_leg(struct tracer *x, struct intents_outcome *io,
                            const struct lattice_leg *leg)
{
    struct atelier_candidate c = {0};
    struct lattice_report r = {0};
    int rv;

    while ((rv = trace_report(x, &r, LATTICE_ATELIER, io->slot)) == 0 && !r.cause.some) {
        trace_say_pending(x, io, LATTICE_ATELIER, &r);
        if (!trace_pause(x))
            return 0;
    }
    if (rv == 0)
        rv = trace_read_candidate(x, &c);
    if (rv == 0 && !trace_is_in_block(&c, io))
        trace_say(io, INTENTS_LOST, trace_why_left_out(x, leg, &c));
    if (rv != 0 || io->state == INTENTS_LOST)
        return rv;
    do {
        rv = trace_follow_block(x, io, c.number);
    } while (rv == 0 && io->state == INTENTS_PENDING && trace_pause(x));
    return rv;
}

int intents_trace(struct intents_trace *io, struct mk_fault *reterr)
{
    struct tracer x = {io, &io->tool->arena};
    const int rv = trace_read_route(&x);

    if (rv != 0)
        return mk_fault_from(reterr, rv, &x.fault, "%s", x.fault.text);
    for (size_t i = 0; i < x.route.legs.n && io->n_legs < INTENTS_LEGS_MAX; i++) {
        const struct lattice_leg *leg = &x.route.legs.v[i];
        struct intents_outcome o = {x.route.slot, evm_keccak(leg->tx)};

        if (!mk_id_eq(&leg->origin.intent, &io->intent))
            continue;
        if (trace_follow_leg(&x, &o, leg) != 0)
            trace_say(&o, INTENTS_PENDING, mk_arena_printf(x.arena, "not known: %s", x.fault.text));
        io->legs[io->n_legs++] = o;
    }
    for (size_t o = 0; o < COA_LATTICE_ORGANISMS; o++)
        mk_bond_close(x.bonds[o]);
    if (io->n_legs == 0)
        return mk_fault(reterr, MK_ENOTFOUND,
                        "the intent has no legs, or the router no longer retains their route");
    return 0;
}
