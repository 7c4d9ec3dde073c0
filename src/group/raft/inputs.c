/* inputs.c - the way of each kind of input to the leader's log.
 *
 * A follower sends an input as the member message of the same name and type. A kind without a row
 * below is logged only if the leader itself submits it. Commands have waiters (commands.c). */
#include "group/admin/access.h"
#include "group/admin/admin.h"
#include "group/core/core.h"
#include "group/core/handover.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/raft/leader_checks.h"
#include "group/raft/prepare.h"
#include "group/raft/raft_int.h"
#include "group/requests/pending.h"
#include "group/skips/doubts.h"

#include <string.h>

#define INPUTS_READING_GAP_NS (500 * MK_MS) /* half of the least that a correct member leaves */
#define INPUTS_BALLOT_GAP_NS (250 * MK_MS / 8)

/* --- what the leader does with a follower's input --------------------------------------------- */

static void inputs_reading(struct mk_member *m, const struct mk_logged *e)
{
    const uint64_t now = mk_now(m->g->env);

    if (!mk_peer_eq(&e->u.advance.peer, &m->peer) || !mk_group_may(m->g, MK_SERVE) ||
        (m->advance_ns != 0 && now < m->advance_ns + INPUTS_READING_GAP_NS))
        return;
    m->advance_ns = now;
    mk_level_propose(m->g, e);
}

/* Even one that cannot count is logged, since the followers cannot tell that from censorship. */
static void inputs_ballot(struct mk_member *m, const struct mk_logged *e)
{
    const struct mk_skip_ballot *b = &e->u.ballot;
    struct mk_group *g = m->g;

    if (!m->in_roster || !mk_state_takes_ballots(g->st) || mk_now(g->env) < m->ballot_ns ||
        (!b->withdrawn && mk_stances_forbid(g, &b->place)))
        return;
    m->ballot_ns = mk_now(g->env) + INPUTS_BALLOT_GAP_NS;
    mk_level_propose(g, e);
}

static void inputs_admission(struct mk_member *m, const struct mk_logged *e)
{
    mk_admit_received(m->g, &e->u.admit);
}

/* An operator's request is verified again. Whoever made it watches the state for the result. */
static void inputs_request(struct mk_member *m, const struct mk_logged *e)
{
    if (e->tag == mk_logged_Propose)
        (void)mk_group_propose(m->g, &e->u.propose, NULL);
    else if (e->tag == mk_logged_Check)
        (void)mk_group_check(m->g, e->u.check.nonce, NULL);
    else if (e->tag == mk_logged_Retire)
        (void)mk_group_retire(m->g, &e->u.retire, NULL);
    else if (e->tag == mk_logged_Access)
        (void)mk_group_change_access(m->g, &e->u.access, NULL);
    else
        (void)mk_group_hand_over(m->g, &e->u.handover, NULL);
}

/* --- the kinds -------------------------------------------------------------------------------- */

#define INPUTS_KIND(name) mk_logged_##name, mk_member_message_##name

static const struct inputs_route {
    enum mk_logged_tag kind;
    enum mk_member_message_tag message;
    void (*filter)(struct mk_member *m, const struct mk_logged *e);
    bool filters_own; /* the leader's own inputs too */
} inputs_routes[] = {
    {INPUTS_KIND(Advance), inputs_reading},
    {INPUTS_KIND(Admit), inputs_admission, .filters_own = true},
    {INPUTS_KIND(Ballot), inputs_ballot, .filters_own = true},
    {INPUTS_KIND(Propose), inputs_request},
    {INPUTS_KIND(Check), inputs_request},
    {INPUTS_KIND(Retire), inputs_request},
    {INPUTS_KIND(Handover), inputs_request},
    {INPUTS_KIND(Access), inputs_request},
};

static const struct inputs_route *inputs_route_of(const struct mk_logged *e)
{
    for (size_t i = 0; i < MK_COUNT(inputs_routes); i++)
        if (inputs_routes[i].kind == e->tag)
            return &inputs_routes[i];
    return NULL;
}

static bool inputs_is_command(const struct mk_order_input *in)
{
    return in->kind == mk_logged_Execute || in->kind == mk_logged_Write;
}

/* --- submitting and receiving ----------------------------------------------------------------- */

static bool inputs_forward(struct mk_group *g, const struct mk_logged *e)
{
    const struct inputs_route *route = inputs_route_of(e);
    struct mk_member *leader = mk_member_leader(g);
    struct mk_member_message msg = {0};

    if (route == NULL || leader == NULL)
        return false;
    msg.tag = route->message;
    memcpy(&msg.u, &e->u, mk_min(sizeof msg.u, sizeof e->u));
    return mk_member_send(leader, &msg);
}

static int inputs_log_own(struct mk_group *g, const struct mk_logged *e, struct mk_fault *reterr)
{
    const struct inputs_route *route = inputs_route_of(e);

    if (e->tag == mk_logged_Propose)
        return mk_prepare_offer(g, &e->u.propose, reterr);
    if (route != NULL && route->filters_own)
        route->filter(g->members.v[g->members.self], e);
    else
        mk_level_propose(g, e);
    return 0;
}

int mk_inputs_submit(struct mk_group *g, struct mk_order_input *in, struct mk_fault *reterr)
{
    const struct mk_logged *e = in->logged;

    if (inputs_is_command(in))
        return mk_commands_submit(g, mk_container_of(in, struct mk_pending, input), reterr);
    if (e->tag == mk_logged_Propose && mk_prepare_is_cancel(g, &e->u.propose) &&
        !mk_group_proposal_valid(g, &e->u.propose))
        return mk_prepare_cancel(g, reterr);
    if (in->sent.due_ns == 0)
        mk_neglect_sent(g, &in->sent);
    if (mk_group_leads(g))
        return inputs_log_own(g, e, reterr);
    return inputs_forward(g, e) ? 0
                                : mk_fault(reterr, MK_ENOTLEADER, "no leader is known here now");
}

void mk_inputs_take(struct mk_member *m, const struct mk_logged *e)
{
    const struct inputs_route *route = inputs_route_of(e);

    MK_ASSERT(route != NULL);
    if (!mk_group_leads(m->g) && e->tag != mk_logged_Propose) /* that one is passed on */
        return;
    route->filter(m, e);
}

void mk_inputs_received(struct mk_member *m, const struct mk_member_message *msg)
{
    for (size_t i = 0; i < MK_COUNT(inputs_routes); i++) {
        struct mk_logged e = {inputs_routes[i].kind};

        if (inputs_routes[i].message != msg->tag)
            continue;
        memcpy(&e.u, &msg->u, mk_min(sizeof msg->u, sizeof e.u));
        mk_inputs_take(m, &e);
    }
}

bool mk_inputs_is_lost(struct mk_group *g, struct mk_order_input *in)
{
    if (inputs_is_command(in))
        return mk_commands_is_lost(g, in);
    if (in->kind == mk_logged_Advance)
        return mk_neglect_due(g, &in->sent, "a clock reading");
    if (in->kind == mk_logged_Ballot) {
        struct mk_blob *entry = mk_input_encode(in->logged);

        mk_censorship_overdue(g, entry);
        mk_blob_unref(entry);
    }
    return true;
}
