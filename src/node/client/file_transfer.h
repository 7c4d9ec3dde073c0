/* file_transfer.h - what a client's fetches and uploads share: they talk to one member at a time,
 * move on when it fails or stalls, and end when no progress was made for their timeout. */
#ifndef NODE_FILE_TRANSFER_H
#define NODE_FILE_TRANSFER_H

#include "group/files/wire.h"
#include "node/network.h"

struct mk_transfer_member {
    struct mk_peer peer;
    bool settled; /* it is not asked again */
    int status;   /* of the last attempt that ended; MK_EUNREACHABLE before any */
    uint64_t retry_ns;
    uint32_t retry_ms;
    char why[96];
    enum mk_cause cause; /* of its last close */
};

struct mk_file_transfer;
struct mk_file_transfer_ops {
    /** What to ask of the member that was just chosen. */
    struct mk_file_request (*request)(struct mk_file_transfer *t);
    void (*message)(struct mk_file_transfer *t, struct mk_bytes m);
    void (*writable)(struct mk_file_transfer *t); /* may be NULL */
    /** The member has closed with NOT_FOUND: calls mk_file_transfer_leave(). */
    void (*not_found)(struct mk_file_transfer *t, const char *why);
    /** Calls mk_file_transfer_done(), frees t, and notifies the owner. */
    void (*end)(struct mk_file_transfer *t, int status, const struct mk_fault *fault);
};

struct mk_file_transfer {
    const struct mk_file_transfer_ops *ops;
    struct mk_bond *bond;
    struct mk_bond_part part;
    struct mk_timer timer;
    struct mk_conv *conv;              /* NULL: no member is being asked */
    struct mk_transfer_member *member; /* of conv */
    bool served;                       /* it has sent something */
    struct mk_transfer_member members[MK_ROSTER_MAX];
    size_t turn;
    uint64_t prefer_ns; /* until then it waits for the first member's link, or for its state */
    uint64_t timeout_ns, progress_ns, heard_ns;
};

/** Begins in the loop's next turn. */
void mk_file_transfer_start(struct mk_file_transfer *t, const struct mk_file_transfer_ops *ops,
                            struct mk_bond *b, uint32_t timeout_ms);
void mk_file_transfer_done(struct mk_file_transfer *t);
/** The member has advanced. `overall`: so has the transfer, beyond all earlier attempts. */
void mk_file_transfer_advanced(struct mk_file_transfer *t, bool overall);
/** Ends the attempt with that result, and goes on with another member. */
void mk_file_transfer_leave(struct mk_file_transfer *t, int status, bool settled, const char *why);
/** How many members of the roster are settled with that status. */
size_t mk_file_transfer_count(const struct mk_file_transfer *t, int status);

#endif
