/* member_forger.c - linked into the program with --wrap, it makes a society's hosts claim key
 * changes whose signatures do not verify. */
#include "collections/surface.h"
#include "workspace/state.h"

#include <mosaik/values.h>

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(mk_apply_set) __real_mk_apply_set, __wrap_mk_apply_set;

int __wrap_mk_apply_set(struct mk_apply *a, unsigned surface, const void *key, const void *value)
{
    struct membership_details forged;

    if (value != NULL && mk_apply_surfaces(a)->v[surface].spec->value == &membership_details_type) {
        forged = *(const struct membership_details *)value;
        forged.accept_proof = (struct mk_signature){0};
        value = &forged;
    }
    return __real_mk_apply_set(a, surface, key, value);
}
