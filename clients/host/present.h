/* present.h - what a node runs now, according to its directory: the components of its node file and
 * of its releases, without those that a complete rotation has retired. It asks no network, and so
 * cannot tell whether the node still has its seat in a committee. */
#ifndef HOST_PRESENT_H
#define HOST_PRESENT_H

#include "host/generations.h"

#include <coalition/bind.h>
#include <internal/contacts.h>

struct present_component {
    const char *file;   /* as a path from the working directory */
    const char *stated; /* the same, unless `file` is that of its successor (successors.h) */
    struct mk_opt_id predecessor; /* in that case, the deployment of `stated` */
    const char *kind;             /* a module's kind or "ticket_issuer"; NULL for an organism */
    const char *name;             /* the kind, or the organism's name */
    const char *release;          /* the folder that brought it; NULL: the node file lists it */
    struct mk_id stable_id, deployment;
    /** Its first roster, trust, operator and addresses. Of a ticket issuer, only the two ids. */
    struct mk_reference reference;
    const struct coa_coalition_file *opened;  /* `file`, parsed */
    const struct coa_organism_file *organism; /* NULL for a module */
    struct coa_choices choices;
    bool replica;       /* it is no member */
    bool has_successor; /* a rotation that is not complete yet replaces it */
};

struct present {
    struct generations generations; /* has the node file and the node's peer id */
    const char *dir;                /* the node's directory */
    struct present_component *v;    /* those of the node file first, then oldest first */
    size_t n;
    /** The coalition file, or else organism file, after all complete rotations of it. NULL: no
     * single file describes the node. */
    const char *file;
    const struct coa_coalition_file *opened_file; /* NULL if there is none, or it cannot be read */
    /** Every host that the directory knows, former ones included, each with its newest name and
     * address. No name appears twice. */
    struct coa_contacts hosts;
    struct coa_contacts later; /* those of the file `hosts`, newest first, and of the node file */
    struct mk_buf opened;      /* the parsed files */
};

/** config: a node file; borrowed. MK_EINVALID: it is none. If another file cannot be read, it
 * returns that error, and still lists all the rest. Always end with present_done(), until which
 * everything is lent. */
[[nodiscard]] int present_load(struct host_io *io, struct present *ret, const char *config,
                               struct mk_fault *reterr);
/** The same, if p is zero but for its generations. path is for the message. */
int present_complete(struct present *p, const char *path, struct mk_fault *reterr);
void present_done(struct present *p);

/** The file that a folder stands for, such as its coalition.toml; lent from a, or NULL. */
const char *present_entry_file(struct host_io *io, const char *folder, struct mk_arena *a);
/** Lent. NULL: the node does not run it. */
const struct present_component *present_find(const struct present *p,
                                             const struct mk_id *deployment);
/** Has the deployment, in hex, started a successor that takes its place here? */
bool present_is_predecessor(const struct present *p, const char *deployment);
/** Could that file of the node file be read? */
bool present_has_read(const struct present *p, const char *file);
/** Has a complete rotation retired that deployment, or has it started its successor? */
bool present_has_ended(const struct present *p, const struct mk_id *stable_id,
                       const struct mk_id *deployment);
/** If the i-th organism of f has started its successor, or was rotated by itself and that is
 * complete: its present file. Else NULL. */
const char *present_member_file(struct present *p, const struct coa_coalition_file *f, size_t i);

#endif
