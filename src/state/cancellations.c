/* cancellations.c - see cancellations.h. */
#include "state/cancellations.h"

#include "state/retirement.h"
#include "state/sessions.h"
#include "state/state_int.h"

#include <internal/levels.h>

#include <string.h>

#define CANCELLATIONS_TAG MK_BYTES(MK_CANCEL_COMMAND, sizeof MK_CANCEL_COMMAND - 1)

/* Where a cancellation is kept. The session's id has only 64 bits of the hash. */
struct cancellations_place {
    struct mk_peer owner;
    uint64_t session;
    struct mk_id hash;
};

static struct cancellations_place cancellations_place_of(const struct mk_peer *sender,
                                                         const struct mk_write_command *c)
{
    const struct mk_id owner = mk_hash(CANCELLATIONS_TAG);
    struct cancellations_place at;
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, sender->b, sizeof sender->b);
    mk_hasher_put_u64le(&h, c->session);
    mk_hasher_put_u64le(&h, c->number);
    at.hash = mk_hasher_end(&h);
    at.session = mk_read_u64le(&(struct mk_reader){at.hash.b, sizeof at.hash.b, false});
    memcpy(at.owner.b, owner.b, sizeof at.owner.b);
    return at;
}

bool mk_cancellation_is(const struct mk_state *s, struct mk_bytes command)
{
    return s->level >= MK_PROTOCOL_CANCEL && mk_bytes_eq(command, CANCELLATIONS_TAG);
}

static bool cancellations_keep(struct mk_state *s, const struct cancellations_place *at,
                               uint64_t end_ms)
{
    static const uint8_t answer = 0; /* a snapshot takes a session without one for evicted */
    struct mk_sessions *all = &s->sessions;
    struct mk_session *x = mk_sessions_find(all, &at->owner, at->session);

    if (x != NULL && !mk_id_eq(&x->command, &at->hash))
        return false;
    if (x == NULL && !(mk_sessions_limit_peer(all, &at->owner, MK_CANCELLATIONS_MAX, s->time_ms) &&
                       mk_sessions_make_room(all, &at->owner, at->session, s->time_ms, 0)))
        return false;
    x = mk_sessions_keep(all, &at->owner, at->session, 1, s->time_ms, MK_BYTES(&answer, 1));
    mk_session_bind(x, end_ms, &at->hash);
    return true;
}

int mk_cancellation_apply(struct mk_state *s, const struct mk_peer *sender,
                          const struct mk_write_command *c, struct mk_fault *reterr)
{
    const struct mk_session *x = mk_sessions_find(&s->sessions, sender, c->session);
    const struct cancellations_place at = cancellations_place_of(sender, c);

    if (x != NULL && x->number >= c->number)
        return mk_fault(reterr, MK_EUNKNOWN, "too late: its session has used that number");
    if (c->end_ms <= s->sessions.forgotten_end_ms)
        return mk_fault(reterr, MK_EUNKNOWN, "too late: its session may have been forgotten");
    if (c->end_ms <= s->time_ms || mk_state_retired(s) || cancellations_keep(s, &at, c->end_ms))
        return 0;
    return mk_fault(reterr, MK_EUNKNOWN, "too many commands were cancelled in the last minutes");
}

bool mk_cancellation_covers(const struct mk_state *s, const struct mk_peer *sender,
                            const struct mk_write_command *c)
{
    struct cancellations_place at;
    const struct mk_session *x;

    if (s->level < MK_PROTOCOL_CANCEL)
        return false;
    at = cancellations_place_of(sender, c);
    x = mk_sessions_find(&s->sessions, &at.owner, at.session);
    return x != NULL && mk_id_eq(&x->command, &at.hash);
}
