/* evidence_descent.c - which Deployments inside evidence a committee with majority trust believes
 * (docs/reference/evidence.md, "Sources with majority trust").
 *
 * A source's operator signs them alone, and may also run one of the citing hosts. So once a
 * certificate of the source was verified under majority trust, a later one must come from those
 * hosts, or from a roster that they have handed over to. The citing committee's own hosts count
 * too, since their quorum could certify anything here anyway.
 *
 * The book's format is that of earlier releases. It does not name a deployment's member, but its
 * certificates name surfaces, whose ids derive from the member's. */
#include "state/evidence.h"

#include "base/assert.h"
#include "collections/certificate.h"
#include "collections/hosts.h"
#include "collections/surface.h"
#include "state/state_int.h"

#include <internal/descent.h>
#include <internal/levels.h>
#include <mosaik/distrust.h>
#include <mosaik/roster.h>

bool mk_apply_knows_descent(const struct mk_apply *a)
{
    return a->s->level >= MK_PROTOCOL_DESCENT;
}

/* Under trust = "all", the member that sends the evidence could have anything certified. */
bool mk_evidence_requires_descent(const struct mk_apply *a)
{
    return mk_apply_knows_descent(a) && mk_apply_tolerates_liars(a);
}

static bool lineage_is_of(const struct mk_reader_memory *m, const struct mk_evidence_anchor *anchor)
{
    const struct mk_certificate *c;

    for (size_t i = 0; i < anchor->n_surfaces; i++) {
        const struct mk_id surface = mk_surface_id(anchor->surfaces[i].spec, &anchor->stable_id);

        if (mk_reader_newest(m, &surface, &c) == 0)
            return true;
    }
    return false;
}

static bool lineage_has_owners(const struct mk_reader_memory *m)
{
    return mk_reader_trust(m)->rule != MK_TRUST_ALL;
}

/* The member's deployment that has certified last under majority trust, or NULL. */
static const struct mk_reader_memory *lineage_verified(const struct mk_evidence_book *b,
                                                       const struct mk_evidence_anchor *anchor)
{
    const struct mk_reader_memory *last = NULL;

    for (size_t i = 0; i < b->n; i++) {
        const struct mk_reader_memory *m = b->v[i].memory;

        if (lineage_has_owners(m) && lineage_is_of(m, anchor) &&
            (last == NULL || mk_reader_newest_ms(m) > mk_reader_newest_ms(last)))
            last = m;
    }
    return last;
}

static bool lineage_has_roster(const struct mk_reader_memory *m, const struct mk_roster *r)
{
    const struct mk_roster *known = mk_reader_roster(m, r->epoch);
    const struct mk_id ours = known != NULL ? mk_roster_id(known) : MK_ZERO_ID;
    const struct mk_id theirs = mk_roster_id(r);

    return mk_id_eq(&ours, &theirs);
}

/* Has a quorum of `hosts` signed e's certificate, or a roster change that leads to it? */
static bool lineage_passes(const struct mk_reader_memory *offered, const struct mk_exhibit *e,
                           const struct mk_trust *trust, const struct mk_roster *hosts)
{
    const struct mk_roster *r;

    for (uint64_t n = e->certificate.head.epoch; (r = mk_reader_roster(offered, n)) != NULL; n--) {
        if (mk_trust_keeps_hosts(trust, hosts, mk_reader_trust(offered), r))
            return true;
        if (n == 0)
            break;
    }
    return false;
}

static bool lineage_admits(const struct mk_apply *a, const struct mk_evidence_book *b,
                           const struct mk_evidence_anchor *anchor,
                           const struct mk_reader_memory *offered, const struct mk_exhibit *e)
{
    const struct mk_reader_memory *known = mk_evidence_book_find(b, &e->record.v.deployment);
    const struct mk_reader_memory *verified = lineage_verified(b, anchor);
    const struct mk_trust own = mk_trust_stated(&a->s->trust, a->s->raised);

    if (lineage_passes(offered, e, &own, mk_apply_roster(a)))
        return true;
    /* Or one member's operator could replace the roster of another, by naming its deployment. */
    if (known != NULL && mk_reader_has_head(known) && known != verified)
        return false;
    return verified == NULL ||
           lineage_passes(offered, e, mk_reader_trust(verified),
                          mk_reader_roster(verified, mk_reader_epoch(verified)));
}

/* A member with majority trust has one place, so that its operator cannot fill the book. */
static int lineage_adopt(struct mk_evidence_book *b, const struct mk_evidence_anchor *anchor,
                         struct mk_evidence_known *offered, struct mk_fault *reterr)
{
    for (size_t i = b->n; i-- > 0;) {
        const struct mk_reader_memory *m = b->v[i].memory;

        if (!mk_evidence_has_conflict(m) &&
            (mk_id_eq(&b->v[i].deployment, &offered->deployment) ||
             (lineage_has_owners(offered->memory) && lineage_is_of(m, anchor))))
            mk_evidence_book_remove(b, i);
    }
    if (b->n == MK_EVIDENCE_DEPLOYMENTS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "more than %u deployments are cited",
                        MK_EVIDENCE_DEPLOYMENTS_MAX);
    MK_ASSERT(mk_evidence_book_find(b, &offered->deployment) == NULL);
    mk_evidence_book_put(b, &offered->deployment, offered->memory);
    offered->memory = NULL;
    return 0;
}

/* The book learns nothing of a Deployment until a certificate under it has been admitted. */
static int lineage_try(const struct mk_apply *a, struct mk_evidence_book *b,
                       const struct mk_evidence_anchor *anchor, const struct mk_trust *stated,
                       const struct mk_exhibit *e, struct mk_fault *reterr)
{
    struct mk_evidence_book trial = {0};
    int rv = mk_evidence_believe(&trial, &e->record.v.roster, stated, e, reterr);

    if (rv == 0 && !lineage_admits(a, b, anchor, trial.v[0].memory, e))
        rv = mk_fault(reterr, MK_ENOTFOUND,
                      "its Deployment does not descend from the verified roster");
    if (rv == 0)
        rv = lineage_adopt(b, anchor, &trial.v[0], reterr);
    mk_evidence_book_done(&trial);
    return rv;
}

/* Does what the book has of a deployment count for this member? */
static bool lineage_speaks_for(const struct mk_reader_memory *m, const struct mk_evidence_book *b,
                               const struct mk_evidence_anchor *anchor,
                               const struct mk_roster *first)
{
    const bool is_own = lineage_is_of(m, anchor);

    if (mk_evidence_has_conflict(m) || (is_own && lineage_has_owners(m)))
        return true;
    return lineage_verified(b, anchor) == NULL &&
           (is_own || (mk_reader_has_head(m) && lineage_has_roster(m, first)));
}

int mk_evidence_believe_descendant(const struct mk_apply *a, struct mk_evidence_book *b,
                                   const struct mk_evidence_anchor *anchor,
                                   const struct mk_trust *stated, const struct mk_exhibit *e,
                                   struct mk_fault *reterr)
{
    const struct mk_roster *first = &e->record.v.roster;
    const struct mk_reader_memory *m = mk_evidence_book_find(b, &first->deployment);
    struct mk_trust trust;
    int rv;

    if (m == NULL || !lineage_speaks_for(m, b, anchor, first))
        return lineage_try(a, b, anchor, stated, e, reterr);
    /* A stricter trust would make the book begin again, at the operator's roster. */
    trust = lineage_has_owners(m) ? *mk_reader_trust(m) : *stated;
    rv = mk_evidence_believe(b, first, &trust, e, reterr);
    m = mk_evidence_book_find(b, &first->deployment);
    if (rv == 0 || mk_evidence_has_conflict(m) || lineage_has_roster(m, first))
        return rv;
    return lineage_try(a, b, anchor, stated, e, reterr);
}
