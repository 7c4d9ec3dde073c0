/* export.h - writes a member's copy of the log as an archive, without a running committee. */
#ifndef CHRONICLE_EXPORT_H
#define CHRONICLE_EXPORT_H

#include <mosaik/machine.h>

struct mk_env;

struct chronicle_exported {
    uint64_t entries;   /* in the archive: those of the last cosigned checkpoint */
    uint64_t unsigned_; /* later ones, which no archive can hold */
};

/** machine is a replayed Chronicle, and loop is on the directory that has its history. Nothing is
 * written if no checkpoint was cosigned. It blocks. Errors as chronicle_archive_plan() and
 * mk_files_write(). */
int chronicle_export(struct mk_machine *machine, struct chronicle_exported *ret,
                     struct mk_env *loop, const char *folder, struct mk_fault *reterr);

#endif
