/* drafting.h - the draft of a rotation while rotate_draft.c and draft_acl.c edit it. */
#ifndef COALITION_DRAFTING_H
#define COALITION_DRAFTING_H

#include "rotate_draft.h"

#include <coalition/bind.h>

struct drafting {
    struct rotate_draft *d;
    const struct rotation_options *o;
    struct mk_arena *arena;
    struct mk_env *loop;
    struct coa_coalition_file old;
    struct coa_contacts known;
    struct mk_buf text; /* of the new main file */
    struct mk_peer admits[DRAFT_REPEATS_MAX], excludes[DRAFT_REPEATS_MAX];
    size_t n_admits, n_excludes;
    bool renews; /* lists get a new placeholder, even if nobody is excluded */
    struct mk_fault fault;
};

/** Sets a key of the new main file to that TOML value. table is "" for the top level. */
int draft_set(struct drafting *x, const char *table, const char *key, const char *value);

/* --- draft_module.c --------------------------------------------------------------------------- */

/** If the new text names the WebAssembly module that an upgrade has put in force in `old`, makes it
 * name the first one instead. */
int draft_name_first_module(struct drafting *x, const struct coa_component *old);

/* --- draft_acl.c ------------------------------------------------------------------------------ */

/** Edits each list of peers in a table's ACL. MK_ENOTFOUND: it has none; MK_EEXISTS: none changes.
 */
int draft_edit_acl(struct drafting *x, const char *table);
/** Applies the options that change writers to that table's ACL. name is the component's. */
int draft_edit_writers(struct drafting *x, const char *table, const char *name);

#endif
