/* generations.h - what the rotations in a node's `releases` have started and ended.
 *
 * A node file keeps naming the first deployments. Commands that are given the node read its
 * releases too, so that they do not take a retired committee for its successor. */
#ifndef HOST_GENERATIONS_H
#define HOST_GENERATIONS_H

#include "host/io.h"

#include "rotation/release.h"

struct generation {
    const char *folder; /* as a path from the working directory */
    struct rotation_release manifest;
};

struct generations {
    struct host_io *io;
    const char *config; /* the node file; NULL: the path is not a node's */
    struct coa_node_file node;
    struct mk_opt_peer peer; /* none: its key cannot be read, so any deployment may be its own */
    struct generation *v;    /* the releases that have arrived whole, oldest first */
    size_t n;
    struct mk_arena arena;
};

/** config: a node file; borrowed. Anything else has no releases. End with generations_done(). */
void generations_load(struct host_io *io, struct generations *ret, const char *config);
/** Fills only g->v, from a folder beside that file. g->io must be set. */
void generations_scan(struct generations *g, const char *config, struct mk_str folder);
void generations_done(struct generations *g);

/** Is the node one of its first members? */
bool generations_runs(const struct generations *g, const struct rotation_component *c);
/** Has a complete rotation retired it? deployment may be NULL: then all of that stable id. */
bool generations_has_ended(const struct generations *g, const struct mk_id *stable_id,
                           const struct mk_id *deployment);
/** The one file that all components of the node file name; lent from g. NULL: there is none. */
const char *generations_stated_file(struct generations *g);
/** The file that complete rotations have put in the place of `file`, or else `file`. That is NULL
 * if no single file describes the node. The release whose folder is named `except` (may be NULL)
 * does not count. Lent from g. */
const char *generations_follow(struct generations *g, const char *file, const char *except);
/** Can only an organism's own program read that file of a release? */
bool generations_lacks_code(struct host_io *io, const char *file);

#endif
