/* revise.c - raising the revision of a group's machine (docs/reference/revisions.md).
 *
 * After its hello each member says which revisions its build knows. Once every member is linked
 * and knows the next revision, the leader proposes it. So nothing is switched by hand, and a member
 * that is away or not upgraded holds the rules back, except those up to the machine's baseline.
 *
 * A member that meets a later revision in its log or in a snapshot stops and says both numbers.
 *
 * An upgrade that fails is skipped, and must not be proposed again at once. A member that abandoned
 * it says that it knows only the revisions before, until it restarts. It also stores which code
 * failed. As leader it then waits while only some members run that code, so that one which was
 * restarted early does not start the next attempt in the middle of a rolling upgrade. */
#include "group/admin/admin.h"
#include "group/admin/insist.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "state/closing.h"
#include "state/retirement.h"
#include "state/revision.h"
#include "state/runs.h"
#include "state/statements.h"

#include <internal/code_hooks.h>
#include <string.h>

/* u16le revision, u8 cause, the code's hash */
#define FACT_FAILED_UPGRADE "failed-upgrade"

/* --- failed upgrades -------------------------------------------------------------------------- */

struct revise_failure {
    uint16_t revision;
    enum mk_run_cause cause;
    struct mk_str code;
};

/* False unless the next revision's upgrade has failed on this member, with whatever code. */
static bool revise_read_failure(const struct mk_group *g, struct revise_failure *ret)
{
    struct mk_bytes v;

    if (mk_store_get(g->disk, &v, FACT_FAILED_UPGRADE) != 0 || v.n < 3)
        return false;
    *ret = (struct revise_failure){(uint16_t)(v.p[0] | v.p[1] << 8), (enum mk_run_cause)v.p[2],
                                   mk_bytes_str(MK_BYTES(v.p + 3, v.n - 3))};
    return ret->revision == mk_state_own_machine(g->st)->revision + 1;
}

static bool revise_is_half_replaced(const struct mk_group *g)
{
    struct revise_failure failure;

    if (!revise_read_failure(g, &failure))
        return false;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && mk_level_takes_part(m) &&
            mk_str_is(failure.code, m->results.code.hash) != mk_str_is(failure.code, g->code.hash))
            return true;
    }
    return false;
}

static void revise_greet_all(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        if (i != g->members.self && g->members.v[i]->up)
            mk_revise_greet(g, g->members.v[i]);
    }
}

void mk_revise_applied(struct mk_group *g)
{
    const struct mk_machine *m = mk_state_own_machine(g->st);
    const struct mk_run_note *note = mk_state_abandoned_last(g->st);
    struct mk_buf fact = {0};

    if (g->revise.failed != 0 && g->revise.failed <= m->revision) { /* a later attempt succeeded */
        g->revise.failed = 0;
        revise_greet_all(g);
    }
    if (note == NULL || m->revision == m->ops->revision)
        return;
    g->revise.failed = (uint16_t)(m->revision + 1);
    mk_buf_put_u8(&fact, (uint8_t)g->revise.failed);
    mk_buf_put_u8(&fact, (uint8_t)(g->revise.failed >> 8));
    mk_buf_put_u8(&fact, (uint8_t)note->cause);
    mk_buf_put_str(&fact, g->code.hash);
    mk_store_set(g->disk, NULL, FACT_FAILED_UPGRADE, mk_buf_bytes(&fact));
    mk_buf_done(&fact);
    revise_greet_all(g);
}

bool mk_group_failed_upgrade(const struct mk_group *g, uint16_t *ret_revision,
                             const char **ret_cause)
{
    struct revise_failure failure;

    if (!revise_read_failure(g, &failure) || !mk_str_is(failure.code, g->code.hash))
        return false;
    *ret_revision = failure.revision;
    *ret_cause = mk_run_cause_name(failure.cause);
    return true;
}

/* --- proposing -------------------------------------------------------------------------------- */

uint16_t mk_revise_offered(const struct mk_group *g, const struct mk_machine *x)
{
    if (x->inner == NULL && mk_machine_code_hooks(x) != NULL)
        return 0; /* its revisions begin by approvals in the log */
    return x->inner == NULL && g->revise.failed > x->revision ? (uint16_t)(g->revise.failed - 1)
                                                              : x->ops->revision;
}

void mk_revise_greet(struct mk_group *g, struct mk_member *m)
{
    struct mk_revise v[MK_MACHINE_LAYERS_MAX];
    struct mk_member_message msg = {.tag = mk_member_message_Revisions, .u.revisions = {v, 0}};

    memset(m->revisions, 0, sizeof m->revisions);
    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner) {
        MK_ASSERT(msg.u.revisions.n < MK_MACHINE_LAYERS_MAX);
        v[msg.u.revisions.n++] =
            (struct mk_revise){mk_str_of(x->ops->name), mk_revise_offered(g, x)};
    }
    mk_member_send(m, &msg);
}

void mk_revise_received(struct mk_group *g, struct mk_member *m, const struct mk_revises *known)
{
    unsigned layer = 0;

    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner, layer++)
        for (size_t i = 0; i < known->n; i++)
            if (mk_str_is(known->v[i].machine, x->ops->name))
                m->revisions[layer] = known->v[i].revision;
    mk_group_changed(g);
}

static uint16_t revise_known_to_linked(const struct mk_group *g, const struct mk_machine *x,
                                       unsigned layer)
{
    uint16_t common = mk_revise_offered(g, x);

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->in_roster && m->up)
            common = (uint16_t)mk_min(common, m->revisions[layer]);
    }
    return common;
}

/* The newest revision of that layer that this member and all others know. */
static uint16_t revise_common(const struct mk_group *g, const struct mk_machine *x, unsigned layer)
{
    uint16_t common = mk_revise_offered(g, x), insisted;

    if (x->inner == NULL && revise_is_half_replaced(g))
        return x->revision;
    while (x->inner == NULL && common > x->revision &&
           !mk_closing_allows(g->st, x->revision, common))
        common--;
    insisted = (uint16_t)mk_min(common, mk_insist_goal(g).revisions[layer]);
    if (insisted > mk_max(x->revision, mk_revision_floor(x)))
        return insisted;
    if (mk_state_log_is_untrusted(g->st)) {
        /* The state takes a founder for absent until its first clock reading. */
        common = (uint16_t)mk_min(
            common, mk_max(revise_known_to_linked(g, x, layer), mk_revision_floor(x)));
        return (uint16_t)mk_min(common, mk_state_common_revision(g->st, mk_str_of(x->ops->name)));
    }
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && mk_level_takes_part(m))
            common = m->up ? (uint16_t)mk_min(common, m->revisions[layer]) : 0;
    }
    return (uint16_t)mk_max(common, mk_revision_floor(x));
}

bool mk_revise_due(const struct mk_group *g)
{
    unsigned layer = 0;

    if (mk_state_retired(g->st))
        return false;
    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner, layer++)
        if (x->revision < x->ops->revision && x->revision < revise_common(g, x, layer))
            return true;
    return false;
}

void mk_revise_propose(struct mk_group *g)
{
    unsigned layer = 0;

    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner, layer++) {
        struct mk_logged e = {mk_logged_Revise, .u.revise = {mk_str_of(x->ops->name), x->revision}};

        for (uint16_t last = revise_common(g, x, layer); e.u.revise.revision < last;) {
            e.u.revise.revision++;
            (void)mk_order_submit(g, &e, NULL);
        }
    }
}
