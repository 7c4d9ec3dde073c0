/* followed.h - the present handshake, made from an old one and what the hosts give out. */
#ifndef PROGRAMS_FOLLOWED_H
#define PROGRAMS_FOLLOWED_H

#include "program.h"

struct mk_network;

/** Replaces *io_path with a path under which this process reads the present handshake (overlay.h).
 * What does not answer stays as it is. A status, after a complaint. */
int follow_handshake(const char **io_path, uint32_t timeout_ms);
/** The same over the caller's links. It appends the present handshake to out. */
int follow_handshake_on(struct mk_env *loop, struct mk_network *net, struct mk_buf *out,
                        const char *path, uint32_t timeout_ms);

#endif
