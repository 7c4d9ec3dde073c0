/* ancestry_check.c - see ancestry.h. No operator's signature counts here. */
#include "node/proof/ancestry.h"

#include "node/evidence.h"

#include "collections/certificate.h"

#include <mosaik/ticket.h>

MK_OPTION_DEFINE(mk_ancestry_first, mk_roster)
MK_STRUCT_DEFINE(mk_ancestors, "Ancestry", MK_ANCESTORS_TABLE)

/** A committee on the way. */
struct ancestry_place {
    struct mk_roster roster;
    struct mk_trust trust;
};

bool mk_reference_relies_on_quotes(const struct mk_reference *r)
{
    return r->acl != NULL && mk_gate_wants_quote(r->acl, MK_SCOPE_COMMITTEE);
}

static int ancestry_advance(struct ancestry_place *io, struct mk_carry_changes changes,
                            uint64_t epoch, struct mk_fault *reterr)
{
    for (size_t i = 0; i < changes.n && io->roster.epoch < epoch; i++) {
        if (changes.v[i].roster.epoch <= io->roster.epoch)
            continue;
        if (mk_trust_check_change(&io->trust, &changes.v[i], &io->roster, reterr) != 0)
            return MK_ESIGNATURE;
        io->roster = changes.v[i].roster;
    }
    return 0;
}

static int ancestry_check_step(struct ancestry_place *io, const struct mk_carry_step *step,
                               struct mk_fault *reterr)
{
    const int rv = ancestry_advance(io, step->changes, UINT64_MAX, reterr);

    return rv != 0 ? rv : mk_carried_follows(&step->carried.v, &io->roster, &io->trust, reterr);
}

/* --- back from a handshake -------------------------------------------------------------------- */

/* Only the changes after `start` are verified, so only they count. */
static struct mk_trust ancestry_trust_at(const struct mk_carry_step *step,
                                         const struct mk_roster *start)
{
    struct mk_trust trust = step->carried.v.carry.trust;

    for (size_t i = 0; i < step->changes.n; i++) {
        const struct mk_roster_change *c = &step->changes.v[i];

        if (c->roster.epoch <= start->epoch)
            continue;
        if (mk_change_trust(c).rule != MK_TRUST_ALL)
            return (struct mk_trust){MK_TRUST_ALL, 0};
        if (mk_change_raises(c))
            trust.rule = (uint8_t)mk_min(trust.rule, MK_TRUST_MAJORITY);
    }
    return trust;
}

/* Nothing here is trusted until the chain has led from it to the anchor. */
static struct ancestry_place ancestry_start(const struct mk_ancestors *a, size_t i)
{
    const struct mk_carry_step *step = &a->steps.v[i > 0 ? i - 1 : 0];
    struct ancestry_place start = {step->carried.v.carry.founding.roster,
                                   step->carried.v.carry.trust};

    if (i > 0)
        return start;
    start.roster.deployment = step->from;
    if (!a->first.some && step->changes.n > 0)
        start.roster = step->changes.v[0].roster;
    if (a->first.some)
        start.roster = a->first.v;
    start.trust = ancestry_trust_at(step, &start.roster);
    return start;
}

struct mk_roster mk_ancestry_first_of(const struct mk_ancestors *a, size_t i,
                                      struct mk_trust *ret_trust)
{
    const struct ancestry_place start = ancestry_start(a, i);

    *ret_trust = start.trust;
    return start.roster;
}

static bool ancestry_is_gapless(const struct mk_carry_step *step, const struct mk_roster *start)
{
    bool is = mk_id_eq(&step->from, &start->deployment) && start->epoch <= 2 &&
              start->epoch <= step->changes.n + 1;

    for (size_t i = 0; i < step->changes.n; i++)
        is &= step->changes.v[i].roster.epoch == i + 2;
    return is;
}

/* Newest first, so that a forgery costs the verifier one step. A successor has its predecessor's
 * trust, or fewer members than its quorum could sign an earlier step. */
static int ancestry_verify(const struct mk_ancestors *a, struct ancestry_place next,
                           struct mk_fault *reterr)
{
    for (size_t i = 0; i < a->steps.n; i++) {
        if (!a->steps.v[i].carried.some)
            return mk_fault(reterr, MK_ESIGNATURE, "ancestry: a step has no certificate");
    }
    for (size_t i = a->steps.n; i-- > 0;) {
        const struct mk_carry_step *step = &a->steps.v[i];
        const struct mk_carry *c = &step->carried.v.carry;
        const struct mk_id named = mk_roster_id(&c->founding.roster);
        const struct mk_id wanted = mk_roster_id(&next.roster);
        struct ancestry_place at = ancestry_start(a, i);

        if (!mk_id_eq(&named, &wanted) || !ancestry_is_gapless(step, &at.roster))
            return mk_fault(reterr, MK_ESIGNATURE, "ancestry: it leads to another committee");
        if ((mk_trust_tolerates_liars(&next.trust, 1) && c->trust.rule < next.trust.rule) ||
            at.trust.rule < ancestry_trust_at(step, &at.roster).rule)
            return mk_fault(reterr, MK_ESIGNATURE, "ancestry: a step has too low a trust");
        next = at;
        if (ancestry_check_step(&at, step, reterr) != 0)
            return MK_ESIGNATURE;
    }
    return 0;
}

int mk_ancestry_read(struct mk_ancestors *ret, struct mk_bytes pc, const struct mk_roster *roster,
                     const struct mk_trust *trust, struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_ancestors a;
    int rv;

    if (mk_decode(&a, &mk_ancestors_type, pc, arena, NULL) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "ancestry: it is damaged; get the handshake again");
    rv = ancestry_verify(&a, (struct ancestry_place){*roster, *trust}, reterr);
    if (rv == 0)
        *ret = a;
    return rv;
}

/* A successor continues the commits without the marker, so a predecessor may have one more.
 * An answer is of no surface, but every head of a change has the time at which its epoch ended. */
int mk_ancestry_check_before(const struct mk_proof *p, const struct mk_roster_change *change,
                             struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    const bool crosses = !mk_id_eq(&head->deployment, &change->roster.deployment);

    for (size_t i = 0; i < change->heads.n; i++) {
        const struct mk_head *last = &change->heads.v[i];

        if (p->kind == MK_PROOF_KIND_ANSWER && head->time_ms <= last->time_ms)
            return 0;
        if (mk_id_eq(&last->surface, &head->surface) && head->time_ms <= last->time_ms &&
            mk_sub_sat(head->index, crosses) <= last->index &&
            (crosses || !mk_heads_conflict(head, last)))
            return 0;
    }
    return mk_fault(reterr, MK_ESIGNATURE,
                    "certificate: it is later than the change that replaced its signers");
}

/* The proof's own chain is not used, since former members could sign a second one. */
static int ancestry_find_signers(struct ancestry_place *ret, const struct mk_ancestors *a, size_t i,
                                 const struct mk_proof *p, struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    uint64_t ended = head->epoch - 1;

    *ret = ancestry_start(a, i);
    if (head->epoch < ret->roster.epoch)
        return MK_ENOTFOUND;
    if (ancestry_advance(ret, a->steps.v[i].changes, head->epoch, reterr) != 0 ||
        ret->roster.epoch != head->epoch)
        return mk_fault(reterr, MK_ESIGNATURE, "certificate: its deployment had no such epoch");
    for (; i < a->steps.n; i++, ended = 0) {
        if (ended < a->steps.v[i].changes.n)
            return mk_ancestry_check_before(p, &a->steps.v[i].changes.v[ended], reterr);
    }
    return 0;
}

/* A certificate does not say which content or attestation its predecessor had. */
bool mk_reference_looks_back(const struct mk_reference *r)
{
    return r->spans_rotations && r->ancestry.n > 0 && !r->content_hash.some &&
           !mk_reference_relies_on_quotes(r);
}

static int ancestry_go_back(struct ancestry_place *ret, const struct mk_reference *anchor,
                            const struct mk_proof *p, struct mk_arena *arena,
                            struct mk_fault *reterr)
{
    struct mk_ancestors a = {0};

    if (!mk_reference_looks_back(anchor))
        return MK_ENOTFOUND;
    if (mk_ancestry_read(&a, anchor->ancestry, &anchor->roster, &anchor->trust, arena, reterr) != 0)
        return MK_ESIGNATURE;
    for (size_t i = 0; i < a.steps.n; i++) {
        if (mk_id_eq(&a.steps.v[i].from, &p->certificate.head.deployment))
            return ancestry_find_signers(ret, &a, i, p, reterr);
    }
    return MK_ENOTFOUND;
}

/* --- forward to a proof ----------------------------------------------------------------------- */

/* A trust file has no ACL, so its holder may rely on quotes too. */
int mk_ancestry_check_successor(const struct mk_reference *anchor, const struct mk_carry *c,
                                struct mk_fault *reterr)
{
    if (c->other_attestation && (anchor->acl == NULL || mk_reference_relies_on_quotes(anchor)))
        return mk_fault(reterr, MK_EREFUSED,
                        "it is for a later deployment with other attestation requirements; get "
                        "the new handshake, and check its `acl`");
    return 0;
}

static int ancestry_go_forward(struct ancestry_place *io, const struct mk_reference *anchor,
                               const struct mk_proof *p, struct mk_arena *arena,
                               struct mk_fault *reterr)
{
    const struct mk_carry_steps steps = mk_ancestry_unpack(p->chain, arena);

    for (size_t i = 0; i < steps.n && steps.v[i].carried.some; i++) {
        const struct mk_carry *c = &steps.v[i].carried.v.carry;
        int rv;

        if (!mk_id_eq(&c->from, &io->roster.deployment))
            continue; /* it is for a verifier with an older file */
        rv = ancestry_check_step(io, &steps.v[i], reterr);
        if (rv == 0)
            rv = mk_ancestry_check_successor(anchor, c, reterr);
        if (rv != 0)
            return rv;
        io->roster = c->founding.roster;
        io->trust.rule = (uint8_t)mk_max(io->trust.rule, c->trust.rule);
        io->trust.since = io->trust.rule != MK_TRUST_ALL;
        if (!mk_id_eq(&io->roster.deployment, &p->certificate.head.deployment))
            continue;
        if (anchor->content_hash.some)
            return mk_fault(reterr, MK_EREFUSED,
                            "it is for another content than the pinned one, %s",
                            MK_HEX(&c->content_hash));
        return 0;
    }
    return MK_ENOTFOUND;
}

int mk_ancestry_move_anchor(struct mk_reference *io, const struct mk_proof *p,
                            struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct mk_head *head = &p->certificate.head;
    struct ancestry_place at;
    int rv;

    if (!io->spans_rotations || !io->has_version0 || io->hosts.n > 0 ||
        mk_id_eq(&io->roster.deployment, &head->deployment))
        return MK_ENOTFOUND;
    rv = ancestry_go_back(&at, io, p, arena, reterr);
    if (rv == MK_ENOTFOUND) {
        at = (struct ancestry_place){io->roster, io->trust};
        rv = ancestry_go_forward(&at, io, p, arena, reterr);
    }
    if (rv == 0)
        *io = (struct mk_reference){io->label,
                                    io->stable_id,
                                    .has_version0 = true,
                                    .deployment = head->deployment,
                                    .roster = at.roster,
                                    .trust = at.trust};
    return rv;
}
