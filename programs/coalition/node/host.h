/* host.h - what the commands share that work on a node's folder: `host`, `page` and `node`. */
#ifndef PROGRAMS_HOST_H
#define PROGRAMS_HOST_H

#include "program.h"

#define HOST_DIR "/var/lib/coalition" /* the working directory of coalition.service */
#define HOST_STATE "state"
#define HOST_RELEASES "releases"
#define HOST_LIST_MAX 16u

/** The path of a file in a node's `dir` that stands for --found until the node is first ready. It
 * lies with the data, so a node that has lost its disk never founds a committee again. */
const char *host_found_mark(struct mk_arena *arena, const char *dir);

/** What `host configure` was given. */
struct host_plan {
    const char *dir, *key, *listen, *http;
    const char *joins[HOST_LIST_MAX], *sources[HOST_LIST_MAX];
    unsigned n_joins, n_sources;
    const char *const *files;
    unsigned n_files;
};

/** Appends the node file for that peer to text, and the names of its components to names. The
 * plan's files have absolute paths. A status, after a complaint. */
int host_node_file(const struct host_plan *plan, const struct mk_peer *peer, struct mk_buf *text,
                   json_t *names);

#endif
