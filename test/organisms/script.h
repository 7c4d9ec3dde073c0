/* script.h - a log for twins.h as bytes, so that tests can make one and a fuzzer can mutate it.
 *
 * A step is a byte for its kind, then a varint: the ms by which time moves, or the length of the
 * command or query that follows. */
#ifndef TEST_SCRIPT_H
#define TEST_SCRIPT_H

#include "../fuzz/targets.h"
#include "twins.h"

/** Appends steps with random values of the service's `command` and `query` types. */
void script_make(const struct coa_service *s, unsigned steps, struct fuzz_random *r,
                 struct mk_buf *out);
/** Appends one such command alone. */
void script_command(const struct coa_service *s, const struct coa_example *e, struct fuzz_random *r,
                    struct mk_buf *out);
/** Plays the steps; returns how many commands were accepted, or -1 where the script breaks off. */
int script_play(struct twins *t, struct mk_bytes script);

#endif
