/* surplus.h - which artifacts should move to the archive, because the workspace is filling.
 *
 * First go those that no task names, then those of ended tasks; the oldest first. One stays while
 * it is younger than `keep`, or belongs to an unfinished task or to a task that such a one follows.
 */
#ifndef SOCIETY_SURPLUS_H
#define SOCIETY_SURPLUS_H

#include "archive.h"

#define SOCIETY_SURPLUS_MAX 16u

struct society_surplus {
    bool half_full; /* a cap, or some key's quota */
    struct workspace_forget v[SOCIETY_SURPLUS_MAX];
    size_t n;
};
/** The workspace must retain. */
struct society_surplus society_surplus_artifacts(const struct society_local *l,
                                                 const struct workspace_content *terms);

#endif
