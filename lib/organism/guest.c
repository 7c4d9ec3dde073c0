/* guest.c - see guest.h. */
#include "organism/guest.h"

#include "organism/run.h"

int organism_define_guest(const struct coa_service **ret, const struct coa_organism *author,
                          struct organism_guest *guest, struct mk_fault *reterr)
{
    struct organism *o;

    if (coa_organism_define(ret, author, reterr) != 0)
        return MK_EINVALID;
    o = (struct organism *)organism_of(*ret);
    o->guest = guest;
    o->has_binding = true;
    return 0;
}

unsigned organism_guest_module(const struct organism_run *r)
{
    const struct organism_guest *g = r->machine->organism->guest;
    unsigned i = 0;

    while (i + 1 < g->n && g->chain[i].revision < r->context.revision)
        i++;
    return i;
}
