/* ordering.c - see ordering.h. */
#include "node/status/ordering.h"

#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "state/retirement.h"

static void ordering_observe(struct mk_ordering_member *io, const struct mk_member *m)
{
    const struct mk_order_turns t = m->g->ordering->standing(m).turns;

    io->turns = t.total;
    io->missed = t.missed;
    io->recent = t.recent;
    io->recent_missed = t.recent_missed;
    io->is_linked = mk_member_is_live(m);
    io->is_slow = io->health.conduct == MK_CONDUCT_SLOW;
    io->is_silent = io->health.conduct == MK_CONDUCT_SILENT;
    io->is_unsigning = io->health.conduct == MK_CONDUCT_UNSIGNING;
    io->floods = io->health.flood[0] != '\0';
    io->is_failing =
        io->is_linked && !io->is_slow && !io->is_silent && mk_order_turns_are_failing(t);
}

/* Members refuse to vote while certificates lag, so an honest leader may then lose its turns. */
static void ordering_excuse_misses(struct mk_ordering *io, bool is_stalled)
{
    bool is_held_up = is_stalled;

    for (size_t i = 0; i < io->n; i++)
        is_held_up |= io->members[i].is_unsigning || io->members[i].floods;
    for (struct mk_ordering_member *m = io->members; is_held_up && m < io->members + io->n; m++)
        m->is_failing &= m->is_unsigning | m->floods;
}

void mk_ordering_of(struct mk_group *g, struct mk_ordering *ret)
{
    const struct mk_roster *roster = mk_group_roster(g);
    struct mk_group_health health;
    const struct mk_conflict *c;

    mk_group_health(g, &health);
    *ret = (struct mk_ordering){mk_order_is(g, MK_ORDER_LEADERLESS), .n = roster->peers.n};
    if (mk_state_tolerates_liars(g->st) && !mk_state_retired(g->st))
        ret->probe = health.is_probing ? "reading" : "none";
    if (g->order.is_open) {
        ret->view = mk_order_index(g, MK_ORDER_VIEW);
        ret->awaits_switch =
            !ret->is_simplex && mk_state_tolerates_liars(g->st) && !mk_state_retired(g->st);
    }
    for (size_t i = 0; i < ret->n; i++) {
        const struct mk_member *slot = mk_members_find(g, &roster->peers.v[i]);
        struct mk_ordering_member *m = &ret->members[i];

        m->peer = roster->peers.v[i];
        m->health = health.members[i];
        if (m->health.is_awaited && ret->probe != NULL && !health.is_probing)
            ret->probe = "signatures";
        m->leads_view = ret->view != 0 && (ret->view - 1) % ret->n == i;
        if (slot != NULL)
            ordering_observe(m, slot);
        for (unsigned k = 0; (c = mk_group_conflict_at(g, k, NULL)) != NULL; k++)
            m->has_conflict |= mk_conflict_blame(c, &m->peer) == MK_BLAME_GUILTY;
    }
    ordering_excuse_misses(ret, health.is_stalled);
}

static json_t *ordering_turns_json(const struct mk_ordering_member *m)
{
    json_t *o = json_pack("{s:o}", "peer", json_id(&m->peer));

    mk_json_u64(o, "total", m->turns);
    mk_json_u64(o, "missed", m->missed);
    mk_json_u64(o, "recent", m->recent);
    mk_json_u64(o, "recent_missed", m->recent_missed);
    json_object_set_new(o, "failing", json_boolean(m->is_failing));
    return o;
}

static json_t *ordering_conduct_json(const struct mk_ordering *o)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < o->n; i++) {
        const struct mk_member_health *h = &o->members[i].health;
        json_t *row = json_pack("{s:o, s:s, s:b}", "peer", json_id(&h->peer), "verdict",
                                mk_conduct_name(h->conduct), "linked", o->members[i].is_linked);

        mk_json_u64(row, "late_ms", h->late_ms);
        mk_json_u64(row, "sync_ms", h->sync_ms);
        if (h->is_invalid)
            json_object_set_new(row, "invalid", json_true());
        if (h->flood[0] != '\0')
            json_object_set_new(row, "floods", mk_json_string(h->flood));
        json_array_append_new(rows, row);
    }
    return rows;
}

void mk_ordering_put_status(json_t *io, const struct mk_ordering *o)
{
    json_t *rows;

    json_object_set_new(io, "ordering", json_string(o->is_simplex ? "simplex" : "raft"));
    if (o->probe != NULL)
        json_object_set_new(io, "probe", json_string(o->probe));
    if (!o->is_simplex)
        return;
    mk_json_u64(io, "view", o->view);
    json_object_set_new(io, "conduct", ordering_conduct_json(o));
    rows = json_array();
    for (const struct mk_ordering_member *m = o->members; m < o->members + o->n; m++) {
        if (m->leads_view)
            json_object_set_new(io, "view_leader", json_id(&m->peer));
        json_array_append_new(rows, ordering_turns_json(m));
    }
    json_object_set_new(io, "turns", rows);
}
