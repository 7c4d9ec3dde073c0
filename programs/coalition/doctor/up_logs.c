/* up_logs.c - why a member of `coalition up` has failed. One that has ended cannot be asked. */
#include "doctor.h"
#include "notices.h"

#include <internal/cause.h>

#include <dirent.h>
#include <stdlib.h>

/* Keeps the last failure, unless the node has started since. */
static void up_logs_take_notice(void *failure, const struct mk_notice *notice)
{
    if (notice->kind == MK_NOTICE_STOPPED || notice->kind == MK_NOTICE_LISTENING)
        mk_fault_for(failure, 0, notice->cause, "%s", notice->text);
}

static void up_logs_check_member(struct doctor *d, const char *name)
{
    const char *folder = doctor_path(d, name);
    struct mk_fault failure = {{0}};
    uint64_t offset = 0;
    enum mk_cause cause;

    (void)notices_read(mk_arena_printf(&d->arena, "%s/" NOTICES_FILE, folder), &offset,
                       up_logs_take_notice, &failure); /* it may have none yet */
    cause = mk_fault_cause(&failure);
    if (cause == MK_CAUSE_CHANGED_RESULT || cause == MK_CAUSE_OTHER_RESULT ||
        cause == MK_CAUSE_LATER_REVISION)
        doctor_note(d, DOCTOR_PROCESS, DOCTOR_PROBLEM,
                    "put the right code back before you start it again", "%s has stopped: %s", name,
                    failure.text);
}

void doctor_check_up_logs(struct doctor *d)
{
    struct dirent **names = NULL;
    const int n = scandir(d->path, &names, NULL, alphasort);

    for (int i = 0; i < n; i++) {
        if (target_has(doctor_path(d, names[i]->d_name), "node.toml"))
            up_logs_check_member(d, names[i]->d_name);
        free(names[i]);
    }
    free(names);
}
