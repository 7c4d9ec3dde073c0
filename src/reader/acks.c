/* acks.c - see acks.h. */
#include "reader/acks.h"

#include "collections/certificate.h"

#include <mosaik/machine.h>

void mk_acks_done(struct mk_acks *a)
{
    mk_signal_close(&a->signal);
    mk_free(a->v);
    *a = (struct mk_acks){0};
}

static struct mk_ack *acks_find(const struct mk_acks *a, const struct mk_id *surface)
{
    for (size_t i = 0; a != NULL && i < a->n; i++) {
        if (mk_id_eq(&a->v[i].surface, surface))
            return &a->v[i];
    }
    return NULL;
}

/* Only a faulty member names more surfaces than a component can have. */
static struct mk_ack *acks_make_room(struct mk_acks *a)
{
    struct mk_ack *oldest = a->v;

    if (a->n < MK_SURFACES_MAX) {
        a->v = mk_realloc(a->v, (a->n + 1) * sizeof *a->v);
        return &a->v[a->n++];
    }
    for (size_t i = 1; i < a->n; i++) {
        if (a->v[i].at_ns < oldest->at_ns)
            oldest = &a->v[i];
    }
    return oldest;
}

void mk_acks_record(struct mk_acks *a, struct mk_env *e, const struct mk_id *surface,
                    uint64_t index, uint64_t began_ns)
{
    struct mk_ack *ack = acks_find(a, surface);

    if (a == NULL || (ack != NULL && index <= ack->index && began_ns <= ack->at_ns))
        return;
    if (ack == NULL)
        ack = acks_make_room(a);
    *ack = (struct mk_ack){*surface, index, mk_now(e), mk_wall_ms(e)};
    mk_signal_raise(&a->signal, NULL);
}

struct mk_ack mk_acks_newest(const struct mk_acks *a, const struct mk_id *surface)
{
    const struct mk_ack *ack = acks_find(a, surface);

    return ack != NULL ? *ack : (struct mk_ack){0};
}

/* A head that was certified well after the write, and lacks it, shows that the write is not there.
 * That compares two clocks, so a slow one here is covered by the wait. */
bool mk_ack_allows(const struct mk_ack *ack, struct mk_env *e, const struct mk_head *head)
{
    return head->index >= ack->index || (head->time_ms > ack->wall_ms + MK_FUTURE_MS &&
                                         mk_now(e) >= ack->at_ns + MK_ACK_HOLDS_MS * MK_MS);
}
