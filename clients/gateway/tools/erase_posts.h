/* erase_posts.h - erasing messages and notes (docs/spec/erasure.md). Only programs call these.
 *
 *   message_texts {after, only?}    -> {texts, next?}; each text is
 *                                      {index, by, text, unreadable?, attachments?}
 *   reserved_names {after}          -> {names, next?}
 *   message_erase {index}           -> {erased}
 *   note_texts {from, offset, key?} -> {texts, from, offset}; each text is
 *                                      {version, by, current, key, text, bytes}
 *   note_erase {command}            -> {erased, denied}
 *
 * Texts and the command, which is pc(AuthoredErase), are in base64. All may be repeated, so none
 * needs the journal. */
#ifndef DOOR_TOOLS_ERASE_POSTS_H
#define DOOR_TOOLS_ERASE_POSTS_H

#include "gateway/calls/call.h"

/** Removes erased messages, notes and attachments from the agent directory. */
extern const struct door_tool door_erased_posts_chore;

/** For such a chore: follows a surface of erasures, which may be NULL. It gives that once a whole
 * copy is here, and else NULL. If the hosts lack it, the chore ends and begins again. */
const struct door_surface *door_erasures_follow(struct door_call *c, struct door_surface *s);
/** Ends the call if the command that it sent has failed. Nothing left to erase is a success. */
bool door_erase_has_failed(struct door_call *c, const struct door_component *by);
/** The number of segments of mail that the hosts have yet to rewrite. False: wait. */
bool door_erase_count_segments(struct door_call *c, uint64_t *ret);

#endif
