/* hosted_code.h - an organism of a node whose rules are a WebAssembly module, as its file describes
 * it: what the node and its owner's commands need to find, fetch and allow that code. */
#ifndef HOST_HOSTED_CODE_H
#define HOST_HOSTED_CODE_H

#include "host/code/code.h"
#include "host/code/code_fetch.h"

struct hosted_code {
    struct host_io *io;
    const char *config; /* the node file, which need not exist yet; borrowed */
    const char *file;   /* the organism's */
    const char *name;   /* safe to print */
    struct code_subject subject;
    struct mk_id deployment;
    struct coa_contacts committee; /* the first one */
    struct coa_contacts hosts;     /* those, and all others that the directory knows */
    struct mk_opt_peer operator_;
};

/** False: the file names no module, or cannot be read. It prints nothing. Lent from a. */
[[nodiscard]] bool hosted_code_read(struct host_io *io, struct hosted_code *ret, const char *config,
                                    const char *file, struct mk_arena *a);
/** The same from a file that is open. path may be NULL. */
bool hosted_code_of(struct host_io *io, struct hosted_code *ret, const char *config,
                    const char *path, const struct coa_organism_file *f, struct mk_arena *a);

/** The chain that the node may run, lent from a; empty: its owner has not consented.
 *
 * An owner who lists an organism in the node file consents to its first module. That does not hold
 * if the file has been changed to name another one than was allowed. Fails as code_allowed(). */
int hosted_code_chain(struct mk_ids *ret, const struct hosted_code *c, bool of_release,
                      struct mk_arena *a, struct mk_fault *reterr);

/** The hosts, as the sources of a fetch; lent from a. */
struct mk_code_sources hosted_code_sources(const struct hosted_code *c, struct mk_network *network,
                                           struct mk_arena *a);
/** Stores the files of a finished fetch in the node's directory. Fails as code_keep(). */
[[nodiscard]] int hosted_code_keep(const struct hosted_code *c, const struct code_fetch *x,
                                   struct mk_fault *reterr);

/** Appends that file if it is one of these modules, or the interpreter of one. */
[[nodiscard]] bool hosted_code_load(struct mk_buf *out, const struct code_places *at,
                                    struct mk_ids modules, const struct mk_id *hash);
/** The modules of code_offer() for that deployment; lent from a. */
struct mk_ids hosted_code_offers(struct host_io *io, const char *config,
                                 const struct mk_id *deployment, struct mk_arena *a);

#endif
