/* lifecycle.h - opening and closing a gateway. */
#ifndef DOOR_DAEMON_LIFECYCLE_H
#define DOOR_DAEMON_LIFECYCLE_H

#include "gateway/data/catalog.h"

#define DOOR_UNSHARED \
    "this agent runs already, in a process that does not share its gateway; end that first"
#define DOOR_TIMEOUT_MS 4000u /* some clients give up after 5 s, and would never see the error */

struct door_options {
    const char *file;           /* NULL: HOME/coalition.toml */
    const char *home;           /* NULL: a guest, who only reads */
    const char *expect;         /* the fingerprint in hex; NULL: the file is believed */
    const char *const *tickets; /* paths, ending with NULL; or NULL */
    const char *const *with;    /* likewise, for door_catalog_add() */
    uint32_t timeout_ms;        /* how long a call waits for a committee */
    bool offline;               /* only files are read; no tool may be called */
    const char *const *through; /* as tickets: "ROLE=PEER@host:port" of read replicas */
    const char *key;            /* the file of a guest's key, which its tickets name; or NULL */
    const char *attest;         /* a file with the keys of [attest]; or NULL */
    const char *folder;    /* where `coalition up` may have run the file; NULL: here. Borrowed. */
    const char *worker;    /* of a client; NULL: $COALITION_WORKER, or else its git worktree */
    const char *directory; /* in which a client works; NULL: here */
};
/** Returns without waiting for the network. MK_EIDENTITY: the fingerprint differs; MK_EINUSE:
 * another process has that HOME, and can be joined (share.h). */
int door_open(struct door **ret, const struct door_options *o, struct mk_fault *reterr);
/** Prints the warnings about its file and about its `--attest` file. */
void door_warn(struct door *d, struct coa_tool *t);
/** Requests in flight get no answer. NULL is fine. */
void door_close(struct door *d);
/** The same, but while duties are due, that `coalition` (may be NULL) goes on in the background. */
void door_close_and_hand_over(struct door *d, const char *program);
struct mk_env *door_loop(const struct door *d);
/** door_catalog_add() while the door runs. */
int door_add(struct door *d, const char *with, struct mk_fault *reterr);

#endif
