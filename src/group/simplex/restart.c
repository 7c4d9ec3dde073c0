/* restart.c - a new instance after the loss of too many disks (docs/spec/simplex.md, "Recovery").
 *
 *   each member verifies the owners' signatures, and reports the end of its log --> the survivor
 *   begins a generation at its last block --> the others check that and begin it too --> once all
 *   have, their votes finalize that block anew --> a new disk fetches the log, and is admitted
 *
 *   IDLE --verified--> PENDING --all agree--> BEGUN --all have begun--> VOTED
 *
 * test/model/recovery.pml has these steps. The generation is part of the instance's id, so a lost
 * vote can neither count nor conflict in it. Blocks keep their hashes. A later member therefore
 * needs only the id to verify the whole log. */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/recovery/loss.h"
#include "group/simplex/driver_int.h"

#include <string.h>

#define FACT_RESTART "recovery"     /* pc(RecoveryRecord) */
#define FACT_AGREED "recovery-base" /* pc(Generation), without an epoch */

static bool restart_is_same(const struct mk_sx_generation *a, const struct mk_sx_generation *b)
{
    return a->epoch == b->epoch && mk_id_eq(&a->recovery, &b->recovery) &&
           mk_simplex_ref_eq(&a->base, &b->base);
}

static bool restart_are_same(const struct mk_sx_generations *a, const struct mk_sx_generations *b)
{
    return restart_is_same(&a->earlier, &b->earlier) && restart_is_same(&a->last, &b->last);
}

static struct mk_sx_generations restart_after(const struct mk_sx_generations *all,
                                              const struct mk_sx_generation *next)
{
    return (struct mk_sx_generations){all->last.epoch < next->epoch ? all->last : all->earlier,
                                      *next};
}

/* --- the record ------------------------------------------------------------------------------- */

/* A backup can be restored in any phase, so `is_restored` is not one of them. */
enum restart_phase {
    RESTART_IDLE,    /* it takes part in no recovery, though it may follow a generation */
    RESTART_PENDING, /* it has verified one, and reports the end of its log */
    RESTART_BEGUN,   /* it has left the old instance */
    RESTART_VOTED,   /* it has signed a vote to finalize the base in the new one */
};

/* Every record has one, since a liar may report any. */
static enum restart_phase restart_phase(const struct mk_sx_restart *r)
{
    static const struct mk_signature none;

    if (!r->has_begun)
        return mk_id_is_zero(&r->recovery) ? RESTART_IDLE : RESTART_PENDING;
    return memcmp(&r->vote, &none, sizeof none) == 0 ? RESTART_BEGUN : RESTART_VOTED;
}

static bool restart_is_pending(const struct mk_sx_restart *r)
{
    return restart_phase(r) == RESTART_PENDING;
}

static bool restart_has_begun(const struct mk_sx_restart *r)
{
    return restart_phase(r) >= RESTART_BEGUN;
}

static bool restart_may_pass(const struct mk_sx_restart *from, const struct mk_sx_restart *to)
{
    const enum restart_phase before = restart_phase(from);
    const bool keeps_recovery = mk_id_eq(&from->recovery, &to->recovery);
    const bool keeps_generations = restart_are_same(&from->generations, &to->generations);

    switch (restart_phase(to)) {
    case RESTART_IDLE: /* it leaves a generation only for another one */
        return before < RESTART_BEGUN || !keeps_generations;
    case RESTART_PENDING: /* one set of disks begins only one generation */
        return before < RESTART_BEGUN || (keeps_generations && !mk_id_eq(&from->disks, &to->disks));
    case RESTART_BEGUN:
        if (before == RESTART_PENDING)
            return keeps_recovery && mk_id_eq(&to->generations.last.recovery, &to->recovery);
        return before == RESTART_BEGUN && keeps_recovery && keeps_generations;
    case RESTART_VOTED:
        return before >= RESTART_BEGUN && keeps_recovery && keeps_generations;
    }
    return false;
}

/* Zeros if that member has sent none. */
static const struct mk_sx_report *restart_report_of(const struct mk_sx *x, const struct mk_peer *p)
{
    static const struct mk_sx_report none;
    const struct mk_member *m = mk_members_find(x->g, p);

    return m != NULL ? &x->peers[m->i].report : &none;
}

static bool restart_has_begun_ours(const struct mk_sx *x, const struct mk_sx_report *r)
{
    return restart_has_begun(&r->record) &&
           mk_id_eq(&r->record.recovery, &x->restart.record.recovery);
}

/* Is one of so many voters honest? */
static bool restart_includes_honest(const struct mk_sx *x, size_t voters)
{
    return voters > mk_max(x->current->roster.peers.n - mk_sx_quorum(x->current), 1);
}

/* Nothing else changes the record. The store keeps its order, so the record is durable before any
 * vote under a new id is. */
static void restart_store(struct mk_sx *x, const struct mk_sx_restart *next)
{
    MK_ASSERT(restart_may_pass(&x->restart.record, next));
    x->restart.record = *next;
    x->restart.lsn = mk_fact_put(x->g, FACT_RESTART, &mk_sx_restart_type, &x->restart.record);
    if (x->previous != NULL)
        mk_sx_instance_name(x->previous);
    if (x->current != NULL)
        mk_sx_instance_name(x->current);
    mk_group_wake(x->g);
}

static bool restart_load(const struct mk_sx *x, void *ret, const char *fact,
                         const struct mk_type *type)
{
    struct mk_bytes pc;

    return mk_store_get(x->g->disk, &pc, fact) != 0 || mk_decode(ret, type, pc, NULL, NULL) == 0;
}

int mk_sx_restart_open(struct mk_sx *x, struct mk_fault *reterr)
{
    if (!restart_load(x, &x->restart.record, FACT_RESTART, &mk_sx_restart_type) ||
        !restart_load(x, &x->restart.agreed, FACT_AGREED, &mk_sx_generation_type))
        return mk_fault(reterr, MK_ECORRUPT,
                        "its record of a recovery is malformed: start it with an empty directory");
    return 0;
}

static bool restart_is_needless(const struct mk_sx *x)
{
    unsigned n = 0;

    if (x->current == NULL)
        return false;
    for (size_t i = 0; i < x->current->roster.peers.n; i++)
        n += mk_sx_can_sign(mk_members_find(x->g, &x->current->peers[i])) &&
             !(restart_is_pending(&x->restart.record) &&
               restart_has_begun_ours(x, restart_report_of(x, &x->current->peers[i])));
    return n >= mk_sx_quorum(x->current);
}

/* Each end gives another id, so members that report the same one have agreed to the same end. */
static struct mk_id restart_id_of(const struct mk_recovery *r, const struct mk_log_end *end)
{
    struct mk_buf message = {0};
    struct mk_id id;

    if (end == NULL)
        return mk_fact_hash(&mk_recovery_type, r);
    mk_loss_put_message(&message, r, end);
    id = mk_hash(mk_buf_bytes(&message));
    mk_buf_done(&message);
    return id;
}

static struct mk_id restart_disks_of(const struct mk_recovery *r)
{
    return mk_fact_hash(&mk_recovery_type, &(struct mk_recovery){.raft_ids = r->raft_ids});
}

struct mk_recovery_progress mk_sx_recovery_progress(const struct mk_group *g,
                                                    const struct mk_recovery *r,
                                                    const struct mk_log_end *end)
{
    const struct mk_sx *x = g->simplex;
    const struct mk_sx_generation *last = &x->restart.record.generations.last;
    const struct mk_id id = restart_id_of(r, end), disks = restart_disks_of(r);
    struct mk_recovery_progress p = {.is_open = true,
                                     .has_quorum = restart_is_needless(x),
                                     .has_begun = mk_id_eq(&last->recovery, &id),
                                     .base = {0, last->base.view, last->base.hash}};

    if (x->current != NULL) {
        p.epoch = x->current->roster.epoch;
        p.end = (struct mk_log_end){mk_sx_last(x), x->current->tip.view, x->current->tip.hash};
    }
    for (unsigned i = 0; !p.has_begun && i < g->members.n; i++) {
        const struct mk_sx_restart *its = &x->peers[i].report.record;

        p.has_rival |= restart_has_begun(its) && mk_id_eq(&its->disks, &disks) &&
                       !mk_id_eq(&its->recovery, &id);
    }
    return p;
}

/* Anybody can repeat the signatures, so one set of disks begins only one generation. */
int mk_sx_recover(struct mk_group *g, const struct mk_recovery *r, const struct mk_log_end *end,
                  struct mk_fault *reterr)
{
    const struct mk_sx_restart *own = &g->simplex->restart.record;
    const struct mk_id id = restart_id_of(r, end);
    const struct mk_id disks = restart_disks_of(r);
    int rv;

    if (g->life.state == MK_GROUP_FAILED)
        return mk_fault(reterr, MK_EREFUSED, "recovery: %s", g->life.failure);
    if (!g->order.is_open)
        return mk_fault(reterr, MK_ENOMAJORITY, "recovery: this member is still starting");
    rv = mk_peer_eq(&r->survivor, mk_net_self(g->net)) ? mk_loss_check_survivor(g, reterr)
                                                       : mk_loss_check_links(g, reterr);
    if (rv != 0 || restart_is_needless(g->simplex) || mk_id_eq(&id, &own->recovery) ||
        (restart_has_begun(own) && mk_id_eq(&disks, &own->disks)))
        return rv;
    if (end != NULL) { /* before the record, so that no crash leaves that without it */
        g->simplex->restart.agreed =
            (struct mk_sx_generation){.recovery = id, .base = {end->view, end->block}};
        (void)mk_fact_put(g, FACT_AGREED, &mk_sx_generation_type, &g->simplex->restart.agreed);
    }
    restart_store(g->simplex, &(struct mk_sx_restart){own->generations, id, disks, r->survivor,
                                                      .is_restored = own->is_restored});
    return 0;
}

bool mk_sx_restart_relies_on(const struct mk_sx *x, const struct mk_member *m)
{
    return !x->seat.is_admitted && m != NULL && mk_peer_eq(&m->peer, &x->restart.record.survivor);
}

/* --- what waits for a recovery ---------------------------------------------------------------- */

/* A backup lacks the member's later votes, and a liar could pair those with new ones. */
void mk_sx_restart_note_backup(struct mk_sx *x)
{
    struct mk_sx_restart next = x->restart.record;

    if ((x->g->order.is_open && !x->seat.is_admitted) || next.is_restored)
        return;
    next.is_restored = true;
    restart_store(x, &next);
    x->g->restored.lsn = x->restart.lsn; /* the backup's mark stays until this is durable */
}

/* It has begun, but does not know yet that all have left the old instance. */
static bool restart_awaits_others(const struct mk_sx *x)
{
    const struct mk_sx_restart *own = &x->restart.record;

    return restart_phase(own) == RESTART_BEGUN && mk_sx_status(x).finalized.view == 0 &&
           x->current->roster.epoch == own->generations.last.epoch &&
           x->current->tip.view <= own->generations.last.base.view;
}

bool mk_sx_restart_allows_votes(const struct mk_sx *x)
{
    return !x->restart.record.is_restored && !restart_awaits_others(x);
}

/* On a new link, its report may still be on its way. */
static bool restart_is_unaware(const struct mk_sx *x, const struct mk_member *m)
{
    const struct mk_sx_peer *p = &x->peers[m->i];

    return m->up && p->has_reported &&
           !mk_id_eq(&p->report.record.recovery, &x->restart.record.recovery);
}

/* The survivor may have begun at its last reported block. A member that passed it could not follow.
 * The survivor cannot have begun while an honest member lacks the recovery. */
uint64_t mk_sx_restart_hold_from(const struct mk_sx *x)
{
    const struct mk_sx_restart *own = &x->restart.record;
    const struct mk_sx_instance *in = x->current;
    const struct mk_sx_report *its;
    size_t unaware = 0;

    if (!restart_is_pending(own) || mk_peer_eq(&own->survivor, mk_net_self(x->g->net)))
        return 0;
    for (size_t i = 0; i < in->roster.peers.n; i++) {
        const struct mk_member *m = mk_members_find(x->g, &in->peers[i]);

        unaware += m != NULL && restart_is_unaware(x, m);
    }
    its = restart_report_of(x, &own->survivor);
    if (restart_includes_honest(x, unaware) || its->epoch > in->roster.epoch)
        return 0;
    return its->epoch == in->roster.epoch ? its->tip.view + 1 : 1;
}

/* --- reports ---------------------------------------------------------------------------------- */

void mk_sx_restart_received(struct mk_member *m, const struct mk_sx_report *r)
{
    struct mk_sx *x = m->g->simplex;

    x->peers[m->i].report = *r;
    x->peers[m->i].has_reported = true;
    x->restart.has_reported |= restart_is_pending(&r->record); /* it waits for the answer */
}

/* A survivor could begin at a block that this member has reported and then passed. So it names one
 * only once so many are known to have the recovery that mk_sx_restart_hold_from() holds it. */
static bool restart_can_name_tip(const struct mk_sx *x)
{
    const struct mk_sx_restart *own = &x->restart.record;
    const struct mk_peer *self = mk_net_self(x->g->net);
    const struct mk_peers *peers = &x->current->roster.peers;
    size_t unknown = 0;

    for (const struct mk_peer *p = peers->v; p < peers->v + peers->n; p++)
        unknown += !mk_peer_eq(p, self) && mk_roster_has(mk_rosters_newest(x->g), p) &&
                   !mk_id_eq(&restart_report_of(x, p)->record.recovery, &own->recovery);
    return mk_peer_eq(&own->survivor, self) || !restart_includes_honest(x, unknown);
}

/* false: it must wait for the disk. */
static bool restart_report(struct mk_sx *x)
{
    struct mk_group *g = x->g;
    struct mk_sx_report now = {x->restart.record}, *told = &x->peers[g->members.self].report;
    const bool is_pending = restart_is_pending(&now.record);
    bool is_new;

    if (!is_pending && now.record.generations.last.epoch == 0 && !x->restart.has_reported)
        return true;
    if (x->restart.lsn > mk_store_durable(g->store) ||
        (is_pending && x->journal.durable < mk_sx_last(x))) {
        mk_sx_wake_at(x, mk_now(g->env) + MK_SX_POLL_NS);
        return false;
    }
    now.has_log = is_pending && x->current != NULL && x->seat.is_admitted;
    if (is_pending && x->current != NULL && restart_can_name_tip(x)) {
        now.epoch = x->current->roster.epoch;
        now.tip = x->current->tip;
    }
    is_new = x->restart.lsn != 0 || told->has_log != now.has_log || told->epoch != now.epoch ||
             told->tip.view != now.tip.view;
    x->restart.lsn = 0;
    x->restart.has_reported = true;
    *told = now;
    for (unsigned i = 0; i < g->members.n; i++)
        if (is_new || x->peers[i].lacks_report)
            mk_sx_send_once(g->members.v[i], &x->peers[i].lacks_report,
                            &(struct mk_sx_message){mk_sx_message_Report, .u.report = now});
    return true;
}

/* --- beginning a generation ------------------------------------------------------------------- */

/* No member may have a later block. One that kept its disk must have this very block, so the
 * survivor can neither shorten nor invent a log while another one exists. */
static bool restart_agrees(const struct mk_sx_report *r, const struct mk_sx_generations *next)
{
    const struct mk_sx_generations theirs = restart_after(&r->record.generations, &next->last);

    if (restart_has_begun(&r->record))
        return restart_are_same(&r->record.generations, next);
    return mk_id_eq(&r->record.recovery, &next->last.recovery) && restart_are_same(&theirs, next) &&
           r->epoch == next->last.epoch &&
           (mk_simplex_ref_eq(&r->tip, &next->last.base) ||
            (!r->has_log && r->tip.view < next->last.base.view));
}

/* Or a sole survivor could name one end to the owners, and resume from another. */
static bool restart_leaves_agreed(const struct mk_sx *x, const struct mk_sx_generation *next)
{
    const struct mk_sx_generation *agreed = &x->restart.agreed;

    return mk_id_eq(&agreed->recovery, &next->recovery) &&
           !mk_simplex_ref_eq(&agreed->base, &next->base);
}

/* The survivor must have chosen it, all must agree, and too few may be left to continue the old
 * instance. Otherwise, so many must have begun that an honest one has seen all that. */
static bool restart_may_begin(const struct mk_sx *x, const struct mk_sx_generations *next)
{
    const struct mk_peer *survivor = &x->restart.record.survivor;
    const struct mk_peers *all = &mk_rosters_newest(x->g)->peers;
    const struct mk_sx_instance *in = x->current;
    const bool is_chosen = mk_peer_eq(survivor, mk_net_self(x->g->net)) ||
                           restart_has_begun(&restart_report_of(x, survivor)->record);
    struct mk_sx_report own = x->peers[x->g->members.self].report;
    size_t agreed = 0, begun = 0, left = 0;

    if (!own.has_log) /* it may have its generations from a lying survivor */
        own.record.generations = *next;
    if (!restart_agrees(&own, next) || restart_leaves_agreed(x, &next->last))
        return false;
    for (const struct mk_peer *p = all->v; p < all->v + all->n; p++) {
        const struct mk_sx_report *r = restart_report_of(x, p);
        const bool agrees = restart_agrees(r, next), votes = mk_roster_has(&in->roster, p);

        agreed += agrees;
        begun += votes && agrees && restart_has_begun(&r->record);
        left += votes && (r->has_log || mk_peer_eq(p, survivor));
    }
    return (is_chosen && agreed == all->n && left < mk_sx_quorum(in)) ||
           restart_includes_honest(x, begun);
}

/* From now on, it commits nothing in the old instance. */
static bool restart_begin(struct mk_sx *x, struct mk_sx_generations next)
{
    struct mk_sx_restart begun = x->restart.record;

    if (!restart_may_begin(x, &next))
        return false;
    /* The log stays, so it must not go beyond the base. */
    MK_ASSERT(next.last.epoch == x->current->roster.epoch &&
              x->current->tip.view <= next.last.base.view);
    begun.generations = next;
    begun.has_begun = true;
    begun.is_restored = false;
    restart_store(x, &begun);
    mk_loss_forget_heads(x->g);
    return true;
}

static bool restart_try_to_begin(struct mk_sx *x)
{
    const struct mk_sx_restart *own = &x->restart.record;
    const struct mk_sx_generation here = {x->current->roster.epoch, own->recovery, x->current->tip};

    if (mk_peer_eq(&own->survivor, mk_net_self(x->g->net)))
        return restart_begin(x, restart_after(&own->generations, &here));
    /* While the survivor is down, the others that have begun show its choice. */
    for (unsigned i = 0; i < x->g->members.n; i++) {
        const struct mk_sx_restart *r = &x->peers[i].report.record;

        if (restart_has_begun(r) && restart_begin(x, r->generations))
            return true;
    }
    return false;
}

/* A member that has not begun can still commit a block after the base. So all must have begun, or
 * an honest one must have seen that. */
static void restart_try_to_vote(struct mk_sx *x)
{
    const struct mk_peers *all = &mk_rosters_newest(x->g)->peers;
    struct mk_sx_restart next = x->restart.record;
    size_t begun = 0, voted = 0;

    for (const struct mk_peer *p = all->v; p < all->v + all->n; p++) {
        const struct mk_sx_restart *r = &restart_report_of(x, p)->record;

        if (!restart_has_begun(r) || !restart_are_same(&r->generations, &next.generations))
            continue;
        begun++;
        voted += restart_phase(r) == RESTART_VOTED && mk_roster_has(&x->current->roster, p);
    }
    if (begun < all->n && !restart_includes_honest(x, voted))
        return;
    next.vote = mk_simplex_vote_for_base(x->current->core, &next.generations.last.base).signature;
    restart_store(x, &next);
}

static void restart_certify_base(struct mk_sx *x)
{
    const struct mk_sx_instance *in = x->current;
    struct mk_signature v[MK_ROSTER_MAX];
    struct mk_simplex_cert c = {
        .says = {mk_simplex_kind_Finalize, x->restart.record.generations.last.base},
        .signatures.v = v};
    const struct mk_id digest = mk_simplex_digest(&in->id, &c.says);

    for (size_t i = 0; i < in->roster.peers.n && c.signatures.n < mk_sx_quorum(in); i++) {
        const struct mk_sx_restart *r = &restart_report_of(x, &in->peers[i])->record;

        if (restart_phase(r) != RESTART_VOTED ||
            mk_verify(&in->peers[i], MK_ID_BYTES(&digest), &r->vote) != 0)
            continue;
        c.signers |= (uint16_t)(1u << i);
        v[c.signatures.n++] = r->vote;
    }
    /* A certificate may come from any peer, so it is passed on as an observer's. */
    if (c.signatures.n == mk_sx_quorum(in) &&
        mk_simplex_receive(in->core, MK_ROSTER_MAX + (x->g->members.self + 1) % MK_MEMBERS_MAX,
                           &(struct mk_simplex_message){in->id, {&c, 1}}) == 0)
        mk_group_wake(x->g);
}

/* The recovery names this disk, so no earlier one has voted in its generation. */
static void restart_finish(struct mk_sx *x)
{
    const struct mk_sx_generation *last = &x->restart.record.generations.last;
    const struct mk_sx_instance *in = x->current;

    if (in->core == NULL || in->roster.epoch != last->epoch)
        return;
    if (restart_awaits_others(x))
        restart_try_to_vote(x);
    else if (mk_sx_status(x).finalized.view < last->base.view)
        restart_certify_base(x);
    else if (!x->seat.is_admitted && in->tip.view >= last->base.view && mk_sx_seat_admit(x) != 0)
        mk_group_fail(x->g, MK_EIO, "the disk failed");
}

/* --- following a generation without a vote ---------------------------------------------------- */

static bool restart_has_quorum(const struct mk_sx *x, const struct mk_roster *roster,
                               const struct mk_sx_generations *all)
{
    size_t n = 0;

    for (size_t i = 0; i < roster->peers.n; i++)
        n += restart_are_same(&restart_report_of(x, &roster->peers.v[i])->record.generations, all);
    return n >= mk_trust_quorum(mk_trusted_at(x->g, roster->epoch), roster);
}

/* Does a member that has a log, or has begun this recovery, report other generations? */
static bool restart_is_disputed(const struct mk_sx *x, const struct mk_sx_generations *all)
{
    const struct mk_peers *peers = &mk_rosters_newest(x->g)->peers;

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_sx_report *r = restart_report_of(x, &peers->v[i]);

        if ((r->has_log || restart_has_begun_ours(x, r)) &&
            !restart_are_same(&r->record.generations, all))
            return true;
    }
    return false;
}

/* A voter has taken part in every recovery of its epoch, so no report moves it. Any other member
 * needs the id only to verify certificates, which a false one does not help to forge. */
static bool restart_may_follow(const struct mk_sx *x, const struct mk_member *m)
{
    const struct mk_sx_restart *own = &x->restart.record, *theirs = &x->peers[m->i].report.record;
    const struct mk_sx_instance *in = x->current;

    if (restart_are_same(&theirs->generations, &own->generations))
        return false;
    if (restart_is_pending(own) && !x->seat.is_admitted &&
        restart_is_pending(&restart_report_of(x, &own->survivor)->record))
        return mk_sx_restart_relies_on(x, m) && !restart_is_disputed(x, &theirs->generations);
    if ((x->seat.is_admitted || restart_has_begun(own)) && in != NULL &&
        mk_roster_has(&in->roster, mk_net_self(x->g->net)) &&
        in->roster.epoch >= theirs->generations.last.epoch)
        return false;
    return theirs->generations.last.epoch != 0 &&
           restart_has_quorum(x, mk_rosters_newest(x->g), &theirs->generations);
}

static void restart_follow(struct mk_sx *x, const struct mk_sx_generations *all)
{
    struct mk_sx_restart next = x->restart.record;

    if (restart_has_begun(&next))
        next = (struct mk_sx_restart){.is_restored = next.is_restored};
    next.generations = *all;
    restart_store(x, &next);
}

/* While a quorum has logs, no recovery can begin, so the old instance must continue. */
static void restart_resume(struct mk_sx *x)
{
    struct mk_sx_restart next = x->restart.record;

    if (restart_is_pending(&next))
        next = (struct mk_sx_restart){next.generations};
    next.is_restored = false;
    restart_store(x, &next);
}

void mk_sx_restart_turn(struct mk_sx *x)
{
    const struct mk_sx_restart *own = &x->restart.record;

    if ((restart_is_pending(own) || own->is_restored) && restart_is_needless(x))
        restart_resume(x);
    if (!restart_report(x) ||
        (x->current != NULL && restart_is_pending(own) && restart_try_to_begin(x)))
        return;
    if (x->current != NULL && restart_has_begun(own))
        restart_finish(x);
    for (unsigned i = 0; i < x->g->members.n; i++) {
        if (restart_may_follow(x, x->g->members.v[i])) {
            restart_follow(x, &x->peers[i].report.record.generations);
            return;
        }
    }
}
