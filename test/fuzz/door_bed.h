/* door_bed.h - the door that the targets of its transports share (door_rpc.c). */
#ifndef FUZZ_DOOR_BED_H
#define FUZZ_DOOR_BED_H

#include "targets.h"

#include "gateway/door.h"
#include "gateway/protocols/rpc.h"

/** A guest's, so no tool writes a file. It knows no address, so it dials nobody. */
struct door *fuzz_the_door(void);
/** After its client has left: checks that the door holds no call. */
void fuzz_door_check_idle(void);
/** Appends a request of MCP that needs no fields of HTTP. */
void fuzz_put_mcp(struct fuzz_random *r, struct mk_buf *out);

#endif
