/* up_logs.c - why a member of `coalition up` has failed. One that has ended cannot be asked. */
#include "doctor.h"

#include <internal/code.h>

#include <ctype.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TAIL_BYTES (32L << 10)

/* The reason of the last failure, unless the node has started since; else NULL. */
static const char *up_logs_failure(FILE *log, struct mk_arena *a)
{
    const char *failure = NULL;
    char *line = NULL;
    size_t size = 0;

    if (fseek(log, -TAIL_BYTES, SEEK_END) != 0)
        rewind(log);
    while (getline(&line, &size, log) > 0) {
        const char *state = strstr(line, ": failed, term ");
        struct mk_str reason = {state != NULL ? strstr(state, MK_PHRASE_FAILED) : NULL, 0};

        if (reason.p != NULL) {
            reason.p += strlen(MK_PHRASE_FAILED);
            while (!iscntrl((unsigned char)reason.p[reason.n]))
                reason.n++;
            failure = mk_arena_str(a, reason).p;
        } else if (strstr(line, " listens on ") != NULL) {
            failure = NULL;
        }
    }
    free(line);
    return failure;
}

static void up_logs_check_member(struct doctor *d, const char *name)
{
    const char *path = doctor_path(d, mk_arena_printf(&d->arena, "%s/log", name));
    FILE *log = fopen(path, "re");
    const char *failure;

    if (log == NULL)
        return;
    failure = up_logs_failure(log, &d->arena);
    (void)fclose(log);
    if (failure != NULL && (strstr(failure, MK_PHRASE_OTHER_RESULT) != NULL ||
                            strstr(failure, MK_PHRASE_KNOWS_REVISIONS) != NULL))
        doctor_note(d, DOCTOR_PROCESS, DOCTOR_PROBLEM,
                    "put the right code back before you start it again", "%s has stopped: %s", name,
                    failure);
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
