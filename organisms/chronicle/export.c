/* export.c - see export.h. */
#include "chronicle/export.h"
#include "chronicle/history.h"
#include "chronicle/member.h"

int chronicle_export(struct mk_machine *machine, struct chronicle_exported *ret,
                     struct mk_env *loop, const char *folder, struct mk_fault *reterr)
{
    struct chronicle_machine *m = mk_container_of(machine, struct chronicle_machine, machine);
    const uint64_t size = m->published.epoch != 0 ? m->published.size : 0;
    struct chronicle_archive archive = {loop, folder};
    struct chronicle_history history;
    struct mk_buf scratch = {0};
    struct mk_bytes checkpoint;
    int rv = 0;

    chronicle_history_open(&history, &m->log, loop);
    checkpoint = chronicle_machine_file(m, MK_STR("checkpoint"), &scratch);
    if (size > 0)
        rv = chronicle_archive_open(&archive, reterr);
    while (rv == 0 && size > 0 && !archive.last) {
        rv = chronicle_archive_plan(&archive, &m->log, size, checkpoint, m->manifest_file, reterr);
        if (rv == 0)
            rv = chronicle_archive_write(&archive, reterr);
    }
    if (rv == 0)
        *ret = (struct chronicle_exported){size, m->log.size - size};
    chronicle_history_close(&history, &m->log);
    mk_buf_done(&scratch);
    return rv;
}
