/* outcome.c - reads the error of an outcome (internal/outcome.h). */
#include <internal/cause.h>
#include <internal/outcome.h>

static int outcome_read(const struct mk_outcome *o, enum mk_older_source source,
                        struct mk_fault *reterr)
{
    const int err = -(int)o->status;

    if (err == 0)
        return 0;
    mk_fault_received(reterr, err, source, o->rule, o->answer);
    return o->rule.n > 0 ? err : mk_fault_from(reterr, err, reterr, "%s", mk_strerror(err));
}

int mk_outcome_fault(const struct mk_outcome *o, struct mk_fault *reterr)
{
    return outcome_read(o, MK_OLDER_OUTCOME, reterr);
}

int mk_outcome_runtime_fault(const struct mk_outcome *o, struct mk_fault *reterr)
{
    return outcome_read(o, MK_OLDER_RUNTIME, reterr);
}
