/* feed.h - following a committee's Stream: the ordered, certified log of its commits
 * on one surface, served by any member (spec/committees.md, "Two kinds of stream").
 * A producer's own stream is in stream.h. */
#ifndef MOSAIK_FEED_H
#define MOSAIK_FEED_H

#include <mosaik/machine.h>
#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_feed;

enum mk_feed_from {
    MK_FEED_OLDEST /* retained */,
    MK_FEED_NEWEST /* only new items */,
    MK_FEED_AFTER /* from a saved cursor */
};

/** A feed's position. It is plain memory: save it to resume later, even in another process. */
struct mk_feed_cursor {
    struct mk_id surface, deployment; /* that was followed */
    uint64_t index;                   /* of the last commit that was handed out; 0: none was */
    struct mk_id commit;
};

struct mk_feed_cbs {
    /** A certified item, in order. Lent. */
    void (*item)(struct mk_feed *f, uint64_t index, struct mk_bytes item);
    /** Reports items that are no longer retained, or erased; none is skipped silently. May be
     * NULL. */
    void (*gap)(struct mk_feed *f, uint64_t first, uint64_t last);
    void (*ended)(struct mk_feed *f, int status, const struct mk_fault *fault);
};
struct mk_feed_options {
    enum mk_feed_from from;
    /** For MK_FEED_AFTER: mk_feed_cursor() of an earlier feed on the surface. Later items are
     * delivered if they are retained, and reported otherwise (gap, mk_feed_lost()). If another
     * deployment is bound by now, its indices began at 1, so the feed starts at its oldest item. */
    struct mk_feed_cursor after;
};
/** spec: a stream, borrowed. o NULL: from the oldest retained. cbs NULL: for mk_feed_next_wait().
 * Returns 0 at once; a feed that cannot be served ends later (ended: MK_ERETIRED, MK_EREFUSED with
 * the clause, MK_ECONFLICT, ...). MK_EINVALID: the cursor is for another surface. */
int mk_feed_open(struct mk_bond *b, struct mk_feed **ret, const struct mk_surface_spec *spec,
                 const struct mk_feed_options *o, const struct mk_feed_cbs *cbs, void *owner);
/** Closes the feed. May be called from a callback; no callback follows. */
void mk_feed_close(struct mk_feed *f);
/** The owner that was passed to mk_feed_open(). */
void *mk_feed_owner(const struct mk_feed *f);
/** Pauses or resumes delivery. The member waits, and no retained item is lost. The setting lasts
 * until the next call, whatever happens to the bond. */
void mk_feed_pause(struct mk_feed *f, bool paused);
/** Blocks for the next item (opened without callbacks): copied into arena. MK_ETIMEDOUT, or why it
 * ended. */
int mk_feed_next_wait(struct mk_feed *f, struct mk_bytes *ret, uint64_t *ret_index,
                      uint32_t timeout_ms, struct mk_arena *arena, struct mk_fault *reterr);

/** For a feed without callbacks: how many items before the last one taken were no longer
 * retained. */
uint64_t mk_feed_lost(const struct mk_feed *f);
/** The position after the last item delivered (without callbacks: taken), or the start if there was
 * none. Save it after handling an item: then nothing is missed, and at most that item is repeated.
 * Returns false while no member has served the feed. */
bool mk_feed_cursor(const struct mk_feed *f, struct mk_feed_cursor *ret);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_FEED_H */
