/* service.c - the router's rules for the frame (intents.h). While intents are open, so is one case:
 * the window at whose end they are routed. */
#include "intents/internal.h"

#include "unseal/unseal.h"

#include <mosaik/distrust.h>

#include <string.h>

#define PAIR_MAX 128u /* bytes of a surface's name */

#define HEAD_TABLE(F, S)                                                   \
    F(S, mk_member_id, lattice)                                            \
    F(S, mk_u64, slot)            /* of its last pool */                   \
    F(S, intents_entries, routed) /* to the slot that lies `lead` ahead */ \
    F(S, mk_u64, total)
MK_STRUCT_DECLARE(intents_head, HEAD_TABLE)
MK_STRUCT_DEFINE(intents_head, "IntentsHead", HEAD_TABLE)

#define DONE_TABLE(F, S) \
    F(S, mk_id, id)      \
    F(S, society_at, at)
MK_STRUCT_DECLARE(intents_done, DONE_TABLE)
MK_STRUCT_DEFINE(intents_done, "IntentsDone", DONE_TABLE)

/* Who sent an open intent. One from a pool has no sender, so its lattice's voice stands in. */
#define ORIGIN_TABLE(F, S) \
    F(S, mk_id, id)        \
    F(S, mk_peer, sender)  \
    F(S, mk_u64, until_ms)
MK_STRUCT_DECLARE(intents_origin, ORIGIN_TABLE)
MK_STRUCT_DEFINE(intents_origin, "IntentsOrigin", ORIGIN_TABLE)

#define SHARE_TABLE(F, S) \
    F(S, mk_peer, sender) \
    F(S, mk_u32, open)
MK_STRUCT_DECLARE(intents_share, SHARE_TABLE)
MK_STRUCT_DEFINE(intents_share, "IntentsShare", SHARE_TABLE)

static const struct mk_metric metrics[] = {
    {"intents_routed_total", "target", "Intents that were routed to a lattice.", true},
    SPAN_METRICS,
    {0},
};

/* --- intents and quotes come in --------------------------------------------------------------- */

static bool router_may_send(const struct router *r, const struct intents_intent *intent,
                            const struct mk_member_id *target)
{
    bool wanted = false, served = false;

    for (size_t i = 0; i < intent->targets.n; i++)
        wanted |= memcmp(&intent->targets.v[i], target, sizeof *target) == 0;
    for (size_t i = 0; i < r->content.lattices.n; i++)
        served |= memcmp(&r->content.lattices.v[i], target, sizeof *target) == 0;
    return wanted && served;
}

static void router_open_window(const struct router *r, struct span *s)
{
    span_open(s, MK_BYTES("w", 1), mk_add_sat(span_now(s), r->content.frame.window));
}

static void router_time_passed(struct mk_machine *m, struct span *s, struct mk_apply *a)
{
    struct router *r = SOCIETY_OF(m, router);

    if (r->restart_ms == 0 || mk_apply_time_ms(a) < r->restart_ms)
        return;
    r->restart_ms = 0;
    router_open_window(r, s);
}

static void router_holders(const void *shares, struct mk_holders *io)
{
    for (const struct intents_share *x = coa_table_oldest(shares); x != NULL;
         x = coa_table_newer(x))
        mk_holders_put(io, &x->sender, x->open);
}

static struct mk_cap router_cap(const struct router *r)
{
    return (struct mk_cap){"open_intents",
                           r->open.n,
                           INTENTS_OPEN_MAX,
                           .remedy = "withdraw intents, or wait until they are routed",
                           .holders = router_holders,
                           .of = &r->shares};
}

static uint32_t router_held_by(const struct router *r, const struct mk_peer *sender)
{
    const struct intents_share *share = coa_table_find(&r->shares, sender);

    return share != NULL ? share->open : 0;
}

static void router_note_origin(struct router *r, const struct mk_id *id,
                               const struct mk_peer *sender)
{
    struct intents_share *share = coa_table_ensure(&r->shares, &(struct intents_share){*sender});

    share->open++;
    /* An idle router's time lags, so the end is set when the first window is over. */
    coa_table_put(&r->origins, &(struct intents_origin){*id, *sender});
}

/* The sender of an intent that was open before revision 1 is unknown. */
static void router_revised(struct mk_machine *m, struct mk_apply *a)
{
    struct router *r = SOCIETY_OF(m, router);

    (void)a;
    if (m->revision != 1)
        return;
    for (size_t i = 0; i < r->open.n; i++)
        router_note_origin(r, coa_table_at(&r->open, i), &(struct mk_peer){{0}});
}

/* An intent that has come, with legs or without. */
struct router_arrival {
    struct intents_open open;
    const struct intents_signed *with_legs;
};

static struct router_arrival router_plain(const struct mk_apply *a,
                                          const struct intents_intent *intent)
{
    return (struct router_arrival){{intents_id(mk_apply_deployment(a), intent), *intent}};
}

static struct router_arrival router_signed(const struct router *r, const struct intents_signed *x)
{
    return (struct router_arrival){{intents_terms_id(&r->stable_id, &x->terms), x->terms.intent},
                                   x};
}

/* Is that intent open or routed? */
static bool router_knows(const struct router *r, const struct mk_id *id)
{
    return coa_table_find(&r->open, id) != NULL || coa_table_find(&r->done, id) != NULL;
}

/* Returns the rule that refuses the intent, or NULL. */
static const char *router_rule(const struct router *r, const struct mk_apply *a,
                               const struct router_arrival *x)
{
    const struct intents_intent *intent = &x->open.intent;
    bool routable = false;

    for (size_t i = 0; i < intent->targets.n; i++)
        routable |= router_may_send(r, intent, &intent->targets.v[i]);
    if (!routable)
        return "targets: name one of this organism's lattices, by the first 20 bytes of its stable "
               "id";
    if (intent->open_deadline < mk_apply_time_ms(a))
        return "open_deadline: it has passed; it is a unix time in milliseconds";
    if (r->base.machine.revision == 0 && r->open.n >= INTENTS_OPEN_MAX)
        return "full: too many intents are open; try again later";
    return x->with_legs != NULL ? intents_legs_rule(&r->content, &r->stable_id, x->with_legs)
                                : NULL;
}

static void router_admit(struct router *r, struct span *s, const struct router_arrival *x,
                         const struct mk_peer *sender)
{
    if (r->open.n == 0)
        router_open_window(r, s);
    coa_table_put(&r->open, &x->open);
    if (r->base.machine.revision > 0)
        router_note_origin(r, &x->open.id, sender);
    if (x->with_legs != NULL)
        intents_legs_admit(r, &x->open.id, &x->with_legs->terms);
}

static struct coa_range router_offers(const struct router *r, const struct mk_id *intent)
{
    return coa_table_range(&r->offers, intent, sizeof *intent);
}

static void router_release_share(struct router *r, const struct intents_origin *origin)
{
    struct intents_share *share =
        origin != NULL ? coa_table_find(&r->shares, &origin->sender) : NULL;

    if (share != NULL && --share->open == 0)
        coa_table_remove(&r->shares, share);
}

static bool router_distrusts(const struct router *r, const struct mk_apply *a)
{
    return r->base.machine.revision >= 2 && mk_apply_tolerates_liars(a);
}

/* A member sees an intent early, and could publish it first in order to withdraw it. Nothing shows
 * which of two senders has copied the other, so the intent then belongs to neither. */
static void router_note_repeat(struct router *r, const struct mk_apply *a, const struct mk_id *id,
                               const struct mk_peer *sender)
{
    struct intents_origin *origin = coa_table_find(&r->origins, id);
    struct intents_share *share;

    if (origin == NULL || !router_distrusts(r, a) || mk_peer_eq(&origin->sender, sender))
        return;
    router_release_share(r, origin);
    origin->sender = (struct mk_peer){{0}};
    share = coa_table_ensure(&r->shares, &(struct intents_share){origin->sender});
    share->open++;
}

static void router_close(struct router *r, struct mk_id id)
{
    router_release_share(r, coa_table_find(&r->origins, &id));
    coa_table_remove(&r->origins, &id);
    coa_table_remove_range(&r->offers, router_offers(r, &id));
    coa_table_remove(&r->terms, &id);
    coa_table_remove(&r->open, &id);
}

static int router_withdraw(struct router *r, struct mk_apply *a, const struct mk_id *id)
{
    const struct intents_origin *origin = coa_table_find(&r->origins, id);

    if (origin == NULL)
        return mk_refuse(a, "intent: it is not open");
    if (!mk_peer_eq(&origin->sender, mk_apply_sender(a)) && !span_sent_by_operator(a))
        return mk_refuse(a, "sender: use the key that published it, or that of the operator%s",
                         router_distrusts(r, a) ? "; if two keys published it, only the operator's"
                                                : "");
    router_close(r, *id);
    return 0;
}

static int router_quote(struct router *r, struct mk_apply *a, const struct intents_quote *q)
{
    const struct intents_offer offer = {q->intent, *mk_apply_sender(a), q->target, q->amount};
    const struct intents_open *open = coa_table_find(&r->open, &q->intent);
    const struct coa_range known = router_offers(r, &q->intent);
    const struct intents_offer *lowest = &offer;

    if (open == NULL)
        return mk_refuse(a, "intent: it is not open");
    if (coa_table_find(&r->terms, &q->intent) != NULL)
        return mk_refuse(a, "intent: it has legs, so bid for the place behind them instead");
    if (!router_may_send(r, &open->intent, &q->target))
        return mk_refuse(a, "target: the intent cannot go to that lattice");
    if (open->intent.min_received.n > 0 && q->amount < open->intent.min_received.v[0].amount)
        return mk_refuse(a, "amount: offer at least the first of min_received");
    if (known.end - known.first >= INTENTS_QUOTES_MAX &&
        coa_table_find(&r->offers, &offer) == NULL) {
        for (size_t i = known.first; i < known.end; i++) {
            const struct intents_offer *other = coa_table_at(&r->offers, i);

            lowest = other->amount < lowest->amount ? other : lowest;
        }
        if (lowest == &offer)
            return mk_refuse(a, "amount: %u quotes offer as much or more", INTENTS_QUOTES_MAX);
        coa_table_remove(&r->offers, lowest);
    }
    coa_table_put(&r->offers, &offer);
    return 0;
}

static int router_publish(struct router *r, struct span *s, struct mk_apply *a,
                          struct router_arrival x)
{
    const struct mk_peer *sender = mk_apply_sender(a);
    const struct mk_cap cap = router_cap(r);
    const char *rule = router_rule(r, a, &x);

    if (!router_knows(r, &x.open.id)) {
        if (rule != NULL)
            return mk_refuse(a, "%s", rule);
        if (r->base.machine.revision > 0 &&
            mk_cap_admit(a, &cap, sender, router_held_by(r, sender), 1) != 0)
            return MK_EREFUSED;
        /* Machine time may have stood still, and catching up would leave no time for quotes. */
        if (r->open.n == 0)
            r->restart_ms = mk_apply_time_ms(a) + COA_SECOND_MS;
        router_admit(r, s, &x, sender);
    }
    router_note_repeat(r, a, &x.open.id, sender);
    mk_apply_answer(a, &mk_id_type, &x.open.id);
    return 0;
}

static int router_command(struct mk_machine *m, struct span *s, struct mk_apply *a,
                          struct mk_bytes command)
{
    const struct intents_command *c = mk_apply_command_until(
        a, &intents_command_type,
        m->revision > 0 ? intents_command_PublishSigned : intents_command_Quote, command);
    struct router *r = SOCIETY_OF(m, router);

    if (c == NULL)
        return MK_EREFUSED;
    if (c->tag == intents_command_Publish)
        return router_publish(r, s, a, router_plain(a, &c->u.publish));
    if (c->tag == intents_command_PublishSigned)
        return router_publish(r, s, a, router_signed(r, &c->u.publish_signed));
    if (c->tag == intents_command_Withdraw)
        return router_withdraw(r, a, &c->u.withdraw.id);
    return router_quote(r, a, &c->u.quote);
}

/* A lattice has reached a slot. Those more than `keep` before it leave the map. Intents now go
 * to the slot `lead` ahead, so the one before that is closed. */
static void router_reach_slot(struct router *r, const struct span *s, struct mk_apply *a,
                              struct mk_member_id lattice, uint64_t slot)
{
    const bool first = coa_table_find(&r->heads, &lattice) == NULL;
    const struct intents_head *head =
        coa_table_ensure(&r->heads, &(struct intents_head){lattice, slot});
    uint64_t keep = r->content.keep, newest = mk_add_sat(head->slot, r->content.lead);
    struct society_at old = {lattice, head->slot > keep ? head->slot - keep : 0};

    if (r->base.machine.revision > 0 && r->content.lead > 0 && (first || slot > head->slot))
        intents_legs_close(r, s, a,
                           (struct society_at){lattice, mk_add_sat(slot, r->content.lead - 1u)});
    if (slot <= head->slot)
        return;
    for (; old.slot <= newest && slot - old.slot > keep; old.slot++)
        mk_apply_set(a, INTENTS_ROUTED, &old, NULL);
    coa_table_put(&r->heads, &(struct intents_head){lattice, slot, .total = head->total});
}

/* False: it is valid, but there is no room for it. */
static bool router_take_order(struct router *r, struct span *s, const struct mk_apply *a,
                              struct router_arrival x, const struct mk_evidence_pointer *pool)
{
    const struct mk_cap cap = router_cap(r);
    struct mk_peer voice = {{0}};

    memcpy(&voice, &pool->member, sizeof pool->member);
    x.open.seen = (struct mk_opt_evidence_pointer){true, *pool};
    router_note_repeat(r, a, &x.open.id, &voice);
    if (router_knows(r, &x.open.id) || router_rule(r, a, &x) != NULL)
        return true;
    if (r->base.machine.revision > 0 && !mk_cap_has_share(&cap, router_held_by(r, &voice), 1))
        return false;
    router_admit(r, s, &x, &voice);
    return true;
}

/* The value behind the prefix of an order; NULL if it is anything else. */
static const void *router_decode_order(struct mk_apply *a, struct mk_bytes order,
                                       const char *prefix, const struct mk_type *type)
{
    struct mk_str tx = mk_bytes_str(order);

    return mk_str_skip(&tx, prefix) ? mk_decode_in(mk_apply_arena(a), type, mk_str_bytes(tx))
                                    : NULL;
}

static bool router_take_pool(struct router *r, struct span *s, struct mk_apply *a,
                             const struct span_datum *d)
{
    const struct mk_evidence_pointer *seen = &d->commit->pointer;
    const struct unseal_pool *pool = d->value;
    bool fits = true;

    router_reach_slot(r, s, a, mk_member_id_of(society_lattice_of(&r->content, &seen->member)),
                      seen->clock);
    for (size_t i = 0; pool != NULL && i < pool->orders.n; i++) {
        const struct mk_bytes tx = pool->orders.v[i].tx;
        const struct intents_intent *plain =
            router_decode_order(a, tx, INTENTS_PREFIX, &intents_intent_type);
        const struct intents_signed *with_legs =
            router_decode_order(a, tx, INTENTS_SIGNED_PREFIX, &intents_signed_type);

        if (plain != NULL)
            fits &= router_take_order(r, s, a, router_plain(a, plain), seen);
        if (with_legs != NULL && r->base.machine.revision > 0)
            fits &= router_take_order(r, s, a, router_signed(r, with_legs), seen);
    }
    return fits;
}

static int router_observe(struct mk_machine *m, struct span *s, struct mk_apply *a,
                          const struct span_datum *d, struct mk_buf *ret_key)
{
    struct router *r = SOCIETY_OF(m, router);

    (void)ret_key;
    if (d->role == SPAN_VOICE && !router_take_pool(r, s, a, d))
        return MK_ELIMIT;
    if (d->role == SPAN_MARKET && m->revision > 0)
        intents_legs_note_tick(r, d);
    return MK_ENOTFOUND; /* neither belongs to a case of the frame */
}

/* --- a window ends ---------------------------------------------------------------------------- */

/* The next slot of each lattice that has not stalled. */
static size_t router_slots(const struct router *r, const struct span *s, struct intents_slot *ret)
{
    struct span_voice voice;
    size_t n = 0;

    for (size_t at = 0; span_next_voice(s, &at, &voice);) {
        const struct intents_head *head =
            coa_table_find(&r->heads, society_lattice_of(&r->content, &voice.member));

        if (voice.waited_for && head != NULL && head->routed.n < r->content.room)
            ret[n++] =
                (struct intents_slot){{head->lattice, mk_add_sat(head->slot, r->content.lead)},
                                      r->content.room - (unsigned)head->routed.n};
    }
    return n;
}

/* Closes the intents that have expired, and lists the others that have no legs. */
static size_t router_orders(struct router *r, uint64_t now_ms, struct intents_order *ret)
{
    size_t n = 0, at = 0;

    while (at < r->open.n) {
        const struct intents_open *open = coa_table_at(&r->open, at);
        struct coa_range offers = router_offers(r, &open->id);
        struct intents_origin *origin = coa_table_find(&r->origins, &open->id);

        if (origin != NULL && origin->until_ms == 0)
            origin->until_ms = mk_add_sat(now_ms, INTENTS_OPEN_MAX_MS);
        if (open->intent.open_deadline < now_ms || (origin != NULL && origin->until_ms < now_ms)) {
            router_close(r, open->id);
            continue;
        }
        at++;
        if (coa_table_find(&r->terms, &open->id) != NULL)
            continue;
        ret[n] = (struct intents_order){open->id, open->intent.targets};
        for (size_t i = 0; offers.first + i < offers.end && i < INTENTS_QUOTES_MAX; i++)
            ret[n].offers[i] = coa_table_at(&r->offers, offers.first + i);
        n++;
    }
    return n;
}

static void router_fill(struct router *r, struct mk_apply *a, const struct intents_slot *slot,
                        const struct intents_order *orders, size_t n)
{
    const struct intents_head *head = coa_table_find(&r->heads, &slot->at.member);
    struct intents_entry entries[INTENTS_ROOM_MAX];
    struct intents_entries all = {entries, head->routed.n};

    for (size_t i = 0; i < all.n; i++)
        entries[i] = head->routed.v[i];
    for (const struct intents_order *o = orders; o < orders + n; o++) {
        const struct intents_open *open;

        if (o->slot != slot)
            continue;
        open = coa_table_find(&r->open, &o->id);
        entries[all.n++] = o->offer != NULL ? (struct intents_entry){open->intent,
                                                                     open->seen,
                                                                     {true, o->offer->solver},
                                                                     o->offer->amount}
                                            : (struct intents_entry){open->intent, open->seen};
    }
    if (all.n == head->routed.n)
        return;
    mk_apply_set(a, INTENTS_ROUTED, &slot->at,
                 &(struct intents_routed){society_next_seq(a, INTENTS_ROUTED), all});
    coa_table_put(&r->heads, &(struct intents_head){head->lattice, head->slot, all,
                                                    head->total + all.n - head->routed.n});
}

static void router_end_window(struct mk_machine *m, struct span *s, struct mk_apply *a,
                              struct span_case *c)
{
    struct router *r = SOCIETY_OF(m, router);
    struct intents_order *orders =
        mk_alloc((r->open.n + r->terms.n * INTENTS_LEGS_MAX + 1) * sizeof *orders);
    struct intents_slot slots[SOCIETY_LATTICES_MAX];
    size_t n = router_orders(r, mk_apply_time_ms(a), orders), n_slots = router_slots(r, s, slots);
    const size_t n_legs = intents_legs_route(r, a, orders + n, slots, n_slots);

    (void)c;
    intents_route(orders, n, slots, n_slots);
    n += n_legs;
    for (size_t i = 0; i < n_slots; i++)
        router_fill(r, a, &slots[i], orders, n);
    for (size_t i = 0; i < n; i++) {
        if (orders[i].slot == NULL || coa_table_find(&r->open, &orders[i].id) == NULL)
            continue;
        coa_table_put(&r->done, &(struct intents_done){orders[i].id, orders[i].slot->at});
        router_close(r, orders[i].id);
    }
    mk_free(orders);
    coa_table_trim(&r->done, SOCIETY_KEYS_MAX);
    if (r->open.n > 0)
        router_open_window(r, s);
}

/* --- the service ------------------------------------------------------------------------------ */

static void router_list(const struct router *r, const struct mk_id *after, struct mk_buf *answer)
{
    struct intents_open page[INTENTS_PAGE_MAX];
    size_t at = coa_table_range(&r->open, after, sizeof *after).end, n = 0;

    for (; at < r->open.n && n < INTENTS_PAGE_MAX; at++)
        page[n++] = *(const struct intents_open *)coa_table_at(&r->open, at);
    mk_encode(answer, &intents_page_type, &(struct intents_page){page, n});
}

static int router_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                        struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct router *r = SOCIETY_OF(m, router);
    const struct intents_done *done;
    struct intents_slots slots;
    struct intents_query q;

    (void)s;
    if (mk_decode(&q, &intents_query_type, query, NULL, reterr) != 0)
        return MK_EMALFORMED;
    done = coa_table_find(&r->done, &q.u.where.id); /* every variant is an id */
    slots = intents_legs_slots(r, &q.u.where.id);
    if (done != NULL && slots.n == 0)
        slots = (struct intents_slots){&done->at, 1};
    if (q.tag == intents_query_Open)
        router_list(r, &q.u.open.id, answer);
    else if (done != NULL && q.tag == intents_query_Slots)
        mk_encode(answer, &intents_slots_type, &slots);
    else if (done != NULL)
        mk_encode(answer, &society_at_type, &done->at);
    else if (coa_table_find(&r->open, &q.u.where.id) == NULL)
        return mk_fault(reterr, MK_EREFUSED, "intent: it is unknown, or its open_deadline passed");
    return 0;
}

static void router_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                           struct mk_metrics *out)
{
    const struct coa_table *heads = &SOCIETY_OF(m, router)->heads;

    (void)s;
    for (size_t i = 0; i < heads->n; i++) {
        const struct intents_head *head = coa_table_at(heads, i);

        mk_metric_put(out, &metrics[0], &(const char *){MK_HEX(&head->lattice)}, head->total);
    }
}

static void router_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    const struct router *r = SOCIETY_OF(m, router);

    (void)s;
    mk_caps_put(io, router_cap(r));
    mk_caps_put(io, society_rolling_cap("routed_intents", r->done.n, SOCIETY_KEYS_MAX));
}

static int router_check(const void *content, struct mk_fault *reterr)
{
    const struct intents *c = content;
    size_t feeds = 0;

    for (size_t i = 0; i < c->frame.members.n; i++)
        feeds += c->frame.members.v[i].role == SPAN_MARKET;
    if (c->room == 0 || c->room > INTENTS_ROOM_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "room: it must be 1 to %u", INTENTS_ROOM_MAX);
    if (c->keep > INTENTS_KEEP_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "keep: it is at most %u slots", INTENTS_KEEP_MAX);
    if (c->frame.window == 0)
        return society_check_window(c, reterr);
    if (feeds != (c->pair.n > 0 ? 1u : 0u))
        return mk_fault(
            reterr, MK_EMALFORMED,
            "pair and one price feed with role = \"market\" go together; state both or neither");
    if (c->pair.n > 0 && (c->pair.n > PAIR_MAX || memchr(c->pair.p, '/', c->pair.n) == NULL))
        return mk_fault(reterr, MK_EMALFORMED,
                        "pair: name a stream of the feed, such as \"EUR/USD\"");
    return society_lattices_check_roles(c, 1u << SPAN_MARKET, reterr);
}

static int router_new(struct mk_machine **ret, const struct coa_start *start,
                      struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("intents", intents_all_surfaces),
                                              .query = router_query,
                                              .revision = 2,
                                              .baseline = 2,
                                              .revised = router_revised,
                                              .caps = router_caps};
    struct span_rules rules = {.cited[SPAN_VOICE] = {{&unseal_surfaces[UNSEAL_POOL], "slot"}},
                               .key = router_observe,
                               .seal = router_end_window,
                               .command = router_command,
                               .advanced = router_time_passed,
                               .metrics = router_metrics,
                               .unpaced = true,
                               .recent_only = {[SPAN_VOICE] = true, [SPAN_MARKET] = true}};
    struct router *r;

    if (router_check(start->content, reterr) != 0)
        return MK_EMALFORMED;
    r = mk_alloc(sizeof *r);
    r->base = (struct society_machine){{&ops}, &mk_u64_type, &r->restart_ms};
    mk_datum_copy(&r->content, &intents_type, start->content, &r->base.arena);
    r->stable_id = start->stable_id;
    if (r->content.pair.n > 0) {
        r->ticks = price_feed_surface(mk_arena_str(&r->base.arena, r->content.pair).p);
        rules.cited[SPAN_MARKET][0] = (struct mk_evidence_surface){&r->ticks, "seq"};
    }
    society_machine_table(&r->base, &r->heads, &intents_head_type,
                          COA_KEY_SIZE(intents_head, lattice));
    society_machine_table(&r->base, &r->open, &intents_open_type, COA_KEY_SIZE(intents_open, id));
    society_machine_table(&r->base, &r->offers, &intents_offer_type,
                          COA_KEY_SIZE(intents_offer, target));
    society_machine_table(&r->base, &r->done, &intents_done_type, COA_KEY_SIZE(intents_done, id));
    society_machine_since(&r->base, 1, NULL, NULL);
    society_machine_table(&r->base, &r->origins, &intents_origin_type, sizeof(struct mk_id));
    society_machine_table(&r->base, &r->shares, &intents_share_type, sizeof(struct mk_peer));
    intents_legs_init(r);
    return society_observe(ret, &r->base, &rules, &r->content.frame, reterr);
}

static const struct intents defaults = {SOCIETY_FRAME(2 * COA_SECOND_MS, 0), .lead = 1, .room = 64,
                                        .keep = 1000, .price_age = COA_MINUTE_MS};

const struct coa_service intents_service = {
    .type = "intents",
    .about =
        "Routes what users want to slots of lattices: signed legs, or the best solver's quote.",
    .content = {&intents_type, &defaults, "lattices", span_shorten, router_check,
                society_lattices_complete, .n_added = 2},
    .check_span = society_lattices_check_span,
    COA_SURFACES(intents_all_surfaces),
    .machine = router_new,
    .driver = span_service_driver,
    .values = (const struct mk_type *const[]){&intents_intent_type, &intents_signed_type, NULL},
    .commands = intents_commands,
    .metrics = metrics,
    .command = &span_command_type,
    .own_command = &intents_command_type,
    .query = &intents_query_type,
    .evidenced = true,
};
