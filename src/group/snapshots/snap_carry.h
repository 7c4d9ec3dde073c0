/* snap_carry.h - writes a state that another group of this process has frozen as a snapshot of this
 * one, a slice in each turn of the loop. */
#ifndef GROUP_SNAP_CARRY_H
#define GROUP_SNAP_CARRY_H

#include "group/parts/parts.h"

struct mk_image;

#define MK_COPY_RUNNING 1

struct mk_snap_copy {
    int status; /* MK_COPY_RUNNING, 0, or why it failed; the group is woken when it ends */
    struct mk_fault why;
    uint64_t index;
    uint64_t bytes;             /* written so far */
    struct mk_image *image;     /* NULL once the other group's state is needed no more */
    struct mk_filling *filling; /* what the file holds; the owner may take it at the end */
    struct mk_snap_info info;   /* at the end: of the file, */
    struct mk_id hash;          /* and mk_filling_hash_carried() */
    /* private */
    struct mk_group *g;
    struct mk_snap_writer *writer;
    bool finishing;
    struct mk_buf slice;
    struct mk_timer timer;
};

/** Takes image. The file is not referenced. With `trial` it is only written and deleted again, to
 * see that there is room for it. */
struct mk_snap_copy *mk_snap_copy_start(struct mk_group *g, struct mk_image *image, uint64_t index,
                                        bool trial);
void mk_snap_copy_free(struct mk_snap_copy *c); /* NULL is fine */

#endif
