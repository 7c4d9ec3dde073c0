/* notices.h - the file in which a member of `up` records its notices (internal/notice.h), for `up`
 * and `doctor`. It lies beside the member's log, and has a line `KIND CAUSE TEXT` for each. */
#ifndef PROGRAMS_NOTICES_H
#define PROGRAMS_NOTICES_H

#include <internal/notice.h>

#include <stdint.h>

#define NOTICES_FILE "notices"
/** A node touches this file, beside its own, when it finds no route in the local network. */
#define NOTICES_NO_ROUTE_FILE "no-local-route"

/** A notice that cannot be written is lost, like a line of the log. */
void notices_append(const char *path, const struct mk_notice *notice);
/** Visits the complete lines from that offset on, and advances it. False: there is no such file. */
[[nodiscard]] bool notices_read(const char *path, uint64_t *io_offset,
                                void (*visit)(void *arg, const struct mk_notice *notice),
                                void *arg);

#endif
