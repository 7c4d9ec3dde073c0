/* changes.h - what a reader needs to relay a surface to somebody who may stop and resume at any
 * entry or commit. It is not installed. */
#ifndef INTERNAL_CHANGES_H
#define INTERNAL_CHANGES_H

#include <mosaik/archive.h>
#include <mosaik/feed.h>

/** As mk_feed_open(), for the commits of a collection after a cursor. Each item is pc(MapOp). The
 * feed ends with MK_ENOTFOUND if the next one is not retained, or a deployment has begun empty. */
int mk_feed_open_changes(struct mk_bond *b, struct mk_feed **ret,
                         const struct mk_surface_spec *spec, const struct mk_feed_cursor *after,
                         const struct mk_feed_cbs *cbs, void *owner);

/** Makes the feed ask each member before it accepts that commits are no longer retained, since one
 * may lie or keep less. Call it before the loop runs again. */
void mk_feed_ask_all(struct mk_feed *f);

struct mk_feed_standing {
    bool current;     /* a member serves it, and it has delivered all that this member had */
    bool continues;   /* its history is that of the given deployment */
    uint64_t reached; /* the index of the last commit that came, even an erased one */
    /** The index of the certified head up to which it delivers; 0 also without one. Members sign a
     * head only between entries of their log, so no command has commits on both sides of it. */
    uint64_t head;
};
struct mk_feed_standing mk_feed_standing(struct mk_feed *f, const struct mk_id *deployment);

/** The entry after a place, and its own place. That is a sort key in an ordered map, and H(key) in
 * any other collection, so it is valid in every state. The empty place is before all entries. */
bool mk_archive_entry_after(const struct mk_archive_state *s, struct mk_sort_key *io_place,
                            struct mk_bytes *ret_key, struct mk_bytes *ret_value);

#endif
