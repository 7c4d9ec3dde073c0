/* node_process.h - one node, which runs in this process. */
#ifndef PROGRAMS_NODE_PROCESS_H
#define PROGRAMS_NODE_PROCESS_H

#include "origins.h"

/** Its pointers are borrowed. */
struct node_process_options {
    const char *config; /* the path of the node file */
    const char *http;   /* replaces the file's; or NULL */
    struct origin_words origins;
    bool found, set_aside, renew_tickets;
    bool under_up; /* it logs what WebAssembly rules print, and records its notices */
};

/** Returns a status when the node has stopped. Call node_log_open() first. */
int node_process_run(const struct node_process_options *o);

#endif
