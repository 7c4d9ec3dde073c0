/* gap.h - how any follower of commits can treat gaps (follow_gap.c). */
#ifndef READER_GAP_H
#define READER_GAP_H

struct mk_follow;

/** Each member is asked before a gap is accepted, or a start at an oldest commit other than 1. */
void mk_follow_ask_all(struct mk_follow *f);

/** A follower from the oldest commit reports those before it as a gap. */
void mk_follow_tell_start(struct mk_follow *f);

#endif
