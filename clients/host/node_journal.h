/* node_journal.h - which members of a node keep a journal, and who may read it, by its node file.
 */
#ifndef HOST_NODE_JOURNAL_H
#define HOST_NODE_JOURNAL_H

#include "host/io.h"

#include <internal/journaling.h>

#define NODE_JOURNAL_NOT_IN_SOCIETY \
    "a society keeps no journal, because it promises that erased texts leave its disks"

/** All zero keeps none. */
struct node_journal {
    struct host_io *io;
    const char *config;
    struct coa_journal_settings settings;
    struct mk_id text; /* the hash of the file that they are from */
    struct mk_arena arena;
};

/** text is that of the node file `config`. io and config are borrowed. */
void node_journal_open(struct node_journal *ret, struct host_io *io, const char *config,
                       struct mk_bytes text);
/** Call it in the turn in which o was added. It logs why a journal cannot be kept. */
void node_journal_keep(struct node_journal *j, struct mk_node *node,
                       const struct mk_component_options *o);
/** Applies the readers that the node file has now. */
void node_journal_follow(struct node_journal *j, struct mk_node *node);
void node_journal_done(struct node_journal *j);

#endif
