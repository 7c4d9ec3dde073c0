/* freed.c - see freed.h.
 *
 * The successor's state has every predecessor's roster changes and certificate, so it leads clients
 * on from an old file, and refills members. A host that has not started the successor yet needs the
 * old members, so the grace begins only when all have been seen there. */
#include "node/host/freed.h"

#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "group/files/files.h"
#include "group/roster/carry.h"
#include "node/host/history.h"

#define FACT_NEEDLESS "needless-since" /* pc(u64): when the grace began, in Unix milliseconds */
#define FACT_FREED "freed"             /* the stable id */

static const struct mk_carry_step *freed_step(const struct mk_host *h, const struct mk_id *from)
{
    const struct mk_carry_steps steps = mk_group_ancestry(h->group);

    for (size_t i = 0; i < steps.n; i++) {
        if (mk_id_eq(&steps.v[i].from, from))
            return &steps.v[i];
    }
    return NULL;
}

static struct mk_host *freed_successor(struct mk_node *n, struct mk_bytes stable_id,
                                       const struct mk_id *deployment)
{
    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        if (mk_bytes_eq(MK_ID_BYTES(&h->stable_id), stable_id) && !h->group->rosters.is_continued &&
            freed_step(h, deployment) != NULL)
            return h;
    }
    return NULL;
}

bool mk_store_has_freed(struct mk_store *s, const struct mk_id *deployment)
{
    return mk_history_fact(s, deployment, FACT_FREED).n > 0;
}

bool mk_node_has_freed(struct mk_node *n, const struct mk_id *deployment)
{
    return mk_store_has_freed(n->store, deployment);
}

struct mk_host *mk_node_host_or_successor(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_host *h = mk_node_host_of(n, deployment);

    return h != NULL
               ? h
               : freed_successor(n, mk_history_fact(n->store, deployment, FACT_FREED), deployment);
}

/* A snapshot is referenced only once its file is durable. All groups share one log, so that
 * reference becomes durable no later than the old group's removal. */
static bool freed_holds_state(const struct mk_host *next)
{
    const struct mk_group *g = next->group;
    struct mk_store_state stored;
    struct mk_group_status status;

    mk_group_status(g, &status);
    mk_store_state(g->disk, &stored);
    return mk_host_founded(next) && status.has_leader && mk_group_may(g, MK_RELY) &&
           stored.snapshot_index > 0 && mk_store_damage(g->disk)[0] == '\0' &&
           !mk_store_is_blocked(g->store);
}

static bool freed_all_have_moved(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->in_roster && !(m->up && m->founded))
            return false;
    }
    return true;
}

/* The old committee must have signed, or any committee could claim to be its successor. */
static bool freed_is_certified(const struct mk_host *old, const struct mk_host *next)
{
    const struct mk_carry_step *step = freed_step(next, &old->deployment);

    return step != NULL && step->carried.some &&
           mk_id_eq(&step->carried.v.carry.from, &old->deployment) &&
           mk_carried_check(&step->carried.v, &mk_group_roster(old->group)->peers,
                            mk_group_trust(old->group)->rule, NULL) == 0;
}

/* Stored files and the evidence of a conflict are no part of the carried state. */
static bool freed_is_needless(const struct mk_host *old)
{
    const struct mk_host *next =
        freed_successor(old->of, MK_ID_BYTES(&old->stable_id), &old->deployment);

    return next != NULL && next != old && mk_group_filestore(old->group) == NULL &&
           mk_group_conflicts(old->group) == 0 && freed_holds_state(next) &&
           freed_all_have_moved(next->group) && freed_is_certified(old, next);
}

/* After a failure, the log's files keep their size, and later entries use the room. */
static void freed_purged(struct mk_store_wait *w, int status)
{
    (void)w;
    (void)status;
}

/* One turn's records are one frame, so no crash leaves the group empty without the fact. */
static void freed_delete(struct mk_host *old)
{
    const struct mk_id stable_id = old->stable_id;
    struct mk_store_group *disk = old->group->disk;
    struct mk_node *n = old->of;
    struct mk_buf first = {0};

    mk_encode(&first, &mk_roster_type, &old->roster);
    mk_node_log(n, old, "freed", /* warning= */ false, MK_PHRASE_FREED);
    mk_host_close(old);
    if (mk_store_remove(disk, NULL) == 0) {
        mk_store_put(disk, NULL, FACT_FREED, MK_ID_BYTES(&stable_id));
        mk_store_put(disk, NULL, MK_FACT_FIRST_ROSTER, mk_buf_bytes(&first));
    }
    mk_buf_done(&first);
    mk_store_wait_cancel(&n->purge);
    n->purge.cb = freed_purged;
    mk_store_purge(n->store, &n->purge);
    mk_node_offer(n);
    mk_env_return_memory(n->env);
}

bool mk_node_free_carried(struct mk_node *n, const struct mk_id *deployment, uint64_t grace_ms)
{
    struct mk_host *old = mk_node_host_of(n, deployment);
    const uint64_t now_ms = mk_wall_ms(n->env);
    uint64_t since_ms = 0;
    bool has_begun;

    if (old == NULL)
        return mk_node_has_freed(n, deployment);
    has_begun = mk_decode(&since_ms, &mk_u64_type,
                          mk_history_fact(n->store, deployment, FACT_NEEDLESS), NULL, NULL) == 0;
    if ((has_begun && mk_sub_sat(now_ms, since_ms) < grace_ms) || !freed_is_needless(old))
        return false;
    if (has_begun)
        freed_delete(old);
    else
        mk_fact_put(old->group, FACT_NEEDLESS, &mk_u64_type, &now_ms);
    return has_begun;
}
