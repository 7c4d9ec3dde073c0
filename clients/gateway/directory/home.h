/* home.h - creating and reading an agent's directory, and running its deployments. */
#ifndef DOOR_DIRECTORY_HOME_H
#define DOOR_DIRECTORY_HOME_H

#include "gateway/directory/gateway.h"

#define DOOR_HOME_FILE "coalition.toml"
#define DOOR_FORMAT_FILE "format" /* a directory without it is converted (past/convert.h) */
#define DOOR_FORMAT "1\n"

struct door_home_plan {
    const char *path, *name, *mission;
    const char *listen;                        /* "host:port"; NULL: any port of loopback */
    const char *const *speaks, *const *judges; /* each ends with NULL */
    const char *mandate;                       /* its text; NULL: the default */
    const struct mk_key *key;                  /* NULL: a new one */
    bool is_public;                            /* anybody may read its streams; else nobody */
};
int door_home_make(struct mk_env *loop, struct mk_peer *ret_peer, const struct door_home_plan *plan,
                   struct mk_fault *reterr);

/** The mandate as its file is now; given. NULL: a guest, or the file is bad. */
json_t *door_mandate(struct door *d, struct mk_fault *reterr);
/** Does the mandate have `offline = true` now? */
bool door_may_work_offline(struct door *d);
/** MK_EINVALID: it is no HOME. */
[[nodiscard]] int door_home_check(const char *path, struct mk_fault *reterr);
/** Reads the key and the constitution. */
[[nodiscard]] int door_home_read(struct door *d, const char *path, struct mk_fault *reterr);
/** Starts the component. Its node's network becomes the door's. */
int door_home_start(struct door *d, const struct mk_network_options *o, struct mk_fault *reterr);
/** A path in HOME; lent until the door closes. */
const char *door_home_file(struct door *d, const char *name);
/** door_folder_list() of a folder in HOME; empty for a guest. */
json_t *door_home_list(const struct door *d, const char *name);
/** Reads a small file, which is lent for as long. Fails as mk_files_read(). */
[[nodiscard]] int door_read_file(struct door *d, struct mk_bytes *ret, const char *path,
                                 struct mk_fault *reterr);
/** Reads operator.key, which is in memory only while it signs. MK_EINVALID: it is another's. */
int door_operator_key(struct door *d, struct mk_key *ret, struct mk_fault *reterr);

/* --- deployments (hosting.c) ------------------------------------------------------------------ */

[[nodiscard]] int door_hosting_read(struct door *d, struct mk_fault *reterr);
int door_hosting_start(struct door *d, struct mk_fault *reterr);
/** Founds and announces the agent or its shadow with these [{name, value}], unless it has them. */
int door_hosting_deploy(struct door *d, bool shadow, json_t *params, struct mk_fault *reterr);
/** Of the agent's Deployment; 0 for a guest. */
uint64_t door_hosting_version(struct door *d);
struct door_hosted *door_hosted_find(const struct door *d, const struct mk_id *deployment);

#endif
