/* floor.h - an agent whose own ACL requires a reputation or a settlement. */
#ifndef DOOR_DIRECTORY_FLOOR_H
#define DOOR_DIRECTORY_FLOOR_H

#include "gateway/directory/gateway.h"

/** Once the network is open: says by whose score the agent's keys are judged, and follows. */
void door_floor_open(struct door *d);
/** Follows the organisms that the agent's ACL names, as far as the catalog has them. */
void door_floor_follow(struct door *d);

#endif
