/* snap_check.c - when snapshots are taken, where a minority may lie (spec/trust.md, "Sealed
 * snapshots").
 *
 *   one is due --> the leader proposes a Check --applied--> every member freezes its state
 *   --that point is sealed--> snap_take.c writes it, and stores the seals with the reference
 *
 * So the log is cut only behind a sealed Check, and a member that is given a snapshot waits for
 * nobody. A follower whose snapshot is due asks the leader, after a moment in which the leader's
 * own Check usually comes.
 *
 * Failure modes: the seals of a Check do not arrive, although later ones do: it is given up for
 * another. Nothing can be sealed while our entries hold the oldest part of the process's log: they
 * are written again at its end. */
#include "group/certificates/seals.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"
#include "state/statements.h"

#include <string.h>

#define ASK_NS MK_S
#define PATIENCE_NS (5 * MK_S)

void mk_snap_check_stop(struct mk_group *g)
{
    mk_image_free(g->snap_check.image);
    mk_free(g->snap_check.sealed);
    memset(&g->snap_check, 0, sizeof g->snap_check);
}

void mk_snap_check_freeze(struct mk_group *g)
{
    unsigned trailing = mk_snap_begin(g);

    if (g->snap_check.image != NULL)
        trailing = mk_min(trailing, g->snap_check.trailing);
    mk_snap_check_stop(g);
    g->snap_check.image = mk_state_freeze(g->st);
    g->snap_check.index = mk_state_index(g->st);
    g->snap_check.trailing = trailing;
    g->snap_check.frozen_ns = mk_now(g->env);
}

void mk_snap_check_sealed(struct mk_group *g, const struct mk_sealed *s)
{
    if (s->point.index != g->snap_check.index || g->snap_check.sealed != NULL)
        return;
    g->snap_check.sealed = mk_alloc(sizeof *g->snap_check.sealed);
    mk_sealed_copy(g->snap_check.sealed, s);
    mk_group_wake(g);
}

static bool check_is_overtaken(const struct mk_group *g)
{
    return g->snap_check.image != NULL && g->snap_check.sealed == NULL &&
           g->seals.sealed.point.index > g->snap_check.index;
}

static void check_give_up(struct mk_group *g)
{
    if (g->snap_check.trailing == 0)
        mk_snap_vacate(g);
    mk_snap_check_stop(g);
    mk_snap_again(g);
}

/* Applying cannot wait for seals as it does for the disk, since they may never come. What
 * freezing itself has copied does not count, or every attempt could be given up. */
void mk_snap_check_limit(struct mk_group *g)
{
    const struct mk_image *image = g->snap_check.image;

    if (image != NULL && mk_env_headroom(g->env).memory_free <
                             mk_sub_sat(g->snap_take.memory_free / 2, mk_image_first_bytes(image)))
        check_give_up(g);
}

static void check_use_frozen(struct mk_group *g)
{
    struct mk_snap_check_part *c = &g->snap_check;

    if (c->sealed != NULL && !mk_snap_is_busy(g)) {
        mk_snap_write(g, c->image, c->index, c->trailing, c->sealed);
        c->image = NULL;
        mk_snap_check_stop(g);
    } else if (check_is_overtaken(g) && mk_now(g->env) >= c->frozen_ns + PATIENCE_NS) {
        check_give_up(g);
    }
}

static void check_ask(struct mk_group *g)
{
    uint64_t now = mk_now(g->env);
    struct mk_logged e;

    if (g->snap_check.ask_ns == 0)
        g->snap_check.ask_ns = mk_order_is(g, MK_ORDER_TAKES_DUE) ? now : now + ASK_NS;
    if (now < g->snap_check.ask_ns)
        return;
    g->snap_check.ask_ns = now + ASK_NS;
    if (mk_state_claim(g->st, mk_net_self(g->net), mk_claim_Check) != NULL)
        return;
    e = mk_check_request(g->st, g->key, 0);
    (void)mk_order_submit(g, &e, NULL);
}

bool mk_snap_check_can_seal(const struct mk_group *g)
{
    return mk_order_is(g, MK_ORDER_AVAILABLE) && mk_state_draft(g->st) == NULL &&
           !mk_seals_stalled(g) && mk_group_may(g, MK_CHECKPOINT) &&
           g->life.state != MK_GROUP_OUTSIDE;
}

bool mk_snap_check_is_ready(const struct mk_group *g)
{
    return g->snap_check.image == NULL && !mk_snap_is_busy(g) && mk_snap_check_can_seal(g);
}

void mk_snap_check_turn(struct mk_group *g)
{
    bool can_seal;

    if (!mk_state_tolerates_liars(g->st) || g->life.state == MK_GROUP_FAILED)
        return;
    check_use_frozen(g);
    can_seal = mk_snap_check_can_seal(g);
    if (g->snap_take.behind && !mk_snap_is_busy(g))
        mk_snap_unpin(g, can_seal);
    if (can_seal && g->snap_check.image == NULL && !mk_snap_is_busy(g) && mk_snap_is_due(g))
        check_ask(g);
    else
        g->snap_check.ask_ns = 0;
}

uint64_t mk_snap_check_deadline(const struct mk_group *g)
{
    if (check_is_overtaken(g))
        return g->snap_check.frozen_ns + PATIENCE_NS;
    return g->snap_check.ask_ns != 0 ? g->snap_check.ask_ns : UINT64_MAX;
}
