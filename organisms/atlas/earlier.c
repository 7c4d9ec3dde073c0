/* earlier.c - see earlier.h: the rule, a member's reports, and reading. */
#include "atlas/earlier.h"
#include "atlas/internal.h"

#include <internal/hosted.h>
#include <mosaik/crypto.h>
#include <mosaik/distrust.h>
#include <mosaik/driver.h>
#include <mosaik/roster.h>

MK_STRUCT_DEFINE(atlas_earlier_card, "EarlierCard", ATLAS_EARLIER_CARD_TABLE)
MK_OPTION_DEFINE(atlas_opt_earlier_card, atlas_earlier_card)
MK_STRUCT_DEFINE(atlas_carried_card, "CarriedCard", ATLAS_CARRIED_CARD_TABLE)
MK_STRUCT_DEFINE(atlas_earlier, "AtlasEarlier", ATLAS_EARLIER_TABLE)

/** Versions may start again in each Atlas, so they order only the cards of one. */
static bool earlier_is_newer(const struct atlas_earlier_card *c, const struct atlas_earlier *stored)
{
    const struct atlas_earlier_card *old = &stored->card.v;

    if (!stored->card.some || c->rotations < old->rotations)
        return true;
    return c->rotations == old->rotations && mk_id_eq(&c->atlas, &old->atlas) &&
           c->card.version > old->card.version;
}

static struct mk_id earlier_digest(const struct atlas_earlier_card *c, struct mk_arena *a)
{
    return mk_hash(mk_encode_in(a, &atlas_earlier_card_type, c));
}

static int earlier_check(struct mk_apply *ap, const struct atlas_carried_card *by)
{
    const struct atlas_earlier_card *c = &by->earlier;

    if (!mk_roster_has(mk_apply_roster(ap), &by->peer) ||
        mk_verify_record(&by->peer, ATLAS_CARRY_TAG, mk_apply_deployment(ap),
                         mk_encode_in(mk_apply_arena(ap), &atlas_earlier_card_type, c),
                         &by->signature) != 0)
        return mk_refuse(ap, "signature: not that of a member of the committee");
    if (c->rotations == 0 || mk_id_eq(&c->atlas, mk_apply_deployment(ap)))
        return mk_refuse(ap, "atlas: not an earlier one");
    if (atlas_card_verify(&c->card, &c->atlas) != 0)
        return mk_refuse(ap, "card: its operator did not sign it for that Atlas");
    return 0;
}

int atlas_apply_carry(struct mk_apply *ap, const struct atlas_carried_card *by)
{
    const struct mk_member_id *key = &by->earlier.card.member_id;
    const struct atlas_earlier *stored = mk_apply_get(ap, ATLAS_EARLIER, key);
    struct atlas_earlier next = stored != NULL ? *stored : (struct atlas_earlier){0};
    const int rv = earlier_check(ap, by);

    if (rv != 0 || mk_apply_get(ap, ATLAS_CARDS, key) != NULL ||
        !earlier_is_newer(&by->earlier, &next))
        return rv;
    if (atlas_count_vote(
            ap, &next.votes,
            (struct atlas_vote){by->peer, earlier_digest(&by->earlier, mk_apply_arena(ap))}) >=
        mk_trust_to_forge(mk_apply_trust(ap), mk_apply_roster(ap)))
        next = (struct atlas_earlier){{true, by->earlier}};
    return mk_apply_set(ap, ATLAS_EARLIER, key, &next);
}

/* --- reporting -------------------------------------------------------------------------------- */

struct earlier_round {
    struct atlas_carrier *carrier;
    struct mk_node *node;
    const struct mk_id *from, *to;
    struct mk_hosted old, new;
    size_t n_sent;
    struct mk_arena arena;
};

static void earlier_reported(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                             const struct mk_fault *fault)
{
    (void)status; /* the next round finds what is still missing */
    (void)outcome;
    (void)fault;
    mk_container_of(x, struct atlas_carrier_slot, exec)->busy = false;
}

static struct atlas_earlier earlier_stored(const struct mk_hosted *in,
                                           const struct mk_member_id *key, struct mk_arena *a)
{
    struct atlas_earlier stored;
    struct mk_bytes value;

    if (mk_map_get(in->surfaces, ATLAS_EARLIER, MK_ID_BYTES(key), &value) != 0 ||
        mk_decode(&stored, &atlas_earlier_type, value, a, NULL) != 0)
        return (struct atlas_earlier){0};
    return stored;
}

static bool earlier_is_lacking(struct earlier_round *r, const struct atlas_carried_card *by)
{
    const struct atlas_card *card = &by->earlier.card;
    const struct atlas_earlier stored = earlier_stored(&r->new, &card->member_id, &r->arena);
    struct mk_bytes value;
    struct mk_id digest;

    if (mk_map_get(r->new.surfaces, ATLAS_CARDS, MK_ID_BYTES(&card->member_id), &value) == 0 ||
        !earlier_is_newer(&by->earlier, &stored) || !atlas_is_by_operator(r->new.machine, card))
        return false;
    digest = earlier_digest(&by->earlier, &r->arena);
    return !atlas_has_vote(&stored.votes, (struct atlas_vote){by->peer, digest});
}

static void earlier_report(struct earlier_round *r, struct atlas_earlier_card card)
{
    struct mk_network *network = mk_node_network(r->node);
    struct atlas_command c = {atlas_command_Carry, .u.carry = {card, *mk_network_peer(network)}};
    struct atlas_carrier_slot *slot;

    if (r->n_sent == ATLAS_CARRIER_BATCH || !earlier_is_lacking(r, &c.u.carry))
        return;
    if (r->carrier == NULL) { /* it only counts */
        r->n_sent++;
        return;
    }
    mk_network_sign(network, ATLAS_CARRY_TAG, r->to,
                    mk_encode_in(&r->arena, &atlas_earlier_card_type, &card), &c.u.carry.signature);
    slot = &r->carrier->slots[r->n_sent++];
    slot->exec.cb = earlier_reported;
    slot->busy = mk_hosted_submit(r->node, &slot->exec, r->to,
                                  mk_encode_in(&r->arena, &atlas_command_type, &c)) == 0;
}

static void earlier_report_all(struct earlier_round *r)
{
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    struct atlas_earlier kept;
    struct atlas_card card;

    while (mk_map_next(r->old.surfaces, ATLAS_CARDS, &cursor, &key, &value)) {
        if (mk_decode(&card, &atlas_card_type, value, &r->arena, NULL) == 0)
            earlier_report(r, (struct atlas_earlier_card){card, *r->from, 1});
    }
    cursor = MK_ZERO_ID;
    while (r->old.machine->revision >= ATLAS_REVISION_EARLIER &&
           mk_map_next(r->old.surfaces, ATLAS_EARLIER, &cursor, &key, &value)) {
        if (mk_decode(&kept, &atlas_earlier_type, value, &r->arena, NULL) != 0 || !kept.card.some ||
            kept.card.v.rotations == UINT32_MAX)
            continue;
        kept.card.v.rotations++;
        earlier_report(r, kept.card.v);
    }
}

static bool earlier_is_ready(struct earlier_round *r)
{
    struct mk_retirement_marker marker;
    const struct mk_opt_id *next = &marker.replacement.v.deployment;

    for (size_t i = 0; i < ATLAS_CARRIER_BATCH; i++) {
        if (r->carrier->slots[i].busy)
            return false;
    }
    if (!mk_hosted_state(r->node, &r->old, r->from) || !mk_hosted_state(r->node, &r->new, r->to) ||
        !atlas_is_machine(r->old.machine) || !atlas_is_machine(r->new.machine) ||
        r->old.replaying || r->new.replaying || r->new.machine->revision < ATLAS_REVISION_EARLIER ||
        mk_hosted_marker(r->node, &marker, r->to))
        return false;
    return !mk_hosted_marker(r->node, &marker, r->from) ||
           (marker.replacement.some && next->some && mk_id_eq(&next->v, r->to));
}

void atlas_carry(struct atlas_carrier *c, struct mk_node *node, const struct mk_id *from,
                 const struct mk_id *to)
{
    struct earlier_round r = {c, node, from, to};

    if (earlier_is_ready(&r))
        earlier_report_all(&r);
    mk_arena_done(&r.arena);
}

bool atlas_has_carried(struct mk_node *node, const struct mk_id *from, const struct mk_id *to)
{
    struct earlier_round r = {NULL, node, from, to};

    if (!mk_hosted_state(node, &r.old, from) || !mk_hosted_state(node, &r.new, to) ||
        !atlas_is_machine(r.old.machine) || !atlas_is_machine(r.new.machine) || r.new.replaying ||
        r.new.machine->revision < ATLAS_REVISION_EARLIER)
        return false;
    earlier_report_all(&r);
    mk_arena_done(&r.arena);
    return r.n_sent == 0;
}

/* --- reading ---------------------------------------------------------------------------------- */

int atlas_read_earlier(struct mk_bond *b, struct mk_map **ret, const struct mk_map_cbs *cbs,
                       void *owner)
{
    return mk_map_open(b, ret, &atlas_revised_surfaces[ATLAS_EARLIER], cbs, owner);
}

static struct atlas_opt_earlier_card earlier_verified(struct mk_bytes value, struct mk_arena *arena)
{
    struct atlas_earlier e;

    if (mk_decode(&e, &atlas_earlier_type, value, arena, NULL) != 0 || !e.card.some ||
        atlas_card_verify(&e.card.v.card, &e.card.v.atlas) != 0)
        return (struct atlas_opt_earlier_card){0};
    return e.card;
}

struct atlas_opt_earlier_card atlas_earlier_of(const struct mk_map *earlier,
                                               const struct mk_member_id *member,
                                               struct mk_arena *arena)
{
    struct mk_bytes value;

    if (earlier == NULL || mk_map_read(earlier, MK_ID_BYTES(member), &value) != 0)
        return (struct atlas_opt_earlier_card){0};
    return earlier_verified(value, arena);
}

int atlas_earlier_wait(struct mk_bond *b, struct atlas_opt_earlier_card *ret,
                       const struct mk_member_id *member, uint32_t timeout_ms,
                       struct mk_arena *arena)
{
    struct mk_bytes value;
    const int rv = mk_map_lookup_wait(b, &atlas_revised_surfaces[ATLAS_EARLIER],
                                      MK_ID_BYTES(member), 0, timeout_ms, &value, arena, NULL);

    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    *ret = rv == 0 ? earlier_verified(value, arena) : (struct atlas_opt_earlier_card){0};
    return 0;
}
