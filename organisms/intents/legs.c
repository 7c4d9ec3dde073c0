/* legs.c - the router's rules for intents with legs (internal.h).
 *
 * All legs of an intent are routed in one window or not at all. They then wait in `pending`, until
 * their lattice's next pool closes the slot on the stream `routes`. */
#include "intents/internal.h"

#include <string.h>

#define OPEN_TERMS_TABLE(F, S) \
    F(S, mk_id, id)            \
    F(S, intents_terms, terms)
MK_STRUCT_DECLARE(intents_open_terms, OPEN_TERMS_TABLE)
MK_STRUCT_DEFINE(intents_open_terms, "IntentsOpenTerms", OPEN_TERMS_TABLE)

#define PENDING_TABLE(F, S)     \
    F(S, mk_member_id, lattice) \
    F(S, lattice_legs, legs)
MK_STRUCT_DECLARE(intents_pending, PENDING_TABLE)
MK_STRUCT_DEFINE(intents_pending, "IntentsPending", PENDING_TABLE)

#define PLACED_TABLE(F, S) \
    F(S, mk_id, id)        \
    F(S, intents_slots, slots)
MK_STRUCT_DECLARE(intents_placed, PLACED_TABLE)
MK_STRUCT_DEFINE(intents_placed, "IntentsPlaced", PLACED_TABLE)

#define PRICE_TABLE(F, S)           \
    F(S, mk_member_id, feed)        \
    F(S, mk_evidence_pointer, tick) \
    F(S, mk_u64, timestamp_ms)      \
    F(S, price_decimal, price)
MK_STRUCT_DECLARE(intents_price, PRICE_TABLE)
MK_STRUCT_DEFINE(intents_price, "IntentsPrice", PRICE_TABLE)

void intents_legs_init(struct router *r)
{
    society_machine_table(&r->base, &r->terms, &intents_open_terms_type, sizeof(struct mk_id));
    society_machine_table(&r->base, &r->pending, &intents_pending_type,
                          sizeof(struct mk_member_id));
    society_machine_table(&r->base, &r->placed, &intents_placed_type, sizeof(struct mk_id));
    society_machine_table(&r->base, &r->price, &intents_price_type, sizeof(struct mk_member_id));
}

/* --- limits ----------------------------------------------------------------------------------- */

/** As strcmp(). */
static int legs_compare(struct price_decimal x, struct price_decimal y)
{
    const int sign = x.scale <= y.scale ? 1 : -1;
    struct price_decimal coarse = sign > 0 ? x : y;
    const struct price_decimal fine = sign > 0 ? y : x;

    for (; coarse.scale < fine.scale; coarse.scale++) {
        /* ckd_mul() of this width needs a runtime that clang does not link. */
        const mk_i128_d most = (mk_i128_d)(~(mk_u128_d)0 >> 1) / 10;

        if (coarse.mantissa > most || coarse.mantissa < -most)
            return coarse.mantissa > 0 ? sign : -sign;
        coarse.mantissa *= 10;
    }
    return sign * ((coarse.mantissa > fine.mantissa) - (coarse.mantissa < fine.mantissa));
}

static bool legs_have_limit(const struct intents_terms *t)
{
    return t->at_least.some || t->at_most.some;
}

void intents_legs_note_tick(struct router *r, const struct span_datum *d)
{
    const struct mk_evidence_pointer *p = &d->commit->pointer;
    const struct price_tick *tick = d->value;

    if (tick != NULL)
        coa_table_put(&r->price,
                      &(struct intents_price){p->member, *p, tick->timestamp_ms, tick->price});
}

/** *ret is the tick that meets them, if there are limits. */
static bool legs_meet_limits(const struct router *r, struct mk_opt_evidence_pointer *ret,
                             const struct intents_terms *t, uint64_t now_ms)
{
    const struct intents_price *last = coa_table_oldest(&r->price);

    if (!legs_have_limit(t))
        return true;
    if (last == NULL || mk_add_sat(last->timestamp_ms, r->content.price_age) < now_ms ||
        (t->at_least.some && legs_compare(last->price, t->at_least.v) < 0) ||
        (t->at_most.some && legs_compare(last->price, t->at_most.v) > 0))
        return false;
    *ret = (struct mk_opt_evidence_pointer){true, last->tick};
    return true;
}

/* --- coming in -------------------------------------------------------------------------------- */

const char *intents_legs_rule(const struct intents *c, const struct mk_id *router,
                              const struct intents_signed *x)
{
    const struct intents_terms *t = &x->terms;

    if (c->lead == 0 || c->lead > INTENTS_LEAD_MAX)
        return "legs: they need a router whose lead is 1 to 15";
    for (size_t i = 0; i < t->legs.n; i++) {
        bool served = false;

        for (size_t k = 0; k < c->lattices.n; k++)
            served |=
                memcmp(&c->lattices.v[k], &t->legs.v[i].target, sizeof(struct mk_member_id)) == 0;
        if (!served)
            return "legs: one is for a lattice that this router does not span";
    }
    if (legs_have_limit(t) && c->pair.n == 0)
        return "limit: this router reads no price feed";
    if (t->at_least.some && t->at_most.some && legs_compare(t->at_least.v, t->at_most.v) > 0)
        return "limit: at_least is above at_most";
    return intents_signed_rule(router, x);
}

void intents_legs_admit(struct router *r, const struct mk_id *id, const struct intents_terms *terms)
{
    coa_table_put(&r->terms, &(struct intents_open_terms){*id, *terms});
}

/* --- going out -------------------------------------------------------------------------------- */

static struct lattice_legs legs_pending(const struct router *r, const struct mk_member_id *lattice)
{
    const struct intents_pending *p = coa_table_find(&r->pending, lattice);

    return p != NULL ? p->legs : (struct lattice_legs){0};
}

static bool legs_fit(const struct router *r, const struct intents_terms *t,
                     const struct mk_member_id *target)
{
    const struct lattice_legs pending = legs_pending(r, target);
    size_t n = pending.n, bytes = 0;

    for (size_t i = 0; i < pending.n; i++)
        bytes += pending.v[i].tx.n;
    for (size_t i = 0; i < t->legs.n; i++) {
        if (intents_leg_is_for(&t->legs.v[i], target)) {
            n++;
            bytes += t->legs.v[i].tx.n;
        }
    }
    return n <= LATTICE_LEGS_MAX && bytes <= LATTICE_LEGS_BYTES_MAX;
}

static void legs_queue(struct router *r, const struct intents_terms *t,
                       const struct lattice_origin *origin, const struct mk_member_id *target)
{
    const struct lattice_legs pending = legs_pending(r, target);
    struct lattice_leg v[LATTICE_LEGS_MAX];
    size_t n;

    for (n = 0; n < pending.n; n++)
        v[n] = pending.v[n];
    for (size_t i = 0; i < t->legs.n; i++) {
        if (intents_leg_is_for(&t->legs.v[i], target))
            v[n++] = (struct lattice_leg){t->legs.v[i].tx, t->intent.fill_deadline, *origin};
    }
    coa_table_put(&r->pending, &(struct intents_pending){*target, {v, n}});
}

static struct lattice_origin legs_origin(const struct router *r, const struct mk_apply *a,
                                         const struct intents_open_terms *x)
{
    const struct intents_open *open = coa_table_find(&r->open, &x->id);
    const struct mk_id *lattice =
        open->seen.some ? society_lattice_of(&r->content, &open->seen.v.member) : NULL;

    return (struct lattice_origin){x->id, intents_user_address(&x->terms.intent),
                                   mk_member_id_of(lattice != NULL ? lattice : &r->stable_id),
                                   lattice != NULL ? open->seen.v.clock : mk_apply_index(a),
                                   (uint8_t)x->terms.legs.n};
}

static size_t legs_route_one(struct router *r, struct mk_apply *a, struct intents_order *ret,
                             const struct intents_open_terms *x, struct intents_slot *slots,
                             size_t n_slots)
{
    const struct intents_targets targets = x->terms.intent.targets;
    struct lattice_origin origin = legs_origin(r, a, x);
    struct society_at placed[INTENTS_LEGS_MAX];

    if (!legs_meet_limits(r, &origin.tick, &x->terms, mk_apply_time_ms(a)))
        return 0;
    for (size_t i = 0; i < targets.n; i++) {
        if (intents_slot_with_room(slots, n_slots, &targets.v[i]) == NULL ||
            !legs_fit(r, &x->terms, &targets.v[i]))
            return 0;
    }
    for (size_t i = 0; i < targets.n; i++) {
        struct intents_slot *slot = intents_slot_with_room(slots, n_slots, &targets.v[i]);

        slot->room--;
        placed[i] = slot->at;
        ret[i] = (struct intents_order){x->id, .slot = slot};
        legs_queue(r, &x->terms, &origin, &targets.v[i]);
    }
    coa_table_put(&r->placed, &(struct intents_placed){x->id, {placed, targets.n}});
    return targets.n;
}

size_t intents_legs_route(struct router *r, struct mk_apply *a, struct intents_order *ret,
                          struct intents_slot *slots, size_t n_slots)
{
    size_t n = 0;

    for (const struct intents_open_terms *x = coa_table_oldest(&r->terms); x != NULL;
         x = coa_table_newer(x))
        n += legs_route_one(r, a, ret + n, x, slots, n_slots);
    coa_table_trim(&r->placed, SOCIETY_KEYS_MAX);
    return n;
}

void intents_legs_close(struct router *r, const struct span *s, struct mk_apply *a,
                        struct society_at at)
{
    mk_apply_append(
        a, INTENTS_ROUTES,
        &(struct lattice_route){at.slot, at.member, span_now(s), legs_pending(r, &at.member)});
    coa_table_remove(&r->pending, &at.member);
}

struct intents_slots intents_legs_slots(const struct router *r, const struct mk_id *id)
{
    const struct intents_placed *p = coa_table_find(&r->placed, id);

    return p != NULL ? p->slots : (struct intents_slots){0};
}
