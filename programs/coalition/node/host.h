/* host.h - what the commands share that work on a node's folder: `host`, `page` and `node`. */
#ifndef PROGRAMS_HOST_H
#define PROGRAMS_HOST_H

#include "program.h"

#define HOST_DIR "/var/lib/coalition" /* the working directory of coalition.service */
#define HOST_PEER_PORT "7700"
#define HOST_STATE "state"
#define HOST_RELEASES "releases"
#define HOST_LIST_MAX 16u

/** The path of a file in a node's `dir` that stands for --found until the node is first ready. It
 * lies with the data, so a node that has lost its disk never founds a committee again. */
const char *host_found_mark(struct mk_arena *arena, const char *dir);

/** What `host configure` was given. */
struct host_plan {
    const char *dir, *key, *listen, *http, *role;
    const char *joins[HOST_LIST_MAX], *sources[HOST_LIST_MAX];
    unsigned n_joins, n_sources;
    const char *const *files;
    unsigned n_files;
};

/** The name of the key in seats/ beside a file that is this peer's, as "member-1"; NULL: none. */
const char *host_seat(struct mk_arena *arena, const char *file, const struct mk_peer *peer);
/** What this peer does beside the organism's committee: by --role, by its seat's name (may be
 * NULL), or by a list of the content, as zipnet's `aggregators`. NULL: nothing. */
const char *host_role(const struct host_plan *plan, const struct coa_organism_file *f,
                      const char *seat, const struct mk_peer *peer);

/** A component that this host is to run. */
struct host_wish {
    const char *file, *stem, *seat;    /* seat may be NULL */
    const struct coa_service *service; /* NULL: its settings are not checked */
    bool member;
};
/** Finds and checks STEM.settings.toml: in the node's folder, as seats/SEAT.STEM.settings.toml, or
 * beside the file. *ret is as the node file states it, or NULL. A status, after a complaint. */
int host_settings(const char **ret, const struct host_plan *plan, const struct host_wish *w,
                  struct mk_arena *arena);

/** Appends the node file for that peer to text, and the names of its components to names. The
 * plan's files have absolute paths. A status, after a complaint. */
int host_node_file(const struct host_plan *plan, const struct mk_peer *peer, struct mk_buf *text,
                   json_t *names);

#endif
