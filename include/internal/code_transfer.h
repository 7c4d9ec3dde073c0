/* code_transfer.h - serving and fetching one file of an organism's code by its hash
 * (docs/spec/files.md, "Code"). It is not installed.
 *
 * The file store moves only what a running member's state names. This protocol needs no member on
 * either side, so it also works before a committee is founded, for a host that has no seat yet, and
 * for code that is only proposed. Any network may serve, also that of a command: a peer then
 * fetches over the link that the command has opened. */
#ifndef INTERNAL_CODE_TRANSFER_H
#define INTERNAL_CODE_TRANSFER_H

#include <internal/filestore.h>

#define MK_CODE_SOURCES_MAX 64u

/* --- serving ---------------------------------------------------------------------------------- */

struct mk_code_server;

struct mk_code_server_options {
    /** May be NULL. If it runs a member of the deployment, these may fetch without `admits`: the
     * members, the operator, and whomever the ACL lets read. */
    struct mk_node *node;
    /** May this further peer fetch the deployment's code? NULL: nobody may. */
    bool (*admits)(void *arg, const struct mk_id *deployment, const struct mk_peer *peer);
    /** Appends the whole file. False unless it is here, and is code of that deployment. The server
     * keeps the bytes for a short time, so one fetch normally causes one call. */
    bool (*read)(void *arg, struct mk_buf *out, const struct mk_id *deployment,
                 const struct mk_id *hash);
    void *arg;
    /** The same for code that is only proposed, which mere readers do not get. May be NULL. */
    bool (*read_proposed)(void *arg, struct mk_buf *out, const struct mk_id *deployment,
                          const struct mk_id *hash);
};
/** A network has at most one. Close it before the network. */
struct mk_code_server *mk_code_server_open(struct mk_network *n,
                                           const struct mk_code_server_options *o);
void mk_code_server_close(struct mk_code_server *s); /* NULL is fine */

/* --- fetching --------------------------------------------------------------------------------- */

/** Whom to ask. mk_code_fetch() copies the list. */
struct mk_code_sources {
    struct mk_network *network; /* borrowed; its tickets are shown */
    const struct mk_key *as;    /* borrowed; asks in this key's name. NULL: in the network's */
    struct mk_id deployment;
    /** Each is "<peer hex>@host:port", or "<peer hex>" if the network has a link or an address.
     * The network's own peer, repetitions and those past MK_CODE_SOURCES_MAX are skipped. */
    const struct mk_str *peers;
    size_t n_peers;
};

/** The loop on which a fetch from them runs. */
struct mk_env *mk_code_sources_loop(const struct mk_code_sources *from);

struct mk_code_fetch {
    /** 0: the file has that hash; it is lent. MK_ETIMEDOUT: the fault says what each peer did. */
    void (*cb)(struct mk_code_fetch *x, int status, struct mk_bytes file,
               const struct mk_fault *fault);
    struct mk_id hash;
    uint64_t most;       /* bytes, up to MK_FILE_MAX; a peer that announces more is passed over */
    uint64_t done, size; /* progress with the present peer; both 0 while none sends */
    void *impl;
};
/** Asks the peers in turn, again and again, and passes over one that lacks the file, refuses,
 * stalls or sends wrong bytes. It ends after timeout_ms without progress; with 0 it never gives up.
 * x is borrowed until cb. MK_EINVALID: there is nobody to ask. */
int mk_code_fetch(struct mk_code_fetch *x, const struct mk_code_sources *from, uint32_t timeout_ms);
/** No cb follows. Safe on a zeroed or finished request. */
void mk_code_fetch_cancel(struct mk_code_fetch *x);
/** What a running fetch last saw of its i-th peer, such as "does not have it"; lent until the loop
 * runs. NULL past the last. */
const char *mk_code_fetch_report(const struct mk_code_fetch *x, struct mk_peer *ret, size_t i);

#endif
