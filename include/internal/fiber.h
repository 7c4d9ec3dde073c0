/* fiber.h - a call on a stack of its own, which can be suspended and resumed later.
 *
 * A member applies an entry this way, so that the code between the log and an author's rule needs
 * no resumable form. Fibers do not nest. On an unknown processor, or without memory for a stack,
 * the call is a plain one and is never suspended. */
#ifndef INTERNAL_FIBER_H
#define INTERNAL_FIBER_H

#include <stdbool.h>

struct mk_fiber;

/** The time for which a call may run before it should suspend itself. */
struct mk_slice {
    bool (*is_over)(struct mk_slice *s);
};

/** Runs the call. NULL: it has returned. Otherwise it is suspended, and the fiber is given. */
struct mk_fiber *mk_fiber_start(void (*call)(void *arg), void *arg, struct mk_slice *slice);
/** Continues it, with the same result. The fiber is taken. A NULL slice is never over. */
struct mk_fiber *mk_fiber_resume(struct mk_fiber *f, struct mk_slice *slice);
/** Tells the call to give up, and runs it until it has returned. The fiber is taken. */
void mk_fiber_cancel(struct mk_fiber *f);

/* --- for the call. Outside a fiber, no slice is over and nothing is cancelled. ---------------- */

/** Is its slice over? */
bool mk_fiber_should_yield(void);
/** Only after mk_fiber_should_yield(). It may return on another thread, so hold no lock. */
void mk_fiber_yield(void);
/** If so, the call must free what it holds and return soon. Its result is discarded. */
bool mk_fiber_is_cancelled(void);
/** Makes a call on the thread's own stack, where it cannot yield. This is for foreign code, which
 * may need all of `ulimit -s`, check the stack's bounds as Python does, or be left by a jump. */
void mk_fiber_call_outside(void (*call)(void *arg), void *arg);

#endif
