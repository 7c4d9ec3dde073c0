/* vec.h - a growing array of one type.
 *
 *     MK_AUTO_VEC(struct mk_id, ids);
 *     MK_VEC_PUSH(&ids, id);
 *     mk_sort(ids.v, ids.n, sizeof *ids.v, by_id);
 *
 * The macros evaluate their vector more than once. This needs C23, as cleanup.h does. */
#ifndef INTERNAL_VEC_H
#define INTERNAL_VEC_H

#include <internal/cleanup.h>

/** The type of a vector of n items. All zero is a valid empty one. v moves when it grows. */
#define MK_VEC(T)      \
    struct {           \
        typeof(T) *v;  \
        size_t n, cap; \
    }

/** Declares an empty vector that is freed when its block is left. */
/* NOLINTNEXTLINE(bugprone-macro-parentheses): it is a declaration */
#define MK_AUTO_VEC(T, name) MK_AUTO(mk_vec_done) MK_VEC(T) name = {}

/** Appends a copy of an item, which may be one of the same vector. */
#define MK_VEC_PUSH(vec, ...)                                                          \
    do {                                                                               \
        typeof(*(vec)->v) mk_pushed_ = (__VA_ARGS__);                                  \
                                                                                       \
        if ((vec)->n == (vec)->cap)                                                    \
            (vec)->v = mk_vec_grow((vec)->v, &(vec)->cap, sizeof(typeof(mk_pushed_))); \
        (vec)->v[(vec)->n++] = mk_pushed_;                                             \
    } while (0)

/** A copy of the items, lent from an arena. */
#define MK_VEC_KEEP(vec, arena) \
    ((typeof((vec)->v))mk_arena_copy(arena, (vec)->v, (vec)->n * sizeof *(vec)->v))

/** Frees the array of any MK_VEC, but nothing that its items own. It is then empty. */
void mk_vec_done(void *vec);
/** For MK_VEC_PUSH(): takes v, and gives an array with more room for items of that size. */
[[nodiscard]] void *mk_vec_grow(void *v, size_t *io_cap, size_t size);

#endif
