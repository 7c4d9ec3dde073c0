/* code_fetch.h - fetches a WebAssembly module by its hash, and then the interpreter that it names.
 *
 * It reads the manifest, but compiles, runs and stores nothing. A running node serves the modules
 * that its owner has allowed (code.h) or offered, and their interpreters. To serve from a command,
 * see internal/code_transfer.h. */
#ifndef HOST_CODE_FETCH_H
#define HOST_CODE_FETCH_H

#include "host/io.h"

#include <internal/code_transfer.h>
#include <internal/contacts.h>

/** Set the fields up to `cb`, and zero the rest. End with code_fetch_done(). */
struct code_fetch {
    struct mk_code_sources from; /* its list is copied */
    struct mk_id hash;           /* of the module */
    struct coa_contacts names;   /* of hosts, for messages; copied, and may be empty */
    /** Appends a file that is here already, so that it is not fetched; its hash is verified. False:
     * it is not here. May be NULL. */
    bool (*find)(struct code_fetch *x, struct mk_buf *out, const struct mk_id *hash);
    /** 0: both files below are verified. MK_ETIMEDOUT; or the error of reading the module, if the
     * file with that hash is not a valid one. Only code_fetch_start() uses it. */
    void (*cb)(struct code_fetch *x, int status, const struct mk_fault *fault);

    struct mk_buf module;
    struct mk_buf interpreter; /* empty if the module names none */
    void *impl;
};

/** For a node; x is borrowed until cb, which never comes from inside this call. It gives up after
 * timeout_ms without progress; with 0, never. */
void code_fetch_start(struct code_fetch *x, uint32_t timeout_ms);
/** One line for people, such as "fetches the module 3fa1c2d4e5f60718: 2 of 11 MiB" or "waits for
 * the module 3fa1c2d4e5f60718; south: nobody answered". Empty unless it is under way. */
struct mk_fault code_fetch_progress(const struct code_fetch *x);
/** Cancels it, and frees the files. Safe on a zeroed request, and inside cb. */
void code_fetch_done(struct code_fetch *x);

/** Lets the node serve a module that code_keep() has stored, and its interpreter, to those who
 * decide on that deployment's proposals. It does not allow the node to run it. Fails as
 * code_keep(). */
int code_offer(struct host_io *io, const char *node_file, const struct mk_id *deployment,
               const struct mk_id *hash, struct mk_fault *reterr);

#endif
