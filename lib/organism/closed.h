/* closed.h - an author's closed maps and streams, and the queries by which a client reads its own
 * entries (docs/how-to/private-data.md). src/state/closing.h closes them. */
#ifndef ORGANISM_CLOSED_H
#define ORGANISM_CLOSED_H

#include "organism/definition.h"

/** Plus the number of a map: that of the query for its caller's entries. */
#define ORGANISM_QUERY_OWN 400000u

/** MK_EINVALID with the mistake in a surface's `closed` or `closed_since`. */
[[nodiscard]] int organism_check_closed(const struct coa_organism *author, struct mk_fault *reterr);
/** Fills in o->own_queries. MK_EINVALID: a name is taken, or a type cannot be nested. */
int organism_define_own_queries(struct organism *o, struct mk_fault *reterr);

#endif
