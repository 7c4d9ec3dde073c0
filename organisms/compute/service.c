/* service.c - Compute as a service (coalition/service.h). */
#include "compute/commands.h"
#include "compute/state.h"

#include <internal/libc.h>

#include <stdlib.h>

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    int rv = coa_module_content_check(COA_COMPUTE, s->encoded, reterr);

    if (rv == 0)
        *ret = compute_machine_new(s->content);
    return rv;
}

static int service_by_member(const void *a, const void *b)
{
    const struct mk_member_operator *x = a, *y = b;

    return mk_id_cmp(&x->member, &y->member);
}

/* The stated operators speak for workloads and for the reputation. The content names its Almanac by
 * module id, so that one's operator is entered under that id too. */
static void service_founding(struct mk_founding *io, const struct coa_start *s, struct mk_arena *a)
{
    const struct coa_clock *clock = &((const struct coa_compute_content *)s->content)->clock;
    struct mk_member_operator *v = mk_arena_take(a, (io->operators.n + 1) * sizeof *v);
    struct mk_reference almanac;
    size_t n = 0;

    if (clock->tag != coa_clock_Tick || !compute_clock_reference(s->coalition, &almanac, a))
        return;
    v[n++] = (struct mk_member_operator){clock->u.tick.almanac, almanac.operator_.v};
    for (size_t i = 0; i < io->operators.n; i++)
        if (service_by_member(&io->operators.v[i], v) != 0)
            v[n++] = io->operators.v[i];
    mk_sort(v, n, sizeof *v, service_by_member);
    io->operators = (struct mk_member_operators){v, n};
}

const struct coa_service compute_service = {
    .type = "compute",
    .about = "A market for machines: clears requests against providers' cards.",
    .content = {.type = &coa_compute_content_type},
    COA_SURFACES(compute_all_surfaces),
    .machine = service_machine,
    .driver = compute_driver_new,
    .founding = service_founding,
    .command = &compute_command_type,
    .query = &compute_query_type,
    .commands = compute_commands,
    .metrics = compute_metrics,
};
