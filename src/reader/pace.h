/* pace.h - how long a follower waits for the member in use. Pure.
 *
 * A copy can be verified only at its end, and may take any time on a slow line. So a member is
 * left for silence, or for sending less than a least rate on average: it could otherwise hold a
 * reader for ever with a byte now and then. The slow one may be the reader's own line, so the rate
 * is halved for the next member. */
#ifndef READER_PACE_H
#define READER_PACE_H

#include "net/bulk.h"

#define MK_PACE_RATE (64u << 10) /* bytes a second, asked of the first member */
#define MK_PACE_RATE_MIN 256u

/** All zero before the first member. */
struct mk_pace {
    uint64_t since_ns, moved_ns;
    uint64_t bytes; /* of items and commits since since_ns */
    unsigned welcomes, halvings;
};

/** A member was asked, what it showed was verified, or the owner's pause is over. */
void mk_pace_restart(struct mk_pace *p, uint64_t now);
/** The member begins to show something. What follows a second beginning earns no time. */
void mk_pace_welcome(struct mk_pace *p);
/** It has shown that many more bytes. */
void mk_pace_advance(struct mk_pace *p, uint64_t now, size_t bytes);
/** When it is to be left, unless more comes. */
uint64_t mk_pace_deadline(const struct mk_pace *p, struct mk_arriving a, uint64_t patience_ns);
/** The deadline has passed: says why in ret, and asks less of the next member if it was slow. */
void mk_pace_expire(struct mk_pace *p, char ret[MK_REASON_MAX], uint64_t now, struct mk_arriving a,
                    uint64_t patience_ns);

#endif /* READER_PACE_H */
