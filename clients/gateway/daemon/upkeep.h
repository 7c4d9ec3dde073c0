/* upkeep.h - what a door with a HOME does by itself: once a second it takes up the files that
 * changed, and it runs the chores of other modules. */
#ifndef DOOR_UPKEEP_H
#define DOOR_UPKEEP_H

#include "gateway/directory/gateway.h"

void door_upkeep_start(struct door *d);
/** Takes up what changed, without waiting for the next second. */
void door_upkeep_look(struct door *d);
void door_upkeep_done(struct door_upkeep *u);

#endif
