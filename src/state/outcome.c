/* outcome.c - reads the error of an outcome (internal/outcome.h). */
#include <internal/cause.h>
#include <internal/outcome.h>

int mk_outcome_fault(const struct mk_outcome *o, struct mk_fault *reterr)
{
    const int err = -(int)o->status;

    if (err == 0)
        return 0;
    mk_fault_received(reterr, err, MK_OLDER_OUTCOME, o->rule, o->answer);
    return o->rule.n > 0 ? err : mk_fault_from(reterr, err, reterr, "%s", mk_strerror(err));
}
