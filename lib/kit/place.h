/* place.h - where a node is reached and where it listens, from the options --at and --listen. */
#ifndef KIT_PLACE_H
#define KIT_PLACE_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

struct coa_place {
    const char *at, *listen;
};

/** Completes what a user typed: adds the port 7700, and turns https:// into wss://. at is NULL for
 * a node that only relays lead to, and listen for the default: loopback if nobody dials the node
 * directly from elsewhere, and both address families for a name. Lent from a.
 * MK_EINVALID with a reason that names the option. */
[[nodiscard]] int coa_place_parse(struct coa_place *ret, const char *at, const char *listen,
                                  struct mk_arena *a, struct mk_fault *reterr);
bool coa_place_is_wildcard(const char *address);

#endif
