/* files_steps.h - the steps that the scenarios of the file store share. */
#ifndef SIM_FILES_STEPS_H
#define SIM_FILES_STEPS_H

#include "files_bed.h"

#define KIB ((size_t)1024)
#define MIB (1024 * KIB)
#define ALL 7u
#define DELETED_MS 15000ul /* after which an unnamed file is gone */

static inline struct files_bed *three(uint64_t seed)
{
    return files_bed_new(seed, (struct files_options){.members = 3});
}

static inline void lose_file(struct files_bed *b, unsigned member, const struct files_file *f)
{
    world_kill(b->w, member);
    world_disk_remove(b->w, member, files_path(b, f).text);
    world_restart(b->w, member);
}

#endif
