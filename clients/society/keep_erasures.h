/* keep_erasures.h - a host's part in an erasure (docs/explanation/erasure.md).
 *
 * The runtime cleans the log and the snapshots. The host replaces the segments that have an old
 * record of the task (board/erasing.h), and cleans its folder `archive`. Each step follows from the
 * board's state, so a host that was off catches up. */
#ifndef SOCIETY_KEEP_ERASURES_H
#define SOCIETY_KEEP_ERASURES_H

#include <internal/filestore.h>

struct society_local;
struct society_node;

struct society_erasure_keeper {
    struct mk_file_add add;
    struct mk_buf adding; /* its content; empty: none is being written */
    int status;           /* of the last write */
    uint64_t repeat_ns;   /* when a report is next sent again */

    bool loaded;
    uint64_t cleaned;  /* the number of the last erasure that has left the folder */
    uint64_t cleaning; /* that of the pass that is under way, or 0 */
    size_t next_file;  /* of traces, in that pass */
};

/** Takes the next steps. It blocks. */
[[nodiscard]] int society_keep_erasures(struct society_node *s, struct mk_fault *reterr);
void society_keep_erasures_close(struct society_node *s);
/** Removes the erased texts from the content of a file of traces. */
void society_erasures_clean_traces(const struct society_local *l, struct mk_buf *io);

#endif
