/* shape.h - a write to a collection, turned into what it changes in the keyed store. */
#ifndef COLLECTIONS_SHAPE_H
#define COLLECTIONS_SHAPE_H

#include "collections/stage.h"

/** Does op to a surface: all of it as one commit, or nothing. 0 and
 * *ret_changed; MK_EREFUSED with the rule or MK_ERETIRED, and then nothing changed. */
int mk_shape_apply(struct mk_surface *s, const struct mk_op *op, bool *ret_changed,
                   struct mk_fault *reterr);
/** The same on a fresh stage of the caller's, which tells afterwards what was touched. */
int mk_shape_commit(struct mk_stage *st, const struct mk_op *op);

/** For several ops in one commit. Does the surface take this one? MK_EREFUSED, MK_ERETIRED. */
[[nodiscard]] int mk_shape_check(const struct mk_surface *s, const struct mk_op *op,
                                 struct mk_fault *reterr);
/** Does a checked and well-formed op on the stage. MK_EREFUSED: the stage must be undone. */
int mk_shape_stage(struct mk_stage *st, const struct mk_op *op);

#endif
