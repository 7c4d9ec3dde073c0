/* TCP's window in the simulated world: fixed, or one that follows the path (world_tcp_window()).
 * The second has slow start, and frees room only when an acknowledgement has travelled back. Loss
 * does not shrink it. */
#include "world_int.h"

#include <string.h>

#define FIXED (256u << 10)
#define PACKET 1400u
#define INITIAL ((size_t)10 * PACKET)

struct ack {
    uint64_t at_ns;
    size_t n;
};

static struct ack window_first_ack(const struct sim_window *x)
{
    struct ack a = {0};

    if (x->acks.n > 0)
        memcpy(&a, x->acks.p, sizeof a);
    return a;
}

uint64_t sim_window_next_ns(const struct sim_window *x)
{
    return window_first_ack(x).at_ns;
}

void sim_window_ack(struct sim_window *x, const struct world *w, size_t n, uint64_t at_ns)
{
    struct ack a = {mk_max(at_ns, w->now_ns), n};

    mk_buf_put(&x->acks, &a, sizeof a);
    x->returning += n;
}

size_t sim_window_room(struct sim_window *x, const struct world *w, const struct world_link *path,
                       size_t unread)
{
    size_t size = FIXED;

    while (x->acks.n > 0 && sim_window_next_ns(x) <= w->now_ns) {
        x->returning -= window_first_ack(x).n;
        x->grown += window_first_ack(x).n;
        mk_buf_drop_front(&x->acks, sizeof(struct ack));
    }
    if (w->tcp_window > 0)
        size = mk_min(INITIAL + x->grown, w->tcp_window);
    if (w->tcp_window > 0 && path->bytes_per_s > 0)
        size = mk_min(size, INITIAL + 4 * path->bytes_per_s * path->mean_us / 1000000);
    size -= mk_min(size, unread + x->returning);
    return w->tcp_window > 0 && size < PACKET ? 0 : size; /* or segments would get ever smaller */
}
