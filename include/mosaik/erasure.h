/* erasure.h - how a state machine erases what it has committed (spec/erasure.md).
 *
 *     if (!mk_can_erase(a))
 *         return mk_refuse(a, "erasing needs every member to be upgraded");
 *     mk_stream_erase(a, POSTS, index);
 *     mk_stream_append(a, POSTS, who_erased_it);
 *
 * An erased commit keeps its hash and loses its payload, so every other commit and its proofs stay
 * valid. After any of the three calls that erase, each member also removes the earlier log entries
 * and snapshots, and the files that the state no longer names, from its disk. They are mutations,
 * so refuse first. The command that erases must not repeat the text.
 *
 * The hash of the payload remains, so a short payload can still be guessed. */
#ifndef MOSAIK_ERASURE_H
#define MOSAIK_ERASURE_H

#include <mosaik/machine.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Do all members know erasure (protocol 6)? The three calls below require it. */
bool mk_can_erase(const struct mk_apply *a);

/** Erases an item, which may be erased already or no longer retained. An index that is not
 * committed yet is ignored. Append to the same stream in the same input: only a new head can
 * certify the erasure. Until there is one, readers are served as if retention had passed the
 * item. */
void mk_stream_erase(struct mk_apply *a, unsigned surface, uint64_t index);
/** Erases the retained changes of a map or another collection. Call it after replacing the value.
 * The last change stays if it only sets one key; readers that need another get a snapshot. */
void mk_map_erase_history(struct mk_apply *a, unsigned surface);
/** Erases the answers and refusals that are kept for retries, if they contain these bytes. A retry
 * then gets MK_EUNKNOWN, and is still not applied again. An empty needle matches none. */
void mk_erase_answers(struct mk_apply *a, struct mk_bytes needle);

/** Is that item within the declared retention, and erased? mk_stream_get() does not find it. */
bool mk_stream_is_erased(const struct mk_surfaces *s, unsigned surface, uint64_t index);
/** The bytes that an item counts against retention, also once it is erased. 0: it is not retained.
 */
size_t mk_stream_item_size(const struct mk_surfaces *s, unsigned surface, uint64_t index);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_ERASURE_H */
