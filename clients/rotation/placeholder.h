/* placeholder.h - an entry in an ACL's list of peers that admits nobody.
 *
 * A deployment's id follows from its ACL, and a retired id is never used again. So a list that
 * returns to an earlier one, as when a writer is admitted and later excluded, needs a difference.
 * A placeholder is 24 fixed bytes and a counter. Nobody can find a key that begins with them. */
#ifndef ROTATION_PLACEHOLDER_H
#define ROTATION_PLACEHOLDER_H

#include <mosaik/id.h>

#include <string.h>

#define ROTATION_PLACEHOLDER_BYTE 0x11u
#define ROTATION_PLACEHOLDER_FIXED 24u

static inline bool rotation_is_placeholder(const struct mk_peer *peer)
{
    bool fixed = true;

    for (size_t i = 0; i < ROTATION_PLACEHOLDER_FIXED; i++)
        fixed &= peer->b[i] == ROTATION_PLACEHOLDER_BYTE;
    return fixed;
}

/** last: a placeholder, or all zero for the first. */
static inline struct mk_peer rotation_next_placeholder(const struct mk_peer *last)
{
    struct mk_peer next = *last;

    memset(next.b, ROTATION_PLACEHOLDER_BYTE, ROTATION_PLACEHOLDER_FIXED);
    for (size_t i = sizeof next.b; i-- > ROTATION_PLACEHOLDER_FIXED;) {
        if (++next.b[i] != 0)
            break;
    }
    return next;
}

#endif
