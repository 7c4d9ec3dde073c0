/* filestore.h - immutable files that a state machine names, and every member keeps on its disk,
 * outside memory, log and snapshots (docs/spec/files.md). It is not installed.
 *
 * A file's life:
 *   1. An entry of a map names it as pending.
 *   2. It reaches a member: a client uploads it, or code beside the member adds it.
 *   3. The other members fetch and verify it.
 *   4. Members report in the log that they have it, and the machine commits it once a quorum has.
 *      This step is the machine's own. A report should name the entry and not only the file, so
 *      that a late one cannot count for a later entry, after the file was deleted in between.
 *   5. No entry names it any more, and each member deletes it a few seconds later.
 *
 * `apply` must never read a file or ask whether it is there: members would disagree. */
#ifndef INTERNAL_FILESTORE_H
#define INTERNAL_FILESTORE_H

#include <mosaik/driver.h>
#include <mosaik/machine.h>
#include <mosaik/node.h>

#define MK_FILE_MAX (65u << 20)        /* bytes of a file */
#define MK_FILE_PIECE_MAX (256u << 10) /* bytes of one blocking read, or of one callback */

/** Both fields together identify a file. */
struct mk_file_id {
    struct mk_id hash; /* mk_hash() of the content */
    uint64_t size;     /* may be 0 */
};

struct mk_filestore; /* of one member */
struct mk_code_hooks;

/* --- state machines --------------------------------------------------------------------------- */

struct mk_named_file {
    struct mk_file_id id;
    /** False: it is pending, so members fetch it if one has it, but do not report it as missing. */
    bool committed;
    /** The admitted writer who may upload it, also to replace a lost one; zero: nobody. */
    struct mk_peer uploader;
};

/** mk_machine_ops.file_hooks. They are taken from the innermost machine, so wrappers need none. */
struct mk_file_hooks {
    uint64_t surfaces; /* bit i: entries of map i can name files */
    /** The file that an entry names; false: none. It must depend only on its arguments. *ret starts
     * zeroed. Several entries may name one file. */
    bool (*name)(struct mk_named_file *ret, unsigned surface, struct mk_bytes key,
                 struct mk_bytes value);
    /** Gives the machine its member's store, for `query`, and NULL before that closes. The machine
     * keeps the pointer across `restore`. A replay has no store. May be NULL. */
    void (*set_store)(struct mk_machine *m, struct mk_filestore *s);
    const struct mk_code_hooks *code; /* if the files are its own code (code_hooks.h); else NULL */
};

/* --- code beside a member --------------------------------------------------------------------- */

/** Lent until the member closes. NULL: the node runs no member or standby of that deployment, or
 * its machine has no file hooks. */
struct mk_filestore *mk_hosted_filestore(struct mk_node *n, const struct mk_id *deployment);
struct mk_filestore *mk_host_filestore(struct mk_host *h);

/** Is the file durably here, and not known to be damaged? It does not touch the disk. */
bool mk_filestore_has(const struct mk_filestore *s, const struct mk_file_id *id);
/** Appends a piece of at most MK_FILE_PIECE_MAX bytes, and blocks for that. s may be NULL.
 * MK_ENOTFOUND: the file is not here; MK_EINVALID: the piece is too long or not within the file;
 * MK_ECORRUPT: the file is damaged, and will be fetched again; MK_EIO. */
[[nodiscard]] int mk_filestore_read(struct mk_filestore *s, struct mk_buf *out,
                                    const struct mk_file_id *id, uint64_t offset, size_t length);

/** The content of a file that is added or uploaded. */
struct mk_file_source {
    struct mk_bytes bytes; /* all of it, borrowed; used if `read` is NULL */
    /** Fills out with n bytes, at most MK_FILE_PIECE_MAX, on the loop. False ends the request with
     * MK_ECANCELED. */
    bool (*read)(struct mk_file_source *s, uint8_t *out, uint64_t offset, size_t n);
};

struct mk_file_add {
    /** 0: the file is durable, or was here already. MK_ECORRUPT: the content has another hash;
     * MK_ENOSPACE, MK_EIO, MK_ECANCELED. */
    void (*cb)(struct mk_file_add *x, int status);
    struct mk_file_id id;
    struct mk_file_source source;
    void *impl;
};
/** Writes a file in slices; x is borrowed until cb, or until the member closes. Requests wait for
 * their turn. A file that the state does not name within ten minutes is deleted. MK_ELIMIT: it
 * exceeds MK_FILE_MAX; MK_EINVALID: `bytes` has another size. */
[[nodiscard]] int mk_filestore_add(struct mk_filestore *s, struct mk_file_add *x);
/** No cb follows. Safe on a zeroed or finished request, also after the member has closed. */
void mk_file_add_cancel(struct mk_file_add *x);

/** mk_hosted_watch() and a driver's `changed` are also called when a file arrives or is found
 * damaged, and when `complete` changes. The counts cover committed files only. */
struct mk_filestore_status {
    uint64_t files, bytes; /* that the state names */
    uint64_t missing;      /* of them, not on this member */
    uint64_t missing_bytes;
    uint64_t unavailable; /* of the missing ones, on no member that can be reached */
    uint64_t lost;        /* of those, the ones that every member of the roster has said it lacks */
    uint64_t damaged;     /* files that were found damaged since the start */
    bool complete;        /* it has all but the unavailable ones */
    int error;            /* MK_ENOSPACE or MK_EIO while writing fails; else 0 */
};
void mk_filestore_status(struct mk_filestore *s, struct mk_filestore_status *ret);

/** Appends a whole file from a node's directory, and verifies it. It blocks, and needs no running
 * member: e is a loop on that directory. MK_ENOTFOUND, MK_ECORRUPT, MK_EIO. */
[[nodiscard]] int mk_filestore_load(struct mk_env *e, struct mk_buf *out,
                                    const struct mk_id *deployment, const struct mk_file_id *id);
/** The reverse, durably, for the directory of a node that is not running. MK_ENOSPACE, MK_EIO. */
[[nodiscard]] int mk_filestore_save(struct mk_env *e, const struct mk_id *deployment,
                                    struct mk_bytes content);

/* --- clients ---------------------------------------------------------------------------------- */

/** Fetches a piece of a file, or all of it. Members admit those who may read their surfaces. */
struct mk_file_fetch {
    /** 0: the piece is verified; it is lent, and empty if `data` is set. MK_ENOTFOUND: no member
     * that answered has it, or sent the right bytes; MK_EREFUSED: the ACL; MK_ENOTSUP: the members
     * serve no files; MK_EUNREACHABLE; MK_ECANCELED: the bond has closed, or `data` failed. */
    void (*cb)(struct mk_file_fetch *x, int status, struct mk_bytes piece,
               const struct mk_fault *fault);
    /** May be NULL: the piece is then collected in memory. Otherwise it gets the bytes in order,
     * with their offset in the piece. They are NOT verified until cb has status 0, and the offset
     * returns to 0 after a member has lied. False ends the fetch. */
    bool (*data)(struct mk_file_fetch *x, uint64_t offset, struct mk_bytes bytes);
    struct mk_file_id id;
    uint64_t offset, length;
    struct mk_id piece_hash; /* mk_hash() of the piece; id.hash for the whole file */
    uint64_t done;           /* progress: bytes received */
    void *impl;
};
/** x is borrowed until cb. The fetch moves on to another member when one lacks the file, lies or
 * stalls. timeout_ms is how long it waits without progress, so a slow fetch is not abandoned.
 * MK_EINVALID: the piece is not within the file; MK_EUNREACHABLE: the bond is not bound. */
int mk_file_fetch(struct mk_bond *b, struct mk_file_fetch *x, uint32_t timeout_ms);
/** The same, but it runs the loop until the end, and appends the piece. x->cb is not used. */
int mk_file_fetch_wait(struct mk_bond *b, struct mk_buf *out, const struct mk_file_fetch *x,
                       uint32_t timeout_ms, struct mk_fault *reterr);
/** No cb follows. Safe on a zeroed or finished request. */
void mk_file_fetch_cancel(struct mk_file_fetch *x);

/** Uploads a file whose entry names this network's key as the uploader. A repeated upload resumes,
 * also after either side has restarted. The content normally travels once, to one member. */
struct mk_file_upload {
    /** 0: a majority of the members say that they have it; only the machine's commit proves that.
     * MK_EREFUSED: the ACL, or the state expects no such file from this key; MK_ECORRUPT: the
     * content has another hash; MK_ENOSPACE: the members' disks are full; MK_ENOTSUP,
     * MK_EUNREACHABLE, MK_ECANCELED. */
    void (*cb)(struct mk_file_upload *x, int status, const struct mk_fault *fault);
    struct mk_file_id id;
    struct mk_file_source source;
    uint64_t done; /* progress: bytes that one member has stored */
    void *impl;
};
/** As mk_file_fetch(). It waits for a member that has not applied the entry yet. MK_ELIMIT. */
int mk_file_upload(struct mk_bond *b, struct mk_file_upload *x, uint32_t timeout_ms);
void mk_file_upload_cancel(struct mk_file_upload *x);

#endif
