/* variants.c - the cause of a variant that a type lacks (internal/growth.h). */
#include <internal/cause.h>
#include <internal/growth.h>

int mk_fault_no_variant(struct mk_fault *f, bool is_open, int err)
{
    mk_fault_set_cause(f, is_open ? MK_CAUSE_LATER_VARIANT : MK_CAUSE_UNKNOWN_VARIANT);
    return err;
}

bool mk_is_later_variant(const struct mk_fault *fault)
{
    return mk_fault_cause(fault) == MK_CAUSE_LATER_VARIANT;
}
