/* served.h - which earlier releases have served an agent directory, and what follows from that.
 *
 * Programs of two releases can make the same calls and expect opposite results. The directory's
 * past then tells which is meant. The first start of this gateway reads it from the files that
 * those releases left, and records it in served.json, since its own files look the same.
 * docs/reference/compatibility.md is the manual. */
#ifndef DOOR_DIRECTORY_SERVED_H
#define DOOR_DIRECTORY_SERVED_H

#include "gateway/directory/gateway.h"

/** Call it before the gateway writes to the directory. */
void door_served_open(struct door *d);
/** Sets d->rules and d->worker_rules for a valid mandate. */
void door_served_apply(struct door *d, const json_t *mandate);
/** Writes the record if it is new or has changed. After a failure the next call tries again. */
void door_served_save(struct door *d);

#endif
