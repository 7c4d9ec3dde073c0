/* upkeep.h - what a door with a HOME does by itself: once a second it takes up the files that
 * changed, and it runs the chores of other modules. */
#ifndef DOOR_UPKEEP_H
#define DOOR_UPKEEP_H

#include "door/door.h"

#include <mosaik/world.h>

struct door_upkeep {
    struct mk_timer timer;
    json_t *named_tickets; /* by path, in hex: the last that was read there */
    struct mk_id shown;    /* the hash of the tickets that the network shows */
    struct mk_id offered;  /* that of the mandate */
    json_t *tools;         /* the names of those that are offered */
    json_t *added;         /* the files of HOME/with by path: their hashes when they were read */
    json_t *troubles;      /* by path: why a file is not taken up */
    uint64_t tools_version, surfaces_version; /* each grows when its list changes */
    unsigned surfaces;
};

/* --- upkeep.c --------------------------------------------------------------------------------- */

void door_upkeep_start(struct door *d);
/** Takes up what changed, without waiting for the next second. */
void door_upkeep_look(struct door *d);
void door_upkeep_done(struct door_upkeep *u);
/** Notes what is wrong with a file, for `agent status` and the log. why NULL: nothing is. */
void door_upkeep_trouble(struct door *d, const char *path, const char *why);

/* --- tickets.c -------------------------------------------------------------------------------- */

/** Adds a file to those whose tickets are shown. MK_EINVALID: it holds none. */
int door_tickets_name(struct door *d, const char *path, struct mk_fault *reterr);
/** Sets the tickets of a network that is to be opened: those named, and HOME/tickets. */
int door_tickets_read(struct door *d, struct mk_network_options *io, struct mk_fault *reterr);
/** Shows them anew if they changed. A file without a ticket is left out, as a trouble. */
int door_tickets_renew(struct door *d, struct mk_fault *reterr);

#endif
