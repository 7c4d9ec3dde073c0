/* idle_clock.c - a clock for the real loop that does not count the time which a busy machine takes.
 *
 * Where all parties of a test share one thread, a stall would let deadlines pass while the answers
 * lie unread in the sockets. This clock advances while the loop waits and nothing comes, and hardly
 * at all otherwise. The linker puts it between the library and libuv (--wrap). */
#include <poll.h>
#include <stdatomic.h>
#include <time.h>
#include <uv.h>

#define READING_NS 1000u /* so that time passes for a loop that never waits */
#define WAIT_NS 1000000u

__typeof__(uv_hrtime) __wrap_uv_hrtime;
__typeof__(clock_gettime) __real_clock_gettime, __wrap_clock_gettime;
__typeof__(uv_run) __real_uv_run, __wrap_uv_run;

static _Atomic uint64_t now_ns = 3600000000000; /* an hour after the boot */

uint64_t __wrap_uv_hrtime(void)
{
    return atomic_fetch_add(&now_ns, READING_NS);
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret)
{
    uint64_t ns;

    if (clock != CLOCK_BOOTTIME)
        return __real_clock_gettime(clock, ret);
    ns = __wrap_uv_hrtime();
    *ret = (struct timespec){(time_t)(ns / 1000000000), (long)(ns % 1000000000)};
    return 0;
}

int __wrap_uv_run(uv_loop_t *loop, uv_run_mode mode)
{
    struct pollfd events = {.fd = uv_backend_fd(loop), .events = POLLIN};

    if (mode != UV_RUN_ONCE)
        return __real_uv_run(loop, mode);
    if (poll(&events, 1, 1) == 0)
        now_ns += WAIT_NS;
    return __real_uv_run(loop, UV_RUN_NOWAIT);
}
