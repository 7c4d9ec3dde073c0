/* handover.c - see mosaik/handover.h and handover.h. The signatures are in the entry, so every
 * member and every replay judges alike. */
#include "state/handover.h"

#include "base/protocol.h"
#include "state/state_int.h"

MK_STRUCT_DEFINE(mk_handover, "Handover", MK_HANDOVER_TABLE)
MK_SEQ_DEFINE(mk_handovers, mk_handover, MK_HANDOVERS_MAX, MK_SEQ_NONEMPTY)

struct mk_handovers mk_state_handovers(const struct mk_state *s)
{
    return (struct mk_handovers){s->handovers, s->n_handovers};
}

struct mk_opt_peer mk_state_operator(const struct mk_state *s)
{
    if (mk_state_is_appointed(s, &s->access.appointed.v))
        return s->access.appointed;
    if (s->n_handovers > 0)
        return (struct mk_opt_peer){true, s->handovers[s->n_handovers - 1].successor.operator};
    return s->founded ? s->founding.default_operator : (struct mk_opt_peer){0};
}

struct mk_opt_peer mk_apply_operator(const struct mk_apply *a)
{
    return mk_state_operator(a->s);
}

static bool handover_is_signed(const struct mk_state *s, const struct mk_handover *h)
{
    const struct mk_peer *next = mk_handover_next(&h->statement, &s->stable_id);

    return next != NULL && mk_peer_eq(next, &h->successor.operator) &&
           mk_deployment_verify(&h->statement) == 0 && mk_deployment_verify(&h->successor) == 0;
}

static bool handover_continues(const struct mk_state *s, const struct mk_deployment *d)
{
    const struct mk_id subject = mk_deployment_subject(d, NULL);

    return mk_id_eq(&subject, &s->stable_id) && mk_id_eq(&d->deployment, &s->deployment) &&
           mk_id_eq(&d->roster.deployment, &s->deployment) && d->version > 0;
}

/* A key that has handed over stays refused, so it cannot be named again. */
static int handover_check_keys(const struct mk_state *s, const struct mk_peer *from,
                               const struct mk_peer *to, struct mk_fault *reterr)
{
    const struct mk_opt_peer present = mk_state_operator(s);
    bool former = mk_peer_eq(from, to);

    for (size_t i = 0; i < s->n_handovers; i++) {
        const struct mk_handover *h = &s->handovers[i];

        if (mk_peer_eq(&h->statement.operator, from) && mk_peer_eq(&h->successor.operator, to))
            return mk_fault(reterr, MK_EEXISTS, "unchanged");
        former |= mk_peer_eq(&h->statement.operator, to);
    }
    if (!present.some)
        return mk_fault(reterr, MK_EREFUSED, "handover: the committee has no operator");
    if (!mk_peer_eq(&present.v, from))
        return mk_fault(reterr, MK_EREFUSED, "handover: the operator is %s; give that key",
                        MK_HEX(&present.v));
    if (former)
        return mk_fault(reterr, MK_EREFUSED,
                        "handover: that key is or was the operator's; make a new one");
    return 0;
}

int mk_handover_check(const struct mk_state *s, const struct mk_handover *h,
                      struct mk_fault *reterr)
{
    int rv;

    if (!handover_is_signed(s, h))
        return mk_fault(reterr, MK_EREFUSED, "handover: both keys must sign it for this component");
    if (!handover_continues(s, &h->successor))
        return mk_fault(reterr, MK_EREFUSED,
                        "handover: the new operator's Deployment is not of this committee");
    rv = handover_check_keys(s, &h->statement.operator, &h->successor.operator, reterr);
    if (rv != 0)
        return rv;
    if (s->n_handovers == MK_HANDOVERS_MAX)
        return mk_fault(reterr, MK_EREFUSED,
                        "handover: readers follow at most %u; rotate the component",
                        MK_HANDOVERS_MAX);
    if (s->level < MK_PROTOCOL_HANDOVER)
        return mk_fault(reterr, MK_ENOTSUP,
                        "handover: the group works at protocol %u, and this needs %u; upgrade and "
                        "start every member first",
                        s->level, MK_PROTOCOL_HANDOVER);
    return 0;
}

/* A snapshot has only the last appointment, so the handovers before that need not form a chain. */
static bool handover_take(struct mk_state *s, const struct mk_handover *h)
{
    const bool is_past = s->access.appointed.some && s->n_handovers < s->access.appointed_handovers;

    if (is_past ? !handover_is_signed(s, h) : mk_handover_check(s, h, NULL) != 0)
        return false;
    if (s->handovers == NULL)
        s->handovers = mk_arena_take(&s->handovers_mem, MK_HANDOVERS_MAX * sizeof *s->handovers);
    mk_datum_copy(&s->handovers[s->n_handovers++], &mk_handover_type, h, &s->handovers_mem);
    return true;
}

void mk_apply_handover(struct mk_state *s, const struct mk_handover *h, struct mk_applied *ret)
{
    ret->refused = !handover_take(s, h);
}

int mk_handovers_restore(struct mk_state *s, struct mk_bytes pc)
{
    struct mk_handovers all = {0};
    struct mk_arena arena = {0};
    bool good = pc.n == 0 || mk_decode(&all, &mk_handovers_type, pc, &arena, NULL) == 0;

    mk_arena_done(&s->handovers_mem);
    s->handovers = NULL;
    s->n_handovers = 0;
    for (size_t i = 0; good && i < all.n; i++)
        good = handover_take(s, &all.v[i]);
    mk_arena_done(&arena);
    return good ? 0 : MK_EMALFORMED;
}
