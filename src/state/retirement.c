/* retirement.c - see retirement.h. The signatures are in the log entry, so every member and every
 * replay judges alike; an entry that is refused changes nothing. */
#include "state/retirement.h"

#include "base/protocol.h"
#include "state/state_int.h"

#include <internal/cause.h>
#include <mosaik/node.h>

#define AWAITED_MS_MAX (1ull << 43) /* the year 2248: later times do not fit a timer */

void mk_retire_message(struct mk_buf *out, const struct mk_id *deployment,
                       const struct mk_retirement_marker *m)
{
    mk_buf_put_str(out, "mosaik.retire.v1");
    mk_buf_put(out, deployment->b, sizeof deployment->b);
    mk_encode(out, &mk_retirement_marker_type, m);
}

/** A marker has no sequences, so it borrows from the bytes alone. */
static bool retirement_marker_decode(struct mk_retirement_marker *ret, struct mk_bytes marker)
{
    struct mk_arena unused = {0};
    int rv = mk_decode(ret, &mk_retirement_marker_type, marker, &unused, NULL);

    mk_arena_done(&unused);
    return rv == 0;
}

int mk_retired_fault(struct mk_fault *reterr, struct mk_bytes marker)
{
    struct mk_retirement_marker m;
    const struct mk_component_ref *next = &m.replacement.v;

    if (!retirement_marker_decode(&m, marker) || !m.replacement.some)
        return mk_fault(reterr, MK_ERETIRED, "retired");
    if (mk_carry_is_marker(&m))
        return mk_fault(reterr, MK_ERETIRED, "retired, replacement %.*s %s; " MK_CARRY_ADVICE,
                        (int)next->role.n, next->role.p, MK_HEX(&next->stable_id),
                        MK_HEX(&next->deployment.v));
    return mk_fault_for(reterr, MK_ERETIRED, MK_CAUSE_REPLACED, "retired, replacement %.*s %s",
                        (int)next->role.n, next->role.p, MK_HEX(&next->stable_id));
}

int mk_state_retired_fault(const struct mk_state *s, struct mk_fault *reterr)
{
    struct mk_id successor;

    if (!mk_state_carries(s, &successor))
        return mk_retired_fault(reterr, mk_state_marker(s));
    mk_fault_for(reterr, MK_ERETIRED, MK_CAUSE_RETIRED, MK_CARRY_RULE ": deployment %s",
                 MK_HEX(&successor));
    mk_fault_set_carried(reterr);
    return MK_ERETIRED;
}

bool mk_marker_continues(struct mk_bytes marker, const struct mk_id *stable_id)
{
    struct mk_retirement_marker m;

    return retirement_marker_decode(&m, marker) && m.replacement.some &&
           mk_id_eq(&m.replacement.v.stable_id, stable_id);
}

/* --- the entry -------------------------------------------------------------------------------- */

static int retirement_check_again(const struct mk_state *s, const struct mk_retirement_marker *m,
                                  struct mk_fault *reterr)
{
    struct mk_buf pc = {0};
    bool same;

    mk_encode(&pc, &mk_retirement_marker_type, m);
    same = mk_bytes_eq(mk_buf_bytes(&pc), mk_state_marker(s));
    mk_buf_done(&pc);
    return same ? mk_fault(reterr, MK_EEXISTS, "unchanged")
                : mk_fault(reterr, MK_EREFUSED,
                           "retire: it is retired already, with another marker, and that is final");
}

int mk_retire_check(const struct mk_state *s, const struct mk_retire *r, struct mk_fault *reterr)
{
    struct mk_buf message = {0};
    bool authorised;
    int rv = mk_retirement_marker_check(&r->marker, reterr);

    if (rv != 0)
        return rv;
    if (!s->founded)
        return mk_fault(reterr, MK_EREFUSED, "retire: the group is not founded yet");
    if (mk_state_retired(s))
        return retirement_check_again(s, &r->marker, reterr);
    mk_retire_message(&message, &s->deployment, &r->marker);
    authorised = mk_state_authorises(s, mk_buf_bytes(&message), &r->signatures);
    mk_buf_done(&message);
    if (!authorised)
        return mk_state_unauthorised(s, "retire", reterr);
    if (s->level < MK_PROTOCOL_RETIRE)
        return mk_fault(reterr, MK_ENOTSUP,
                        "retire: the group works at protocol %u, and retiring needs %u; upgrade "
                        "and start every member first",
                        s->level, MK_PROTOCOL_RETIRE);
    return mk_carry_check_marker(s, &r->marker, reterr);
}

void mk_apply_retire(struct mk_state *s, const struct mk_retire *r, struct mk_applied *ret)
{
    struct mk_id digest = mk_marker_digest();

    ret->refused = mk_retire_check(s, r, NULL) != 0;
    if (ret->refused)
        return;
    s->retirement.index = s->index;
    s->retirement.effective_at = r->marker.effective_at;
    mk_encode(&s->retirement.marker, &mk_retirement_marker_type, &r->marker);
    mk_carry_fix(s, &r->marker);
    for (unsigned i = 0; i < mk_surfaces_live(&s->surfaces); i++) {
        mk_surface_commit(&s->surfaces.v[i], &digest, mk_state_marker(s));
        ret->changed |= 1ull << i;
    }
}

/* --- afterwards ------------------------------------------------------------------------------- */

bool mk_state_retired(const struct mk_state *s)
{
    return s->retirement.index != 0;
}

struct mk_bytes mk_state_marker(const struct mk_state *s)
{
    return mk_buf_bytes(&s->retirement.marker);
}

bool mk_state_over(const struct mk_state *s)
{
    const struct mk_retirement_instant *at = &s->retirement.effective_at;

    if (!mk_state_retired(s))
        return false;
    switch ((enum mk_retirement_instant_tag)at->tag) {
    case mk_retirement_instant_AtSequence:
        return s->index - s->retirement.index >= at->u.at_sequence.seq;
    case mk_retirement_instant_AtTimestamp:
        return s->time_ms >= at->u.at_timestamp.unix_ms;
    case mk_retirement_instant_AtTick:
        break; /* the tick is not in the log: see node/host/countdown.h */
    }
    return false;
}

uint64_t mk_retirement_waits_for(const struct mk_state *s)
{
    const struct mk_retirement_instant *at = &s->retirement.effective_at;

    if (at->tag != mk_retirement_instant_AtTimestamp || at->u.at_timestamp.unix_ms > AWAITED_MS_MAX)
        return UINT64_MAX;
    return at->u.at_timestamp.unix_ms;
}

void mk_retirement_snapshot(const struct mk_state *s, struct mk_buf *out)
{
    if (!mk_state_retired(s))
        return;
    mk_buf_put_u64le(out, s->retirement.index);
    mk_buf_put(out, s->retirement.marker.p, s->retirement.marker.n);
}

int mk_retirement_restore(struct mk_state *s, struct mk_reader *in)
{
    struct mk_retirement_marker m;
    struct mk_bytes marker;
    uint64_t index;

    s->retirement.index = 0;
    mk_buf_clear(&s->retirement.marker);
    if (in->n == 0)
        return 0;
    index = mk_read_u64le(in);
    marker = mk_read_bytes(in, in->n);
    if (in->failed || index == 0 || index > s->index || s->level < MK_PROTOCOL_RETIRE ||
        !retirement_marker_decode(&m, marker))
        return MK_EMALFORMED;
    s->retirement.index = index;
    s->retirement.effective_at = m.effective_at;
    mk_buf_put(&s->retirement.marker, marker.p, marker.n);
    return 0;
}
