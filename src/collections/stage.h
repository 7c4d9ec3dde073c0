/* stage.h - changes to one surface that are not committed yet, and can be undone.
 *
 *     put, remove, clear, append ... --> prepare --> commit --> done
 *                                 \------------\--> undo ----> done
 *
 * Only prepare can fail. So a transaction prepares the stages of all its surfaces before it commits
 * the first. */
#ifndef COLLECTIONS_STAGE_H
#define COLLECTIONS_STAGE_H

#include "collections/surface.h"

#define MK_STAGE_TOO_MANY "it changes more keys than one commit takes; do it in parts"

/** A key that was set or removed. */
struct mk_touched {
    struct mk_bytes key;
    struct mk_id path; /* H(key) */
    bool was;
    struct mk_trie_entry before;
    uint64_t lease; /* under which it was set last; 0: none, or it was removed */
};

struct mk_stage;
/** A further rule, by which mk_stage_prepare() may refuse. */
struct mk_stage_rule {
    int (*admit)(struct mk_stage_rule *r, struct mk_stage *st);
};

/** All zero at first, but for s (not retired) and fault. */
struct mk_stage {
    struct mk_surface *s;
    struct mk_fault *fault;
    uint64_t lease;       /* noted with each key that is set from now on */
    struct mk_order keys; /* pc(key), the order of a commit; the note is the place in v */
    struct mk_touched *v; /* since the last clear */
    size_t n, cap;
    struct mk_cleared *cleared; /* what the surface held before a clear; NULL: nothing */
    struct mk_buf items;        /* of a stream: struct mk_bytes each */
    struct mk_buf payload;      /* of the commit, once prepared */
    struct mk_arena arena;
    struct mk_stage_rule *rule; /* may be NULL */
};

/** MK_EREFUSED, with the surface's name and the rule in st->fault. */
int mk_stage_refuse(struct mk_stage *st, const char *rule);
/** A copy, lent until the stage is done. */
struct mk_bytes mk_stage_keep(struct mk_stage *st, struct mk_bytes b);

/** Keys and values as the store has them; copied. The surface shows each change at once. */
void mk_stage_put(struct mk_stage *st, struct mk_bytes key, struct mk_bytes value);
void mk_stage_remove(struct mk_stage *st, struct mk_bytes key);
void mk_stage_clear(struct mk_stage *st);
/** The items' bytes are borrowed until the commit. MK_EREFUSED: more than MK_OP_APPEND_MAX in all.
 */
[[nodiscard]] int mk_stage_append(struct mk_stage *st, const struct mk_op_values *items);
/** NULL: the key was not touched since the last clear. Lent until the next change. */
struct mk_touched *mk_stage_find(const struct mk_stage *st, struct mk_bytes key);

/** MK_EREFUSED: more has changed than one commit takes. */
int mk_stage_prepare(struct mk_stage *st);
/** How many commits a prepared stage makes: one for a clear, one for all keys that differ after it,
 * one for each item of a stream. */
uint64_t mk_stage_commits(const struct mk_stage *st);
void mk_stage_commit(struct mk_stage *st);
void mk_stage_undo(struct mk_stage *st);
void mk_stage_done(struct mk_stage *st);

#endif
