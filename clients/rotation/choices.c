/* choices.c - refuses a rotation whose new file opens or weakens a component by an omission. What
 * the old file omitted may stay omitted, so that a stored committee can still change a setting. */
#include "known_services.h"
#include "rotation/internal.h"

#include "organism/reports.h"

#include <internal/access.h>
#include <internal/choices.h>

static int choices_check_trust(const struct coa_chooser *c, struct mk_fault *reterr)
{
    const struct mk_tolerance t = mk_tolerance_of(c->notes->trust.rule, c->notes->committee.n);

    return coa_choices_check_trust(&c->notes->choices, &t, reterr);
}

bool rotation_chooser_of(struct coa_chooser *ret, const struct coa_part *p)
{
    if (p == NULL || (!p->component.is_module && p->component.organism == NULL))
        return false;
    *ret = coa_chooser_of(p->component.organism, p->file, p->component.kind, coa_known_services());
    return true;
}

/* A list that exists already may have admitted the hosts in its log. */
static int choices_check_driver(const struct rotation_move *m, struct mk_fault *reterr)
{
    const struct coa_part *old = m->change.before;
    const struct coa_component *new = &m->change.after->component;

    if (new->organism == NULL ||
        (old != NULL && mk_acl_first_writers(old->component.reference.acl) != NULL))
        return 0;
    return organism_check_driver_admitted(new->organism->service, new->reference.acl,
                                          new->reference.roster.peers, reterr);
}

static int choices_refuse(struct rotation *r, const struct rotation_move *m,
                          const struct mk_fault *why)
{
    return mk_fault_from(r->fault, MK_EINVALID, why,
                         "nothing was changed, because of the new %s: %s",
                         m->change.after->ref.role.p, why->text);
}

int rotation_check_choices(struct rotation *r)
{
    static int (*const checks[])(const struct coa_chooser *, struct mk_fault *) = {
        choices_check_trust, coa_choices_check_writers, coa_choices_check_readers,
        coa_choices_check_content};

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        struct coa_chooser old, new;
        const bool has_old = rotation_chooser_of(&old, m->change.before);
        struct mk_fault why;

        if (!m->starts || !rotation_chooser_of(&new, m->change.after))
            continue;
        for (size_t i = 0; i < (coa_choices_are_local(&new, NULL) ? 1 : MK_COUNT(checks)); i++) {
            if (checks[i](&new, &why) != 0 && (!has_old || checks[i](&old, NULL) == 0))
                return choices_refuse(r, m, &why);
        }
        if (choices_check_driver(m, &why) != 0)
            return choices_refuse(r, m, &why);
    }
    return 0;
}
