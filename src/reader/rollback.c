/* rollback.c - see rollback.h and mosaik/rollback.h. */
#include "reader/rollback.h"

#include <internal/cause.h>

#include <inttypes.h>

/* mk_fault_received() never gives this cause, so a member cannot claim it. */
bool mk_is_rollback(const struct mk_fault *fault)
{
    return mk_fault_cause(fault) == MK_CAUSE_ROLLBACK;
}

int mk_rollback_fault(struct mk_fault *ret, int status, const char *evidence)
{
    return mk_fault_for(ret, status, MK_CAUSE_ROLLBACK,
                        "the committee went back to older data (to accept that, restart this "
                        "reader without its folder `" MK_READERS_FOLDER "`): %s",
                        evidence);
}

/* Along one log both the index and the time only rise, so a member that is behind shows an earlier
 * time too. An earlier epoch proves nothing: its members may have left, and can sign any time. */
bool mk_rollback_is_proven(const struct mk_reader_memory *m, const struct mk_head *served,
                           struct mk_fault *reterr)
{
    const struct mk_certificate *known;
    struct mk_fault evidence;

    if (mk_reader_newest(m, &served->surface, &known) != 0 || served->epoch != mk_reader_epoch(m) ||
        served->index >= known->head.index || served->time_ms <= known->head.time_ms)
        return false;
    mk_fault(&evidence, MK_ECONFLICT,
             "it now certifies index %" PRIu64 ", and earlier certified %" PRIu64, served->index,
             known->head.index);
    mk_rollback_fault(reterr, MK_ECONFLICT, evidence.text);
    return true;
}
