/* gap.h - a thorough follower's doubt about gaps (follow_gap.c), for any follower of commits. */
#ifndef READER_GAP_H
#define READER_GAP_H

struct mk_follow;

/** Each member is asked before a gap is accepted, or a start at an oldest commit other than 1. */
void mk_follow_ask_all(struct mk_follow *f);

#endif
