/* rollback.c - see the header. */
#include "gateway/calls/rollback.h"
#include "gateway/calls/log.h"
#include "gateway/directory/home.h"

#include <mosaik/rollback.h>

void door_rollback_detect(struct door_surface *s)
{
    const struct mk_archive_status *status = mk_archive_status(s->archive);

    door_rollback_note(s->component, status->error, &status->fault);
}

void door_rollback_note(struct door_component *k, int err, const struct mk_fault *fault)
{
    struct door *d = k->door;
    struct mk_arena *a = &d->catalog.arena;

    if (k->rollback != NULL || err == 0 || (err != MK_ECONFLICT && !mk_is_rollback(fault)))
        return;
    k->rollback = mk_arena_printf(
        a,
        "%s went back to older data, as after a restore from a backup, so some of what you read or "
        "wrote is gone. To accept that, your owner %s",
        k->name,
        d->home.path != NULL ? mk_arena_printf(a, "runs `coalition agent resync %s`", d->home.path)
                             : "restarts this gateway");
    if (d->home.path == NULL)
        return;
    d->upkeep.rollback_path = door_home_file(d, "state/" MK_READERS_FOLDER);
    door_log_trouble(d, d->upkeep.rollback_path, k->rollback);
}

bool door_rollback_check(struct door_call *c, const struct door_component *k)
{
    if (k->rollback == NULL)
        return true;
    door_fail(c, "refused", "%s", k->rollback);
    door_advise(c, "Tell your owner, who should first ask the host whether it restored a backup.");
    return false;
}
