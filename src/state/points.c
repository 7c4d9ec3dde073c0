/* points.c - what members seal where a minority may lie: the hash chain over all entries, and the
 * point at which an epoch ends (spec/trust.md, "Seals").
 *
 * That point is one of the heads of the roster change, so both rosters sign it. It holds the state
 * hash, and the change is itself part of the state. So at the Propose the state is written and
 * hashed with ZERO in that place, and whoever restores it computes the hash again. */
#include "state/state_int.h"

const struct mk_id *mk_state_log_hash(const struct mk_state *s)
{
    return &s->log;
}

void mk_points_chain(struct mk_state *s, const struct mk_bytes *entry)
{
    struct mk_id hash = entry != NULL ? mk_hash(*entry) : MK_ZERO_ID;

    s->log = mk_log_hash(&s->log, s->index, &hash);
}

void mk_state_point(struct mk_state *s, bool with_state, struct mk_log_point *ret)
{
    MK_ASSERT(!mk_state_is_partial(s));
    *ret = (struct mk_log_point){s->deployment, s->changing ? s->before.epoch : s->roster.epoch,
                                 s->index, s->log, with_state ? mk_state_hash(s) : MK_ZERO_ID};
}

uint64_t mk_state_change_index(const struct mk_state *s)
{
    const struct mk_head *end = s->changing ? mk_change_end_head(&s->draft) : NULL;

    return end != NULL ? end->index : UINT64_MAX;
}

/* The place of the end among the draft's heads, if the last entry was its Propose; otherwise -1. */
static int points_end_here(const struct mk_state *s)
{
    if (s->index == UINT64_MAX || mk_state_change_index(s) != s->index)
        return -1;
    return (int)(mk_change_end_head(&s->draft) - s->draft.heads.v);
}

void mk_points_complete(struct mk_state *s)
{
    int at = points_end_here(s);
    struct mk_head *v;

    if (at < 0)
        return;
    v = mk_arena_copy(&s->rosters, s->draft.heads.v, s->draft.heads.n * sizeof *v);
    v[at].state = mk_state_hash(s);
    s->draft.heads.v = v;
}

void mk_points_end_epoch(struct mk_state *s)
{
    struct mk_head end = {s->deployment, s->before.epoch, mk_log_surface(), s->index,
                          s->log,        MK_ZERO_ID,      s->time_ms};
    size_t at = s->draft.heads.n;
    struct mk_head *v = mk_arena_take(&s->rosters, (at + 1) * sizeof *v);

    for (size_t i = 0; i < at; i++)
        v[i] = s->draft.heads.v[i];
    for (; at > 0 && mk_id_cmp(&v[at - 1].surface, &end.surface) > 0; at--)
        v[at] = v[at - 1];
    v[at] = end;
    s->draft.heads = (struct mk_heads){v, s->draft.heads.n + 1};
    mk_points_complete(s);
}

void mk_state_order(struct mk_state *s, const struct mk_roster *next)
{
    struct mk_buf b = {0};
    struct mk_bytes entry;

    MK_ASSERT(!s->changing);
    mk_buf_put_str(&b, "mosaik.roster.order.v1");
    mk_encode(&b, &mk_roster_type, next);
    entry = mk_buf_bytes(&b);
    s->index++;
    mk_rosters_begin(s, next, MK_TRUST_ALL);
    for (unsigned i = 0; i < mk_state_n_signed(s); i++) { /* due at the next mark */
        mk_state_surface(s, i)->head_index = mk_state_surface(s, i)->index;
        mk_state_surface(s, i)->head_time_ms = 0;
    }
    mk_points_chain(s, &entry);
    mk_points_end_epoch(s);
    mk_buf_done(&b);
}

void mk_points_put_draft(const struct mk_state *s, struct mk_buf *out)
{
    struct mk_roster_change draft = s->draft;
    struct mk_head *v = NULL;
    int at = points_end_here(s);

    if (at >= 0) {
        draft.heads.v = v = mk_memdup(draft.heads.v, draft.heads.n * sizeof *v);
        v[at].state = MK_ZERO_ID;
    }
    mk_encode(out, &mk_roster_change_type, &draft);
    mk_free(v);
}
