/* ordering.c - see ordering.h. */
#include "state/ordering.h"

#include "collections/certificate.h"
#include "state/state_int.h"

#include <internal/levels.h>

#define ORDERING_TAG_SHIFT 40u

uint64_t mk_seat_tagged(uint64_t seat, enum mk_seat_tag tag)
{
    return (uint64_t)tag << ORDERING_TAG_SHIFT | (seat & ((UINT64_C(1) << ORDERING_TAG_SHIFT) - 1));
}

bool mk_founding_is_tagged(const struct mk_founding *f, enum mk_seat_tag tag)
{
    for (size_t i = 0; i < f->raft_ids.n; i++)
        if (f->raft_ids.v[i] != mk_seat_tagged(f->raft_ids.v[i], tag))
            return false;
    return true;
}

/* --- the switch ------------------------------------------------------------------------------- */

static struct mk_id ordering_surface(void)
{
    return mk_hash(mk_str_bytes(MK_STR("mosaik.simplex.v1")));
}

bool mk_change_switches(const struct mk_roster_change *c)
{
    struct mk_id surface;

    if (c == NULL || mk_change_end_head(c) == NULL)
        return false;
    surface = ordering_surface();
    for (size_t i = 0; i < c->heads.n; i++)
        if (mk_id_eq(&c->heads.v[i].surface, &surface))
            return true;
    return false;
}

struct mk_roster mk_roster_renewed(const struct mk_roster *r)
{
    return (struct mk_roster){.deployment = r->deployment,
                              .epoch = r->epoch + 1,
                              .previous = mk_roster_id(r),
                              .peers = r->peers};
}

/* A change that also takes the trust needs room for one more head. */
bool mk_state_can_switch(const struct mk_state *s)
{
    return s->founded && !s->changing && !mk_state_log_is_untrusted(s) && !mk_state_retired(s) &&
           s->n_changes + 2 < MK_READER_EPOCHS_MAX &&
           (mk_state_tolerates_liars(s) || s->surfaces.n < MK_TRUST_SURFACES_MAX);
}

/* Under the trust it needs no signatures, since it can change nothing else, and only once. */
bool mk_switch_is_valid(const struct mk_state *s, const struct mk_reconfigure *r, uint64_t index)
{
    const struct mk_roster same = mk_roster_renewed(&s->roster);
    const struct mk_id allowed = mk_roster_id(&same), named = mk_roster_id(&r->proposal.roster);

    if (s->level < MK_PROTOCOL_STATEMENTS || !mk_state_can_switch(s) ||
        !mk_state_is_settled_for(s, index))
        return false;
    if (mk_state_tolerates_liars(s))
        return mk_id_eq(&named, &allowed);
    return mk_proposal_check(s, &r->proposal, NULL) == 0 &&
           mk_proposal_takes(s, &r->proposal) != MK_TRUST_ALL;
}

void mk_apply_switch(struct mk_state *s, const struct mk_reconfigure *r, struct mk_applied *ret)
{
    ret->refused = !mk_switch_is_valid(s, r, s->index);
    if (ret->refused)
        return;
    mk_reconfigure_begin(
        s, r, mk_state_tolerates_liars(s) ? MK_TRUST_ALL : mk_proposal_takes(s, &r->proposal), ret);
    mk_rosters_add_head(
        s, (struct mk_head){s->deployment, s->before.epoch, ordering_surface(), .index = 1});
    s->untrusted_log = true;
}

bool mk_entry_roster(struct mk_bytes entry, struct mk_roster *ret, struct mk_arena *arena)
{
    struct mk_logged e;

    if (entry.n < 2 || (entry.p[1] != mk_logged_Propose && entry.p[1] != mk_logged_Reconfigure) ||
        mk_decode(&e, &mk_logged_type, MK_BYTES(entry.p + 1, entry.n - 1), arena, NULL) != 0)
        return false;
    *ret = e.tag == mk_logged_Propose ? e.u.propose.roster : e.u.reconfigure.proposal.roster;
    return true;
}
