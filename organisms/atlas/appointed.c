/* appointed.c - a card follows the operator whom its member's owners have named: the rule and the
 * driver's part (atlas.h).
 *
 * No certificate covers a committee's operator. So each host of the Atlas asks the member's hosts
 * (referents.h), and votes for the key that a quorum of them names. */
#include "atlas/earlier.h"
#include "atlas/internal.h"
#include "referents.h"

#include <mosaik/crypto.h>
#include <mosaik/distrust.h>
#include <mosaik/driver.h>
#include <mosaik/roster.h>

MK_STRUCT_DEFINE(atlas_appoint, "AtlasAppoint", ATLAS_APPOINT_TABLE)
MK_STRUCT_DEFINE(atlas_signed_appoint, "AtlasSignedAppoint", ATLAS_SIGNED_APPOINT_TABLE)
MK_STRUCT_DEFINE(atlas_appointed, "AtlasAppointed", ATLAS_APPOINTED_TABLE)
MK_STRUCT_DEFINE(atlas_ballot, "AtlasBallot", ATLAS_BALLOT_TABLE)

void atlas_appointments_init(struct atlas_appointments *ret)
{
    *ret = (struct atlas_appointments){{&atlas_appointed_type, sizeof(struct mk_id)},
                                       {&atlas_ballot_type, COA_KEY_SIZE(atlas_ballot, peer)}};
}

static size_t appointed_count_ballots(struct atlas_appointments *x, const struct mk_roster *roster,
                                      const struct atlas_appoint *c)
{
    const struct coa_range range = coa_table_range(&x->ballots, &c->member, sizeof c->member);
    size_t n = 0;

    for (size_t i = range.end; i-- > range.first;) {
        const struct atlas_ballot *b = coa_table_at(&x->ballots, i);

        if (mk_roster_has(roster, &b->peer))
            n += mk_peer_eq(&b->next, &c->next);
        else
            coa_table_remove(&x->ballots, b);
    }
    return n;
}

/* The former key may have been stolen, so what it published is not left standing. */
static int appointed_remove_cards(struct mk_apply *ap, const struct atlas_appoint *c)
{
    const struct mk_member_id key = mk_member_id_of(&c->member);
    const struct atlas_card *card = mk_apply_get(ap, ATLAS_CARDS, &key);
    const struct atlas_earlier *earlier = mk_apply_get(ap, ATLAS_EARLIER, &key);
    int rv = 0;

    if (earlier != NULL && earlier->card.some &&
        !mk_peer_eq(&earlier->card.v.card.operator, &c->next))
        rv = mk_apply_set(ap, ATLAS_EARLIER, &key, NULL);
    if (rv == 0 && card != NULL && !mk_peer_eq(&card->operator, &c->next))
        rv = mk_apply_set(ap, ATLAS_CARDS, &key, NULL);
    return rv;
}

int atlas_apply_appoint(struct mk_apply *ap, struct atlas_appointments *x,
                        struct atlas_member_state *m, const struct atlas_signed_appoint *by)
{
    const struct atlas_appoint *c = &by->vote;
    const struct atlas_appointed *last = coa_table_find(&x->appointed, &c->member);
    const struct mk_roster *roster = mk_apply_roster(ap);

    if (!mk_roster_has(roster, &by->peer) ||
        mk_verify_record(&by->peer, ATLAS_APPOINT_TAG, mk_apply_deployment(ap),
                         mk_encode_in(mk_apply_arena(ap), &atlas_appoint_type, c),
                         &by->signature) != 0)
        return mk_refuse(ap, "signature: not that of a member of the committee");
    if (c->number != (last != NULL ? last->number : 0) + 1)
        return mk_refuse(ap, "number: another appointment has counted since");
    coa_table_put(&x->ballots, &(struct atlas_ballot){c->member, by->peer, c->next});
    if (appointed_count_ballots(x, roster, c) < mk_trust_quorum(mk_apply_trust(ap), roster))
        return 0;
    coa_table_remove_range(&x->ballots, coa_table_range(&x->ballots, &c->member, sizeof c->member));
    coa_table_put(&x->appointed, &(struct atlas_appointed){c->member, c->next, c->number});
    *m = (struct atlas_member_state){{true, c->next}, m->version + 1};
    return appointed_remove_cards(ap, c);
}

/* Before the first appointment, a key that was handed over to is none: its card passes by
 * SetOperator, and stays. */
bool atlas_must_appoint(const struct atlas_appointments *x, struct atlas_appoint *ret,
                        const struct coa_sighting *s, const struct mk_peer *self)
{
    const struct atlas_appointed *last = coa_table_find(&x->appointed, &s->member);
    const struct atlas_ballot *own =
        coa_table_find(&x->ballots, &(struct atlas_ballot){s->member, *self});

    if (!s->named.some || !mk_id_eq(&s->member, &s->component.stable_id) ||
        (last != NULL ? mk_peer_eq(&last->key, &s->named.v) : !s->is_appointed) ||
        (own != NULL && mk_peer_eq(&own->next, &s->named.v)))
        return false;
    *ret = (struct atlas_appoint){s->member, s->named.v, (last != NULL ? last->number : 0) + 1};
    return true;
}
