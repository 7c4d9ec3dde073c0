/* gather.h - collects the files of an initrd from the builder's disk.
 *
 * Errors latch: after the first one every call does nothing, and one look at `error` decides. Paths
 * in the guest are absolute, and their folders are made as needed. /bin, /sbin, /lib and /lib64 are
 * links into /usr. Texts and bytes are copied. */
#ifndef PROGRAMS_IMAGE_GATHER_H
#define PROGRAMS_IMAGE_GATHER_H

#include "image/formats.h"
#include "image/image.h"

/** Set the first three fields, and call gather_start(). */
struct gather {
    struct mk_arena *arena;
    const char *recipe; /* its path: the base of relative ones */
    const char *kernel; /* the folder of the unpacked package */

    int error;
    struct mk_fault fault;
    struct image_entry *entries; /* IMAGE_INPUTS_MAX of them */
    const char **sources;        /* the builder's path of each, or NULL */
    size_t n;
    size_t len;          /* bytes that were read */
    const char *modules; /* their paths in the guest, one a line, in the order of loading */
};

void gather_start(struct gather *g);
/** Makes this the error, unless there is one. */
void gather_fail(struct gather *g, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** A whole regular file of the builder, which is not packed; lent from the arena. */
struct mk_bytes gather_read(struct gather *g, const char *path);
/** The one path in the kernel's folder that fits a pattern of glob(3); lent from the arena. */
const char *gather_kernel_path(struct gather *g, const char *pattern);
/** The entry at a path of the guest, or NULL. */
const struct image_entry *gather_find(const struct gather *g, const char *path);

void gather_folder(struct gather *g, const char *path);
void gather_link(struct gather *g, const char *path, const char *target);
void gather_text(struct gather *g, const char *path, struct mk_bytes content, unsigned mode);
/** A file, or a folder with all that is in it; links in a folder stay links. A file that only its
 * owner may read is refused, because an image is public. */
void gather_copy(struct gather *g, const char *from, const char *to);
/** A program with its libraries. A bare name is looked for among the programs that were gathered,
 * then beside the running one if it is ours, then in /usr/bin and /usr/sbin. A path below /usr
 * keeps its place, and any other goes to /usr/bin. Returns the path in the guest, or NULL. */
const char *gather_program(struct gather *g, const char *name);
/** A module of the kernel and those that it depends on, unpacked, unless they are built in. */
void gather_module(struct gather *g, const char *name);

/** What every image holds (contents.c). The recipe's programs and files were gathered before. */
void contents_add(struct gather *g, const struct image_recipe *r);
/** How every image's command line begins. */
extern const char contents_cmdline[];

#endif
