/* reopen.c - see internal/reopen.h. */
#include <internal/code_hooks.h>
#include <internal/reopen.h>

#include "group/core/core.h"
#include "group/transport/replica.h"
#include "group/core/restraints.h"
#include "group/parts/parts.h"
#include "group/core/consent.h"
#include "node/node.h"
#include "state/revision.h"
#include "state/runs.h"
#include "state/slices.h"
#include "store/reload.h"

#include <mosaik/loop.h>
#include <mosaik/member.h>

#include <stdio.h>

#define REOPEN_HANDOVER_MS 2000u
#define REOPEN_DURABLE_MS 60000u

static const struct mk_run_note *reopen_first_doubt(const struct mk_group *g)
{
    const struct mk_doubt *x = g->st != NULL ? mk_state_doubt(g->st, 0) : NULL;

    return x != NULL && x->foreseen == 0 ? mk_state_note(g->st, &x->place) : NULL;
}

static struct mk_mirror *reopen_mirror_of(struct mk_node *n, const struct mk_id *deployment)
{
    mk_list_each_of (struct mk_mirror, m, &n->mirrors, node) {
        if (mk_id_eq(&m->bond->reference.deployment, deployment))
            return m;
    }
    return NULL;
}

static bool reopen_view_mirror(const struct mk_mirror *m, struct mk_member_view *ret)
{
    if (m == NULL || m->replica == NULL)
        return false;
    *ret = (struct mk_member_view){m->bond->reference, mk_bond_newest_roster(m->bond),
                                   .machine = m->machine, .copy = mk_replica_surfaces(m->replica)};
    return true;
}

/* A busy member withholds its newest state nearly always, and that must not hold up an upgrade. */
static bool reopen_has_final_code(const struct mk_group *g)
{
    const struct mk_machine *own = mk_state_own_machine(g->st);
    const struct mk_surface *code = mk_state_surface(g->st, MK_CODE_SURFACE);
    const struct mk_certificate *c;

    return mk_machine_code_hooks(own) != NULL && mk_group_may(g, MK_ANSWER_HELD) &&
           own->revision == mk_state_revision_in_force(g->st) &&
           mk_group_certificate(g, &code->id, &c) == 0 && mk_id_eq(&c->head.commit, &code->commit);
}

bool mk_node_member_view(struct mk_node *n, struct mk_member_view *ret,
                         const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    const struct mk_run_note *note;
    struct mk_group_status s;
    bool over;

    if (h == NULL)
        return reopen_view_mirror(reopen_mirror_of(n, deployment), ret);
    *ret = (struct mk_member_view){mk_host_reference(h), mk_host_deciders(h),
                                   mk_group_withholds(h->group) && !reopen_has_final_code(h->group),
                                   mk_group_marker(h->group, &over).n > 0};
    mk_group_glance(h->group, &s);
    ret->has_stopped = s.state == MK_GROUP_FAILED;
    if (ret->has_stopped) {
        mk_group_status(h->group, &s);
        (void)snprintf(ret->stopped, sizeof ret->stopped, "%s", s.why);
        ret->lacked = mk_group_lacked_module(h->group);
    } else if ((note = reopen_first_doubt(h->group)) != NULL) {
        (void)snprintf(ret->stopped, sizeof ret->stopped, "%s", note->why);
        ret->lacked = note->lacked;
    }
    return true;
}

bool mk_node_can_spare(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);
    char detail[MK_REASON_MAX];
    size_t others = 0;
    struct mk_peer peer;
    uint64_t match;
    bool linked;

    if (h == NULL || !mk_host_founded(h) ||
        mk_group_quorum(h->group) >= mk_group_roster(h->group)->peers.n)
        return true;
    for (unsigned i = 0; mk_group_member(h->group, i, &peer, &linked, &match, detail); i++)
        others += linked && !mk_peer_eq(&peer, mk_host_peer(h)) &&
                  mk_roster_has(mk_group_roster(h->group), &peer);
    return others >= mk_group_quorum(h->group);
}

static bool reopen_has_handed_over(void *host)
{
    return !mk_host_leads(host);
}

struct reopen_flush {
    const struct mk_store *store;
    uint64_t lsn;
};

static bool reopen_has_flushed(void *arg)
{
    const struct reopen_flush *f = arg;

    return mk_store_durable(f->store) >= f->lsn || mk_store_status(f->store) != 0;
}

/* The next member takes every entry that it finds for durable, and acknowledges it. */
static int reopen_flush(struct mk_node *n, struct mk_fault *reterr)
{
    struct reopen_flush f = {n->store, mk_store_appended(n->store)};

    if (!reopen_has_flushed(&f))
        mk_loop_run_until(n->env, reopen_has_flushed, &f, REOPEN_DURABLE_MS);
    if (mk_store_durable(n->store) < f.lsn)
        return mk_fault(reterr, MK_EIO, "the log cannot be written; check the disk");
    return 0;
}

void mk_node_step_down(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_host *h = mk_node_host_of(n, deployment);

    if (h != NULL && mk_host_leads(h) && mk_group_transfer(h->group, NULL) == 0)
        mk_loop_run_until(h->of->env, reopen_has_handed_over, h, REOPEN_HANDOVER_MS);
}

void mk_node_recall_roster(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_roster_change c;

    if (h == NULL || !h->group->order.is_open)
        return;
    for (uint64_t epoch = mk_group_roster(h->group)->epoch + 1;
         mk_rosters_change(h->group, &c, epoch, &h->arena); epoch++)
        mk_datum_copy(&h->logged, &mk_roster_type, &c.roster, &h->arena);
}

const struct mk_roster *mk_host_deciders(const struct mk_host *h)
{
    const struct mk_roster *applied = mk_group_roster(h->group);

    return h->logged.epoch > applied->epoch ? &h->logged : applied;
}

void mk_node_consent_from(struct mk_node *n, const struct mk_id *deployment, uint32_t revision)
{
    const struct mk_host *h = mk_node_host_of(n, deployment);

    if (h != NULL)
        mk_consent_set(h->group, revision);
}

void mk_node_stop_member(struct mk_node *n, const struct mk_id *deployment,
                         const struct mk_fault *why)
{
    struct mk_host *h = mk_node_host_of(n, deployment);

    if (h == NULL)
        return;
    mk_life_stop(h->group, why->text);
    mk_life_take_cause(h->group, why);
    mk_state_cancel(h->group->st);
}

static void reopen_close(struct mk_host *h)
{
    mk_node_step_down(h->of, &h->deployment);
    mk_group_store_commit(h->group);
    mk_host_close(h);
}

int mk_node_remove_member(struct mk_node *n, const struct mk_id *deployment,
                          struct mk_fault *reterr)
{
    struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_mirror *m = h == NULL ? reopen_mirror_of(n, deployment) : NULL;
    int rv;

    if (m != NULL) {
        mk_mirror_close(m);
        return 0;
    }
    if (h != NULL)
        reopen_close(h);
    rv = reopen_flush(n, reterr);
    return rv != 0 ? rv : mk_store_reload(mk_store_group(n->store, deployment), reterr);
}
