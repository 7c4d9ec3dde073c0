/* pins.c - the first rosters that the node's coalition file names for an observer's members
 * (driver.h).
 *
 * A content names only a member's operator, whose first Deployment could have any hosts. The pins
 * are part of no id, so the state machine cannot use them. Instead, a peer reads nothing of a
 * member that was never heard until the Deployment has the hosts of the pinned committee. */
#include "span/driver.h"

#include <coalition/bind.h>
#include <internal/descent.h>
#include <mosaik/deployment.h>
#include <mosaik/describe.h>
#include <mosaik/reference.h>

void span_pins_take(struct span_pins *ret, const struct coa_coalition_file *f)
{
    struct coa_coalition_ids ids;
    struct mk_arena arena = {0};
    struct coa_component *all;
    size_t n;

    coa_coalition_derive(&f->config, &ids, NULL);
    n = coa_file_components(f, &ids, &all, &arena);
    ret->v = mk_arena_take(&ret->arena, (n + 1) * sizeof *ret->v);
    for (size_t i = 0; i < n; i++) {
        const struct mk_reference *r = &all[i].reference;

        if (r->has_version0 && mk_trust_tolerates_liars(&r->trust, 1))
            mk_reference_copy(&ret->v[ret->n++], r, &ret->arena);
    }
    mk_arena_done(&arena);
}

/* NULL: none applies. Once a member was heard, the state has its verified roster. */
static const struct mk_reference *pin_of(const struct span_driver *d, const struct span_seat *seat)
{
    for (size_t i = 0; i < seat->n_histories; i++) {
        for (unsigned k = 0; k < SPAN_CITED_MAX; k++) {
            if (seat->histories[i].cursors[k].index > 0)
                return NULL;
        }
    }
    for (size_t i = 0; i < d->pins.n; i++) {
        if (mk_id_eq(&d->pins.v[i].stable_id, &seat->member.stable_id))
            return span_was_accepted(d->span, seat) ? NULL : &d->pins.v[i];
    }
    return NULL;
}

/* The committee may have changed its hosts since the file was written. */
static bool pin_agrees(struct span_source *src, const struct mk_reference *pin,
                       const struct mk_deployment *r)
{
    struct mk_trust stated;

    mk_deployment_subject(r, &stated);
    if (mk_trust_keeps_hosts(&pin->trust, &pin->roster, &stated, &r->roster))
        return true;
    if (src->pinned == NULL &&
        mk_bond_open(mk_host_network(src->driver->host), &src->pinned, pin, NULL) != 0)
        return false;
    return mk_bond_seek_hosts(src->pinned, &stated, &r->roster);
}

bool span_source_breaks_pin(struct span_source *src, const struct mk_bond_status *bond)
{
    const struct span_seat *seat = &src->driver->span->seats[src->seat];
    const struct mk_reference *pin = pin_of(src->driver, seat);
    struct mk_deployment r = seat->record;

    if (pin == NULL) {
        mk_bond_close(src->pinned);
        src->pinned = NULL;
        return false;
    }
    if (bond->state == MK_BOND_RESOLVING || bond->state == MK_BOND_FAILED)
        return false;
    /* Without majority trust in the enrolled record, the bond follows the operator's newest. */
    if (src->anchored || mk_bond_record(src->bond, &r) == 0 || seat->n_histories > 0) {
        if (pin_agrees(src, pin, &r))
            return false;
    }
    src->refused_version = mk_max(r.version, bond->version);
    return true;
}
