/* comeback.c - see comeback.h. */
#include "group/upkeep/comeback.h"

#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/snapshots/snapshots.h"
#include "state/headroom.h"
#include "state/room.h"

#include <stdio.h>

#define COMEBACK_ASK_NS (3 * MK_S)
#define COMEBACK_PATIENCE_NS (30 * MK_S) /* for a snapshot to be offered */
/* Between snapshots that others have asked for, so that a liar cannot keep the disks busy. */
#define COMEBACK_PAUSE_NS (20 * MK_S)
#define COMEBACK_PAUSE_NS_PER_BYTE 1000U

/* --- the member that has left ----------------------------------------------------------------- */

static void comeback_end_question(struct mk_member *m)
{
    if (m->room.question != NULL)
        mk_conv_close(m->room.question, MK_CLOSE_NONE, "");
    m->room.question = NULL;
}

static void comeback_answer_cb(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_member *m = c->owner;
    bool ready = false;

    m->room.is_ready = mk_decode(&ready, &mk_bool_type, bytes, NULL, NULL) == 0 && ready;
    comeback_end_question(m);
    mk_group_wake(m->g);
}

static void comeback_closed_cb(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_member *m = c->owner;

    (void)close;
    (void)detail;
    m->room.question = NULL;
}

static const struct mk_conv_cbs comeback_cbs = {.message = comeback_answer_cb,
                                                .closed = comeback_closed_cb};

/* The largest state that it would follow. 0: none, since something else takes the memory. */
static uint64_t comeback_holds(const struct mk_group *g, uint64_t size)
{
    const struct mk_headroom_part *r = &g->headroom;
    const uint64_t in_memory =
        r->lacks_memory ? mk_sub_sat(size, mk_max(mk_headroom_excess(&r->measured), 1)) : size;

    return r->budget != 0 ? mk_min(in_memory, r->budget) : in_memory;
}

static void comeback_ask(struct mk_group *g, uint64_t size)
{
    const struct mk_room_question question = {g->deployment, mk_state_index(g->st),
                                              comeback_holds(g, size)};

    g->comeback.ask_ns = mk_now(g->env) + COMEBACK_ASK_NS;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];
        struct mk_link *l = mk_net_link(g->net, &m->peer);

        m->room.is_ready = false;
        if (i == g->members.self || !m->in_roster || l == NULL || question.holds == 0 ||
            m->room.question != NULL)
            continue;
        if (mk_conv_open_datum(l, &m->room.question, "room", &mk_room_question_type, &question,
                               &comeback_cbs, m) != 0)
            m->room.question = NULL;
    }
}

/* Where members may lie, one honest word is enough, so a liar can neither call it nor keep it out.
 * Otherwise a quorum must be ready, which is likely to include the one that sends the snapshot. */
static bool comeback_is_invited(const struct mk_group *g)
{
    const struct mk_roster *roster = mk_state_roster(g->st);
    const size_t quorum = mk_trust_quorum(mk_state_trust(g->st), roster);
    size_t ready = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        ready += g->members.v[i]->in_roster && g->members.v[i]->room.is_ready;
    return ready >= quorum || (mk_state_tolerates_liars(g->st) && ready > roster->peers.n - quorum);
}

bool mk_comeback_is_under_way(const struct mk_group *g)
{
    return g->comeback.until_ns != 0;
}

static void comeback_follow_progress(struct mk_group *g, uint64_t size)
{
    struct mk_comeback_part *c = &g->comeback;
    const uint64_t now = mk_now(g->env);

    if (mk_snap_is_busy(g))
        c->until_ns = now + COMEBACK_PATIENCE_NS;
    if (size > c->size || now >= c->until_ns ||
        (!g->headroom.lacks_memory && !g->headroom.over_budget))
        c->until_ns = 0;
}

void mk_comeback_turn(struct mk_group *g, uint64_t size)
{
    if (mk_comeback_is_under_way(g)) {
        comeback_follow_progress(g, size);
    } else if (!g->headroom.has_left) {
        mk_comeback_close(g);
    } else if (comeback_is_invited(g)) {
        g->comeback.until_ns = mk_now(g->env) + COMEBACK_PATIENCE_NS;
        g->comeback.size = size;
        mk_comeback_close(g);
    } else if (mk_now(g->env) >= g->comeback.ask_ns) {
        comeback_ask(g, size);
    }
}

uint64_t mk_comeback_deadline(const struct mk_group *g)
{
    if (mk_comeback_is_under_way(g))
        return g->comeback.until_ns;
    return g->headroom.has_left ? g->comeback.ask_ns : UINT64_MAX;
}

void mk_comeback_close(struct mk_group *g)
{
    for (unsigned i = 0; g->comeback.ask_ns != 0 && i < g->members.n; i++) {
        comeback_end_question(g->members.v[i]);
        g->members.v[i]->room.is_ready = false;
    }
    g->comeback.ask_ns = 0;
}

/* --- the others ------------------------------------------------------------------------------- */

static void comeback_cut_log(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);

    if (now < g->comeback.pause_ns || mk_snap_is_busy(g))
        return;
    g->comeback.pause_ns =
        now + mk_max(COMEBACK_PAUSE_NS, mk_headroom_snapshot_bytes(g) * COMEBACK_PAUSE_NS_PER_BYTE);
    if (mk_order_index(g, MK_ORDER_SNAPSHOT) == mk_state_index(g->st))
        mk_time_want(g); /* another snapshot needs another entry */
    mk_snap_vacate(g);
    mk_snap_again(g);
}

static bool comeback_is_ready_for(struct mk_member *m, const struct mk_room_question *question)
{
    struct mk_group *g = m->g;

    if (mk_state_room(g->st).size > question->holds || mk_state_index(g->st) <= question->applied) {
        m->room.fits_since = 0;
        return false;
    }
    if (m->room.fits_since <= question->applied)
        m->room.fits_since = mk_state_index(g->st);
    if (mk_order_index(g, MK_ORDER_SNAPSHOT) >= m->room.fits_since &&
        mk_order_index(g, MK_ORDER_FIRST) > question->applied + 1)
        return true;
    comeback_cut_log(g);
    return false;
}

unsigned mk_comeback_accept(struct mk_group *g, struct mk_conv *c,
                            const struct mk_room_question *question, char detail[MK_REASON_MAX])
{
    struct mk_member *m = mk_member_of_peer(g, mk_link_peer(c->link));
    bool ready;

    if (m == NULL || !m->in_roster) {
        (void)snprintf(detail, MK_REASON_MAX, "only members may ask about the size of the state");
        return MK_CLOSE_REFUSED;
    }
    if (!g->order.is_open || g->life.state == MK_GROUP_FAILED || g->headroom.has_left || m->up ||
        mk_headroom_vote_of(g->st, &m->peer) != MK_HEADROOM_SHORT_OF_MEMORY)
        return MK_CLOSE_NOT_READY;
    ready = comeback_is_ready_for(m, question);
    (void)mk_conv_send_datum(c, &mk_bool_type, &ready);
    mk_conv_close(c, MK_CLOSE_NONE, "");
    return 0;
}
