/* cards.c - what a rotation writes into Atlas. Only a member's operator can sign its card, so the
 * cards of other operators are named in a note; the members carry those (atlas/earlier.h).
 * A card that says the right thing is left alone. */
#include "atlas/earlier.h"
#include "rotation/internal.h"
#include "typed.h"

/** A member's card in one Atlas. */
struct slot {
    const struct rotation_side *home;
    const struct mk_key *key; /* that may sign it; NULL: the caller has none */
    struct atlas_card card;   /* version 0: that key has signed none for this Atlas */
    uint64_t version;         /* of the stored card, whoever signed it */
    struct mk_opt_peer owner; /* the member's operator in that Atlas */
};

struct coa_atlas_member rotation_catalogue_entry(const struct coa_part *p)
{
    return (struct coa_atlas_member){p->ref.stable_id, p->ref.kind,
                                     p->ref.kind == MK_COMPONENT_LATTICE ? MK_STR("lattice")
                                                                         : p->ref.role};
}

/** A card has room for one image. */
static struct mk_opt_measurements cards_image(const struct coa_part *p)
{
    return p->images.n == 1 ? (struct mk_opt_measurements){true, p->images.v[0]}
                            : p->notes->measurements;
}

static struct atlas_card cards_first(const struct rotation_side *home, const struct coa_part *p)
{
    const struct coa_organism_refs *listed = &home->file.config.organisms;
    struct coa_atlas_member m = rotation_catalogue_entry(p);

    for (size_t i = 0; p->file != &home->file && i < listed->n; i++) {
        if (mk_id_eq(&listed->v[i].stable_id, &m.stable_id))
            m.role = listed->v[i].role; /* an organism file does not know its role */
    }
    return (struct atlas_card){mk_member_id_of(&m.stable_id),
                               m.stable_id,
                               m.kind,
                               m.role,
                               p->content,
                               .ticket_root = p->ticket_root,
                               .measurements = cards_image(p)};
}

/* A first card replaces the earlier one, so it must keep that one's hints and status. An Atlas of
 * an older revision has no earlier cards. */
static void cards_continue_earlier(struct rotation *r, struct slot *io)
{
    struct atlas_opt_earlier_card earlier = {0};
    struct atlas_card *card = &earlier.v.card;

    (void)atlas_earlier_wait(r->bond, &earlier, &io->card.member_id, r->o->timeout_ms, &r->arena);
    if (!earlier.some || !mk_peer_eq(&card->operator, &io->key->peer) ||
        !mk_id_eq(&card->stable_id, &io->card.stable_id))
        return;
    card->role = io->card.role;
    card->version = 0;
    io->card = *card;
}

static int cards_read(struct rotation *r, struct slot *ret, const struct rotation_side *home,
                      const struct coa_part *p)
{
    struct atlas_member_state state = {0};
    struct atlas_card stored;
    const struct typed_call who = {&mk_id_type, &p->ref.stable_id, &atlas_member_state_type,
                                   &state};
    const struct typed_call what = {&mk_member_id_type, &ret->card.member_id, &atlas_card_type,
                                    &stored, &r->arena};
    int rv;

    *ret = (struct slot){home, .card = cards_first(home, p)};
    if (!rotation_ships(home, COA_ATLAS) || p->component.is_module)
        return 0;
    rv = rotation_bind_module(r, home, COA_ATLAS);
    if (rv == 0)
        rv = coa_typed_query(r->bond, who, r->o->timeout_ms, r->fault);
    ret->owner = state.operator;
    ret->key = rotation_key(r, &state.operator);
    if (rv != 0 || ret->key == NULL)
        return rv;
    rv = coa_typed_query(r->bond, what, r->o->timeout_ms, r->fault);
    if (rv == MK_ENOTFOUND)
        cards_continue_earlier(r, ret);
    if (rv != 0)
        return rv == MK_ENOTFOUND ? 0 : rv;
    ret->version = stored.version;
    /* Its fields are signed again, so they must be this operator's own words about this member. */
    if (mk_peer_eq(&stored.operator, &ret->key->peer) &&
        mk_id_eq(&stored.stable_id, &p->ref.stable_id) &&
        atlas_card_verify(&stored, &r->bound) == 0)
        ret->card = stored;
    return 0;
}

static int cards_publish(struct rotation *r, const struct slot *s, struct atlas_card card)
{
    int rv = rotation_bind_module(r, s->home, COA_ATLAS);

    if (rv != 0)
        return rv;
    atlas_card_sign(&card, &r->bound, s->key);
    return rotation_blame(r, atlas_publish_wait(r->bond, &card, r->o->timeout_ms, r->fault),
                          "atlas");
}

/** Publishes the slot's card if it was changed since it was read, which breaks its signature. */
static int cards_update(struct rotation *r, struct slot *s)
{
    if (s->key == NULL ||
        atlas_card_verify(&s->card, &s->home->ids.modules[COA_ATLAS].module_id) == 0)
        return 0;
    s->card.version = s->version + 1;
    return cards_publish(r, s, s->card);
}

static void cards_note_foreign(struct rotation *r, const struct slot *s, const struct coa_part *p)
{
    if (s->key == NULL && rotation_ships(s->home, COA_ATLAS) && r->step != ROTATION_RETIRE)
        rotation_note(r, "ask the operator of %s to publish its card again", p->ref.role.p);
}

/* A card keeps its version, which tells whether the old Atlas has had a newer one since. */
static int cards_carry(struct rotation *r, const struct coa_change *c)
{
    struct slot old = {0}, new;
    int rv = coa_change_stays(c) ? cards_read(r, &old, &r->before, c->before) : 0;

    if (rv == 0 || rv == MK_ERETIRED)
        rv = cards_read(r, &new, &r->after, c->after);
    if (rv != 0)
        return rv;
    if (old.owner.some && new.owner.some && !mk_peer_eq(&old.owner.v, &new.owner.v))
        rotation_note(r,
                      "the card of %s passes from %.16s to %.16s, whom the new file lists; that "
                      "operator can pass it back with `coalition atlas set-operator`",
                      c->after->ref.role.p, MK_HEX(&old.owner.v), MK_HEX(&new.owner.v));
    cards_note_foreign(r, &new, c->after);
    if (new.key == NULL || old.card.version <= new.version)
        return cards_update(r, &new);
    old.card.role = new.card.role;
    return cards_publish(r, &new, old.card);
}

int rotation_carry_cards(struct rotation *r)
{
    int rv = 0;

    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (r->republishes && m->change.after != NULL && !m->change.after->component.is_module)
            rv = cards_carry(r, &m->change);
    }
    return rv;
}

int rotation_mark_card(struct rotation *r, const struct coa_change *c, bool retired)
{
    uint32_t status = retired ? atlas_status_Retired : atlas_status_Retiring;
    struct slot s;
    int rv;

    if (coa_change_stays(c))
        return 0;
    rv = cards_read(r, &s, r->old_home, c->before);
    if (s.card.status.tag < status)
        s.card.status.tag = status;
    if (c->after != NULL)
        s.card.successor_hint = (struct mk_opt_id){true, c->after->ref.stable_id};
    if (rv == 0)
        rv = cards_update(r, &s);
    return rv == MK_ERETIRED ? 0 : rv; /* an earlier run went on to retire that Atlas */
}

int rotation_amend_card(struct rotation *r, const struct coa_change *c)
{
    bool images = coa_change_stays(c) && coa_change_staging(c) != COA_IMAGES_SAME;
    struct slot s;
    int rv;

    if (!coa_change_moves_content(c) && !coa_change_moves_root(c) && !images)
        return 0;
    rv = cards_read(r, &s, r->new_home, c->after);
    if (rv != 0)
        return rv;
    cards_note_foreign(r, &s, c->after);
    if (coa_change_moves_content(c))
        s.card.content_hash = c->after->content;
    if (coa_change_moves_root(c))
        s.card.ticket_root = c->after->ticket_root;
    if (images)
        s.card.measurements = cards_image(c->after);
    return cards_update(r, &s);
}
