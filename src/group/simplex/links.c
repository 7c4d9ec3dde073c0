/* links.c - sending to the other members, and what their links allow. */
#include "group/certificates/heads.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/simplex/driver_int.h"

#define LINKS_ROOM_BYTES (256u << 10) /* held for a member; above it, inputs and repairs wait */
#define LINKS_HELD_MAX (MK_OUTBOX_MAX / 2)
#define LINKS_TIMEOUT_MS 300u
#define LINKS_TIMEOUT_TRIPS 4u
#define LINKS_TIMEOUT_SYNCS 4u
#define LINKS_SYNC_MAX_NS (4 * MK_S)    /* a disk that hung once must not delay later views */
#define LINKS_SYNC_STEP_NS (20 * MK_MS) /* a smaller change is not worth a message */
#define LINKS_PROGRESS_NS (250 * MK_MS)
#define LINKS_DEMAND_ENTRIES 32u /* after its last waiter, for which a member expects another */

_Static_assert(MK_SIMPLEX_MESSAGE_MAX < MK_WIRE_RAFT_MAX, "the core's messages fit a link");

bool mk_sx_is_linked(const struct mk_member *m)
{
    return m->up && m->founded;
}

bool mk_sx_has_room(const struct mk_member *m)
{
    return m->out.held.n - m->out.at <= LINKS_ROOM_BYTES;
}

bool mk_sx_send(struct mk_member *m, const struct mk_sx_message *msg)
{
    struct mk_buf pc = {0};

    if (!m->up || m->out.held.n - m->out.at > LINKS_HELD_MAX)
        return false;
    mk_encode(&pc, &mk_sx_message_type, msg);
    if (msg->tag == mk_sx_message_Core && msg->u.core.body.tag == mk_simplex_body_Chain)
        mk_sx_shares_served(m, pc.n);
    mk_member_send(
        m, &(struct mk_member_message){mk_member_message_Simplex, .u.simplex = mk_buf_bytes(&pc)});
    mk_buf_done(&pc);
    return true;
}

void mk_sx_send_once(struct mk_member *m, bool *ret_due, const struct mk_sx_message *msg)
{
    *ret_due = m->up && !mk_sx_send(m, msg);
    if (*ret_due)
        mk_sx_wake_at(m->g->simplex, mk_now(m->g->env) + MK_SX_POLL_NS);
}

void mk_sx_send_all(struct mk_sx *x, const struct mk_sx_message *msg)
{
    for (unsigned i = 0; i < x->g->members.n; i++)
        (void)mk_sx_send(x->g->members.v[i], msg);
}

bool mk_sx_is_available(const struct mk_sx *x)
{
    unsigned n = 0;

    if (x->current == NULL || x->g->restored.listens || x->g->life.state == MK_GROUP_FAILED)
        return false;
    for (size_t i = 0; i < x->current->roster.peers.n; i++) {
        const struct mk_member *m = mk_members_find(x->g, &x->current->peers[i]);

        n += mk_member_is_live(m) && (m->founded || m->i == x->g->members.self);
    }
    return n >= mk_sx_quorum(x->current);
}

void mk_sx_tell_sync_time(struct mk_sx *x)
{
    const struct mk_group *g = x->g;
    const uint64_t ns = mk_store_sync_ns(g->store);
    struct mk_sx_peer *self = &x->peers[g->members.self];

    self->sync_ns = ns;
    for (unsigned i = 0; i < g->members.n; i++) {
        uint64_t *told = &x->peers[i].told_sync_ns;

        if (mk_max(ns, *told) > mk_min(ns, *told) * 3 / 2 + LINKS_SYNC_STEP_NS &&
            mk_sx_is_linked(g->members.v[i]) &&
            mk_sx_send(g->members.v[i],
                       &(struct mk_sx_message){mk_sx_message_SyncTime, .u.sync_ns = ns}))
            *told = ns;
    }
}

/* Signed heads need no packet of their own to a member where nobody waits for a certificate. */
void mk_sx_tell_demand(struct mk_sx *x)
{
    bool none;

    for (unsigned i = 0; i < mk_state_n_signed(x->g->st); i++)
        if (x->g->heads.surfaces[i].interest > 0)
            x->waiter_at = mk_sx_last(x);
    none = mk_sx_last(x) > x->waiter_at + LINKS_DEMAND_ENTRIES;
    for (unsigned i = 0; i < x->g->members.n; i++)
        if (x->peers[i].told_no_waiters != none && mk_sx_is_linked(x->g->members.v[i]) &&
            mk_sx_send(x->g->members.v[i],
                       &(struct mk_sx_message){mk_sx_message_NoWaiters, .u.no_waiters = none}))
            x->peers[i].told_no_waiters = none;
}

/* Nobody acknowledges entries, but the hub's status shows how far each member is. All are told,
 * because the next hub cannot ask one that has stopped. */
void mk_sx_tell_progress(struct mk_sx *x)
{
    const struct mk_sx_message msg = {mk_sx_message_Stored, .u.stored = x->journal.durable};
    const uint64_t now = mk_now(x->g->env);
    const bool is_due = now >= x->role.progress_ns;

    for (unsigned i = 0; i < x->g->members.n; i++) {
        if (!mk_sx_is_linked(x->g->members.v[i]) || x->peers[i].told_stored == msg.u.stored)
            continue;
        if (is_due)
            x->role.progress_ns = now + LINKS_PROGRESS_NS;
        if (is_due && mk_sx_send(x->g->members.v[i], &msg))
            x->peers[i].told_stored = msg.u.stored;
        else
            mk_sx_wake_at(x, x->role.progress_ns);
    }
}

/* The slowest disk of the fastest quorum. A liar's counts only while its vote is needed. */
static uint64_t links_quorum_sync_ns(const struct mk_sx *x)
{
    const size_t quorum = mk_group_quorum(x->g);
    uint64_t sorted[MK_MEMBERS_MAX] = {0};
    size_t n = 0, at;

    for (unsigned i = 0; i < x->g->members.n; i++) {
        if (!x->g->members.v[i]->in_roster || !mk_member_is_live(x->g->members.v[i]))
            continue;
        for (at = n++; at > 0 && sorted[at - 1] > x->peers[i].sync_ns; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = x->peers[i].sync_ns;
    }
    return mk_min(sorted[quorum - 1], LINKS_SYNC_MAX_NS);
}

/* By the nearest majority, since a liar can make its own link look as long as it likes. */
uint64_t mk_sx_timeout_ns(const struct mk_sx *x)
{
    const struct mk_group *g = x->g;
    const uint32_t least_ms =
        g->options.election_ms > 0 ? g->options.election_ms : LINKS_TIMEOUT_MS;

    return mk_members_majority_patience_ns(g, least_ms, LINKS_TIMEOUT_TRIPS) +
           LINKS_TIMEOUT_SYNCS * links_quorum_sync_ns(x);
}
