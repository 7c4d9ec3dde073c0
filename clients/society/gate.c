/* gate.c - whom a host admits. The link has proven the peer's key, so the member list suffices.
 *
 * While the founder decides alone, an agent needs its ticket as well. Afterwards the founder's
 * tickets and revocations count only while it is an admin, and so may admit and remove agents
 * anyway. */
#include "internal.h"
#include "membership/roles.h"
#include "tickets.h"

#include <mosaik/cause.h>

const struct membership_record *society_view_record(const struct society_node *s,
                                                    const struct mk_peer *peer)
{
    const struct membership_charter *c = s->renewer.m.charter;

    return membership_list_of(&s->view.list,
                              mk_peer_eq(peer, &c->coalition.operator.v) ? &c->founder.peer : peer);
}

static const struct coa_organism_ref *gate_role(const struct society_node *s,
                                                const struct mk_id *stable_id)
{
    const struct coa_organism_refs *roles = &s->renewer.m.charter->coalition.config.organisms;

    for (size_t i = 0; i < roles->n; i++) {
        if (mk_id_eq(&roles->v[i].stable_id, stable_id))
            return &roles->v[i];
    }
    return NULL;
}

static enum mk_admission_answer gate_deny(struct mk_fault *reterr, const char *why)
{
    mk_fault(reterr, MK_EREFUSED, "%s", why);
    return MK_ADMISSION_DENIED;
}

enum mk_admission_answer society_gate_ask(struct mk_admitter *x, uint64_t *io_until_ms,
                                          const struct mk_id *stable_id,
                                          const struct mk_bearer *bearer, enum mk_scope scope,
                                          struct mk_fault *reterr)
{
    const struct society_node *s = mk_container_of(x, struct society_node, view.admitter);
    const struct society_view *v = &s->view;
    const struct coa_organism_ref *role = gate_role(s, stable_id);
    const struct membership_record *member = society_view_record(s, &bearer->peer);
    const bool founder_is_admin = membership_list_founder_is_admin(&v->list);

    /* Only the peers of a verified roster get this far. The list itself depends on them. */
    if (role != NULL && scope == MK_SCOPE_COMMITTEE)
        return MK_ADMISSION_GRANTED;
    if (v->holding || (v->list.n == 0 && (v->replicated || v->by_quorum))) {
        mk_fault(reterr, MK_EREFUSED, "this host's member list is not current yet");
        return MK_ADMISSION_LATER;
    }
    if (member == NULL && v->by_quorum && !founder_is_admin)
        return gate_deny(reterr, "this key is not a member of the society; ask for an invitation");
    if (member == NULL)
        return v->skipped.text[0] == '\0'
                   ? MK_ADMISSION_BY_TICKET
                   : gate_deny(
                         reterr,
                         "its tickets count as revoked while a member's record is unreadable");
    if (!membership_record_admits(member, society_now_s(s->o.loop)))
        return gate_deny(reterr, "ticket was revoked by its issuer: the membership has ended");
    if (scope != MK_SCOPE_READ && scope != MK_SCOPE_HOST &&
        membership_list_role(&v->list, member) == membership_role_Reader) {
        mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_READ_ONLY,
                     "this member is a reader, and cannot write");
        return MK_ADMISSION_DENIED;
    }
    if (member->until_s != 0)
        *io_until_ms = member->until_s * 1000;
    if (role == NULL || !(v->by_quorum || member->host))
        return MK_ADMISSION_BY_TICKET;
    if (scope == MK_SCOPE_WRITE && !member->host && mk_str_is(role->role, SOCIETY_NAMES))
        return gate_deny(reterr, "its scope does not include write");
    return founder_is_admin && society_tickets_are_revoked(s, member, bearer, stable_id)
               ? MK_ADMISSION_BY_TICKET
               : MK_ADMISSION_GRANTED;
}
