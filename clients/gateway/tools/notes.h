/* notes.h - `read` with `history`: the authors and earlier versions of a society's notes. */
#ifndef DOOR_TOOLS_NOTES_H
#define DOOR_TOOLS_NOTES_H

#include "gateway/calls/surfaces.h"

/** The step of such a call. A query answers it, so it has no proof. */
void door_notes_history(struct door_call *c, struct door_surface *s);

#endif
