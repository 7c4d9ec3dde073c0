/* keep_shared.h - the hosts complete each other's archived notes and traces (docs/spec/notes.md).
 *
 * A host offers each of its files to the workspace, whose file store takes it to all hosts. Those
 * write a copy to `stated-notes` or `stated-traces`. Where an erasure or the owner has changed a
 * host's file or copy, the host votes for that content. Once a quorum has, all hosts take it. */
#ifndef SOCIETY_KEEP_SHARED_H
#define SOCIETY_KEEP_SHARED_H

#include "web/json.h"

#define SOCIETY_STATED "stated-" /* before the name of a part of the archive */

struct society_node;

/** A host's progress. It starts as all zero. */
struct society_shared_keeper {
    json_t *checked;    /* by path: what was last found in order, so that it is not read again */
    struct mk_id seen;  /* the state of the map and the folders at the last whole pass */
    uint64_t again_ns;  /* when the next is due in any case */
    bool has_only_copy; /* it votes, and no quorum has some file of its own */
    int error;          /* of that pass */
    struct mk_fault fault;
};

/** Takes the steps that are due. It blocks. */
[[nodiscard]] int society_keep_shared(struct society_node *s, struct mk_fault *reterr);
void society_keep_shared_close(struct society_node *s);

/** The host that offered the file of which that is a copy. False: it is no such copy. */
[[nodiscard]] bool society_shared_stated_by(struct mk_peer *ret, const char *path);

#endif
