/* frozen.h - changes frozen surfaces before they are read. */
#ifndef COLLECTIONS_FROZEN_H
#define COLLECTIONS_FROZEN_H

#include "collections/surface.h"

/** Puts these surfaces, which are taken, before those of f. Call it at most once. */
void mk_surfaces_frozen_prepend(struct mk_surfaces_frozen *f, struct mk_surfaces first);

#endif
