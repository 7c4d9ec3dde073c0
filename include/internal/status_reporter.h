/* status_reporter.h - lets a program add keys to its node's status. It is not installed. */
#ifndef INTERNAL_STATUS_REPORTER_H
#define INTERNAL_STATUS_REPORTER_H

#include <internal/json.h>

struct mk_node;

struct mk_status_reporter {
    /** Adds to the object of mk_node_status(), which anybody can read. */
    void (*report)(struct mk_status_reporter *r, json_t *io_status);
};
/** r is borrowed until it is replaced; NULL: there is none. */
void mk_node_set_status_reporter(struct mk_node *n, struct mk_status_reporter *r);

#endif
