/* consent.c - see consent.h. */
#include "group/core/consent.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "state/revision.h"

#include <internal/code_hooks.h>
#include <mosaik/roster.h>

static const struct mk_code_hooks *consent_hooks(const struct mk_group *g)
{
    return mk_machine_code_hooks(mk_state_machine(g->st));
}

/* --- telling the others ----------------------------------------------------------------------- */

static void consent_tell(struct mk_member *m)
{
    if (consent_hooks(m->g) != NULL)
        mk_member_send(m, &(struct mk_member_message){mk_member_message_Consent,
                                                      .u.consent = m->g->consent.from});
}

void mk_consent_set(struct mk_group *g, uint32_t revision)
{
    if (g->consent.from == revision)
        return;
    g->consent.from = revision;
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self)
            consent_tell(g->members.v[i]);
    mk_group_wake(g);
}

void mk_consent_greet(struct mk_member *m)
{
    m->consents_from = 0;
    m->owes_consent = consent_hooks(m->g) != NULL;
    consent_tell(m);
}

void mk_consent_received(struct mk_member *m, uint32_t revision)
{
    m->consents_from = revision;
    m->owes_consent = false;
    mk_group_wake(m->g);
}

/* --- counting --------------------------------------------------------------------------------- */

/* Of this member and the linked ones. */
struct consent_tally {
    size_t consenting;
    bool has_withdrawal;
};

static struct consent_tally consent_count(const struct mk_group *g, const struct mk_roster *roster)
{
    const uint16_t revision = mk_state_own_machine(g->st)->revision;
    struct consent_tally t = {0};

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        const bool is_self = i == g->members.self;

        if (!is_self && !m->up)
            continue;
        if (revision < (is_self ? g->consent.from : m->consents_from))
            t.has_withdrawal = true;
        else
            t.consenting += !m->owes_consent && mk_roster_has(roster, &m->peer);
    }
    return t;
}

static bool consent_falls_short(const struct mk_group *g, const struct mk_roster *roster,
                                struct consent_tally t)
{
    return t.has_withdrawal && t.consenting < mk_trust_quorum(mk_state_trust(g->st), roster);
}

bool mk_consent_is_lacking(const struct mk_group *g, const struct mk_roster *roster)
{
    return consent_hooks(g) != NULL && consent_falls_short(g, roster, consent_count(g, roster));
}

/* Raft's leader stays in office for a moment after the others have stopped. What it logged then
 * would be committed when they return. A new one may still count by an old roster. */
static bool consent_holds_leader(const struct mk_group *g)
{
    const struct consent_tally t = consent_count(g, mk_group_roster(g));

    return t.consenting < mk_roster_majority(mk_group_roster(g)) ||
           (t.has_withdrawal && mk_state_index(g->st) < mk_order_index(g, MK_ORDER_VOTERS_SET));
}

bool mk_consent_holds_commands(struct mk_group *g)
{
    if (consent_hooks(g) == NULL || !g->order.is_open)
        return false;
    return mk_consent_is_lacking(g, mk_group_roster(g)) ||
           (!mk_order_is(g, MK_ORDER_LEADERLESS) && mk_order_is_hub(g) && consent_holds_leader(g));
}

/* Nobody can approve before the time is known. */
bool mk_consent_holds_time(const struct mk_group *g)
{
    const struct mk_roster *roster = mk_state_roster(g->st);
    struct consent_tally t;

    if (consent_hooks(g) == NULL)
        return false;
    t = consent_count(g, roster);
    return consent_falls_short(g, roster, t) && mk_state_time_ms(g->st) != 0 &&
           !consent_hooks(g)->is_approved(mk_state_surfaces(g->st), roster,
                                          mk_trust_quorum(mk_state_trust(g->st), roster));
}

/* --- which commands --------------------------------------------------------------------------- */

bool mk_consent_is_approval(const struct mk_group *g, struct mk_bytes command)
{
    const struct mk_code_hooks *hooks = consent_hooks(g);

    return hooks != NULL && hooks->is_approval(command);
}

bool mk_consent_is_needed(const struct mk_group *g, struct mk_bytes input)
{
    struct mk_arena arena = {0};
    struct mk_logged e;
    bool is_needed;

    if (input.n == 0 || (input.p[0] != mk_logged_Execute && input.p[0] != mk_logged_Write))
        return false;
    if (mk_decode(&e, &mk_logged_type, input, &arena, NULL) != 0)
        is_needed = true;
    else if (e.tag == mk_logged_Execute)
        is_needed = !mk_consent_is_approval(g, e.u.execute.command);
    else
        is_needed =
            !e.u.write.barrier && (e.u.write.commands.n != 1 ||
                                   !mk_consent_is_approval(g, e.u.write.commands.v[0].command));
    mk_arena_done(&arena);
    return is_needed;
}
