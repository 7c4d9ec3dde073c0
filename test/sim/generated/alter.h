/* alter.h - other valid fields under a valid signature, for a value of any type. */
#ifndef SIM_GENERATED_ALTER_H
#define SIM_GENERATED_ALTER_H

#include "../../fuzz/targets.h"
#include "group/group.h"

/** The member that lies, whose key signs. Changed parts of a value are lent from `arena`. */
struct alterer {
    struct mk_group *g;
    struct fuzz_random *random;
    struct mk_arena *arena;
};

/** Changes one field of a decoded value, if it has any. The result may break the type's limits. */
void alter_field(const struct alterer *a, const struct mk_type *t, void *io);
/** Makes a whole value, which names the committee's ids and members. */
void alter_invent(const struct alterer *a, const struct mk_type *t, void *ret);
/** Renews each signature in it that is this member's to make. */
void alter_sign(const struct alterer *a, const struct mk_type *t, void *io);
/** A struct within t that has a signature and no entry in alter.c; NULL: there is none. */
const struct mk_type *alter_find_unlisted(const struct mk_type *t);

#endif
