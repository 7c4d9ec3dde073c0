/* rollback.c - see rollback.h and mosaik/rollback.h. */
#include "reader/rollback.h"

#include <inttypes.h>
#include <string.h>

#define PHRASE "the committee went back to older data"

/* Text from a member never begins a fault, so a member cannot imitate this one. */
bool mk_is_rollback(const struct mk_fault *fault)
{
    return strncmp(fault->text, PHRASE, strlen(PHRASE)) == 0;
}

int mk_rollback_fault(struct mk_fault *ret, int status, const char *evidence)
{
    return mk_fault(ret, status,
                    PHRASE " (to accept that, restart this reader without its folder "
                           "`" MK_READERS_FOLDER "`): %s",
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
