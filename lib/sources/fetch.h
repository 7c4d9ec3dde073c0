/* fetch.h - texts from a URL that is polled, a command that is kept running, or a file that grows.
 */
#ifndef ORGANISMS_SOURCES_FETCH_H
#define ORGANISMS_SOURCES_FETCH_H

#include "sources/source.h"
#include <mosaik/input.h>

/** The owner sets the first block. Failures become the state of `source`, and are retried. */
struct sources_fetch {
    struct sources_source *source;
    /** An answer of any status; or a line, as the body of a message with status 0. */
    void (*fetched)(struct sources_fetch *f, const struct mk_http_message *m);

    struct mk_arena arena;
    const char *where; /* the URL, command or path */
    struct mk_http_message request;
    struct mk_http_call call;
    struct mk_input input;
    struct mk_timer timer;
    uint64_t began_ns;
    unsigned failures;
};

/** MK_EINVALID: the settings lack its credential. */
int sources_fetch_start(struct sources_fetch *f, struct mk_fault *reterr);
/** Safe on a zeroed one. */
void sources_fetch_stop(struct sources_fetch *f);

#endif /* ORGANISMS_SOURCES_FETCH_H */
