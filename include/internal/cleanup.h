/* cleanup.h - locals that free themselves, and a return at the first error.
 *
 *     MK_AUTO_ARENA(arena);
 *     MK_TRY(parse(&x, &arena, reterr));
 *     return check(&x, reterr);
 *
 * A local is freed when its block is left, after the returned expression has been evaluated. So
 * return nothing that is lent from it, and never jump past its declaration with `goto` or `case`.
 * This needs C23, so neither an installed header nor the guest library may include it. */
#ifndef INTERNAL_CLEANUP_H
#define INTERNAL_CLEANUP_H

#include <mosaik/bytes.h>

/** Before a local's declaration: done(&local) is called when its block is left. */
#define MK_AUTO(done) [[gnu::cleanup(done)]]

/** Declare an empty buffer or arena. To give its memory away, copy the struct and zero this one. */
#define MK_AUTO_BUF(name) MK_AUTO(mk_buf_done) struct mk_buf name = {}
#define MK_AUTO_ARENA(name) MK_AUTO(mk_arena_done) struct mk_arena name = {}

/** Evaluates an int once, and returns it from the calling function unless it is 0. */
#define MK_TRY(call)                  \
    do {                              \
        const int mk_tried_ = (call); \
                                      \
        if (mk_tried_ != 0)           \
            return mk_tried_;         \
    } while (0)

#endif
