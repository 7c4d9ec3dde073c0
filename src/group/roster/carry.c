/* carry.c - see carry.h.
 *
 *   blank --trial--> ready --(the old log has the marker)--> derives the first state, and writes it
 *     --> signs its hash --(a quorum has signed the same)--> starts from it, with its old Raft id
 *   blank --(is shown a quorum's signatures, and has no such state)--> joins as after a lost disk
 *
 * Every member derives the same snapshot and the same Raft ids, so any quorum can start, and no
 * member depends on another's copy. Nothing is referenced on disk before the quorum is there, so
 * after a crash a member simply derives and signs again. A member whose copy is wrong never gets a
 * quorum for it, and is refilled by the others.
 *
 * A Raft id must not begin twice with an empty memory. The id is therefore that of the old group's
 * disk, which a lost disk loses too, and the old group records in the same frame that it is used.
 *
 * The leader logs the certificate, so that readers and later members get it from the state. */
#include "group/roster/carry.h"

#include "collections/signatures.h"
#include "group/certificates/heads.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/roster/carry_int.h"
#include "group/roster/founding.h"
#include "group/roster/reserved.h"
#include "group/roster/roster.h"
#include "group/snapshots/snap_carry.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"
#include "state/retirement.h"
#include "state/runs.h"
#include "tickets/gate.h"

#include <string.h>

#define FACT_CARRY_FROM "carry-from" /* id: this member may have signed a first state */
#define FACT_CARRIED "carried"       /* pc(Carried) */
#define FACT_CARRY_USED "carry-used" /* in the old group: a successor may have used its Raft id */

#define CARRY_RETRY_NS (5 * MK_S)
#define CARRY_PATIENCE_NS (10 * MK_S) /* with an old log that makes no progress */
#define CARRY_PROPOSE_NS MK_S

static struct mk_carrying *carry_of(struct mk_group *g)
{
    if (g->carry == NULL) {
        g->carry = mk_alloc(sizeof *g->carry);
        g->carry->g = g;
        mk_list_init(&g->carry->successors);
        mk_list_init(&g->carry->node);
    }
    return g->carry;
}

bool mk_carry_waits(const struct mk_group *g)
{
    return g->carry != NULL && g->carry->continues && !g->found.known &&
           g->life.state == MK_GROUP_BLANK;
}

bool mk_carry_has_founded(const struct mk_group *g)
{
    return mk_store_get(g->disk, &(struct mk_bytes){0}, FACT_CARRIED) == 0;
}

bool mk_group_carries_to(const struct mk_group *g, struct mk_id *ret)
{
    return mk_state_carries(g->st, ret);
}

struct mk_carry_steps mk_group_ancestry(const struct mk_group *g)
{
    return mk_state_ancestry(g->st);
}

static struct mk_id carry_hash(const struct mk_carry *c)
{
    struct mk_buf message = {0};
    struct mk_id hash;

    mk_carry_message(&message, c);
    hash = mk_hash(mk_buf_bytes(&message));
    mk_buf_done(&message);
    return hash;
}

/* --- the old group ---------------------------------------------------------------------------- */

bool mk_carry_id_is_unused(const struct mk_group *old)
{
    struct mk_bytes fact;

    return mk_store_get(old->disk, &fact, FACT_CARRY_USED) != 0;
}

static void carry_note_used(struct mk_group *old)
{
    mk_store_set(old->disk, NULL, FACT_CARRY_USED, MK_BYTES("\1", 1));
}

void mk_carry_restored(struct mk_group *g)
{
    carry_note_used(g);
}

/* A clock reading of this process before any marker shows that there is no successor yet. */
static void carry_old_turn(struct mk_group *g)
{
    if (g->restored.epoch != 0 && g->time.linked_once && !mk_state_retired(g->st) &&
        !mk_carry_id_is_unused(g))
        mk_store_set(g->disk, NULL, FACT_CARRY_USED, MK_BYTES(NULL, 0));
    if (g->carry == NULL)
        return;
    mk_list_each_of (struct mk_carrying, next, &g->carry->successors, node) {
        if (mk_carry_waits(next->g))
            mk_group_wake(next->g);
    }
}

static void carry_drop_copy(struct mk_carry_progress *p)
{
    mk_snap_copy_free(p->copy);
    p->copy = NULL;
}

void mk_carry_release(struct mk_group *g)
{
    if (g->carry == NULL)
        return;
    mk_list_each_of (struct mk_carrying, next, &g->carry->successors, node) {
        if (next->p.copy != NULL && next->p.copy->image != NULL) {
            carry_drop_copy(&next->p);
            mk_group_wake(next->g);
        }
    }
}

/* --- the certificate -------------------------------------------------------------------------- */

static void carry_keep_certificate(struct mk_carrying *x, const struct mk_carried *c)
{
    x->continues = true;
    x->from = c->carry.from;
    x->p.certified = true;
    x->p.patience_ns = mk_now(x->g->env) + CARRY_PATIENCE_NS;
    mk_datum_copy(&x->p.certificate, &mk_carried_type, c, &x->p.certificate_mem);
}

static const struct mk_carried *carry_certificate(const struct mk_group *g)
{
    const struct mk_carry_steps steps = mk_state_ancestry(g->st);

    if (steps.n > 0 && steps.v[steps.n - 1].carried.some)
        return &steps.v[steps.n - 1].carried.v;
    return g->carry != NULL && g->carry->p.certified ? &g->carry->p.certificate : NULL;
}

void mk_carry_give(struct mk_group *g, struct mk_member *m)
{
    const struct mk_carried *c = carry_certificate(g);

    if (c != NULL)
        mk_member_send(m, &(struct mk_member_message){mk_member_message_Carried, .u.carried = *c});
}

/* A vote counts only for the member that sends it, so a liar can displace nobody's but its own. */
static void carry_take_vote(struct mk_member *m, const struct mk_carried *c)
{
    const struct mk_peer_signature *by = c->signatures.v;
    struct mk_buf message = {0};

    mk_carry_message(&message, &c->carry);
    if (c->signatures.n == 1 && mk_peer_eq(&by->peer, &m->peer) &&
        mk_roster_has(&m->g->plan.roster, &m->peer) &&
        mk_verify(&by->peer, mk_buf_bytes(&message), &by->signature) == 0)
        carry_of(m->g)->p.votes[m->i] = (struct mk_carry_vote){carry_hash(&c->carry), *by};
    mk_buf_done(&message);
}

void mk_carry_received(struct mk_member *m, const struct mk_carried *c)
{
    struct mk_group *g = m->g;

    if (g->found.known || g->life.state != MK_GROUP_BLANK || carry_certificate(g) != NULL)
        return;
    if (mk_found_as_planned(g, &c->carry.founding) &&
        mk_carried_check(c, &g->plan.roster.peers, mk_trusted_at(g, 0)->rule, NULL) == 0)
        carry_keep_certificate(carry_of(g), c);
    else
        carry_take_vote(m, c);
    mk_group_wake(g);
}

/* --- deriving and signing --------------------------------------------------------------------- */

static bool carry_has_marker(const struct mk_carrying *x)
{
    struct mk_id successor;

    return x->old != NULL && x->old->life.state != MK_GROUP_FAILED &&
           mk_state_carries(x->old->st, &successor) && mk_id_eq(&successor, &x->g->deployment);
}

/* Where a minority may lie, the leader's claim that the marker is committed is not enough. */
static bool carry_marker_is_final(const struct mk_carrying *x)
{
    return carry_has_marker(x) && mk_group_may(x->old, MK_RELY) &&
           (!mk_state_tolerates_liars(x->old->st) ||
            mk_seals_cover(x->old, mk_carry_index(x->old->st)));
}

static void carry_fail(struct mk_carrying *x, const struct mk_fault *why)
{
    x->p.failure = *why;
    x->p.retry_ns = mk_now(x->g->env) + CARRY_RETRY_NS;
    carry_drop_copy(&x->p);
    mk_group_changed(x->g);
}

static void carry_begin_copy(struct mk_carrying *x)
{
    struct mk_group *g = x->g;
    struct mk_image *image = NULL;
    struct mk_fault why;
    struct mk_carry own;
    struct mk_arena scratch = {0};
    const int rv = mk_carry_freeze(x->old->st, &image, &own, mk_state_machine(g->st), &g->plan,
                                   mk_seals_trust(g), &scratch, &why);

    if (rv == 0) {
        own.other_attestation = !mk_acl_keeps_attestation(&x->old->acl, &g->acl);
        mk_arena_done(&x->p.own_mem);
        mk_datum_copy(&x->p.own, &mk_carry_type, &own, &x->p.own_mem);
        mk_store_set(g->disk, &x->p.lsn, FACT_CARRY_FROM, MK_ID_BYTES(&x->from));
        x->p.trial = false;
        x->p.copy = mk_snap_copy_start(g, image, mk_carry_index(x->old->st), /* trial= */ false);
    } else {
        carry_fail(x, &why);
    }
    mk_arena_done(&scratch);
}

static void carry_end_copy(struct mk_carrying *x)
{
    struct mk_carry_progress *p = &x->p;
    struct mk_fault why;

    p->lacks_disk = p->copy->status == MK_ENOSPACE;
    if (p->copy->status != 0) {
        mk_fault_from(&why, 0, &p->copy->why, "a copy of the old state cannot be stored (%.160s)%s",
                      p->copy->why.text, p->lacks_disk ? ": free some disk space" : "");
        carry_fail(x, &why);
        return;
    }
    p->failure.text[0] = '\0';
    p->has_room = true;
    p->derived = !p->trial;
    p->own.state = p->copy->hash;
    if (p->trial && x->old != NULL)
        p->other_bytes =
            mk_sub_sat(p->copy->bytes, mk_surfaces_bytes(mk_state_surfaces(x->old->st)));
    if (p->trial)
        carry_drop_copy(p);
}

static void carry_derive(struct mk_carrying *x)
{
    struct mk_carry_progress *p = &x->p;
    /* With a certificate, an equal hash shows that the marker was the final one. */
    const bool due = p->certified ? carry_has_marker(x) && !mk_state_in_doubt(x->old->st)
                                  : carry_marker_is_final(x);
    struct mk_fault why;

    if (p->copy != NULL && p->trial && due)
        carry_drop_copy(p);
    if (p->copy != NULL && !p->derived && p->copy->status != MK_COPY_RUNNING)
        carry_end_copy(x);
    if (p->copy != NULL || mk_now(x->g->env) < p->retry_ns)
        return;
    p->retry_ns = 0;
    if (due && !mk_carry_fits(x, /* spare= */ false, &why)) {
        carry_fail(x, &why); /* a quorum was ready without this member */
    } else if (due) {
        carry_begin_copy(x);
    } else if (!p->has_room && x->old != NULL && mk_state_founding(x->old->st) != NULL &&
               x->old->life.state != MK_GROUP_FAILED && !mk_state_retired(x->old->st) &&
               mk_group_may(x->old, MK_INSPECT)) {
        p->trial = true;
        p->copy = mk_snap_copy_start(x->g, mk_state_freeze(x->old->st), 1, /* trial= */ true);
    }
}

static void carry_fact_stored(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_carrying, p.wait)->g;

    if (status != 0)
        mk_group_fail(g, status, "the disk failed");
    mk_group_wake(g);
}

/* A member that has signed must remember it, or it could help to found the deployment empty. */
static void carry_sign(struct mk_carrying *x)
{
    struct mk_group *g = x->g;
    struct mk_carry_vote *own = &x->p.votes[g->members.self];
    struct mk_buf message = {0};

    mk_store_wait_cancel(&x->p.wait);
    if (mk_store_durable(g->store) < x->p.lsn) {
        x->p.wait.cb = carry_fact_stored;
        mk_store_wait(g->store, &x->p.wait, x->p.lsn);
        return;
    }
    mk_carry_message(&message, &x->p.own);
    *own = (struct mk_carry_vote){mk_hash(mk_buf_bytes(&message)), {g->key->peer}};
    mk_sign(g->key, mk_buf_bytes(&message), &own->by.signature);
    mk_buf_done(&message);
    x->p.has_signed = true;
    mk_group_changed(g);
}

static void carry_vote(struct mk_carrying *x)
{
    struct mk_group *g = x->g;
    const struct mk_carry_vote *own = &x->p.votes[g->members.self];
    struct mk_peer_signature v[MK_MEMBERS_MAX];
    size_t n = 0;

    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];
        const struct mk_carry_vote *theirs = &x->p.votes[i];

        if (i != g->members.self && m->up && !m->given)
            m->given = mk_member_send(
                m, &(struct mk_member_message){mk_member_message_Carried,
                                               .u.carried = {x->p.own, {&own->by, 1}}});
        if (mk_id_eq(&theirs->carry, &own->carry))
            mk_signatures_insert(v, &n, &theirs->by.peer, &theirs->by.signature);
    }
    if (n >= mk_trust_quorum(mk_seals_trust(g), &g->plan.roster))
        carry_keep_certificate(x, &(struct mk_carried){x->p.own, {v, n}});
}

/* --- starting --------------------------------------------------------------------------------- */

static void carry_installed(struct mk_store_wait *w, int status)
{
    struct mk_carrying *x = mk_container_of(w, struct mk_carrying, p.wait);
    struct mk_order_snapshot first = {x->p.copy->index, x->p.copy->info};
    struct mk_filling *filling = x->p.copy->filling;
    struct mk_fault why = {"the carried state could not be stored"};
    struct mk_group *g = x->g;
    int rv = status;

    if (rv == 0) {
        x->p.copy->filling = NULL;
        rv = mk_snap_replace_state(g, filling, &first, &why);
        mk_heads_replaced(g);
        mk_serve_replaced(g->serve);
    }
    carry_drop_copy(&x->p);
    if (rv == 0)
        rv = g->ordering->open(g, MK_ORDER_FROM_BEGINNING, &first, &why);
    if (rv == 0)
        mk_found_tell(g);
    else
        mk_group_fail(g, rv, why.text);
}

static void carry_store_certificate(struct mk_carrying *x)
{
    struct mk_group *g = x->g;

    mk_fact_put(g, FACT_CARRIED, &mk_carried_type, &x->p.certificate);
    mk_store_wait_cancel(&x->p.wait);
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        m->given = false; /* it has had only our vote */
        if (!m->up)       /* it would get no second hello, and keep our id 0 */
            mk_member_drop(m, MK_CLOSE_NOT_READY, "this member only starts");
    }
}

/* The seat that f gives this disk; 0: it names another disk. */
static uint64_t carry_own_seat(const struct mk_carrying *x, const struct mk_founding *f)
{
    const uint64_t old = x->old->found.raft_id;

    for (size_t i = 0; i < f->roster.peers.n; i++) {
        const uint64_t seat = f->raft_ids.v[i];

        if (mk_peer_eq(&f->roster.peers.v[i], &x->g->key->peer))
            return seat == old || seat == mk_carry_distinct_seat(old, i) ? seat : 0;
    }
    return 0;
}

/* One turn's records are one frame, so a crash leaves all of these or none. */
static void carry_install(struct mk_carrying *x)
{
    struct mk_order_snapshot first = {x->p.copy->index, x->p.copy->info};
    struct mk_group *g = x->g;
    int rv;

    MK_ASSERT(mk_carry_id_is_unused(x->old));
    carry_note_used(x->old);
    carry_store_certificate(x);
    mk_found_inherit(g, &x->p.own.founding, carry_own_seat(x, &x->p.own.founding));
    rv = g->ordering->begin(g, &first);
    if (rv != 0) {
        mk_group_fail(g, rv, "the carried state could not be stored");
        return;
    }
    x->p.wait.cb = carry_installed;
    mk_store_wait(g->store, &x->p.wait, first.lsn);
}

static void carry_join(struct mk_carrying *x)
{
    carry_drop_copy(&x->p);
    carry_store_certificate(x);
    mk_found_join(x->g, &x->p.certificate.carry.founding);
}

/* Does the certificate give this disk a vote, which it has never used? After a later roster, the
 * log must come from the others. */
static bool carry_is_seated(const struct mk_carrying *x)
{
    const struct mk_founding *f = &x->p.certificate.carry.founding;
    const struct mk_group *g = x->g, *old = x->old;

    if (old == NULL || !old->found.known || !mk_carry_id_is_unused(old) ||
        mk_rosters_epoch(g) > g->plan.roster.epoch)
        return false;
    return carry_own_seat(x, f) != 0;
}

/* The others may need this member's vote, and a member that joins has none until they give it one.
 * So it waits for its own copy as long as that advances. */
static bool carry_advances(struct mk_carrying *x)
{
    const uint64_t progress = mk_state_index(x->old->st) + x->old->snap_fetch.bytes;
    const uint64_t now = mk_now(x->g->env);

    if (progress != x->p.old_progress || x->p.copy != NULL)
        x->p.patience_ns = now + CARRY_PATIENCE_NS;
    x->p.old_progress = progress;
    return now < x->p.patience_ns || (x->p.retry_ns != 0 && carry_has_marker(x));
}

static bool carry_is_certified(const struct mk_carrying *x)
{
    const struct mk_id own = carry_hash(&x->p.own), theirs = carry_hash(&x->p.certificate.carry);

    return mk_id_eq(&own, &theirs);
}

static void carry_blank_turn(struct mk_carrying *x)
{
    struct mk_carry_progress *p = &x->p;

    if (!p->certified || carry_is_seated(x))
        carry_derive(x);
    if (p->derived && !p->has_signed && !p->certified)
        carry_sign(x);
    if (p->has_signed && !p->certified)
        carry_vote(x);
    if (!p->certified)
        return;
    if (carry_is_seated(x) && p->derived && carry_is_certified(x))
        carry_install(x);
    else if (!carry_is_seated(x) || p->derived || !carry_advances(x))
        carry_join(x);
}

/* --- afterwards ------------------------------------------------------------------------------- */

static bool carry_must_log(const struct mk_group *g)
{
    const struct mk_carry_steps steps = mk_state_ancestry(g->st);

    return g->carry->p.certified && mk_order_is(g, MK_ORDER_TAKES_DUE) && steps.n > 0 &&
           !steps.v[steps.n - 1].carried.some;
}

static void carry_founded_turn(struct mk_carrying *x)
{
    struct mk_group *g = x->g;
    struct mk_sealed_copy seals;

    /* Where a minority may lie, only a sealed snapshot is accepted, and the first has no seals. */
    if (!x->p.asked_snapshot && mk_state_founding(g->st) != NULL) {
        x->p.asked_snapshot = true;
        if (mk_state_tolerates_liars(g->st) && !mk_fact_get_sealed(g, &seals, FACT_SNAPSHOT_SEALS))
            mk_snap_again(g);
    }
    if (!carry_must_log(g) || mk_now(g->env) < x->p.propose_ns)
        return;
    x->p.propose_ns = mk_now(g->env) + CARRY_PROPOSE_NS;
    (void)mk_order_submit(g, &(struct mk_logged){mk_logged_Carried, .u.carried = x->p.certificate},
                          NULL);
}

void mk_carry_turn(struct mk_group *g)
{
    carry_old_turn(g);
    /* A reserved seat begins an empty log. */
    if (mk_carry_waits(g) && mk_found_phase(g) == MK_FOUND_UNDECIDED)
        mk_found_decline_reserved(g);
    if (mk_carry_waits(g) && g->found.named)
        carry_blank_turn(g->carry);
    else if (g->carry != NULL && g->carry->p.certified && g->order.is_open)
        carry_founded_turn(g->carry);
}

uint64_t mk_carry_deadline(const struct mk_group *g)
{
    const struct mk_carry_progress *p = g->carry != NULL ? &g->carry->p : NULL;

    if (p == NULL)
        return UINT64_MAX;
    if (!mk_carry_waits(g))
        return carry_must_log(g) ? p->propose_ns : UINT64_MAX;
    if (p->copy != NULL || !g->found.named)
        return UINT64_MAX;
    return p->retry_ns != 0 ? p->retry_ns : p->certified ? p->patience_ns : UINT64_MAX;
}

/* --- opening and closing ---------------------------------------------------------------------- */

void mk_group_carry_from(struct mk_group *g, const struct mk_id *from, struct mk_group *old)
{
    struct mk_carrying *x;

    if (g->found.known || g == old)
        return;
    x = carry_of(g);
    /* The first that is named stays, or another deployment's marker could take the place. */
    if (x->continues && (x->old != NULL || old == NULL || !mk_id_eq(&x->from, from)))
        return;
    x->continues = true;
    x->from = *from;
    x->old = old;
    if (old != NULL)
        mk_list_add_tail(&carry_of(old)->successors, &x->node);
    mk_group_changed(g);
}

void mk_carry_open(struct mk_group *g)
{
    struct mk_arena arena = {0};
    struct mk_carried c;
    struct mk_bytes pc;

    if (mk_store_get(g->disk, &pc, FACT_CARRIED) == 0 &&
        mk_decode(&c, &mk_carried_type, pc, &arena, NULL) == 0)
        carry_keep_certificate(carry_of(g), &c);
    else if (mk_store_get(g->disk, &pc, FACT_CARRY_FROM) == 0)
        carry_of(g)->continues = mk_decode(&carry_of(g)->from, &mk_id_type, pc, NULL, NULL) == 0;
    mk_arena_done(&arena);
}

void mk_carry_stop(struct mk_group *g)
{
    struct mk_carry_progress *p = g->carry != NULL ? &g->carry->p : NULL;

    if (p == NULL)
        return;
    carry_drop_copy(p);
    mk_store_wait_cancel(&p->wait);
    mk_arena_done(&p->own_mem);
    mk_arena_done(&p->certificate_mem);
    memset(p, 0, sizeof *p);
}

void mk_carry_close(struct mk_group *g)
{
    if (g->carry == NULL)
        return;
    mk_list_each_of (struct mk_carrying, next, &g->carry->successors, node) {
        mk_list_del(&next->node);
        next->old = NULL;
    }
    mk_list_del(&g->carry->node);
    mk_free(g->carry);
    g->carry = NULL;
}
