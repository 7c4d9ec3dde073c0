/* image.h - a state as bytes, in pieces, and back: what a snapshot file holds.
 *
 *   state --freeze--> image --read, a slice at a time--> bytes --fill--> filling --take--> state
 *
 * Freezing costs one copy of what is not on the surfaces (sessions, rosters, the machine's own) and
 * a reference to each surface and to each block that the machine shares; the state goes on at once.
 */
#ifndef STATE_IMAGE_H
#define STATE_IMAGE_H

#include "state/state.h"

struct mk_image;
struct mk_image *mk_state_freeze(struct mk_state *s);
/** The same with other surfaces (taken), of which s has only the numbers. */
struct mk_image *mk_state_freeze_with(const struct mk_state *s,
                                      struct mk_surfaces_frozen *surfaces);
/** Appends the next bytes to out until it holds `full` at least. false: that was the last. May be
 * called on another thread: it touches nothing that the state changes. */
[[nodiscard]] bool mk_image_read(struct mk_image *i, struct mk_buf *out, size_t full);
/** The size of what is not on the surfaces, which freezing may have copied. */
uint64_t mk_image_first_bytes(const struct mk_image *i);
void mk_image_free(struct mk_image *i); /* before the state is; NULL is fine */
/** mk_state_hash(), and how many bytes it had to make and hash. */
struct mk_id mk_image_hash(struct mk_state *s, uint64_t *ret_bytes);

/** Another state beside the present one, as its bytes come. */
struct mk_filling;
struct mk_filling *mk_state_fill(const struct mk_state *s);
/** Pieces of any size. MK_EMALFORMED with the reason. */
int mk_filling_put(struct mk_filling *f, struct mk_bytes piece, struct mk_fault *reterr);
/** Keeps only an outline (collections/outline.h) from now on. It can be judged, but not taken. */
void mk_filling_outline(struct mk_filling *f);
bool mk_filling_is_outline(const struct mk_filling *f);
/** About the memory that taking the pieces so far needs, even if f is an outline. */
uint64_t mk_filling_memory(const struct mk_filling *f);
/** All pieces were put: its surfaces, lent until f is taken or freed. */
const struct mk_surfaces *mk_filling_surfaces(const struct mk_filling *f);
/** Frees about so many bytes of retained commits (collections/trim.h). False: there were none. */
bool mk_filling_trim(struct mk_filling *f, uint64_t bytes);
/** Have all pieces been put, and no more? */
bool mk_filling_is_whole(const struct mk_filling *f);
/** It is whole: the hash that the state would have. false: it is of trust = "all". */
bool mk_filling_hash(struct mk_filling *f, struct mk_id *ret);
/** It is whole, and of a carried state: a hash over all that a machine can read of it, under any
 * trust. */
struct mk_id mk_filling_hash_carried(struct mk_filling *f);
/** Its pc(Founding), lent from f. false: it need have none yet, or f has not kept that part. */
bool mk_filling_founding(const struct mk_filling *f, struct mk_bytes *ret);
/** All pieces were put: s becomes that state; on error it must not be used any more. Takes f.
 * again has the same bytes from their start. It is read only for the large state of a machine with
 * `restore_from`, which f does not keep. */
int mk_filling_take(struct mk_filling *f, struct mk_state *s, struct mk_source *again,
                    struct mk_fault *reterr);
void mk_filling_free(struct mk_filling *f); /* given up; NULL is fine */
/** Is that index between a run that the snapshot's state has skipped, and the decision? */
bool mk_filling_voids(const struct mk_filling *f, uint64_t index);

#endif
