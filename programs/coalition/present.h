/* present.h - what a node runs now, according to its directory: the components of its node file and
 * of its releases, without those that a complete rotation has retired. It asks no network, and so
 * cannot tell whether the node still has its seat in a committee. */
#ifndef PROGRAMS_PRESENT_H
#define PROGRAMS_PRESENT_H

#include "generations.h"

#include <coalition/bind.h>
#include <internal/contacts.h>

struct present_component {
    const char *file;    /* as a path from the working directory */
    const char *kind;    /* a module's kind or "ticket_issuer"; NULL for an organism */
    const char *name;    /* the kind, or the organism's name */
    const char *release; /* the folder that brought it; NULL: the node file lists it */
    struct mk_id stable_id, deployment;
    /** Its first roster, trust, operator and addresses. Of a ticket issuer, only the two ids. */
    struct mk_reference reference;
    bool replica;       /* it is no member */
    bool has_successor; /* a rotation that is not complete yet replaces it */
};

struct present {
    struct generations generations; /* has the node file and the node's peer id */
    const char *dir;                /* the node's directory */
    struct present_component *v;    /* those of the node file first, then oldest first */
    size_t n;
    /** The coalition file, or else organism file, after all complete rotations. NULL: no single
     * file describes the node. Read it with read_file() or disk_loader(). */
    const char *file;
    /** Every host that the directory knows, former ones included, each with its newest name and
     * address. No name appears twice. */
    struct coa_contacts hosts;
    struct mk_buf opened; /* the parsed files */
};

/** path: a node's directory or its node file. It prints nothing. MK_EINVALID: it is neither. If a
 * file cannot be read, it returns that error, and still lists all the rest. Always end with
 * present_done(), until which everything is lent. */
int present_read(struct present *ret, const char *path, struct mk_fault *reterr);
void present_done(struct present *p);

#endif
