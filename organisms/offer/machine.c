/* machine.c - offer's rules. Bids are taken between stages 0 and 1. Then the committee opens all
 * prices, and after that the highest bid's bundle. */
#include "offer/internal.h"

#include <internal/libc.h>
#include <internal/member_cap.h>

#include <inttypes.h>
#include <stdlib.h>

#define SPOILED_MAX 3u /* winners whose bundle does not open give way to the next so often */
#define SEARCHERS_MAX (4 * OFFER_BIDS_MAX) /* of a slot, with those who have withdrawn */

MK_STRUCT_DEFINE(offer_standing, "OfferStanding", OFFER_STANDING_TABLE)

#define OFFER_OF(m) mk_container_of(m, struct offer, base)

static struct offer_standing *machine_at(const struct offer *m, size_t i)
{
    return coa_table_at(&m->bids, i);
}

static struct offer_standing *machine_find(const struct offer *m, const struct mk_peer *searcher)
{
    return coa_table_find(&m->bids, searcher);
}

static size_t machine_count(const struct offer *m)
{
    size_t n = 0;

    for (size_t i = 0; i < m->bids.n; i++)
        n += machine_at(m, i)->sealed.some;
    return n;
}

/* Each kind has `max_bids` to itself, so that anonymous senders cannot crowd out the others. */
static size_t machine_count_direct(const struct offer *m)
{
    return machine_count(m) - offer_pool_count(m);
}

static struct lattice_label machine_label(const struct offer *m, uint8_t kind,
                                          const struct mk_peer *searcher)
{
    return (struct lattice_label){m->base.deployment, kind, m->base.slot, *searcher};
}

/* --- bidding ---------------------------------------------------------------------------------- */

static int machine_check_sealed(const struct offer *m, struct mk_apply *a,
                                const struct offer_bid *b, uint8_t kind)
{
    const struct lattice_label label = machine_label(m, kind, &b->peer);
    const bool price = kind == LATTICE_PRICE;
    const struct mk_bytes sealed = price ? b->sealed.v.price : b->sealed.v.bundle;
    const size_t due = (price ? OFFER_PRICE_LEN : m->content.bundle_bytes) + LATTICE_SEAL_MORE;
    const char *field = price ? "price" : "bundle";

    if (sealed.n != due)
        return mk_refuse(a, "%s: %zu bytes, %zu are due", field, sealed.n, due);
    return lattice_sealed_check(&label, sealed)
               ? 0
               : mk_refuse(a, "%s: not sealed by its sender", field);
}

static int machine_bid(struct offer *m, struct mk_apply *a, const struct offer_bid *b)
{
    const struct offer_standing *known = machine_find(m, &b->peer);
    const size_t others = machine_count_direct(m) - (known != NULL && known->sealed.some);
    int rv;

    if (b->slot == m->base.slot && m->base.stages > OFFER_STAGE_CLOSE) {
        mk_refuse(a, "slot: %" PRIu64 " is closed", b->slot);
        return MK_ESTALE;
    }
    rv = lattice_check_slot(&m->base, a, b->slot);
    if (rv == 0)
        rv = lattice_check_signed(&m->base, a, &offer_bid_type, b);
    /* A few invented bidders with spoiled bundles would end every auction. */
    if (rv == 0 && m->base.state.machine.revision >= 3)
        rv = mk_cap_admit_own_key(a, &b->peer);
    if (rv != 0)
        return rv;
    if (known != NULL && b->version <= known->version)
        return mk_refuse(a, "version: %" PRIu64 " is known", known->version);
    if (others >= m->content.max_bids || (known == NULL && m->bids.n >= SEARCHERS_MAX))
        return mk_refuse(a, "bid: the slot is full");
    if (b->sealed.some && (machine_check_sealed(m, a, b, LATTICE_PRICE) != 0 ||
                           machine_check_sealed(m, a, b, LATTICE_BUNDLE) != 0))
        return MK_EREFUSED;
    coa_table_put(&m->bids,
                  &(struct offer_standing){b->peer, b->version,
                                           offer_bid_id(&m->base.deployment, b), b->sealed});
    m->taken += b->sealed.some;
    return 0;
}

/* --- closing ---------------------------------------------------------------------------------- */

static int machine_entry_order(const void *a, const void *b)
{
    return mk_id_cmp(&((const struct offer_entry *)a)->bid, &((const struct offer_entry *)b)->bid);
}

static struct offer_entries machine_publish_bids(struct offer *m, struct mk_apply *a)
{
    struct offer_entry *v = mk_arena_take(mk_apply_arena(a), (m->bids.n + 1) * sizeof *v);
    struct offer_bids all = {m->base.slot, {v, 0}};

    for (size_t i = 0; i < m->bids.n; i++) {
        const struct offer_standing *s = machine_at(m, i);

        if (s->sealed.some)
            v[all.bids.n++] =
                (struct offer_entry){s->bid, s->searcher, mk_hash(s->sealed.v.bundle)};
    }
    mk_sort(v, all.bids.n, sizeof *v, machine_entry_order);
    mk_apply_append(a, OFFER_BIDS, &all);
    return all.bids;
}

static void machine_finish(struct offer *m, struct mk_apply *a, enum lattice_cause_tag cause,
                           const struct offer_winner *winner)
{
    struct offer_outcome outcome = {m->base.slot, {cause}, (uint16_t)machine_count(m)};

    offer_routes_publish(m, a);
    if (winner != NULL)
        outcome.winner = (struct offer_opt_winner){true, *winner};
    lattice_finish(&m->base, a, &outcome);
    coa_table_clear(&m->bids);
    lattice_opening_clear(&m->opening);
    m->spoiled = 0;
}

static void machine_abandon(struct lattice_machine *base, struct mk_apply *a,
                            enum lattice_cause_tag cause)
{
    if (base->stages <= OFFER_STAGE_CLOSE)
        machine_publish_bids(OFFER_OF(base), a);
    machine_finish(OFFER_OF(base), a, cause, NULL);
}

static void machine_stage(struct lattice_machine *base, struct mk_apply *a, unsigned stage)
{
    struct offer *m = OFFER_OF(base);
    struct offer_entries bids;

    if (stage != OFFER_STAGE_CLOSE)
        return;
    offer_routes_publish(m, a);
    bids = machine_publish_bids(m, a);
    for (size_t i = 0; i < bids.n; i++) {
        const struct lattice_label label = machine_label(m, LATTICE_PRICE, &bids.v[i].searcher);

        lattice_opening_add(&m->opening, &label, machine_find(m, &label.who)->sealed.v.price);
    }
    if (bids.n == 0)
        machine_finish(m, a, lattice_cause_NoInput, NULL);
}

/* --- opening ---------------------------------------------------------------------------------- */

/** The highest of the opened bids, or NULL; lent until the command ends. */
static struct offer_winner *machine_highest(struct offer *m, struct mk_apply *a)
{
    struct offer_winner *v = mk_arena_take(mk_apply_arena(a), m->bids.n * sizeof *v);

    for (size_t i = 0; i < m->bids.n; i++)
        v[i] = (struct offer_winner){machine_at(m, i)->bid, machine_at(m, i)->searcher,
                                     machine_at(m, i)->offered};
    return offer_auction(&m->content, v, m->bids.n);
}

static void machine_ask_for_bundle(struct offer *m, struct mk_apply *a)
{
    const struct offer_winner *highest = machine_highest(m, a);
    struct lattice_label label;

    if (highest == NULL || m->spoiled > SPOILED_MAX) {
        machine_finish(m, a, lattice_cause_TooFew, NULL);
        return;
    }
    label = machine_label(m, LATTICE_BUNDLE, &highest->searcher);
    lattice_opening_clear(&m->opening);
    lattice_opening_add(&m->opening, &label, machine_find(m, &label.who)->sealed.v.bundle);
}

static void machine_read_prices(struct offer *m, struct mk_apply *a)
{
    for (size_t i = 0; i < m->opening.sealed.n; i++) {
        const struct lattice_label label = lattice_opening_label(&m->opening, i);
        const struct mk_bytes plain = lattice_opening_read(&m->opening, a, i);
        struct offer_standing *s = machine_find(m, &label.who);

        for (size_t at = plain.n; s != NULL && at-- > 0;)
            s->offered = s->offered << 8 | plain.p[at];
    }
    machine_ask_for_bundle(m, a);
}

static void machine_read_bundle(struct offer *m, struct mk_apply *a, struct offer_winner *highest)
{
    if (lattice_unpad(&highest->bundle, &offer_bundle_type, lattice_opening_read(&m->opening, a, 0),
                      mk_apply_arena(a)) == 0) {
        machine_finish(m, a, lattice_cause_Done, highest);
        return;
    }
    machine_find(m, &highest->searcher)->offered = 0;
    m->spoiled++;
    machine_ask_for_bundle(m, a);
}

static int machine_apply(struct lattice_machine *base, struct mk_apply *a, const void *command)
{
    const struct offer_command *c = command;
    struct offer *m = OFFER_OF(base);
    struct offer_winner *highest;
    int rv;

    if (c->tag == offer_command_Bid)
        return machine_bid(m, a, &c->u.bid);
    if (c->tag == offer_command_Route && offer_pool_is_source(m, &c->u.route.route))
        return offer_pool_take(m, a, &c->u.route.route);
    if (c->tag == offer_command_Route)
        return offer_routes_take(m, a, &c->u.route.route);
    rv = lattice_opening_take(&m->opening, a, &c->u.shares);
    if (rv != 0 || !lattice_opening_complete(&m->opening))
        return rv;
    highest = machine_highest(m, a);
    if (highest == NULL)
        machine_read_prices(m, a);
    else
        machine_read_bundle(m, a, highest);
    return 0;
}

static void machine_describe(const struct lattice_machine *base, struct mk_buf *text, uint64_t slot,
                             const void *item)
{
    const struct offer_outcome *o = item;
    char hex[MK_ID_HEX];

    (void)slot;
    if (o == NULL && base->stages <= OFFER_STAGE_CLOSE)
        mk_buf_printf(text, "waits for the close; bids so far %zu", machine_count(OFFER_OF(base)));
    else if (o == NULL)
        lattice_opening_describe(&OFFER_OF(base)->opening, text);
    else if (o->winner.some)
        mk_buf_printf(text, "bids %u, won by %.16s", o->bids,
                      mk_peer_hex(&o->winner.v.searcher, hex));
    else
        mk_buf_printf(text, "bids %u, no winner", o->bids);
}

static void machine_caps(const struct lattice_machine *base, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    (void)s;
    mk_caps_put(io, (struct mk_cap){"bids_of_slot", machine_count_direct(OFFER_OF(base)),
                                    OFFER_OF(base)->content.max_bids,
                                    .remedy = "raise max_bids, or limit bidders with the acl"});
}

int offer_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_rules rules = {.name = "offer",
                                               .version = 1,
                                               .surfaces = offer_all_surfaces,
                                               .n_surfaces = OFFER_ALL_SURFACES,
                                               .result = OFFER_OUTCOMES,
                                               .command = &offer_command_type,
                                               .apply = machine_apply,
                                               .caps = machine_caps,
                                               .describe = machine_describe,
                                               .n_stages = 3,
                                               .stage = machine_stage,
                                               .abandon = machine_abandon,
                                               .revision = 3,
                                               .baseline = 3,
                                               .last_unrevised = offer_command_Shares};
    struct offer *m = lattice_machine_new(sizeof *m, &rules, s);

    (void)reterr;
    mk_datum_copy(&m->content, &offer_content_type, s->content, &m->base.state.arena);
    m->base.state.scalars_type = &mk_u8_type;
    m->base.state.scalars = &m->spoiled;
    society_machine_table(&m->base.state, &m->bids, &offer_standing_type, sizeof(struct mk_peer));
    lattice_opening_init(&m->opening, &m->base, &m->content.key);
    offer_routes_init(m);
    *ret = lattice_machine_ready(&m->base);
    return 0;
}
