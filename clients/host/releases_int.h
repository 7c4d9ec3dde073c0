/* releases_int.h - what releases.c and releases_start.c share. */
#ifndef HOST_RELEASES_INT_H
#define HOST_RELEASES_INT_H

#include "host/releases.h"

#include "atlas/earlier.h"
#include "rotation/release.h"

struct release {
    struct release *next; /* oldest first */
    const char *folder;
    struct mk_id hash; /* of the manifest that was taken */
    struct rotation_release manifest;
    bool pending; /* releases_start() has not seen that manifest */
    bool waits;   /* the gate has held one of its deployments back */
    bool freed;   /* it has left no retired copy that could be freed */
    struct mk_fault reported;
};

/** A component of this node. */
struct hosted {
    struct hosted *next; /* those of releases, newest first; then those of the node file */
    struct coa_node_component entry;
    struct mk_id stable_id, deployment;
    const char *mark;              /* to write once it is founded; NULL: none is due */
    struct mk_acl_composition acl; /* of an organism that a release brought; else empty */
    const struct release *release; /* NULL: it is of the node file */
    struct mk_id file;             /* the hash of the file that it was started from */
    struct mk_opt_id from;         /* the deployment whose state it takes over */
};

struct releases {
    struct host_io *io;
    const char *config;
    struct coa_node_file file;
    const struct mk_peer *peer;
    struct release *all;
    struct hosted *hosted;
    struct mk_opt_id opening_from;
    bool loose; /* the last scan found a manifest outside any release's folder */
    bool quiet;
    bool (*may_start)(void *arg, const struct coa_node_component *c); /* NULL: all may */
    void *may_start_arg;
    struct atlas_carrier carrier;
    struct mk_arena arena, ticket_paths;
};

/** Notes the ids of a component of the node file, which has just been started from that file. */
void releases_identify(struct releases *r, const struct coa_node_component *entry);
bool releases_names_us(const struct releases *r, const struct rotation_component *c);

#endif
