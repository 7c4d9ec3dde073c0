/* stored.h - followers that continue from what an earlier process has stored. */
#ifndef READER_STORED_H
#define READER_STORED_H

#include "reader/client.h"

/* As the commit of From::After, all bytes MK_PROBE_BYTE ask for the Welcome alone if more than
 * MK_PROBE_NEAR commits would follow it. */
#define MK_PROBE_BYTE 0xffu
#define MK_PROBE_NEAR 16u
bool mk_from_is_probe(const struct mk_from *from);
bool mk_welcome_is_far(const struct mk_welcome *w);

MK_SEQ_DECLARE(mk_stored_entries, mk_snap_item)
#define MK_STORED_COPY_TABLE(F, S)                                     \
    F(S, mk_certificate, certificate)                                  \
    F(S, mk_bool, whole) /* no older item of a stream was to be had */ \
    F(S, mk_id, before)  /* the commit before a stream's first item */ \
    F(S, mk_stored_entries,                                            \
      entries) /* of a stream: its last items; only an erased one has a key, its hash */
MK_STRUCT_DECLARE(mk_stored_copy, MK_STORED_COPY_TABLE)

/** Gives a new follower of a whole map the entries of a copy whose certificate the caller has
 * verified. It then asks for the changes since, or for a snapshot if a member has another history
 * or too many changes. MK_ESIGNATURE, MK_ELIMIT: they do not add up, and the follower stays new. */
[[nodiscard]] int mk_follow_restore(struct mk_follow *f, const struct mk_stored_copy *copy);
/** A new follower shows nothing until it has reached the head that its member first named. It would
 * otherwise stop on the way, at a head that the reader remembers from an earlier process. */
void mk_follow_catch_up_first(struct mk_follow *f);
/** A new follower of a stream from Newest first asks for the commit at the head that the reader
 * remembers, so that it still notices a rollback. It may then begin there, if that is near. */
void mk_follow_check_remembered(struct mk_follow *f);
/** The bytes that have come since the last verified head; 0 if they have stopped coming. */
uint64_t mk_follow_unverified_bytes(const struct mk_follow *f);

#endif
