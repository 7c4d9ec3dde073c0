/* transfer.h - one artifact on its way: as a file, or down in chunks, several at a time.
 *
 * A transfer belongs to a call and ends with it. What has arrived stays where it is, in the
 * workspace or in a file, so the next call goes on from there. */
#ifndef DOOR_TRANSFER_H
#define DOOR_TRANSFER_H

#include "gateway/tools/workspace.h"

#include <internal/filestore.h>

#define DOOR_TRANSFER_WINDOW 16u /* chunks in flight: just under a link's first credit */

struct door_transfer {
    struct door_call *call;
    struct door_component *workspace;
    struct workspace_copy copy;
    uint32_t bytes;
    struct mk_buf data; /* up: all of it. Down: what has come, in order */
    bool up;
    size_t saved; /* down: the caller has saved so much of data. It is lowered if a host has lied */

    bool as_file; /* it goes to or from the hosts' file stores */
    struct {
        struct mk_file_upload upload;
        struct mk_file_fetch fetch;
        bool begun, ended;
        int status;
        struct mk_fault fault;
    } file;

    uint32_t asked, done; /* chunks before these were sent for; have arrived */
    struct door_chunk {
        struct door_transfer *of;
        struct mk_exec exec;
        bool flying;
        int status;
        struct mk_fault fault;
        struct mk_buf data;
    } window[DOOR_TRANSFER_WINDOW];
};

/** An empty one; given. Free it when the call ends. */
struct door_transfer *door_transfer_new(struct door_call *c, struct door_component *workspace);
/** NULL is fine. */
void door_transfer_free(struct door_transfer *t);
/** Takes what has arrived and sends for more, and tells the progress. True: all have arrived. */
bool door_transfer_step(struct door_transfer *t);

#endif
