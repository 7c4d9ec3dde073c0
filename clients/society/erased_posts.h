/* erased_posts.h - a host's part in erasing messages and notes (docs/spec/erasure.md).
 *
 * It tells the notes who the admins are, announces their erasures in the workspace, and takes
 * erased messages and attachments out of its folder `archive`. Each step follows from the state, so
 * a host that was off catches up. */
#ifndef SOCIETY_ERASED_POSTS_H
#define SOCIETY_ERASED_POSTS_H

#include "archive.h"

struct society_node;

/** A host's progress. It starts as all zero. */
struct society_erased_posts {
    uint64_t cleaned;   /* the last item of `erasures` that the folder has been searched for */
    uint64_t announced; /* the count of erasures of notes that it last sent */
    uint64_t repeat_ns; /* when it sends the same again */
};

/** Takes the steps that are due. It blocks. */
int society_erased_posts_work(struct society_node *s, struct board_admins admins,
                              struct mk_fault *reterr);

#endif
