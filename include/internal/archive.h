/* archive.h - archives (mosaik/archive.h) that hold only what is asked for, and that last on disk.
 *
 * A partial archive of a stream begins at the newest head, and fetches older items on request. One
 * of a map looks entries up with proofs, and follows the map's changes from then on. So an entry is
 * fetched once and stays current, and one that has changed since needs no look-up. The map is
 * copied whole once its look-ups have cost about as much as that, or if it is small and often
 * needed.
 *
 * A stored archive is written to MK_COPIES_FOLDER in the loop's directory. The next one verifies
 * that file, and fetches only what has changed. It shows nothing of it until a member has continued
 * it up to that member's newest head. The file is only a cache: on any doubt it is deleted. */
#ifndef INTERNAL_ARCHIVE_H
#define INTERNAL_ARCHIVE_H

#include <mosaik/archive.h>

#define MK_COPIES_FOLDER "copies"

enum { MK_ARCHIVE_PARTIAL = 1, MK_ARCHIVE_STORED = 2 };
/** mk_archive_open() with those flags. */
struct mk_archive *mk_archive_open_with(struct mk_bond *b, const struct mk_surface_spec *spec,
                                        unsigned flags, void (*changed)(void *arg), void *arg);

/** The stored copy as it is, verified again, for reading while no member answers. It follows
 * nothing, and becomes empty if the bond moves. NULL: there is none. Given: mk_archive_close(). */
struct mk_archive *mk_archive_open_stored(struct mk_bond *b, const struct mk_surface_spec *spec);
/** Rewrites the stored copy now, if the archive has changed. Returns the bytes written. */
uint64_t mk_archive_store(struct mk_archive *a);
/** While `manual`, only mk_archive_store() and closing write it, so that an owner can keep the
 * files of several surfaces in step. */
void mk_archive_store_manually(struct mk_archive *a, bool manual);

/** Begins to fetch a stream's items from that index on, or all of a map. It costs every item from
 * there to the head, since only the head is certified. changed() is called when they are here. */
void mk_archive_extend(struct mk_archive *a, uint64_t from);
/** Does it hold that, as far as the members retain it and the archive has room? */
bool mk_archive_covers(const struct mk_archive *a, uint64_t from);
/** An estimate of the bytes that mk_archive_extend() of a stream would fetch. It needs a head. */
uint64_t mk_archive_extension_bytes(const struct mk_archive *a, uint64_t from);
/** The bytes received so far of a download that is still making progress; 0: there is none. */
uint64_t mk_archive_downloading(const struct mk_archive *a);

/** Has this process just paused, and is the archive still catching up? That lasts 2 s at most, and
 * no callback marks its end. */
bool mk_archive_is_resuming(struct mk_archive *a);

/** An entry of a map, partial or not, as it is at version `least` or later. *ret is lent until the
 * loop is entered again. MK_ENOTFOUND: it is proven absent. MK_ESTALE: it is on its way; ask again
 * after changed(), and once a second in case the look-up has failed. */
int mk_archive_lookup(struct mk_archive *a, struct mk_bytes *ret, struct mk_bytes key,
                      uint64_t least);
/** The same with a proof of presence or absence, which needs a look-up whenever a partial map has
 * changed. 0 or MK_ESTALE. */
int mk_archive_prove_key(struct mk_archive *a, struct mk_answer_proof *ret, struct mk_bytes key,
                         uint64_t least, struct mk_arena *arena);

/** An erased item (mosaik/erasure.h) is still held, with an empty payload, and must not be among
 * those that mk_archive_prove_items() proves. An open archive drops erased items and a map's
 * earlier states by itself, also from its file. */
bool mk_archive_is_erased(const struct mk_archive *a, uint64_t index);

/** A partial state has a certificate, but shows no entries. */
bool mk_archive_state_is_partial(const struct mk_archive_state *s);
/** Proves a key at that very state. False: the state is partial, and the key was not looked up. */
bool mk_archive_prove_key_at(const struct mk_archive *a, struct mk_archive_state *s,
                             struct mk_answer_proof *ret, struct mk_bytes key,
                             struct mk_arena *arena);

#endif
