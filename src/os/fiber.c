/* fiber.c - see internal/fiber.h.
 *
 * A fiber makes one call after another, and the process keeps an idle one. So a call that is never
 * suspended costs two switches and no system call. */
#include "os/fiber_switch.h"

#include <internal/assert.h>
#include <internal/fiber.h>

#include <stdatomic.h>
#include <stddef.h>
#include <sys/mman.h>

#ifdef __SANITIZE_ADDRESS__
#define FIBER_ASAN
#elif defined __SANITIZE_THREAD__
#define FIBER_TSAN
#elif defined __has_feature
#if __has_feature(address_sanitizer)
#define FIBER_ASAN
#elif __has_feature(thread_sanitizer)
#define FIBER_TSAN
#endif
#endif

#ifdef FIBER_ASAN
#include <sanitizer/asan_interface.h>
#elif defined FIBER_TSAN
#include <sanitizer/tsan_interface.h>
#endif

/* One mapping holds a guard, the stack, and the struct. */
#define FIBER_GUARD_BYTES ((size_t)256 << 10)
#define FIBER_STACK_BYTES ((size_t)1 << 20)
#define FIBER_BYTES (FIBER_GUARD_BYTES + FIBER_STACK_BYTES + sizeof(struct mk_fiber))

struct fiber_stack {
    void *saved;        /* its pointer, while the other stack is in use */
    const void *bottom; /* this and the next two are for AddressSanitizer */
    size_t bytes;
    void *fake;
    void *context; /* ThreadSanitizer's, whose record of calls must follow a fiber to any thread */
};

struct fiber_call {
    void (*run)(void *arg); /* NULL: there is none */
    void *arg;
};

struct mk_fiber {
    struct fiber_stack own, thread;
    struct fiber_call call, outside;
    struct mk_slice *slice;
    bool is_cancelled;
};

static _Thread_local struct mk_fiber *fiber_current;
static struct mk_fiber *_Atomic fiber_idle;

static void fiber_arrive(const struct fiber_stack *at, struct fiber_stack *from)
{
#ifdef FIBER_ASAN
    __sanitizer_finish_switch_fiber(at->fake, &from->bottom, &from->bytes);
#else
    (void)at;
    (void)from;
#endif
}

static void fiber_go(struct fiber_stack *from, struct fiber_stack *to, bool returns)
{
#ifdef FIBER_ASAN
    __sanitizer_start_switch_fiber(returns ? &from->fake : NULL, to->bottom, to->bytes);
#elif defined FIBER_TSAN
    from->context = __tsan_get_current_fiber();
    if (to->context == NULL)
        to->context = __tsan_create_fiber(0);
    __tsan_switch_to_fiber(to->context, 0);
#endif
    mk_fiber_switch(&from->saved, to->saved);
    MK_ASSERT(returns);
    fiber_arrive(from, to);
}

static void fiber_main(void)
{
    struct mk_fiber *f = fiber_current;

    fiber_arrive(&f->own, &f->thread);
    while (f->call.run != NULL) {
        f->call.run(f->call.arg);
        f->call.run = NULL;
        fiber_go(&f->own, &f->thread, /* returns= */ true);
    }
    fiber_go(&f->own, &f->thread, /* returns= */ false);
}

static struct mk_fiber *fiber_new(void)
{
    char *base =
        mmap(NULL, FIBER_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    struct mk_fiber *f;

    if (base == MAP_FAILED)
        return NULL;
    f = (struct mk_fiber *)(void *)(base + FIBER_GUARD_BYTES + FIBER_STACK_BYTES);
    f->own = (struct fiber_stack){mk_fiber_frame(f, fiber_main), base + FIBER_GUARD_BYTES,
                                  FIBER_STACK_BYTES};
    if (f->own.saved != NULL && mprotect(base, FIBER_GUARD_BYTES, PROT_NONE) == 0)
        return f;
    munmap(base, FIBER_BYTES);
    return NULL;
}

/* The last switch lets a sanitizer free what it keeps for the stack. */
static void fiber_free(struct mk_fiber *f)
{
    if (f == NULL)
        return;
    fiber_go(&f->thread, &f->own, /* returns= */ true);
#ifdef FIBER_TSAN
    __tsan_destroy_fiber(f->own.context);
#endif
    munmap((char *)f - FIBER_STACK_BYTES - FIBER_GUARD_BYTES, FIBER_BYTES);
}

struct mk_fiber *mk_fiber_start(void (*call)(void *arg), void *arg, struct mk_slice *slice)
{
    struct mk_fiber *f = atomic_exchange(&fiber_idle, NULL);

    if (f == NULL)
        f = fiber_new();
    if (f == NULL) {
        call(arg);
        return NULL;
    }
    f->call = (struct fiber_call){call, arg};
    f->is_cancelled = false;
    return mk_fiber_resume(f, slice);
}

struct mk_fiber *mk_fiber_resume(struct mk_fiber *f, struct mk_slice *slice)
{
    MK_ASSERT(fiber_current == NULL && f->call.run != NULL);
    f->slice = slice;
    do {
        f->outside.run = NULL;
        fiber_current = f;
        fiber_go(&f->thread, &f->own, /* returns= */ true);
        fiber_current = NULL;
        if (f->outside.run != NULL)
            f->outside.run(f->outside.arg);
    } while (f->outside.run != NULL);
    f->slice = NULL;
    if (f->call.run != NULL)
        return f;
    fiber_free(atomic_exchange(&fiber_idle, f));
    return NULL;
}

void mk_fiber_cancel(struct mk_fiber *f)
{
    f->is_cancelled = true;
    f = mk_fiber_resume(f, NULL);
    MK_ASSERT(f == NULL);
}

bool mk_fiber_should_yield(void)
{
    const struct mk_fiber *f = fiber_current;

    return f != NULL && f->slice != NULL && f->slice->is_over(f->slice);
}

void mk_fiber_yield(void)
{
    struct mk_fiber *f = fiber_current;

    MK_ASSERT(f != NULL && f->slice != NULL);
    fiber_go(&f->own, &f->thread, /* returns= */ true);
}

bool mk_fiber_is_cancelled(void)
{
    return fiber_current != NULL && fiber_current->is_cancelled;
}

void mk_fiber_call_outside(void (*call)(void *arg), void *arg)
{
    struct mk_fiber *f = fiber_current;

    if (f == NULL) {
        call(arg);
        return;
    }
    f->outside = (struct fiber_call){call, arg};
    fiber_go(&f->own, &f->thread, /* returns= */ true);
}
